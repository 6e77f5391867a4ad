"""Nodes that have both a device and a watchdog: the watchdog is the last level."""

from __future__ import annotations

import pytest

from hashell.errors import Failed, HashellError
from hashell.outcomes import Outcome
from hashell.run import run_line
from hashell.views.render import render
from hashell.views.theme import Theme
from hashelld.core.fencing.requests import VERIFY_TIMEOUT_MS
from hashelld.model.ids import NodeId
from tests.shell.status.findings.situations import Scene
from tests.sim.options.trial import WATCHDOG, Trial, web
from tests.sim.scenarios.fencing.watchdog_steps import ENDED_MS, resets
from tests.sim.scenarios.steps import confirmations, status_of


pytestmark = pytest.mark.gate
TIMEOUT_MS = 6_000 + VERIFY_TIMEOUT_MS
COUNTS = "property stonith-watchdog-timeout=-1 stonith-timeout=6s"
SPARE_MS = 3_000


def made(text: str = COUNTS, nodes: int = 3) -> Trial:
    """web runs on n2."""
    trial = Trial(web() + text, nodes, WATCHDOG)
    trial.world.checkers.excused.add(NodeId("n2"))
    return trial


def silent(trial: Trial) -> Trial:
    trial.slow("n2", "reboot", 10**7)
    trial.slow("n2", "status", 10**7)
    return trial


def refusing(trial: Trial, *callers: str) -> Trial:
    for node in callers or trial.world.names:
        trial.agents(node).broken |= {("n2", "reboot"), ("n2", "off")}
    return trial


def ask(trial: Trial, line: str) -> Outcome:
    session = Scene(world=trial.world).session
    session.options.force, session.options.yes = False, True
    return run_line(session, line).outcome


def screen(trial: Trial, line: str) -> str:
    return "\n".join(render(ask(trial, line), Theme(width=1_000)))


def fenced_by(trial: Trial) -> list[str]:
    return [one.by for one in confirmations(trial.world, "n1") if one.node == "n2"]


def await_takeover(trial: Trial, limit_ms: int) -> int:
    began_ms = trial.world.timeline.now
    trial.world.until(lambda: trial.places("web") not in ("", "n2"), limit_ms, "web is taken over")
    return trial.world.timeline.now - began_ms


@pytest.mark.parametrize(
    ("more", "nodes"), [("", 3), ("", 6), ("\nfencing_topology n2: fencing watchdog", 3)], ids=["3", "6", "topology"]
)
def test_a_node_that_is_lost_with_its_device_is_fenced_after_one_timeout(more: str, nodes: int) -> None:
    trial = silent(made(COUNTS + more, nodes))
    trial.world.host("n2").power_cut()
    assert await_takeover(trial, TIMEOUT_MS + ENDED_MS + SPARE_MS) > TIMEOUT_MS + ENDED_MS
    calls = len(trial.fenced())
    trial.world.run(2 * TIMEOUT_MS)
    assert (fenced_by(trial), len(trial.fenced())) == (["watchdog"], calls)
    history = [(one.device, one.ok) for one in status_of(trial.world, "n3").fenced]
    assert history == [("fencing", False), ("watchdog", True)]


def test_a_device_that_still_works_on_a_node_does_not_hit_it_after_its_return() -> None:
    trial = refusing(made("property stonith-watchdog-timeout=-1"), "n1")
    trial.agents("n3").slow_ms["n2", "reboot"] = 24_000
    trial.world.isolate("n2")
    await_takeover(trial, ENDED_MS + SPARE_MS)
    trial.world.heal()
    trial.world.run(15_000)
    assert all(one.online for one in status_of(trial.world, "n1").nodes)


@pytest.mark.parametrize("callers", [("n1",), ("n1", "n3")], ids=["from a member", "at the next attempt"])
def test_a_device_that_works_after_all_ends_the_wait(callers: tuple[str, ...]) -> None:
    trial = refusing(made("property stonith-watchdog-timeout=20s"), *callers)
    trial.world.host("n2").power_cut()
    trial.world.run(7_000)
    trial.agents("n1").broken.clear()
    await_takeover(trial, 8_000)
    assert (fenced_by(trial), status_of(trial.world, "n1").fencing) == (["fencing"], ())


def test_a_node_that_is_back_before_its_device_fails_is_not_reset() -> None:
    trial = silent(made())
    trial.world.isolate("n2")
    trial.world.until(lambda: bool(trial.fenced()), SPARE_MS, "the device is called")
    trial.world.heal()
    trial.world.run(TIMEOUT_MS + ENDED_MS + SPARE_MS)
    assert (fenced_by(trial), resets(trial.world), trial.places("web")) == ([], [], "n2")


