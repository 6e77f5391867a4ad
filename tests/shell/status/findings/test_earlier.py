"""What the cluster has repaired keeps its name, time and cause; repeated crashes and failed starts stay known."""

from __future__ import annotations

import cProfile
import re
from itertools import chain

import pytest
from msgspec.structs import replace

from hashell.errors import Refused
from hashell.outcomes import Checked, CheckState, Finding, Planned, Readiness, StatusReport
from hashell.run import run_line
from hashell.session.session import Session
from hashell.status.overview import report
from hashell.views.findings import render_findings
from hashell.views.render import render
from hashell.views.theme import Theme
from hashell.views.times import local_time
from hashell.web import actions
from hashell.web.pages.routes import page
from hashelld.agents.shims import LOG_PREFIX
from hashelld.model.ids import NodeId
from hashelld.model.incident import DONE, FAILURE, FENCED, FENCING, LOST, MOVED, OUTAGE, RESTARTED, Incident
from hashelld.wire.client import GetHistory, GetStatus
from hashelld.wire.log import Author
from tests.shell.memory import NOON_MS, WEB, Shell, TestAgents, TestPrograms
from tests.shell.patience import Hasty
from tests.shell.status.findings.situations import DUMMY, Scene
from tests.sim.checks.witness import runs_on
from tests.sim.options.trial import WATCHDOG
from tests.sim.scenarios.steps import leave, other, settled, status_of
from tests.web.pages.scene import ADMIN


gate = pytest.mark.gate
MINUTE_MS = 60_000
N1, N2, N3 = map(NodeId, ("node1", "node2", "node3"))
BUSY, TYPO, MEMORY = "target is busy", "unknown directive servr", "out of memory in worker"
MEND = "resource param alpha set fake good"


def found(session: Session, label: str) -> list[Finding]:
    return [one for one in report(session).findings if one.label == label]


def lines(session: Session, label: str) -> list[str]:
    return render_findings(found(session, label), Theme(width=80, has_unicode=True))


def told(session: Session, label: str) -> str:
    return " ".join(" ".join(lines(session, label)).split())


# Recorded incidents.


def with_incidents(*incidents: Incident, more: str = "") -> Session:
    shell = Shell(WEB + more)
    shell.client.incidents = incidents = tuple(sorted(incidents, key=lambda one: one.at_ms))
    shell.client.status = replace(shell.client.status, incidents=incidents[-100:], wall_ms=NOON_MS)
    return shell.session


def incident(kind: str, ago_s: int, for_s: int = 1, node: NodeId = N2, **fields) -> Incident:
    at_ms = NOON_MS - ago_s * 1000
    name = f"{kind}.{node}.{fields.get('resource')}.{fields.get('interval_ms')}.{at_ms}"
    return Incident(id=name, kind=kind, at_ms=at_ms, ended_ms=at_ms + for_s * 1000, node=node, **fields)


def failure(ago_s: int, resource: str = "web", operation: str = "monitor", **fields) -> Incident:
    interval_ms = 10_000 if operation == "monitor" else 0
    usual = {"interval_ms": interval_ms, "outcome": RESTARTED, "status": "complete", "rc": 1}
    usual["is_tracked"] = True
    return incident(FAILURE, ago_s, resource=resource, operation=operation, **usual | {"reason": MEMORY} | fields)


def fencing(ago_s: int, reason: str = "node2 is lost") -> Incident:
    return incident(FENCING, ago_s, operation="reboot", outcome=DONE, reason=reason)


def at(ago_s: int) -> str:
    return f"at {local_time(NOON_MS - ago_s * 1000, '%H:%M')}"


