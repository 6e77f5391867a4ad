"""When patience ends: the plans' half of the table in hashelld-safety(7), What a result means."""

from __future__ import annotations

import pytest

from hashell.compat.pacemaker.cluster import LiveCluster
from hashell.compat.pacemaker.run import answered
from hashell.errors import Failed
from hashell.run import run_line
from hashelld.core.events import Terminate
from hashelld.wire.client import SetTicket
from hashelld.wire.self_check import SECRET
from tests.sim.failures.sick import CLONE, FENCED, GROUP, WEB, Sick
from tests.sim.features.tickets.steps import TICKET, ask, grant
from tests.sim.machines.agents import Running
from tests.sim.machines.equipment import PROCESSES
from tests.sim.options.trial import CHANGES, DATABASE, WATCHDOG, WATCHED, web
from tests.sim.scenarios.steps import say, switch_off_all_but


pytestmark = pytest.mark.gate


# A hold.


@pytest.mark.parametrize("rc", [2, 5, 6])
@pytest.mark.parametrize(
    "lines", [("maintenance on", "maintenance off"), ("resource cleanup db",)], ids=["off", "cleanup"]
)
def test_a_primary_whose_probe_is_refused_is_replaced_only_when_it_dies(lines, rc):
    trial = Sick(DATABASE + CLONE).refuse("db", rc)
    trial.do(*lines)
    assert (trial.promoted(), trial.called(*CHANGES), trial.fenced()) == (["n2"], [], [])
    assert "no promoted instance" not in trial.critical()
    assert "not known whether" in trial.critical()
    trial.crash("db", "n2", 14_000)
    assert (len(trial.promoted()), trial.fenced()) == (1, FENCED)


@pytest.mark.parametrize("thing", [(SECRET, "pw"), (PROCESSES, "")])
def test_a_service_that_dies_while_its_agent_cannot_be_called_fails_over(thing):
    trial = Sick(GROUP)
    trial.agents("n2").equipment.take(*thing)
    trial.do()
    assert "it is not known whether g runs on n2" in trial.critical()
    assert not say(trial.world, "resource why web").explanation.running_on
    assert "blocked" in answered(LiveCluster(trial.session()), "crm_mon", ("-1",)).out
    assert any("node fence n2" in one.advice for one in trial.status().findings)
    trial.crash("web", "n2", 14_000)
    assert (trial.places("web"), trial.places("ip"), trial.fenced()) == ("n3", "n3", FENCED)


@pytest.mark.parametrize(("dying", "home", "fenced"), [("fs", "n3", FENCED), ("ip", "n2", [])])
def test_a_hold_ends_only_for_a_recovery_that_waits_for_it(dying, home, fenced):
    trial = Sick(GROUP).refuse()
    trial.do()
    trial.crash(dying, "n2", 14_000)
    assert (trial.places("ip"), trial.places("web"), trial.fenced()) == (home, home, fenced)


def test_a_hold_ends_if_a_later_member_of_the_group_can_only_run_elsewhere():
    trial = Sick(GROUP).refuse().fail("ip", "start")
    trial.do()
    trial.crash("ip", "n2", 16_000)
    assert (trial.places("ip"), trial.fenced()) == ("n3", FENCED)


@pytest.mark.parametrize("is_deleted", [False, True])
def test_a_service_that_was_removed_by_hand_is_given_up_without_a_fencing(is_deleted):
    trial = Sick(WEB).refuse(rc=5)
    trial.do("maintenance on")
    trial.crash("web", "n2")
    trial.do("maintenance off", "configure delete web --force" if is_deleted else "resource cleanup web n2")
    way_out = f"resource cleanup {'' if is_deleted else 'web '}n2 --force"
    assert not trial.places("web")
    assert any(way_out in one.advice for one in trial.status().findings)
    trial.do(way_out)
    assert (trial.places("web"), trial.fenced(), trial.critical()) == ("" if is_deleted else "n3", [], "")
    assert not any(trial.agents("n2").records.values())


@pytest.mark.parametrize("is_held", [True, False])
def test_a_forced_cleanup_does_not_give_up_a_service_whose_process_lives(is_held):
    trial = Sick(GROUP).refuse() if is_held else Sick(GROUP).fail("web", "stop")
    trial.do("" if is_held else "resource stop g")
    with pytest.raises(Failed, match="web does not count as stopped on n2"):
        trial.do("resource cleanup g n2 --force")
    assert (trial.places("web"), trial.fenced()) == ("n2", [])


