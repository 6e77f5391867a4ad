"""At a terminal, `status` and `mon` fit the screen, and keep the cause and the next command in sight."""

from __future__ import annotations

import io
import os
import termios
from contextlib import redirect_stdout

import pytest
from msgspec.structs import replace

from hashell.outcomes import CRITICAL, NOTE, WARNING, Finding, StatusReport, Summary
from hashell.outcomes.status import UNKNOWN, Instance, NodeLine, TicketLine
from hashell.terminal.mon.jobs import Looked
from hashell.terminal.pager import show_paged
from hashell.views.findings import render_findings
from hashell.views.layout import height_of
from hashell.views.render import render, show
from hashell.views.theme import Style, Theme
from hashelld.model.controls import clean
from tests.shell.terminal.mon.desk import Desk
from tests.shell.views.scene import TROUBLE


def cluster(groups: int, nodes: int = 3, *, down: tuple[int, ...] = (), lost: int = 0, warnings: int = 0):
    """Groups of two. The last member of some is down, and the last nodes are lost."""
    names = [f"node{at + 1}" for at in range(nodes)]
    alive, instances = names[: nodes - lost], []
    for at in range(groups):
        place = (alive[at % len(alive)],)
        ip = Instance(
            resource=f"ip{at}", agent="IPaddr2", role="Started", nodes=place, group=f"shop{at}", container="group"
        )
        app = replace(ip, resource=f"app{at}", agent="systemd:app")
        instances += [ip, replace(app, role="Stopped", nodes=(), failures=("start failed",)) if at in down else app]
    findings = [_down(at) for at in down]
    findings += [
        Finding(WARNING, "node", "LOST", f"{name} stopped answering", node=name, command=f"cluster start {name}")
        for name in names[len(alive) :]
    ]
    labels = ("MOVED", "ENABLED", "MISSING", "LIMIT")
    findings += [
        Finding(WARNING, "leftover", labels[at % 4], "it needs a look " * 8, f"ip{at}", command=f"resource why ip{at}")
        for at in range(warnings)
    ]
    lines = tuple(NodeLine(node=name, state="online" if name in alive else "offline") for name in names)
    return replace(TROUBLE, nodes=lines, instances=tuple(instances), findings=tuple(findings))


def _down(at: int) -> Finding:
    summary = Summary(
        f"app{at} does not start on any node",
        (f"cannot write /srv/{at}: No space left on device",),
        "after the repair",
        f"resource cleanup shop{at}",
        subject=f"shop{at}",
        since="since 12:00:00",
    )
    return Finding(CRITICAL, "stopped", "DOWN", f"app{at} is down", f"app{at}", summary=summary)


def screen(report: StatusReport, columns: int = 80, rows: int = 22, **looks: bool) -> str:
    theme = Theme(width=columns, **looks)
    theme.height = rows
    lines = render(report, theme)
    assert height_of(lines, theme) <= rows
    return "\n".join(lines)


def words(text: str) -> str:
    return " ".join(clean(text).split())


def whole(report: StatusReport) -> list[str]:
    return render(report, Theme())


def on_terminal(write, rows: int = 24) -> list[str]:
    """What is written to a stream while standard output is a terminal with 80 columns."""
    leader, follower = os.openpty()
    termios.tcsetwinsize(follower, (rows, 80))
    with os.fdopen(leader), os.fdopen(follower, "w", encoding="utf-8") as terminal:
        stream = _Stream(follower)
        with redirect_stdout(terminal):
            write(stream)
    return stream.getvalue().splitlines()


class _Stream(io.StringIO):
    def __init__(self, descriptor: int) -> None:
        super().__init__()
        self._descriptor = descriptor

    def fileno(self) -> int:
        return self._descriptor


def test_what_fits_is_not_folded():
    report = cluster(3, down=(1,))
    assert screen(report, rows=len(whole(report))).split("\n") == whole(report)


def test_a_healthy_group_folds_to_a_row_with_its_node():
    shown = words(screen(cluster(6, down=(4,))))
    assert "● shop1 Started node2 group of 2" in shown
    assert "group shop4 ● ip4 Started node2 IPaddr2 ✗ app4 Stopped" in shown
    assert "● node1 online ● node2 online" in shown
    assert "status full has the rest" in shown


def test_then_healthy_nodes_fold_to_a_row_and_healthy_services_to_a_count():
    shown = words(screen(cluster(100, 16, down=(99,), lost=1)))
    assert "● 15 nodes online ✗ node16 offline" in shown
    assert "group shop99 ● ip99 Started node10 IPaddr2 ✗ app99 Stopped" in shown
    assert shown.endswith(f"{99 - shown.count('group of 2')} more services, all running")


def test_a_promotable_clone_folds_to_where_it_is_promoted():
    copies = Instance(resource="db", agent="pgsql", role="Unpromoted", nodes=("node1", "node3"), group="dbs")
    copies = replace(copies, container="promotable clone", clone="dbs")
    report = cluster(7)
    report = replace(report, instances=(copies, replace(copies, role="Promoted", nodes=("node2",)), *report.instances))
    assert "● dbs Promoted node2 promotable clone" in words(screen(report))


