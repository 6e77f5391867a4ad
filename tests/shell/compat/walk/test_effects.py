"""What the commands do to a cluster, where it is not enough that an option changes something."""

from __future__ import annotations

import os
import time
from pathlib import Path

import pytest

from hashell.compat.run import Answer
from hashell.run import run_line
from hashell.session.session import Session
from tests.shell.compat.walk.scene import HERE, Scene
from tests.sim.checks.witness import SimClient
from tests.sim.scenarios.promotable.role_steps import promoted_on
from tests.sim.scenarios.steps import shown_by, starts, status_of


@pytest.fixture
def scene(folder: Path) -> Scene:
    return Scene(folder)


def done(scene: Scene, line: str) -> str:
    """The output of a line that succeeds; the cluster has carried it out."""
    answer = scene.outcome(line).answer
    assert answer.code == 0, answer
    scene.world.run(5_000)
    return answer.out


def failed(scene: Scene) -> list[str]:
    return [one.resource for node in status_of(scene.world, HERE).nodes for one in node.status.failures]


def test_a_ban_without_a_node_is_for_the_node_of_the_resource(scene: Scene):
    done(scene, "crm_resource --ban -r alpha")
    assert shown_by(scene.world, HERE).cib.find("cli-ban-alpha-on-n2") is not None
    assert scene.world.active_on("alpha") in (["n1"], ["n3"])


def test_an_unknown_node_changes_nothing(scene: Scene):
    for words in ("--ban", "--move", "--clear", "--restart", "--cleanup", "--refresh", "-O"):
        for node in ("nobody", "''", "'n2 --force'"):
            assert scene.call(f"crm_resource {words} -r alpha -N {node}").code == 105, (words, node)
    assert scene.is_untouched


def test_a_ban_ends_with_its_lifetime_and_only_then_is_expired(scene: Scene):
    done(scene, "crm_resource --ban -r alpha -N n2 --lifetime PT20S")
    assert done(scene, "crm_resource --clear --expired") == "Removing constraint: cli-ban-gamma-on-n3\n"
    scene.world.run(20_000)
    assert done(scene, "crm_resource --clear --expired") == "Removing constraint: cli-ban-alpha-on-n2\n"


def test_a_ban_of_the_promoted_role_leaves_the_instance(scene: Scene):
    done(scene, "crm_resource --ban -r dbs --master")
    assert (promoted_on(scene.world), len(scene.world.active_on("db"))) == ([], 3)


def test_one_instance_is_restarted(scene: Scene):
    since_ms = scene.world.timeline.now
    done(scene, "crm_resource --restart -r dbs -N n3")
    assert starts(scene.world, "db", since_ms) == ["n3"]


def test_a_group_stops_although_a_member_has_a_role_of_its_own(scene: Scene):
    done(scene, "crm_resource -r inner --meta -p target-role -v Started")
    done(scene, "crm_resource -r outer --meta -p target-role -v Stopped")
    assert scene.world.active_on("inner") == []


def test_a_property_is_changed_in_the_set_that_has_it(scene: Scene):
    done(scene, "crm_attribute -n shelf -s more -v 1; crm_attribute -n shelf -D")
    assert scene.call("crm_attribute -n shelf -G").code == 105


def test_a_cleanup_of_one_operation_leaves_other_failures(scene: Scene):
    done(scene, "crm_resource --cleanup --operation start")
    assert failed(scene) == ["alpha", "beta"]
    scene.world.host("n2").agents.broken.add(("alpha", "start"))
    scene.world.host("n2").agents.let_die("alpha")
    scene.world.run(10_000)
    refused = scene.call("crm_resource --cleanup -n monitor -I 5s")
    assert (refused.code, failed(scene)) == (1, ["alpha", "alpha", "beta"])
    assert "alpha has also failed in start on n2" in refused.err
    done(scene, "crm_failcount -D -r beta -N n3 -n monitor -I 5s")
    assert failed(scene) == ["alpha", "alpha"]


