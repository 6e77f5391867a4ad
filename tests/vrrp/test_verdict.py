"""The comparison notices each kind of difference, and allows only those that the manual tells."""

from __future__ import annotations

import msgspec
import pytest

from tests.labs.loopback import ROOT
from tests.vrrp import habit
from tests.vrrp.day import SECOND_LOSS, Seen
from tests.vrrp.verdict import DIFFERENCES, Day, Verdict, table


ADDRESS = "10.211.55.24/24 on eth0"
SEEN = Seen(
    holders={ADDRESS: ("node1",)},
    notifies={"node1": ["tell.sh as root:root [master]"]},
    checks={"node1": ["check.sh as nobody:nogroup"]},
)
NOBODY = msgspec.structs.replace(SEEN, holders={})


def faults(name: str, event: str, imported: Seen) -> list[str]:
    verdict = Verdict(habit.read(name), Day({event: SEEN}), Day({event: imported}))
    return [fault.splitlines()[0] for fault in verdict.faults()]


@pytest.mark.parametrize(
    ("part", "value"),
    [
        ("holders", {}),
        ("holders", {ADDRESS: ("node2",)}),
        ("holders", {ADDRESS: ("node1", "node2")}),
        ("notifies", {}),
        ("notifies", {"node1": ["tell.sh as root:root [master]"] * 2}),
        ("checks", {"node1": ["check.sh as root:root"]}),
    ],
)
def test_a_difference_is_a_fault(part: str, value: object) -> None:
    assert faults("haproxy", "start", SEEN) == []
    assert faults("haproxy", "start", msgspec.structs.replace(SEEN, **{part: value})) == [f"start: {part}"]


def test_a_side_that_does_not_settle_is_a_fault() -> None:
    verdict = Verdict(habit.read("haproxy"), Day({"hangs": SEEN}), Day({}, "not within 240 s"))
    assert list(verdict.faults()) == ["imported did not get further: not within 240 s"]
    assert table([verdict]).splitlines()[1].split() == ["haproxy", "1≠", "DIFFERS"]


def test_an_expected_difference_must_show_and_only_in_its_place() -> None:
    missing = "the expected difference 'quorum' did not show"
    assert faults("unicast-three", SECOND_LOSS, NOBODY) == []
    assert faults("unicast-three", SECOND_LOSS, SEEN) == [missing]
    assert faults("unicast-three", "fails", NOBODY) == ["fails: holders", missing]


@pytest.mark.parametrize(("state", "is_allowed"), [("BACKUP", True), ("MASTER", False)])
def test_only_a_master_must_be_told_the_same_priority(state: str, *, is_allowed: bool) -> None:
    old, new = (msgspec.structs.replace(SEEN, notifies={"node1": [f"notify.sh [{state}] [{n}]"]}) for n in (160, 210))
    assert DIFFERENCES["priority"].applies("fails", old, new) is is_allowed
    assert not DIFFERENCES["priority"].applies("fails", old, msgspec.structs.replace(new, holders={}))


def test_the_manual_tells_each_expected_difference() -> None:
    manual = " ".join((ROOT / "man/hashell-migration.7.md").read_text().split())
    assert {name for one in habit.names() for name in habit.read(one).differs} == set(DIFFERENCES)
    assert [name for name, difference in DIFFERENCES.items() if difference.manual not in manual] == []