LOSS = (incident(LOST, 300, 120, outcome=FENCED), fencing(290), incident(OUTAGE, 300, 15, resource="web"))
STUCK = failure(300, "web", "stop", for_s=20, outcome=FENCED, reason=BUSY)
FOR_STOP = "stop of web failed there"
TOLD = {
    "fenced for a stop": (
        (STUCK, fencing(299, FOR_STOP), incident(LOST, 298, 90, outcome=FENCED)),
        f"node2 was fenced {at(299)}: web did not stop ({BUSY})",
    ),
    "fenced for the stop of an instance, after another one was blocked": (
        (replace(STUCK, id="q", resource="queue"), replace(STUCK, resource="web:1"), fencing(299, FOR_STOP)),
        f"node2 was fenced {at(299)}: web did not stop ({BUSY}); and 1 more incident",
    ),
    "fenced for a monitor": (
        (failure(300, for_s=20, outcome=FENCED), fencing(299, "monitor of web failed there")),
        f"node2 was fenced {at(299)}: web crashed ({MEMORY})",
    ),
    "lost after a stop, without a recorded reason": (
        (STUCK, incident(LOST, 295, 120, outcome=FENCED)),
        f"node2 was lost {at(295)}, was fenced and came back after 2 min; and 1 more incident",
    ),
    "lost after a stop, and fenced at once": (
        (STUCK, incident(LOST, 295, 120, outcome=FENCED), fencing(294)),
        f"node2 was lost {at(295)}, was fenced and came back after 2 min; and 1 more incident",
    ),
    "lost and fenced": (LOSS, f"node2 was lost {at(300)}, was fenced and came back after 2 min"),
    "lost long after a stop had failed": (
        (*LOSS, failure(3_000, "web", "stop", for_s=2_720, outcome=FENCED)),
        f"node2 was lost {at(300)}, was fenced and came back after 2 min; and 1 more incident",
    ),
    "lost while a resource was failing": (
        (*LOSS, failure(305, for_s=20, outcome=FENCED)),
        f"node2 was lost {at(300)}, was fenced and came back after 2 min; and 1 more incident",
    ),
    "lost": ((incident(LOST, 300, 120),), f"node2 was lost {at(300)}, was not fenced and came back after 2 min"),
    "fenced on request": ((fencing(300, "requested"),), f"node2 was fenced {at(300)} (requested)"),
    "crashed": ((failure(300), incident(OUTAGE, 305, 6, resource="web")), f"web crashed on node2 {at(300)} ({MEMORY})"),
    "moved": (
        (failure(301), failure(300, "web", "start", outcome=MOVED, to=N3, reason=TYPO)),
        f"web did not start on node2 {at(300)}, and moved to node3 ({TYPO}); and 1 more incident",
    ),
    "down": (
        (incident(OUTAGE, 600, 240, resource="web", reason="there was no DC"),),
        f"web was down for 4 min {at(600)} (there was no DC)",
    ),
    "a long outage is graver than a fencing": (
        (*LOSS, failure(9_000, for_s=7_200), incident(OUTAGE, 9_000, 7_200, resource="web")),
        f"web crashed on node2 {at(9_000)}, and was down for 2 h ({MEMORY}); and 1 more incident",
    ),
    "many crashes do not displace a fencing": (
        (*LOSS, *(failure(ago_s, "queue") for ago_s in range(10, 250, 2))),
        f"node2 was lost {at(300)}, was fenced and came back after 2 min; and 120 more incidents",
    ),
}


@pytest.mark.parametrize(("incidents", "text"), TOLD.values(), ids=TOLD)
def test_the_gravest_incident_is_named_and_the_rest_is_counted(incidents: tuple[Incident, ...], text: str) -> None:
    session = with_incidents(*incidents)
    assert [one.text for one in found(session, "EARLIER")] == [text]
    assert told(session, "EARLIER") == f"EARLIER {text}. See history events --since 24h, then → acknowledge"


def calls_for(count: int) -> int:
    """The calls of Python functions that a status takes after so many crashes and losses, during one long outage."""
    each = [(failure(ago_s), incident(OUTAGE, ago_s, resource="web")) for ago_s in range(100, 100 * count + 1, 100)]
    each += [(incident(LOST, ago_s, 5), fencing(ago_s)) for ago_s in range(50, 100 * count, 100)]
    session = with_incidents(incident(OUTAGE, 80_000, 79_990, resource="queue"), *chain(*each))
    assert found(session, "EARLIER")
    with cProfile.Profile(builtins=False) as profile:
        report(session)
    return sum(one.callcount for one in profile.getstats())


def test_three_times_as_many_incidents_take_at_most_three_times_the_work() -> None:
    assert calls_for(300) < 3 * calls_for(100)


