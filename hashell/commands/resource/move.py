"""`resource move`, `ban` and `clear`."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress
from typing import Annotated

import msgspec
from msgspec.structs import replace

from hashell.configuration.lifetimes import LifetimeRequest, NodeFor, end_of, read_lifetime_request
from hashell.configuration.objects import (
    carry_out,
    check_runnable,
    commit_temporary,
    delete_temporary,
    resource_of,
    settle,
)
from hashell.errors import Failed, HashellError, Refused, TimedOut, Usage
from hashell.grammar.kinds import NodeRef, ResourceRef, Wait, flag
from hashell.grammar.registry import command
from hashell.outcomes import Message, Outcome
from hashell.planning.stale_copies import stale_copies
from hashell.session.goals import Goal, Want
from hashell.session.session import Session
from hashell.status.overview import active_nodes, whereabouts
from hashelld.cib.edit import Delete, Edit, apply
from hashelld.cib.moves import ban, is_for_promoted, move_edits, moves_of, node_of, preference, preference_id, until
from hashelld.cib.resources import promotable_primitives, promoted_max_of
from hashelld.cib.restarts import is_pin
from hashelld.cib.unsupported import obstacles
from hashelld.model.constraint import Location
from hashelld.model.history import Role
from hashelld.model.ids import NodeId, ResourceId
from hashelld.model.wording import listed
from hashelld.policy.active import observed


Keep = Annotated[bool, flag("do not wait; the constraint stays until: resource clear")]


class _Moved(msgspec.Struct, frozen=True):
    """What moves: a resource, or only its instance with one role."""

    resource: ResourceId
    role: Role | None = None

    def __str__(self) -> str:
        return f"The promoted instance of {self.resource}" if self.role else self.resource

    @property
    def role_name(self) -> str | None:
        return self.role.value if self.role else None

    def nodes(self, session: Session) -> tuple[NodeId, ...]:
        return active_nodes(session, self.resource, self.role)

    def is_on(self, session: Session, node: NodeId) -> bool:
        """Does it run only on this node? A role may also be on others: a move leaves other promoted instances alone."""
        return node in self.nodes(session) if self.role else self.nodes(session) == (node,)

    def whereabouts(self, session: Session) -> str:
        return whereabouts(session, self.resource, self.role)


@command(
    "resource",
    "move",
    aliases=("migrate",),
    stops=True,
    examples=(
        "resource move web node2",
        "resource move web node2 for 2h",
        "resource move web node2 --keep",
        "resource move web node2 --dry-run",
        "resource move db-ha node2",
    ),
    in_web=True,
)
def resource_move(
    session: Session, resource: ResourceRef, *node: NodeFor, keep: Keep = False, wait: Wait = False
) -> Outcome:
    """Move a resource to another node.

    Without a node, the resource moves away from its current node. If a promotable clone is already running on the
    target node, its promoted role moves there (a switchover). This is refused if that copy is behind.

    The command waits for the move and then deletes the constraint that caused it, unless the resource would move back.
    It fails if the resource does not arrive, except for a resource that you have stopped. If you interrupt it, it
    deletes the constraint at once, so the resource may stay or move back.

    With --keep or without a node, the constraint remains until `resource clear`; with `for 2h`, it expires after that
    time. In a CIB file or a shadow, it always remains. `force` after the node keeps it, and also bans the node that
    the resource leaves.
    """
    cib = session.applied().cib
    resource_of(cib, resource)
    if resource in obstacles(cib):
        check_runnable(session, cib, resource)
    is_forced = "force" in node and "force" not in session.node_names()
    destination = _read_destination(session, tuple(word for word in node if not is_forced or word != "force"))
    moved = _Moved(resource, Role.PROMOTED if _is_switchover(session, resource, destination) else None)
    if not destination.nodes:
        session.running.goals = (Goal(Want.RUNNING, resource, is_implied=True, before=cib),)
        return _ban(session, moved, destination, wait=wait)
    target = destination.nodes[0]
    if moved.is_on(session, target):
        raise Refused(f"{moved} already runs on {target}.")
    if not session.options.force and cib.derived(promotable_primitives):
        _check_current(session, resource, target)
    left_nodes = active_nodes(session, resource) if is_forced else ()
    bans = [ban(resource, left_nodes[0])] if len(left_nodes) == 1 and target not in left_nodes else []
    edits = _edits(session, destination, preference(resource, target, moved.role_name), *bans)
    session.running.goals = (Goal(Want.ON_NODE, resource, target, is_of_role=bool(moved.role)),)
    if keep or is_forced or destination.for_ms or not session.client.has_cluster:
        stays = f"and stays there{f', banned from {left_nodes[0]},' if bans else ''} {_told_end(resource, destination)}"
        told = f"{moved} moves to {target} {stays}"
        said = carry_out(session, edits, told, wait=wait or session.options.wait)
        if session.running.has_waited and moved.is_on(session, target):
            return replace(said, text=f"{moved} runs on {target} {stays}")
        return said
    session.intend(edits=edits)
    left = f"{preference_id(resource)} may still bind {resource} to {target}. To delete it: resource clear {resource}"
    try:
        said = commit_temporary(session, edits)
        settle(session, session.running.committed)
        return _finish_move(session, moved, target, said)
    except TimedOut as late:
        raise TimedOut(f"{late}\n  {left}", problems=late.problems) from None
    except KeyboardInterrupt:
        if session.running.committed is not None or session.running.has_waited:
            _abort_move(session, resource, left)
        raise


@command(
    "resource",
    "ban",
    stops=True,
    examples=("resource ban web node1", "resource ban web", "resource ban web node1 for 30min"),
    in_web=True,
)
def resource_ban(session: Session, resource: ResourceRef, *node: NodeFor, wait: Wait = False) -> Outcome:
    """Keep a resource away from a node.

    The default is the node where it runs. The ban lasts until `resource clear`, or for a time (`for 30min`).
    """
    resource_of(session.applied().cib, resource)
    return _ban(session, _Moved(resource), _read_destination(session, node), wait=wait)


@command("resource", "clear", aliases=("unmove", "unmigrate", "unban"), examples=("resource clear web",), in_web=True)
def resource_clear(
    session: Session, resource: ResourceRef, node: NodeRef | None = None, *, wait: Wait = False
) -> Outcome:
    """Delete the constraints that move and ban created.

    A clone and the resources in it share their constraints, so any of their names clears all.
    """
    gone = tuple(Delete(old.id) for old in moves_of(session.applied().cib, resource, node))
    session.running.goals = (Goal(Want.RUNNING, resource, is_implied=True),)
    if not gone:
        return Message(text=f"{resource} has no constraints of move or ban.", data={"changed": False})
    return carry_out(session, gone, f"Removed {listed(tuple(edit.id for edit in gone))}.", wait=wait)


def _read_destination(session: Session, words: tuple[str, ...]) -> LifetimeRequest:
    """Read the words after the resource: at most one node, and perhaps a time."""
    destination = read_lifetime_request(session, words)
    if len(destination.nodes) > 1 or destination.is_on is not None or destination.until_reboot:
        raise Usage("Name one node, optionally followed by a time: for 30min")
    return destination


def _told_end(resource: str, destination: LifetimeRequest) -> str:
    return destination.told.strip() + "." if destination.for_ms else f"until: resource clear {resource}"


def _is_switchover(session: Session, resource: ResourceId, destination: LifetimeRequest) -> bool:
    """Does only the promoted role move? It does if the clone runs on the node already, or without one, on several."""
    if not promoted_max_of(session.applied().cib, resource):
        return False
    running = active_nodes(session, resource)
    return destination.nodes[0] in running if destination.nodes else len(running) > 1


def _check_current(session: Session, resource: ResourceId, target: NodeId) -> None:
    """Raise `Refused` for a switchover to a copy that is behind. The constraint would overrule a negative score."""
    status = session.status()
    if status.is_restricted:
        return
    for one in stale_copies(session.applied().cib, status.nodes, status.wall_ms):
        if one.node == target and resource in (one.clone, one.primitive):
            advice = "wait until it has caught up" if one.is_settling else one.advice
            raise Refused(f"{resource} is not moved, because {one.text}. First {advice}")


def _ban(session: Session, moved: _Moved, destination: LifetimeRequest, *, wait: bool) -> Outcome:
    nodes = destination.nodes or moved.nodes(session)
    if len(nodes) != 1:
        raise Refused(f"{moved} runs {moved.whereabouts(session)}: name the node.")
    edits = _edits(session, destination, ban(moved.resource, nodes[0], moved.role_name))
    session.running.goals += (Goal(Want.OFF_NODE, moved.resource, nodes[0], is_of_role=bool(moved.role)),)
    told = f"{moved} is banned from {nodes[0]} {_told_end(moved.resource, destination)}"
    return carry_out(session, edits, told, wait=wait)


def _edits(session: Session, destination: LifetimeRequest, *made: Location) -> tuple[Edit, ...]:
    """The edits that add constraints, for as long as the user has asked."""
    end = end_of(session, destination.for_ms) if destination.for_ms else None
    return move_edits(session.applied().cib, *(until(one, end) for one in made))


def _is_disabled(session: Session, resource: ResourceId) -> bool:
    from hashelld.answers.crm_resource import named

    return all(item.is_disabled for item in named(observed(session.view()), resource))


def _abort_move(session: Session, resource: ResourceId, left: str) -> None:
    """Delete the constraint of an interrupted move. If that fails, warn with the text `left`."""
    try:
        delete_temporary(session, (preference_id(resource),))
        told = f"The move was interrupted, and its constraint was deleted. To see where {resource} runs: status"
    except HashellError:
        told = left
    with suppress(OSError):
        session.progress.warn(told)


def _overtaken_pins(session: Session) -> Iterator[Delete]:
    """Delete the pins of a restart that has not ended, if their resources run elsewhere: they would draw them back."""
    for pin in filter(is_pin, session.applied().cib.constraints):
        nodes = active_nodes(session, ResourceId(pin.resource or ""), Role.PROMOTED if is_for_promoted(pin) else None)
        if nodes and node_of(pin) not in nodes:
            yield Delete(pin.id)


def _finish_move(session: Session, moved: _Moved, target: NodeId, said: Message) -> Outcome:
    """Delete the constraint of a finished move, unless the resource would then move back.

    Raises `Failed` if a resource that should run has not arrived; its constraint then stays.
    """
    constraint = preference_id(moved.resource)
    data: dict[str, object] = {**said.data, "node": target}
    advice = f"{constraint} stays until: resource clear {moved.resource}"
    if not active_nodes(session, moved.resource) and _is_disabled(session, moved.resource):
        text = f"{moved} is stopped, and moves to {target} when it is started. {advice}"
        return Message(text=text, data={**data, "constraint": constraint}, warnings=said.warnings)
    if not moved.is_on(session, target):
        from hashell.planning.waiting.reach import told_failures
        from hashell.status.unmet_changes import shortfall

        text = f"{moved} has not moved to {target}; it runs {moved.whereabouts(session)}. {advice}"
        raise shortfall(session, text, *told_failures(session, session.running.before), about=moved.resource) or Failed(
            text
        )
    gone = (Delete(constraint), *_overtaken_pins(session))
    from hashell.planning.waiting.reach import reach_of
    from hashell.planning.waiting.work import caused

    view = session.applied_view()
    undone = caused(view, replace(view, cib=apply(view.cib, gone)), session.planner)
    if any(map(reach_of(session).answers_for, undone)):
        text = f"{moved} runs on {target}. Without its constraint it would go elsewhere, so {advice}"
        return Message(text=text, data={**data, "constraint": constraint}, warnings=said.warnings)
    session.running.goals = (Goal(Want.RUNNING, moved.resource, is_implied=True),)  # A member may not have come along.
    settled = session.commit(gone)
    settle(session, settled.version)
    told = f"{moved} runs on {target}. The temporary constraint was deleted."
    return replace(said, text=told, data={**data, "version": str(settled.version)})
