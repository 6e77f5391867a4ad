"""The level `stonith`."""

from __future__ import annotations

import pytest

from hashell.cluster.fence_check.summary import concerning
from hashell.errors import Refused
from hashell.grammar.completion.complete import complete
from hashell.grammar.mistake import BadLine
from hashell.outcomes import CRITICAL, FencingHealth, Finding, Incidents, Table
from hashell.outcomes.fencing import LastFenced, PowerAnswer, PowerState
from hashell.views.times import TIME_OF_DAY, local_time
from hashelld.model.ids import NodeId
from hashelld.model.incident import DONE, FENCING, Incident
from tests.shell.memory import NOON_MS, WEB, Shell


FENCED = f"""{WEB.replace("stonith-enabled=false", "stonith-enabled=true")}
primitive ipmi1 stonith:fence_ipmilan params ip=10.0.0.1 password=sesame77 pcmk_host_list=node1
primitive pdu stonith:fence_apc params ip=10.0.0.9 pcmk_host_map="node1:1;node2:2"
"""
LEVELS = "fencing_topology node1: ipmi1 pdu\n"


def told(text: str, line: str = "stonith") -> dict[str, str]:
    return dict(Shell(text).run(line).told)


def test_each_node_has_what_would_fence_it():
    rows = told(FENCED + LEVELS)
    assert rows["node1"] == "ipmi1 (fence_ipmilan), then pdu (fence_apc)"
    assert rows["node2"] == "pdu (fence_apc)"
    assert rows["node3"].startswith("nothing would fence it: it is in no host list")
    assert told(WEB)["node1"].endswith("→ stonith create …")
    assert [*told(FENCED + LEVELS, "stonith status ipmi1")] == ["node1"]


def test_a_watchdog_is_named_last():
    text = f"{FENCED}property stonith-watchdog-timeout=10s\nfencing_topology node1: ipmi1 watchdog\n"
    assert told(text)["node1"] == "ipmi1 (fence_ipmilan), then its watchdog"


def test_a_device_does_not_count_while_fencing_is_off_or_it_is_disabled():
    shell = Shell(FENCED)
    shell.run("stonith disable pdu --force --yes")
    shown = shell.run("stonith")
    assert shown.told[1][1].startswith("nothing would fence it")
    assert "resource start" not in str(shown)
    assert "pdu is disabled → stonith enable pdu" in shown.note
    shell.run("stonith enable pdu")
    shell.run("configure property stonith-enabled=false")
    shown = shell.run("stonith")
    assert shown.told[1] == ("node2", "nothing now; with fencing on, pdu (fence_apc)")
    assert shown.note.endswith("→ configure property stonith-enabled=true")


def test_a_device_that_is_used_is_not_called_disabled():
    shown = Shell(f"{FENCED}clone pdus pdu meta target-role=Stopped\n").run("stonith")
    assert (shown.told[1], shown.note) == (("node2", "pdu (fence_apc)"), "")


def test_the_last_fencing_is_in_the_status_and_in_the_history():
    shell, at_ms = Shell(FENCED), NOON_MS - 1_000
    shell.client.incidents = (
        Incident(id="1", kind=FENCING, node=NodeId("node2"), at_ms=at_ms - 1, ended_ms=at_ms, operation="reboot",
                 outcome=DONE, device="pdu"),
    )  # fmt: skip
    assert shell.run("stonith").told[1][1].endswith(f"; last fenced at {local_time(at_ms, TIME_OF_DAY)}")
    assert shell.run("stonith history") == shell.run("history fencings")
    assert isinstance(shell.run("stonith history"), Incidents)
    shell.client.incidents = None  # As on Pacemaker.
    assert isinstance(shell.run("stonith history"), Table)


