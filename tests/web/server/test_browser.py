"""Pages that act, and pages that follow the cluster."""

from __future__ import annotations

import json
import re
from itertools import islice

import pytest
from lxml import etree

from hashell.language.format import format_cib
from tests.labs.waiting import wait_until
from tests.web.server.site import Site


def version_in(html: str) -> str:
    found = re.search(r'name="version" value="([^"]+)"', html)
    assert found, html
    return found[1]


def pieces(events: list[tuple[str, str, str]]) -> set[str]:
    return {json.loads(data)["id"] for _id, name, data in events if name == "piece"}


def test_a_button_asks_acts_and_can_be_undone(site: Site) -> None:
    browser = site.browser()
    asked = browser.post("/question", command="resource stop web")
    assert "Stop web?" in asked.text
    assert site.cluster.serial == 1
    done = browser.post("/run", command="resource stop web", version=version_in(asked.text))
    assert "Stopping web." in done.text
    assert "undo 3.node1:2" in done.text
    undo = browser.post("/question", command="undo 3.node1:2")
    browser.post("/run", command="undo 3.node1:2", version=version_in(undo.text))
    assert "Stopped" not in format_cib(site.cluster.cib)


def test_without_scripts_the_answer_is_a_whole_page(site: Site) -> None:
    asked = site.browser().post("/question", {"Sec-Fetch-Mode": "navigate"}, command="resource stop web")
    assert asked.text.startswith("<!DOCTYPE html>")


def test_who_may_only_read_cannot_act(site: Site) -> None:
    browser = site.browser()
    site.cluster.may_change = False
    changes = site.server.context.hub.changes
    site.cluster.tell()
    wait_until(lambda: site.server.context.hub.changes > changes, 10.0, "the server hears of it")
    assert 'value="node standby node1"' not in site.browser().get("/node/node1").text
    asked = browser.post("/question", command="resource stop web")
    assert "read-only access" in asked.text


def test_wrong_commands_are_told(site: Site) -> None:
    browser = site.browser()
    assert "no resource 'nix'" in browser.post("/question", command="resource stop nix").text
    assert browser.post("/question", command="").status == 400
    assert browser.post("/question", command="x" * 20_000).status == 400
    script = browser.post("/question", command="<img src=x onerror=alert(1)>").text
    assert "<img" not in script


def test_a_page_gets_what_changed_and_nothing_else(site: Site) -> None:
    browser = site.browser()
    stream = browser.live()
    first = stream.until('"matrix"')
    assert "quorum" in pieces(first)
    browser.post("/run", command="resource stop web")
    changed = stream.until("web stopped on node1")
    assert changed[-1][1] == "told"
    assert "matrix" in pieces(changed)
    assert "quorum" not in pieces(changed)


def test_many_open_pages_are_computed_once(site: Site) -> None:
    browser = site.browser()
    streams = [browser.live() for _page in range(20)]
    for stream in streams:
        stream.until('"matrix"')
    hub = site.server.context.hub
    assert hub.streams == 20
    before, asked = hub.looks, len(site.cluster.asked)
    browser.post("/run", command="resource stop web")
    for stream in streams:
        stream.until("web stopped on node1")
    assert hub.looks - before <= 4
    assert len(site.cluster.asked) - asked < 40
    for stream in streams:
        stream.close()
    wait_until(lambda: hub.streams == 0, 10.0, f"{hub.streams} streams are open")


def test_streams_end_with_the_cluster_and_come_back(site: Site) -> None:
    browser = site.browser()
    stream = browser.live()
    stream.until('"matrix"')
    site.cluster.leave()
    for _event in stream:
        pass  # Until it ends.
    assert browser.get("/live").status == 503
    gone = browser.get("/")
    assert gone.status == 503
    assert "No hashelld answers." in gone.text
    assert gone.headers["refresh"] == "2"
    site.cluster.is_there = True
    wait_until(lambda: site.server.context.hub.is_there, 10.0, "the server does not notice the cluster")
    browser.live().until('"matrix"')


