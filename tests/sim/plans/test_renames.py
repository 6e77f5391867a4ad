"""A service gets a new id. It is never lost and never runs twice, and the status is true afterwards."""

from __future__ import annotations

import pytest

from hashell.outcomes import Message, Planned
from tests.sim.machines.agents import Running
from tests.sim.options.trial import CHANGES, DATABASE, FENCED_MS, REST_MS
from tests.sim.plans.renaming import Renaming, service
from tests.sim.scenarios.steps import leave, say


pytestmark = pytest.mark.gate


@pytest.mark.parametrize("node", ["n2", "n3"])
@pytest.mark.parametrize("change", [{}, {"rest": "fake=1"}, {"agent": "Delay"}], ids=["same", "parameter", "agent"])
def test_the_service_restarts(node: str, change: dict[str, str]) -> None:
    trial = Renaming()
    trial.rename(service("new", node, **change))
    assert trial.done() == "stop old, start new"
    trial.assert_runs(node)


def test_the_new_id_is_not_probed_on_the_old_node() -> None:
    trial = Renaming()
    trial.slow("old", "stop", 1_500)
    trial.rename(service("new", "n3") + "location blind new resource-discovery=never -inf: n2")
    assert trial.done() == "stop old, start new"


@pytest.mark.parametrize("event", ["commit", "dc", "lost"])
def test_something_happens_during_a_slow_stop(event: str) -> None:
    trial = Renaming()
    trial.slow("old", "stop", 4_000)
    trial.rename(service("new", "n3"), 500)
    if event == "commit":
        trial.configure("property batch-limit=9", 500)
        assert "new: cannot start: waits for the stop of old on n2, which may be the same service" in trial.blocked()
    else:
        trial.world.host("n1" if event == "dc" else "n2").power_cut()
    trial.world.run(2 * FENCED_MS)
    trial.assert_runs("n3")


def test_the_new_id_comes_while_the_old_one_stops() -> None:
    trial = Renaming()
    trial.slow("old", "stop", 2_000)
    trial.change("at-old old", "", 300)
    trial.configure(service("new", "n2"))
    assert trial.done() == "stop old, start new"
    trial.assert_runs("n2")


def test_the_old_id_is_deleted_after_the_new_one_has_found_the_service() -> None:
    trial = Renaming()
    trial.configure(service("new", "n2"))
    trial.change("at-old old", "")
    assert trial.done() == "stop old, start new"
    trial.assert_runs("n2")


def test_another_service_gets_the_old_id() -> None:
    trial = Renaming()
    trial.configure(service("new", "n2") + service("old", of="other"))
    assert (trial.places("ip"), trial.places("other"), trial.changes("new")) == ("n2", "n2", "start n2")


def test_two_services_exchange_their_ids() -> None:
    trial = Renaming(more=service("new", "n2", of="other"))
    trial.slow("old", "stop", 2_000)
    trial.configure(service("new") + service("old", of="other"))
    assert (trial.places("ip"), trial.places("other")) == ("n2", "n2")


@pytest.mark.parametrize(
    ("renamed", "expected"),
    [
        ("a", "stop c, stop b, stop a, start a2, start b, start c"),
        ("b", "stop c, stop b, start b2, start c"),
        ("c", "stop c, start c2"),
        ("a c", "stop c, stop b, stop a, start a2, start b, start c2"),
        ("a b c", "stop c, stop b, stop a, start a2, start b2, start c2"),
    ],
)
def test_a_group_keeps_its_order(renamed: str, expected: str) -> None:
    trial = Renaming("".join(service(name, of=name) for name in "abc") + "group g a b c\nlocation at g 100: n2")
    names = [f"{name}2" if name in renamed else name for name in "abc"]
    trial.change(renamed, "".join(service(name, of=name[0]) for name in names) + f"group g {' '.join(names)}")
    assert trial.done() == expected
    assert [trial.places(name) for name in "abc"] == ["n2"] * 3


def test_a_promotable_clone_is_demoted_after_what_needs_it_has_stopped() -> None:
    def database(name: str) -> str:
        primitive = DATABASE.replace(
            "db ocf:heartbeat:Stateful", f"{name} ocf:heartbeat:Stateful params sim_service=db"
        )
        return f"{primitive}\nclone dbs {name} meta promotable=true\n"

    needs = "primitive app Dummy\ncolocation with inf: app dbs:Promoted\norder after dbs:promote app:start"
    trial = Renaming(database("db") + needs)
    trial.world.cloned.add("pg")
    trial.change("db", database("pg"), 2 * REST_MS)
    (stop,) = (call for call in trial.called("stop") if call.resource == "app")
    assert all(stop.ended_ms <= call.began_ms for call in trial.called(*CHANGES) if call.resource == "db")
    assert (trial.places("db"), trial.promoted()) == ("n1 n2 n3", [trial.places("app")])


