"""Rolling runs on a cluster in memory: order, refusals, failures, and going on."""

from __future__ import annotations

import json

import pytest
from msgspec.structs import replace

from hashell.cluster.rolling.hosts import COMMAND, REBOOT, Job
from hashell.cluster.rolling.record import SET
from hashell.cluster.rolling.snapshot import has_lasting_standby
from hashell.commands.cluster.rolling import foreseen
from hashell.errors import Failed, Refused, TimedOut, Usage
from hashell.status.findings.facts import DAY_MS
from hashell.views.as_json import to_json
from hashelld.model.ids import NodeId
from tests.shell.cluster.rolling.site import DATABASE, Site
from tests.shell.memory import NODES, NOON_MS, Shell


pytestmark = pytest.mark.gate


def interrupt() -> None:
    raise KeyboardInterrupt


def end_job(site: Site, node: str, code: int | None) -> None:
    site.jobs[node, COMMAND] = replace(site.jobs[node, COMMAND], pid=None, code=code)


def test_each_node_is_patched_once_and_the_configuration_is_as_before() -> None:
    site = Site()
    before = site.client.cib
    said = site.roll("true")
    assert site.deeds == ["node2: true", "node3: true", "node1: true"]
    assert site.client.cib == before
    assert "node2, node3 and node1 were patched.\nNo service was interrupted." in said.text
    assert "  node2: true says hello\n  node2: and goodbye\n" in site.printed.getvalue()


def test_the_order_is_decided_again_when_a_role_has_moved() -> None:
    site = Site()
    assert [turn.node for turn in site.call("true", on="laptop").plan().turns] == ["node2", "node1", "node3"]
    site.hooks["node2: true"] = lambda: site.score("node1", 1000)
    site.roll("true", on="laptop")
    assert site.deeds == ["node2: true", "node3: true", "node1: true"]


def test_the_own_node_reboots_last_and_goes_on_after_its_boot() -> None:
    site = Site()
    said = site.roll("true", reboots=True)
    assert (said.data["state"], site.in_standby) == ("rebooting", ["node1"])
    assert site.after_boot == ("cluster", "rolling", "--continue", "--within", "1min")
    with pytest.raises(Refused, match="node1 reboots, and then continues"):
        site.roll("true", reboots=True, on="node2")
    ended = site.roll(only_goes_on=True)
    assert site.deeds == [f"{node}: {deed}" for node in ("node2", "node3", "node1") for deed in ("true", "reboot")]
    assert (site.in_standby, site.record) == ([], None)
    later = site.roll(only_goes_on=True, on="node3")
    assert json.loads(to_json(later))["data"] == json.loads(to_json(ended))["data"] | {"changed": False}


def test_a_failure_stops_at_the_first_node_and_a_corrected_command_goes_on_elsewhere() -> None:
    site = Site()
    with pytest.raises(Failed, match=r"(?s)stopped at node2: the command ended with exit code 1.*--abort"):
        site.roll("false", reboots=True)
    assert (site.deeds, site.in_standby) == (["node2: false"], ["node2"])
    assert "a rolling run is unfinished; it is the turn of node2" in repr(site.shell.run("status"))
    with pytest.raises(Refused, match=r"needs its command\. It has stopped: the command ended with exit code 1"):
        site.roll(only_goes_on=True)
    site.roll("true", reboots=True, on="node2")
    assert site.after_boot[-1] == "true", "the other nodes need it"
    site.roll("true", only_goes_on=True, on="node2")
    assert (site.boots, site.in_standby, site.record) == (dict.fromkeys(NODES, 2), [], None)


def test_an_instance_that_is_stopped_for_its_turn_counts_as_promotable_afterwards() -> None:
    site = Site()
    site.shell.run("node standby node1 --force")
    with pytest.raises(Failed):
        site.roll("false", nodes=("node2", "node3"))
    site.score("node1", None)
    site.score("node2", None)
    turns = site.call("true").plan().turns
    assert [(one.verb, one.nodes) for one in turns[1].before if one.verb == "promote"] == [("promote", ("node2",))]
    assert [one.verb for one in turns[1].after] == ["start"], "the role stays"


