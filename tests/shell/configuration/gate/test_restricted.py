"""A user from whom access rights hide something is not told as a fact what follows only from the gaps."""

from __future__ import annotations

import pytest
from msgspec.structs import replace

from hashell.errors import Refused
from hashell.outcomes import Readiness
from hashell.status.overview import report
from hashelld.wire.client import HIDDEN_QUORUM
from tests.shell.configuration.gate.steps import foreseen, shown
from tests.shell.memory import Shell


def restricted(**hidden: object) -> Shell:
    shell = Shell()
    shell.client.status = replace(shell.client.status, is_restricted=True, **hidden)
    return shell


def test_a_dry_run_without_the_state_shows_the_difference_and_no_plan() -> None:
    planned = foreseen(restricted(dc=None, quorum=HIDDEN_QUORUM), "resource stop web --dry-run")
    assert "target-role=Stopped" in shown(planned)
    assert "The cluster would" not in shown(planned)
    assert "access rights hide the state" in planned.warnings[-1]


@pytest.mark.parametrize("line", ["failback", "cluster readiness"])
def test_a_hidden_quorum_is_not_called_lost(line: str) -> None:
    with pytest.raises(Refused, match="Access rights hide the state"):
        restricted(dc=None, quorum=HIDDEN_QUORUM).run(line)


def test_plans_from_a_part_of_the_cluster_say_so() -> None:
    shell = restricted()
    assert "access rights hide parts" in foreseen(shell, "resource stop web --dry-run").warnings[-1]
    readiness = shell.run("cluster readiness")
    assert isinstance(readiness, Readiness)
    assert any("access rights hide parts" in note for note in readiness.notes)


@pytest.mark.parametrize("is_restricted", [False, True])
def test_a_device_that_may_be_hidden_is_not_called_missing(is_restricted: bool) -> None:
    shell = restricted() if is_restricted else Shell()
    shell.run("configure property stonith-enabled=true --force")
    (text,) = (one.text for one in report(shell.session).findings if one.label == "NO FENCE")
    assert ("there is no device" in text, "access rights" in text) == (not is_restricted, is_restricted)
