"""What one node lacks counts in `cluster readiness`, the findings and the procedures, whichever node answers."""

from __future__ import annotations

import pytest
from msgspec.structs import replace

from hashell.cluster.rolling.snapshot import RollingSnapshot
from hashell.errors import Refused
from hashell.outcomes import Checked, CheckState, Readiness
from hashell.outcomes.readiness import Loss, Survival, Wait
from hashell.planning.readiness.report import examine
from hashell.session.retry import Clock
from hashell.status.current_checks import await_checks
from hashell.status.overview import report
from hashelld.model.ids import NodeId
from hashelld.takeover.votes import judge, quorum_status
from hashelld.wire.log import DISK, Electorate
from hashelld.wire.self_check import AGENT, INTERFACE, SECRET, UNIT, Lack, SbdDisk, SelfCheck
from hashelld.wire.setup import Link, Setup, Timers
from tests.shell.memory import NODES, Shell


N1, N2, N3 = map(NodeId, NODES)
TWO = Electorate(votes={N1: 1, N2: 1}, two_node=True)
THREE = Electorate(votes={N1: 1, N2: 1, N3: 1})
FIVE = Electorate(votes={NodeId(f"node{number}"): 1 for number in range(1, 6)})
WITH_DISK = replace(TWO, two_node=False, arbiter=f"{DISK}1234")
WITH_ARBITER = replace(THREE, network_arbiter=N3)
SOUND = SelfCheck(is_arbiter_heard=True)
WEB = "primitive web ocf:test:Web op monitor interval=10s\nlocation home web 100: node1\nlocation next web 50: node2\n"
POWER = 'primitive power stonith:fence_x params pcmk_host_list="{}"\n'
SBD = 'primitive power stonith:fence_sbd params devices=/dev/a pcmk_host_list="{}"\n'


def cluster(votes: Electorate, text: str = POWER, usual: SelfCheck = SOUND, **checks: SelfCheck) -> Shell:
    """web runs on node1, which is DC and answers, and would go to node2."""
    nodes = [name for name in votes.votes if name != votes.network_arbiter]
    shell = Shell("".join(f"node {name}\n" for name in nodes) + WEB + text.replace("{}", " ".join(nodes)), nodes=nodes)
    present = {*votes.votes, NodeId(votes.arbiter or "")}
    told = {node: checks.get(node, usual) for node in nodes}
    shell.client.status = replace(
        shell.client.status,
        quorum=quorum_status(votes, judge(votes, present), has_quorum=True, unsafe=()),
        setup=Setup(electorate=votes, timers=Timers(deadtime_ms=600), is_arbiter_heard=True, checks=told),
    )
    return shell


def set_up(shell: Shell, **fields: object) -> None:
    assert shell.client.status.setup is not None
    shell.client.status = replace(shell.client.status, setup=replace(shell.client.status.setup, **fields))


def lacking(kind: str, resource: str = "web") -> SelfCheck:
    return replace(SOUND, lacks=(Lack(kind=kind, name="x", resources=(resource,)),))


def reading(disks: str) -> SelfCheck:
    """A capital letter is a disk that cannot be read."""
    found = (
        SbdDisk(path=f"/dev/{one.lower()}", is_readable=one.islower(), msgwait_ms=20_000, watchdog_ms=10_000)
        for one in disks
    )
    return SelfCheck(sbd_disks=tuple(found))


def readiness(shell: Shell, name: str = "") -> Readiness:
    found = shell.run(f"cluster readiness {name}")
    assert isinstance(found, Readiness)
    return found


def checked(shell: Shell) -> Checked:
    found = shell.run("check")
    assert isinstance(found, Checked)
    return found


def refusal(shell: Shell, line: str) -> str:
    with pytest.raises(Refused) as refused:
        shell.run(line)
    return str(refused.value)


def loss(shell: Shell, name: str = "node1") -> Loss:
    return readiness(shell, name).losses[0]


def findings(shell: Shell) -> list[str]:
    shell.session.forget()
    return [one.text for one in report(shell.session).findings]


@pytest.mark.parametrize("kind", [UNIT, INTERFACE])
def test_a_start_that_fails_leaves_a_service_down_or_sends_it_on(kind: str) -> None:
    pair, three = (cluster(votes, node2=lacking(kind)) for votes in (TWO, THREE))
    text = f"node2 lacks the {kind} x, which web needs"
    assert (loss(pair).fails, loss(pair).services[0].why) == (True, text)
    assert (loss(three).survival, loss(three).services[0].nodes) == (Survival.SURVIVES, (N3,))
    assert readiness(three).notes[0].startswith(text)
    assert findings(pair) == findings(three) == [text]
    assert text in refusal(pair, "cluster crash-test split --dry-run")