OF_NAME = {
    "web": f"node2 was lost {at(300)}, was fenced and came back after 2 min; and 1 more incident",
    "queue": f"queue crashed on node3 {at(302)} ({MEMORY})",
    "cache": f"queue crashed on node3 {at(302)} ({MEMORY})",
    "db": f"db was down for 2.0 s {at(900)} (it needs web)",
    "idle": "",
    "node1": f"web crashed on node1 {at(900)} ({MEMORY})",
    "node2": f"node2 was lost {at(300)}, was fenced and came back after 2 min",
    "queue db": f"db was down for 2.0 s {at(900)} (it needs web); and 1 more incident",
}


@pytest.mark.parametrize("names", OF_NAME)
def test_the_status_of_a_name_tells_its_own_incidents(names: str) -> None:
    session = with_incidents(
        *LOSS,
        failure(302, "queue", for_s=5, node=N3),
        failure(900, node=N1),
        incident(OUTAGE, 900, 2, N3, resource="db", reason="it needs web"),
        more="primitive db ocf:test:Dummy\nprimitive idle ocf:test:Dummy\n",
    )
    shown = run_line(session, f"status {names}").outcome
    assert isinstance(shown, StatusReport)
    assert "".join(one.text for one in shown.findings if one.label == "EARLIER") == OF_NAME[names]


def test_a_long_cause_keeps_its_beginning_and_its_end_in_three_lines() -> None:
    cause = f"cannot unmount {'the volume of the shop, ' * 12}{BUSY}"
    session = with_incidents(
        replace(STUCK, reason=cause), fencing(299, FOR_STOP), failure(900), failure(5_000, "queue")
    )
    assert len(lines(session, "EARLIER")) == 3
    assert re.search(rf"\(cannot unmount .*{BUSY}\); and 2 more incidents", told(session, "EARLIER"))
    assert cause in found(session, "EARLIER")[0].text


CRASHES = (failure(130), failure(70), failure(10))
CLONE = "primitive ping ocf:test:Dummy\nclone pings ping\n"
NO_LOOPS = {
    "two crashes": CRASHES[1:],
    "more than an hour": (failure(3_601), *CRASHES[1:]),
    "acknowledged": (replace(CRASHES[0], acknowledged_by="root"), *CRASHES[1:]),
    "members of a group": (failure(10, "queue"), failure(11, "cache"), failure(70, "cache")),
    "instances of a clone": tuple(failure(ago_s, "ping", node=node) for ago_s, node in ((19, N1), (14, N2), (10, N3))),
    "several monitors": tuple(failure(20 - step, for_s=9, interval_ms=step * 1000) for step in (1, 2, 3)),
    "probes": tuple(replace(one, interval_ms=0) for one in CRASHES),
    "restarts": tuple(incident(OUTAGE, ago_s, resource="web", is_planned=True) for ago_s in (10, 70, 130)),
    "lost nodes": tuple(incident(kind, ago_s, resource="web") for ago_s in (10, 70, 130) for kind in (LOST, OUTAGE)),
    "a deleted resource": tuple(replace(one, resource="gone") for one in CRASHES),
}


@pytest.mark.parametrize("incidents", NO_LOOPS.values(), ids=NO_LOOPS)
def test_these_are_not_three_crashes_within_an_hour(incidents: tuple[Incident, ...]) -> None:
    assert found(with_incidents(*incidents, more=CLONE), "LOOPING") == []


@pytest.mark.parametrize("name", ["web", "ping"])
def test_three_crashes_within_an_hour_are_a_warning(name: str) -> None:
    crashes = (failure(3_500, name, node=N1), failure(1_800, name, node=N3), failure(20, name))
    (loop,) = found(with_incidents(*crashes, more=CLONE), "LOOPING")
    assert loop.state is CheckState.WARNING
    assert loop.text == f"{name} has crashed 3 times in 58 min, last on node2: {MEMORY}"


@gate
def test_a_row_of_failures_says_that_it_leaves_out_one_after_a_long_run() -> None:
    scene = Scene().configure(f"primitive z {DUMMY} op monitor interval=2s", 40_000)
    for _ in range(4):
        scene.crash("z")
    assert re.search(r"3 times in a row on \w+ soon after its start", told(scene.session, "LOOPING"))


