"""What a follower stores, answers and concludes. `tests.core.log_rig` explains logs; a message has the part in ()."""

from __future__ import annotations

from typing import Any

import pytest
from msgspec.structs import replace

from hashelld.core.effects import Persist, Send
from hashelld.wire.log import Commit, Operation
from hashelld.wire.peer import Append, Appended
from tests.core.consensus.replication_rig import Follower
from tests.core.log_rig import Changes, crowded, epoch, founded_by, log_of, outline, reform, version
from tests.core.node_rig import ADMIN, A, B, Effects, voters


def has_log(node: Follower, text: str) -> bool:
    return outline(node.state.log) == outline(log_of(text))


def assert_history(node: Follower, effects: Effects, *, is_lost: bool, is_told: bool = False) -> None:
    signs = node.replication.history_lost, "history-lost" in node.state.notices, "log.history-lost" in effects.notes
    assert signs == (is_lost, is_told, is_told)


def stored_votes(effects: Effects) -> list[bool]:
    return [write.may_vote for write in effects.writes if write.may_vote is not None]


@pytest.mark.parametrize(
    ("before", "message", "after"),
    [
        pytest.param("1|", "1|(55)", "1|55", id="new entries are appended"),
        pytest.param("", "(1|5)", "1|5", id="an empty log takes the first entries"),
        pytest.param("1|5", "1|(55)", "1|55", id="entries that it has are skipped"),
        pytest.param("1|555", "1|(5)", "1|555", id="a repeated message drops nothing after it"),
        pytest.param("1|33", "1|()", "1|33", id="an empty message drops nothing"),
        pytest.param("1|333", "1|(35)", "1|35", id="entries are replaced from the first difference on"),
        pytest.param("1|2", "1|(35)", "1|35", id="an entry of an older epoch is replaced as in Raft's figure 8"),
        pytest.param("1|4", "1|(35)", "1|35", id="an entry of a newer epoch is replaced too"),
        pytest.param("13]", "13|(5)", "13]5", id="entries may follow the base"),
        pytest.param("133]", "(133|5)", "133]5", id="compacted entries are skipped"),
        pytest.param("133]", "1(33)|", "133]", id="a message may end at the base"),
        pytest.param("1|55", "15|5()", "15|5", id="it acknowledges no more than the DC has"),
        pytest.param("1|33", "13()5|", "13|3", id="it acknowledges no more than the message has compared"),
        pytest.param("155|", "1|(5)", "155|", id="a late message takes no acknowledgement back"),
    ],
)
def test_a_follower_takes_entries_after_one_that_it_has_and_reports_the_last_of_them(
    before: str, message: str, after: str
) -> None:
    node = Follower(before)
    effects, acknowledged = node.append(message), log_of(after).acknowledged.serial
    assert has_log(node, after)
    assert effects.sent == [(B, Appended(version(message.partition(")")[0]), matches=True, applied=acknowledged))]
    assert node.applied == list(range(log_of(before).acknowledged.serial + 1, acknowledged + 1))
    assert_history(node, effects, is_lost=False)


@pytest.mark.parametrize(
    ("before", "message", "serials", "cut_after", "acknowledged"),
    [
        pytest.param("1|5", "1|(55)", [3], None, None, id="new entries"),
        pytest.param("1|5", "15|()", [], None, "15", id="that an entry is acknowledged"),
        pytest.param("1|33", "1(5|5)", [2, 3], "1", "15", id="a cut together with what follows it"),
    ],
)
def test_a_follower_stores_what_has_changed_in_one_write_before_it_answers(
    before: str, message: str, serials: list[int], cut_after: str | None, acknowledged: str | None
) -> None:
    node = Follower(before)
    effects = node.append(message)
    assert [type(effect) for effect in effects] == [Persist, Send]
    (write,) = effects.writes
    assert [entry.version.serial for entry in write.entries] == serials
    assert write.truncate_after == (cut_after and version(cut_after))
    assert (write.acknowledged, write.may_vote) == (acknowledged and version(acknowledged), None)
    assert node.append(message).writes == []


@pytest.mark.parametrize(
    ("log", "message", "changes"),
    [
        pytest.param("1|", "15(5)|", {}, id="its log is too short"),
        pytest.param("", "1(5)|", {}, id="its log is empty"),
        pytest.param("1|3", "15(5)|", {}, id="its entry there is of another epoch"),
        pytest.param("1|5", "15(5)|", {2: Operation(ADMIN, "other")}, id="its entry there has another digest"),
        pytest.param("13]", "15(5)|", {}, id="its base is another entry"),
        pytest.param("133]", "1(555)|", {}, id="the message has another entry in the place of its base"),
        pytest.param("133]", "15()|", {}, id="the DC's epoch began before its base of an older one"),
        pytest.param("13]", "(15)|", {1: replace(founded_by("abc"), cluster="x")}, id="they are another cluster's"),
    ],
)
def test_a_follower_refuses_entries_that_do_not_continue_its_log(log: str, message: str, changes: Changes) -> None:
    node = Follower(log)
    effects = node.append(message, changes)
    assert effects.sent == [(B, Appended(version(log), matches=False, refused=version(message.partition("(")[0])))]
    assert (effects.writes, node.applied, node.state.in_sync) == ([], [], False)
    assert has_log(node, log)