def test_nobody_is_told_to_end_the_standby_of_the_node_that_is_patched() -> None:
    site = Site()

    def meanwhile() -> None:
        shown = repr(site.shell.run("status"))
        assert "a rolling run is under way from node1, or was interrupted; it is the turn of node2" in shown
        assert "node online" not in shown
        with pytest.raises(Refused, match="end the standby of node2"):
            site.shell.run("node online node2")
        site.shell.run("cluster restart node2")

    site.hooks["node2: true"] = meanwhile
    site.roll("true")
    assert (site.hooks, site.record) == ({}, None)


def test_a_run_stops_if_its_node_is_forced_out_of_standby() -> None:
    site = Site()
    site.hooks["node2: true"] = lambda: site.shell.run("node online node2 --force")
    with pytest.raises(Failed, match="somebody ended its standby while the command ran") as stopped:
        site.roll("true")
    assert "stays in standby" not in str(stopped.value)
    site.roll("true")
    assert sorted(site.deeds) == ["node1: true", "node2: true", "node3: true"]


def test_a_run_does_not_begin_during_another_procedure() -> None:
    site = Site()
    site.shell.run("configure property hashell-sbd: sbd-again='cluster sbd setup'")
    with pytest.raises(Refused, match="cluster sbd setup is unfinished"):
        site.roll("true")


def test_a_node_that_was_put_online_by_hand_is_emptied_again() -> None:
    site = Site()
    with pytest.raises(Failed):
        site.roll("false")
    site.shell.run("node online node2 --force")
    site.roll("true")
    assert (len(site.deeds), site.in_standby) == (4, [])


@pytest.mark.parametrize(("code", "again"), [(0, []), (1, ["node2: slow"]), (None, ["node2: slow"])])
def test_after_ctrl_c_only_a_command_that_has_failed_runs_again(code: int | None, again: list[str]) -> None:
    site = Site()
    with pytest.raises(KeyboardInterrupt):
        site.roll("slow", nodes=("node2",), happenings=[interrupt])
    end_job(site, "node2", code)
    site.roll("slow", on="node3", happenings=[lambda: end_job(site, "node2", 0)])
    assert site.deeds == ["node2: slow", *again]


def test_a_command_that_still_runs_is_waited_for_before_the_corrected_one() -> None:
    site = Site()
    with pytest.raises(KeyboardInterrupt):
        site.roll("slow", nodes=("node2",), happenings=[interrupt])
    site.roll("true", happenings=[lambda: site.deeds.append("it ends"), lambda: end_job(site, "node2", 0)])
    assert site.deeds == ["node2: slow", "it ends", "node2: true"]


@pytest.mark.parametrize("commits", range(1, 14))
def test_a_shell_that_is_killed_after_any_commit_repeats_nothing(commits: int) -> None:
    site = Site()
    settle, ends_at = site.client.settle, site.client.serial + commits

    def die() -> None:
        settle()
        if site.client.serial >= ends_at:
            site.client.ask, site.client.settle = lambda *_: interrupt(), settle

    site.client.settle = die
    with pytest.raises(KeyboardInterrupt):
        site.roll("true", reboots=True, on="laptop")
    del site.client.ask
    site.roll("true", reboots=True, on="laptop")
    assert sorted(site.deeds) == [f"{node}: {deed}" for node in NODES for deed in ("reboot", "true")]
    assert (site.in_standby, site.record) == ([], None)


def test_a_second_run_is_refused_and_a_follower_gets_the_end() -> None:
    site = Site()
    site.living.add("1")

    def second() -> None:
        with pytest.raises(Refused, match="under way on node1"):
            site.roll("true", on="node3", force=True)
        site.silent.add("node1")
        with pytest.raises(Refused, match=r"may be under way on node1 \(No route"):
            site.roll("true", on="node3")
        site.silent.clear()
        follower = site.roll(only_goes_on=True, on="node3", happenings=[site.call().abort])
        assert (follower.data["state"], follower.is_bad) == ("aborted", True)

    site.hooks["node2: true"] = second
    with pytest.raises(Failed, match="Somebody aborted"):
        site.roll("true", reboots=True)
    assert (site.deeds, site.in_standby, site.record) == (["node2: true"], ["node2"], None)


