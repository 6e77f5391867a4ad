"""An agent that could not be called says nothing: nothing is stopped, started twice or fenced for it."""

from __future__ import annotations

from typing import Final

import pytest

from hashell.errors import Failed
from hashelld.core.events import Terminate
from hashelld.wire.client import SetTicket
from hashelld.wire.self_check import AGENT, SECRET
from tests.sim.failures.lacking import BETWEEN, MIGRATING, SECRETIVE, WEB, WHILE_MS, Lacking
from tests.sim.features.tickets.steps import TICKET, ask, grant
from tests.sim.machines.agents import Running
from tests.sim.machines.equipment import PROCESSES
from tests.sim.options.trial import DATABASE, WATCHDOG, WATCHED, web
from tests.sim.scenarios.steps import switch_off_all_but


pytestmark = pytest.mark.gate

PROMOTABLE: Final = (
    DATABASE.replace(" op ", f" {SECRETIVE} op ", 1)
    + "\nclone dbs db meta promotable=true notify=true\nlocation first dbs role=Promoted 100: n2\nprimitive ip Dummy"
    + "\ncolocation with inf: ip dbs:Promoted\norder then Mandatory: dbs:promote ip:start"
)


@pytest.mark.parametrize("thing", [(SECRET, "pw"), (AGENT, "ocf:heartbeat:Dummy"), (PROCESSES, "")])
def test_a_service_stays_when_no_node_can_call_its_agent_and_is_monitored_again_afterwards(thing):
    trial = Lacking(WEB + BETWEEN).take("n1", "n2", "n3", thing=thing)
    trial.do()
    assert trial.is_untouched
    assert trial.told()[0].startswith("web is left as it is, unmonitored: n2 cannot call its agent (")
    trial.mend()
    assert trial.is_untouched
    trial.crash("web", "n2")
    assert trial.changes("web") == "stop n2, start n2"


@pytest.mark.parametrize("is_undone", [False, True])
def test_nothing_stops_for_a_restart_with_a_secret_that_the_node_lacks(is_undone):
    trial = Lacking(WEB + BETWEEN).take("n2", "n3", thing=(SECRET, "new"))
    trial.configure(WEB.replace(":pw", ":new"), WHILE_MS)
    assert trial.is_untouched
    assert trial.called("monitor")[-1].ended_ms > trial.world.timeline.now - 2_000
    assert trial.told()[0].startswith("web cannot start or restart on n2")
    if is_undone:
        trial.configure(WEB)
        assert not trial.told()
    trial.mend()
    assert trial.changes("web") == ("" if is_undone else "stop n2, start n2")


@pytest.mark.parametrize("text", [WEB + BETWEEN, PROMOTABLE], ids=["group", "promotable"])
@pytest.mark.parametrize("is_restarted", [False, True], ids=["refreshed", "restarted"])
def test_a_probe_that_never_ran_starts_no_second_copy(text, is_restarted):
    trial = Lacking(text)
    trial.do()
    trial.take("n2")
    if is_restarted:
        trial.restart_daemon("n2")
    else:
        trial.do("resource refresh")
    assert trial.told()
    trial.mend()
    assert trial.is_untouched


@pytest.mark.parametrize(
    "below", ["group g fs web", "group g fs\norder o Mandatory: g web", "clone c web\norder o Mandatory: fs c"]
)
def test_a_stop_that_never_ran_keeps_what_the_resource_needs_and_holds_up_nothing_else(below):
    others = "primitive fs Dummy\nprimitive other Dummy\nlocation a fs 9: n2\nlocation b other 9: n2\n"
    trial = Lacking(web(f"{SECRETIVE} op stop on-fail=ignore") + others + below).take("n2")
    trial.do("node standby n2")
    assert (trial.agents("n2").active(), trial.fenced()) == (["fs", "web"], [])
    assert trial.places("other")
    trial.mend()
    assert not trial.agents("n2").active()
    assert "n3" in trial.places("web")


