"""`verify` names a stop that gets less time than its agent recommends, and no other."""

from __future__ import annotations

import pytest

from hashell.configuration.agent_checks import short_stops
from hashell.editing.checks.agents import verify_agents
from hashelld.model.agents.metadata import AdvisedAction, Metadata
from tests.build import configuration


METADATA = Metadata(agent="Dummy", actions=(AdvisedAction(name="stop", timeout="90s"),))


@pytest.mark.parametrize("software", ["Pacemaker", "hashelld"])
@pytest.mark.parametrize(
    ("more", "warned_on"),
    [
        ("", {"Pacemaker"}),
        ("op stop on-fail=block", {"Pacemaker"}),
        ("op stop timeout=90s", set()),
        ("\nop_defaults timeout=2min", set()),
        ("\nop_defaults timeout=20s", {"Pacemaker", "hashelld"}),
    ],
)
def test_a_default_that_is_too_short_is_named_with_its_cure(more: str, warned_on: set[str], software: str) -> None:
    cib, is_own = configuration(f"primitive vm ocf:heartbeat:Dummy {more}"), software == "hashelld"
    found = verify_agents(cib, lambda _: METADATA, is_own=is_own)
    found += short_stops(cib, {"vm"}, lambda _: METADATA, is_own=is_own)
    message = "vm: the timeout 20s (the default) of stop is shorter than the recommended 90s"
    assert [one.message for one in found] == ([message] if software in warned_on else [])
    assert all("configure default-timeouts vm" in one.hint for one in found)
