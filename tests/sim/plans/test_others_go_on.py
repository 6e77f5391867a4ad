"""A broken, slow or hung resource delays nothing that is done with an unrelated one: each trouble with each deed."""

from __future__ import annotations

from collections.abc import Callable
from functools import cache
from itertools import product
from typing import Final, NamedTuple

import pytest

from hashelld.core.dc.plans.pace import SLOW_ACTION_MS
from hashelld.model.ids import Millis, ResourceId
from hashelld.wire.client import Cleanup
from hashelld.wire.self_check import AGENT
from tests.sim.machines.agents import Running
from tests.sim.options.trial import DATABASE, WATCHED, Trial, services
from tests.sim.snapshots import built_once


HANG_MS: Final = 500_000
CHANCE_MS: Final = 1_500
"""Agents and fencing take random times, and a monitor may just have run."""
SITE: Final = f"""
    op_defaults timeout=600s
    rsc_defaults resource-stickiness=1
    primitive ip Dummy
    primitive web Dummy {WATCHED}
    group site ip web
    location home site 100: n2
    location second site 50: n3
    primitive spare Dummy meta target-role=Stopped
    primitive kept Dummy meta maintenance=true"""


class Trouble(NamedTuple):
    """The configuration `before`, and the `change` after which an operation of `bad` hangs, fails or cannot run."""

    operation: str
    before: str
    change: str
    fails: bool = False
    lacks_agent: bool = False


BAD: Final = "location near bad 100: {node}\nprimitive bad Dummy"
RARE: Final = BAD.replace("Dummy", "ocf:heartbeat:Rare")
BADS: Final = """primitive bad ocf:heartbeat:Silent
    location near bads rule $role=Promoted 100: #uname eq {node}
    clone bads bad meta promotable=true notify=true"""
CROWD: Final = [f"bad{number}" for number in range(11)]
"""Their probes are more than the DC orders at once."""
TROUBLES: Final = {
    "start": Trouble("start", "", BAD),
    "stop": Trouble("stop", BAD, f"{BAD} meta target-role=Stopped"),
    "probe": Trouble("monitor", "", BAD),
    "probe after maintenance": Trouble("monitor", f"{BAD} meta maintenance=true", BAD),
    "first monitor": Trouble("monitor", BAD, f"{BAD} {WATCHED}"),
    "promote": Trouble("promote", "", BADS),
    "demote": Trouble("demote", BADS, f"{BADS} target-role=Unpromoted"),
    "notify": Trouble("notify", BADS, f"{BADS} target-role=Unpromoted"),
    "migration": Trouble("migrate_to", f"{BAD} meta allow-migrate=true", "location near bad inf: n1"),
    "failing": Trouble("monitor", BAD, f"{BAD} {WATCHED}", fails=True),
    "blocked": Trouble("stop", BAD, f"{BAD} meta target-role=Stopped op stop on-fail=block", fails=True),
    "held": Trouble("stop", RARE, f"{RARE} meta target-role=Stopped", lacks_agent=True),
    "crowd": Trouble("monitor", "", "\n".join(f"primitive {name} Dummy" for name in CROWD)),
}


class Deed(NamedTuple):
    """A commit or an event, and what it has to lead to."""

    cause: str | Callable[[Trial], object]
    is_done: Callable[[Trial], bool]


def has(resource: str, change: str) -> Callable[[Trial], bool]:
    return lambda trial: change in trial.changes(resource)


def clean_up(trial: Trial) -> None:
    """No monitor would find that the address is gone."""
    trial.agents("n2").let_die("ip")
    trial.world.ask(trial.world.dc(), Cleanup(resource=ResourceId("ip")))


def is_promoted(trial: Trial) -> bool:
    return any(trial.agents(node).running.get("db") is Running.PROMOTED for node in trial.world.names)


DEEDS: Final = {
    "created": Deed("primitive new Dummy", has("new", "start")),
    "started": Deed("primitive spare Dummy", has("spare", "start")),
    "stopped": Deed("primitive ip Dummy meta target-role=Stopped", has("ip", "stop")),
    "restarted": Deed("primitive ip Dummy params fake=2", has("web", "start n2")),
    "moved": Deed("location second site inf: n3", has("web", "start n3")),
    "promoted": Deed(f"{DATABASE}\nclone dbs db meta promotable=true notify=true", is_promoted),
    "standby": Deed("node n2 attributes standby=on", has("web", "start n3")),
    "managed again": Deed("primitive kept Dummy", has("kept", "start")),
    "crashed": Deed(lambda trial: trial.agents("n2").let_die("web"), has("web", "start n2")),
    "cleaned up": Deed(clean_up, has("web", "start n2")),
    "node lost": Deed(lambda trial: trial.world.host("n2").power_cut(), has("web", "start n3")),
}
ORIGINS: Final = ("this plan", "earlier plan", "earlier DC")


