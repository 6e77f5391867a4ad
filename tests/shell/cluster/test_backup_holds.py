"""A restore leaves out holds, because an old one may hide the running primary. It has to say so."""

from __future__ import annotations

from hashell.cluster.backup.words import about_agents
from hashelld.cib.holds import LOST, with_marks
from tests.shell.cluster.backups import sample, with_configuration


def test_a_restore_names_the_holds_that_it_leaves_out() -> None:
    cib = sample().configuration
    node = cib.nodes[0].id
    backup = with_configuration(sample(), with_marks(cib, {(cib.resources[0].id, node): LOST}))
    assert f"was held on {node}, which is not restored" in about_agents(backup)
