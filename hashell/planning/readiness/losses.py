"""The loss of one node, link, fencing device, SBD disk or arbiter."""

from __future__ import annotations

from collections.abc import Callable, Iterator

import msgspec
from msgspec.structs import replace

from hashell.outcomes.readiness import QUORUM_DISK, Loss, LossKind, Survival, Wait
from hashell.planning import whatif
from hashell.planning.readiness.links import Links
from hashell.planning.readiness.takeover import Cluster, Takeover
from hashelld.cib.properties import NoQuorum, properties
from hashelld.cib.relations import resources_in
from hashelld.model.constraint import Location
from hashelld.model.ids import NodeId, ResourceId
from hashelld.model.wording import listed, stated
from hashelld.takeover.coverage import Means
from hashelld.takeover.devices import configured_devices


class Part(msgspec.Struct, frozen=True):
    """Something that can be lost, and how to find out what then happens."""

    kind: LossKind
    name: str
    lose: Callable[[Cluster, str], Loss]


def parts_of(cluster: Cluster) -> Iterator[Part]:
    """Everything that works now, and can be lost."""
    voters, setup = cluster.voters, cluster.status.setup
    yield from (Part(LossKind.NODE, node, _node) for node in cluster.nodes)
    if voters.arbiter is not None and voters.is_arbiter_heard:
        yield Part(LossKind.ARBITER, QUORUM_DISK if voters.arbiter == voters.disk else voters.arbiter, _arbiter)
    yield from (Part(LossKind.PING, name, _ping) for name in sorted(voters.pings))
    if setup is not None and len(cluster.nodes) > 1:
        links = Links(cluster.status)
        yield from (
            Part(LossKind.LINK, one.address, _link) for at, one in enumerate(setup.links) if links.is_working(at)
        )
    if cluster.has_fencing:
        for device in configured_devices(cluster.view.cib):
            if not device.is_stopped and device.id not in cluster.broken:
                yield Part(LossKind.DEVICE, device.id, _device)
    yield from (Part(LossKind.DISK, name, _sbd_disk) for name in cluster.disks.names)


def _loss(kind: LossKind, name: str, takeover: Takeover) -> Loss:
    obstacle = takeover.obstacle
    is_stuck = obstacle is not None and (obstacle.cause == "fencing" or obstacle.is_midway)
    fails = is_stuck or any(fate.kind.is_down for fate in takeover.fates)
    after_ms = max((fate.after_ms for fate in takeover.fates if fate.after_ms is not None), default=None)
    return Loss(
        kind=kind,
        name=name,
        survival=Survival.FAILS if fails else Survival.SURVIVES if obstacle is None else Survival.WEAKENED,
        cause="" if obstacle is None else obstacle.cause,
        text="" if obstacle is None else obstacle.text,
        advice="" if obstacle is None else obstacle.advice,
        services=takeover.fates,
        after_ms=after_ms,
        waits=takeover.waits if after_ms is not None else (),
        asked=takeover.asked,
    )


def _weakened(loss: Loss, text: str, advice: str = "") -> Loss:
    """The loss leaves the cluster less protected, unless it does worse."""
    if loss.survival is not Survival.SURVIVES:
        return loss
    return replace(loss, survival=Survival.WEAKENED, text=text, advice=advice)


def _node(cluster: Cluster, name: str) -> Loss:
    return _loss(LossKind.NODE, name, cluster.going_on_with(cluster.voters.present - {name}))


def _arbiter(cluster: Cluster, name: str) -> Loss:
    side = cluster.voters.present - {cluster.voters.arbiter}
    if not cluster.voters.has_quorum(side):
        return _loss(LossKind.ARBITER, name, cluster.going_on_with(side))
    return _with_needed_nodes(cluster, _loss(LossKind.ARBITER, name, Takeover()), side)


def _ping(cluster: Cluster, name: str) -> Loss:
    return _with_needed_nodes(cluster, _loss(LossKind.PING, name, Takeover()), cluster.voters.present, name)


def _with_needed_nodes(cluster: Cluster, loss: Loss, side: frozenset[NodeId], silent_ping: str = "") -> Loss:
    """Name the nodes that may be lost now, but not after this loss."""
    needed = [
        node
        for node in cluster.nodes
        if cluster.without_quorum(side - {node}, silent_ping)
        and not cluster.without_quorum(cluster.voters.present - {node})
    ]
    return _weakened(loss, f"nothing would take over if {listed(needed, 'or')} were lost, too") if needed else loss


def _device(cluster: Cluster, name: str) -> Loss:
    """The device answers nobody any more. Resources that depend on it stop once its monitor has failed."""
    cib = cluster.view.cib
    is_tied = cib.parent_of(name) is not None or any(
        not isinstance(one, Location) and name in resources_in(cib, one) for one in cib.constraints
    )
    takeover = Takeover()
    if is_tied:
        view = cluster.view
        for node in cluster.nodes:
            view = whatif.ended(view, whatif.Ended(ResourceId(name), "start", 0, node, 1))
        takeover = cluster.recovered(view)
    return _with_unfenceable(_loss(LossKind.DEVICE, name, takeover), cluster, cluster, name)


