"""The log of one node: what entries add up to, and how they are found. `tests.core.log_rig` explains the digits."""

from __future__ import annotations

from typing import Any

import pytest
from msgspec.structs import replace

from hashelld.cib.digest import digest
from hashelld.cib.document import Cib
from hashelld.cib.edit import Delete
from hashelld.core.log import COMMIT_IDS_MAX, COMPACT_AT, KEPT_ENTRIES, LEFT, Log, advance, members_of
from hashelld.model.ids import NO_VERSION, ResourceId, Version
from hashelld.wire.log import (
    Admission,
    Barrier,
    Change,
    Checkpoint,
    Commit,
    Confirmation,
    Departure,
    Earlier,
    Path,
    PathChange,
    PathState,
    Return,
    Ticket,
    TicketChange,
)
from tests.core.log_rig import epoch, log_of, outline, reform, version
from tests.core.node_rig import ADMIN, FIRST, B, C, D, E, chain, commit, founding, next_entry, voters


SAN, LAN = ResourceId("san"), ResourceId("lan")
FENCED = Confirmation(node=B, incarnation=FIRST, by=SAN)
RENEWAL = TicketChange(name="site", ticket=Ticket())


def after(*changes: Change) -> Checkpoint:
    """The state of the nodes a, b, c and the remote node e after these changes."""
    tail = Log(None, chain(founding(voters("abc"), remotes=[E]), *changes), None).tail
    assert tail is not None
    return tail


def deletion(node: str) -> Commit:
    return Commit(id="deletion", author=ADMIN, edits=(Delete(node),), base=NO_VERSION)


def path(state: PathState | None, *devices: ResourceId) -> PathChange:
    return PathChange(node=B, incarnation=FIRST, devices=devices, state=state)


def growing(text: str) -> Log:
    """A log whose configuration has as many objects as the serial says."""
    return log_of(text, {1: founding(voters("a")), **{serial: commit(f"node n{serial}") for serial in range(2, 7)}})


def with_history(**fields: Any) -> Log:
    """The log `11133]3`, whose base keeps the entries from 3 on, and has these fields."""
    whole, log = growing("111333"), growing("11133]3")
    assert log.base is not None
    earlier = Earlier(growing("11|").cib, tuple(whole.entries[2:5]))
    return Log(replace(log.base, **{"earlier": earlier, "tickets": {}} | fields), tuple(log.entries), None)


def sizes(log: Log) -> dict[int, int]:
    return {serial: len(cib.objects) for serial in range(-1, 9) if (cib := log.cib_at(serial)) is not None}


@pytest.mark.parametrize(
    ("changes", "members", "remotes"),
    [
        pytest.param([], "abce", "e", id="the first nodes are members"),
        pytest.param([reform("abcd")], "abcde", "e", id="a new voter is one before it is configured"),
        pytest.param([commit("node d")], "abce", "e", id="a node that is only configured is none"),
        pytest.param([reform("ab")], "abce", "e", id="a node that has lost its vote stays one"),
        pytest.param([deletion("c")], "abce", "e", id="a deleted node stays one while it votes"),
        pytest.param([reform("ab"), deletion("c")], "abe", "e", id="a deleted node without a vote is none"),
        pytest.param([Admission(D)], "abcde", "ed", id="an admitted remote node is one"),
        pytest.param([deletion("e")], "abc", "", id="a deleted remote node is none"),
    ],
)
def test_a_node_is_a_member_from_its_addition_to_its_deletion(
    changes: list[Change], members: str, remotes: str
) -> None:
    state = after(*changes)
    assert (set(members_of(state)), state.remotes) == (set(members), tuple(remotes))


def test_the_voters_are_the_members_of_a_checkpoint_that_lists_none() -> None:
    assert members_of(replace(after(), members={})) == voters("abc").votes


@pytest.mark.parametrize(("is_forced", "previous", "forced"), [(False, "abc", []), (True, "a", [version("11")])])
def test_only_a_force_start_replaces_the_previous_electorate(
    is_forced: bool, previous: str, forced: list[Version]
) -> None:
    state = after(reform("a", is_forced=is_forced), Barrier())
    assert (state.electorate, state.electorate_version) == (voters("a"), version("11"))
    assert (state.previous_electorate, list(state.forced)) == (voters(previous), forced)