def test_members_of_a_group_that_crash_together_are_one_warning() -> None:
    crashes = (replace(one, id=one.id + name, resource=name) for one in CRASHES for name in ("cache", "queue"))
    assert [one.resources for one in found(with_incidents(*crashes), "LOOPING")] == [("cache", "queue")]


# Simulated clusters.


def says(scene: Scene, operation: str, words: str, *nodes: str) -> Scene:
    """Only the log of the agent has the cause; its exit reason does not."""
    for name in nodes or scene.world.names:
        text = f"{LOG_PREFIX}ERROR: {words}\nocf-exit-reason:no {operation}"
        scene.world.host(name).agents.words["alpha", operation] = text
    return scene


def checked(scene: Scene, line: str = "check") -> Checked:
    outcome = scene.ask(line)
    assert isinstance(outcome, Checked)
    return outcome


@gate
@pytest.mark.parametrize("is_dc", [True, False])
def test_a_node_that_was_fenced_for_a_stop_is_shown_so_on_every_node_and_after_its_reboot(is_dc: bool) -> None:
    scene = Scene()
    node = scene.viewer if is_dc else scene.peer()
    scene.configure(f"location home alpha 1000: {node}").viewer = other(scene.world, node)
    host = scene.world.host(node)
    host.is_wanted = False
    says(scene, "stop", BUSY, node).breaks("alpha", "stop", node).run(f"node standby {node}", 15_000)
    assert re.match(
        rf"LOST {node}, .*: it was fenced, because alpha did not stop .*{BUSY}", told(scene.session, "LOST")
    )
    host.is_wanted = True
    host.boot()
    scene.wait(15_000)
    for name in scene.world.names:
        scene.viewer = name
        expected = rf"EARLIER {node} was fenced at \d\d:\d\d: alpha did not stop \(.*{BUSY}\)\. See"
        assert re.match(expected, told(scene.session, "EARLIER"))


@gate
@pytest.mark.parametrize("operation", ["monitor", "stop"])
@pytest.mark.parametrize("is_requested", [True, False])
def test_a_failure_that_only_blocks_is_not_called_the_cause_of_a_fencing(operation: str, is_requested: bool) -> None:
    scene = Scene()
    node = scene.peer()
    stop = "op stop on-fail=block" if operation == "stop" else ""
    monitor = f"op monitor interval=2s {'' if stop else 'on-fail=block'}"
    scene.configure(f"primitive z {DUMMY} {monitor} {stop}\nlocation home z 1000: {node}")
    scene.breaks("z", operation, node).crash("z")
    host = scene.world.host(node)
    host.is_wanted = False
    if is_requested:
        scene.run(f"node fence {node} --yes", 15_000)
    else:
        scene.switch_off(node, then_ms=15_000)
    cause = "it was fenced: requested by the administrator" if is_requested else "it stopped answering"
    assert cause in told(scene.session, "LOST")
    host.agents.broken.clear()
    host.is_wanted = True
    host.boot()
    cause = r"fenced at \S+ \(requested by the administrator" if is_requested else "lost"
    assert re.match(f"EARLIER {node} was {cause}", told(scene.wait(15_000).session, "EARLIER"))


@gate
@pytest.mark.parametrize(("line", "cause"), [("standby", "alpha did not stop"), ("fence", "requested by the admin")])
def test_a_node_that_its_watchdog_resets_on_the_order_of_the_dc_has_the_reason_of_that(line: str, cause: str) -> None:
    scene = Scene(world=settled(3, stonith=False, watchdog=WATCHDOG))
    node = scene.configure("property stonith-enabled=true stonith-watchdog-timeout=-1").peer()
    scene.configure(f"location home alpha 1000: {node}").world.host(node).is_wanted = False
    scene.world.checkers.excused.add(NodeId(node))
    scene.breaks("alpha", "stop", node).run(f"node {line} {node} --yes", 40_000)
    assert cause in told(scene.session, "LOST")
    assert "fencing of" not in told(scene.session, "EARLIER")


def crashed_thrice(scene: Scene) -> Scene:
    says(scene, "monitor", MEMORY).run("resource meta alpha set failure-timeout 20s")
    return scene.crash(then_ms=40_000).crash(then_ms=40_000).crash()