@pytest.mark.parametrize("kind", [AGENT, SECRET])
@pytest.mark.parametrize(("votes", "nodes"), [(TWO, ()), (THREE, (N3,)), (FIVE, (N3,))])
def test_a_node_that_cannot_call_the_agent_is_skipped(kind: str, votes: Electorate, nodes: tuple[str, ...]) -> None:
    location = "location last web 10: node3\n" if nodes else ""
    shell = cluster(votes, POWER + location, node2=lacking(kind))
    found = loss(shell)
    assert nodes or found.services[0].why == f"node2 lacks the {kind} x, which web needs"
    assert (found.services[0].nodes, found.fails) == (nodes, not nodes)
    assert examine(shell.session.view(), shell.session.status(), is_quick=True).verdict == readiness(shell).verdict


def test_a_node_without_the_secret_of_a_device_cannot_fence() -> None:
    shell = cluster(TWO, POWER + "location off power -inf: node2", node2=lacking(SECRET, "power"))
    assert loss(shell).text == "no device can fence node1: node2 lacks the secret x, which power needs"
    assert "cluster copy /etc/hashell/secrets/x node2" in loss(shell).advice
    assert not loss(shell, "node2").fails
    assert {one.label for one in checked(shell).findings} == {"SECRET", "EXPOSED"}
    assert "node2 lacks the secret" in refusal(shell, "cluster crash-test split --dry-run")


def test_it_is_enough_if_one_of_the_remaining_nodes_can_fence() -> None:
    without = lacking(AGENT, "power")
    for second, fails in ((SOUND, False), (without, True)):
        shell = cluster(THREE, node2=second, node3=without)
        assert loss(shell).fails is fails


@pytest.mark.parametrize(
    "more",
    [
        "location never web -inf: node3",
        "primitive ip ocf:test:Dummy\ngroup site ip web\nlocation never site -inf: node3",
        "primitive ip ocf:test:Dummy\ncolocation near inf: web ip\nlocation never ip -inf: node3",
    ],
)
def test_nothing_is_said_of_a_node_that_may_never_get_the_resource(more: str) -> None:
    shell = cluster(THREE, POWER + more, node3=lacking(AGENT))
    assert (checked(shell).state, readiness(shell).notes) == (CheckState.OK, ())


def test_a_rolling_run_sends_no_service_to_a_node_that_cannot_start_it() -> None:
    session = cluster(TWO, node2=lacking(UNIT)).session
    snapshot = RollingSnapshot(session.status(), session.view())
    first, second = (list(snapshot.obstacles_to(node, snapshot.with_standby(node, is_on=True))) for node in (N1, N2))
    assert ([one.text.partition(",")[0] for one in first], second) == (["node2 lacks the unit x"], [])


@pytest.mark.parametrize("check", [SelfCheck(is_current=False), SelfCheck(unlisted=1)])
def test_a_cluster_is_not_ready_while_a_check_is_not_complete(check: SelfCheck) -> None:
    session = cluster(THREE, node2=check).session
    found = examine(session.view(), session.status())
    assert (found.is_ready, found.summary) == (False, "it is not fully known what is missing on node2")
    assert ("unexamined", N2) in {
        (one.kind, one.node) for one in report(session, is_thorough=True, within_ms=0).findings
    }


def test_a_check_that_is_under_way_is_waited_for() -> None:
    shell = cluster(TWO, node2=SelfCheck(is_current=False))

    class Ending(Clock):
        def rest(self) -> None:
            set_up(shell, checks={N1: SOUND, N2: SOUND})

    await_checks(shell.session, clock=Ending())
    assert examine(shell.session.view(), shell.session.status()).is_ready


def test_further_lacks_count_like_those_that_nodes_tell() -> None:
    session = cluster(TWO).session
    lack = Lack(kind="file", name="/etc/web", resources=("web",), why="/etc/web is missing")
    fate = examine(session.view(), session.status(), more_lacks={N2: [lack]}).losses[0].services[0]
    assert fate.why == "node2 cannot run web: /etc/web is missing"


@pytest.mark.parametrize("votes", [WITH_DISK, WITH_ARBITER])
def test_an_arbiter_votes_only_for_a_node_that_reaches_it(votes: Electorate) -> None:
    shell = cluster(votes, node2=SelfCheck())
    first, told = readiness(shell), findings(shell)
    assert [one.name for one in first.losses if one.fails] == [N1]
    assert "node2 cannot reach" in first.losses[0].text
    cause, effect = sorted(told)
    assert cause.endswith("so it cannot count on its vote")
    assert effect == "web would stop with the loss of its node: the other nodes would have no quorum"
    assert "no quorum" in refusal(shell, "cluster crash-test split --dry-run")
    status = shell.client.status
    notice = "the quorum disk has no vote here" if votes is WITH_DISK else ""
    quorum = replace(status.quorum, disk=notice)
    shell.client.status = replace(status, node=N2, quorum=quorum, notices=(notice,) if notice else ())
    set_up(shell, is_arbiter_heard=False)
    assert (readiness(shell), findings(shell)) == (first, told)


