"""The commands of the level `cluster`: import, status and health."""

from __future__ import annotations

from pathlib import Path

import pytest
from msgspec.structs import replace

from hashell.client.programs import LocalPrograms
from hashell.errors import Refused
from hashell.language.lower import read_cib
from hashell.outcomes import Listing, Message, Table
from hashell.status.findings.risks import without_address
from hashell.status.missing_votes import MAY_BE_AHEAD
from hashelld.config.file import load
from hashelld.io.peers import keys
from hashelld.model.ids import NodeId
from hashelld.model.score import INFINITY
from hashelld.wire.client import LinkStatus, QuorumStatus, WatchdogStatus
from tests.shell.memory import Shell
from tests.shell.status.findings.examine import examine


FORCE = "cluster quorum force-start"


def said(shell: Shell, line: str) -> Message:
    outcome = shell.run(line)
    assert isinstance(outcome, Message)
    return outcome


HA_CF = "node node1 node2\nucast eth0 192.0.2.1\nucast eth0 192.0.2.2\nauto_failback on\n"


ADDRESSES = "node1=192.0.2.1 node2=192.0.2.2"


def heartbeat(tmp_path: Path) -> Path:
    folder = tmp_path / "ha.d"
    folder.mkdir()
    (folder / "ha.cf").write_text(HA_CF)
    (folder / "authkeys").write_text("auth 1\n1 sha1 secret\n")
    (folder / "authkeys").chmod(0o600)
    (folder / "haresources").write_text("node1 192.0.2.9 apache\n")
    return folder


def test_import_dry_run_prints_and_writes_nothing(tmp_path: Path) -> None:
    folder, out = heartbeat(tmp_path), tmp_path / "out"
    listing = Shell().run(f"cluster import heartbeat {folder} {ADDRESSES} --own node1 --dir {out} --dry-run")
    assert isinstance(listing, Listing)
    assert "[[nodes]]" in listing.text
    assert "192.0.2.9" in listing.text
    assert not out.exists()


def test_import_writes_files_that_the_daemon_and_the_shell_read(tmp_path: Path) -> None:
    folder, out = heartbeat(tmp_path), tmp_path / "out"
    outcome = said(Shell(), f"cluster import heartbeat {folder} {ADDRESSES} --own node1 --dir {out}")
    config = load(str(out / "hashelld.toml"))
    assert [n.addresses for n in config.nodes] == [("192.0.2.1",), ("192.0.2.2",)]
    assert len(keys.load(config.keys)) == 1
    assert outcome.warnings
    shell = Shell("node node1\nnode node2\n")
    shell.session.options.force = True  # Its agents do not exist in this test.
    shell.run(f"configure load update {out}/heartbeat.crm")
    assert shell.client.cib.resources


def test_import_without_addresses_is_refused(tmp_path: Path) -> None:
    folder, out = heartbeat(tmp_path), tmp_path / "out"
    (folder / "ha.cf").write_text(HA_CF.replace("node node1 node2", "node one.invalid two.invalid"))
    with pytest.raises(Refused):
        Shell().run(f"cluster import heartbeat {folder} --own one.invalid --dir {out}")
    assert not out.exists()


def test_import_without_ha_cf_is_refused(tmp_path: Path) -> None:
    with pytest.raises(Refused, match=r"ha\.cf"):
        Shell().run(f"cluster import heartbeat {tmp_path} --own node1 --dir {tmp_path / 'out'}")
    assert list(tmp_path.iterdir()) == []


@pytest.mark.parametrize(
    ("count", "text"),
    [
        (1, "web: monitor failed once on node2"),
        (3, "web: monitor failed 3 times on node2"),
        (INFINITY, "web may not run on node2 until resource cleanup web: it reached its failure limit"),
    ],
)
def test_health_tells_how_often_an_operation_failed(count: int, text: str) -> None:
    shell = Shell()
    shell.client.fail("web", "node2", count)
    table = shell.run("cluster health")
    assert isinstance(table, Table)
    assert text in [row[1] for row in table.rows]


def test_status_and_quorum() -> None:
    table = Shell().run("cluster status")
    assert isinstance(table, Table)
    assert table.rows[0] == ("node1", "online", "DC")


