"""What `cluster health --fencing` asks, and what it makes of the answers. Real devices: tests/stacks/."""

from __future__ import annotations

import json
from collections.abc import Callable, Mapping, Sequence

import pytest
from msgspec.structs import replace

from hashell.client.port import Ended
from hashell.cluster.ssh.answer import MARK
from hashell.errors import Refused, Usage
from hashell.outcomes import FencingHealth
from hashell.outcomes.fencing import LastFenced
from hashell.run import run_line
from hashell.session.session import Session
from hashell.views.as_json import to_json
from hashell.views.render import render
from hashell.views.theme import Theme
from hashelld.model.agents.abilities import ASSUMED, Abilities
from hashelld.model.agents.metadata import AdvisedAction, Metadata, Parameter
from hashelld.model.ids import NodeId
from hashelld.model.incident import DONE, FAILED, FENCING, Incident
from hashelld.model.resource import Agent
from hashelld.wire.client import Fenced
from tests.shell.cluster.frames import in_frame
from tests.shell.data.schema import check_schema
from tests.shell.memory import MemoryClient, TestAgents, TestPrograms


ON = "property stonith-enabled=true\n"
PDU = 'primitive pdu stonith:fence_pdu params ip=1 pcmk_host_map="node1:1;node2:2;node3:3"\n'
SPARE = 'primitive spare stonith:fence_pdu params ip=2 pcmk_host_list="node1 node2 node3"\n'
PLUG = frozenset({"plug"})
AGENTS = {
    "fence_pdu": Abilities(actions=ASSUMED.actions | {"list"}, parameters=PLUG),
    "fence_sbd": Abilities(actions=ASSUMED.actions | {"list"}, parameters=PLUG),
    "fence_bmc": Abilities(actions=ASSUMED.actions, parameters=PLUG | {"port_as_ip"}),
    "fence_xvm": Abilities(actions=ASSUMED.actions, parameters=PLUG | {"domain"}),
    "fence_mute": Abilities(actions=frozenset({"off", "monitor"}), parameters=PLUG),
}
Device = Callable[[str, dict[str, str]], Ended | None]
"""What an agent does on a node with this input; None: it succeeds."""


class Agents(TestAgents):
    def metadata(self, agent: Agent | str) -> Metadata | None:
        name = str(agent).rpartition(":")[2]
        if name not in AGENTS:
            return None
        parameters = tuple(Parameter(name=one) for one in AGENTS[name].parameters)
        actions = tuple(AdvisedAction(name=one) for one in AGENTS[name].actions)
        return Metadata(agent=name, parameters=parameters, actions=actions)


class Nodes:
    """Three nodes of a cluster in memory, with ssh between them."""

    def __init__(self, text: str, device: Device = lambda _node, _told: None) -> None:
        self.text, self.device = text, device
        self.calls: list[tuple[str, dict[str, str]]] = []
        self.logins: dict[str, Ended] = {}
        self.before = dict.fromkeys(("node2", "node3"), "Welcome")
        """What a login prints before the script runs."""
        self.clients = {name: MemoryClient(text) for name in ("node1", "node2", "node3")}
        for name, client in self.clients.items():
            client.status = replace(client.status, node=NodeId(name))

    def check(self, node: str = "node1", more: str = "") -> FencingHealth:
        session = Session(self.clients[node], agents=Agents(), programs=Programs(self, node))
        ran = run_line(session, f"cluster health --fencing {more}")
        assert isinstance(ran.outcome, FencingHealth)
        assert ran.exit_code == (not ran.outcome.is_working)
        check_schema(json.loads(to_json(ran.outcome)))
        assert {told["action"] for _, told in self.calls} <= {"status", "list", "monitor"}
        return ran.outcome