@pytest.mark.parametrize(
    ("text", "nodes"),
    [
        pytest.param("", 3, id="the cluster does not rely on watchdogs"),
        pytest.param(COUNTS + "\nfencing_topology n2: fencing", 3, id="the topology leaves it out"),
        pytest.param(COUNTS + " no-quorum-policy=freeze", 3, id="the node has not promised to stop"),
        pytest.param(COUNTS, 2, id="a pair"),
    ],
)
def test_a_watchdog_that_does_not_count_does_not_follow_a_device(text: str, nodes: int) -> None:
    trial = refusing(made(text, nodes))
    trial.world.host("n2").power_cut()
    trial.world.run(2 * ENDED_MS)
    assert (fenced_by(trial), trial.places("web")) == ([], "")


def test_node_fence_waits_for_the_watchdog_after_the_device() -> None:
    trial = refusing(made())
    assert "n2 is off, by watchdog" in ask(trial, "node fence n2 --wait").text
    assert resets(trial.world) == ["n2"]


def test_a_watchdog_does_not_restart_a_node_that_is_wanted_off() -> None:
    trial = refusing(made())
    with pytest.raises(Failed, match="n2 is not fenced"):
        ask(trial, "node fence n2 --off --wait")
    trial.world.run(SPARE_MS)
    assert resets(trial.world) == []


def test_the_shell_names_the_failed_device_and_says_that_the_takeover_will_come() -> None:
    trial = refusing(made("property stonith-watchdog-timeout=30s"))
    trial.world.host("n2").power_cut()
    trial.world.run(8_000)
    for line in ("status", "status full", "check"):
        told = screen(trial, line)
        assert "fencing of n2 failed" in told
        assert "its watchdog to reset it" in told
        assert "elsewhere" not in told
    assert "has to succeed first" not in screen(trial, "resource why web")
    assert "FENCING" not in screen(trial, "status")
    trial.world.run(30_000)
    assert "failed" not in screen(trial, "status")
    assert "FAILED: fencing: said 1" in screen(trial, "history fencings")


@pytest.mark.parametrize(
    ("text", "levels", "objection"),
    [
        (COUNTS, "n2: watchdog fencing", "has to be the last level"),
        (COUNTS, "n2: fencing,watchdog", "has to be the last level"),
        ("", "n2: fencing watchdog", "does not rely on watchdogs"),
    ],
)
def test_a_level_that_would_not_be_carried_out_is_refused(text: str, levels: str, objection: str) -> None:
    with pytest.raises(HashellError, match=objection):
        screen(made(text), f"configure fencing_topology {levels}")


@pytest.mark.parametrize(
    "line",
    [
        "configure fencing_topology fencing watchdog",
        "configure fencing_topology n1: fencing watchdog n2: watchdog",
        "pcs stonith level add 1 n2 watchdog",
    ],
)
def test_a_topology_can_name_the_watchdog(line: str) -> None:
    trial = refusing(made())
    screen(trial, line)
    assert ask(trial, "cluster readiness").is_ready
    trial.world.host("n2").power_cut()
    await_takeover(trial, ENDED_MS + 2 * SPARE_MS)


GUESTS = 'primitive fencing stonith:fence_pve params pcmk_host_map="n1:101;n2:102;n3:103"\n'
BOARD = "primitive board stonith:fence_ipmilan params ip=10.0.0.2 pcmk_host_list=n2\n"


@pytest.mark.parametrize(
    ("text", "nodes", "note"),
    [
        (
            GUESTS + COUNTS,
            3,
            "if a node is lost with its hypervisor, fencing cannot fence it; its watchdog then counts",
        ),
        (GUESTS, 3, "stay down until you confirm that it is off. Watchdog fencing or SBD would cover that"),
        (GUESTS + COUNTS + "\nfencing_topology n2: fencing", 3, "make watchdog its last level in fencing_topology"),
        (GUESTS + COUNTS, 2, "SBD would cover that, or an arbiter and watchdogs"),
        (BOARD, 3, "if n2 and its management board lose power, board cannot fence it; it is then fenced by fencing"),
        (COUNTS, 3, ""),
    ],
)
def test_readiness_notes_a_device_that_dies_with_its_node_and_keeps_its_verdict(
    text: str, nodes: int, note: str
) -> None:
    found = ask(made(text, nodes), "cluster readiness")
    told = " ".join(one for one in found.notes if "cannot fence it" in one)
    assert (found.is_ready, note in told, bool(told)) == (True, True, bool(note)), found.notes