def _with_unfenceable(loss: Loss, before: Cluster, after: Cluster, *broken: str) -> Loss:
    """Name the nodes that can be fenced now, but not after this loss."""
    if len(before.nodes) <= 1 or not before.has_fencing:
        return loss
    present = before.voters.present
    bare = [
        node
        for node in before.nodes
        if after.cover(node, present - {node}, broken).means is Means.NONE
        and before.cover(node, present - {node}).means is not Means.NONE
    ]
    return _weakened(loss, f"{listed(bare)} could not be fenced") if bare else loss


def _sbd_disk(cluster: Cluster, name: str) -> Loss:
    """No node reads the disk any more. After its watchdog's timeout, sbd resets those that have too few left."""
    after = cluster.without_disk(name)
    reset = [node for node in cluster.nodes if after.disks.is_reset(node) and not cluster.coverage.unread(node)]
    if not reset:
        return _with_unfenceable(_loss(LossKind.DISK, name, Takeover()), cluster, after)
    takeover = after.going_on_with(cluster.voters.present.difference(reset), Wait("sbd", cluster.disks.watchdog_ms))
    loss, unread = _loss(LossKind.DISK, name, takeover), cluster.disks.unread(reset[0])
    advice = "use three disks on separate storage: cluster sbd setup DISK DISK DISK"
    advice = f"repair {listed(unread)}, or the path to it from {reset[0]}; see: cluster sbd" if unread else advice
    if len(reset) == len(cluster.nodes):
        loss = replace(loss, survival=Survival.FAILS)
        text = "sbd resets all nodes"
    else:
        text = f"sbd resets {listed(reset)}"
        if loss.text:
            text += f", and {loss.text}"
    fates = (
        replace(one, why=text, advice=advice) if one.why and one.why == loss.text else one for one in loss.services
    )
    cause = "reset" if unread else "only-disk"
    return replace(_weakened(loss, text), cause=cause, text=text, advice=advice, services=tuple(fates))


def _link(cluster: Cluster, address: str) -> Loss:
    """The whole network of a link fails. Nodes stay together if they hear each other over another one."""
    assert cluster.status.setup is not None
    voters, links = cluster.voters, Links(cluster.status)
    machines = voters.present - {voters.disk} if not cluster.is_pacemaker else frozenset(cluster.nodes)
    sides = links.sides_without([link.address for link in cluster.status.setup.links].index(address), machines)
    if len(sides) == 1:
        return replace(_loss(LossKind.LINK, address, Takeover()), text="the nodes talk over another link")
    loss = _split(cluster, address, sides)
    if links.count > 1:
        silent = sorted(machines - max(sides, key=len))
        return replace(loss, advice=f"repair the other links: {stated(silent, 'is')} heard only over this one")
    # One address may stand for bonded cables and two switches, which cannot be seen from here.
    advice = "unless this network is redundant, give each node an address in a second one"
    return replace(loss, survival=Survival.WEAKENED, cause="only-link", advice=advice)


def _split(cluster: Cluster, address: str, sides: list[frozenset[NodeId]]) -> Loss:
    """The cluster falls apart into these sides. The quorum disk votes with the DC, if that reaches it."""
    voters = cluster.voters
    extra = voters.present.difference(*sides)
    reaching = [node for node in cluster.full_nodes if not voters.without_arbiter({node})]
    holder = cluster.status.dc if cluster.status.dc in reaching else next(iter(reaching), None)
    sides = [side | extra if holder in side else side for side in sides]
    able = [side for side in sides if not side.isdisjoint(cluster.full_nodes) and voters.has_quorum(side)]
    policy = properties(cluster.view.cib).no_quorum
    if cluster.is_pacemaker and policy is NoQuorum.IGNORE:
        able = sides
    if len(able) > 1:
        if not cluster.has_fencing:
            text = "each node continues alone, and services run twice"
            return Loss(kind=LossKind.LINK, name=address, survival=Survival.FAILS, cause="split", text=text)
        loss = _loss(LossKind.LINK, address, max(map(cluster.going_on_with, able), key=_harm))
        if loss.fails:
            return loss
        text = "the nodes race to fence each other, and the winner takes over"
        if default := cluster.coverage.default_delay:
            text = f"{default.winner} fences {default.waiting}, and takes over"
            loss = _loss(
                LossKind.LINK, address, cluster.going_on_with(next(side for side in able if default.winner in side))
            )
        return Loss(kind=LossKind.LINK, name=address, survival=Survival.WEAKENED, text=text, after_ms=loss.after_ms)
    if able:
        loss = _loss(LossKind.LINK, address, cluster.going_on_with(able[0]))
        cut_off = [node for node in cluster.nodes if node not in able[0]]
        return _weakened(loss, stated(cut_off, "is cut off")) if cut_off else loss
    return _loss(LossKind.LINK, address, cluster.fallen_apart())


def _harm(takeover: Takeover) -> tuple[int, int]:
    down = sum(fate.kind.is_down for fate in takeover.fates)
    return down, max((fate.after_ms or 0 for fate in takeover.fates), default=0)
