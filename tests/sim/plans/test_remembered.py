"""What runs is shown, and is stopped as it was started, whatever happens to its configuration or its daemon."""

from __future__ import annotations

import pytest

from tests.sim.machines.agents import Running
from tests.sim.options.trial import DATABASE, FENCED_MS, REST_MS, WATCHED
from tests.sim.plans.renaming import Renaming, service
from tests.sim.scenarios.steps import say


pytestmark = pytest.mark.gate

PAIR = service("fs", "n2", of="fs") + service("db", of="db")
GROUP = PAIR + "group g fs db\n"
DISTURBANCES = pytest.mark.parametrize("disturbance", ["refresh", "restart"])


def disturb(trial: Renaming, disturbance: str) -> None:
    """Take the history of n2 away."""
    if disturbance == "refresh":
        say(trial.world, "resource refresh")
    else:
        trial.world.host("n2").crash_daemon(200)
    trial.world.run(REST_MS)


def run(trial: Renaming, line: str) -> None:
    say(trial.world, line)
    trial.world.run(REST_MS)


@pytest.mark.parametrize(("deleted", "new"), [("at-old old", "new"), ("", "old")], ids=["rename", "edit"])
def test_a_stop_gets_the_time_that_it_had(deleted: str, new: str) -> None:
    trial = Renaming(service("old", "n2", rest="op stop timeout=100s"))
    trial.slow("old", "stop", 25_000)
    trial.change(deleted, service(new, "n2", agent="Delay"), 28_000)
    assert (trial.fenced(), trial.done()) == ([], f"stop old, start {new}")


def test_options_of_the_stop_that_were_set_after_the_start_outlast_a_deletion() -> None:
    trial = Renaming()
    trial.configure(service("old", rest="op stop timeout=90s on-fail=block"), 500)
    trial.agents("n2").broken.add(("old", "stop"))
    trial.change("at-old old", "")
    assert (trial.fenced(), [call.timeout_ms for call in trial.called("stop")]) == ([], [90_000])


@pytest.mark.parametrize("commits", [["g at-fs fs db"], ["g", "at-fs fs db"], ["g db", "at-fs fs"]], ids=", ".join)
@pytest.mark.parametrize("link", ["group g fs db", "order g fs db"])
def test_deleted_resources_stop_in_their_order(link: str, commits: list[str]) -> None:
    trial = Renaming(f"{PAIR}{link}\nrsc_defaults resource-stickiness=1")
    trial.slow("db", "stop", 2_000)
    for deleted in commits:
        trial.change(deleted, "", 300)
    trial.world.run(REST_MS)
    assert trial.done() == "stop db, stop fs"


def test_what_a_deleted_resource_needs_goes_on_while_it_cannot_stop() -> None:
    trial = Renaming(GROUP + "property stonith-enabled=false")
    trial.agents("n2").broken.add(("db", "stop"))
    trial.change("g at-fs fs db", "")
    assert trial.places("fs") == "n2"
    assert "fs: cannot stop: waits for the stop of db on n2" in trial.blocked()
    trial.agents("n2").running["db"] = Running.NO
    run(trial, "resource cleanup")
    assert trial.done() == "stop db, stop fs"


@DISTURBANCES
@pytest.mark.parametrize("mode", [("maintenance on", "maintenance off"), ("resource unmanage g", "resource manage g")])
def test_the_old_copy_of_an_edited_resource_is_stopped(mode: tuple[str, str], disturbance: str) -> None:
    trial = Renaming(service("old", "n2", rest=WATCHED) + "group g old")
    say(trial.world, mode[0])
    trial.configure(service("old", of="other", rest=WATCHED))
    disturb(trial, disturbance)
    assert trial.shown() == {"old": "n2"}
    run(trial, mode[1])
    assert (trial.places("ip"), trial.places("other")) == ("", "n2")