def test_a_start_that_never_ran_needs_neither_a_stop_nor_a_cleanup():
    trial = Lacking(WEB)
    trial.do("resource stop web")
    trial.take("n1", "n2", "n3").do("resource start web")
    assert trial.is_untouched
    trial.mend()
    assert trial.places("web") == "n2"


def test_the_service_of_a_lost_node_skips_a_node_that_cannot_start_it():
    trial = Lacking(WEB).take("n2", "n3")
    trial.do()
    trial.world.host("n2").power_cut()
    trial.do()
    assert (trial.changes("web"), trial.fenced()) == ("start n1", ["reboot n2"])


@pytest.mark.parametrize(("thing", "meanwhile"), [((AGENT, "ocf:heartbeat:Dummy"), "n3"), ((PROCESSES, ""), "")])
def test_a_first_probe_counts_as_stopped_only_if_the_node_lacks_a_file(thing, meanwhile):
    trial = Lacking().take("n2", thing=thing)
    trial.configure(WEB)
    assert trial.places("web") == meanwhile
    trial.mend()
    assert trial.places("web") == "n2"


def test_no_instance_is_promoted_beside_one_that_cannot_be_demoted():
    trial = Lacking(PROMOTABLE)
    trial.do()
    trial.take("n2").configure("location first dbs role=Promoted 100: n3", WHILE_MS)
    assert (trial.promoted(), trial.places("ip")) == (["n2"], "n2")
    trial.mend()
    assert (trial.promoted(), trial.fenced()) == (["n3"], [])


def test_a_failover_promotes_the_instance_that_can_be_asked():
    trial = Lacking(PROMOTABLE + "\nlocation next dbs role=Promoted 50: n3")
    trial.do()
    trial.take("n3").world.host("n2").power_cut()
    trial.do()
    assert (trial.promoted(), trial.places("ip"), trial.fenced()) == (["n1"], "n1", ["reboot n2"])


@pytest.mark.parametrize("node", ["n2", "n3"])
def test_a_migration_goes_on_when_the_agent_is_back(node):
    trial = Lacking(web("meta allow-migrate=true op monitor interval=1h")).take(node, thing=(AGENT, "Dummy"))
    trial.configure("location second web 500: n3")
    trial.mend()
    assert trial.changes("web") == "migrate_to n2, migrate_from n3, stop n2"


@pytest.mark.parametrize(("lost", "lacking", "left"), [("n2", "n3", "n1"), ("n2", "n1", "n3"), ("n1", "n2", "n3")])
def test_a_node_that_has_lost_a_file_and_expects_no_migration_blocks_no_failover(lost, lacking, left):
    trial = Lacking(MIGRATING)
    trial.configure(f"location home web 900: {lost}")
    trial.take(lacking).world.host(lost).power_cut()
    trial.do()
    assert trial.places("web") == left


def _with_secret(name: str, text: str = WEB) -> str:
    return text.replace("secret:pw", f"secret:{name}").splitlines()[0]


@pytest.mark.parametrize("secret", ["pw", "new"])
def test_the_target_of_a_migration_that_lacks_a_file_blocks_the_failover(secret):
    trial = Lacking(MIGRATING)
    trial.agents("n2").slow_ms["web", "migrate_to"] = 5_000
    trial.configure("location second web 500: n3", 1_000)
    trial.take("n3", thing=(SECRET, secret))
    trial.configure(_with_secret(secret, MIGRATING), 100)
    trial.world.host("n2").power_cut()
    trial.do()
    assert not trial.called("start")
    assert any(text.startswith("web cannot be probed: n3") for text in trial.told())


@pytest.mark.parametrize("has_lacked", [False, True], ids=["always-equipped", "equipped-late"])
def test_the_target_of_a_migration_is_not_fenced_for_the_new_secret_of_another_resource(has_lacked):
    guest = "primitive vm Dummy meta allow-migrate=true\nlocation vm-home vm 100: n2\n"
    trial = Lacking(guest + MIGRATING)
    if has_lacked:
        trial.take("n3").configure("location try web 500: n3")
        trial.configure("location try web 0: n3")
        trial.mend()
    trial.take("n3", thing=(SECRET, "new"))
    trial.configure(_with_secret("new", MIGRATING))
    trial.agents("n2").slow_ms["vm", "migrate_to"] = 5_000
    trial.configure("location second vm 500: n3", 1_000)
    trial.world.host("n2").power_cut()
    trial.do()
    assert (trial.places("vm"), trial.fenced()) == ("n3", ["reboot n2"])
    assert trial.places("web")


