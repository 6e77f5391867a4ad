"""Access rights: every request to the daemon and every answer."""

from __future__ import annotations

from typing import get_args

import pytest

from hashell.language.format import format_cib
from hashell.language.lower import read_cib
from hashelld.cib.document import Cib
from hashelld.cib.edit import Delete, Put
from hashelld.core.clients.acl import PERMISSIONS, Permission, rights_for
from hashelld.core.events import DropsCounted
from hashelld.model.history import fail_count_name
from hashelld.model.ids import NodeId, ResourceId
from hashelld.model.resource import Primitive, value_of
from hashelld.model.secrecy.values import masked
from hashelld.wire.client import (
    ISOLATION_MAX_MS,
    ISOLATION_MIN_MS,
    AgentAsk,
    AgentTold,
    Changed,
    CibIs,
    Cleanup,
    Committed,
    Conflict,
    Done,
    FenceNode,
    GetCib,
    GetHistory,
    GetLog,
    GetStatus,
    HistoryIs,
    Isolate,
    MakeCommit,
    Refused,
    Request,
    SetAttribute,
    SetTicket,
    StatusIs,
    Subscribe,
)
from hashelld.wire.drops import DROPS, Dropped
from hashelld.wire.features import FEATURES, FORECASTS, SERVICE_LOGS
from hashelld.wire.leaving import LEAVING
from hashelld.wire.log import Author
from tests.core.alone import ANNA, EVE, N1, ROOT, Alone
from tests.core.clients.acl_rig import BASE, EVERY_REQUEST, cluster


def text_of(answer: object) -> str:
    return repr(answer)


def test_forecasts_are_offered_only_to_those_who_may_ask_for_them() -> None:
    alone = cluster("write cib")
    assert [alone.ask(author, GetStatus()).can_forecast for author in (ROOT, ANNA)] == [True, False]
    assert [FORECASTS in alone.ask(author, GetStatus()).lacked_by for author in (ROOT, ANNA)] == [True, False]


def test_a_daemon_does_not_seem_older_to_a_shell_of_0_5_0_whose_user_may_not_read_the_status() -> None:
    status = cluster("write ref:vip").ask(ANNA, GetStatus())
    assert status.is_restricted
    assert status.lacked_by == dict.fromkeys((FEATURES | {LEAVING, SERVICE_LOGS}) - {FORECASTS}, ())
    assert status.refusals == dict.fromkeys(("sbd", "arbiter-changes", "remote-nodes", "tickets"), "")


def test_every_request_has_a_permission() -> None:
    assert set(get_args(Request)) == set(PERMISSIONS)
    assert set(get_args(Request)) == set(EVERY_REQUEST)


@pytest.mark.parametrize("request_type", [t for t, p in PERMISSIONS.items() if p is not Permission.NONE])
def test_users_without_a_role_are_refused_everything(request_type: type) -> None:
    alone = cluster()
    answer = alone.ask(EVE, EVERY_REQUEST[request_type])
    assert isinstance(answer, Refused)
    assert answer.code == "permission"
    assert alone.noted("request.refused")[-1]["user"] == "eve"
    assert alone.node.machines.clients.refused == 1


@pytest.mark.parametrize("request_type", [t for t, p in PERMISSIONS.items() if p is Permission.UNLIMITED])
def test_some_requests_are_refused_to_restricted_users(request_type: type) -> None:
    answer = cluster("write cib").ask(ANNA, EVERY_REQUEST[request_type])
    assert isinstance(answer, Refused)
    assert answer.code == "permission"


@pytest.mark.parametrize(
    "author", [ROOT, Author(user="root", uid=0), Author(user="hacluster", uid=90, is_trusted=True)]
)
def test_root_and_trusted_users_are_never_restricted(author: Author) -> None:
    alone = cluster()
    answer = alone.ask(author, GetCib())
    assert isinstance(answer, CibIs)
    assert answer.cib == alone.node.state.log.cib
    assert isinstance(alone.ask(author, Cleanup()), Done)


