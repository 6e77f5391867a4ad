"""A change and its consequences in words."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import Final

from msgspec.structs import replace

from hashell.errors import HashellError
from hashell.outcomes import Change, Planned
from hashell.planning.forecast.forecasts import Forecast
from hashell.session.intent import Intent
from hashell.session.session import Session
from hashelld.cib.edit import Put
from hashelld.cib.properties import properties
from hashelld.forecast.course import Placement
from hashelld.model.administration import AclRole, AclTarget, Alert, Topology
from hashelld.model.duration import format_duration
from hashelld.model.history import read_fail_count_name
from hashelld.model.ids import without_number
from hashelld.model.resource import Group
from hashelld.model.secrecy.texts import masked_value
from hashelld.model.wording import by_count, capitalized, listed, shortened
from hashelld.takeover.unpromised import held_takeover
from hashelld.wire import client as wire


NAMED_MAX: Final = 8
"""A sentence names so many resources or changes, and counts the others."""
NO_EFFECT: Final = "No resource starts, stops or moves."
_BYSTANDERS: Final = (AclRole, AclTarget, Alert, Topology)
Groups = Sequence[Group]


def losses(planned: Planned, modal: str = "", groups: Groups = ()) -> str:
    """`web and db would run nowhere.`, or without `modal`: `web runs nowhere.` Empty if no service is lost."""
    parts = []
    for names, one, several, rest in (
        (as_groups(planned.nowhere, groups), "runs", "run", "nowhere"),
        (as_groups(planned.unpromoted, groups), "has", "have", "no promoted instance"),
    ):
        if names:
            verb = f"{modal} {several}" if modal else by_count(len(names), one, several)
            parts.append(f"{shortened(names, NAMED_MAX)} {verb} {rest}.")
    return " ".join(parts)


def loss_question(found: Forecast, dangers: Sequence[str], question: str) -> str:
    """The question before a change that has dangers, or stops services. `question` is the command's own, or empty."""
    nowhere = found.planned.nowhere
    deleted = [] if question else [name for name in nowhere if found.cib.find(without_number(name)) is None]
    others = replace(found.planned, nowhere=tuple(name for name in nowhere if name not in deleted))
    if deleted:
        from hashelld.policy.active import observed

        verb, pronoun = ("is", "it") if len(deleted) == 1 else ("are", "them")
        parts = (one for one in observed(found.before).primitives() if one.id in deleted)
        is_unmanaged = found.before.is_of_hashelld and any(not one.is_managed for one in parts)
        hint = f" To leave {pronoun} running, use resource delete --keep-running." if is_unmanaged else ""
        question = f"{shortened(deleted, NAMED_MAX)} {verb} running.{hint} Stop and delete {pronoun}?"
    lost = " ".join((*dangers, losses(others, "would", groups_of(found)))).strip()
    return f"{lost} {question or 'Do it anyway?'}" if lost else question


def effect(session: Session, intent: Intent, found: Forecast, planned: Planned) -> str:
    """What the cluster does after a change; after a wait, what it did. That is in `planned`.

    That it does nothing is told only at a terminal, and only after a change that might have moved something.
    """
    told = _effect(session, intent, found, planned)
    if properties(found.before.cib).is_in_maintenance and (held := held_takeover(found.cib, session.status())):
        return f"{told} {capitalized(held)}".lstrip()
    return told


def _effect(session: Session, intent: Intent, found: Forecast, planned: Planned) -> str:
    changes = _told(planned)
    if not changes:
        is_news = session.is_interactive and not session.options.is_script and _concerns_placement(intent)
        is_partial = any(one.pending for one in found.before.nodes)  # A forecast leaves out what follows a join.
        return NO_EFFECT if is_news and not is_partial else ""
    if session.running.has_waited and (surprise := _surprise(session, found, changes)):
        return surprise
    groups = groups_of(found)
    opening, when = "The cluster will now", "Then"
    if session.running.has_waited:
        opening, when = "The cluster did", "Now"
    elif intent.stops:  # A daemon ends only after its resources have stopped.
        opening = "The cluster's plan was"
    told, lost = f"{opening}: {actions(changes, groups)}.", losses(planned, groups=groups)
    return f"{told} {when} {lost}" if lost else told


def question_about_worse(found: Forecast, fencing: str) -> str:
    """The question about a plan that has become worse since the last one. `fencing` is a warning, or empty."""
    parts = ("The cluster has changed since the question.", fencing, would(found.planned, groups_of(found)))
    return f"{' '.join(filter(None, parts))} Do it anyway?"


def would(planned: Planned, groups: Groups = ()) -> str:
    """What the cluster would do; empty if nothing."""
    told = f"The cluster would: {actions(planned.changes, groups)}. {losses(planned, 'would', groups)}"
    return told.rstrip() if planned.changes else ""


def _concerns_placement(intent: Intent) -> bool:
    """Does it change something that decides where resources run? Acknowledging, a cleanup or an alert does not."""
    edits = (edit for edit in intent.edits if not (isinstance(edit, Put) and isinstance(edit.object, _BYSTANDERS)))
    return any(edits) or any(isinstance(request, wire.SetAttribute | wire.SetTicket) for request in intent.requests)