@pytest.mark.parametrize(
    ("changes", "off_by"),
    [
        pytest.param([FENCED, Departure(C, FIRST)], {B: SAN, C: LEFT}, id="after fencing or leaving"),
        pytest.param([FENCED, Departure(C, FIRST), Return(B, FIRST)], {C: LEFT}, id="until that node returns"),
        pytest.param([FENCED, path(PathState.CUT, SAN)], {B: SAN}, id="while its access is cut"),
        pytest.param([FENCED, path(PathState.RESTORING, SAN)], {}, id="until its access is being restored"),
        pytest.param([Departure(B, FIRST), path(PathState.RESTORING, SAN)], {B: LEFT}, id="even then if it has left"),
    ],
)
def test_the_log_says_that_a_node_is_off(changes: list[Change], off_by: dict[str, str]) -> None:
    state = after(*changes)
    assert (state.off_by, state.off) == (off_by, dict.fromkeys(off_by, FIRST))


def test_each_access_path_is_kept_until_it_is_open() -> None:
    cut = path(PathState.CUT, SAN, LAN)
    assert after(cut, path(None, LAN)).paths == {B: {SAN: Path(FIRST, PathState.CUT)}}
    assert after(cut, path(None, LAN, SAN)).paths == {}


@pytest.mark.parametrize(
    ("text", "names"), [("", []), ("1|1", []), ("11|1", ["site"]), ("111|", ["site", "other"]), ("1111|", ["other"])]
)
def test_tickets_come_and_go_with_acknowledged_entries(text: str, names: list[str]) -> None:
    log = log_of(text, {2: RENEWAL, 3: TicketChange(name="other", ticket=Ticket()), 4: TicketChange(name="site")})
    assert log.tickets == dict.fromkeys(names, Ticket())


def test_the_id_of_a_commit_pushes_out_the_oldest_one() -> None:
    ids = [str(number) for number in range(COMMIT_IDS_MAX)]
    full = replace(after(), commits=dict.fromkeys(ids, NO_VERSION))
    assert list(advance(full, next_entry(log_of("1"), commit("node d", "new"))).commits) == [*ids[1:], "new"]


@pytest.mark.parametrize(
    ("fields", "reason"),
    [
        ({"version": version("112")}, "versions rise"),
        ({"version": version("1333")}, "no gaps"),
        ({"previous": "another"}, "chain of digests"),
    ],
)
def test_an_entry_that_does_not_follow_the_tail_raises(fields: dict[str, Any], reason: str) -> None:
    log = log_of("13")
    with pytest.raises(AssertionError, match=reason):
        log.append(replace(next_entry(log, Barrier()), **fields))


@pytest.mark.parametrize(
    ("text", "told", "newly", "applied"),
    [
        pytest.param("111", "", [], 0, id="nothing at first"),
        pytest.param("11]1", "", [], 2, id="the base at least"),
        pytest.param("1|111", "111", [2, 3], 3, id="up to the version"),
        pytest.param("1]1", "1111", [2], 2, id="no further than the tail"),
        pytest.param("111|1", "1", [], 3, id="never less than before"),
    ],
)
def test_only_what_is_acknowledged_is_applied(text: str, told: str, newly: list[int], applied: int) -> None:
    log = growing(text)
    assert [entry.version.serial for entry in log.acknowledge(version(told))] == newly
    assert (log.acknowledged.serial, len(log.cib.objects)) == (applied, applied)
    assert [state.version.serial for state in log.unapplied] == list(range(applied + 1, version(text).serial + 1))


@pytest.mark.parametrize(("before", "left"), [("1|133", "1|1"), ("113|3", "11|"), ("11]3|3", "11]"), ("11|", "")])
def test_a_truncated_log_is_as_if_it_never_had_the_dropped_entries(before: str, left: str) -> None:
    log, expected, serial = growing(before), growing(left), version(left).serial
    assert log.truncate_after(serial) == growing(before).entries_after(serial)
    assert (outline(log), log.tail, log.applied) == (outline(expected), expected.tail, expected.applied)
    assert log.is_empty is (left == "")


@pytest.mark.parametrize(
    ("text", "known"), [("", [""]), ("113", ["", "1", "11", "113"]), ("11]3", ["11", "113"]), ("11]", ["11"])]
)
def test_versions_are_found_from_the_base_to_the_tail_by_epoch_and_serial(text: str, known: list[str]) -> None:
    log, digests = log_of(text), ["", *map(digest, log_of("113").entries)]
    for asked in ("", "1", "11", "12", "111", "113", "1133"):
        assert log.digest_at(version(asked)) == (digests[len(asked)] if asked in known else None)
    assert [log.point(len(asked)) for asked in known] == [(version(asked), digests[len(asked)]) for asked in known]


@pytest.mark.parametrize(
    ("first", "serials"), [("11", [2, 3, 4]), ("1133", [4]), ("1", []), ("112", []), ("11333", [])]
)
def test_states_are_listed_from_a_known_version_to_the_acknowledged_one(first: str, serials: list[int]) -> None:
    assert [state.version.serial for state in log_of("11]33|3").states_from(version(first))] == serials


