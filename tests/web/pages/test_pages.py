"""Every page, on a cluster in memory."""

from __future__ import annotations

import re

import pytest
from msgspec.structs import replace

from hashell.grammar.bind import call_of
from hashell.outcomes import WARNING, Finding
from hashell.web.pages.problems import problem_list
from hashelld.model.ids import NodeId
from hashelld.model.incident import FENCING, OUTAGE, Incident
from hashelld.wire.client import Fenced
from tests.shell.memory import NOON_MS, WATCHED, WEB, Shell
from tests.web.pages.scene import ADMIN, PAGES, READER, Reader, opened, read


def test_nothing_wrong_is_one_line():
    text = read(Shell(WATCHED)).text
    assert "Nothing is wrong : 3 of 3 nodes online, 3 resources running" in text


def test_what_is_not_watched_is_not_said_to_run():
    text = read(Shell()).text
    assert "1 resource running, 2 not watched" in text
    assert "cache and queue are not watched" in text
    assert "configure monitor cache 10s" in text


def test_the_pages_say_whether_the_cluster_would_survive():
    assert "Ready : every service would survive the loss of any one node." in read(Shell()).text
    text = read(Shell(WEB + "location only web rule -inf: #uname ne node1"), "/health").text
    assert "Not ready : the cluster would not survive the loss of node1." in text
    assert "web is down: location only forbids node2, node3" in text


def test_problems_come_first_with_what_to_do():
    shell = Shell()
    shell.run("resource ban web node1")
    shell.run("node standby node3")
    found = read(shell)
    assert "2 problems" in found.text
    assert "web is banned from node1" in found.text
    assert "Unprotected: web" in found.text
    assert {"resource clear web", "node online node3"} <= set(found.commands)
    assert found.text.index("2 problems") < found.text.index("What runs where")


def test_a_lost_node_is_told():
    shell = Shell()
    shell.client.lose("node2")
    found = read(shell)
    assert "node2 is offline" in found.text or "node2 has been lost" in found.text


@pytest.mark.parametrize("address", PAGES)
def test_every_link_leads_to_a_page(address):
    shell = Shell()
    shell.run("resource ban web node1")
    for link in set(read(shell, address).links):
        if not link.startswith(("/static/", "#")):
            assert opened(shell, link.partition("#")[0]).status == 200, link


@pytest.mark.parametrize("address", PAGES)
def test_who_may_only_read_finds_nothing_that_acts(address):
    shell = Shell()
    shell.run("resource ban web node1")
    found = read(shell, address, READER)
    assert found.commands == []
    assert {"dialog", "textarea"}.isdisjoint(found.elements)
    assert "secret-token" not in found.text


@pytest.mark.parametrize("address", PAGES)
def test_every_button_has_a_valid_command(address):
    shell = Shell()
    shell.run("resource ban web node1")
    for line in read(shell, address, ADMIN).commands:
        assert call_of(line, shell.session) is not None, line


@pytest.mark.parametrize("address", PAGES)
def test_pieces_are_the_same_for_all_with_the_same_rights(address):
    """The server makes them once for everybody: no name and no token may be in them."""
    for text in opened(Shell(), address, ADMIN).pieces.values():
        assert "secret-token" not in text
        assert "root" not in text or "root on" in text


def test_a_description_stays_text():
    evil = "<img src=x onerror=alert(1)>"
    shell = Shell(WEB + f'primitive evil ocf:test:Dummy params text="{evil}"\n')
    for address in (*PAGES, "/resource/evil"):
        found = read(shell, address)
        assert found.elements.count("img") == 1, "only the icon"


def test_secrets_are_stars():
    shell = Shell(WEB + "primitive db ocf:test:Dummy params password=hunter2\n")
    for address in ("/configuration", "/resource/db"):
        text = read(shell, address).text
        assert "hunter2" not in text
        assert "******" in text


def test_what_is_not_there_is_not_found():
    for address in ("/resource/nothing", "/node/nothing", "/history/99", "/nowhere", "/resource"):
        assert opened(Shell(), address).status == 404


def test_the_configuration_can_be_searched():
    found = read(Shell(), "/configuration?q=WEBSERVER")
    assert "0 of" in found.text
    found = read(Shell(), "/configuration?q=prefers")
    assert "1 of" in found.text
    assert "location web-prefers-node1 web 100: node1" in found.text


def test_why_shows_what_a_rule_has_seen():
    shell = Shell()
    shell.run("configure location connected web rule -inf: not_defined pingd --force")
    assert "pingd is not set" in read(shell, "/resource/web/why").text


def test_why_links_each_constraint():
    found = read(Shell(), "/resource/web/why")
    assert "/configuration#object-web-prefers-node1" in found.links