@gate
@pytest.mark.parametrize("end", ["resource cleanup alpha", "acknowledge alpha", "resource stop alpha", MEND])
def test_slow_crashes_warn_although_their_counts_expire_until_somebody_has_dealt_with_them(end: str) -> None:
    scene = crashed_thrice(Scene())
    for line in ("check", "check --resource alpha"):
        assert checked(scene, line).state is CheckState.WARNING
        assert re.match(rf"alpha has crashed 3 times in 2 min.*{MEMORY}", checked(scene, line).summary)
    assert checked(scene, "check --resource beta").state is CheckState.OK
    assert told(scene.session, "LOOPING").endswith("→ resource cleanup alpha")
    scene.run(end).viewer = scene.peer()
    assert checked(scene).state is CheckState.OK
    assert (MEMORY in told(scene.session, "EARLIER")) is not end.startswith("acknowledge")


@gate
def test_a_cleanup_ends_the_warning_about_crashes_on_a_node_that_is_away() -> None:
    scene = Scene()
    node = scene.peer()
    crashed_thrice(scene.configure(f"location home alpha 1000: {node}")).world.host(node).is_wanted = False
    leave(scene.world, node)
    assert told(scene.wait().session, "LOOPING").endswith("→ resource cleanup alpha")
    assert found(scene.run("resource cleanup alpha").session, "LOOPING") == []
    scene.world.host(node).is_wanted = True
    scene.world.host(node).start_daemon()
    scene.world.until(lambda: node in runs_on(scene.world, "alpha"), 60_000, "alpha is back")
    scene.viewer = node
    assert found(scene.session, "LOOPING") == []


def failed_at_home(scene: Scene | None = None) -> tuple[Scene, str]:
    """The start of alpha has failed on its home, and that has expired."""
    scene = (scene or Scene(2)).run("resource meta alpha set failure-timeout 20s")
    home = scene.home()
    scene.configure(f"location home alpha 50: {home}\nrsc_defaults resource-stickiness=100")
    says(scene, "start", TYPO, home).breaks("alpha", "start", home).crash(then_ms=40_000)
    return scene, home


@gate
def test_a_node_on_which_the_last_start_failed_is_not_called_ready() -> None:
    scene, home = failed_at_home()
    doubt = f"the last start of alpha on {home} failed"
    assert re.search(rf"{doubt} .*{TYPO} After the repair → failback alpha", told(scene.session, "AWAY"))
    assert "ready" not in found(scene.session, "AWAY")[0].text
    verdict = checked(scene, "check --ignore unsafe")
    assert (verdict.state, verdict.readiness.split(":")[0]) == (CheckState.WARNING, "Not ready")
    assert re.search(f"{doubt}: .*{TYPO}", verdict.summary)
    readiness, preview = scene.ask("cluster readiness"), scene.ask("failback alpha --dry-run")
    assert isinstance(readiness, Readiness)
    assert isinstance(preview, Planned)
    assert not readiness.is_ready
    assert TYPO in readiness.notes[0]
    assert TYPO in preview.warnings[0]

    questions: list[str] = []
    client, refuse = scene.session.client, lambda question: bool(questions.append(question))
    session = Session(client, ask_user=refuse, agents=TestAgents(), programs=TestPrograms(), patience=Hasty())
    with pytest.raises(Refused):
        run_line(session, "failback alpha")
    assert questions == [f"The last start of alpha on {home} failed. Move alpha back now?"]


@gate
def test_why_and_the_pages_tell_the_failed_start_at_home_until_a_cleanup() -> None:
    scene, home = failed_at_home()

    def texts() -> list[str]:
        pages = (page(scene.session, at, {}, ADMIN) for at in ("/", "/resource/alpha", "/resource/alpha/why"))
        return [
            " ".join(render(scene.ask("resource why alpha"), Theme(width=200))),
            " ".join(actions.foretell(scene.session.client, ["failback alpha"]).warnings),
            *("".join(one.pieces.values()) for one in pages),
        ]

    doubt = re.compile(f"the last start of alpha on {home} failed.*{TYPO}", re.IGNORECASE)
    assert [bool(doubt.search(text)) for text in texts()] == [True] * 5
    scene.run("resource cleanup alpha")
    assert not any(map(doubt.search, texts()))