def test_a_full_disk_is_a_finding_and_the_cluster_is_not_ready() -> None:
    shell = cluster(TWO, node2=SelfCheck(disk_flaw="the disk of /state is full"))
    (text,) = findings(shell)
    assert text.startswith("on node2, the disk of /state is full: node2 leaves")
    assert readiness(shell).word == "Not ready"


def test_ping_nodes_count_only_for_a_node_that_they_answer() -> None:
    shell = cluster(TWO, node2=SelfCheck(unreached_pings=("gate",)))
    shell.client.status = replace(shell.client.status, quorum=replace(shell.client.status.quorum, pings={"gate": True}))
    set_up(shell, pings={"gate": ("10.0.0.9",)}, pings_required=1)
    assert (loss(shell).text, loss(shell, "node2").fails) == ("too few ping nodes answer node2", False)
    assert findings(shell) == ["ping node gate: no answer to node2; if it loses the others, it will not take over"]


def test_a_link_that_fails_between_two_other_nodes_counts() -> None:
    shell = cluster(THREE, node2=SelfCheck(silent=((), (N3,))), node3=SelfCheck(silent=((), (N2,))))
    set_up(shell, links=tuple(Link(address=one, peers=(N2, N3)) for one in ("10.0.0.1", "10.0.1.1")))
    assert findings(shell) == ["node3 is not heard by node2 over the network of link 10.0.1.1"]
    for dc in (N1, N2):  # A DC hands over to a node that hears more.
        shell.client.status = replace(shell.client.status, dc=dc)
        assert loss(shell, "10.0.0.1").survival is Survival.SURVIVES


def test_a_link_counts_only_if_both_nodes_hear_each_other() -> None:
    shell = cluster(TWO, node2=SelfCheck(silent=((), (N1,))))
    set_up(shell, links=tuple(Link(address=one, peers=(N2,)) for one in ("10.0.0.1", "10.0.1.1")))
    assert "race to fence" in loss(shell, "10.0.0.1").text
    set_up(shell, has_default_delay=True)
    assert loss(shell, "10.0.0.1").text == "node1 fences node2, and takes over"


@pytest.mark.parametrize(
    ("first", "second", "survival", "text"),
    [
        ("a", "a", Survival.FAILS, "sbd resets all nodes"),
        ("ab", "ab", Survival.WEAKENED, "node1 and node2 could not be fenced"),
        ("abc", "abc", Survival.SURVIVES, ""),
        ("abC", "abC", Survival.FAILS, "sbd resets all nodes"),
        ("abC", "abc", Survival.WEAKENED, "sbd resets node1"),
        ("Abc", "abc", Survival.SURVIVES, ""),
        (
            "aB",
            "ab",
            Survival.FAILS,
            "sbd resets node1, and no device can fence node1: node2 cannot read the SBD disk /dev/a",
        ),
    ],
)
def test_each_sbd_disk_can_be_lost(first: str, second: str, survival: Survival, text: str) -> None:
    found = loss(cluster(TWO, SBD, node1=reading(first), node2=reading(second)), "/dev/a")
    assert (found.survival, found.text) == (survival, text)


def test_check_warns_of_a_single_sbd_disk() -> None:
    assert [one.kind for one in checked(cluster(TWO, SBD, reading("a"))).findings] == ["disk"]


def test_a_pill_needs_most_disks_and_takes_msgwait() -> None:
    assert loss(cluster(TWO, SBD, reading("ab"), node2=reading("aB"))).cause == "fencing"
    shell = cluster(TWO, SBD, reading("abc"), node2=reading("abC"))
    assert Wait("fencing", 20_000) in loss(shell).waits
    assert findings(shell) == ["node2 cannot read the SBD disk /dev/c: one more would reset node2"]


def test_a_node_that_has_not_reported_is_named_and_taken_to_have_everything() -> None:
    shell = cluster(WITH_DISK)
    set_up(shell, checks={N1: SOUND})
    assert readiness(shell).is_ready
    assert readiness(shell).notes[0].startswith("node2 was not asked")


def test_a_quorum_that_is_lost_during_a_takeover_fails_it_whatever_would_run_on() -> None:
    more = "clone webs web meta clone-max=2\nlocation far webs 70: node3\nproperty no-quorum-policy=ignore"
    shell = cluster(THREE, POWER + "op_defaults on-fail=fence\n" + more, node2=lacking(UNIT))
    assert (loss(shell).fails, loss(shell).services[0].nodes) == (True, (N3,))


def test_ipaddr2_without_its_interface_is_tried_on_the_next_node() -> None:
    more = "primitive ip ocf:heartbeat:IPaddr2 params ip=10.0.0.9 nic=x\ncolocation near inf: ip web"
    fates = loss(cluster(THREE, POWER + more, node2=lacking(INTERFACE, "ip"))).services
    assert fates
    assert not any(one.kind.is_down for one in fates)