def test_the_force_of_crmsh_gives_nothing_up():
    trial = Sick(GROUP).refuse("ip")
    trial.do()
    session = trial.session()
    session.options.force = session.options.is_crm = True
    run_line(session, "resource cleanup ip n2")
    trial.do()
    assert "it is not known whether g runs on n2" in trial.critical()


# A failed stop.


@pytest.mark.parametrize("nodes", [2, 3])
def test_a_new_resource_that_fails_its_probe_and_its_stop_everywhere_fences_nobody(nodes):
    trial = Sick(f"primitive other Dummy {WATCHED}", nodes=nodes)
    trial.fail("box", "probe stop", " ".join(trial.world.names)).agents("n1").slow_ms["box", "probe"] = 3_000
    trial.configure(f"primitive engine Dummy\nprimitive box Dummy {WATCHED}\ngroup app engine box", 12_000)
    assert "box is blocked" in trial.critical()
    trial.agents("n1").broken.clear()
    trial.do(rest_ms=20_000)
    assert (trial.fenced(), trial.changes("other")) == ([], "")


@pytest.mark.parametrize(
    ("text", "line", "fenced"),
    [
        (GROUP, "resource stop g", []),
        (GROUP, "resource stop web", []),
        (WEB, "configure delete web --force", []),
        (f"{WEB}clone c web", "node standby n2", []),
        (f"{WEB}clone c web meta clone-max=1", "node standby n2", FENCED),
        (GROUP, "node standby n2", FENCED),
        (WEB, "configure rename web shop --force", FENCED),
        (web("op stop on-fail=fence"), "resource stop web", FENCED),
        (web("op stop on-fail=block"), "node standby n2", []),
    ],
    ids=["group", "member", "deleted", "clone", "spare node", "move", "renamed", "fence", "block"],
)
def test_a_failed_stop_fences_if_something_can_then_start(text, line, fenced):
    trial = Sick(text).fail("web", "stop")
    trial.do(line)
    assert trial.fenced() == fenced
    assert ("web is blocked" in trial.critical()) is not bool(fenced)


def test_the_status_tells_that_a_failed_stop_is_being_answered_with_fencing():
    trial = Sick(WEB).fail("web", "stop")
    for node in trial.world.names:
        trial.agents(node).slow_ms["n2", "reboot"] = 15_000
    trial.do("node standby n2")
    assert "The cluster fences n2 for that" in trial.critical()


@pytest.mark.parametrize("gain", ["start", "recovery", "shutdown", "ticket", "second copy"])
def test_the_fencing_follows_as_soon_as_there_is_a_gain(gain):
    trial = Sick(f"{GROUP}rsc_ticket needs {TICKET}: fs").fail("web", "stop")
    grant(trial.world)
    trial.do("", "resource stop web")
    trial.agents("n2").slow_ms["web", "stop"] = 60_000
    trial.do(rest_ms=11_000)  # The stop is tried again, and hangs.
    assert not trial.fenced()
    if gain == "recovery":
        trial.crash("fs", "n2", 0)
    elif gain == "shutdown":
        trial.world.daemon("n2").take(Terminate())
    elif gain == "ticket":
        ask(trial.world, SetTicket(ticket=TICKET, is_granted=False))
    elif gain == "second copy":
        trial.start_by_hand("web", "n3")
    trial.do({"start": "resource start web --force", "second copy": "resource refresh web n3"}.get(gain, ""))
    assert trial.fenced() == FENCED


@pytest.mark.parametrize(
    ("pause", "go_on"), [("maintenance on", "maintenance off"), ("resource unmanage web", "resource manage web")]
)
def test_the_stop_is_tried_again_while_the_resource_is_managed(pause, go_on):
    trial = Sick(GROUP).fail("web", "stop")
    trial.do("resource stop g", pause, rest_ms=2_000)
    trial.agents("n2").broken.clear()
    trial.do()
    assert trial.places("web") == "n2"
    trial.do(go_on, "")
    assert (trial.agents("n2").active(), trial.fenced(), trial.critical()) == ([], [], "")


def test_a_restart_whose_stop_fails_ends_with_a_running_service():
    trial = Sick(GROUP).fail("web", "stop")
    with pytest.raises(Failed, match="g now runs on n3"):
        trial.do("resource restart g")
    assert trial.fenced() == FENCED