@pytest.mark.parametrize("text", [WEB, MIGRATING], ids=["plain", "migrating"])
def test_a_node_that_has_not_got_a_new_secret_yet_neither_blocks_a_recovery_nor_is_fenced(text):
    trial = Lacking(text).take("n3", thing=(SECRET, "new"))
    trial.configure(_with_secret("new", text))
    trial.do("maintenance on")
    trial.crash("web", "n2")
    trial.do("maintenance off")
    assert (trial.places("web"), trial.fenced()) == ("n2", [])


def test_a_node_in_maintenance_gets_no_stop_in_place_of_its_probe():
    trial = Lacking(MIGRATING).take("n3")
    trial.do("node maintenance n3")
    trial.world.host("n2").power_cut()
    trial.do()
    assert trial.fenced() == ["reboot n2"]
    trial.assert_no_plans(WHILE_MS)


def test_no_node_is_fenced_for_a_start_that_a_node_in_maintenance_would_block():
    trial = Lacking(WEB).take("n3", thing=(PROCESSES, ""))
    trial.do("resource refresh web")
    trial.do("node maintenance n3")
    trial.agents("n2").broken.add(("web", "stop"))
    trial.crash("web", "n2")
    assert not trial.fenced()
    trial.agents("n3").equipment.give_all()
    trial.do()
    assert (trial.places("web"), trial.fenced()) == ("n1", ["reboot n2"])


@pytest.mark.parametrize(
    "linked",
    [
        "primitive app Dummy\nclone apps app\ncolocation c inf: g apps\norder o Mandatory: apps g",
        DATABASE + "\nclone dbs db meta promotable=true\ncolocation c inf: g dbs:Promoted",
    ],
    ids=["on-clone", "on-primary"],
)
def test_a_node_that_can_neither_probe_nor_stop_is_fenced_for_a_dead_group_while_it_holds_a_linked_resource(linked):
    trial = Lacking(WEB + BETWEEN + linked).take("n3", thing=(PROCESSES, ""))
    trial.do("maintenance on")
    for name in ("ip", "web", "fs"):
        trial.agents(trial.places(name)).running.pop(name)
    trial.do("maintenance off")
    trial.world.run(4 * WHILE_MS)
    assert trial.fenced() == ["reboot n3"]
    assert trial.places("ip")


BESIDE: Final = (
    f"primitive fs Dummy {SECRETIVE}\nprimitive app Dummy\ncolocation c inf: app fs\n"
    + web(WATCHED)
    + "group g fs web\n"
)
"""Only fs has a secret. web runs after it, and app merely with it."""


@pytest.mark.parametrize("dead", [["fs"], ["fs", "web"]], ids="+".join)
def test_a_stuck_partner_is_no_sign_that_a_resource_was_moved_to_its_node(dead):
    trial = Lacking(BESIDE + "location there app 500: n3\nprimitive last Dummy\norder o Mandatory: g last")
    trial.agents("n3").broken.add(("app", "stop"))
    trial.do("resource stop app")
    trial.take("n3").do("maintenance on")
    for name in dead:
        trial.agents("n2").running.pop(name)
    trial.do("maintenance off --force")
    trial.do()
    assert (trial.places("fs"), trial.places("web"), trial.fenced()) == ("n2", "n2", ["reboot n3"])


@pytest.mark.parametrize("dead", [["fs"], ["fs", "web"]], ids="+".join)
def test_a_partner_that_can_run_without_a_resource_lets_nothing_start_after_it(dead):
    trial = Lacking(BESIDE).take("n3")
    trial.do("maintenance on")
    for name in (*dead, "app"):
        trial.agents("n2").running.pop(name)
    trial.agents("n3").running["app"] = Running.YES
    trial.do("maintenance off --force")
    assert not [call for call in trial.called("start") if call.node == "n3"]
    trial.agents("n3").equipment.give_all()
    trial.do()
    trial.do()
    assert trial.places("fs") == trial.places("web") == trial.places("app") != ""