def test_everybody_has_all_rights_until_acls_are_enabled() -> None:
    alone = Alone(BASE.replace("enable-acl=true", "enable-acl=false"))
    answer = alone.ask(EVE, GetCib())
    assert isinstance(answer, CibIs)
    assert "hushhush" in text_of(answer)
    assert isinstance(alone.commit(EVE, "primitive x ocf:x:A"), Committed)


def test_a_user_without_a_name_has_no_rights() -> None:
    assert isinstance(cluster().ask(Author(user=""), GetCib()), Refused)


# Reading.


def test_the_configuration_is_filtered() -> None:
    alone = cluster()
    answer = alone.ask(ANNA, GetCib())
    assert isinstance(answer, CibIs)
    assert "hushhush" not in text_of(answer)
    assert "alsosecret" not in text_of(answer)
    assert "10.0.0.9" in text_of(answer)
    assert answer.version == alone.node.state.log.acknowledged
    assert alone.ask(ANNA, GetCib()) == answer


def test_the_status_is_filtered() -> None:
    alone = cluster()
    alone.ask(ROOT, SetAttribute(node=N1, name="password", value="transient"))
    alone.wait(30)
    whole, answer = alone.ask(ROOT, GetStatus()), alone.ask(ANNA, GetStatus())
    assert isinstance(whole, StatusIs)
    assert isinstance(answer, StatusIs)
    assert {one.resource for one in whole.nodes[0].status.operations} == {"vip", "db"}
    assert {one.resource for one in answer.nodes[0].status.operations} == {"vip"}
    assert "transient" in text_of(whole)
    assert "transient" not in text_of(answer)
    assert (answer.dc, answer.in_flight, answer.drops, answer.blocked) == ("n1", (), (), ())
    assert (whole.is_restricted, answer.is_restricted) == (False, True)


def test_the_status_is_empty_without_the_right_to_read_it() -> None:
    answer = cluster("read type:primitive").ask(ANNA, GetStatus())
    assert isinstance(answer, StatusIs)
    assert (answer.nodes, answer.dc, answer.links, answer.quorum.total) == ((), None, (), 0)


def test_the_history_is_filtered() -> None:
    alone = cluster()
    alone.commit(ROOT, "primitive vip ocf:x:A params ip=10.0.0.8 password=hushhush2")
    alone.commit(ROOT, "primitive db ocf:x:B params key=alsosecret2")
    alone.commit(ROOT, "location l vip 100: n1")
    alone.ask(ROOT, Cleanup(ResourceId("db")))
    alone.wait(5)
    answer = alone.ask(ANNA, GetHistory())
    assert isinstance(answer, HistoryIs)
    assert [entry.text for entry in answer.entries[1:]] == [
        "changed anna r cib-bootstrap-options vip",
        "changed vip",
        "location l vip 100: n1",
    ]
    for secret in ("hushhush", "alsosecret", "cleaned"):
        assert secret not in text_of(answer)
    assert "10.0.0.8" in text_of(answer)
    assert "db" not in {edit.object.id for entry in answer.entries for edit in entry.edits if isinstance(edit, Put)}
    assert answer.entries[-1].author is not None
    assert answer.entries[-1].author.user == "root"


def test_the_history_does_not_name_a_hidden_resource_whose_agent_has_made_a_commit() -> None:
    alone = cluster("read cib deny ref:db")
    for resource in ("db", "vip"):
        alone.ask(ROOT, AgentAsk(("crm_attribute", "-N", "n1", "-n", "copy", "-v", str(len(resource))), resource))
        alone.wait(5)
    answer = alone.ask(ANNA, GetHistory(with_agents=True))
    assert isinstance(answer, HistoryIs)
    assert [entry.agent for entry in answer.entries if entry.agent] == ["a hidden resource", "vip"]


def test_the_history_is_empty_when_everything_is_hidden() -> None:
    alone = cluster("read ref:nothing")
    alone.commit(ROOT, "primitive db ocf:x:B params key=alsosecret2")
    answer = alone.ask(ANNA, GetHistory())
    assert isinstance(answer, HistoryIs)
    assert answer.entries == ()


