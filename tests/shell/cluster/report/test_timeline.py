"""The timeline of a report, and which nodes are asked for their journals. tests/stacks/sbd has the real journal."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from hashell.client.port import Ended
from hashell.cluster.config_files import Member
from hashell.cluster.machines import machines_of
from hashell.cluster.report.collect import Sources, collect
from hashell.cluster.report.contents import Answers, Gathered, contents
from hashell.cluster.report.journal import Boot, Journal, Line, journal_of, text_of
from hashell.cluster.report.timeline import newest, recorded, timeline
from hashell.outcomes import Message
from hashelld.model.ids import NodeId
from hashelld.model.incident import FENCED, LOST, Incident
from hashelld.model.secrecy.known import Known
from hashelld.wire.client import HistoryIs
from tests.shell.cluster.frames import answer_with, fact
from tests.shell.memory import NOON_MS, WEB, Shell


def line(second: int, program: str, text: str, priority: int = 6) -> Line:
    return Line(at_us=(NOON_MS + second * 1000) * 1000, program=program, text=text, priority=priority)


def event(second: int, name: str, **fields: str) -> Line:
    return Line(at_us=(NOON_MS + second * 1000) * 1000, program="hashelld", text="", fields={"event": name, **fields})


def journal(node: str, *lines: Line) -> Journal:
    return Journal(node=node, boots=(Boot(lines=lines),))


def told(*journals: Journal) -> list[str]:
    return [one.text for one in timeline((), journals, Known())]


def test_what_several_nodes_saw_is_told_once_and_a_second_loss_again() -> None:
    lost = (event(1, "peer.lost", peer="node3"), event(30, "peer.lost", peer="node3"))
    assert (
        told(journal("node1", *lost), journal("node2", *lost, event(40, "peer.lost", peer="node1", is_off="True")))
        == ["node3 was lost: its heartbeats stopped (seen by node1 and node2)."] * 2
    )


def test_what_the_cluster_has_recorded_is_not_told_again() -> None:
    loss = Incident(id="1", kind=LOST, at_ms=NOON_MS, ended_ms=NOON_MS + 9000, node=NodeId("node3"), outcome=FENCED)
    record = recorded(Shell().session.status(), HistoryIs((), (loss,)))
    seen = journal("node1", event(6, "peer.lost", peer="node3"), event(600, "peer.lost", peer="node3"))
    assert [one.text for one in timeline(record, [seen], Known())] == [
        "node3 was lost for 9.0 s; it was fenced.",
        "node3 was lost: its heartbeats stopped (seen by node1).",
    ]


def test_a_poison_pill_is_the_reason_of_the_reset() -> None:
    pill = "{0}:   notice: servant_md: Received command reset from node1 on disk {0}"
    lines = [line(1, "sbd", pill.format("/dev/sdb"), 5), line(2, "sbd", "emerg: do_exit: Rebooting system: reboot", 0)]
    assert told(journal("node2", *lines)) == [
        "sbd on node2 read a poison pill (reset) that node1 had written to the shared disk.",
        "sbd reset node2, because node1 had fenced it.",
    ]


def test_a_disk_that_failed_long_ago_is_not_the_reason_of_a_reset() -> None:
    failing = "{}:    error: sector_io: Short IO"
    lines = (
        line(0, "sbd", "error: valid_header: Header magic does not match.", 3),
        *(line(at, "sbd", failing.format("/dev/sdb"), 3) for at in (1, 6)),
        line(4000, "sbd", failing.format("/dev/sdc"), 3),
        line(4010, "sbd", "emerg: do_exit: Rebooting system: reboot", 0),
    )
    assert told(journal("node1", *lines)) == [
        "sbd on node1 could not read the disk /dev/sdb: Short IO.",
        "sbd on node1 could not read the disk /dev/sdc: Short IO.",
        "sbd reset node1, because it could not read /dev/sdc for too long.",
    ]


def test_the_starts_of_a_crashing_daemon_are_one_line() -> None:
    names = ("node.started", "node.started", "node.started", "node.left", "node.started")
    assert told(journal("node1", *(event(at, name) for at, name in enumerate(names)))) == [
        "hashelld started on node1 (3 times, last at 08:00:02).",
        "node1 left the cluster cleanly.",
        "hashelld started on node1.",
    ]


def test_what_happens_again_after_a_boot_is_told_again() -> None:
    boots = tuple(Boot(began_ms=NOON_MS + at * 1000, lines=(event(at + 1, "node.started"),)) for at in (0, 20))
    assert told(Journal(node="node1", boots=boots)) == ["node1 booted.", "hashelld started on node1."] * 2


def test_the_kernel_and_systemd_tell_why_a_daemon_ended() -> None:
    stuck = "watchdog: BUG: soft lockup - CPU#0 stuck for {}s!"
    lines = (
        line(0, "kernel", "NMI watchdog: Enabled. Permanently consumes one hw-PMU counter."),
        line(1, "kernel", "Out of memory: Killed process 812 (hashelld) total-vm:91000kB", 3),
        line(2, "systemd", "hashelld.service: Main process exited, code=killed, status=9/KILL", 4),
        line(3, "kernel", stuck.format(22), 0),
        line(33, "kernel", stuck.format(52), 0),
    )
    assert told(journal("node1", *lines)) == [
        "node1 ran out of memory, and its kernel killed hashelld.",
        "hashelld on node1 was killed by signal 9/KILL.",
        f"The kernel of node1 reported: {stuck.format(22)} (2 times, last at 08:00:33).",
    ]


def test_later_changes_do_not_push_an_incident_out() -> None:
    changes = [event(at, "commit.acknowledged", user="a", at="node1", what=f"r{at}") for at in range(1, 200)]
    journals = (journal("node1", event(0, "quorum.lost", policy="stop"), *changes),)
    shown = newest(timeline((), journals, Known()))
    assert (len(shown), shown[0].text) == (11, "node1 had no quorum, and applied no-quorum-policy=stop.")
    files = contents(Gathered(cluster="c", node="node1", at_ms=NOON_MS, journals=journals)).files
    assert b"timeline.txt has 189 more" in files["README"]
    assert files["timeline.txt"].count(b"\n") == 200


def test_the_journals_of_all_nodes_are_masked() -> None:
    shell = Shell(f"{WEB}\nprimitive db ocf:test:Dummy params password=Hu5h.1")
    answers = Answers(status=shell.session.status(), cib=shell.client.cib, history=HistoryIs(()), stashed=("Hu5h.2",))
    said = "no Hu5h.1, no Hu5h.2, no mysql -pHu5h.3"
    lines = (line(1, "sbd", said, 3), event(2, "agent.failed", resource="db", reason=said))
    journals = (journal("node1", *lines), journal("node2", *lines))
    files = contents(Gathered(cluster="c", node="node1", at_ms=1, answers=answers, journals=journals)).files
    assert [name for name, data in files.items() if b"Hu5h" in data] == []
    assert all(b"no ******, no ******, no mysql -p******" in files[name] for name in ("README", "journal-node2.log"))


def test_cut_and_unprintable_entries_are_read() -> None:
    times = {"__CURSOR": "a", "__REALTIME_TIMESTAMP": str(NOON_MS * 1000), "__MONOTONIC_TIMESTAMP": "60000000"}
    entry = json.dumps({**times, "SYSLOG_IDENTIFIER": "sbd", "MESSAGE": list(b"a\x1b[31m\xff\nb"), "_PID": None})
    answer = answer_with(fact("present", "b"), fact("entries", "b", f'cut"}}\n{entry}'), fact("first", "b", entry))
    assert text_of(journal_of("node1", answer), Known()) == (
        "-- boot of 2027-01-15 07:59:00 UTC --\n2027-01-15 08:00:00.000 node1 sbd: a\ufffd\n    b\n"
    )


def test_a_node_that_is_not_reached_is_a_warning(tmp_path: Path) -> None:
    shell = Shell()
    shell.programs.answers["journal"] = Ended(code=0, out=fact("present", "b"))
    shell.programs.answers["node3:nothing"] = Ended(code=255, err="ssh: connect to host node3: No route to host")
    said = shell.run(f"report {tmp_path / 'r.tar'}")
    assert isinstance(said, Message)
    assert said.warnings == (
        "node3 was not reached, so its journal is missing: ssh: connect to host node3: No route to host",
    )
    assert sorted(way for way, name, _text in shell.programs.scripts if name == "journal") == ["here", "node2"]


@pytest.mark.parametrize(("socket", "option"), [("/nowhere/own.sock", ""), (None, "--dry-run")])
def test_no_program_runs_for_another_daemon_or_in_a_dry_run(tmp_path: Path, socket: str | None, option: str) -> None:
    shell = Shell()
    shell.client.path = socket or shell.client.path
    shell.run(f"report {tmp_path / 'r.tar'} {option}")
    assert shell.programs.ran == []


def test_a_node_on_loopback_is_not_asked() -> None:
    shell = Shell()
    sources = Sources(runner=machines_of(shell.session).runner(), members=(Member("node2", ("127.0.0.2", "::1")),))
    (found,) = collect(sources, 10, lambda _nodes: None)
    assert "its address is on loopback" in found.problems[0]
    assert shell.programs.ran == []
