"""Options that decide what happens when nodes are lost, or lose their quorum."""

from __future__ import annotations

import pytest

from hashelld.wire.client import FenceNode
from tests.sim.options.trial import DATABASE, FENCED_MS, WATCHDOG, Trial, outcomes, web
from tests.sim.waits.steps import restart_with_other_timings


pytestmark = pytest.mark.gate


def lose(trial: Trial, *nodes: str, rest_ms: int = FENCED_MS) -> None:
    for node in nodes:
        trial.world.host(node).power_cut()
    trial.world.run(rest_ms)


def break_device(trial: Trial) -> None:
    for node in trial.world.names:
        trial.agents(node).broken.add(("*", "reboot"))


@outcomes(
    "property",
    {
        "stonith-enabled=true": ["reboot n2"],
        "stonith-enabled=false": [],
        "fencing-enabled=false": [],
        "stonith_enabled=false": [],
        "stonith-action=reboot": ["reboot n2"],
        "stonith-action=off": ["off n2"],
        "stonith-action=poweroff": ["off n2"],
        "fencing-action=off": ["off n2"],
    },
)
def test_how_a_lost_node_is_fenced(setting: str, expected: list[str]) -> None:
    trial = Trial(f"property {setting}\n{web()}")
    trial.world.has_stonith = bool(expected)
    lose(trial, "n2")
    assert (trial.fenced(), trial.places("web")) == (expected, "n3")


@outcomes("property", {"stonith-timeout=60s": "n3", "stonith-timeout=2s": "", "fencing-timeout=2s": ""})
def test_stonith_timeout(setting: str, expected: str) -> None:
    trial = Trial(f"property {setting}\n{web()}")
    for action in ("reboot", "status"):
        trial.slow("n2", action, 4_000)
    lose(trial, "n2")
    assert trial.places("web") == expected


@outcomes("property", {"concurrent-fencing=true": 2, "concurrent-fencing=false": 1})
@pytest.mark.parametrize("apart_ms", [0, 1_000])
def test_concurrent_fencing(setting: str, expected: int, apart_ms: int) -> None:
    """Also if the second node is lost while the first one is being fenced."""
    trial = Trial(f"property {setting}\n{web()}", nodes=5)
    trial.configure("primitive fencing stonith:fence_sim params pcmk_host_list='n4 n5' pcmk_action_limit=-1")
    trial.slow("*", "reboot", 5_000)
    lose(trial, "n5", rest_ms=apart_ms)
    lose(trial, "n4", rest_ms=3_500)
    assert len(trial.fenced()) == expected
    trial.world.run(FENCED_MS)
    assert sorted(trial.fenced()) == ["reboot n4", "reboot n5"]


@outcomes(
    "property",
    {"stonith-watchdog-timeout=0": "", "stonith-watchdog-timeout=-1": "n3", "fencing-watchdog-timeout=5s": "n3"},
)
def test_stonith_watchdog_timeout(setting: str, expected: str) -> None:
    trial = Trial(f"property {setting}\n{web()}", watchdog=WATCHDOG)
    trial.configure("primitive fencing stonith:fence_sim params pcmk_host_list=n1")
    lose(trial, "n2", rest_ms=15_000)
    assert trial.places("web") == expected


@outcomes("property", {"priority-fencing-delay=0": "n1", "priority-fencing-delay=10s": ""})
def test_priority_fencing_delay(setting: str, expected: str) -> None:
    trial = Trial(f"property {setting}\n{web('meta priority=10')}", nodes=2)
    lose(trial, "n2")
    assert trial.places("web") == expected
    trial.world.run(FENCED_MS)
    assert trial.places("web") == "n1"