def test_quorum_as_text_and_as_data() -> None:
    shell = Shell()
    plain = said(shell, "cluster quorum")
    assert plain.text == "quorum   yes, the DC is node1\nverdict  3 of 3 votes\nvotes    3 of 3 expected"
    voters = {NodeId(f"node{number}"): 1 for number in range(1, 5)}
    shell.client.status = replace(
        shell.client.status,
        dc=None,
        quorum=QuorumStatus(
            has_quorum=False,
            votes=2,
            total=4,
            reason="2 of 4 votes",
            unsafe=("no fencing",),
            needed=3,
            rule="majority",
            decision="none",
            verdict="without quorum: 2 <= 4/2",
            voters=voters,
            modes=("wait_for_all", "last_man_standing 10s"),
            arbiter=NodeId("node4"),
            pings={"10.0.0.9": True, "routers": False},
        ),
    )
    found = said(shell, "cluster quorum")
    advice = "check the power and network of node4, then: cluster start node4. "
    advice += f"It {MAY_BE_AHEAD}. If it is gone for good, make sure that it is powered off, then: {FORCE}"
    assert found.text.splitlines() == [
        "quorum   NO",
        "verdict  without quorum: 2 <= 4/2",
        "votes    2 of 4 expected, 3 needed",
        "rule     majority",
        "voters   node1 1, node2 1, node3 1, node4 1 (arbiter)",
        "missing  node4",
        "modes    wait_for_all, last_man_standing 10s",
        "ping     10.0.0.9 answers, routers SILENT",
        "UNSAFE   no fencing",
        f"to do    {advice}",
    ]
    assert found.data == {
        "has_quorum": False,
        "dc": None,
        "votes": 2,
        "expected": 4,
        "needed": 3,
        "rule": "majority",
        "verdict": "none",
        "reason": "without quorum: 2 <= 4/2",
        "voters": voters,
        "modes": ["wait_for_all", "last_man_standing 10s"],
        "arbiter": "node4",
        "missing": ["node4"],
        "advice": advice,
        "ping": {"10.0.0.9": True, "routers": False},
        "disk": "",
        "changing": False,
        "remote_nodes": [],
        "unsafe": ["no fencing"],
        "watchdog": None,
    }


def test_a_stop_warns_of_a_watchdog_that_cannot_be_stopped() -> None:
    shell = Shell()
    watchdog = WatchdogStatus(mode="device", timeout_ms=5_000, has_nowayout=True)
    shell.client.status = replace(shell.client.status, watchdog=watchdog)
    assert "nowayout" in said(shell, "cluster quorum").text
    assert "nowayout" not in said(shell, "cluster stop node2").text
    assert "node1 cannot be stopped (nowayout): it will reset the machine" in said(shell, "cluster stop node1").text


def test_quorum_shows_the_watchdog() -> None:
    shell = Shell()
    assert "watchdog" not in said(shell, "cluster quorum").text
    armed = WatchdogStatus(mode="supervisor", timeout_ms=5_000, stop_budget_ms=20_000, is_armed=True)
    shell.client.status = replace(shell.client.status, watchdog=armed)
    found = said(shell, "cluster quorum")
    assert found.text.splitlines()[-1] == "watchdog supervisor, armed, 5s, 20s to stop without quorum"
    assert found.data["watchdog"]["is_armed"] is True
    counted = replace(armed, fenced_after_ms=26_800)
    shell.client.status = replace(shell.client.status, watchdog=counted)
    assert said(shell, "cluster quorum").text.endswith("; a lost node counts as fenced after 26.8s")
    shell.client.cib = read_cib("primitive a Dummy\nproperty stonith-watchdog-timeout=10s")[0]
    texts = [one.text for one in examine(shell.client.status, shell.client.cib)]
    assert any("mode=supervisor only kills processes" in text for text in texts)
    assert not any("there is no device" in text for text in texts)
    ended = replace(counted, ended="without quorum")
    shell.client.status = replace(shell.client.status, watchdog=ended)
    assert "ENDS THIS NODE: without quorum" in said(shell, "cluster quorum").text
    assert examine(shell.client.status, shell.client.cib)[0].text.startswith("node1 is being ended by its watchdog")


@pytest.mark.parametrize(
    ("has_quorum", "decision", "expected"),
    [(True, "none", "and has quorum"), (False, "quorum", "no DC is elected"), (True, "quorum", "3 > 4/2")],
)
def test_quorum_shows_when_the_votes_and_the_dc_disagree(has_quorum: bool, decision: str, expected: str) -> None:
    """The verdict shows both the votes of the connected nodes and the state of the DC."""
    shell = Shell()
    quorum = QuorumStatus(
        has_quorum=has_quorum, votes=3, total=4, reason="", decision=decision, verdict="with quorum: 3 > 4/2"
    )
    shell.client.status = replace(shell.client.status, quorum=quorum)
    assert said(shell, "cluster quorum").text.splitlines()[1].endswith(expected)


def found_in(quorum: QuorumStatus) -> str:
    shell = Shell()
    found = examine(replace(shell.session.status(), quorum=quorum), shell.client.cib)
    return "\n".join(one.text for one in found)


