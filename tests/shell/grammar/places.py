"""A cluster that has one of everything, so that Tab has something to offer in every place."""

from __future__ import annotations

from collections.abc import Iterable
from typing import ClassVar

from hashell.session.options import Options
from hashell.session.session import Session
from hashelld.cib.edit import Put
from hashelld.cib.view import NodeView
from hashelld.model.agents.metadata import AdvisedAction, Metadata, Parameter
from hashelld.model.history import ActionResult, FailureCount, NodeStatus
from hashelld.model.ids import Version
from hashelld.model.resource import Agent
from hashelld.wire import client as wire
from hashelld.wire.log import Author
from tests.shell.grammar.scene import MemoryClient, cib_of, status_of
from tests.shell.patience import Hasty


EVERYTHING = """
node node1 attributes rack=7 utilization cpu=4
node node2 attributes standby=on
node node3
primitive cache ocf:heartbeat:Dummy
primitive vip ocf:heartbeat:IPaddr2 params ip=192.0.2.9 meta priority=5 utilization cpu=1 op monitor interval=10s
primitive web ocf:heartbeat:Dummy
primitive spare ocf:heartbeat:Dummy
primitive db ocf:heartbeat:Dummy
primitive ipmi stonith:fence_ipmilan params ip=192.0.2.1 password=hunter2 pcmk_host_list=node1
primitive pdu stonith:fence_ipmilan params ip=192.0.2.2
rsc_template small ocf:heartbeat:Dummy
primitive mail ocf:heartbeat:Dummy
group apps cache vip
group post mail
clone dbs db meta promotable=true
location apps-home apps 100: node1
rsc_ticket web-here site-a: web
tag front: web
role viewer read cib
"""

_ACTIONS = (AdvisedAction(name="start", timeout="20s"), AdvisedAction(name="monitor", timeout="20s", interval="10s"))
_PARAMETERS = {
    "IPaddr2": (Parameter(name="nic", shortdesc="Interface"), Parameter(name="ip", required=True, shortdesc="Address")),
    "Filesystem": (
        Parameter(name="directory", required=True),
        Parameter(name="fast", type="boolean"),
        Parameter(name="fstype"),
    ),
    "Dummy": (Parameter(name="state"),),
    "fence_ipmilan": (
        Parameter(name="action", required=True, default="reboot"),
        Parameter(name="auth", type="select", values=("md5", "none")),
        *(Parameter(name=name) for name in ("ip", "password", "plug", "username")),
        Parameter(name="ipaddr", deprecated=True),
    ),
}


class Agents:
    """Agents in the order of the alphabet, as a machine lists them."""

    titles: ClassVar = {
        "heartbeat:IPaddr": "",
        **{
            f"ocf:heartbeat:{name}": f"Manages {name}" for name in ("Delay", "Dummy", "Filesystem", "IPaddr", "IPaddr2")
        },
        "stonith:fence_alom": "Sun ALOM",
        "stonith:fence_ipmilan": "IPMI",
        "systemd:nginx": "A web server",
    }

    def offered(self) -> Iterable[str]:
        return tuple(self.titles)

    def title(self, name: str) -> str:
        return self.titles[name]

    def resolve(self, text: str) -> Agent | None:
        return Agent("ocf", "heartbeat", text.rpartition(":")[2])

    def metadata(self, agent: Agent | str) -> Metadata | None:
        name = str(agent).rpartition(":")[2]
        return Metadata(agent=name, parameters=_PARAMETERS[name], actions=_ACTIONS) if name in _PARAMETERS else None


class Cluster(MemoryClient):
    """The group runs on node1; web is stopped, and has failed there."""

    has_cluster = True

    def ask(self, request: wire.Request, timeout_ms: int = 10_000) -> wire.Answer:
        if isinstance(request, wire.GetHistory):
            entries = (
                wire.HistoryEntry(
                    version=Version(self.version.epoch, serial),
                    at_ms=0,
                    kind="commit",
                    text="commit",
                    author=Author(user="root", command=command),
                    edits=(Put(self.cib.find(name)),),
                )
                for serial, command, name in ((7, "commit", "vip"), (8, "resource stop web", "web"))
            )
            return wire.HistoryIs(tuple(entries))
        if not isinstance(request, wire.GetStatus):
            return super().ask(request, timeout_ms)
        first = NodeStatus(
            node="node1",
            operations=tuple(ActionResult(resource=name, operation="start", call=1) for name in ("cache", "vip")),
            failures=(FailureCount(resource="web", operation="monitor"),),
            attributes={"pingd": "100"},
        )
        statuses = (first, NodeStatus(node="node2"), NodeStatus(node="node3"))
        views = tuple(NodeView(node=one.node, online=True, status=one) for one in statuses)
        return status_of(self.cib, self.version, nodes=views)


class OneShadow:
    """As much of the store of shadows as completion needs."""

    def names(self) -> tuple[str, ...]:
        return ("trial",)


def full_session(level: str = "") -> Session:
    session = Session(Cluster(cib_of(EVERYTHING)), Options(), agents=Agents(), shadows=OneShadow(), patience=Hasty())
    session.level = level
    return session
