"""The screen of `mon`: its list, filter, problems and events, at every size."""

from __future__ import annotations

import re

import pytest
from msgspec.structs import replace

from hashell.terminal.mon.jobs import Happened, Lost
from hashell.views.events import Event
from hashell.views.findings import render_findings
from hashell.views.fitting import shown_width
from hashell.views.theme import Theme
from hashell.views.times import local_time
from hashelld.model.ids import NodeId
from hashelld.wire.work import UnderWay
from tests.shell.memory import NOON_MS, WEB
from tests.shell.terminal.mon.desk import Desk, many


def names(desk: Desk) -> list[str]:
    return [item.name for item in desk.monitor.items]


@pytest.mark.parametrize(
    ("wanted", "shown", "selected"),
    [
        ("QUE", ["apps", "queue"], "queue"),
        ("apps", ["apps", "cache", "queue"], "apps"),
        ("node2", ["node2", "apps", "cache", "queue"], "node2"),
        ("c*e", ["apps", "cache"], "cache"),
        ("test:web", ["web"], "web"),
        ("started !node2", ["web"], "web"),
        ("line", [], None),
        ("[(", [], None),
    ],
)
def test_the_filter_looks_at_names_nodes_states_and_agents(wanted, shown, selected):
    desk = Desk()
    desk.monitor.filter(wanted)
    assert names(desk) == shown
    assert (desk.monitor.selected and desk.monitor.selected.name) == selected
    assert f"/{wanted}: {f'{len(shown)} of 7' if shown else 'nothing matches'}" in desk.text()
    desk.press("escape")
    assert len(names(desk)) == 7


def test_the_selection_stays_with_its_resource():
    desk = Desk()
    desk.select("web")
    desk.press("n")
    assert names(desk) == ["node1", "web", "node2", "cache", "queue", "node3"]
    desk.command("node standby node1")
    assert names(desk)[:3] == ["node1", "node2", "web"]
    assert desk.marked().startswith("● web Started")


def test_the_neighbour_of_a_deleted_resource_is_selected():
    desk = Desk(many(3))
    desk.select("r001")
    desk.command("resource stop r001")
    desk.command("configure delete r001")
    assert desk.monitor.selected.name == "r002"


def test_hundreds_of_resources_scroll_below_the_head_and_above_the_keys():
    desk = Desk(many(300))
    assert re.search(r"\n  \d+ more services, all not watched\n", desk.text())
    for keys, name in ((["G"], "r299"), (["up"] * 20, "r279"), (["g"], "node1")):
        shown = desk.press(*keys)
        assert name in desk.marked()
        assert shown.startswith("test · quorum")
        assert shown.endswith("? help  q quit")
    assert re.search(r"\d+ more above · \d+ more below", desk.press("n", "pagedown", "pagedown"))


def test_the_problems_are_those_of_the_status():
    desk = Desk()
    desk.command("resource ban web node1")
    findings = desk.shell.run("status").findings
    assert "\n".join(render_findings(findings, Theme())) in desk.press("escape")
    desk.select("web")
    assert desk.marked().endswith("MOVED")


@pytest.mark.gate
def test_many_problems_leave_room_for_the_list():
    desk = Desk(many(30).replace("ocf:test:Dummy", "ocf:test:Dummy op monitor interval=10s"))
    for at in range(12):
        desk.shell.run(f"resource ban r{at:03} node1")
    desk.look()
    desk.size = (80, 11)
    assert "more problems; p shows all" in desk.text()
    assert "● node2 node3" in desk.text()
    desk.size = (80, 18)
    assert desk.press("p").count("is banned from node1") == 12


def test_the_newest_events_and_the_actions_under_way_stand_below_the_list():
    desk = Desk()
    found = (Event(at_ms=NOON_MS, what="node", text="", kind="node", told=f"event {at}.") for at in range(30))
    desk.monitor.take(Happened(tuple(found)))
    slow = UnderWay(
        resource="web", operation="start", node=NodeId("node3"), began_ms=NOON_MS - 12_000, timeout_ms=60_000
    )
    desk.shell.client.status = replace(desk.shell.client.status, under_way=(slow,))
    desk.look()
    assert "event 29. now ▸ starting web on node3 (12 of 60 s)" in desk.words()
    assert "event 0." not in desk.text()
    assert "Events" not in desk.press("e")


def test_an_event_of_another_day_has_its_date():
    desk, at_ms = Desk(), NOON_MS - 3 * 86_400_000
    desk.monitor.take(Happened((Event(at_ms=at_ms, what="node", text="", kind="node", told="node2 is offline"),)))
    assert f"{local_time(at_ms)} node node2 is offline" in desk.words()


def test_without_an_answer_the_old_state_is_marked_until_the_daemon_is_back():
    desk = Desk()
    desk.monitor.take(Lost("No hashelld answers."))
    assert desk.text().startswith("NOT CURRENT: this is the state of ")
    assert "quorum" not in desk.text()
    assert "web" in desk.text()
    desk.look()
    assert desk.text().startswith("test · quorum")


@pytest.mark.gate
@pytest.mark.parametrize("keys", ["", "?", "p", "s", "jjjm", "jjjd", "jjjw", "sy", "n", "E"])
@pytest.mark.parametrize("is_fancy", [True, False])
def test_every_screen_fits_every_size(keys, is_fancy):
    desk = Desk(many(20) + f"primitive {'long' * 30} ocf:test:Dummy\n", has_colour=is_fancy, has_unicode=is_fancy)
    desk.shell.run("resource ban r001 node1")
    desk.look()
    desk.press(*keys)
    for desk.size in ((160, 50), (140, 6), (80, 24), (60, 16), (40, 10), (20, 5), (10, 2), (1, 1), (80, 24)):
        lines = desk.lines()
        assert len(lines) == desk.size[1]
        assert max(map(shown_width, lines)) <= desk.size[0]
        assert desk.size[0] < 20 or desk.text().endswith(("q quit", "y/n"))
        if not is_fancy:
            assert desk.text().isascii()
            assert set(re.findall(r"\x1b\[([\d;]*)m", "".join(lines))) <= {"0", "7"}


def test_a_bundle_is_listed_with_the_reason_why_it_does_not_run():
    desk = Desk(f"{WEB}\nbundle box podman image=web")
    assert "box" in names(desk)
    assert "box is not running: hashelld cannot run a bundle" in desk.text()