def test_users_who_may_read_everything_see_the_whole_history() -> None:
    alone = cluster("read cib")
    alone.commit(ROOT, "primitive db ocf:x:B params key=alsosecret2")
    assert alone.ask(ANNA, GetHistory()) == masked(alone.ask(ROOT, GetHistory()))


def test_conflicts_are_filtered_like_the_configuration() -> None:
    alone = cluster("write cib deny xpath:\"//nvpair[@name='password']\"")
    shown = alone.ask(ANNA, GetCib())
    assert isinstance(shown, CibIs)
    alone.commit(ROOT, "primitive vip ocf:x:A params ip=10.0.0.8 password=hushhush2")
    vip = shown.cib.find("vip")
    assert vip is not None
    answer = alone.ask(ANNA, MakeCommit(id="late", base=shown.version, edits=(Put(vip),)))
    assert isinstance(answer, Conflict)
    assert "10.0.0.8" in text_of(answer.theirs)
    assert "hushhush" not in text_of(answer)


def test_events_contain_no_details() -> None:
    alone = cluster()
    assert alone.ask(ANNA, Subscribe()) == Changed("status")


def test_changed_rights_take_effect_at_once() -> None:
    alone = cluster()
    assert "hushhush" not in text_of(alone.ask(ANNA, GetCib()))
    alone.commit(ROOT, "role r write cib")
    assert "hushhush" in text_of(alone.ask(ANNA, GetCib()))
    alone.commit_edits(ROOT, Delete("anna"))
    assert isinstance(alone.ask(ANNA, GetCib()), Refused)


def test_answers_to_a_closed_shell_are_dropped() -> None:
    alone = cluster()
    alone.ask(ANNA, GetCib())
    alone.gone(ANNA)
    alone.node.machines.clients.reply(b"anna", 99, Done("late"))
    alone.wait()
    assert (b"anna", 99) not in alone._answers


# Writing.


def test_each_edit_of_a_commit_needs_permission() -> None:
    alone = cluster("read cib write xpath:\"//nvpair[@name='ip']\"")
    assert isinstance(alone.commit(ANNA, "primitive vip ocf:x:A params ip=10.0.0.8 password=hushhush"), Committed)
    for text in (
        "primitive vip ocf:x:A params ip=10.0.0.8 password=mine",
        "primitive vip ocf:x:C params ip=10.0.0.8 password=hushhush",
        "primitive new ocf:x:A",
        "property enable-acl=false",
        "acl_target eve r",
    ):
        answer = alone.commit(ANNA, text)
        assert isinstance(answer, Refused)
        assert answer.code == "permission"
        assert answer.details
    refused = alone.commit_edits(ANNA, Delete("db"))
    assert isinstance(refused, Refused)


def test_objections_do_not_reveal_hidden_objects() -> None:
    alone = cluster("write cib deny ref:secret-place", "primitive a ocf:x:A\nlocation secret-place a 100: n1\n")
    made = alone.ask(ANNA, GetCib())
    assert isinstance(made, CibIs)
    answer = alone.ask(ANNA, MakeCommit(id="d", base=made.version, edits=(Delete("a"),)))
    assert answer == Refused(
        "invalid",
        "the change would break something that you are not permitted to see",
        ("the change would break something that you are not permitted to see",),
    )


def test_hidden_parameters_survive_a_change() -> None:
    alone = cluster("write cib deny xpath:\"//nvpair[@name='password']\"")
    shown = alone.ask(ANNA, GetCib())
    assert isinstance(shown, CibIs)
    text = format_cib(Cib(tuple(o for o in shown.cib.objects if o.id == "vip"))).replace("10.0.0.9", "10.0.0.7")
    assert isinstance(alone.commit(ANNA, text), Committed)
    vip = alone.node.state.log.cib.find("vip")
    assert isinstance(vip, Primitive)
    assert (value_of(vip.params, "ip"), value_of(vip.params, "password")) == ("10.0.0.7", "hushhush")