@gate
@pytest.mark.parametrize("line", ["resource cleanup alpha", "acknowledge", "failback alpha"])
def test_after_the_repair_the_node_is_ready_again_also_after_its_reboot(line: str) -> None:
    scene, home = failed_at_home()
    scene.world.host(home).agents.broken.clear()
    scene.viewer = other(scene.world, home)
    scene.run(line).world.host(home).reset()
    scene.wait(40_000)
    assert f"its home {home} is ready" in next(one for one in found(scene.session, "AWAY") if "alpha" in one.text).text
    assert checked(scene).readiness.startswith("Ready")


CHANGES = {
    MEND: True,
    "configure monitor alpha 77s:3m": True,
    "resource meta alpha set priority 5": False,
    "resource param beta set fake good": False,
}


@gate
@pytest.mark.parametrize(("line", "is_repair"), CHANGES.items())
def test_a_failed_start_says_nothing_about_another_definition(line: str, is_repair: bool) -> None:
    scene, _home = failed_at_home()
    assert checked(scene.run(line)).readiness.startswith("Ready") is is_repair


@gate
def test_nor_about_a_new_resource_of_the_same_name() -> None:
    scene, home = failed_at_home()
    scene.run("resource stop alpha").run("configure delete alpha")
    scene.configure(f"primitive alpha {DUMMY}\nlocation there alpha 50: {other(scene.world, home)}")
    assert checked(scene).readiness.startswith("Ready")


@gate
def test_nor_does_a_start_that_fails_only_after_the_correction() -> None:
    scene = Scene(2)
    home = scene.home()
    scene.slows("alpha", "start", 10_000).breaks("alpha", "start", home).run("resource stop alpha")
    scene.configure(f"primitive alpha {DUMMY} meta target-role=Stopped failure-timeout=20s op start timeout=60s")
    scene.configure(f"location home alpha 50: {home}").run("resource start alpha", 2_000).run(MEND, 0)
    scene.configure(f"location home alpha 50: {other(scene.world, home)}", 40_000)
    assert any(one.operation == "start" for one in status_of(scene.world, home).incidents)
    assert checked(scene).readiness.startswith("Ready")


@gate
def test_a_start_that_fails_again_after_the_correction_counts() -> None:
    scene, home = failed_at_home()
    scene.run(MEND).configure(f"location home alpha 500: {home}").configure(f"location home alpha 50: {home}", 40_000)
    assert checked(scene).readiness.startswith("Not ready")


@gate
def test_a_failed_start_outlasts_the_day_and_can_still_be_acknowledged() -> None:
    scene, _home = failed_at_home()
    for host in scene.world.hosts.values():
        host.jump_wall(3 * 24 * 60 * MINUTE_MS)
    assert TYPO in told(scene.wait().session, "AWAY")
    assert "is ready" in told(scene.run("acknowledge alpha").session, "AWAY")


@gate
def test_a_failed_start_on_a_node_that_no_takeover_needs_is_no_warning() -> None:
    scene = Scene().run("resource meta alpha set failure-timeout 20s")
    broken = scene.home()
    scene.breaks("alpha", "start", broken).crash(then_ms=40_000).configure(f"location never alpha -inf: {broken}")
    assert checked(scene).state is CheckState.OK
    assert checked(scene).readiness.startswith("Ready")


@gate
def test_a_restricted_user_gets_no_output_with_the_incidents() -> None:
    scene = says(Scene(), "monitor", MEMORY).crash()
    scene.configure("role r read xpath:/cib\nacl_target anna r\nproperty enable-acl=true")
    anna = Author(user="anna", uid=1000, groups=("haclient",))
    for request in (GetStatus(), GetHistory(1, with_incidents=True)):
        whole, restricted = (scene.world.ask(scene.viewer, request, user).answer for user in (None, anna))
        assert MEMORY in repr(whole.incidents)
        assert len(restricted.incidents) == len(whole.incidents)
        assert MEMORY not in repr(restricted.incidents)


def test_a_secret_in_the_output_is_masked() -> None:
    crash = failure(10, "db", reason="", output=("login with Zebra-Quark-77 failed",))
    session = with_incidents(crash, more="primitive db ocf:test:Dummy params password=Zebra-Quark-77\n")
    assert re.search(r"\(.*login with \*+ failed\)", told(session, "EARLIER"))
