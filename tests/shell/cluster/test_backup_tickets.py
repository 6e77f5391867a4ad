"""A restored cluster has no grant, and must not end its maintenance while a resource that runs needs one."""

from __future__ import annotations

import pytest
from msgspec.structs import replace

from hashell.cluster.backup.tickets import lacking_grants
from tests.shell.configuration.gate.lines import FENCING
from tests.shell.memory import WEB, Shell


@pytest.mark.parametrize(("policy", "harm"), [("fence", "fence node1"), ("stop", "stop web")])
def test_it_is_told_what_the_lack_of_the_grant_would_do(policy: str, harm: str) -> None:
    shell = Shell(f"{WEB}rsc_ticket t shop: web loss-policy={policy}\n")
    for line in (*FENCING, "cluster ticket grant shop --yes", "maintenance on"):
        shell.run(line)
    assert lacking_grants(shell.session) == ""
    shell.client.status = replace(shell.client.status, view=None)
    assert harm in lacking_grants(shell.session)


def test_a_site_that_did_not_hold_the_ticket_is_not_held_up() -> None:
    shell = Shell(f"{WEB}rsc_ticket t shop: web loss-policy=stop\n")
    for line in ("maintenance on", "resource stop apps"):
        shell.run(line)
    assert lacking_grants(shell.session) == ""