@pytest.mark.parametrize(
    ("role", "request_", "is_permitted"),
    [
        ("read cib", Cleanup(ResourceId("vip")), False),
        ("read cib write status", Cleanup(), True),
        ("read cib write status deny xpath:\"//lrm_resource[@id='db']\"", Cleanup(), False),
        ("read cib write status deny xpath:\"//lrm_resource[@id='db']\"", Cleanup(ResourceId("vip")), True),
        ("read cib write xpath:\"//lrm_resource[@id='vip']\"", Cleanup(ResourceId("vip"), N1), True),
        ("read cib write xpath:\"//lrm_resource[@id='vip']\"", Cleanup(ResourceId("db")), False),
        ("read cib write xpath:\"//lrm_resource[@id='vip']\"", Cleanup(), False),
        ("read cib", SetAttribute(node=N1, name="a", value="1"), False),
        ("read cib write xpath:\"//node_state//nvpair[@name='a']\"", SetAttribute(node=N1, name="a"), True),
        ("read cib write xpath:\"//node_state//nvpair[@name='a']\"", SetAttribute(node=N1, name="b"), False),
        ("read cib", SetTicket(ticket="a", is_granted=True), False),
        ("read cib write status", SetTicket(ticket="a", is_granted=True), True),
        ("read cib write xpath:\"//ticket_state[@id='a']\"", SetTicket(ticket="a", is_standby=True), True),
        ("read cib write xpath:\"//ticket_state[@id='a']\"", SetTicket(ticket="b", is_cleanup=True), False),
        ("read cib write status", FenceNode(N1), False),
        ("read cib write node", FenceNode(N1, confirm=True), False),
        ("read cib write node write status", FenceNode(N1), True),
        ("write cib deny xpath:\"//node[@uname='n1']\"", FenceNode(N1), False),
    ],
)
def test_operations_need_write_permission_for_the_state_that_they_change(
    role: str, request_: Request, *, is_permitted: bool
) -> None:
    answer = cluster(role).ask(ANNA, request_)
    is_refused = isinstance(answer, Refused) and answer.code == "permission"
    assert is_refused is not is_permitted, answer


def test_a_hidden_ticket_is_in_neither_the_status_nor_the_history() -> None:
    alone = cluster("read cib deny xpath:\"//ticket_state[@id='hidden']\"")
    for name in ("open", "hidden"):
        alone.ask(ROOT, SetTicket(ticket=name, is_granted=True))
    status = alone.ask(ANNA, GetStatus())
    assert isinstance(status, StatusIs)
    assert status.view is not None
    assert list(status.view.tickets) == ["open"]
    assert "ticket hidden" in str(alone.ask(ROOT, GetHistory()))
    assert "ticket hidden" not in str(alone.ask(ANNA, GetHistory()))


def test_forwarded_requests_are_checked_on_this_node_too() -> None:
    alone = cluster()
    alone.node.requests.on_forwarded_here(alone.now, NodeId("n2"), 1, EVE, Cleanup())
    assert alone.node.machines.clients.refused == 1
    alone.node.requests.on_forwarded_here(alone.now, NodeId("n2"), 1, EVE, SetAttribute(node=N1, name="a", value="1"))
    assert alone.node.machines.clients.refused == 2
    assert alone.node.machines.lrm.attributes() == {}


# The log of changes.


def test_every_change_is_logged_with_its_user() -> None:
    alone = Alone(BASE)
    alone.commit(ROOT, "node n1 attributes standby=on")
    alone.ask(ROOT, Cleanup(ResourceId("vip")))
    alone.ask(ROOT, SetAttribute(node=N1, name="a", value="1"))
    alone.wait(5)
    history = alone.ask(ROOT, GetHistory())
    assert isinstance(history, HistoryIs)
    done = [(entry.kind, entry.text) for entry in history.entries if entry.author is not None]
    assert done[-2:] == [("commit", "node n1 attributes standby=on"), ("operation", "cleaned up vip on n1")]
    for entry in history.entries:
        if entry.author is not None:
            assert (entry.author.user, entry.author.uid, entry.author.node, entry.author.pid) == ("root", 0, "n1", 7)
            assert (entry.author.groups, entry.author.is_trusted) == ((), False)
    assert [one["what"] for one in alone.noted("request.done")] == ["cleaned up vip on n1", "set a of n1"]
    assert {(one["user"], one["uid"], one["pid"], one["at"]) for one in alone.noted("request.done")} == {
        ("root", 0, 7, "n1")
    }