@outcomes("property", {"stonith-max-attempts=1": 1, "stonith-max-attempts=3": 3, "fencing-max-attempts=2": 2})
def test_stonith_max_attempts(setting: str, expected: int) -> None:
    """The node cannot stop its resource, and the device switches another machine."""
    trial = Trial(f"property {setting}\n{web()}")
    trial.world.devices_lie = True
    trial.agents("n2").broken.add(("web", "stop"))
    trial.configure("node n2 attributes standby=on", 35_000)
    assert (len(trial.fenced()), trial.places("web")) == (expected, "n2")


@outcomes(
    "property",
    {"fence-reaction=stop": ([], ["n2"]), "fence-reaction=panic": (["n2"], []), "fencing-reaction=panic": (["n2"], [])},
)
def test_fence_reaction(setting: str, expected: tuple[list[str], list[str]]) -> None:
    """Who is reset, and who stops its resource, when a node survives its fencing."""
    trial = Trial(f"property {setting}\n{web()}", watchdog=WATCHDOG)
    world = trial.world
    world.devices_lie, world.host("n2").is_wanted = True, False
    world.checkers.excused.add(world.names[1])
    trial.watch()
    world.ask("n1", FenceNode(node=world.names[1]))
    world.until(lambda: world.host("n2").daemon is None, what="its daemon ends")
    assert ([node for _, node in world.resets], [call.node for call in trial.called("stop")]) == expected


@outcomes(
    "property",
    {
        "no-quorum-policy=stop": ([], [], False),
        "no-quorum-policy=demote": (["db"], [], False),
        "no-quorum-policy=freeze": (["db", "web"], ["n2"], False),
        "no-quorum-policy=ignore": (["db", "web"], ["n2"], False),
        "no_quorum_policy=freeze": (["db", "web"], ["n2"], False),
        "no-quorum-policy=fence": ([], [], True),
        "no-quorum-policy=suicide": ([], [], True),
    },
)
def test_no_quorum_policy(setting: str, expected: tuple[list[str], list[str], bool]) -> None:
    """What runs on the last node, what is promoted, and whether the node resets itself."""
    database = f"{DATABASE}\nclone dbs db meta promotable=true\nlocation primary dbs role=Promoted 100: n2"
    trial = Trial(f"property {setting}\n{web()}{database}", watchdog=WATCHDOG)
    trial.world.host("n2").is_wanted = False
    lose(trial, "n1", "n3")
    assert (trial.agents("n2").active(), trial.promoted(), bool(trial.world.resets)) == expected


@outcomes("meta", {"requires=fencing": "", "requires=quorum": "n3"})
def test_requires(setting: str, expected: str) -> None:
    """Does the resource of a lost node start elsewhere although that cannot be fenced?"""
    trial = Trial(web(f"meta {setting}"))
    trial.world.cloned.add("web")  # The checkers do not blame the cluster for it.
    break_device(trial)
    lose(trial, "n2")
    assert trial.places("web") == expected


@pytest.mark.option("meta provides=unfencing")
@outcomes("meta", {"requires=fencing": "n2", "requires=unfencing": ""})
@pytest.mark.parametrize("provides", ["", "meta provides=unfencing"])
def test_unfencing(setting: str, expected: str, provides: str) -> None:
    """Where the resource starts while a device cannot give any node access."""
    trial = Trial()
    for node in trial.world.names:
        trial.agents(node).broken.add(("*", "on"))
    trial.configure(
        f"primitive access stonith:fence_other params pcmk_host_list='n1 n2 n3' {provides}\n" + web(f"meta {setting}"),
        FENCED_MS,
    )
    assert trial.places("web") == (expected if provides else "n2")


@outcomes("property", {"node-pending-timeout=0": "n2", "node-pending-timeout=15s": "n3"})
def test_node_pending_timeout_fences_a_node_that_cannot_join(setting: str, expected: str) -> None:
    trial = Trial(web())
    trial.configure(f"property {setting}")
    restart_with_other_timings(trial.world, "n2")
    trial.world.run(14_000)
    assert trial.places("web") == "n2"
    trial.world.run(FENCED_MS)
    assert trial.places("web") == expected