def test_only_an_agent_may_say_that_its_resource_has_failed(scene: Scene):
    assert scene.call("crm_resource --fail -r gamma -N n1").code == 64
    os.environ["OCF_RESOURCE_INSTANCE"] = "gamma"
    assert [scene.call(f"crm_resource --fail {words}").code for words in ("-r alpha", "-r gamma -N n2")] == [64, 64]
    assert scene.is_untouched
    since_ms = scene.world.timeline.now
    scene.world.host("n1").agents.let_die("gamma")
    assert scene.call("crm_resource --fail -r gamma") == Answer()
    scene.world.run(500)
    assert starts(scene.world, "gamma", since_ms) == ["n1"]


def test_a_wait_that_takes_too_long_ends_as_in_pacemaker(scene: Scene):
    assert scene.outcome("slow; crm_resource -M -r alpha; crm_resource --wait --timeout 1ms").answer.code == 124


def test_a_start_by_hand_makes_no_second_copy(scene: Scene):
    refused = scene.outcome("crm_resource --force-start -r inner")
    assert (refused.answer.code, refused.files) == (107, {})
    assert "it is active on n3" in refused.answer.err
    called = scene.outcome("crm_resource --force-start -r told extra='a b'")
    assert called.answer == Answer("Operation force-start for told (ocf:test:Teller) returned 0 (ok)\n")
    assert {"OCF_RESKEY_word=template", "OCF_RESKEY_extra=a b"} < set(called.files["called"].splitlines())


@pytest.mark.gate
@pytest.mark.parametrize(("words", "operation"), [("--fence", "off"), ("--reboot", "reboot")])
def test_fencing_does_what_the_command_says(scene: Scene, words: str, operation: str):
    assert done(scene, "stonith_admin --last n3") == "Node n3 has never been fenced\n"
    done(scene, f"stonith_admin {words} n3")
    assert [(one.target, one.operation) for one in status_of(scene.world, HERE).fenced] == [("n3", operation)]
    assert done(scene, "stonith_admin --last n3").startswith("Node n3 last fenced at: ")


def test_a_node_that_was_just_rebooted_is_switched_off_by_its_device(scene: Scene):
    """The simulated device is no program of this machine, so the call shows as its error."""
    answer = scene.outcome("stonith_admin --reboot n3; stonith_admin --fence n3").answer
    assert (answer.code, answer.err) == (1, "stonith_admin: fencing: /usr/sbin/fence_sim: No such file or directory\n")


@pytest.mark.gate
def test_fencing_begins_after_its_delay(scene: Scene):
    began = time.monotonic()
    assert scene.call("stonith_admin --reboot n3 --delay 1") == Answer()
    assert time.monotonic() - began >= 1


def test_a_wait_for_quorum_ends_with_its_limit(scene: Scene):
    assert scene.outcome("alone; cman_tool wait -q -t 1").answer.code == 2


HABITS = {
    "corosync-quorumtool -s": "cluster quorum",
    "corosync-cfgtool -s": "cluster links",
    "corosync-cfgtool -n": "cluster links",
    "crm_mon -1": "status",
    "cibadmin -Q": "configure show xml",
    "crm_simulate -sL": "resource scores",
    "crm_resource -W -r beta": "resource locate beta",
    "stonith_admin --history '*'": "node fence-history",
    "crm_node -l": "node show",
    "crm_attribute -N n2 -n rack": "node attribute n2 show rack",
    "clustat": "status",
    "cman_tool status": "cluster quorum",
    "cman_tool nodes": "cluster status",
    "cl_status listnodes": "status",
}
"""The questions that people are used to, each with hashell's own."""
REFUSED_HABITS = {
    "corosync-quorumtool -e 1": "cluster quorum votes",
    "corosync-cfgtool -R": "configure",
    "crm_node -R n3": "cluster remove",
    "clustat -i 2": "mon",
    "cman_tool expected -e 1": "cluster quorum votes",
    "cman_tool leave remove": "cluster remove",
    "cman_tool kill -n n3": "node fence",
}


def test_what_people_type_is_answered_or_names_the_command_to_use(scene: Scene):
    for line, own in HABITS.items():
        assert scene.call(line).code == 0, line
        assert run_line(Session(SimClient(scene.world, HERE)), own).outcome is not None
    for line, own in REFUSED_HABITS.items():
        refused = scene.call(line)
        assert refused.code != 0
        assert f"hashell {own}" in refused.err