def test_nothing_starts_after_a_member_that_its_only_node_cannot_probe():
    trial = Lacking(WEB + BETWEEN).take("n3")
    for line in ("node standby n1", "node standby n2", "maintenance on", "maintenance off --force"):
        trial.do(line)
    assert [trial.places(name) for name in ("fs", "web", "ip")] == ["n3", "", ""]
    assert not trial.fenced()
    trial.do("node online n1")
    assert trial.places("ip") == "n1"


def test_a_resource_starts_when_the_wrong_name_of_its_secret_is_corrected():
    trial = Lacking(WEB).take("n1", "n2", "n3", thing=(SECRET, "typo"))
    trial.do("maintenance on")
    trial.crash("web", "n2")
    trial.configure(_with_secret("typo"))
    trial.do("maintenance off")
    trial.configure(_with_secret("pw"))
    trial.do()
    assert trial.places("web") == "n2"
    assert not trial.told()


def test_a_probe_for_a_migration_does_not_replace_the_one_after_a_maintenance():
    trial = Lacking(MIGRATING)
    trial.do("maintenance on")
    trial.crash("web", "n2")
    trial.start_by_hand("web", "n3")
    trial.take("n3").world.host("n2").power_cut()
    trial.do()
    trial.do("node fence n2 --confirm --yes")
    trial.do("maintenance off --force")
    assert not trial.called("start")
    assert trial.fenced()[-1] == "reboot n3"


def test_a_new_dc_needs_an_answer_to_a_probe_for_both_a_migration_and_a_maintenance():
    trial = Lacking(MIGRATING)
    trial.configure("location home web 900: n1")
    trial.do("maintenance on")
    trial.crash("web", "n1")
    trial.start_by_hand("web", "n3")
    trial.take("n3").agents("n1").slow_ms["web", "monitor"] = 15_000
    trial.configure("property maintenance-mode=false", 1_000)
    trial.world.host("n1").power_cut()
    trial.do()
    assert trial.places("web") == "n3"
    assert any(text.startswith("web cannot be probed: n3") for text in trial.told())


def test_a_daemon_ends_only_when_it_could_stop_its_service():
    trial = Lacking(WEB).take("n2")
    trial.world.daemon("n2").take(Terminate())
    trial.do()
    assert trial.is_untouched
    trial.mend()
    assert (trial.world.host("n2").daemon, trial.places("web"), trial.fenced()) == (None, "n3", [])


def test_without_quorum_the_stop_is_tried_again():
    trial = Lacking(WEB + BETWEEN).take("n2")
    switch_off_all_but(trial.world, "n2")
    trial.do()
    assert trial.agents("n2").active() == ["fs", "web"]
    trial.agents("n2").equipment.give_all()
    trial.do()
    assert not trial.agents("n2").active()


def test_without_quorum_the_watchdog_ends_what_cannot_be_stopped():
    trial = Lacking(WEB, watchdog=WATCHDOG).take("n2")
    switch_off_all_but(trial.world, "n2")
    trial.world.until(lambda: not trial.places("web"), 15_000, "n2 is reset")


def test_a_new_id_waits_for_the_stop_of_the_old_one():
    trial = Lacking(WEB).take("n2")
    trial.do("configure rename web shop --force")
    assert trial.is_untouched
    trial.mend()
    assert (trial.places("web"), trial.places("shop")) == ("", "n2")


@pytest.mark.parametrize("guarded", ["web", "fs"])
def test_a_node_is_fenced_if_it_cannot_stop_what_has_lost_its_ticket(guarded):
    trial = Lacking(f"{WEB}{BETWEEN}rsc_ticket needs {TICKET}: {guarded}")
    grant(trial.world)
    trial.do()
    ask(trial.take("n2").world, SetTicket(ticket=TICKET, is_granted=False))
    trial.do()
    assert (trial.places(guarded), trial.fenced()) == ("", ["reboot n2"])


