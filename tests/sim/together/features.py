"""The features that a run may have, and which of them a seed switches on.

Each run has a random subset, because features hide each other's faults: a cluster that loses its power all the time
never lives to see a takeover (Groce and others, "Swarm testing"). Each choice has a random generator of its own, so
that the others stay as they are when a feature is switched on or off.
"""

from __future__ import annotations

from enum import Enum
from random import Random
from typing import Final, TypeVar

import msgspec

from tests.sim.modes import Mode


class Feature(Enum):
    """What a cluster has, what its administrators do, and what goes wrong."""

    GROUPS = "groups"
    CLONES = "clones"
    ROLES = "roles"
    ORDERS = "orders"
    """Order constraints, about half of them with a colocation."""
    MIGRATION = "migration"
    TICKETS = "tickets"
    REMOTE_NODES = "remote-nodes"
    LONG_TIMERS = "long-timers"

    STOP = "policy-stop"
    FREEZE = "policy-freeze"
    IGNORE = "policy-ignore"
    DEMOTE = "policy-demote"
    FENCE = "policy-fence"
    SUICIDE = "policy-suicide"

    DEVICES = "devices"
    WATCHDOGS = "watchdogs"
    """With stonith-watchdog-timeout."""
    WATCHDOG_DELAY = "watchdog-delay"
    """Watchdogs with stonith-enabled=false, and the takeover_delay that follows from them."""
    SBD = "sbd"
    NO_FENCING = "no-fencing"

    ARBITER = "arbiter"
    QUORUM_DISK = "quorum-disk"
    ARBITER_CHANGES = "arbiter-changes"
    VOTE_CHANGES = "vote-changes"

    COMMITS = "commits"
    RENAMES = "renames"
    MOVES = "moves"
    STANDBY = "standby"
    MAINTENANCE = "maintenance"
    NODE_MAINTENANCE = "node-maintenance"
    POLICY_CHANGES = "policy-changes"
    RESTARTS = "restarts"
    """An administrator stops daemons, and starts them again."""

    CUTS = "cuts"
    ONE_WAY_CUTS = "one-way-cuts"
    PARTIAL_CUTS = "partial-cuts"
    PLANE_CUTS = "plane-cuts"
    """Only heartbeats or only messages are cut, or messages are late."""
    PACKET_LOSS = "packet-loss"
    POWER_CUTS = "power-cuts"
    CRASHES = "crashes"
    PAUSES = "pauses"
    SLOW_DISKS = "slow-disks"
    FAILING_DISKS = "failing-disks"
    SLOW_NODES = "slow-nodes"
    SLOW_AGENTS = "slow-agents"
    FAILING_AGENTS = "failing-agents"
    CLOCKS = "clocks"
    """Clocks drift, and wall clocks are set."""
    LASTING_FAULTS = "lasting-faults"


Features = frozenset[Feature]
POLICIES: Final = {
    Feature.STOP: 10,
    Feature.FREEZE: 3,
    Feature.IGNORE: 2,
    Feature.DEMOTE: 2,
    Feature.FENCE: 1,
    Feature.SUICIDE: 2,
}
"""With their weights, as in the tables below."""
_FENCINGS: Final[dict[Features, int]] = {
    frozenset({Feature.DEVICES}): 4,
    frozenset({Feature.NO_FENCING}): 2,
    frozenset({Feature.WATCHDOGS}): 8,
    frozenset({Feature.WATCHDOG_DELAY}): 5,
    frozenset({Feature.SBD}): 2,
    frozenset({Feature.WATCHDOGS, Feature.DEVICES}): 2,
    frozenset({Feature.SBD, Feature.DEVICES}): 1,
}
_ARBITERS: Final[dict[Features, int]] = {
    frozenset(): 12,
    frozenset({Feature.ARBITER}): 3,
    frozenset({Feature.QUORUM_DISK}): 3,
    frozenset({Feature.ARBITER_CHANGES}): 2,
}
_ALTERNATIVES: Final = ({frozenset({policy}): weight for policy, weight in POLICIES.items()}, _FENCINGS, _ARBITERS)
"""A run has one row of each."""
_DENSITIES: Final = (0.15, 0.3, 0.45)
"""A run has one of these as the chance of each feature that is not in the next table."""
_CHANCES: Final = {
    Feature.GROUPS: 0.4,
    Feature.CLONES: 0.4,
    Feature.ROLES: 0.4,
    Feature.ORDERS: 0.4,
    Feature.MIGRATION: 0.5,
    Feature.TICKETS: 0.15,
    Feature.REMOTE_NODES: 0.2,
    Feature.LONG_TIMERS: 0.2,
    Feature.VOTE_CHANGES: 0.12,
    Feature.MAINTENANCE: 0.6,
    Feature.RESTARTS: 0.5,
    Feature.CUTS: 0.55,
    Feature.ONE_WAY_CUTS: 0.45,
    Feature.PARTIAL_CUTS: 0.35,
    Feature.SLOW_DISKS: 0.35,
    Feature.FAILING_DISKS: 0.15,
    Feature.LASTING_FAULTS: 0.8,
}
_SIZES: Final = {2: 3, 3: 7, 4: 6, 5: 2}
_MODES: Final = {
    Feature.ARBITER: (Mode.ARBITER, Mode.ARBITER, Mode.SHRINKING_ARBITER),
    Feature.QUORUM_DISK: (Mode.DISK, Mode.DISK, Mode.SHRINKING_DISK),
    Feature.ARBITER_CHANGES: (Mode.PLAIN, Mode.PLAIN, Mode.TIE_BREAKER, Mode.SHRINKING, Mode.WEIGHTED),
}
_OTHER_MODES: Final = (
    *[Mode.PLAIN] * 8,
    Mode.WAIT_FOR_ALL,
    Mode.TIE_BREAKER,
    Mode.SHRINKING,
    Mode.SHRINKING_TIE_BREAKER,
    Mode.WEIGHTED,
    Mode.EVERYTHING,
    Mode.PING,
)
_Choice = TypeVar("_Choice")