@built_once
def troubled(name: str, node: str, origin: str) -> Trial:
    """For `this plan`, the trouble's change is not committed yet."""
    trouble = TROUBLES[name]
    trial = Trial(f"{SITE}\n{trouble.before.format(node=node)}")
    if name == "crowd":
        for resource in CROWD:
            trial.slow(resource, trouble.operation, HANG_MS)
    elif trouble.lacks_agent:
        trial.agents(node).equipment.take(AGENT, "ocf:heartbeat:Rare")
    elif trouble.fails:
        trial.agents(node).broken.add(("bad", trouble.operation))
    else:
        trial.agents(node).slow_ms["bad", trouble.operation] = HANG_MS
    if origin != "this plan":
        trial.configure(trouble.change.format(node=node), 6_000)
        assert is_troubled(trial, trouble, node)
    if origin == "earlier DC":
        trial.world.host("n1").power_cut()
        trial.world.run(8_000)
        trial.world.boot("n1")
        trial.world.run(8_000)
    return trial


def is_troubled(trial: Trial, trouble: Trouble, node: str) -> bool:
    if trouble.lacks_agent:
        return trial.agents(node).equipment.refused_ms is not None
    if trouble.fails:
        return any((call.resource, call.rc) == ("bad", 1) for call in trial.calls)
    return any(p.instance.startswith("bad") and p.operation == trouble.operation for p in trial.agents(node).processes)


def time_of(trial: Trial, deed: Deed, beside: str = "") -> Millis:
    """How long it takes, if this is committed at the same time."""
    trial.watch()
    if isinstance(deed.cause, str):
        trial.configure(f"{beside}\n{deed.cause}", 0)
    else:
        trial.configure(beside, 0)
        deed.cause(trial)
    trial.world.until(lambda: deed.is_done(trial), 15_000, "the deed")
    return trial.world.timeline.now - trial.began_ms


@cache
def quiet_ms(deed: str) -> Millis:
    return time_of(Trial(SITE), DEEDS[deed])


def cells() -> list[object]:
    """The gate takes a part of them, in which each trouble and each deed occurs."""
    rows = product(TROUBLES, ("n2", "n3"), ORIGINS, DEEDS)
    return [
        pytest.param(*row, marks=pytest.mark.release if number % 13 else pytest.mark.gate)
        for number, row in enumerate(rows)
    ]


@pytest.mark.parametrize(("trouble", "node", "origin", "deed"), cells())
def test_a_deed_is_as_quick_as_on_a_quiet_cluster(trouble: str, node: str, origin: str, deed: str) -> None:
    beside = TROUBLES[trouble].change.format(node=node) if origin == "this plan" else ""
    full_ms = SLOW_ACTION_MS if (trouble, origin) == ("crowd", "this plan") else 0
    assert time_of(troubled(trouble, node, origin), DEEDS[deed], beside) <= quiet_ms(deed) + CHANCE_MS + full_ms


@pytest.mark.gate
@pytest.mark.parametrize("trouble", TROUBLES)
def test_a_node_without_quorum_stops_a_service_as_quickly(trouble: str) -> None:
    deed = Deed(lambda trial: trial.world.partition(["n1"], ["n2"], ["n3"]), has("ip", "stop"))
    assert time_of(troubled(trouble, "n2", "earlier plan"), deed) <= time_of(Trial(SITE), deed) + CHANCE_MS


@pytest.mark.gate
@pytest.mark.parametrize(("limit", "soon", "at_last"), [(30, 30, 30), (0, 35, 120)])
def test_hung_actions_make_only_a_little_room_and_none_beyond_a_written_limit(
    limit: int, soon: int, at_last: int
) -> None:
    trial = Trial(f"op_defaults timeout=600s\nproperty batch-limit={limit}")
    trial.slow("*", "monitor", HANG_MS)
    trial.configure(services(45), 0)
    for span_ms, expected in ((8_000, soon), (100_000, at_last)):
        trial.world.run(span_ms)
        assert sum(len(trial.agents(node).processes) for node in trial.world.names) == expected


CAPACITIES: Final = "\n".join(f"node n{number} utilization cpu=1" for number in (1, 2, 3))
BALANCES: Final = {"by number": "", "by capacity": f"{CAPACITIES}\nproperty placement-strategy=utilization"}


def unbalanced_by_a_probe(balance: str) -> Trial:
    """`r1` is probed on n3, and seems to need the place of `r2` on n2."""
    rest = f"utilization cpu=1 {WATCHED} timeout=60s"
    sticky = f"primitive r1 Dummy meta priority=1 resource-stickiness=100 {rest}"
    trial = Trial(f"{BALANCES[balance]}\nrsc_defaults resource-stickiness=0\n{sticky}\nlocation at r1 10: n3")
    trial.configure(f"location at r1 10: n2\nprimitive r2 Dummy {rest}")
    assert (trial.places("r1"), trial.places("r2")) == ("n3", "n2")
    trial.watch()
    trial.slow("r1", "monitor", 10_000)
    trial.world.ask("n1", Cleanup(resource=ResourceId("r1")))
    trial.world.run(2_000)
    return trial


@pytest.mark.gate
@pytest.mark.parametrize("balance", BALANCES)
def test_nothing_makes_room_for_a_resource_that_only_seems_to_be_stopped(balance: str) -> None:
    trial = unbalanced_by_a_probe(balance)
    trial.configure("node n1 attributes new=plan", 25_000)
    assert (trial.changes("r1"), trial.changes("r2")) == ("", "")


@pytest.mark.gate
@pytest.mark.parametrize("balance", BALANCES)
def test_what_waits_to_make_room_is_recovered_when_it_crashes(balance: str) -> None:
    trial = unbalanced_by_a_probe(balance)
    trial.crash("r2", "n2")
    assert trial.places("r2")
