"""`node standby`, `online`, `maintenance` and `ready`.

At the prompt of the level `node`, `maintenance off` offers to end the cluster's maintenance if the node has none.
"""

from __future__ import annotations

from contextlib import suppress
from typing import Annotated, Final

from msgspec.structs import replace

from hashell.configuration.lifetimes import (
    LifetimeRequest,
    NodesFor,
    end_of,
    read_lifetime_request,
    with_timed,
    without_timed,
)
from hashell.configuration.objects import carry_out
from hashell.errors import Failed, Refused, Usage
from hashell.grammar.kinds import NodeRef, Wait, flag
from hashell.grammar.registry import command
from hashell.outcomes import Message, Outcome
from hashell.planning.failback.failovers import read_past
from hashell.session.goals import Goal, Want
from hashell.session.intent import Intent
from hashell.session.session import Session
from hashelld.cib.edit import Edit, Put
from hashelld.cib.maintenance import is_in_maintenance
from hashelld.cib.properties import properties
from hashelld.model.ids import NodeId
from hashelld.model.node import Node
from hashelld.model.option import parse_boolean
from hashelld.model.resource import pairs_of, value_of, with_value
from hashelld.model.wording import by_count, stated
from hashelld.wire.client import Done, SetAttribute


AllNodes = Annotated[bool, flag("every node of the cluster")]
Failback = Annotated[bool, flag("then move back the resources that are at home there")]
_WANTS: Final = {
    ("standby", True): Want.NODE_EMPTY,
    ("standby", False): Want.NODE_USABLE,
    ("maintenance", False): Want.NODE_MANAGED,
}
"""The goal of switching an attribute on or off. Nothing can hinder a maintenance."""
_BRIDGE_MS: Final = 60_000


@command(
    "node",
    "standby",
    stops=True,
    examples=(
        "node standby node1",
        "node standby node1 node2 for 30min",
        "node standby node1 for reboot",
        "node standby node1 off",
        "node standby --all --dry-run",
    ),
    in_web=True,
)
def node_standby(session: Session, *nodes: NodesFor, all_: AllNodes = False, wait: Wait = False) -> Outcome:
    """Move all resources off nodes, and keep them off.

    Resources that cannot move to another node are stopped. The default is the node that the shell is connected to.

    End the standby with `node online` or `off`. With `for 30min`, it ends after that time, and with `for reboot`, when
    the node's daemon stops.
    """
    asked = _read_request(session, nodes, is_all=all_)
    told = "online again" if asked.is_on is False else "in standby"
    return _switch(session, asked, "standby", "on", told, wait=wait)


@command(
    "node", "online", examples=("node online node1", "node online node1 --failback", "node online --all"), in_web=True
)
def node_online(
    session: Session, *nodes: NodeRef, all_: AllNodes = False, failback: Failback = False, wait: Wait = False
) -> Outcome:
    """Bring nodes back from standby.

    The default is the node that the shell is connected to. Resources with stickiness stay where they are, unless you
    add --failback.
    """
    asked = replace(_read_request(session, nodes, is_all=all_), is_on=False)
    if failback:
        return _online_with_failback(session, asked)
    staying = _staying_away(session, asked)
    said = _switch(session, asked, "standby", "on", "online again", wait=wait)
    return replace(said, text=f"{said.text}\n{staying}") if staying and isinstance(said, Message) else said


def _end_of_standby(session: Session, asked: LifetimeRequest) -> Intent:
    return Intent(
        edits=_edits(session, asked, "standby", "on"),
        requests=tuple(SetAttribute(node=node, name="standby") for node in _passing(session, asked, "standby")),
    )


def _staying_away(session: Session, asked: LifetimeRequest) -> str:
    """For a user at a terminal: what is at home on these nodes, and will not come back by itself."""
    if not session.is_interactive or session.options.is_script or not session.client.has_cluster:
        return ""
    from hashell.planning.failback.away import away_from_home
    from hashell.planning.forecast.consequences import forecast
    from hashell.status.findings.facts import some

    view = forecast(session.applied_view(), _end_of_standby(session, asked), frozenset()).after
    away = away_from_home(view, read_past(session.client, session.status(), view.cib))
    names = dict.fromkeys(one.subject for one in away if one.is_ready and one.home in asked.nodes)
    stay = by_count(len(names), "stays where it is; failback moves it", "stay where they are; failback moves them")
    return f"{some(names)} {stay} home." if names else ""