@pytest.mark.parametrize("below", ["group g fs\norder o Mandatory: g web", "clone c web\norder o Mandatory: fs c"])
def test_what_a_blocked_resource_needs_is_not_stopped_under_it(below):
    trial = Sick(f"{WEB}primitive fs Dummy\n{below}").fail("web", "stop")
    trial.do("resource stop fs")
    assert (trial.changes("fs"), trial.fenced()) == ("", [])


def test_nothing_is_shown_as_failed_after_a_repair_by_hand_and_a_cleanup():
    trial = Sick(DATABASE + CLONE).fail("db", "demote stop monitor")
    trial.do("resource stop dbs", "maintenance on", "resource start dbs")
    trial.agents("n2").broken.clear()
    trial.do("resource cleanup db", "maintenance off")
    assert (trial.promoted(), trial.fenced()) == (["n2"], [])
    assert not [one for one in trial.status().findings if one.label in ("FAILED", "BLOCKED")]


@pytest.mark.parametrize("is_running", [True, False])
def test_a_failed_start_is_over_when_a_probe_finds_the_service_running(is_running):
    trial = Sick("").fail("web", "start")
    trial.configure(web(f"op start on-fail=block {WATCHED}"))
    trial.do("maintenance on")
    if is_running:
        trial.start_by_hand("web", "n2")
    trial.do("resource cleanup web")
    incidents = trial.session().status().incidents
    assert [one.is_over for one in incidents if one.operation == "start"] == [is_running]


def test_a_failed_stop_does_not_expire():
    trial = Sick(web(f"meta failure-timeout=3s {WATCHED}")).fail("web", "stop")
    trial.do("node standby n1 n3")
    trial.crash("web", "n2", 10_000)
    assert (trial.called("start"), trial.fenced()) == ([], [])
    assert "n2 is not fenced, because no other node may run web" in trial.critical()
    trial.do("node online n3 --force")
    assert (trial.places("web"), trial.fenced()) == ("n3", FENCED)


def test_a_pair_does_not_take_turns_at_fencing_until_somebody_cleans_up():
    trial = Sick("primitive web Dummy\nlocation home web 9: n2", nodes=2)
    trial.do("resource stop web")
    trial.fail("web", "start stop", "n1 n2").world.boots_fenced = True
    trial.do("resource start web", rest_ms=40_000)
    assert trial.fenced() == FENCED
    assert "n1 is not fenced, because web has just failed on n2" in trial.critical()
    trial.agents("n2").broken.clear()
    trial.do("resource cleanup web n2", rest_ms=15_000)
    assert (trial.places("web"), trial.fenced()) == ("n2", [*FENCED, "reboot n1"])


@pytest.mark.parametrize(("line", "home"), [("", "n3"), ("node standby n1 n3", "n2")])
def test_a_fenced_node_that_is_back_early_gets_the_start_only_if_no_other_can(line, home):
    trial = Sick(web(f"meta resource-stickiness=500 {WATCHED}")).fail("web", "stop")
    trial.world.boots_fenced = True
    trial.crash("web", "n2")
    trial.do("resource stop web", "", line, "resource start web")
    assert (trial.places("web"), trial.fenced()) == (home, FENCED)


def test_a_node_without_quorum_is_reset_for_a_blocked_resource():
    trial = Sick(WEB, watchdog=WATCHDOG).fail("web", "stop")
    trial.do("resource stop web")
    switch_off_all_but(trial.world, "n2")
    trial.world.until(lambda: not trial.places("web"), 15_000, "n2 is reset")


def test_a_standby_that_cannot_stop_is_not_fenced_and_prevents_no_failover():
    trial = Sick(DATABASE + CLONE, nodes=5).fail("db", "stop", "n3")
    trial.crash("db", "n3")
    assert (trial.promoted(), trial.fenced()) == (["n2"], [])
    trial.world.host("n2").power_cut()
    trial.do("", "")
    assert (len(trial.promoted()), trial.fenced()) == (1, FENCED)


@pytest.mark.parametrize("has_standby", [True, False])
@pytest.mark.parametrize("hanging", ["notify", "demote"])
def test_the_first_timeout_of_a_failed_primary_counts_if_a_standby_can_take_over(hanging, has_standby):
    limits = " op notify timeout=6s op demote timeout=6s meta fence-hung-primary=true"
    trial = Sick(DATABASE + limits + CLONE + ("" if has_standby else "location only dbs rule -inf: #uname ne n2"))
    trial.world.checkers.excused.add("n2")  # Its stop has not failed yet.
    trial.agents("n2").slow_ms |= {("db", hanging): 60_000, ("db", "stop"): 60_000}
    trial.crash("db", "n2", 5_000)
    assert not trial.fenced()
    trial.do()
    assert (len(trial.promoted()), trial.fenced()) == ((1, FENCED) if has_standby else (0, []))