@pytest.mark.parametrize("words", ["", "for 1h", "for reboot"])
def test_a_node_that_was_in_standby_stays_so(words: str) -> None:
    site = Site()
    site.shell.run(f"node standby node3 {words}")
    before = site.client.cib
    said = site.roll("true", reboots=True, on="laptop")
    assert site.deeds[0] == "node3: true"
    assert (site.client.cib, site.in_standby, said.data["in_standby"]) == (before, ["node3"], ("node3",))


@pytest.mark.parametrize(
    ("line", "why", "is_forcible"),
    [
        ("configure location only web rule -inf: #uname ne node1", "without node1, web would run nowhere", True),
        ("configure location p dbs rule role=Promoted -inf: #uname ne node3", "db would have no promoted", True),
        ("node fence node2 --yes", "node2 is offline", False),
        ("maintenance on", "the cluster is in maintenance", False),
        ("node maintenance node3", "node3 is in maintenance", False),
        ("resource unmanage web", "web would not leave node1", False),
        ("cluster quorum votes node1 3", "no quorum without node1", False),
    ],
)
def test_nothing_is_done_unless_every_turn_is_safe(line: str, why: str, is_forcible: bool) -> None:
    site = Site()
    quorum = replace(site.client.status.quorum, voters=dict.fromkeys(map(NodeId, NODES), 1))
    site.client.status = replace(site.client.status, quorum=quorum)
    site.shell.run(line.replace("#uname", "'#uname'"))
    serial = site.client.serial
    with pytest.raises(Refused, match=why) as refusal:
        site.roll("true")
    assert ("--force" in str(refusal.value), site.client.serial) == (is_forcible, serial)
    if is_forcible:
        assert site.roll("true", force=True).data["state"] == "finished"
    else:
        with pytest.raises(Refused, match="Nothing was done"):
            site.roll("true", force=True)


def test_a_node_that_ssh_cannot_reach_is_found_before_the_first_turn() -> None:
    site = Site()
    site.silent.add("node3")
    with pytest.raises(Refused, match="no command can be run on node3: Permission denied"):
        site.roll("true")


def test_force_accepts_old_failures_but_no_new_one() -> None:
    site = Site()
    site.client.fail("cache", "node3")
    with pytest.raises(Refused, match="cache has failed on node3"):
        site.roll("true")
    site.hooks["node2: true"] = lambda: site.client.fail("web", "node1")
    with pytest.raises(Failed, match="stopped at node2: web has failed on node1: fix"):
        site.roll("true", force=True, reboots=True)
    assert site.deeds == ["node2: true"]


def test_no_node_reboots_if_another_was_lost_during_its_command() -> None:
    site = Site()
    site.hooks["node2: true"] = lambda: site.client.lose("node3")
    with pytest.raises(Failed, match="stopped at node2: node3 is offline"):
        site.roll("true", reboots=True)
    site.join("node3")
    site.roll("true", reboots=True)
    assert site.deeds[:2] == ["node2: true", "node2: reboot"]


def test_a_command_that_has_rebooted_the_node_saves_the_reboot() -> None:
    site = Site()
    site.hooks["node2: true"] = lambda: site.boots.update(node2=2)
    site.roll("true", reboots=True, nodes=("node2",))
    assert site.deeds == ["node2: true"]


def test_a_daemon_that_does_not_come_by_itself_is_started() -> None:
    site = Site()
    site.hooks["node2: reboot"] = lambda: site.client.lose("node2")
    site.roll("true", reboots=True, nodes=("node2",))
    assert site.deeds == ["node2: true", "node2: reboot", "node2: start"]


def test_a_machine_that_does_not_come_back_stops_the_run() -> None:
    site = Site()
    site.hooks["node2: reboot"] = lambda: (site.silent.add("node2"), site.client.lose("node2"))
    with pytest.raises(TimedOut, match="after 1min of waiting for node2 to reboot: No route to host"):
        site.roll("true", reboots=True)
    with pytest.raises(Refused, match="continue with it"):
        site.roll("true")
    site.roll("true", reboots=True, happenings=[site.silent.clear])
    assert site.deeds.count("node2: reboot") == 1


