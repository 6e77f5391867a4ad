"""What the cluster reports, as the status shows it: nodes, resources, failures, what `move` left behind."""

from __future__ import annotations

import time
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping
from typing import TYPE_CHECKING, Final

from msgspec.structs import replace

from hashell.outcomes import StatusReport
from hashell.outcomes.status import UNKNOWN, Instance, Leftover, NodeLine
from hashell.planning.expiry import has_expired
from hashell.planning.failback.failovers import Past, past_in, read_past
from hashell.planning.failures.output import FailureOutput, Output
from hashell.planning.tickets import ticket_lines
from hashell.session.session import Session
from hashell.session.source import source_of
from hashell.status.blocks import blocks_in
from hashell.status.derived import Derived
from hashell.status.findings.facts import Facts
from hashell.status.findings.find import critical_fault, find, find_without_resources
from hashell.status.kept import Kept, own_cache
from hashell.status.unknown import unknown_nodes
from hashelld.cib.document import Cib
from hashelld.cib.moves import is_ban, moves_of, node_of
from hashelld.cib.properties import properties
from hashelld.cib.resources import effective_agent, is_promotable, members_of, parents_of, stopped_by
from hashelld.cib.restarts import is_pin, restarting
from hashelld.cib.unsupported import unsupported
from hashelld.cib.view import ClusterView, NodeView
from hashelld.io.plans.effort import bounded
from hashelld.model.agents.unsupported import Unsupported
from hashelld.model.history import ACTIVITIES, Role
from hashelld.model.ids import NodeId, ResourceId, without_number
from hashelld.model.option import parse_boolean
from hashelld.model.resource import Bundle, Clone, Group, Primitive, Template, format_agent
from hashelld.model.score import INFINITY
from hashelld.model.unplannable import Unplannable
from hashelld.model.wording import listed
from hashelld.policy.attributes import Attributes
from hashelld.wire.client import StatusIs, view_of


if TYPE_CHECKING:
    from hashell.client.port import Client
    from hashelld.policy.history.report import InstanceState
    from hashelld.policy.state.situation import Situation


_REMOVED = "not in the configuration"
PLANNING_MS: Final = 3_000


def report(
    session: Session,
    words: tuple[str, ...] = (),
    *,
    names: tuple[str, ...] = (),
    is_thorough: bool = False,
    within_ms: int = PLANNING_MS,
    wants_steps: bool = True,
) -> StatusReport:
    """Everything that the status shows; with words, what they ask for. `is_thorough`: also the slower findings.

    A thorough search begins no plan for a further loss after `within_ms`. Without `wants_steps`, none is made to
    find the commands that end an outage. With `names`, the finding about what is over tells only of these.
    """
    end_s = time.monotonic() + within_ms / 1000
    if is_thorough:
        from hashell.status.current_checks import CHECKS_S, await_checks

        await_checks(session, min(CHECKS_S, within_ms / 2000))
    has_cluster, status = session.client.has_cluster, session.status()
    flaw = (lambda name: session.programs.secret_flaw(name)) if is_thorough else None  # `programs` is slow to load.
    cib = session.applied_with_records()
    past = read_past(session.client, status, cib)
    shown = report_of(
        status,
        cib,
        names=names,
        past=past,
        has_cluster=has_cluster,
        secret_flaw=flaw,
        has_time=lambda: time.monotonic() < end_s,
        kept=kept_for(session.client, status),
        said=FailureOutput(session.client, status, cib).of,
        wants_steps=wants_steps,
    )
    shown = replace(shown, words=words, source=source_of(session))
    if "ops" in words or "timing" in words:
        from hashell.status.operations import operations

        shown = replace(shown, operations=operations(session))
    return shown