def outage(at_ms: int, lasted_ms: int, resource: str = "web") -> Incident:
    return Incident(
        id=f"{at_ms}",
        kind=OUTAGE,
        at_ms=at_ms,
        ended_ms=at_ms + lasted_ms,
        resource=resource,
        node=NodeId("node1"),
        reason="node1 was lost",
        outcome="moved",
        to=NodeId("node2"),
    )


def test_outages_are_bars_with_their_lengths():
    shell = Shell()
    shell.client.incidents = (outage(NOON_MS - 3_600_000, 670), outage(NOON_MS - 60_000, 2_300))
    page = opened(shell, "/history?since=24h").pieces["outages"]
    widths = [float(width) for width in re.findall(r'<rect[^>]* width="([\d.]+)"', page)]
    assert len(widths) == 2
    assert widths[0] < widths[1]
    found = read(shell, "/history")
    assert "did not work for 670 ms" in found.text
    assert "3.0 s, 2 times" in found.text


def test_fencing_has_an_age():
    shell = Shell(WEB.replace("stonith-enabled=false", "stonith-enabled=true"))
    done = Incident(
        id="1",
        kind=FENCING,
        at_ms=NOON_MS - 7_200_000,
        ended_ms=NOON_MS - 7_200_000,
        node=NodeId("node2"),
        device="ipmi",
        outcome="done",
    )
    shell.client.incidents = (done,)
    assert "Last worked 2 h ago" in read(shell, "/health").text


def test_a_change_shows_its_difference_and_the_way_back():
    shell = Shell()
    shell.run("configure property no-quorum-policy=ignore")
    shell.run("resource stop web")
    version = str(shell.client.version)
    found = read(shell, f"/history/{version}")
    assert "target-role=Stopped" in found.text
    assert found.commands == [f"configure revert {version}"]


def test_a_cluster_without_a_record_tells_its_newest_fencings():
    shell = Shell("property stonith-enabled=true\nnode node1\nnode node2\nnode node3\n")
    shell.client.incidents = None
    fenced = Fenced(
        target=NodeId("node3"), operation="reboot", by=NodeId("node1"), device="", ok=True, ended_ms=NOON_MS - 60_000
    )
    shell.client.status = replace(shell.client.status, fenced=(fenced,))
    assert "Last worked 1 min ago : node3 by a device" in read(shell, "/health").text
    assert "reboot of node3, called on node1: done" in read(shell, "/history").text


def test_the_newest_event_comes_first_also_within_a_second():
    shell = Shell()
    shell.run("resource stop web")
    shell.run("resource start web")
    text = read(shell, "/history").text
    assert text.index("3.node1:3") < text.index("3.node1:2")


@pytest.mark.parametrize("address", ["/", "/resource/box", "/resource/box/why", "/health"])
def test_a_bundle_is_shown_with_the_reason_why_it_does_not_run(address: str) -> None:
    shell = Shell()
    shell.run("configure bundle box podman image=web")
    assert "hashelld cannot run a bundle" in read(shell, address).text


@pytest.mark.parametrize(
    ("wanted", "shown"), [("QUE", "queue"), ("apps", "cache queue"), ("node1", "web"), ("test:web", "web"), ("xy", "")]
)
def test_the_overview_is_searched_by_name_group_node_and_agent(wanted, shown):
    text = read(Shell(), f"/?q={wanted}").text
    table = text.partition("What runs where")[2].split()
    assert [name for name in ("web", "cache", "queue") if name in table] == shown.split()
    assert "1 resource running, 2 not watched" in text
    assert "Runs nothing" not in text


@pytest.mark.parametrize(("begin", "end"), [("standby", "online"), ("maintenance", "ready")])
def test_a_node_that_is_off_offers_to_end_what_is_configured(begin, end):
    shell = Shell()
    shell.client.lose("node2")
    shell.run(f"node {begin} node2")
    commands = read(shell, "/node/node2").commands
    assert f"node {end} node2" in commands
    assert f"node {begin} node2" not in commands


@pytest.mark.parametrize(
    ("text", "viewer", "links"),
    [
        ("web failed. See history events --since 24h, then", READER, ["/history?since=24h"]),
        ("to configure fencing, see: help fencing", ADMIN, ["/add/device"]),
        ("to configure fencing, see: help fencing", READER, []),
    ],
)
def test_advice_leads_to_the_page_for_it(text, viewer, links):
    for finding in (Finding(WARNING, "unsafe", "UNSAFE", text), Finding(WARNING, "unsafe", "UNSAFE", "", advice=text)):
        found = Reader(str(problem_list([finding], viewer, has_advice=True)))
        assert found.links == links
        assert text in "".join(found.words)