@pytest.mark.parametrize(("log", "message"), [("155]", "(1|5)"), ("155]", "15|()"), ("1133]", "(11)33|5")])
def test_a_late_message_that_ends_before_the_base_is_ignored(log: str, message: str) -> None:
    node = Follower(log)
    assert node.append(message) == []
    assert has_log(node, log)


@pytest.mark.parametrize("log", ["1|55", "155]"])
@pytest.mark.parametrize("message", ["1(55)|", "1(555)|"])
def test_equal_versions_with_different_digests_are_shown_once_and_not_answered(log: str, message: str) -> None:
    node, other = Follower(log), {2: Operation(ADMIN, "other")}
    effects = node.append(message, other)
    assert (effects.notes, effects.writes, effects.sent) == (["log.fault"], [], [])
    assert node.append(message, other) == []
    assert "log-fault" in node.state.notices
    assert has_log(node, log)


@pytest.mark.parametrize(("message", "after"), [("(1555555)|", "15555|"), ("(15555)|", "15555|"), ("(15)|", "15|")])
def test_with_a_large_configuration_a_follower_takes_and_reports_four_new_entries(message: str, after: str) -> None:
    node = Follower("1|", {1: crowded()})
    assert node.append(message).sent_to(B) == [Appended(version(after), matches=True, applied=version(after).serial)]
    assert has_log(node, after)


def test_a_new_entry_that_names_another_predecessor_is_a_fault() -> None:
    node, entry = Follower("1|"), replace(log_of("15").entries[-1], previous="another")
    node.replication.on_append(B, epoch(5), Append(*node.state.log.point(1), (entry,), entry.version))
    effects = node.take()
    assert (effects.notes, effects.writes, effects.sent) == (["log.fault"], [], [])


@pytest.mark.parametrize("serial", [2, 3])
@pytest.mark.parametrize(("log", "message"), [("1122|", "11|(5)"), ("1122]", "(1155|5)"), ("1122|", "115555]")])
def test_after_a_split_only_a_lost_commit_is_reported(log: str, message: str, serial: int) -> None:
    commit = Commit(id="mark", author=ADMIN, edits=(), base=version("1"))
    node = Follower(log, {serial: commit, 4: reform("a")})
    theirs: Changes = {3: reform("b")} | ({2: commit} if serial == 2 else {})
    effects = (node.install if "]" in message else node.append)(message, theirs)
    assert_history(node, effects, is_lost=True, is_told=serial == 3)


def test_a_follower_has_lost_history_if_acknowledged_entries_are_replaced() -> None:
    node = Follower("13|3")
    assert_history(node, node.append("1|(5)"), is_lost=True)
    assert has_log(node, "1|5")
    assert node.state.stored_serial < 2


@pytest.mark.parametrize("log", ["13]3", "1333]"])
def test_a_log_that_differs_in_its_compacted_part_is_replaced_by_the_whole_log_in_one_write(log: str) -> None:
    node, expected = Follower(log), log_of("1]5|5")
    effects = node.append("(15|5)")
    (write,) = effects.writes
    assert (write.checkpoint, list(write.entries)) == (expected.base, expected.entries)
    assert (write.replaces_log, write.acknowledged, node.state.stored_serial) == (True, version("15"), 1)
    assert effects.sent_to(B) == [Appended(version("155"), matches=True, applied=2)]
    assert has_log(node, "1]5|5")
    assert_history(node, effects, is_lost=True)


@pytest.mark.parametrize(
    ("log", "forced_at", "is_lost"),
    [
        pytest.param("", 3, False, id="an empty log loses nothing"),
        pytest.param("11|", None, False, id="a log that is only behind loses nothing"),
        pytest.param("11|2222", None, False, id="unacknowledged entries are no history"),
        pytest.param("11222|", None, True, id="history is lost if the checkpoint is shorter"),
        pytest.param("112|", 3, True, id="history is lost by a force-start at an acknowledged serial"),
        pytest.param("11|2", 3, False, id="a force-start after all that is acknowledged loses nothing"),
        pytest.param("113|", 3, False, id="a force-start that the node has followed loses nothing"),
    ],
)
def test_a_checkpoint_replaces_a_log_that_lacks_it(log: str, forced_at: int | None, is_lost: bool) -> None:
    node = Follower(log)
    effects = node.install("1135]5|", {forced_at: reform("b", is_forced=True)} if forced_at else {})
    (write,) = effects.writes
    assert (write.checkpoint, write.replaces_log, write.acknowledged) == (node.state.log.base, True, version("1135"))
    assert [type(effect) for effect in effects[-2:]] == [Persist, Send]
    assert effects.sent_to(B) == [Appended(version("1135"), matches=True)]
    assert has_log(node, "1135]")
    assert_history(node, effects, is_lost=is_lost)
    node.finish_writes()
    assert node.state.stored_serial == 4


def test_a_checkpoint_that_the_log_contains_drops_nothing() -> None:
    node = Follower("1|55")
    effects = node.install("15]")
    assert (effects.writes, effects.sent_to(B)) == ([], [Appended(version("15"), matches=True)])
    assert has_log(node, "1|55")