def test_what_a_held_resource_needs_is_still_taken_over_from_a_lost_node():
    trial = Lacking(f"{WEB}primitive fs Dummy\nlocation far fs 9: n3\norder o Mandatory: fs web").take("n2")
    trial.do()
    trial.world.host("n3").power_cut()
    trial.do()
    assert (trial.changes("fs"), trial.changes("web")) == ("start n1", "")


def test_a_node_that_cannot_start_a_resource_does_not_prolong_its_maintenance():
    trial = Lacking(WEB).take("n3")
    trial.configure("location second web 500: n3")
    trial.do("maintenance on")
    trial.do("maintenance off --force")
    assert trial.is_untouched
    trial.crash("web", "n2")
    assert trial.places("web") == "n2"


@pytest.mark.parametrize(
    ("text", "line"),
    [
        (WEB + BETWEEN, "node standby n2"),
        (WEB + BETWEEN, "resource ban ip n2"),
        (PROMOTABLE, "node standby n2"),
        (f"{WEB}primitive fs Dummy\nprimitive ip Dummy\ngroup g fs web\ncolocation c inf: ip fs", "node standby n2"),
    ],
    ids=["group", "ban", "promotable", "beside"],
)
def test_what_could_only_move_with_a_held_resource_stays_too(text, line):
    trial = Lacking(text)
    trial.do()
    trial.take("n2").do()
    trial.do(line)
    assert trial.is_untouched
    trial.mend()
    assert trial.places("ip") in ("n1", "n3")


def test_a_move_names_the_held_resource_that_prevents_it():
    trial = Lacking(WEB + BETWEEN).take("n2")
    trial.do()
    with pytest.raises(Failed, match="web has to stay: n2 cannot call its agent"):
        trial.do("resource move g n3")


def test_what_waits_for_a_held_resource_can_still_be_stopped():
    trial = Lacking(WEB + BETWEEN).take("n2")
    for line in ("", "node standby n2", "resource stop ip"):
        trial.do(line)
    assert trial.agents("n2").active() == ["fs", "web"]


@pytest.mark.parametrize("is_new_usable", [True, False])
def test_after_a_cleanup_the_configured_secret_replaces_one_that_is_gone(is_new_usable):
    trial = Lacking(WEB).take("n2")
    if not is_new_usable:
        trial.take("n2", thing=(SECRET, "new"))
    trial.configure(WEB.replace(":pw", ":new"), WHILE_MS)
    trial.do("resource cleanup web")
    if not is_new_usable:
        assert trial.is_untouched
        trial.mend()
    assert (trial.changes("web"), trial.told()) == ("stop n2, start n2", [])


@pytest.mark.parametrize("lines", [["resource refresh"], ["maintenance on", "maintenance off"]], ids=lambda one: one[0])
def test_a_resource_that_cannot_restart_is_monitored_again_after_a_probe(lines):
    trial = Lacking(WEB).take("n2", thing=(SECRET, "new"))
    trial.configure(WEB.replace(":pw", ":new"), WHILE_MS)
    for line in lines:
        trial.do(line)
    assert trial.is_untouched
    assert trial.called("monitor")[-1].ended_ms > trial.world.timeline.now - 2_000
    trial.mend()
    assert trial.changes("web") == "stop n2, start n2"


def test_a_resource_that_cannot_restart_moves_soon_after_a_crash():
    trial = Lacking(WEB).take("n2", thing=(SECRET, "new"))
    trial.configure(WEB.replace(":pw", ":new"), WHILE_MS)
    trial.crash("web", "n2")
    assert trial.places("web") == "n3"


@pytest.mark.parametrize("text", [WEB + BETWEEN, f"{WEB}clone c web meta clone-max=1"], ids=["group", "clone"])
def test_a_standby_that_has_lost_a_file_blocks_no_failover_of_what_was_found_running(text):
    trial = Lacking(text)
    trial.do("maintenance on")
    trial.take("n3").do("maintenance off --force")
    assert trial.is_untouched
    trial.world.host("n2").power_cut()
    trial.do()
    assert trial.places("web") == "n1"
