"""Nodes send each other what has changed, and a whole copy where a difference does not fit.

The simulator compares each copy with what was sent (S19).
"""

from __future__ import annotations

from collections import Counter

import pytest

from hashelld.cib.edit import Put
from hashelld.core.dc.pictures.sender import BURST_MS, MESSAGE_MS, REFRESH_MS
from hashelld.model.ids import NodeId
from hashelld.wire.codec import encode_envelope
from hashelld.wire.peer import Envelope, Picture, PictureChange, PictureMissed, Report, ReportMissed, Status
from tests.sim.checks.convergence import converge
from tests.sim.configuration import primitive, with_attribute, with_target_role
from tests.sim.faults.settings import Faults
from tests.sim.runs import configure
from tests.sim.scenarios.steps import START_MS, finish, pair, settled
from tests.sim.world import SimWorld


KINDS = (Status, Report, ReportMissed, Picture, PictureChange, PictureMissed)


def overheard(world: SimWorld) -> list[Envelope]:
    """The statuses and pictures that are sent from now on."""
    heard: list[Envelope] = []
    world.network.ears.append(lambda one: heard.append(one) if isinstance(one.body, KINDS) else None)
    return heard


def kinds(heard: list[Envelope]) -> Counter[type]:
    return Counter(type(one.body) for one in heard)


def standby(world: SimWorld, name: str, value: str | None = "on") -> None:
    world.committed(world.dc(), with_attribute(world.known_cib, NodeId(name), "standby", value))


def is_told_everywhere(world: SimWorld) -> bool:
    nodes = [world.daemon(name).node for name in world.names]
    statuses = [node.machines.lrm.status() for node in nodes]
    return all([view.status for view in node.role.picture] == statuses for node in nodes)


def bytes_for_a_stop(resources: int) -> int:
    world = settled(3)
    world.committed(world.dc(), *(Put(primitive(f"r{at}", interval="1h")) for at in range(resources)))
    converge(world, START_MS)
    name = next(name for name in world.host(pair(world)[1]).agents.active() if name.startswith("r"))
    edit = with_target_role(world.known_cib, name, "Stopped")
    assert edit is not None
    heard = overheard(world)
    world.committed(world.dc(), edit)
    world.run(3 * REFRESH_MS)
    assert not world.active_on(name)
    assert set(kinds(heard)) == {Report, PictureChange}
    assert is_told_everywhere(world)
    return sum(len(encode_envelope(one)) for one in heard)


@pytest.mark.gate
def test_a_stop_costs_the_same_bytes_among_many_resources_as_among_few() -> None:
    assert bytes_for_a_stop(60) < 1.3 * bytes_for_a_stop(6)


def test_at_rest_only_empty_changes_are_sent() -> None:
    world = settled(3)
    world.run(REFRESH_MS)
    heard = overheard(world)
    world.run(5 * REFRESH_MS)
    assert kinds(heard) == {PictureChange: 10}
    assert {len(one.body.news) for one in heard if isinstance(one.body, PictureChange)} == {1}


def lose(world: SimWorld, sender: str, *lost: type, span_ms: int) -> None:
    """For a time, no message of these kinds from this node arrives."""
    world.network.tongues[NodeId(sender)] = lambda one: [] if isinstance(one.body, lost) else [one]
    world.run(span_ms)
    world.network.tongues.clear()


@pytest.mark.parametrize(
    ("is_of_dc", "change", "question", "whole"),
    [(False, Report, ReportMissed, Status), (True, PictureChange, PictureMissed, Picture)],
)
def test_after_the_last_change_was_lost_a_whole_copy_follows(
    *, is_of_dc: bool, change: type, question: type, whole: type
) -> None:
    world = settled(3)
    (dc, member), heard = pair(world), overheard(world)
    standby(world, member)
    lose(world, dc if is_of_dc else member, change, span_ms=3_000)
    assert not is_told_everywhere(world)
    world.until(lambda: is_told_everywhere(world), 2 * REFRESH_MS, "all pictures are true")
    assert kinds(heard)[whole] == kinds(heard)[question] == (2 if is_of_dc else 1)
    finish(world)


@pytest.mark.gate
def test_copies_are_true_under_loss_with_new_dcs() -> None:
    world = SimWorld(3, 5, Faults(message_loss=0.1, duplicate=0.1, reorder=0.1))
    world.boot()
    configure(world)
    for name in world.names:
        converge(world, START_MS)
        world.host(name).power_cut()
        world.run(5_000)
        finish(world)
    world.until(lambda: is_told_everywhere(world), 2 * REFRESH_MS, "all pictures are true")
    assert world.pictures.compared


@pytest.mark.gate
def test_many_members_get_fewer_pictures_each_encoded_once() -> None:
    world = settled(9)
    world.committed(world.dc(), *(Put(primitive(f"r{at}", interval="1h")) for at in range(20)))
    for host in world.hosts.values():
        host.agents.slow_ms["*", "monitor"] = 200 + 7 * world.names.index(host.name)
    heard, span_ms = overheard(world), 2_000
    world.run(span_ms)
    changes = [one.body for one in heard if isinstance(one.body, PictureChange)]
    assert span_ms / MESSAGE_MS / 2 < len(changes) <= (span_ms + BURST_MS) / MESSAGE_MS + 8
    assert len(changes) == 8 * len(set(map(id, changes)))