def test_a_browser_that_stops_reading_is_dropped_and_harms_nobody(site: Site) -> None:
    browser, hub = site.browser(), site.server.context.hub
    request = f"GET /live?page=/health HTTP/1.1\r\nHost: localhost\r\nCookie: {browser.cookie}\r\n\r\n"
    with site.raw(request.encode(), receive_bytes=4096):
        wait_until(lambda: hub.streams == 1, 10.0, "the lazy browser has a stream")
        (lazy,) = hub.queues()
        stream = browser.live()
        stream.until('"matrix"')

        def is_dropped() -> bool:
            site.send(lazy, {"large": "x" * 1_000_000})
            return lazy not in hub.queues()

        wait_until(is_dropped, 20.0, "the lazy browser is dropped")
        browser.post("/run", command="resource stop web")
        stream.until("web stopped on node1")


def test_a_page_of_something_that_is_gone_says_so(site: Site) -> None:
    browser = site.browser()
    stream = browser.live("/resource/web")
    stream.until('"html"')
    browser.post("/run", command="configure delete web --cascade")
    stream.until("no resource 'web'")
    browser.live("/resource/web").until("no resource 'web'")
    assert browser.get("/resource/web").status == 404


def test_the_streams_of_a_session_end_with_it_and_no_others(site: Site) -> None:
    leaving, staying = site.browser(), site.browser()
    ending, lasting = (leaving.live(), leaving.events({})), staying.live()
    leaving.post("/sign-out")
    staying.post("/run", command="resource stop web")
    lasting.until("web stopped on node1")
    for stream in ending:
        assert not [data for _id, _name, data in islice(stream, 100) if "resource stop web" in data]
        assert next(iter(stream), None) is None


def agreement(html: str) -> dict[str, str]:
    """What the browser sends if the user says yes to a question."""
    return {one.attrib["name"]: one.attrib["value"] for one in etree.HTML(html).iterfind(".//input[@type='hidden']")}


@pytest.mark.parametrize(
    ("command", "meanwhile", "is_asked_again"),
    [
        ("node standby node3", "node standby node1 node2", True),
        ("node standby node3 reboot", "node standby node1 node2", True),
        ("node standby node3\nconfigure set web.port 80", "node standby node1 node2", True),
        ("resource restart web", "configure order after Mandatory: web apps", True),
        ("node standby node1", "node standby node2 node3", True),
        ("node standby node1", "node standby node3", False),
        ("node standby node1", "resource stop web", False),
        ("resource stop web", "configure set cache.meta.priority 1", False),
    ],
)
def test_only_what_is_worse_is_asked_again(site: Site, command: str, meanwhile: str, *, is_asked_again: bool) -> None:
    browser = site.browser()
    asked = browser.post("/question", command=command)
    assert "Done" in browser.post("/run", command=meanwhile).text
    before = site.cluster.serial, site.cluster.views
    answer = browser.post("/run", **agreement(asked.text))
    if is_asked_again:
        assert (site.cluster.serial, site.cluster.views) == before
        assert "has changed since the preview" in answer.text
        answer = browser.post("/run", **agreement(answer.text))
    assert "Done" in answer.text


def test_a_command_whose_own_question_has_changed_asks_again(site: Site) -> None:
    browser = site.browser()
    asked = browser.post("/question", command="configure erase")
    browser.post("/run", command="configure location other web 5: node2")
    assert "has changed since the preview" in browser.post("/run", **agreement(asked.text)).text


def test_what_cannot_be_foretold_any_more_is_not_done(site: Site) -> None:
    browser = site.browser()
    asked = browser.post("/question", command="resource restart web")
    browser.post("/run", command="resource stop web")
    assert "Not done" in browser.post("/run", **agreement(asked.text)).text


def test_the_second_question_does_not_forget_a_change_of_the_same_object(site: Site) -> None:
    browser = site.browser()
    asked = browser.post(
        "/question", command="configure update primitive web ocf:test:Web params port=80 op monitor interval=9s"
    )
    browser.post("/run", command="configure set web.port 81")
    again = browser.post("/run", **agreement(asked.text))
    assert "changed the same objects" in browser.post("/run", **agreement(again.text)).text