def test_a_second_node_that_cannot_fork_does_not_hide_the_gain():
    trial = Sick(WEB, nodes=5)
    for node in ("n2", "n4"):
        trial.agents(node).equipment.take(PROCESSES, "")
    trial.do("resource cleanup web")
    trial.crash("web", "n2", 25_000)
    assert (trial.places("web"), trial.fenced()) == ("n3", [*FENCED, "reboot n4"])


def test_one_crash_does_not_rule_out_the_only_node_that_is_left():
    trial = Sick(f"{WEB}location never web -inf: n1")
    trial.agents("n3").equipment.take(PROCESSES, "")
    trial.do("resource cleanup web")
    trial.agents("n2").slow_ms["web", "stop"] = 3_000
    trial.crash("web", "n2", 1_000)
    trial.configure("primitive other Dummy meta target-role=Stopped", 20_000)  # A new plan.
    assert trial.places("web") == "n2"


def test_a_copy_whose_probe_has_timed_out_does_not_make_the_others_second_copies():
    trial = Sick(web("op monitor interval=0 timeout=2s")).fail("web", "stop", "n1 n2 n3")
    trial.slow("web", "probe", 60_000)
    trial.do("maintenance on", "maintenance off", "")
    assert ("web is blocked" in trial.critical(), trial.fenced()) == (True, [])


def test_a_fenced_primary_that_is_back_early_starts_after_the_promotion_of_another():
    trial = Sick(DATABASE + CLONE).fail("db", "stop")
    trial.world.boots_fenced = True
    trial.crash("db", "n2")
    trial.configure("location away dbs -inf: n2", 8_000)
    trial.do("resource demote dbs")
    trial.watch()
    trial.configure(f"{DATABASE}{CLONE}location away dbs 0: n2")
    assert trial.called(*CHANGES)[0].operation == "promote"
    assert trial.places("db") == "n1 n2 n3"


def test_after_a_maintenance_the_probes_come_before_the_fencing():
    trial = Sick(WEB).fail("web", "stop", "n1 n2 n3")
    trial.do("resource stop web", "maintenance on", "resource start web", rest_ms=2_000)
    trial.fail("web", "probe", "n1 n2 n3").do("maintenance off --force")
    assert ("web is blocked" in trial.critical(), trial.fenced()) == (True, [])


def test_a_hold_ends_if_a_probe_finds_that_something_it_needs_has_died():
    trial = Sick(f"{WEB}primitive fs Dummy\ngroup g fs web").refuse()
    trial.do("maintenance on")
    trial.crash("fs", "n2")
    trial.do("maintenance off", rest_ms=14_000)
    assert (trial.places("fs"), trial.places("web"), trial.fenced()) == ("n3", "n3", FENCED)


def test_a_node_that_cannot_fork_keeps_nothing_down_after_a_power_failure():
    trial = Sick(WEB)
    for host in trial.world.hosts.values():
        host.reset()
    trial.agents("n2").equipment.take(PROCESSES, "")
    trial.do(rest_ms=30_000)
    assert (trial.places("web"), trial.fenced()) == ("n3", FENCED)


def test_a_new_id_of_a_held_resource_ends_no_hold_under_the_next_dc():
    trial = Sick(WEB).refuse()
    trial.do("", "configure rename web shop --force")
    dc = trial.world.dc()
    trial.world.host(dc).crash_daemon(restart_after_ms=50)
    trial.do(rest_ms=15_000)
    assert (trial.places("web"), trial.places("shop")) == ("n2", "")


def test_a_node_that_can_fork_again_is_a_gain_although_another_agent_is_still_unusable():
    other = f"primitive other Dummy params passwd=secret:other {WATCHED}\nlocation there other 9: n1"
    trial = Sick(f"primitive web Dummy {WATCHED}\nlocation home web 9: n2\n{other}", nodes=2).fail("web", "stop")
    equipment = trial.agents("n1").equipment
    equipment.take(PROCESSES, "")
    trial.do()
    trial.crash("web", "n2")
    assert not trial.fenced()
    equipment.give_all()
    equipment.take(SECRET, "other")
    trial.do(rest_ms=15_000)
    assert (trial.places("web"), trial.fenced()) == ("n1", FENCED)