def test_health_warns_of_ties_and_of_a_node_with_most_votes() -> None:
    def votes(*counts: int, modes: tuple[str, ...] = ()) -> QuorumStatus:
        voters = {NodeId(f"node{at}"): count for at, count in enumerate(counts, start=1)}
        total = sum(counts)
        return QuorumStatus(has_quorum=True, votes=total, total=total, reason="", voters=voters, modes=modes)

    assert "splits into equal halves" in found_in(votes(1, 1, 1, 1))
    assert "splits into equal halves" in found_in(votes(2, 1, 1))
    assert "splits into equal halves" not in found_in(votes(3, 1))
    assert "splits into equal halves" not in found_in(votes(1, 1, 1, 1, modes=("auto_tie_breaker node1 (lowest)",)))
    assert "node1 has 3 of 4 votes" in found_in(votes(3, 1))
    assert "has 1 of 1 votes" not in found_in(votes(1))


def test_health_warns_of_names_without_an_address() -> None:
    assert not list(without_address(()))
    assert "for the names of node2, node3" in next(without_address(("node2", "node3"))).text
    assert LocalPrograms().unresolved(["localhost", "a..b"]) == ("a..b",)


def test_health_warns_of_a_cluster_without_fencing() -> None:
    table = Shell().run("cluster health")
    assert isinstance(table, Table)
    assert {row[0] for row in table.rows} == {"doubt"}
    doubts = [
        row[1] for row in table.rows if "no address" not in row[1]
    ]  # The names may have no address on this machine.
    assert len(doubts) == 2
    assert "fencing is disabled" in doubts[1]
    assert "cache and queue are not watched" in doubts[0]


def test_health_reports_only_a_lost_arbiter() -> None:
    """An arbiter runs no resources, so it is not among the nodes of the DC."""
    shell = Shell()
    quorum = QuorumStatus(has_quorum=True, votes=3, total=3, reason="", arbiter=NodeId("third"))
    for presence, state, is_reported in (("alive", "arbiter", False), ("lost", "arbiter lost", True)):
        links = (LinkStatus(node=NodeId("third"), presence=presence, silence_ms=900),)
        shell.client.status = replace(shell.client.status, quorum=quorum, links=links)
        table = shell.run("cluster status")
        assert isinstance(table, Table)
        assert [row[1] for row in table.rows if row[0] == "third"] == [state]
        texts = "\n".join(one.text for one in examine(shell.client.status, shell.client.cib))
        assert ("third is lost" in texts) is is_reported
        assert "third is heard, and has not joined" not in texts


def test_health_lists_problems_first_with_advice() -> None:
    shell = Shell()
    status = replace(
        shell.session.status(),
        dc=None,
        quorum=QuorumStatus(has_quorum=False, votes=1, total=4, reason="1 of 4 votes", unsafe=("no fencing",)),
        links=(
            LinkStatus(node="node2", presence="lost", silence_ms=4200),
            LinkStatus(node="node3", presence="never"),
            LinkStatus(node="node4", presence="left"),
        ),
        nodes=shell.client.views[:1],
        notices=("history lost",),
        blocked=("web: nowhere to run",),
    )
    found = examine(status, shell.client.cib)
    assert all(one.text and (one.advice or one.command) for one in found)
    levels = [one.state.exit_code for one in found]
    assert levels == sorted(levels, reverse=True)
    texts = "\n".join(one.text for one in found)
    for expected in (
        "no quorum",
        "4 votes",
        "lost: nothing heard for 4.2 s",
        "has not been heard since",
        "node4 left",
        "history lost",
    ):
        assert expected in texts
    assert texts.count("fencing") == 1
    without_dc = examine(replace(shell.session.status(), dc=None), shell.client.cib)
    assert without_dc[0].text.startswith("there is no DC")


def test_health_warns_of_clocks_that_differ() -> None:
    shell = Shell()
    links = tuple(
        LinkStatus(node=name, presence="alive", clock_ahead_ms=ahead)
        for name, ahead in (("node2", 90_000), ("node3", -5_000), ("node4", 40))
    )
    texts = [one.text for one in examine(replace(shell.session.status(), links=links), shell.client.cib)]
    assert "the clock of node2 is 90s ahead of that of node1" in texts
    assert "the clock of node3 is 5s behind that of node1" in texts
    assert not any("clock of node4" in text for text in texts)


def test_health_reports_a_missing_fencing_device() -> None:
    shell = Shell("primitive web ocf:test:Dummy\n")
    found = examine(shell.session.status(), shell.client.cib)
    assert [one.is_grave for one in found if "there is no device" in one.text] == [True]
