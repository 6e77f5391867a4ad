"""A single node whose account `anna` has a given role."""

from __future__ import annotations

from hashelld.model.ids import NO_VERSION
from hashelld.wire.access_tokens import ListTokens, MakeToken, RevokeToken, UseToken
from hashelld.wire.client import (
    Acknowledge,
    AgentAsk,
    AskCommit,
    ChangeQuorum,
    Cleanup,
    FenceNode,
    ForceStart,
    GetCib,
    GetForecast,
    GetHistory,
    GetLog,
    GetStatus,
    Isolate,
    MakeCommit,
    RecordCommand,
    Request,
    SetAttribute,
    SetTicket,
    Subscribe,
)
from tests.core.alone import N1, Alone


BASE = """\
node n1
primitive vip ocf:x:A params ip=10.0.0.9 password=hushhush
primitive db ocf:x:B params key=alsosecret
property stonith-enabled=false enable-acl=true
"""
OBSERVER = "read cib deny xpath:\"//nvpair[@name='password']\" deny ref:db deny xpath:\"//lrm_resource[@id='db']\""

EVERY_REQUEST: dict[type, Request] = {
    GetCib: GetCib(),
    GetStatus: GetStatus(),
    MakeCommit: MakeCommit(id="m", base=NO_VERSION, edits=()),
    AskCommit: AskCommit("m"),
    GetForecast: GetForecast(state="", now_ms=0, edits=()),
    GetHistory: GetHistory(),
    FenceNode: FenceNode(N1),
    Acknowledge: Acknowledge(()),
    RecordCommand: RecordCommand("resource cleanup", ":a:0::0:"),
    Isolate: Isolate(1_000),
    SetAttribute: SetAttribute(node=N1, name="a", value="1"),
    SetTicket: SetTicket(ticket="a", is_granted=True),
    Subscribe: Subscribe(),
    AgentAsk: AgentAsk(("crm_node", "-n")),
    ChangeQuorum: ChangeQuorum(votes={N1: 2}),
    ForceStart: ForceStart(is_question=True),
    **{type(one): one for one in (GetLog(), Cleanup(), MakeToken(), ListTokens(), RevokeToken("0"), UseToken("0"))},
}


def cluster(role: str = OBSERVER, more: str = "") -> Alone:
    return Alone(f"{BASE}role r {role}\nacl_target anna r\n{more}")