def test_an_edit_that_was_also_made_by_hand_restarts_nothing() -> None:
    trial = Renaming()
    say(trial.world, "maintenance on")
    trial.configure(service("old", of="other"))
    trial.agents("n2").running |= {"ip": Running.NO, "other": Running.YES}
    disturb(trial, "refresh")
    run(trial, "maintenance off")
    assert (trial.done(), trial.shown()) == ("", {"old": "n2"})


@DISTURBANCES
def test_a_rename_in_maintenance_leaves_no_copy_behind(disturbance: str) -> None:
    trial = Renaming("primitive old Dummy\nlocation at-old old 100: n2")
    say(trial.world, "maintenance on")
    trial.rename("primitive new Dummy\nlocation at-new new 100: n3")
    disturb(trial, disturbance)
    assert trial.shown() == {"old": "n2"}
    run(trial, "maintenance off")
    assert (trial.done(), trial.shown()) == ("stop old, start new", {"new": "n3"})


def test_the_daemon_restarts_while_the_stop_of_an_old_id_waits_for_another() -> None:
    trial = Renaming(GROUP)
    trial.slow("db", "stop", 2_000)
    trial.slow("db", "monitor", 600)
    trial.change("at-fs fs", service("disk", "n2", of="disk") + service("db", of="db") + "group g disk db", 500)
    trial.world.host("n2").crash_daemon(200)
    trial.world.run(210)
    trial.agents("n2").running["db"] = Running.YES
    trial.world.run(FENCED_MS)
    assert trial.done() == "stop db, stop db, stop fs, start disk, start db"


def test_a_node_without_quorum_stops_in_order_what_its_last_daemon_ran() -> None:
    trial = Renaming(GROUP + "property stop-orphan-resources=false")
    trial.slow("db", "stop", 2_000)
    trial.change("g at-fs fs db", "")
    trial.world.host("n1").power_cut()
    trial.world.host("n3").power_cut()
    trial.world.host("n2").crash_daemon(200)
    trial.world.run(20_000)
    assert trial.done() == "stop db, stop fs"


def test_a_deleted_promoted_instance_is_demoted_after_a_restart() -> None:
    clone = "clone dbs db meta promotable=true clone-max=1\nlocation at dbs 100: n2"
    trial = Renaming(f"{DATABASE} op demote timeout=70s\n{clone}")
    say(trial.world, "maintenance on")
    trial.change("at dbs db", "")
    disturb(trial, "restart")
    run(trial, "maintenance off")
    assert (trial.done(), trial.called("demote")[0].timeout_ms) == ("demote db, stop db", 70_000)


def test_numbered_instances_stop_when_their_clone_becomes_anonymous() -> None:
    trial = Renaming("primitive web Dummy\nclone webs web meta globally-unique=true")
    trial.configure("primitive web Dummy\nclone webs web")
    disturb(trial, "restart")
    assert [trial.agents(node).active() for node in trial.world.names] == [["web"]] * 3


def test_what_a_node_has_started_is_probed_although_discovery_is_off() -> None:
    trial = Renaming()
    trial.configure("location blind old resource-discovery=never 0: n2")
    disturb(trial, "restart")
    assert (trial.done(), trial.shown()) == ("", {"old": "n2"})


def test_a_deleted_resource_that_was_stopped_by_hand_is_not_probed_without_its_parameters() -> None:
    trial = Renaming()
    say(trial.world, "maintenance on")
    trial.change("at-old old", "")
    trial.agents("n2").running["ip"] = Running.NO
    disturb(trial, "restart")
    run(trial, "maintenance off")
    assert ([call.operation for call in trial.calls], trial.shown()) == (["probe"], {})


def test_an_old_id_goes_on_beneath_a_resource_that_cannot_stop() -> None:
    trial = Renaming(GROUP + "property stonith-enabled=false")
    trial.agents("n2").broken.add(("db", "stop"))
    trial.change("at-fs fs", service("disk", "n2", of="fs") + service("db", of="db") + "group g disk db")
    assert trial.done() == "stop db"