def test_the_configuration_of_each_kept_serial_is_found() -> None:
    assert sizes(growing("1|1")) == {1: 1, 2: 2}
    assert sizes(growing("11]1")) == {2: 2, 3: 3}
    log = with_history()
    assert sizes(log) == {2: 2, 3: 3, 4: 4, 5: 5, 6: 6}
    assert log.cib_at(3) is log.cib_at(3)
    log.install(after(Barrier(), Barrier()))
    assert list(sizes(log)) == [3]


def test_the_past_has_the_kept_entries_and_the_acknowledged_ones() -> None:
    logs = (log_of("11|1"), log_of("1]1|1"), with_history())
    assert [[entry.version.serial for entry in log.past()] for log in logs] == [[1, 2], [2], [3, 4, 5]]


@pytest.mark.parametrize(("text", "news"), [("1", ""), ("111|1", "11"), ("11]1|", "11"), ("1111|", "1111")])
def test_the_renewal_of_a_ticket_is_no_news(text: str, news: str) -> None:
    assert log_of(text, {3: RENEWAL}).newest_news == version(news)


@pytest.mark.parametrize(
    ("fields", "since", "serials"),
    [
        pytest.param({}, "111", [4, 5], id="those after the version"),
        pytest.param({}, "1112", [4, 5], id="with one that has replaced it"),
        pytest.param({}, "11", None, id="none if it is older than all of them"),
        pytest.param({}, "12", None, id="none if only its epoch is new enough"),
        pytest.param({}, "1114", None, id="none if its epoch is newer than the base"),
        pytest.param({"earlier": None}, "111", None, id="none if nothing is kept"),
        pytest.param({"tickets": None}, "111", None, id="none without tickets"),
        pytest.param({"forced": (version("1113"),)}, "111", None, id="none after a force-start"),
    ],
)
def test_entries_before_the_base_are_given_only_if_they_are_complete(
    fields: dict[str, Any], since: str, serials: list[int] | None
) -> None:
    entries = with_history(**fields).earlier_after(version(since))
    assert (entries and [entry.version.serial for entry in entries]) == serials
    assert log_of("11133|").earlier_after(version(since)) is None


def test_entries_with_a_later_serial_follow_a_version_of_an_epoch_that_the_log_lacks() -> None:
    whole = log_of("1113|")
    assert whole.tail is not None
    log = Log(replace(whole.tail, tickets={}, earlier=Earlier(Cib(), tuple(whole.entries))), (), None)
    assert log.earlier_after(version("12")) == whole.entries_after(2)


@pytest.mark.parametrize(
    ("newest", "kept"),
    [
        pytest.param(Barrier(), [], id="nothing is kept before the base"),
        pytest.param(RENEWAL, [2], id="a renewal pushes no commit out of the history"),
        pytest.param(replace(deletion("c"), id="agent-1/web"), [2], id="nor does the commit of an agent"),
    ],
)
def test_only_acknowledged_entries_are_compacted(newest: Change, kept: list[int]) -> None:
    log = log_of("1" * (COMPACT_AT - 1) + "|11", {2: commit("node d"), COMPACT_AT: newest})
    assert log.compact() is None
    log.acknowledge(Version(epoch(1), COMPACT_AT))
    assert log.compact() is log.base
    assert (log.base_serial, len(log.entries)) == (COMPACT_AT - KEPT_ENTRIES, KEPT_ENTRIES + 1)
    assert [entry.version.serial for entry in log.past()[:-KEPT_ENTRIES]] == kept


def test_the_previous_electorate_is_named_until_the_new_one_is_acknowledged() -> None:
    log = log_of("11|", {2: reform("abd")})
    assert (log.is_settled, set(log.names)) == (True, set("abcd"))
    log.append(next_entry(log, reform("ab", network_arbiter=E)))
    assert (log.is_settled, set(log.names)) == (False, set("abcde"))
    log.acknowledge(log.version)
    assert (log.is_settled, set(log.names)) == (True, set("abce"))
    log.truncate_after(0)
    assert (log.is_settled, set(log.names)) == (False, set())


@pytest.mark.parametrize(("change", "is_kept"), [(Barrier(), True), (deletion("c"), False)])
def test_only_the_applied_configuration_keeps_its_indexes(change: Change, is_kept: bool) -> None:
    log = log_of("1|1", {2: change})
    cib, index = log.cib, log.cib.nodes
    log.acknowledge(log.version)
    assert (cib.nodes is index) is is_kept
