"""`node standby`, `online`, `maintenance` and `ready`."""

from __future__ import annotations

from typing import Annotated

from msgspec.structs import replace

from hashell.configuration.lifetimes import LifetimeRequest, NodesFor, end_of, read_wish, with_timed, without_timed
from hashell.configuration.objects import carry_out
from hashell.errors import Failed, Refused, Usage
from hashell.grammar.kinds import NodeRef, Wait, flag
from hashell.grammar.registry import command
from hashell.outcomes import Message, Outcome
from hashell.session.intent import Intent
from hashell.session.session import Session
from hashelld.cib.document import Cib
from hashelld.cib.edit import Edit, Put
from hashelld.model.ids import NodeId
from hashelld.model.node import Node
from hashelld.model.resource import value_of, with_value
from hashelld.model.wording import by_count, stated
from hashelld.wire.client import Done, SetAttribute


AllNodes = Annotated[bool, flag("every node of the cluster")]
Failback = Annotated[bool, flag("then move back the resources that are at home there")]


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
    """Put nodes into standby: their resources move to other nodes, or stop.

    Without names, the node whose daemon answers. `node online` (or off) ends the standby; with `for 30min` it ends by
    itself, with `for reboot` when the node's daemon stops. With --dry-run nothing is changed, and you see what the
    cluster would do.
    """
    wish = _wish(session, nodes, is_all=all_)
    told = "online again" if wish.is_on is False else "in standby"
    return _switch(session, wish, "standby", "on", told, wait=wait)


@command(
    "node", "online", examples=("node online node1", "node online node1 --failback", "node online --all"), in_web=True
)
def node_online(
    session: Session, *nodes: NodeRef, all_: AllNodes = False, failback: Failback = False, wait: Wait = False
) -> Outcome:
    """End the standby of nodes: they can run resources again.

    Without names, the node whose daemon answers. Resources with stickiness stay where they are, unless you add
    --failback: then those that are at home on these nodes move back, as with `failback --node`.
    """
    wish = replace(_wish(session, nodes, is_all=all_), is_on=False)
    if failback:
        return _online_with_failback(session, wish)
    staying = _staying_away(session, wish)
    said = _switch(session, wish, "standby", "on", "online again", wait=wait)
    return replace(said, text=f"{said.text}\n{staying}") if staying and isinstance(said, Message) else said


def _end_of_standby(session: Session, wish: LifetimeRequest) -> Intent:
    cib = session.applied().cib
    return Intent(
        edits=tuple(edit for node in wish.nodes for edit in _edits(session, cib, node, wish, "standby", "on")),
        requests=tuple(SetAttribute(node=node, name="standby") for node in _passing(session, wish, "standby")),
    )


def _staying_away(session: Session, wish: LifetimeRequest) -> str:
    """For a user at a terminal: what is at home on these nodes, and will not come back by itself."""
    if not session.is_interactive or session.options.is_script or not session.client.has_cluster:
        return ""
    from hashell.planning.consequences import forecast
    from hashell.planning.failback.away import away_from_home
    from hashell.planning.failback.failovers import read_past
    from hashell.status.findings.facts import some

    view = forecast(session.applied_view(), _end_of_standby(session, wish), frozenset()).after
    away = away_from_home(view, read_past(session.client, session.status(), view.cib))
    names = dict.fromkeys(one.subject for one in away if one.is_ready and one.home in wish.nodes)
    stay = by_count(len(names), "stays where it is; failback moves it", "stay where they are; failback moves them")
    return f"{some(names)} {stay} home." if names else ""


def _online_with_failback(session: Session, wish: LifetimeRequest) -> Outcome:
    from hashell.configuration.failback import check_cluster, fail_back, foresee_failback
    from hashell.planning.consequences import changed

    check_cluster(session)
    intent = _end_of_standby(session, wish)
    if session.options.dry_run:
        return foresee_failback(session, (), wish.nodes, changed(session.applied_view(), intent))
    session.options.tells_effects = False
    waits, session.options.wait = session.options.wait, True
    _switch(session, wish, "standby", "on", "online again", wait=True)
    session.options.wait = waits
    ended = stated(wish.nodes, "is not in standby any more.")
    try:
        said = fail_back(session, (), wish.nodes)
    except Refused as refusal:
        raise Failed(f"{ended} But {refusal}") from refusal
    data = {**said.data, "changed": bool(intent.concerns_cluster or said.data["changed"])}
    return replace(said, text=f"{stated(wish.nodes, 'is online again.')}\n{said.text}", data=data)