def test_a_folded_group_that_is_partly_down_does_not_look_well():
    shown = words(screen(cluster(6, down=(0, 1, 2, 3))))
    assert "✗ shop3 Stopped group of 2 1 of 2 run; not app3" in shown


def test_the_count_tells_what_does_not_run():
    report = cluster(100)
    unknown = (replace(one, role=UNKNOWN, nodes=(), may_run_on=("node2",)) for one in report.instances[:100])
    shown = screen(replace(report, instances=(*unknown, *report.instances[100:])))
    assert shown.endswith(f"more services: {50 - shown.count('Unknown')} unknown, 50 running")


def test_lesser_findings_fold_before_the_cause_of_a_second_fault():
    report = cluster(20, down=(3, 7), lost=1, warnings=12)
    report = replace(report, findings=(*report.findings, Finding(NOTE, "earlier", "EARLIER", "it is over")))
    shown = words(screen(report))
    for at in (3, 7):
        assert f"/srv/{at}: No space left on device" in shown
        assert f"→ resource cleanup shop{at}" in shown
    assert "→ cluster start node3" in shown
    assert "more problems" in shown
    assert "; status full has the rest Nodes" in shown


@pytest.mark.parametrize(("columns", "rows"), [(80, 22), (80, 10), (60, 16), (40, 22), (40, 8), (200, 48)])
@pytest.mark.parametrize(
    "report",
    [cluster(20, down=(9,)), cluster(100, 16, down=tuple(range(0, 100, 3)), lost=7, warnings=30)],
    ids=["one fault", "many faults"],
)
def test_the_head_the_cause_and_the_command_always_stay(report, columns, rows):
    first = report.findings[0].summary
    for is_fancy in (True, False):
        shown = words(screen(report, columns, rows, has_colour=is_fancy, has_unicode=is_fancy))
        assert shown.startswith("web")
        assert first.words[0] in shown
        assert first.command in shown
        assert "status full" in shown


@pytest.mark.parametrize("rows", range(3, 8))
def test_a_tiny_screen_is_not_overfilled(rows):
    assert "DOWN" in screen(cluster(10, down=(1, 2), warnings=3), rows=rows)


@pytest.mark.parametrize(
    "asked",
    [{"names": ("node1",)}, *({"words": (word,)} for word in ("full", "bynode", "inactive", "failcounts", "ops"))],
)
def test_details_are_never_folded(asked):
    report = replace(cluster(30), **asked)
    assert len(on_terminal(lambda stream: show(report, stream, is_tty=True))) == len(whole(report))


def test_only_text_on_a_terminal_is_folded():
    report = cluster(30)
    assert len(on_terminal(lambda stream: show(report, stream, is_tty=True))) == 22
    assert len(on_terminal(lambda stream: show(report, stream, is_tty=True), rows=0)) == len(whole(report))
    assert "app29" in on_terminal(lambda stream: show(report, stream))[-1]
    assert "app29" in "".join(on_terminal(lambda stream: show(report, stream, is_tty=True, as_json=True)))


@pytest.mark.parametrize(("down", "rows"), [((), 22), ((5,), 17), ((5, 6, 7), 22)])
def test_at_the_prompt_what_is_well_makes_room_for_the_menu_while_something_is_broken(down, rows):
    report = cluster(30, down=down)
    assert len(on_terminal(lambda stream: show_paged(report, stream, as_json=False, pager="true"))) == rows


@pytest.mark.parametrize("text", ["web is down", "to go on, try: resource start web", f"{'x' * 58} resource start web"])
def test_the_next_command_stands_out(text):
    theme = Theme(has_colour=True)
    shown = "".join(render_findings([Finding(CRITICAL, "stopped", "DOWN", text, command="resource start web")], theme))
    begin, end = theme.paint("|", Style.COMMAND).split("|")
    assert begin.startswith("\x1b[1;")
    assert " ".join(part.partition(end)[0] for part in shown.split(begin)[1:]).endswith("resource start web")


def watching(report: StatusReport) -> Desk:
    desk = Desk()
    desk.monitor.take(Looked(report))
    return desk


def test_mon_folds_in_the_same_way():
    report = cluster(100, 16, down=(99,), lost=1)
    shown = watching(report).words()
    assert words("\n".join(render_findings(report.findings, Theme()))) in shown
    assert "● node1 online ● 14 nodes online ✗ node16 offline" in shown
    assert "✗ app99 Stopped" in shown
    assert "more services, all running" in shown


def test_in_mon_the_keys_and_the_filter_reach_what_is_folded():
    desk = watching(cluster(12, 5, down=(11,)))
    for item in desk.monitor.items:
        assert item.name in desk.marked().split()
        assert "✗ app11" in desk.words()
        desk.press("down")
    desk.monitor.filter("shop5")
    assert "● ip5 Started" in desk.words()