def test_what_a_stuck_member_needs_starts_elsewhere_only_after_the_fencing():
    trial = Sick(f"{GROUP}location only web rule -inf: #uname ne n2").fail("web", "stop")
    trial.do("maintenance on")
    trial.crash("fs", "n2")
    trial.do("maintenance off", "resource ban fs n2")
    assert (trial.places("fs"), trial.places("web"), trial.fenced()) == ("n3", "", FENCED)


# A role that is not known.


def switched_by_hand() -> Sick:
    trial = Sick(DATABASE + CLONE)
    trial.do("maintenance on")
    trial.agents("n2").running["db"], trial.agents("n3").running["db"] = Running.YES, Running.PROMOTED
    return trial


def test_no_instance_is_promoted_beside_one_that_may_have_been_promoted_by_hand_and_refuses():
    trial = switched_by_hand()
    trial.agents("n3").refusing["db"] = 2
    trial.do("maintenance off", "")
    assert (trial.promoted(), trial.fenced()) == (["n2"], ["reboot n3"])


def test_no_instance_is_promoted_beside_one_that_fails_its_probe_and_its_stop():
    trial = switched_by_hand().fail("db", "probe stop", "n3")
    trial.do("maintenance off", "")
    assert (trial.promoted(), trial.fenced()) == (["n2"], ["reboot n3"])


def test_a_primary_that_was_promoted_by_hand_is_not_demoted_for_the_old_one_that_refuses():
    trial = switched_by_hand().refuse("db")
    trial.do("maintenance off", "")
    assert (trial.promoted(), trial.called("promote"), trial.fenced()) == (["n3"], [], FENCED)


def test_a_standby_that_has_refused_since_a_maintenance_prevents_no_failover():
    trial = Sick(DATABASE + CLONE)
    trial.do("maintenance on")
    trial.agents("n3").refusing["db"] = 2
    trial.do("maintenance off")
    trial.world.host("n2").power_cut()
    trial.do("", "")
    assert (trial.promoted(), trial.fenced()) == (["n1"], FENCED)


def test_a_node_that_was_fenced_takes_over_again_when_its_standby_has_lasted():
    trial = Sick(f"{DATABASE}{CLONE}rsc_defaults resource-stickiness=500", nodes=2)
    trial.fail("db", "demote stop", "n1 n2")
    trial.world.boots_fenced = True
    trial.crash("db", "n2", 15_000)
    assert (trial.promoted(), trial.fenced()) == (["n1"], FENCED)
    trial.crash("db", "n1", 40_000)
    assert trial.promoted() == ["n2"]


def test_a_planned_stop_and_a_cleanup_fence_no_standby_that_has_lost_a_file():
    trial = Sick(WEB)
    trial.agents("n3").equipment.take(SECRET, "pw")
    trial.do("resource stop web", "resource cleanup web", "resource start web", "", "resource cleanup web n3")
    assert (trial.places("web"), trial.fenced()) == ("n2", [])


def test_a_maintenance_ends_the_attempts_at_a_refused_stop():
    trial = Sick(WEB).refuse()
    trial.do()
    trial.crash("web", "n2", 1_500)
    assert trial.called("stop")
    trial.do("maintenance on", rest_ms=1_500)
    trial.watch()
    trial.do()
    assert (trial.called("stop"), trial.fenced()) == ([], [])
    trial.do("maintenance off")
    assert "not known whether" in trial.critical()  # Someone may have restarted it.
    trial.agents("n2").refusing.clear()
    trial.do()
    assert (trial.places("web"), trial.fenced()) == ("n2", [])


@pytest.mark.parametrize("is_repaired", [False, True])
def test_a_cleanup_does_not_turn_a_refused_promotion_into_a_held_primary(is_repaired):
    trial = Sick(DATABASE + CLONE)
    trial.do("node standby n1 n3", "resource demote dbs")
    trial.refuse("db").do("resource promote dbs", "")
    assert trial.called("promote")
    if is_repaired:
        trial.agents("n2").refusing.clear()
    trial.do("resource cleanup db", "node online n1", "")
    assert (trial.promoted(), trial.fenced()) == ((["n2"], []) if is_repaired else (["n1"], FENCED))