@command(
    "node",
    "maintenance",
    examples=("node maintenance node1", "node maintenance node1 node2 for 2h", "node maintenance --all off"),
    in_web=True,
)
def node_maintenance(session: Session, *nodes: NodesFor, all_: AllNodes = False, wait: Wait = False) -> Outcome:
    """Put nodes into maintenance: nothing is started, stopped or monitored there.

    Without names, the node whose daemon answers. `node ready` (or off) ends it; with `for 30min` it ends by itself.
    """
    wish = _wish(session, nodes, is_all=all_)
    told = "managed again" if wish.is_on is False else "in maintenance"
    return _switch(session, wish, "maintenance", "true", told, wait=wait)


@command("node", "ready", examples=("node ready node1", "node ready --all"), in_web=True)
def node_ready(session: Session, *nodes: NodeRef, all_: AllNodes = False, wait: Wait = False) -> Outcome:
    """End the maintenance of nodes.

    Without names, the node whose daemon answers.
    """
    wish = replace(_wish(session, nodes, is_all=all_), is_on=False)
    return _switch(session, wish, "maintenance", "true", "managed again", wait=wait)


def _wish(session: Session, words: tuple[str, ...], *, is_all: bool) -> LifetimeRequest:
    """What is asked for which nodes: those named, all, or the one that answers."""
    wish = read_wish(session, words)
    if is_all and wish.nodes:
        raise Usage("Name nodes or use --all, not both.")
    if wish.is_on is False and (wish.for_ms or wish.until_reboot):
        raise Usage("`off` takes no time.")
    if is_all:
        return replace(wish, nodes=tuple(NodeId(name) for name in session.node_names()))
    here = session.status().node
    if not wish.nodes and not here:
        raise Usage("Name the nodes, or use --all.")
    return wish if wish.nodes else replace(wish, nodes=(here,))


def _switch(session: Session, wish: LifetimeRequest, name: str, value: str, told: str, *, wait: bool) -> Outcome:
    text = stated(wish.nodes, f"is {told}{wish.told}.")
    passing = _passing(session, wish, name)
    session.touched |= set(wish.nodes)
    if wish.until_reboot:
        return _set_passing(session, wish.nodes, name, value, text)
    cib = session.applied().cib
    edits = tuple(edit for node in wish.nodes for edit in _edits(session, cib, node, wish, name, value))
    if passing and not edits:
        return _set_passing(session, passing, name, None, text)
    if passing:
        requests = tuple(SetAttribute(node=node, name=name) for node in passing)
        session.intend(edits=edits, requests=requests)
        for request in requests:
            session.expect(request, Done)
    return carry_out(session, edits, text, wait=wait)


def _set_passing(session: Session, nodes: tuple[NodeId, ...], name: str, value: str | None, text: str) -> Message:
    """Set a transient attribute, or (None) delete it."""
    requests = tuple(SetAttribute(node=node, name=name, value=value) for node in nodes)
    session.intend(requests=requests)
    for request in requests:
        session.expect(request, Done)
    return Message(text=text, data={"changed": True})


def _passing(session: Session, wish: LifetimeRequest, name: str) -> tuple[NodeId, ...]:
    """The nodes whose transient attribute must go, for it would win over what is configured."""
    views = {view.node: view.status.attributes for view in session.status().nodes}
    return () if wish.until_reboot else tuple(node for node in wish.nodes if name in views.get(node, {}))


def _edits(session: Session, cib: Cib, node: NodeId, wish: LifetimeRequest, name: str, value: str) -> tuple[Edit, ...]:
    found = cib.node(node) or Node(id=node)
    sets = without_timed(found.attributes, name)
    if wish.is_on is False:
        sets = with_value(sets, name, None)
    elif wish.for_ms:
        sets = with_timed(sets, name, value, end_of(session, wish.for_ms))
    elif value_of(sets, name) != value:
        sets = with_value(sets, name, value)
    changed = replace(found, attributes=sets)
    return () if changed == found or (not sets and cib.node(node) is None) else (Put(changed),)