def test_mon_does_not_label_each_row_with_what_the_status_tells_once():
    report = cluster(4, down=(0,), lost=1)
    down, lost = replace(report.findings[0], fault="app0"), replace(report.findings[1], fault="node3")
    failed = Finding(WARNING, "failure", "FAILED", "start failed", "app0", fault="app0")
    exposed = (
        Finding(WARNING, "unprotected", "EXPOSED", "it would not survive", one.resource, causes=("node3",))
        for one in report.instances
    )
    desk = watching(replace(report, findings=(down, failed, lost, *exposed)))
    desk.size = (80, 40)
    assert "EXPOSED" not in desk.text()
    assert "FAILED" not in desk.text()
    assert "✗ app0 Stopped systemd:app DOWN" in desk.words()
    desk.monitor.filter("failed")
    assert desk.monitor.selected.name == "app0"


def test_many_tickets_fold_by_their_state():
    tickets = [TicketLine(ticket=f"site{at}", state="granted", is_granted=True) for at in range(20)]
    shown = screen(replace(cluster(10, down=(2,)), tickets=(*tickets, TicketLine(ticket="other", state="revoked"))))
    assert "✗ app2 Stopped" in words(shown)
    assert words(shown).endswith("Tickets 20 tickets granted other revoked")


def test_no_healthy_service_has_a_row_while_findings_are_only_counted():
    shown = screen(cluster(100, 16, down=(50,), lost=9, warnings=40))
    assert "more problems" in shown
    assert "group of 2" not in shown


def test_without_room_for_the_lists_the_findings_get_it():
    assert "resource why ip0" in screen(cluster(10, warnings=1), columns=40, rows=9)


@pytest.mark.parametrize("warnings", [0, 1, 12])
@pytest.mark.parametrize(("count", "rows"), [(7, 22), (7, 48), (7, 10), (12, 22)])
def test_what_is_down_has_a_row_before_lesser_findings_or_is_named(count, rows, warnings):
    shown = screen(cluster(100, down=tuple(range(count)), warnings=warnings), rows=rows)
    findings = words(shown.partition("\nNodes")[0]).replace(",", " ").replace(")", " ").replace(";", " ").split()
    assert [at for at in range(count) if f"shop{at}" not in findings] == []
    assert shown.count("resource cleanup") == count or "needs a look" not in shown


def test_what_is_down_for_another_fault_is_named_if_that_fault_is_shortened():
    report = cluster(100, down=tuple(range(8)))
    faults = [replace(one, fault=one.resource) for one in report.findings]
    mail = Finding(CRITICAL, "stopped", "DOWN", "mail is down", "mail", causes=("app6",))
    mail = replace(mail, summary=Summary(mail.text, services=("mail",)))
    assert "mail" in screen(replace(report, findings=(*faults, mail)))


@pytest.mark.parametrize(("columns", "rows"), [(80, 22), (80, 14), (80, 10), (60, 22), (50, 12)])
def test_the_counts_of_nodes_and_services_stay(columns, rows):
    report = cluster(100, down=tuple(range(9)), warnings=12)
    *others, paused, busy, well, stopped = report.instances
    changed = (
        replace(paused, is_managed=False),
        busy,
        *(replace(one, is_to_stop=True, nodes=()) for one in (well, stopped)),
    )
    others[20] = replace(others[20], failures=("monitor failed",))
    shown = words(screen(replace(report, instances=(*others, *changed)), columns, rows))
    assert " online" in shown
    assert " services: " in shown


def with_devices(report: StatusReport, **last: object) -> StatusReport:
    """Three fencing devices, which come first in the configuration."""
    device = Instance(resource="", agent="stonith:fence_ipmilan", role="Started", nodes=("node1",))
    devices = [replace(device, resource=f"power{at}") for at in range(3)]
    return replace(report, instances=(*devices[:2], replace(devices[2], **last), *report.instances))


def test_healthy_fencing_devices_fold_before_any_service() -> None:
    text = screen(with_devices(cluster(9)), rows=17)
    assert all(f"shop{at}" in text for at in range(9))
    assert text.endswith("3 fencing devices, all running")
    assert "app3" in screen(with_devices(cluster(4)), rows=22)
    assert "power0" in screen(with_devices(cluster(2)))
    assert screen(with_devices(cluster(30))).endswith("more services, all running; 3 fencing devices")


@pytest.mark.parametrize(
    "trouble",
    [
        {"role": "Stopped", "nodes": (), "is_to_stop": True},
        {"role": "Stopped", "nodes": (), "failures": ("start failed",)},
        {"fail_counts": (("node1", 1),)},
    ],
)
def test_a_failed_or_disabled_fencing_device_keeps_its_row(trouble: dict[str, object]) -> None:
    report = cluster(30)
    stopped = (replace(one, role="Stopped", nodes=(), is_to_stop=True) for one in report.instances)
    report = with_devices(replace(report, instances=()), **trouble)
    text = screen(replace(report, instances=(*stopped, *report.instances)))
    assert "power2" in text
    assert text.endswith("; 2 fencing devices")