@pytest.mark.parametrize("message", ["1|()", "15|()", "1]"])
def test_a_follower_stores_its_promise_to_a_new_dc_before_any_answer(message: str) -> None:
    node = Follower("1|", promised=1)
    node.hear("b", cluster="")
    effects = node.install(message) if "]" in message else node.append(message)
    assert [type(effect) for effect in effects] == [Persist, Send]
    assert (effects.writes[0].promised, node.state.epoch, node.state.is_blank(B)) == (5, epoch(5), False)


def test_a_follower_has_caught_up_with_what_was_acknowledged_at_the_first_message() -> None:
    node = Follower("1|")
    seen = [node.replication.has_caught_up]
    for message in ("1(5)5|", "15(5)5|"):
        node.append(message)
        seen.append(node.replication.has_caught_up)
    assert seen == [False, False, True]


@pytest.mark.parametrize(
    ("names", "message", "in_sync"),
    [
        pytest.param("ab", "(15)|", True, id="it is if it votes with others"),
        pytest.param("ab", "(1|5)", False, id="not before that is acknowledged"),
        pytest.param("bc", "(15)|", False, id="not if it has no vote"),
        pytest.param("a", "(15)|", False, id="not if it is the only voter"),
        pytest.param("ab", "()15|", False, id="not with an empty log"),
    ],
)
def test_a_follower_is_in_sync_only_in_an_acknowledged_electorate(names: str, message: str, in_sync: bool) -> None:
    node = Follower("", {2: reform(names)})
    node.append(message)
    assert node.state.in_sync is in_sync


@pytest.mark.parametrize(
    ("log", "stored", "message", "may_vote"),
    [
        pytest.param("", {"voted": B}, "(15)|", True, id="a founder keeps its vote"),
        pytest.param("", {}, "(15)|", False, id="another empty store gets none with entries"),
        pytest.param("", {"voted": B}, "15]", False, id="no empty store gets one with a checkpoint"),
        pytest.param("1|", {}, "15]", True, id="a voter keeps its vote with a checkpoint"),
    ],
)
def test_getting_the_log_brings_no_vote_back(log: str, stored: dict[str, Any], message: str, may_vote: bool) -> None:
    node = Follower(log, **stored)
    effects = node.install(message) if "]" in message else node.append(message)
    assert (node.state.may_vote, stored_votes(effects)) == (may_vote, [may_vote])


@pytest.mark.parametrize(
    ("log", "electorates", "message", "may_vote"),
    [
        pytest.param("1|", "bc abc", "1(55)|", True, id="it votes when both are acknowledged"),
        pytest.param("1|", "bc abc", "1(5|5)", True, id="it votes when the removal is acknowledged"),
        pytest.param("15]", "bc abc", "15|(5)", True, id="it votes when the removal is compacted"),
        pytest.param("1|", "bc abc", "1|(55)", False, id="not before the removal is acknowledged"),
        pytest.param("1|", "abcd", "1(5)|", False, id="not if it was never removed"),
        pytest.param("1|", "bc bcd", "1(55)|", False, id="not if another node is added"),
        pytest.param("1|", "bc abc bc abc", "1(55|55)", False, id="not by an addition before the latest removal"),
    ],
)
def test_a_node_that_lost_data_votes_again_after_its_removal_and_addition(
    log: str, electorates: str, message: str, may_vote: bool
) -> None:
    node = Follower(log, dict(enumerate(map(reform, electorates.split()), 2)), may_vote=False)
    effects = node.append(message)
    assert (node.state.may_vote, stored_votes(effects)) == (may_vote, [True] if may_vote else [])


def test_a_node_that_is_added_again_does_not_wait_for_other_entries_to_be_acknowledged() -> None:
    node = Follower("1|", {2: reform("bc"), 4: reform("abc")}, may_vote=False)
    assert stored_votes(node.append("1(5|555)")) == [True]


def test_a_checkpoint_takes_the_vote_of_an_empty_store_even_if_it_had_one() -> None:
    node = Follower("")
    node.state.may_vote = True
    assert stored_votes(node.install("15]")) == [False]


def test_a_node_that_kept_its_vote_does_not_store_it_again_when_it_is_added() -> None:
    assert stored_votes(Follower("1|", {2: reform("bc"), 3: reform("abc")}).append("1(55)|")) == []


@pytest.mark.parametrize(
    "start",
    [
        pytest.param({"damaged_file": "store.damaged"}, id="a damaged store"),
        pytest.param({"settings": {"founding": voters("abc", network_arbiter=A)}}, id="a new arbiter"),
    ],
)
@pytest.mark.parametrize(("first", "may_vote"), [("155|()", False), ("15|()", True)])
def test_an_addition_from_before_the_first_message_does_not_make_up_for_lost_data(
    start: dict[str, Any], first: str, may_vote: bool
) -> None:
    node = Follower("", {2: reform("bc"), 3: reform("abc")}, **start)
    node.append(first)
    node.append("(155)|")
    assert node.state.may_vote is may_vote