def _online_with_failback(session: Session, asked: LifetimeRequest) -> Outcome:
    from hashell.configuration.failback import check_cluster, fail_back, foresee_failback
    from hashell.planning.forecast.consequences import changed

    check_cluster(session)
    intent = _end_of_standby(session, asked)
    if session.options.dry_run:
        return foresee_failback(session, (), asked.nodes, changed(session.applied_view(), intent))
    session.options.tells_effects = False
    nodes = _concerned(session, asked, "standby")
    waits, session.options.wait = session.options.wait, True
    _switch(session, asked, "standby", "on", "online again", wait=True)
    session.options.wait = waits
    ended = stated(nodes, "is not in standby any more.")
    try:
        said = fail_back(session, (), asked.nodes)
    except Refused as refusal:
        raise Failed(f"{ended} But {refusal}") from refusal
    data = {**said.data, "changed": bool(intent.concerns_cluster or said.data["changed"])}
    return replace(said, text=f"{stated(nodes, 'is online again.')}\n{said.text}", data=data)


@command(
    "node",
    "maintenance",
    examples=("node maintenance node1", "node maintenance node1 node2 for 2h", "node maintenance --all off"),
    in_web=True,
)
def node_maintenance(session: Session, *nodes: NodesFor, all_: AllNodes = False, wait: Wait = False) -> Outcome:
    """Put nodes into maintenance.

    The cluster does not start, stop or monitor anything on these nodes. The default is the node that the shell is
    connected to. End the maintenance with `node ready` or `off`, or limit it with `for 30min`.
    """
    asked = _read_request(session, nodes, is_all=all_)
    if nodes == ("off",) and not all_ and _means_cluster(session, asked):
        from hashell.commands.maintenance import maintenance_off

        session.confirm(f"The whole cluster is in maintenance, not only {asked.nodes[0]}. End that?")
        return maintenance_off(session, wait=wait)
    told = "managed again" if asked.is_on is False else "in maintenance"
    return _switch(session, asked, "maintenance", "true", told, wait=wait)


def _means_cluster(session: Session, asked: LifetimeRequest) -> bool:
    """Was `maintenance off` typed in the level `node` as `status` advises: only the cluster is in maintenance?"""
    if session.options.is_script or not session.is_interactive:
        return False
    cib = session.applied().cib
    is_own = is_in_maintenance(cib, asked.nodes[0]) or _passing(session, asked, "maintenance")
    return session.command_line.startswith("maintenance ") and properties(cib).is_in_maintenance and not is_own


@command("node", "ready", examples=("node ready node1", "node ready --all"), in_web=True)
def node_ready(session: Session, *nodes: NodeRef, all_: AllNodes = False, wait: Wait = False) -> Outcome:
    """End the maintenance of nodes.

    The default is the node that the shell is connected to.
    """
    asked = replace(_read_request(session, nodes, is_all=all_), is_on=False)
    return _switch(session, asked, "maintenance", "true", "managed again", wait=wait)


def _read_request(session: Session, words: tuple[str, ...], *, is_all: bool) -> LifetimeRequest:
    """What is asked for which nodes: those named, all, or the one that answers."""
    asked = read_lifetime_request(session, words)
    if is_all and asked.nodes:
        raise Usage("Name nodes or use --all, not both.")
    if asked.is_on is False and (asked.for_ms or asked.until_reboot):
        raise Usage("`off` takes no time.")
    if is_all:
        return replace(asked, nodes=tuple(NodeId(name) for name in session.node_names()))
    here = session.status().node
    if not asked.nodes and not here:
        raise Usage("Name the nodes, or use --all.")
    return asked if asked.nodes else replace(asked, nodes=(here,))


