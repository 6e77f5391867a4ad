"""Messages that a daemon dropped, as `cluster health` shows them."""

from __future__ import annotations

from msgspec.structs import replace

from hashelld.wire.drops import DROPS, Dropped
from tests.shell.memory import MemoryClient
from tests.shell.status.findings.examine import examine


def test_every_kind_is_shown_with_its_count_unless_ordinary_work_causes_it() -> None:
    client = MemoryClient()
    status = replace(client.status, nodes=client.views, drops=tuple(Dropped(kind, 100) for kind in DROPS))
    found = [one for one in examine(status, client.cib) if " dropped by node1: " in one.text]
    assert {one.text.split()[1] for one in found} == set(DROPS) - {"stale_messages", "unread_answers"}
    assert all(one.text.startswith("100 ") and one.advice for one in found)
    about_port = {one.text.split()[1] for one in found if "the cluster's port" in one.advice}
    assert "forged_beats" in about_port
    assert "refused_requests" not in about_port


def test_the_few_that_trials_of_the_port_and_restarts_leave_are_the_only_ones_not_shown() -> None:
    client = MemoryClient()
    status = replace(client.status, nodes=client.views, drops=tuple(Dropped(kind, 7) for kind in DROPS))
    shown = {one.text.split()[1] for one in examine(status, client.cib) if " dropped by node1: " in one.text}
    assert set(DROPS) - shown == {"stale_messages", "unread_answers", "unheard_datagrams", "broken_handshakes"}


def test_kinds_that_this_shell_does_not_know_are_shown_too() -> None:
    client = MemoryClient()
    found = examine(replace(client.status, drops=(Dropped("martians", 1),)), client.cib)
    assert any("1 martians dropped by node1: of a kind" in one.text for one in found)