def report_of(
    status: StatusIs,
    cib: Cib,
    *,
    names: tuple[str, ...] = (),
    past: Past | None = None,
    has_cluster: bool = True,
    secret_flaw: Callable[[str], str] | None = None,
    has_time: Callable[[], bool] = lambda: True,
    kept: Kept | None = None,
    said: Output | None = None,
    wants_steps: bool = True,
) -> StatusReport:
    """The same from values. With a way to look at the secrets of this machine, the search for findings is thorough."""
    view, past = view_of(status, cib), past or past_in(status)
    key = kept.key_of(view, status, past) if kept else ""
    derived = kept.find(key, view, status.node) if kept else None
    situation, failure = None, None
    if derived is None:
        derived, situation, failure = _derive(status, view, has_cluster=has_cluster)
    found = derived.instances
    shown = StatusReport(
        status=status,
        names=names,
        nodes=_node_lines(status, cib, found),
        instances=found,
        leftovers=tuple(
            Leftover(
                constraint=c.id,
                resource=c.resource or "",
                node=node_of(c) or NodeId(""),
                is_ban=is_ban(c),
            )
            for c in moves_of(cib)
            if not (has_expired(c, view.now_ms) or is_pin(c))
        ),
        is_in_maintenance=properties(cib).is_in_maintenance,
        tickets=ticket_lines(view),
    )
    view = situation.view if situation else view
    facts = Facts(shown, view, derived, situation, past, secret_flaw, has_time, said, wants_steps=wants_steps)
    if failure is not None:
        facts.failure = failure
        return replace(shown, findings=find_without_resources(facts))
    is_thorough = secret_flaw is not None
    readiness = facts.readiness if is_thorough else None
    findings = find(facts, is_thorough=is_thorough)
    if kept and facts.failure is None:
        kept.keep(key, derived, status.node)
    return replace(shown, findings=findings, readiness=readiness and readiness.beside(critical_fault(findings)))


def kept_for(client: Client, status: StatusIs) -> Kept | None:
    """A state in the middle of a transition does not come again. Without `unknown`, instances depend on the clock."""
    if not (client.has_cluster and client.socket) or status.in_flight or status.unknown is None:
        return None
    return own_cache()


def _derive(status: StatusIs, view: ClusterView, *, has_cluster: bool) -> tuple[Derived, Situation, Unplannable | None]:
    """Read the histories. If the policy engine fails at that, the situation has only the nodes."""
    from hashell.planning.certainty import certain_instances_of
    from hashell.planning.prospects import located
    from hashelld.policy.history.fail_counts import PAST_MS
    from hashelld.policy.history.report import instances_of

    cib, failure = view.cib, None
    try:
        situation = bounded(lambda: located(view))
        states = certain_instances_of(situation, _unseen(status)) if has_cluster else instances_of(situation)
    except Unplannable as error:
        situation, states, failure = located(replace(view, cib=Cib(cib.nodes))), _reported(status, cib), error
    blocks = blocks_in(situation)
    until_ms = None if situation.wake_ms is None else situation.wake_ms - PAST_MS
    derived = Derived(
        from_ms=view.now_ms, until_ms=until_ms, instances=_instances(status, cib, states, blocks), blocks=blocks
    )
    return derived, situation, failure


def node_lines(session: Session, active: Iterable[Instance] | None = None) -> tuple[NodeLine, ...]:
    """Every node that is configured, reported or heard of; `active` is what `instances` found."""
    return _node_lines(session.status(), session.applied().cib, instances(session) if active is None else active)


def _node_lines(status: StatusIs, cib: Cib, active: Iterable[Instance]) -> tuple[NodeLine, ...]:
    from hashelld.policy.rules import Facts

    views = {view.node: view for view in status.nodes}
    presence = {link.node: link.presence for link in status.links}
    names = dict.fromkeys([*(n.id for n in cib.nodes), *views, status.node, *presence])
    attributes = Attributes(cib, status.wall_ms)
    facts = Facts(status.wall_ms)
    given = {n.id: attributes.resolve(n.attributes, facts) for n in cib.nodes}
    unknown = {one.node: one.since_ms or None for one in unknown_nodes(status)}
    remote = {*status.quorum.remotes, *(node.id for node in cib.nodes if node.is_remote)}
    load: dict[NodeId, int] = {}
    for instance in active:
        view = views.get(NodeId(instance.resource))
        if view is not None and view.is_remote and instance.nodes and instance.role == Role.STARTED.value:
            views[view.node] = replace(view, online=True)  # On Pacemaker, its connection tells the state.
        for node in instance.nodes:
            load[node] = load.get(node, 0) + 1
    return tuple(
        NodeLine(
            node=name,
            state=_arbiter_state(presence.get(name, "alive"))
            if name == status.quorum.arbiter
            else _state(views.get(name), given.get(name, {}), presence.get(name, "alive")),
            is_dc=name == status.dc,
            resources=load.get(name, 0),
            unknown_since=unknown.get(name),
            is_remote=name in remote,
        )
        for name in sorted(names)
        if name
    )