def facts(planned: Planned) -> dict[str, object]:
    """The same for programs."""
    found = {
        "actions": [_action(change, change.resource) for change in _told(planned)],
        "nowhere": list(planned.nowhere),
        "unpromoted": list(planned.unpromoted),
    }
    return {name: values for name, values in found.items() if values}


def actions(changes: Iterable[Change], groups: Groups = ()) -> str:
    """`stop db on node2; move vip and web from node1 to node2`."""
    alike: dict[tuple[object, ...], list[Change]] = {}
    for change in changes:
        alike.setdefault((change.verb, change.nodes, change.to, bool(change.resource)), []).append(change)
    told = [
        _action(same[0], shortened(as_groups([one.resource for one in same], groups), NAMED_MAX))
        for same in alike.values()
    ]
    return "; ".join(told[:NAMED_MAX]) + (f"; and {len(told) - NAMED_MAX} more" if len(told) > NAMED_MAX else "")


def groups_of(found: Forecast) -> Groups:
    """The groups that a change neither makes, alters nor dissolves."""
    kept = {(one.id, one.members) for one in found.before.cib.resources if isinstance(one, Group)}
    return [one for one in found.cib.resources if isinstance(one, Group) and (one.id, one.members) in kept]


def as_groups(names: Sequence[str], groups: Groups) -> list[str]:
    """The names, each once. A group stands for its members if all of them are named."""
    named = set(names)
    whole: dict[str, str] = {name: one.id for one in groups if named.issuperset(one.members) for name in one.members}
    return [*dict.fromkeys(whole.get(name, name) for name in names)]


def _told(planned: Planned) -> list[Change]:
    """That a node leaves is what the command itself says."""
    return [change for change in planned.changes if change.verb != "let go"]


def _action(change: Change, resources: str) -> str:
    nodes = ", ".join(change.nodes)
    if not resources:
        return f"{change.verb} {nodes}"
    return f"{change.verb} {resources} " + (f"on {nodes}" if change.to is None else f"from {nodes} to {change.to}")


def _surprise(session: Session, found: Forecast, changes: Iterable[Change]) -> str:
    """Where the resources of the plan are, if the cluster did something else than was planned; else empty."""
    from hashelld.forecast.foresee import active_of

    try:
        now = active_of(session.planner.observed(session.applied_view()))
    except HashellError:
        return "What the cluster did is not known: see status."
    names = dict.fromkeys(without_number(change.resource) for change in changes if change.resource)
    places, planned = _places(now), _places(found.placement)
    if all(places.get(name) == planned.get(name) for name in names):
        return ""
    told = [f"{name} runs on {listed(places[name])}" if name in places else f"{name} is stopped" for name in names]
    return f"Now {'; '.join(told[:NAMED_MAX])}{'; for the others see status' if len(told) > NAMED_MAX else ''}."


def _places(placement: Placement) -> dict[str, list[str]]:
    found: dict[str, list[str]] = {}
    for resource, node, role in placement:
        found.setdefault(without_number(resource), []).append(f"{node} (promoted)" if role == "Promoted" else node)
    return {name: sorted(nodes) for name, nodes in found.items()}


def deed_of(request: wire.Request) -> str:
    """What a request does, to follow "would"."""
    match request:
        case wire.Cleanup(resource=resource, node=node, is_refresh=True):
            return f"probe {resource or 'all resources'} on {node or 'all nodes'} again, and clear the failures"
        case wire.Cleanup(resource=resource, node=node):
            return f"clear the failures of {resource or 'all resources'} on {node or 'all nodes'}, and probe again"
        case wire.FenceNode(node=node, confirm=confirm, operation=operation):
            how = {"off": " and left off", "reboot": " and rebooted"}.get(operation, "")
            return f"tell the cluster that {node} is powered off" if confirm else f"have {node} fenced{how}"
        case wire.SetAttribute():
            return _setting(request)
        case wire.SetTicket(ticket=ticket, is_granted=None, is_standby=None):
            return f"{'forget' if request.is_cleanup else 'change attributes of'} the ticket {ticket}"
        case wire.SetTicket(ticket=ticket, is_granted=None):
            return f"{'begin' if request.is_standby else 'end'} the standby of the ticket {ticket}"
        case wire.SetTicket(ticket=ticket):
            return f"{'grant' if request.is_granted else 'revoke'} the ticket {ticket}"
        case wire.Isolate(for_ms=for_ms):
            return f"cut this node off for {format_duration(for_ms)}"
        case _:
            return f"send the request {request.__struct_config__.tag} to the cluster"


def _setting(request: wire.SetAttribute) -> str:
    if (failed := read_fail_count_name(request.name)) is not None:
        return f"set the fail count of {failed[1]} of {failed[0]} on {request.node} to {request.value or 0}"
    what = f"the transient attribute {request.name} of {request.node}"
    return f"delete {what}" if request.value is None else f"set {what} to {masked_value(request.name, request.value)}"