class Programs(TestPrograms):
    def __init__(self, nodes: Nodes, node: str) -> None:
        super().__init__()
        self._nodes, self._node = nodes, node

    def run(
        self,
        command: Sequence[str],
        *,
        text: str = "",
        environment: Mapping[str, str] | None = None,
        timeout_s: float = 60.0,
    ) -> Ended:
        if command[0] == "ssh":
            there = command[-2]
            found = self._nodes.logins.get(there)
            ended = in_frame(found or Ended(code=0, out=to_json(self._nodes.check(there, "--local")).decode()))
            return replace(ended, out=f"{self._nodes.before[there]}{ended.out}Goodbye\n")
        told = dict(line.partition("=")[::2] for line in text.splitlines())
        self._nodes.calls.append((self._node, told))
        return self._nodes.device(self._node, told) or Ended(code=0)


def said(health: FencingHealth, severity: str = "critical") -> list[str]:
    return [one.text for one in health.findings if one.severity == severity]


def test_every_node_asks_about_every_other_by_its_plug() -> None:
    nodes = Nodes(ON + PDU)
    health = nodes.check()
    assert sorted((node, told["plug"]) for node, told in nodes.calls) == [
        (f"node{asks}", str(plug)) for asks in (1, 2, 3) for plug in (1, 2, 3) if asks != plug
    ]
    lines = render(health, Theme(has_colour=False, has_unicode=False, width=100))
    assert lines[1].split() == ["node1", "pdu", "on", "node2,", "node3"]
    assert (lines[-1], health.findings) == ("The devices answer node1, node2 and node3.", ())


def test_off_is_a_problem_only_for_a_node_that_runs() -> None:
    nodes = Nodes(ON + PDU, lambda _node, told: Ended(code=2) if told["plug"] == "3" else None)
    assert said(nodes.check()) == [
        "pdu says that node3 is off, but node3 is online, so the device would not switch it off"
    ]
    for client in nodes.clients.values():
        client.lose("node3")
    health = nodes.check()
    assert (health.is_working, health.asked_from) == (True, ("node1", "node2"))
    assert said(health, "warning") == ["node3 is not online, so the devices were not queried from it"]


@pytest.mark.parametrize(
    ("more", "left"),
    [
        ("", "node2 has no other way to fence node3"),
        (f"{SPARE}fencing_topology node3: pdu spare\n", "Another device answers"),
        (f"{SPARE}fencing_topology node3: pdu,spare\n", "node2 has no other way to fence node3"),
        (f"{SPARE}fencing_topology node3: pdu\n", "node2 has no other way to fence node3"),
    ],
)
def test_a_failure_says_whether_another_level_is_left(more: str, left: str) -> None:
    failure = Ended(code=1, err="Failed: no route")
    health = Nodes(
        ON + PDU + more, lambda node, told: failure if (node, told["plug"]) == ("node2", "3") else None
    ).check()
    assert said(health) == [f"pdu fails for node3 when asked from node2: Failed: no route. {left}"]
    assert health.findings[0].advice.startswith("it answers node1, so check")


def test_a_device_that_takes_one_login_is_asked_again() -> None:
    refusals = [Ended(code=1, err="busy")]
    health = Nodes(ON + PDU, lambda node, _told: refusals.pop() if node == "node2" and refusals else None).check()
    assert health.is_working
    assert said(health, "note") == ["pdu answered node2 only at the second try, when no other node was asking"]


def test_a_device_that_hangs_is_waited_for_once_on_each_node() -> None:
    nodes = Nodes(ON + PDU, lambda _node, _told: Ended(code=None, err="fence_pdu did not finish within 60 s"))
    assert (len(said(nodes.check())), len(nodes.calls)) == (3, 3)


def test_a_device_without_a_host_list_is_asked_only_about_the_nodes_that_it_lists() -> None:
    listing = Ended(code=0, out="1,node1\n2,node2\n")
    nodes = Nodes(f"{ON}primitive pdu stonith:fence_pdu\n", lambda _node, told: listing)
    assert said(nodes.check()) == ["no device can fence node3: pdu does not know node3"]
    assert {told.get("plug") for _, told in nodes.calls} == {None, "node1", "node2"}