def _switch(session: Session, asked: LifetimeRequest, name: str, value: str, told: str, *, wait: bool) -> Outcome:
    text = stated(_concerned(session, asked, name), f"is {told}{asked.told}.")
    if want := _WANTS.get((name, asked.is_on is not False)):
        session.running.goals = _goals(session, asked, name, want)
    passing = _passing(session, asked, name)
    session.running.touched |= set(asked.nodes)
    if asked.until_reboot:
        requests = tuple(SetAttribute(node=node, name=name, value=value) for node in asked.nodes)
        session.intend(requests=requests)
        bridged = _set_together(session, requests, value)
        session.commit(tuple(Put(replace(one, attributes=without_timed(one.attributes, name))) for one in bridged))
        return Message(text=text, data={"changed": True})
    edits = _edits(session, asked, name, value)
    if want is Want.NODE_MANAGED and not (passing or edits):  # The user may have meant to end a standby.
        session.running.goals += tuple(Goal(Want.NODE_USABLE, node=node, is_optional=True) for node in asked.nodes)
    if passing:
        requests = tuple(SetAttribute(node=node, name=name) for node in passing)
        session.intend(edits=edits, requests=requests)
        _set_together(session, requests, value)
        if not (edits := _edits(session, asked, name, value)):
            return Message(text=text, data={"changed": True})
    return carry_out(session, edits, text, wait=wait)


def _concerned(session: Session, asked: LifetimeRequest, name: str) -> tuple[NodeId, ...]:
    """The nodes to tell of. Of several whose standby or maintenance is to end, those that have one."""
    if asked.is_on is not False:
        return asked.nodes
    nodes = session.applied().cib.nodes
    held = {
        one.id for one in nodes for p in pairs_of(one.attributes) if p.name == name and parse_boolean(p.value or "")
    }
    held.update(_passing(session, asked, name))
    return tuple(node for node in asked.nodes if node in held) or asked.nodes


def _goals(session: Session, asked: LifetimeRequest, name: str, want: Want) -> tuple[Goal, ...]:
    concerned = _concerned(session, asked, name)
    return tuple(Goal(want, node=node, is_optional=node not in concerned) for node in asked.nodes)


def _set_together(session: Session, requests: tuple[SetAttribute, ...], value: str) -> list[Node]:
    """Set or delete a transient attribute, and return the nodes that have got a timed value as a bridge.

    The nodes take such requests one by one, and resources would move to those that are late. So one commit gives all
    the value first, and the caller's next commit removes it. If the shell is killed, it soon ends by itself.
    """
    name, nodes, bridged = requests[0].name, {one.node for one in requests}, set[NodeId]()
    if len(nodes) > 1 and session.client.has_cluster:
        plain = (one for one in session.applied().cib.nodes if one.attributes == without_timed(one.attributes, name))
        end = end_of(session, _BRIDGE_MS)
        timed = [
            replace(one, attributes=with_timed(one.attributes, name, value, end)) for one in plain if one.id in nodes
        ]
        with suppress(Refused):  # Access rights may allow only the transient attribute.
            session.commit(tuple(map(Put, timed)))
            bridged = {one.id for one in timed}
    for request in requests:
        session.expect(request, Done)
    session.forget()
    return [one for one in session.applied().cib.nodes if one.id in bridged]


def _passing(session: Session, asked: LifetimeRequest, name: str) -> tuple[NodeId, ...]:
    """The nodes whose transient attribute must go, for it would win over what is configured."""
    views = {view.node: view.status.attributes for view in session.status().nodes}
    return () if asked.until_reboot else tuple(node for node in asked.nodes if name in views.get(node, {}))


def _edits(session: Session, asked: LifetimeRequest, name: str, value: str) -> tuple[Edit, ...]:
    return tuple(edit for node in asked.nodes for edit in _edits_of(session, node, asked, name, value))


def _edits_of(session: Session, node: NodeId, asked: LifetimeRequest, name: str, value: str) -> tuple[Edit, ...]:
    cib = session.applied().cib
    found = cib.node(node) or Node(id=node)
    sets = without_timed(found.attributes, name)
    if asked.is_on is False:
        sets = with_value(sets, name, None)
    elif asked.for_ms:
        sets = with_timed(sets, name, value, end_of(session, asked.for_ms))
    elif value_of(sets, name) != value:
        sets = with_value(sets, name, value)
    changed = replace(found, attributes=sets)
    return () if changed == found or (not sets and cib.node(node) is None) else (Put(changed),)