def _arbiter_state(presence: str) -> str:
    """It runs nothing, so that only its vote is there or not."""
    return "arbiter" if presence in ("alive", "suspect") else "arbiter lost"


def _state(view: NodeView | None, given: Mapping[str, str], presence: str) -> str:
    if view is None:
        return "pending" if presence == "alive" else "offline"
    if view.unclean:
        return "UNCLEAN"
    if view.pending:
        return "pending"
    if not view.online:
        return "offline"
    for state in ("maintenance", "standby"):
        if parse_boolean(view.status.attributes.get(state) or given.get(state, "")) is True:
            return state
    return "online"


def instances(session: Session, among: Collection[str] | None = None) -> tuple[Instance, ...]:
    """Every primitive, in the order of the configuration: once for each role that it has somewhere, or once stopped.

    With `among`, only the primitives with these names.
    """
    status, cib = session.status(), session.applied().cib
    try:
        states, blocked = bounded(lambda: _states(session, view_of(status, cib), among))
    except Unplannable:
        states, blocked = _reported(status, cib), ()
    return _instances(status, cib, states, blocked, among)


def _reported(status: StatusIs, cib: Cib) -> tuple[InstanceState, ...]:
    """Where resources are running by the word of each node. This works when the policy engine does not."""
    from hashelld.policy.history.report import InstanceState, active

    unseen = _unseen(status)
    seen = (view for view in status.nodes if view.node not in unseen)
    found = [InstanceState(name, view.node, role) for view in seen for name, role in active(view.status).items()]
    primitives = (one.id for one in cib.resources if isinstance(one, Primitive))
    return (*found, *(InstanceState(name, node, Role.STARTED, is_sure=False) for name in primitives for node in unseen))


def _instances(
    status: StatusIs,
    cib: Cib,
    known: Iterable[InstanceState],
    blocked: Collection[str],
    among: Collection[str] | None = None,
) -> tuple[Instance, ...]:
    found: dict[str, list[InstanceState]] = {}
    for state in known if among is None else (one for one in known if without_number(one.resource) in among):
        found.setdefault(without_number(state.resource), []).append(state)
    shown: list[Instance] = []
    fail_counts, earlier = _fail_counts(status), _earlier_failures(status)
    rows = unsupported(cib) if view_of(status, cib).is_of_hashelld else {}
    displayed = _displayed(cib, has_bundles=bool(rows))
    for name in displayed if among is None else filter(among.__contains__, displayed):
        own = _of_primitive(status, cib, name, found.pop(name, []), fail_counts.get(name, {}), earlier.get(name, ()))
        shown += [_blocked(one, rows[name]) for one in own] if name in rows else own
    for name in rows:  # The primitive of a bundle stands for it.
        if not any(state.node for state in found.get(name, ())):
            found.pop(name, None)
    for name, states in found.items():
        shown += [_instance(cib, name, states, role) for role in dict.fromkeys(state.role for state in states)]
    shown = [replace(one, is_blocked=True) if one.resource in blocked else one for one in shown]
    return tuple(_with_activity(shown, status))


def _blocked(one: Instance, row: Unsupported) -> Instance:
    """With a note if it is stopped because hashelld never runs it."""
    is_blocked = row.is_never_run and not (one.nodes or one.note)
    return replace(one, note=f"blocked: {row.reason}") if is_blocked else one