@pytest.mark.parametrize("device", [PDU.replace("fence_pdu", "fence_mute"), f"{PDU[:-1]} pcmk_status_action=reboot\n"])
def test_a_device_without_status_is_only_monitored(device: str) -> None:
    nodes = Nodes(ON + device)
    health = nodes.check()
    assert (health.is_working, [told["action"] for _, told in nodes.calls]) == (True, ["monitor"] * 3)
    assert said(health, "note") == ["pdu works, but cannot report the state of a node"]


@pytest.mark.parametrize(
    "more", ["pcmk_status_action=off pcmk_monitor_action=reboot", "pcmk_host_argument=action"], ids=["verb", "argument"]
)
def test_nothing_is_called_that_might_switch(more: str) -> None:
    nodes = Nodes(f"{ON}{PDU[:-1]} {more}\n")
    (problem,) = said(nodes.check())
    assert (nodes.calls, problem.endswith("might switch a node")) == ([], True)


@pytest.mark.parametrize(
    ("text", "problem"),
    [
        (f"property stonith-enabled=false\n{PDU}", "fencing is disabled, so a lost node is not fenced"),
        (ON + PDU.replace(";node3:3", ""), "no device can fence node3: it is in no host list"),
        (ON + PDU.replace("node3:3", "node3:2"), "pdu would switch the same machine for node2 and node3"),
        (
            f'{ON}{PDU}\nprimitive host stonith:fence_xvm params domain=guest pcmk_host_list="node1 node2 node3"',
            "host would switch the same machine for node1, node2 and node3, so it is not used",
        ),
        (
            ON
            + "".join(
                f"primitive b{n} stonith:fence_bmc params ip={n % 2} pcmk_host_list=node{n}\n" for n in (1, 2, 3)
            ),
            "b3 and b1 would switch the same machine for node3 and node1",
        ),
    ],
)
def test_what_no_answer_shows_is_found_in_the_configuration(text: str, problem: str) -> None:
    assert said(Nodes(text).check()) == [problem]


def test_a_watchdog_is_named_and_not_asked() -> None:
    health = Nodes(f"{ON}property stonith-watchdog-timeout=10s\n").check()
    assert (health.is_working, health.answers) == (True, ())
    assert said(health, "note")[0] == "node1 counts as fenced by its watchdog after 10s; a watchdog cannot be asked"


@pytest.mark.parametrize(
    ("ended", "why"),
    [
        (
            Ended(code=255, err="ssh: connect to host node2: No route to host\r\n"),
            "ssh: connect to host node2: No route",
        ),
        (Ended(code=3, err='{"type":"error","text":"hashelld does not answer."}'), "hashelld does not answer"),
        (Ended(code=0, out='{"asked_from":["node3"],"answers":[]}'), "ssh node2 leads to node3"),
        (Ended(code=0, out='{"asked_from":["node2"],"answers":[]}'), "it has asked other devices"),
    ],
)
def test_a_node_that_cannot_be_told_to_ask_is_a_problem(ended: Ended, why: str) -> None:
    nodes = Nodes(ON + PDU)
    nodes.logins["node2"] = ended
    health = nodes.check()
    (problem,) = said(health)
    assert problem.startswith(f"it is not known whether node2 reaches the devices: {why}")
    assert (health.asked_from, nodes.check(more="--local").is_working) == (("node1", "node3"), True)


NO_ROOT = f"\n{MARK} no-root ops sudo: a password is required\n"


@pytest.mark.parametrize("login", [None, Ended(code=1, err='{"type":"error","text":"Permission denied."}')])
def test_what_fails_without_root_is_no_problem_of_the_cluster(login: Ended | None) -> None:
    unread = Ended(code=None, err="[Errno 13] Permission denied: '/etc/hashell/secrets/pdu'")
    nodes = Nodes(ON + PDU, lambda node, _told: unread if node == "node2" else None)
    nodes.before["node2"] = NO_ROOT
    nodes.logins |= {"node2": login} if login else {}
    health = nodes.check()
    assert (said(health), health.asked_from) == ([], ("node1", "node3"))
    assert said(health, "warning") == [
        "could not ask the devices from node2: ops is not root, and may not use sudo -n (sudo: a password is required)"
    ]


