"""Deletes resources so that their services keep running.

The first commit marks them, and each node notes that for what it runs. After the deletion, it forgets those instances.
So no plan stops them, wherever the command is interrupted.
"""

from __future__ import annotations

from collections.abc import Collection
from functools import partial

from msgspec.structs import replace

from hashell.configuration.changes import CONFIGURE
from hashell.configuration.checks import attempt, check_change
from hashell.configuration.objects import resource_of, with_meta
from hashell.editing import change
from hashell.errors import Refused
from hashell.outcomes import Message
from hashell.planning.waiting.wait import settle
from hashell.session.session import Session
from hashell.settings import HASHELLD
from hashell.status.overview import instances
from hashelld.agents.needs import own_unit
from hashelld.cib.edit import Edit, apply
from hashelld.cib.maintenance import KEEP_RUNNING, MAINTENANCE
from hashelld.cib.references import names_in, referrers
from hashelld.cib.resources import with_members
from hashelld.cib.view import ClusterView
from hashelld.model.history import StopTerms
from hashelld.model.ids import without_number
from hashelld.model.resource import Resource
from hashelld.model.wording import by_count, listed
from hashelld.wire.client import StatusIs
from hashelld.wire.features import OLDEST_VERSION


def leave(session: Session, ids: Collection[str], *, cascade: bool) -> Message:
    """Delete resources with their members and their own constraints."""
    cib = session.applied().cib
    names = with_members(cib, (resource_of(cib, name).id for name in ids))
    _check(session, names)
    edits = _deletion(session, names, cascade=cascade)
    warnings = check_change(session, cib, apply(cib, edits)).settle(is_forced=session.options.force)
    places = _terms(session.status(), names)
    running, advice = sorted({without_number(name) for name, _ in places}), _advice(session, places)
    session.running.meant_to_stop = names
    session.intend(
        f"leave {listed(sorted(ids))} running, without the cluster",
        edits=edits,
        events=(partial(_without, names),),
        question=f"The cluster will no longer watch or move {listed(sorted(ids))}. Go on?",
    )
    marks = tuple(edit for name in running for edit in with_meta(cib, name, MAINTENANCE, KEEP_RUNNING))
    version = session.commit(marks).version
    settle(session, version, shows_change=lambda now: all(one.stays for one in _terms(now, running).values()))
    _check(session, names)
    version = session.commit(_deletion(session, names, cascade=cascade)).version
    settle(session, version, shows_change=lambda now: not _terms(now, running))
    return Message(
        text=f"Removed {' '.join(sorted(names))} from the cluster.{advice}",
        data={"changed": True, "version": str(version), "kept_running": running},
        warnings=warnings,
    )


def _check(session: Session, names: Collection[str]) -> None:
    if session.level == CONFIGURE:
        raise Refused("--keep-running acts at once, and is no part of a draft. Leave the level first: up")
    if not session.client.has_cluster or session.client.software != HASHELLD:
        raise Refused("--keep-running needs a cluster of hashelld.")
    status = session.status()
    versions = {status.node: status.daemon_version} | {link.node: link.daemon_version for link in status.links}
    if old := [one.node for one in status.nodes if one.online and versions.get(one.node) in ("", OLDEST_VERSION)]:
        raise Refused(f"hashelld on {listed(old)} may be too old, and would stop the service. Upgrade it first.")
    for one in instances(session):
        if one.resource in names and one.may_run_on:
            nodes = listed(one.may_run_on)
            raise Refused(f"{one.resource} may run on {nodes}, and would be stopped there later. See: status")


def _deletion(session: Session, names: frozenset[str], *, cascade: bool) -> tuple[Edit, ...]:
    cib = session.applied().cib
    others = {one.id for one in cib.resources} - names
    users = (one for name in names for one in referrers(cib, name) if one.id not in names)
    ties = sorted({one.id for one in users if isinstance(one, Resource) or names_in(one) & others})
    if ties and not cascade:
        raise Refused(
            f"{listed(ties)} {by_count(len(ties), 'ties', 'tie')} it to resources that stay in the cluster.\n"
            "  Name those too, or add --cascade. They may then start or move without it."
        )
    return attempt(lambda: change.delete(cib, sorted(names), cascade=True))


def _terms(status: StatusIs, names: Collection[str]) -> dict[tuple[str, str], StopTerms]:
    """What the nodes have noted, by instance and node."""
    found = (
        (name, one.node, terms) for one in status.nodes if one.online for name, terms in one.status.started.items()
    )
    return {(name, node): terms for name, node, terms in found if without_number(name) in names}


def _without(names: Collection[str], view: ClusterView) -> ClusterView:
    nodes = []
    for node in view.nodes:
        operations = tuple(one for one in node.status.operations if without_number(one.resource) not in names)
        started = {name: terms for name, terms in node.status.started.items() if without_number(name) not in names}
        nodes.append(replace(node, status=replace(node.status, operations=operations, started=started)))
    return replace(view, nodes=tuple(nodes))


def _advice(session: Session, places: Collection[tuple[str, str]]) -> str:
    """What runs on, and what is now up to the administrator."""
    if not places:
        return ""
    lines = [" The rest is up to you:"]
    for node in session.status().nodes:
        if names := sorted({without_number(name) for name, at in places if at == node.node}):
            agents = (agent for name, agent in node.status.agents.items() if without_number(name) in names)
            units = " ".join(sorted(set(filter(None, map(own_unit, agents)))))
            keep, them = by_count(len(names), "keeps", "keep"), by_count(len(names), "it", "them")
            how = f": systemctl enable {units}" if units else "."
            lines.append(f"  {listed(names)} {keep} running on {node.node}. Have the boot start {them} there{how}")
    lines.append("  Elsewhere, disable these services, also in /etc/fstab. Nothing prevents a second copy any more.")
    return "\n".join(lines)
