"""A node has lost an agent or secret that it had: what that costs, and what the shell says beforehand."""

from __future__ import annotations

from typing import Final

import pytest

from hashell.errors import Refused
from hashell.outcomes import Planned
from hashell.run import run_line
from hashell.session.session import Session
from hashelld.cib.properties import properties
from hashelld.model.ids import NodeId
from hashelld.wire.self_check import AGENT, SECRET
from tests.sim.checks.witness import SimClient
from tests.sim.failures.lacking import WEB, Lacking
from tests.sim.machines.equipment import UNMOUNTED
from tests.sim.options.trial import WATCHED
from tests.sim.scenarios.steps import leave, say, shown_by


pytestmark = pytest.mark.gate

DUMMY: Final = (AGENT, "ocf:heartbeat:Dummy")
OTHER: Final = "primitive other Dummy\nlocation far other 100: n1\n"
TOLD_MS: Final = 1_000
"""All nodes know after this time what one of them lacks."""


def lacking_in(line: str, text: str = WEB, thing: tuple[str, str] = (SECRET, "pw"), node: str = "n3") -> Lacking:
    """A cluster in which a node loses something after this line. web runs on n2."""
    trial = Lacking(text)
    say(trial.world, line)
    trial.world.run(TOLD_MS)
    trial.take(node, thing=thing).world.run(TOLD_MS)
    return trial


# -- what it costs


def test_a_stop_a_cleanup_and_a_start_cost_no_fencing():
    trial = Lacking(WEB).take("n3")
    for line in ("resource stop web", "resource cleanup web", "resource start web"):
        trial.do(line)
    assert (trial.places("web"), trial.fenced()) == ("n2", [])


def test_nor_do_they_while_another_node_is_in_maintenance():
    trial = lacking_in("node maintenance n1")
    for line in ("resource stop web", "resource cleanup web", "resource start web"):
        trial.do(line)
    assert (trial.places("web"), trial.fenced()) == ("n2", [])


@pytest.mark.parametrize(
    ("begin", "end"),
    [
        ("maintenance on", "maintenance off"),
        ("resource unmanage web", "resource manage web"),
        ("node maintenance n2", "node ready n2"),
    ],
)
def test_a_cleanup_of_what_is_unmanaged_does_not_hide_a_move_by_hand(begin, end):
    trial = lacking_in(begin)
    trial.crash("web", "n2")
    trial.start_by_hand("web", "n3")
    trial.do("resource cleanup web")
    trial.do(f"{end} --force")
    assert (trial.places("web"), trial.fenced()) == ("n2", ["reboot n3"])


def test_a_standby_that_cannot_probe_what_was_stopped_in_maintenance_is_fenced_only_for_its_start():
    trial = lacking_in("maintenance on")
    trial.crash("web", "n2")
    trial.do("resource stop web")
    trial.do("maintenance off --force")
    assert trial.is_untouched
    trial.do("resource start web")
    assert (trial.places("web"), trial.fenced()) == ("n2", ["reboot n3"])


@pytest.mark.parametrize("thing", [(SECRET, "pw"), DUMMY])
def test_a_node_that_loses_the_file_of_what_was_moved_there_by_hand_is_fenced_before_a_start(thing):
    trial = lacking_in("maintenance on", thing=thing)
    trial.crash("web", "n2")
    trial.start_by_hand("web", "n3")
    trial.do("maintenance off --force")
    assert (trial.places("web"), trial.fenced()) == ("n2", ["reboot n3"])
    assert trial.called("start")[0].began_ms > trial.world.checkers.fencings[0][0]


def test_two_nodes_that_have_lost_the_file_are_fenced_for_a_dead_member_and_one_has_to_boot():
    trial = lacking_in("maintenance on", WEB + f"primitive fs Dummy {WATCHED}\ngroup g fs web")
    trial.take("n2").do("maintenance off --force")
    assert trial.is_untouched
    trial.crash("fs", "n2")
    trial.do()
    trial.do()
    assert (trial.places("web"), trial.fenced()) == ("", ["reboot n2", "reboot n3"])
    trial.world.host("n3").boot()
    trial.do()
    assert trial.places("web") == "n1"


@pytest.mark.parametrize("way_out", ["file", "cleanup", "departure"])
def test_the_doubt_about_what_a_user_has_stopped_can_be_ended_without_a_fencing(way_out):
    trial = lacking_in("maintenance on")
    trial.crash("web", "n2")
    trial.do("resource stop web")
    trial.do("maintenance off --force")
    if way_out == "file":
        trial.mend()
    elif way_out == "cleanup":
        trial.do("resource cleanup web")
    else:
        leave(trial.world, "n3")
    trial.do("resource start web")
    assert (trial.places("web"), trial.fenced()) == ("n2", [])


def test_a_file_that_is_back_within_seconds_costs_no_fencing():
    trial = lacking_in("maintenance on")
    trial.crash("web", "n2")
    say(trial.world, "maintenance off --force")
    trial.world.run(3_000)
    trial.agents("n3").equipment.give_all()
    trial.do()
    assert (trial.places("web"), trial.fenced()) == ("n2", [])


def test_a_file_that_has_left_with_its_disk_is_not_lost():
    trial = Lacking(WEB)
    trial.agents("n3").equipment.take(*DUMMY, UNMOUNTED)
    trial.do("maintenance on")
    trial.crash("web", "n2")
    trial.do("maintenance off")
    assert (trial.places("web"), trial.fenced()) == ("n2", [])