def test_a_reboot_that_fails_is_told_with_its_words() -> None:
    site = Site()

    def refuse() -> None:
        site.boots["node2"] = 1
        site.jobs["node2", REBOOT] = Job(boot="1", name=site.jobs["node2", REBOOT].name, code=1, output=b"Denied.\n")

    site.hooks["node2: reboot"] = refuse
    with pytest.raises(Failed, match=r"it could not be rebooted: Denied\.\n"):
        site.roll("true", reboots=True)


def test_the_next_turn_waits_until_the_replica_can_be_promoted_again() -> None:
    site = Site()
    site.hooks["node2: reboot"] = lambda: site.score("node2", None)
    with pytest.raises(TimedOut, match="db has 2 of 3 promotable instances"):
        site.roll("true", reboots=True)
    assert (len(site.deeds), site.in_standby) == (2, [])
    site.roll("true", reboots=True, happenings=[lambda: site.score("node2", 5)])
    assert len(site.deeds) == 6


def test_a_node_on_which_a_resource_fails_after_the_patch_goes_back_into_standby() -> None:
    site = Site()
    site.hooks["node2: reboot"] = lambda: site.score("node2", None)
    with pytest.raises(Failed, match=r"(?s)db has failed on node2.*node2 stays in standby"):
        site.roll("true", reboots=True, happenings=[lambda: None, lambda: site.client.fail("db", "node2")])
    assert site.in_standby == ["node2"]


def test_a_service_that_does_not_start_on_the_patched_nodes_returns_to_the_untouched_one() -> None:
    site = Site(DATABASE.replace("params port=80", "params port=80 meta migration-threshold=1"))
    settle = site.client.settle

    def fail_elsewhere() -> None:
        if has_lasting_standby(site.client.cib, "node1"):
            site.client.fail("web", "node2")
            site.client.fail("web", "node3")
        settle()

    site.client.settle = fail_elsewhere
    with pytest.raises(Failed, match=r"(?s)web has failed on node2.* web did not work without node1.*Remaining: node1"):
        site.roll("true")
    assert ("web" in site.snapshot().services_on("node1"), site.in_standby, len(site.deeds)) == (True, [], 2)


def test_a_forgotten_run_does_not_silently_skip_nodes() -> None:
    site = Site()
    site.hooks["node3: true"] = interrupt
    with pytest.raises(KeyboardInterrupt):
        site.roll("true")
    site.client.status = replace(site.client.status, wall_ms=NOON_MS + 30 * DAY_MS)
    with pytest.raises(Refused, match=r"has been idle since .* without node2\?"):
        site.roll("true")
    said = site.call().abort()
    assert "node3 and node1 were left out" in said.text.replace("node1 and node3", "node3 and node1")
    assert said.text.endswith("When node3 is ready: node online node3")
    assert site.call().abort().data == {"changed": False}


def test_a_damaged_record_can_be_deleted() -> None:
    site = Site(f"{DATABASE}property {SET}: rolling-began-ms=soon\n")
    with pytest.raises(Refused, match=r"is damaged .*--abort"):
        site.roll("true")
    site.call().abort()
    assert site.record is None


def test_failback_needs_no_record_of_the_cluster() -> None:
    site = Site(DATABASE.replace("stickiness=10", "stickiness=1000"))
    site.client.incidents = None
    said = site.roll("true", fails_back=True)
    assert [site.snapshot().services_on(node)[0] for node in NODES[:2]] == ["web", "apps"]
    assert (said.data["is_home"], said.data["measured_by"]) == (True, "operations")


def test_a_dry_run_shows_the_order_and_the_moves() -> None:
    site = Site()
    serial = site.client.serial
    said = foreseen(site.shell.session, site.call("true", reboots=True).plan())
    assert said.text.splitlines()[:4] == [
        "This would run the command on node2, node3 and node1, and reboot each, one after the other.",
        "1. node2",
        "   before: move apps from node2 to node3; stop db on node2",
        "   after:  start db on node2",
    ]
    assert (site.client.serial, site.deeds) == (serial, [])


@pytest.mark.parametrize("words", ["", "' '", "true --abort", "--continue --reboot", "true --within 0s", "apt upgrade"])
def test_wrong_words_are_refused(words: str) -> None:
    shell = Shell()
    with pytest.raises((Usage, Refused)) as refusal:
        shell.run(f"cluster rolling {words}")
    assert (refusal.value.exit_code, shell.programs.ran) == (2, [])
