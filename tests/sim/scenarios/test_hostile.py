"""A member with the cluster's key sends wrong messages: the invariants hold, and the cluster recovers afterwards."""

from __future__ import annotations

from typing import Final

import pytest
from msgspec.structs import replace

from hashelld.core.message_checks import AHEAD_TOLERATED
from hashelld.model.ids import NUMBER_HIGHEST, Epoch, NodeId
from hashelld.wire.codec import ProtocolError, decode_envelope, encode_envelope
from hashelld.wire.peer import Envelope, Handover, LeaveGranted, PreVoteAnswer, Refusal
from tests.searches import tiered
from tests.sim.modes import SIZES, Mode, clusters
from tests.sim.runs import run_seed
from tests.sim.scenarios.steps import finish, pair, settled, starts
from tests.sim.world import SimWorld


pytestmark = pytest.mark.gate

NAMES: Final = ("alpha", "beta", "gamma", "service", "disk")


def check(seed: int, nodes: int, mode: Mode) -> None:
    verdict = run_seed(seed, nodes, mode, is_hostile=True)
    replay = f"python -m tests.sim --seed {seed} --nodes {nodes} --mode {mode.value} --hostile"
    assert not verdict.failure, f"{replay}\n{verdict.trace}\n{verdict.failure}"


@pytest.mark.parametrize(("nodes", "mode"), tiered(clusters(2)))
def test_modes(nodes: int, mode: Mode) -> None:
    check(1, nodes, mode)


@pytest.mark.release
@pytest.mark.parametrize("nodes", SIZES)
@pytest.mark.parametrize("seed", range(4001, 4006))
def test_more_seeds(seed: int, nodes: int) -> None:
    check(seed, nodes, Mode.PLAIN)


@pytest.mark.release
@pytest.mark.parametrize(("seed", "nodes"), [(3, 5), (4, 2), (6, 4), (32, 2), (47, 5)])
def test_seeds(seed: int, nodes: int) -> None:
    check(seed, nodes, tuple(Mode)[seed // len(SIZES) % len(Mode)])


def test_wrong_messages_are_sent() -> None:
    """They reach the other nodes, or the codec refuses them."""
    world = settled(3)
    world.turn_hostile(world.dc())
    hostile = world.hostile
    assert hostile is not None
    world.until(lambda: hostile.said > 5 and hostile.refused > 0, 300_000, "some lies are sent, and one is refused")
    finish(world)


def tell(world: SimWorld, liar: str, receiver: str, body: object, epoch: Epoch | None = None) -> None:
    """Replace the next message from `liar` to `receiver` by this body."""

    def say(envelope: Envelope) -> list[Envelope]:
        if envelope.receiver != receiver:
            return [envelope]
        del world.network.tongues[NodeId(liar)]
        return [replace(envelope, body=body, epoch=epoch or envelope.epoch)]

    world.network.tongues[NodeId(liar)] = say
    world.until(lambda: NodeId(liar) not in world.network.tongues, 10_000, f"{liar} sends a message")
    world.run(200)


def test_epoch_numbers_do_not_run_out() -> None:
    """A node that sends a number out of reach is ignored, so there is always a higher number for the next election."""
    world = settled(3)
    dc, liar = pair(world)
    for body in (PreVoteAnswer(1, granted=False, promised=NUMBER_HIGHEST), Refusal("older epoch")):
        tell(world, liar, dc, body, Epoch(NUMBER_HIGHEST, NodeId(liar)))
    world.host(dc).crash_daemon(2_000)
    finish(world)
    assert all(host.disk.content.promised < AHEAD_TOLERATED for host in world.hosts.values())


def test_epoch_numbers_have_bounds() -> None:
    """The codec refuses a message with a number that no store could hold."""
    world = settled(2)
    seen: list[Envelope] = []
    world.network.ears.append(seen.append)
    world.until(lambda: bool(seen), 5_000, "a message")
    for number in (-1, NUMBER_HIGHEST + 1):
        with pytest.raises(ProtocolError):
            decode_envelope(encode_envelope(replace(seen[0], epoch=Epoch(number, NodeId("n1")))))
    assert decode_envelope(encode_envelope(seen[0])) == seen[0]


@pytest.mark.parametrize("body", [Handover(), LeaveGranted(is_running=True)])
def test_only_the_dc_can_hand_over_or_grant_a_leave(body: object) -> None:
    """A member sends such a message: there is no new candidate, no daemon ends, and no resource moves."""
    world = settled(3)
    dc, liar = pair(world)
    began, promised = world.timeline.now, world.host(dc).disk.content.promised
    tell(world, liar, dc, body)
    world.run(5_000)
    assert world.dc() == dc
    assert world.host(dc).disk.content.promised == promised
    assert not any(starts(world, name, began) for name in NAMES)
    finish(world)