class Wishes(msgspec.Struct, frozen=True, kw_only=True):
    """What is not left to the seed."""

    on: Features = frozenset()
    off: Features = frozenset()
    size: int | None = None
    skipped: frozenset[int] = frozenset()
    """The numbers of disturbances that do not happen."""


class Setup(msgspec.Struct, frozen=True, kw_only=True):
    """The cluster of a run."""

    seed: int
    features: Features
    drawn: Features
    """These too, and those that were switched off against the seed."""
    size: int
    """The machines that found it, with the arbiter and without remote nodes."""
    mode: Mode

    def __contains__(self, feature: Feature) -> bool:
        return feature in self.features

    def random(self, purpose: str) -> Random:
        """The random generator for one purpose."""
        return Random(f"{self.seed} {purpose}")

    @property
    def has_fencing(self) -> bool:
        """The value of stonith-enabled."""
        return self.features.isdisjoint({Feature.NO_FENCING, Feature.WATCHDOG_DELAY})

    @property
    def possible(self) -> Features:
        """Its features, and those that administrators may bring in."""
        policies = POLICIES if Feature.POLICY_CHANGES in self else ()
        arbiters = (Feature.ARBITER, Feature.QUORUM_DISK) if Feature.ARBITER_CHANGES in self else ()
        moves = (Feature.MOVES,) if Feature.MIGRATION in self else ()
        return self.features.union(policies, arbiters, moves)


def draw(seed: int, wishes: Wishes) -> Setup:
    """The cluster of a seed; raises `ValueError` if the wishes contradict each other."""
    density = Random(f"{seed} density").choice(_DENSITIES)
    chosen = {one for one in _independent() if Random(f"{seed} {one.value}").random() < _CHANCES.get(one, density)}
    for at, rows in enumerate(_ALTERNATIVES):
        chosen |= _row(rows, weighted(Random(f"{seed} alternative {at}"), rows), wishes)
    features = frozenset((chosen | wishes.on) - wishes.off)
    size = wishes.size or weighted(Random(f"{seed} size"), _SIZES)
    modes = next((modes for feature, modes in _MODES.items() if feature in features), _OTHER_MODES)
    mode = Random(f"{seed} mode").choice(modes)
    size = max(size, 3) if Feature.ARBITER in features else size
    setup = Setup(seed=seed, features=features, drawn=features | chosen, size=size, mode=mode)
    gets_two_node = mode is Mode.WAIT_FOR_ALL and Feature.IGNORE in setup.possible  # That policy switches it on.
    is_unsafe = setup.size == 2 and (mode in (Mode.PLAIN, Mode.PING) or gets_two_node) and not setup.has_fencing
    return msgspec.structs.replace(setup, mode=Mode.TIE_BREAKER) if is_unsafe else setup


def can_meet(one: Feature, other: Feature) -> bool:
    """Can a run have both? Only the way of fencing stays the same all through a run."""
    ways = frozenset().union(*_FENCINGS)
    return not {one, other} <= ways or any({one, other} <= row for row in _FENCINGS)


def weighted(random: Random, weights: dict[_Choice, int]) -> _Choice:
    """One of the keys."""
    return random.choices(list(weights), list(weights.values()))[0]


def names(features: Features) -> list[str]:
    """Their names, in the order of `Feature`."""
    return [one.value for one in Feature if one in features]


def _independent() -> list[Feature]:
    return [one for one in Feature if not any(one in row for rows in _ALTERNATIVES for row in rows)]


def _row(rows: dict[Features, int], drawn: Features, wishes: Wishes) -> Features:
    """The row that was drawn, or else the first that agrees with the wishes."""
    wanted = wishes.on & frozenset().union(*rows)
    for row in (drawn, drawn - wishes.off, *rows):
        if row in rows and wanted <= row and row.isdisjoint(wishes.off):
            return row
    raise ValueError(f"no cluster has such a choice among {', '.join(names(frozenset().union(*rows)))}")