def test_attributes_that_agents_set_are_not_logged() -> None:
    alone = Alone(BASE)
    alone.ask(ROOT, AgentAsk(("attrd_updater", "-n", "pingd", "-U", "1")))
    assert alone.node.machines.lrm.attributes() == {"pingd": "1"}
    assert alone.noted("request.done") == []


@pytest.mark.parametrize("words", [("crm_mon", "-1X"), ("cibadmin", "-Q")])
def test_a_restricted_user_gets_no_answer_that_was_made_for_root(words: tuple[str, ...]) -> None:
    alone = cluster()
    assert "db" in text_of(alone.ask(ROOT, AgentAsk(words)))
    assert alone.ask(ANNA, AgentAsk(words)) == AgentTold(is_for_shell=True)
    assert alone.noted("request.refused") == []
    assert isinstance(alone.ask(ANNA, AgentAsk(("crm_resource", "-r", "db", "-g", "key"))), Refused)


# Counters, the log, fail counts and drills.


def test_the_status_counts_dropped_messages_and_refused_requests() -> None:
    alone = cluster("read cib")
    alone.ask(EVE, GetCib())
    alone.take(DropsCounted((Dropped("forged_beats", 3),)))
    answer = alone.ask(ANNA, GetStatus())
    assert isinstance(answer, StatusIs)
    assert answer.drops == (Dropped("forged_beats", 3), Dropped("refused_requests", 1))
    assert {one.kind for one in answer.drops} <= DROPS.keys()


def test_the_log_is_read_outside_the_core() -> None:
    alone = cluster()
    assert alone.ask(ROOT, GetLog(5)) is None
    assert [(one.client, one.limit) for one in alone.logs] == [(b"root", 5)]
    assert isinstance(alone.ask(EVE, GetLog(5)), Refused)
    assert len(alone.logs) == 1


def test_a_fail_count_can_be_set() -> None:
    alone = cluster()
    name = fail_count_name("vip", "monitor", 10_000)

    def counts() -> list[tuple[str, str, int, int]]:
        found = alone.node.machines.lrm.status().failures
        return [(one.resource, one.operation, one.interval_ms, one.count) for one in found]

    assert isinstance(alone.ask(ROOT, SetAttribute(node=N1, name=name, value="3")), Done)
    assert counts() == [("vip", "monitor", 10_000, 3)]
    assert alone.node.machines.lrm.attributes() == {}
    assert isinstance(alone.ask(ROOT, SetAttribute(node=N1, name=name, value="INFINITY")), Done)
    assert counts() == [("vip", "monitor", 10_000, 1_000_000)]
    for bad in ("-1", "often"):
        assert isinstance(alone.ask(ROOT, SetAttribute(node=N1, name=name, value=bad)), Refused)
    assert isinstance(alone.ask(ROOT, SetAttribute(node=N1, name=name)), Done)
    assert counts() == []
    assert isinstance(alone.ask(ANNA, SetAttribute(node=N1, name=name, value="1")), Refused)


def test_an_isolation_drill_has_limits() -> None:
    alone = cluster()
    for span in (0, ISOLATION_MIN_MS - 1, ISOLATION_MAX_MS + 1):
        assert isinstance(alone.ask(ROOT, Isolate(span)), Refused)
    assert alone.cuts == []
    assert isinstance(alone.ask(ROOT, Isolate(ISOLATION_MIN_MS)), Done)
    assert [one.until_ms for one in alone.cuts] == [alone.now + ISOLATION_MIN_MS]
    assert alone.noted("request.done")[-1]["user"] == "root"


def test_rights_of_an_empty_configuration() -> None:
    assert rights_for(Cib(), EVE).is_unlimited
    assert rights_for(read_cib(BASE)[0], EVE).is_none