@pytest.mark.parametrize(
    "words",
    [
        "create ipmi3 fence_ipmilan ip=10.0.0.3 pcmk_host_list=node3 op monitor interval=30s",
        "update pdu ip=10.0.0.8 pcmk_host_map=node1:1;node2:2;node3:3",
        "level add 2 node2 pdu",
        "level clear node1",
        "delete ipmi1",
    ],
)
def test_a_change_is_that_of_pcs(words: str):
    ours, theirs = Shell(FENCED + LEVELS), Shell(FENCED + LEVELS)
    assert ours.run(f"stonith {words} --force --yes").data["changed"]
    theirs.run(f"pcs stonith {words} --force")
    assert ours.client.cib == theirs.client.cib


def test_what_hashell_objects_to_is_refused_and_not_only_a_warning():
    shell = Shell(FENCED)
    with pytest.raises(Refused, match="fence_nosuch is not installed"):
        shell.run("stonith create new fence_nosuch pcmk_host_list=node3")
    assert shell.client.serial == 1


@pytest.mark.parametrize("verb", ["fence", "confirm"])
def test_a_fencing_is_asked_about_although_pcs_does_not_ask(verb: str):
    shell = Shell(FENCED, answers=False)
    with pytest.raises(Refused, match="Nothing was done"):
        shell.run(f"stonith {verb} node2")
    assert "node2" in shell.questions[0]


@pytest.mark.parametrize("verb", ["delete", "disable", "config", "cleanup"])
def test_only_devices_are_taken(verb: str):
    with pytest.raises(BadLine, match="no device 'web'"):
        Shell(FENCED).run(f"stonith {verb} web")


def test_the_configuration_has_devices_and_levels_but_no_password():
    text = Shell(FENCED + LEVELS).run("stonith config").text
    assert all(word in text for word in ("ipmi1", "pdu", "fencing_topology"))
    assert "sesame77" not in text
    assert "web" not in text


def test_a_test_of_one_device_is_not_judged_by_the_others():
    health = FencingHealth(
        is_working=False,
        asked_from=("node3",),
        answers=(
            PowerAnswer(node="node1", device="ipmi1", asked_from="node3", state=PowerState.ON),
            PowerAnswer(node="node2", device="pdu", asked_from="node3", state=PowerState.FAILED),
        ),
        last_fenced=(LastFenced(node="node1"), LastFenced(node="node2")),
        findings=(Finding(CRITICAL, "device", "NO FENCE", "pdu fails", resource="pdu", node="node2"),),
    )
    assert [concerning(health, [name]).is_working for name in ("ipmi1", "node1", "pdu", "node2")] == [1, 1, 0, 0]
    assert concerning(health, ["ipmi1"]).answers == health.answers[:1]


@pytest.mark.needs("fence_ipmilan")
def test_with_tab_alone_a_device_is_added_to_a_file(run):
    def first(line: str) -> str:
        return run("--complete", line)[1].split()[0]

    line = f"{first('sto')} {first('stonith cr')} ipmi1 "
    line += f"{first(line)} "
    for value in ("10.0.0.1", "ha", "sesame77", "node1"):
        line += f"{first(line)}{value} "
    assert line == "stonith create ipmi1 fence_ipmilan ip=10.0.0.1 username=ha password=sesame77 pcmk_host_list=node1 "
    assert run(*line.split())[0] == 0
    assert "ipmi1 (fence_ipmilan)" in run("stonith")[1]
    assert "fence_ipmilan" in run("stonith", "list", "ipmi")[1]
    assert "password" in run("stonith", "describe", "fence_ipmilan")[1]


@pytest.mark.parametrize(
    ("line", "words"),
    [
        ("sto", "stonith"),
        ("stonith test ", "node1 node2 node3 ipmi1 pdu"),
        ("stonith level add 1 node1 ", "ipmi1 pdu"),
        ("stonith delete ", "ipmi1 pdu"),
    ],
)
def test_tab_offers_devices_and_nodes(line: str, words: str):
    assert [one.text for one in complete(line, len(line), Shell(FENCED).session)] == words.split()