def _with_activity(found: list[Instance], status: StatusIs) -> Iterator[Instance]:
    """Add what the DC has ordered: a node tells that an operation has begun only some time later, or not at all."""
    ordered = {without_number(one.resource): one for one in status.under_way if one.operation in ACTIVITIES}
    away = {one.node for one in unknown_nodes(status)}
    for one in found:
        order = ordered.get(without_number(one.resource))
        if one.activity and away.issuperset(one.busy_on):
            yield replace(one, activity="", busy_on=())  # What a lost node was doing is not known to go on.
        elif not one.activity and order is not None and order.node not in away:
            yield replace(one, activity=ACTIVITIES[order.operation], busy_on=(order.node,))
        else:
            yield one


def _states(
    session: Session, view: ClusterView, among: Collection[str] | None
) -> tuple[tuple[InstanceState, ...], Collection[str]]:
    """Where resources are running, and which are blocked. A file counts as it is; of a cluster, what is certain."""
    from hashelld.policy.active import observed  # Commands that only complete a name need not load these modules.

    if not session.client.has_cluster:
        from hashelld.policy.history.report import instances_of

        situation = observed(view)
        return instances_of(situation), blocks_in(situation)
    from hashell.planning.certainty import certain_instances
    from hashell.planning.unlinked import observed_around

    if among is None:
        situation = observed(view)
    else:
        situation = session.planner.observed(view, among) if session.has_planned else observed_around(view, among)
    return certain_instances(view, _unseen(session.status()), situation), blocks_in(situation)


def _unseen(status: StatusIs) -> dict[NodeId, tuple[ResourceId, ...] | None]:
    return {one.node: one.resources if one.has_history else None for one in unknown_nodes(status)}


def _displayed(cib: Cib, *, has_bundles: bool) -> list[str]:
    """Primitives by themselves where they stand; members where their container stands.

    `has_bundles`: also bundles without a primitive, because no containers are shown for them.
    """
    names: list[str] = []
    for found in cib.resources:
        if cib.parent_of(found.id) is not None or isinstance(found, Template):
            continue
        within = (found.id, *members_of(cib, found.id))
        is_bare = has_bundles and isinstance(found, Bundle) and found.child is None
        names += [n for n in within if is_bare or isinstance(cib.find(n), Primitive)]
    return names


def _of_primitive(
    status: StatusIs,
    cib: Cib,
    name: str,
    states: list[InstanceState],
    fail_counts: Mapping[NodeId, int],
    earlier: Iterable[str],
) -> list[Instance]:
    roles = dict.fromkeys(state.role for state in states if state.node is not None and state.is_sure)
    first, *others = [_instance(cib, name, states, role) for role in roles or (Role.STOPPED,)]
    hidden = tuple(state.node for state in states if state.node is not None and not state.is_sure)
    first = replace(first, fail_counts=tuple(fail_counts.items()), may_run_on=hidden)
    if not roles and not hidden and not first.note:
        first = replace(first, failures=first.failures or tuple(earlier))
    if hidden:
        since = [one.since_ms for one in unknown_nodes(status) if one.node in hidden and one.since_ms]
        role = first.role if roles else UNKNOWN
        first = replace(first, role=role, unknown_since=min(since, default=None))
    return [first, *others]


def _earlier_failures(status: StatusIs) -> dict[str, dict[str, None]]:
    """Why resources do not run anywhere although they should: what failed stays known after it was stopped."""
    from hashell.planning.failures.reported import failures_of
    from hashelld.policy.history.report import failure_text

    found: dict[str, dict[str, None]] = {}
    for node, result in failures_of(status):
        found.setdefault(without_number(result.resource), {})[failure_text(result, node)] = None
    return found


def _fail_counts(status: StatusIs) -> dict[str, dict[NodeId, int]]:
    """How often each primitive failed on each node, whatever the operation."""
    counts: dict[str, dict[NodeId, int]] = {}
    for view in status.nodes:
        for failed in view.status.failures:
            of_primitive = counts.setdefault(without_number(failed.resource), {})
            of_primitive[view.node] = min(of_primitive.get(view.node, 0) + failed.count, INFINITY)
    return counts