def test_a_device_that_answers_without_root_counts() -> None:
    nodes = Nodes(ON + PDU)
    nodes.before["node2"] = NO_ROOT
    health = nodes.check()
    assert (health.findings, health.asked_from) == ((), ("node1", "node2", "node3"))


def fencing(node: str, at_ms: int, ended_ms: int, outcome: str = DONE, device: str = "pdu") -> Incident:
    about = Incident(id=f"{node}.{ended_ms}", kind=FENCING, at_ms=at_ms, node=NodeId(node), operation="off", by="node1")
    return replace(about, ended_ms=ended_ms, outcome=outcome, device=device)


@pytest.mark.parametrize(
    ("later", "last_ms"),
    [
        ((fencing("node2", 30, 30, device=""),), 20),
        ((fencing("node2", 30, 40, FAILED),), 20),
        ((fencing("node2", 30, 40), fencing("node2", 30, 50, FAILED)), 20),
        ((fencing("node2", 30, 40), fencing("node2", 90, 90, FAILED)), 20),
        ((replace(fencing("node2", 30, 40), operation="access off"),), 20),
        ((fencing("node2", 30, 40), fencing("node3", 50, 60)), 40),
    ],
    ids=["confirmed", "failed", "survived", "returned", "fabric", "again"],
)
def test_only_a_real_fencing_counts_as_the_last(later: tuple[Incident, ...], last_ms: int) -> None:
    nodes = Nodes(ON + PDU)
    nodes.clients["node1"].incidents = (fencing("node2", 10, 20), *later)
    assert nodes.check().last_fenced[:2] == (
        LastFenced(node="node1"),
        LastFenced(node="node2", at_ms=last_ms, device="pdu", by="node1"),
    )


def test_without_a_record_the_status_tells_the_last_fencing() -> None:
    nodes = Nodes(ON + PDU)
    client = nodes.clients["node1"]
    real = Fenced(target=NodeId("node2"), operation="reboot", by=NodeId("node3"), device="", ok=True, ended_ms=10)
    others = (replace(real, by=NodeId("a human"), ended_ms=20), replace(real, operation="on", ended_ms=30))
    client.incidents, client.status = None, replace(client.status, fenced=(real, *others))
    assert nodes.check().last_fenced[1] == LastFenced(node="node2", at_ms=10, by="node3")


@pytest.mark.parametrize(
    ("state", "word"),
    [
        ({"fencing": ("node2 reboot",)}, "under way"),
        ({"is_restricted": True}, "access rights"),
        ({"dc": None}, "no DC"),
    ],
)
def test_it_is_refused_before_a_device_is_called(state: dict[str, object], word: str) -> None:
    nodes = Nodes(ON + PDU)
    nodes.clients["node1"].status = replace(nodes.clients["node1"].status, **state)
    with pytest.raises(Refused, match=word):
        nodes.check()
    assert nodes.calls == []


def test_local_needs_fencing() -> None:
    with pytest.raises(Usage, match="belongs to --fencing"):
        run_line(Session(MemoryClient(ON + PDU)), "cluster health --local")


@pytest.mark.parametrize(
    ("disks", "lost", "is_working"), [("/a,/b,/c", "/b", True), ("/a,/b,/c", "/a /b", False), ("/a,/b", "/b", False)]
)
def test_sbd_works_while_most_of_its_disks_do(disks: str, lost: str, *, is_working: bool) -> None:
    def sbd(node: str, told: dict[str, str]) -> Ended:
        is_lost = node == "node2" and told["action"] != "list" and any(one in told["devices"] for one in lost.split())
        return Ended(code=int(is_lost), out="node1,\nnode2,\nnode3,\n")

    health = Nodes(f'{ON}primitive pill stonith:fence_sbd params devices="{disks}"', sbd).check()
    warning = "the SBD disk /b fails on node2; pill still fences through the other disks"
    assert (health.is_working, said(health, "warning")) == (is_working, [warning] if is_working else [])
