"""The real trial between addresses of this machine, and what is made of one that was not complete."""

from __future__ import annotations

import socket
from collections.abc import Iterator

import pytest
from msgspec.structs import replace

from hashell.client.programs import LocalPrograms
from hashell.cluster.config_files import Member
from hashell.cluster.firewall.check import check_ports
from hashell.cluster.firewall.flows import Flow, Sent, Tried, entries_of, flows_of
from hashell.cluster.firewall.reports import FirewallReport, report_in
from hashell.cluster.firewall.ufw import Ufw
from hashell.cluster.firewall.verdict import PortVerdict, judge
from hashell.cluster.networks import networks_in
from hashell.cluster.ssh.answer import Answer
from hashell.cluster.ssh.runner import read_here
from hashell.cluster.ssh.script import Script
from tests.shell.cluster.frames import answer_with, fact


PAIR = (Member("a", ("10.0.0.1", "10.1.0.1")), Member("b", ("10.0.0.2", "10.1.0.2")))
FLOWS = flows_of(entries_of(PAIR, 5409), ("a", "b"))


@pytest.fixture
def port() -> Iterator[int]:
    with socket.create_server(("127.0.0.1", 0)) as keeper:
        yield keeper.getsockname()[1]


def read(_node: str, script: Script) -> Answer:
    return read_here(LocalPrograms(), script)


def test_an_open_port_is_fine_at_once_and_the_callers_script_runs(port: int) -> None:
    members = [Member(name, (f"127.0.1.{at}", f"127.0.2.{at}")) for at, name in enumerate("abc", 1)]
    flows = flows_of(entries_of(members, port), "abc")
    check = check_ports(flows, "abc", read, {"b": Script("own", "say own; exit 3")})
    assert (len(flows), check.verdict) == (12, PortVerdict())
    assert [(one.code, one.has("own")) for one in check.answers.values()] == [(0, False), (3, True), (0, False)]


@pytest.mark.needs("root")
@pytest.mark.parametrize("address", ["127.0.1.1", "::1"])
def test_a_daemon_that_has_the_port_gets_no_connection(address: str, port: int) -> None:
    family = socket.AF_INET6 if ":" in address else socket.AF_INET
    flow = Flow(number=0, sender="a", receiver="a", sources=(address,), address=address, port=port, is_vital=True)
    with (
        socket.create_server((address, port), family=family) as server,
        socket.socket(family, socket.SOCK_DGRAM) as udp,
    ):
        udp.bind((address, port))
        assert check_ports([flow], "a", read).verdict == PortVerdict()
        server.setblocking(False)
        with pytest.raises(BlockingIOError):
            server.accept()


def report(*blocked: int, flows: tuple[Flow, ...] = FLOWS) -> FirewallReport:
    passed = frozenset(flow.number for flow in flows) - {*blocked}
    sent = {flow.number: Sent(is_connected=flow.number in passed) for flow in flows}
    return FirewallReport(tried=Tried(from_s=0, until_s=6, deaf={}, heard=passed, sent=sent), certain_s=(0, 6))


def test_only_the_loss_of_all_links_is_an_obstacle() -> None:
    one = judge(FLOWS, {"a": report(1), "b": report(1)})
    assert [flaw.text for flaw in one.flaws] == ["port 5409 (TCP and UDP) at 10.1.0.2 cannot be reached from a"]
    assert (one.obstacles, one.doubted) == ((), {"b"})
    both = judge(FLOWS, {"a": report(0, 1), "b": report(0, 1)})
    assert both.objections(is_forced=False) == ("port 5409 of b cannot be reached from a (--force continues anyway)",)
    assert both.objections(is_forced=True) == ()


def test_remote_nodes_need_not_reach_each_other() -> None:
    flows = flows_of(entries_of([replace(one, is_remote=True) for one in PAIR], 5409), "ab")
    assert judge(flows, {"a": report(0, 1), "b": report(0, 1)}).obstacles == ()


@pytest.mark.parametrize(
    ("there", "why"),
    [
        (None, "b was not reached by ssh"),
        (report_in(answer_with(code=255, err="No route to host")), "b cannot be examined (No route to host)"),
        (report_in(answer_with(fact("checked", 1))), "b has no Python"),
        (replace(report(0, 1, 2, 3), certain_s=(5, 11)), "the logins took too long"),
    ],
)
def test_a_trial_that_was_not_made_is_neither_blocked_nor_fine(there: FirewallReport | None, why: str) -> None:
    verdict = judge(FLOWS, {"a": report(0, 1, 2, 3)} | ({"b": there} if there else {}))
    assert (verdict.obstacles, verdict.doubted) == ((), {"a", "b"})
    assert [str(flaw) for flaw in verdict.flaws] == [f"a: port 5409 was not tried with b: {why}"]


@pytest.mark.parametrize(("here", "there"), ["ab", "ba"])
def test_a_machine_without_a_partner_does_not_lack_python(here: str, there: str) -> None:
    check = check_ports(FLOWS, [here], read)
    untried = [str(flaw) for flaw in check.verdict.flaws if not flaw.mend]
    assert untried == [f"{here}: port 5409 was not tried with {there}: {there} was not reached by ssh"]
    assert not check.reports[here].lacks_python


def test_a_python_that_is_too_old_counts_as_none() -> None:
    assert report_in(answer_with(fact("task"), fact("python"), fact("checked", 1))).lacks_python


@pytest.mark.parametrize(("is_running", "told"), [(True, "ufw blocks port 5409"), (False, "ufw does not run")])
def test_without_a_trial_the_rules_tell_whether_the_port_is_closed_now(is_running: bool, told: str) -> None:
    firewall = Ufw({"/etc/default/ufw": "DEFAULT_INPUT_POLICY=DROP"}, is_running=is_running, is_enabled=True)
    alone = FirewallReport(firewalls=(firewall,), networks=networks_in("2: eth0    inet 10.0.0.1/24"))
    verdict = judge(FLOWS, {"a": alone})
    (flaw,) = (flaw for flaw in verdict.flaws if flaw.mend)
    assert (flaw.text.startswith(told), flaw.mend, verdict.obstacles) == (True, "ufw allow 5409", ())