@pytest.mark.parametrize("meta", ["", "meta globally-unique=true"])
def test_a_primitive_moves_into_a_clone_and_out_of_it(meta: str) -> None:
    trial = Renaming(service("old", of="all"))
    trial.world.cloned.update(("new", "all"))
    trial.change("old", service("new", of="all") + f"clone copies new {meta}")
    assert trial.places("all") == "n1 n2 n3"
    trial.change("copies new", service("old", "n3", of="all"))
    assert (trial.places("all"), trial.shown()) == ("n3", {"old": "n3"})


def test_after_a_failed_stop_the_node_is_fenced_first() -> None:
    trial = Renaming()
    trial.agents("n2").broken.add(("old", "stop"))
    trial.rename(service("new", "n3"), FENCED_MS)
    assert trial.fenced() == ["reboot n2"]
    trial.assert_runs("n3")


def test_a_stop_that_has_failed_without_fencing_holds_back_only_what_is_alike() -> None:
    trial = Renaming(more="property stonith-enabled=false")
    trial.agents("n2").broken.add(("old", "stop"))
    trial.rename(service("new", "n3", rest="fake=1") + service("web", "n3", of="web", agent="Delay"))
    assert (trial.changes("new"), trial.places("web")) == ("", "n3")
    assert "stop it by hand, and run resource cleanup" in trial.blocked()
    trial.agents("n2").running["ip"] = Running.NO
    say(trial.world, "resource cleanup")
    trial.world.run(REST_MS)
    trial.assert_runs("n3")


@pytest.mark.parametrize(
    ("begin", "end"), [("maintenance on", "maintenance off"), ("node maintenance n2", "node ready n2")]
)
def test_in_maintenance_the_service_restarts_when_that_ends(begin: str, end: str) -> None:
    trial = Renaming(more="primitive app Dummy\nlocation far app 100: n3\norder after old app")
    say(trial.world, begin)
    trial.rename(service("new", "n2") + "order after new app")
    assert (trial.done(), trial.places("ip")) == ("", "n2")
    say(trial.world, end)
    trial.world.run(REST_MS)
    assert trial.done() == "stop app, stop old, start new, start app"
    trial.assert_runs("n2")


def test_a_daemon_can_end_in_maintenance_although_a_probe_is_held_back() -> None:
    trial = Renaming()
    say(trial.world, "maintenance on")
    trial.rename()
    leave(trial.world, "n2", 5_000)
    assert trial.places("ip") == "n2"


def test_if_deleted_resources_are_not_stopped_the_new_id_takes_the_service_over() -> None:
    trial = Renaming(more="property stop-orphan-resources=false")
    trial.rename()
    assert (trial.done(), trial.shown()["new"]) == ("", "n2")
    trial.configure("property stop-orphan-resources=true")
    trial.assert_runs("n2")


def test_if_deleted_resources_are_not_stopped_no_second_copy_starts() -> None:
    """The agent keeps its state by id, so the probe finds nothing."""
    same = "primitive {0} Dummy params fake=1\norder after {0} app\n"
    trial = Renaming(same.format("old") + "primitive app Dummy\nproperty stop-orphan-resources=false")
    trial.change("old", same.format("new") + "primitive other Dummy params fake=2")
    assert trial.done() == "start other"
    assert "new: cannot start: waits for the stop of old" in trial.blocked()


def test_while_nothing_may_start_the_service_goes_on_under_its_old_id() -> None:
    trial = Renaming()
    trial.world.host("n3").crash_daemon(2_500)
    trial.world.run(800)
    trial.rename(rest_ms=1_000)
    assert (trial.done(), trial.places("ip")) == ("", "n2")
    trial.world.run(FENCED_MS)
    assert trial.done() == "stop old, start new"


def test_the_preview_and_the_command_say_whether_it_restarts() -> None:
    trial = Renaming()
    told = "old becomes new, and the service restarts: old stops before new starts"
    preview = say(trial.world, "configure rename old new --force --dry-run")
    assert isinstance(preview, Planned)
    assert [(one.verb, one.resource) for one in preview.changes] == [("stop", "old"), ("start", "new")]
    assert told in preview.warnings
    say(trial.world, "maintenance on")
    done = say(trial.world, "configure rename old new --force")
    assert isinstance(done, Message)
    assert "old becomes new, and does not restart now: the cluster does not stop old" in done.warnings