def test_a_copy_that_was_moved_by_hand_with_that_disk_is_found():
    trial = Lacking(WEB + "rsc_defaults resource-stickiness=1000")
    trial.agents("n3").equipment.take(*DUMMY, UNMOUNTED)
    trial.do("maintenance on")
    trial.crash("web", "n2")
    trial.agents("n3").equipment.give_all()
    trial.start_by_hand("web", "n3")
    trial.do("maintenance off")
    assert trial.places("web") == "n3"
    assert trial.is_untouched


# -- the end of a maintenance


@pytest.mark.parametrize(
    ("begin", "end"),
    [
        ("maintenance on", "maintenance off"),
        ("maintenance on", "maintenance off --yes"),
        ("maintenance on", "configure property maintenance-mode=false"),
        ("maintenance on", "undo --yes"),
        ("maintenance on web", "maintenance off web"),
        ("maintenance on g", "maintenance off g"),
        ("resource unmanage web", "resource manage web"),
        ("resource unmanage g", "resource meta g delete is-managed"),
        ("configure rsc_defaults is-managed=false", "configure rsc_defaults is-managed=true"),
        ("node maintenance n3", "node ready n3"),
        ("node maintenance n2", "node ready n2"),
    ],
)
def test_every_way_to_manage_it_again_needs_force(begin, end):
    trial = lacking_in(begin, WEB + "group g web")
    version = trial.world.promises.version
    with pytest.raises(Refused, match=r"(?s)n3 lacks the secret pw, which web needs.*cluster copy \S+/pw n3.*--force"):
        say(trial.world, end)
    assert trial.world.promises.version == version
    say(trial.world, f"{end} --force")
    assert trial.world.promises.version != version


@pytest.mark.parametrize("node", ["n2", "n3"], ids=["active", "standby"])
def test_a_lost_agent_needs_force_until_it_is_back(node):
    trial = lacking_in("maintenance on", thing=DUMMY, node=node)
    with pytest.raises(Refused, match=f"{node} lacks the agent ocf:heartbeat:Dummy, which web needs"):
        say(trial.world, "maintenance off")
    trial.mend()
    trial.do("maintenance off")
    assert trial.is_untouched


@pytest.mark.parametrize("line", ["resource refresh web", "resource param web set state=other --force"])
def test_other_work_in_the_maintenance_does_not_hide_the_loss(line):
    trial = lacking_in("maintenance on")
    trial.do(line)
    with pytest.raises(Refused, match="n3 lacks the secret pw"):
        say(trial.world, "maintenance off")


def test_a_procedure_is_not_kept_from_ending_its_maintenance():
    trial = lacking_in("maintenance on", node="n2")
    session = Session(SimClient(trial.world, NodeId("n1")))
    with session.in_procedure():
        run_line(session, "maintenance off")
    trial.do()
    assert not properties(shown_by(trial.world, "n1").cib).is_in_maintenance
    assert trial.is_untouched


def test_a_dry_run_warns():
    planned = say(lacking_in("maintenance on").world, "maintenance off --dry-run")
    assert isinstance(planned, Planned)
    assert any(one.startswith("n3 lacks the secret pw, which web needs. So n3 cannot tell") for one in planned.warnings)


@pytest.mark.parametrize("thing", [(SECRET, "pw"), DUMMY])
def test_a_node_that_never_had_the_file_needs_no_force(thing):
    trial = Lacking().take("n3", thing=thing)
    trial.configure(WEB)
    trial.do("maintenance on")
    trial.crash("web", "n2")
    trial.do("maintenance off")
    assert (trial.places("web"), trial.fenced()) == ("n2", [])


@pytest.mark.parametrize("node", ["n2", "n3"], ids=["active", "standby"])
def test_a_node_that_has_not_got_a_new_secret_yet_needs_no_force(node):
    trial = lacking_in("maintenance on", thing=(SECRET, "new"), node=node)
    trial.configure(WEB.replace(":pw", ":new"))
    trial.do("maintenance off")
    assert not trial.fenced()


@pytest.mark.parametrize(
    "location", ["no web resource-discovery=never -inf: n3", "only web resource-discovery=exclusive 100: n2"]
)
def test_a_node_that_is_not_probed_needs_no_force(location):
    trial = lacking_in(f"configure location {location}")
    trial.do("maintenance on")
    trial.crash("web", "n2")
    trial.do("maintenance off")
    assert (trial.places("web"), trial.fenced()) == ("n2", [])


def test_a_ban_alone_does_not_spare_the_probe():
    trial = lacking_in("maintenance on", WEB + "location no web -inf: n3")
    with pytest.raises(Refused, match="n3 lacks the secret pw"):
        say(trial.world, "maintenance off")


def test_a_loss_that_was_cleaned_up_before_the_maintenance_needs_no_force():
    trial = Lacking(WEB).take("n3")
    for line in ("resource cleanup web", "maintenance on", "maintenance off"):
        trial.do(line)
    assert trial.is_untouched


@pytest.mark.parametrize(
    ("begin", "end"),
    [
        ("maintenance on other", "maintenance off other"),
        ("node maintenance n1", "node ready n1"),
        ("maintenance on", "resource stop web"),
        ("resource stop other", "maintenance on"),
    ],
)
def test_a_change_that_does_not_manage_that_resource_again_needs_no_force(begin, end):
    trial = lacking_in(begin, WEB + OTHER)
    version = trial.world.promises.version
    say(trial.world, end)
    assert trial.world.promises.version != version
