"""What was changed by hand while it was unmanaged is found before the cluster acts on it."""

from __future__ import annotations

from datetime import UTC, datetime
from typing import Final

import pytest

from hashelld.core.events import Terminate
from hashelld.model.incident import DOUBLE
from tests.sim.machines.agents import Running
from tests.sim.options.trial import CHANGES, DATABASE, REST_MS, WATCHED, Trial, web
from tests.sim.scenarios.steps import say, status_of


pytestmark = pytest.mark.gate

STICKY: Final = f"{WATCHED} meta resource-stickiness=500"
ON: Final = "property maintenance-mode=true"
OFF: Final = "property maintenance-mode=false"


def moved(trial: Trial, *names: str) -> Trial:
    """Move resources from n2 to n3 by hand."""
    for name in names:
        trial.agents("n3").running[name] = trial.agents("n2").running.pop(name)
    trial.watch()
    return trial


def moved_in(unmanaging: str) -> Trial:
    trial = Trial(web(STICKY))
    trial.configure(unmanaging)
    return moved(trial, "web")


def assert_adopted(trial: Trial) -> None:
    assert (trial.places("web"), trial.changes("web")) == ("n3", "")
    assert DOUBLE not in {one.kind for one in status_of(trial.world, "n3").incidents}
    trial.watch()
    trial.world.run(2_000)
    assert {(call.operation, call.node) for call in trial.calls} == {("monitor", "n3")}


@pytest.mark.parametrize(
    ("on", "off"),
    [
        (ON, OFF),
        (web(f"{STICKY} maintenance=true"), web(STICKY)),
        ("rsc_defaults is-managed=false", "rsc_defaults is-managed=true"),
        ("node n2 attributes maintenance=true", "node n2"),
    ],
    ids=["cluster", "resource", "default", "node"],
)
def test_a_service_that_was_moved_by_hand_stays_there(on: str, off: str) -> None:
    trial = moved_in(on)
    trial.agents("n2").slow_ms["web", "monitor"] = 500
    trial.configure(off)
    assert_adopted(trial)


def test_a_date_ends_the_maintenance() -> None:
    trial = Trial(web(STICKY))
    wall_ms = trial.world.planning.views[-1].now_ms
    end = datetime.fromtimestamp(wall_ms // 1000 + 12, UTC).isoformat()
    trial.configure(f'rsc_defaults window: rule date lt "{end}" maintenance=true')
    moved(trial, "web").world.run(12_000)
    assert_adopted(trial)


@pytest.mark.parametrize("restarted", ["", "n1", "n1 n2"])
def test_the_next_dc_makes_up_for_the_probes(restarted: str) -> None:
    trial = moved_in(ON)
    trial.agents("n2").slow_ms["web", "monitor"] = 500
    trial.configure(OFF, 0)
    for name in restarted.split():
        trial.world.host(name).crash_daemon(200)
    if not restarted:
        trial.world.host("n1").power_cut()
    trial.world.run(12_000)
    assert_adopted(trial)


def test_a_copy_on_a_node_that_was_in_maintenance_is_found() -> None:
    trial = Trial(web(STICKY))
    trial.configure("node n3 attributes maintenance=true")
    trial.start_by_hand("web", "n3")
    trial.configure("node n3")
    assert trial.places("web") == "n2"


def test_a_node_does_not_leave_as_empty_with_what_was_moved_there() -> None:
    trial = moved_in(web(f"{STICKY} maintenance=true"))
    trial.world.daemon("n3").take(Terminate())
    trial.world.run(REST_MS)
    trial.configure(web(STICKY))
    assert trial.changes("web") == "stop n3, start n2"


def test_a_group_waits_for_its_slowest_probe_and_other_resources_do_not() -> None:
    group = f"primitive disk Dummy {STICKY}\n{web(STICKY)}group site disk web"
    trial = Trial(group)
    trial.configure(f"{group} meta maintenance=true")
    del moved(trial, "disk").agents("n2").running["web"]
    trial.slow("disk", "monitor", 3_000)
    trial.configure(f"{group}\nprimitive other Dummy", 2_000)
    assert trial.places("other")
    trial.world.run(2 * REST_MS)
    assert (trial.changes("disk"), trial.changes("web")) == ("", "start n3")


def test_a_switchover_by_hand_is_kept() -> None:
    trial = Trial(f"{DATABASE}\nclone dbs db meta promotable=true notify=true")
    trial.configure(ON)
    (old,) = trial.promoted()
    new = "n3" if old != "n3" else "n2"
    trial.agents(old).running["db"], trial.agents(new).running["db"] = Running.YES, Running.PROMOTED
    trial.watch()
    trial.configure(OFF)
    assert (trial.promoted(), trial.called(*CHANGES)) == ([new], [])


def test_the_probes_hide_neither_new_parameters_nor_old_failures() -> None:
    trial = Trial(web(STICKY))
    say(trial.world, "resource failcount web set n3 2")
    trial.configure(ON)
    trial.watch()
    trial.configure(f"{web(f'params state=/run/web {STICKY}')}{OFF}")
    assert trial.changes("web") == "stop n2, start n2"
    assert [one.count for one in trial.world.daemon("n3").node.machines.lrm.status().failures] == [2]
