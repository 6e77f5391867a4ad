"""Examines the losses one after the other, and says whether the cluster is ready."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence

from msgspec.structs import replace

from hashell.errors import NoSuch, Refused
from hashell.outcomes import Readiness
from hashell.outcomes.readiness import FateKind, Loss, LossKind, Survival
from hashell.planning.failures.starts import FailedStart, failed_starts, losses_needing
from hashell.planning.holds import holds_in, new_holds
from hashell.planning.prospects import Prospects, located
from hashell.planning.readiness.losses import Part, parts_of
from hashell.planning.readiness.lost_devices import lost_with_nodes
from hashell.planning.readiness.networks import with_networks
from hashell.planning.readiness.services import running_in
from hashell.planning.readiness.takeover import Cluster
from hashell.planning.stale_copies import blocked_writes, unchecked
from hashell.planning.tickets import depending, ticket_lines
from hashell.planning.uncontrolled import Uncontrolled, uncontrolled
from hashell.views.checks.readiness import NAMES_MAX, some
from hashelld.cib.diagnostic import suggest
from hashelld.cib.holds import holding, last_primaries
from hashelld.cib.view import ClusterView
from hashelld.model.ids import NodeId
from hashelld.model.incident import Incident
from hashelld.model.wording import by_count, listed, stated
from hashelld.policy.primaries import before_promotion
from hashelld.takeover.unfenced import failing
from hashelld.takeover.unpromised import held_takeover
from hashelld.wire.client import HIDDEN_QUORUM, StatusIs
from hashelld.wire.self_check import Lack


GoOn = Callable[[Part, int, int], bool]
"""Is asked before each part, with its number and the number of all. False leaves the part unexamined."""


def examine(
    view: ClusterView,
    status: StatusIs,
    *,
    names: Collection[str] = (),
    go_on: GoOn | None = None,
    is_quick: bool = False,
    more_lacks: Mapping[NodeId, Sequence[Lack]] | None = None,
    enabled: Mapping[NodeId, Sequence[Lack]] | None = None,
    incidents: Sequence[Incident] | None = None,
) -> Readiness:
    """The readiness of a cluster for the loss of each of its parts, or of those with these `names`.

    With `is_quick` the verdicts are the same, but a service may end on another node than the one that is named, and
    some notes are left out. `more_lacks` count like those that the nodes tell themselves, and `enabled` replaces
    their `enabled_units`. `incidents` are all that the cluster remembers; by default, those of the last day count.
    """
    if status.quorum == HIDDEN_QUORUM:
        raise Refused("Access rights hide the state of the cluster from you, so its readiness cannot be determined.")
    if not status.quorum.has_quorum:
        return Readiness(is_ready=False, summary=f"the cluster has no quorum now ({status.quorum.reason})")
    if held := held_takeover(view.cib, status):
        return Readiness(is_ready=False, summary=held)
    if unfenced := failing(view, status):
        return Readiness(is_ready=False, summary=unfenced[0].text)
    cluster = Cluster(view, status, is_quick=is_quick, more_lacks=more_lacks)
    known = list(parts_of(cluster))
    _demand(names, [part.name for part in known])
    parts = [part for part in known if not names or part.name in names]
    losses = tuple(
        part.lose(cluster, part.name)
        if go_on is None or go_on(part, number, len(parts))
        else Loss(kind=part.kind, name=part.name, survival=Survival.UNEXAMINED)
        for number, part in enumerate(parts, start=1)
    )
    found = Readiness(
        is_ready=not cluster.lacks.gaps
        and all(loss.survival in (Survival.SURVIVES, Survival.WEAKENED) for loss in losses),
        summary=_summary(cluster, losses, is_whole=not names),
        losses=losses,
        placement=tuple(
            (one.resource, one.node, one.role) for all_ in cluster.running.services.values() for one in all_
        ),
        assumed=tuple(cluster.durations.assumed) if any(loss.after_ms is not None for loss in losses) else (),
        notes=(
            *_missing(cluster),
            *_held_after(view, losses),
            *_lacking(cluster, losses),
            *(() if is_quick else lost_with_nodes(cluster, losses)),
            *_unknown(cluster, losses),
        ),
        is_detailed=bool(names),
    )
    if found.is_ready and (hung := [one for one in cluster.stale if one.may_hang]):
        found = replace(found, is_ready=False, has_fault=True, summary=hung[0].text)
    found = with_networks(_with_unclear_devices(found, cluster), view, status)
    found = _with_outages(
        _with_full_disks(_with_units(found, uncontrolled(view, status, enabled)), status), cluster, view
    )
    found = _with_failed_starts(found, failed_starts(view, incidents or status.incidents))
    return replace(found, notes=tuple(note for note in found.notes if note != found.summary))


def _with_failed_starts(found: Readiness, failed: Sequence[FailedStart]) -> Readiness:
    """A plan takes every start for a success. One that failed last time may well fail again."""
    needed = [one for one in failed if losses_needing(one, found.losses)]
    notes = (f"{one.text}: {one.words}; after the repair: {one.command}" for one in needed[:NAMES_MAX])
    found = replace(found, notes=(*notes, *found.notes))
    if found.is_ready and needed:
        summary = f"a takeover would rely on {needed[0].node}, where the last start of {needed[0].resource} failed"
        return replace(found, is_ready=False, has_fault=True, summary=summary)
    return found


def _with_outages(found: Readiness, cluster: Cluster, view: ClusterView) -> Readiness:
    """A cluster whose service is down is not ready, unless the service waits for a ticket.

    A recovery or promotion that is only planned does not count, because it may fail as the last one did.
    """
    names = [*cluster.running.down, *cluster.running.unpromoted(view.cib)]
    if cluster.view.nodes != view.nodes:
        now = running_in(view)
        names += (*(name for name in now.down if name in now.services), *now.unpromoted(view.cib))
    names += () if cluster.status.is_restricted else blocked_writes(view)
    waiting = depending(view, ticket_lines(view)) if names else ()
    down = [name for name in dict.fromkeys(names) if name not in waiting]
    if not down or not any(node.status.operations for node in view.nodes):
        return found
    text = f"{some(down)} {by_count(len(down), 'is', 'are')} down already"
    summary = found.summary if any(loss.fails for loss in found.losses) else text
    return replace(found, is_ready=False, has_fault=True, summary=summary, notes=(f"{text}; see: status", *found.notes))


def _with_unclear_devices(found: Readiness, cluster: Cluster) -> Readiness:
    """A protection that the administrator counts on is missing, even if something else can fence the nodes."""
    unclear = cluster.coverage.unclear if cluster.has_fencing else ()
    found = replace(found, notes=(*(one.text for one in unclear[:NAMES_MAX]), *found.notes))
    if found.is_ready and unclear:
        return replace(found, is_ready=False, has_fault=True, summary=unclear[0].text)
    return found


def _with_units(found: Readiness, told: Iterable[Uncontrolled]) -> Readiness:
    """A fenced node boots. If it then starts a unit by itself, that runs twice."""
    units = sorted(told, key=lambda one: not one.is_single)
    found = replace(found, notes=(*(f"{one.text}: {one.advice}" for one in units[:NAMES_MAX]), *found.notes))
    if found.is_ready and units and units[0].is_single:
        return replace(
            found, is_ready=False, has_fault=True, summary=f"systemd may run a second copy of {units[0].resources[0]}"
        )
    return found


def _with_full_disks(found: Readiness, status: StatusIs) -> Readiness:
    """The store has set room aside, but not every file system can do that, and it runs out."""
    flaws = {node: check.disk_flaw for node, check in status.checks.items() if check.disk_flaw}
    notes = (f"on {node}, {flaw}: make room on the disk, or repair it" for node, flaw in flaws.items())
    found = replace(found, notes=(*notes, *found.notes))
    if not flaws or any(loss.fails for loss in found.losses):
        return found
    summary = f"{some(list(flaws))} may be unable to store a vote, and would then leave the cluster"
    return replace(found, is_ready=False, has_fault=True, summary=summary)


def _demand(names: Collection[str], known: list[str]) -> None:
    for name in names:
        if name not in known:
            hint = suggest(name, known) or f"these are: {', '.join(known)}"
            raise NoSuch(f"there is no node, link, fencing device, disk or arbiter '{name}' that works now; {hint}")


def _summary(cluster: Cluster, losses: tuple[Loss, ...], *, is_whole: bool) -> str:
    failing = [loss.called for loss in losses if loss.fails]
    unexamined = [loss.called for loss in losses if loss.survival is Survival.UNEXAMINED]
    if failing:
        named = listed(failing, "or") if len(failing) <= NAMES_MAX else f"any of {len(failing)} parts"
        return f"the cluster would not survive the loss of {named}"
    if unexamined:
        return f"{len(unexamined)} of {len(losses)} losses were not examined"
    if cluster.lacks.gaps:
        return f"it is not fully known what is missing on {some(list(cluster.lacks.gaps))}"
    if not is_whole:
        is_harmless = not any(fate.kind.is_down for loss in losses for fate in loss.services)
        names = listed((loss.called for loss in losses), "or")
        return f"every service would survive the loss of {names}" if is_harmless else f"{names} is the only one"
    if not cluster.running.services:
        return "no service runs that could be lost"
    return f"every service{' that runs' if cluster.running.down else ''} would survive the loss of any one node"


def _missing(cluster: Cluster) -> Iterator[str]:
    """What is lost already."""
    status, voters = cluster.status, cluster.voters
    if not status.is_restricted:
        yield from (one.text for one in cluster.stale)
        yield from unchecked(cluster.view)
    yield from (f"{one.text}: {one.command}" for one in holds_in(cluster.view.cib))
    if absent := [node for node in cluster.coverage.nodes if node not in cluster.nodes]:
        yield stated(absent, "is not online")
    if voters.arbiter is not None and not voters.is_arbiter_heard:
        yield f"{'the quorum disk' if voters.arbiter == voters.disk else voters.arbiter} does not vote now"
    if apart := voters.without_arbiter(voters.present):
        yield f"{listed(apart)} cannot reach {voters.arbiter_called}"
    for node in filter(cluster.disks.unread, cluster.nodes):
        yield cluster.disks.unread_text(node)
    if cluster.broken:
        yield stated(sorted(cluster.broken), "has failed")
    yield from _missing_links(status)


def _missing_links(status: StatusIs) -> Iterator[str]:
    if status.setup is None:
        return
    for link in status.setup.links:
        if link.is_missing:
            yield f"{status.node} does not have its address {link.address}"
        elif link.silent:
            yield stated(link.silent, f"is not heard over link {link.address}")


def _held_after(view: ClusterView, losses: tuple[Loss, ...]) -> Iterator[str]:
    """The holds that the loss of a primary would begin."""
    if not view.is_of_hashelld:
        return
    for name, clone in holding(view.cib).items():
        fates = (fate for loss in losses if loss.name in last_primaries(view.cib, clone) for fate in loss.services)
        for fate in (one for one in fates if one.service == clone and one.kind is FateKind.PROMOTED):
            after = before_promotion(view.cib, name, fate.nodes[0])
            yield from (f"if the primary is replaced, {text}" for text in new_holds(view.cib, after))


def _lacking(cluster: Cluster, losses: tuple[Loss, ...]) -> Iterator[str]:
    """What nodes lack, unless a loss has the remedy for it."""
    if not cluster.lacks.nodes:
        return
    told = {loss.advice for loss in losses} | {fate.advice for loss in losses for fate in loss.services}
    found = cluster.lacks.that_matter(cluster.view.cib, Prospects(located(cluster.view)))
    untold = [one for one in found if one.advice not in told]
    yield from (f"{one.text}: {one.advice}" for one in untold[:NAMES_MAX])
    if len(untold) > NAMES_MAX:
        yield "more is missing; see: cluster health"


def _unknown(cluster: Cluster, losses: tuple[Loss, ...]) -> Iterator[str]:
    """What the answer cannot tell."""
    status, voters = cluster.status, cluster.voters
    yield from cluster.lacks.gaps.values()
    if asked := dict.fromkeys(name for loss in losses if loss.kind is LossKind.NODE for name in loss.asked):
        yield f"{stated(asked, 'has no host list')}: check with node power NODE status that each node is known"
    if not cluster.has_fencing and status.quorum.unsafe:
        yield "without fencing, a node that only seems lost may keep running its services"
    if remote := [node.node for node in status.nodes if node.is_remote]:
        yield f"remote and guest nodes are not examined: {listed(remote)}"
    if status.is_restricted:
        yield "access rights hide parts of the cluster from you: the result covers only what you may see"
    elif status.setup is None:
        pair = ", and two_node" if voters.electorate.two_node else ""
        yield f"votes, timers and links are not known here: one vote for each node is assumed{pair}"
    elif not cluster.is_pacemaker and (mute := [node for node in cluster.nodes if node not in status.setup.checks]):
        text = f"{some(mute)} {by_count(len(mute), 'was', 'were')} not asked for agents, secrets and disks"
        yield f"{text}: hashelld there has just started"