def _instance(cib: Cib, name: str, states: list[InstanceState], role: Role) -> Instance:
    primitive = cib.find(name)
    is_configured = isinstance(primitive, Primitive | Bundle)
    stopped = stopped_by(cib, name) if is_configured else None
    note = _note(cib, name, stopped, states) if is_configured else _REMOVED
    parents = parents_of(cib, name)
    busy = next((state.busy for state in states if state.busy), "")
    activity = ACTIVITIES.get(busy, "")
    nodes = tuple(s.node for s in states if s.node is not None and s.role is role and s.is_sure)
    busy_on = tuple(s.node for s in states if busy and s.busy == busy and s.node is not None)
    if busy:
        note = f"{busy} is under way"
        if nodes and busy_on and nodes != busy_on:
            note += f" on {' '.join(busy_on)}"
    failures = dict.fromkeys(failure for state in states for failure in state.failures)
    unwatched = [state for state in states if not state.is_watched and state.role is role and state.is_sure]
    agent = effective_agent(cib, primitive) if is_configured else None
    return Instance(
        resource=name,
        agent=("bundle" if isinstance(primitive, Bundle) else "") if agent is None else format_agent(agent),
        group=parents[-1].id if parents else "",
        container=_container(cib, parents) if parents else "",
        clone=next((parent.id for parent in parents if isinstance(parent, Clone)), ""),
        member_of=next((parent.id for parent in parents if isinstance(parent, Group)), ""),
        is_promotable=is_promotable(cib, name),
        role=role.value,
        nodes=nodes,
        is_managed=all(state.is_managed for state in states),
        failures=tuple(failures),
        note=note,
        activity=activity,
        busy_on=busy_on if activity else (),
        is_to_stop=stopped is not None,
        is_removed=not is_configured,
        ignored_failures=tuple(dict.fromkeys(text for state in states for text in state.ignored)),
        is_failure_ignored=any(state.is_failure_ignored for state in states),
        is_watched=not unwatched,
        monitor_command=_monitor_command(name, unwatched[0]) if unwatched and stopped is None else "",
    )


def _monitor_command(name: str, state: InstanceState) -> str:
    """The command that adds the monitor that an instance lacks; empty if it should get none."""
    if not (state.free_interval and state.is_managed):
        return ""
    role = ":Promoted" if state.role is Role.PROMOTED else ""
    return f"configure monitor {name}{role} {state.free_interval}"


def _container(cib: Cib, parents: tuple[Group | Clone | Bundle, ...]) -> str:
    """What the outermost container is, for people."""
    match parents[-1]:
        case Group():
            return "group"
        case Clone(id=name):
            word = "promotable clone" if is_promotable(cib, name) else "clone"
            return f"{word} of group {parents[0].id}" if isinstance(parents[0], Group) else word
        case Bundle():
            return "bundle"


def _note(cib: Cib, name: str, stopped: str | None, states: list[InstanceState]) -> str:
    """Why it is not running, if the configuration says so. `stopped` is what has target-role=Stopped."""
    if stopped is None:
        return ""
    if all(state.node is None for state in states):
        if restarting(cib, name):
            return "stopped for a restart"
        return "stopped on request" if stopped == name else f"stopped with {stopped}"
    return "to be stopped" if stopped == name else f"{stopped} is to be stopped"


def whereabouts(session: Session, name: str, role: Role | None = None) -> str:
    """Where a resource is running, to end a sentence with: "on node1", "nowhere", or "perhaps on node2"."""
    nodes = active_nodes(session, name, role)
    if nodes:
        return f"on {listed(nodes)}"
    within = {name, *members_of(session.applied().cib, name)}
    hidden = tuple(dict.fromkeys(node for i in instances(session, within) for node in i.may_run_on))
    return f"perhaps on {listed(hidden)}" if hidden else "nowhere"


def active_nodes(session: Session, name: str, role: Role | None = None) -> tuple[NodeId, ...]:
    """The nodes on which a resource, or anything inside it, is active; with a role, those on which it has that."""
    within = {name, *members_of(session.applied().cib, name)}
    found = (i for i in instances(session, within) if role is None or i.role == role.value)
    nodes = (node for i in found for node in i.nodes)
    return tuple(dict.fromkeys(nodes))
