"""`cluster start`, `stop`, `restart`, `enable`, `disable` and `wait_for_startup`: the daemon on this and other nodes.

They work without a running daemon: hashelld.toml names the nodes. They act on the cluster that the shell talks to.
"""

from __future__ import annotations

from contextlib import suppress
from typing import Annotated, Final

from hashell.client.port import Ended
from hashell.cluster.crash_test.snapshot import is_member
from hashell.cluster.machines import Machines, machines_of
from hashell.cluster.procedures.recording import recorded
from hashell.cluster.procedures.together import announced, in_maintenance, require_sound_files
from hashell.cluster.rejoin import await_rejoin
from hashell.cluster.ssh.answer import error_of
from hashell.cluster.waiting import await_status
from hashell.commands.cluster.answers import Answers, Machine, refuse_failures
from hashell.errors import Failed, HashellError, Refused, TimedOut, Usage
from hashell.grammar.kinds import flag, span
from hashell.grammar.registry import command
from hashell.outcomes import Message, Outcome
from hashell.planning.forecast.preview import left_running
from hashell.planning.heard import heard_nodes
from hashell.planning.membership import joining, leaving
from hashell.planning.readiness.voters import Voters
from hashell.planning.waiting.wait import settle_all
from hashell.session.retry import Clock, NotYet
from hashell.session.session import Session
from hashelld.cib.maintenance import why_kept
from hashelld.cib.procedures import Procedure, record_of
from hashelld.cib.properties import properties
from hashelld.cib.resources import resource_names_of
from hashelld.cib.view import Event
from hashelld.model.ids import NodeId
from hashelld.model.wording import counted, listed, stated
from hashelld.wire.client import Cleanup, StatusIs
from hashelld.wire.leaving import LEAVING
from hashelld.wire.work import MEND_PLANNING


STARTUP_MS: Final = 60_000
REJOIN_MS: Final = 120_000
_FIND_S: Final = 10.0
"""If there is a DC, a daemon that has just started joins it within this time."""
TimeLimit = Annotated[int, span("how long to wait (default: 1min)")]
_DONE: Final = {
    "start": "Started hashelld on {}.",
    "stop": "Stopped hashelld on {}.",
    "restart": "Restarted hashelld on {}.",
    "enable": "hashelld starts at every boot of {}.",
    "disable": "hashelld no longer starts at boot of {}.",
}
_DEEDS: Final = {
    "enable": "have hashelld start at every boot of {}",
    "disable": "no longer start hashelld at boot of {}",
}
_DOING: Final = {"start": "starting", "stop": "stopping", "restart": "restarting", "enable": "enabling"}
AllMachines = Annotated[bool, flag("on every node of the cluster")]


@command("cluster", "start", changes=True, examples=("cluster start", "cluster start node2", "cluster start --all"))
def cluster_start(session: Session, *nodes: Machine, all_: AllMachines = False) -> Outcome:
    """Start the daemon on nodes, by default on this one.

    It uses systemd, and creates the service if it is missing. With --all, --wait waits for the resources.
    """
    return _unit(session, "start", nodes, is_all=all_)


@command("cluster", "stop", stops=True, examples=("cluster stop", "cluster stop node2", "cluster stop --all"))
def cluster_stop(session: Session, *nodes: Machine, all_: AllMachines = False) -> Outcome:
    """Stop the daemon on nodes, by default on this one.

    Their resources first move to the nodes that stay, or stop. Nothing starts on any of the nodes that leave.

    Like start, restart, enable and disable, this acts on hashelld.service. In the demo it acts on the demo's daemons.
    It is refused if the shell talks to another daemon (--socket), or works on a file or a shadow.
    """
    return _unit(session, "stop", nodes, is_all=all_)


@command(
    "cluster",
    "restart",
    stops=True,
    examples=("cluster restart", "cluster restart node1 node2", "cluster restart --all"),
)
def cluster_restart(session: Session, *nodes: Machine, all_: AllMachines = False) -> Outcome:
    """Restart the daemon on nodes, by default on this one.

    With one node, its resources move away or stop first. Several nodes restart one at a time in maintenance mode, so
    their resources keep running, without monitoring or failover. Each must rejoin within 2min (or the time given with
    --wait) before the next restarts. The command stops at the first failure. With --force, it neither waits nor stops.
    If a node does not come back, the maintenance lasts until you repeat the command. To move the resources instead, or
    to patch or reboot nodes, use `cluster rolling`.
    """
    return _unit(session, "restart", nodes, is_all=all_)


@command("cluster", "enable", changes=True, examples=("cluster enable", "cluster enable --all"))
def cluster_enable(session: Session, *nodes: Machine, all_: AllMachines = False) -> Outcome:
    """Start the daemon when nodes boot.

    The default is this node. The service is created if it is missing.
    """
    return _unit(session, "enable", nodes, is_all=all_)


@command("cluster", "disable", changes=True, examples=("cluster disable node2",))
def cluster_disable(session: Session, *nodes: Machine, all_: AllMachines = False) -> Outcome:
    """Do not start the daemon when nodes boot.

    The default is this node.
    """
    return _unit(session, "disable", nodes, is_all=all_)


@command("cluster", "wait_for_startup", aliases=("wait",), examples=("cluster wait_for_startup", "cluster wait 30s"))
def cluster_wait_for_startup(session: Session, limit: TimeLimit = STARTUP_MS) -> Outcome:
    """Wait until the cluster has quorum and a DC.

    It first waits until this node's daemon answers. The exit code is 4 at the time limit.
    """

    def judge(status: StatusIs) -> Message | NotYet:
        if status.dc and status.quorum.has_quorum:
            return Message(text=f"{status.cluster} is up: DC is {status.dc}.", data={"dc": status.dc})
        return NotYet("there is no DC" if status.quorum.has_quorum else f"no quorum: {status.quorum.reason}")

    up = await_status(session, "waiting for hashelld, quorum and a DC", judge, limit / 1000, Clock())
    if isinstance(up, NotYet):
        raise TimedOut(f"Not up within {limit / 1000:g} s: {up.reason}")
    return up


def _unit(session: Session, verb: str, nodes: tuple[str, ...], *, is_all: bool) -> Outcome:
    if is_all and nodes:
        raise Usage("Name nodes or use --all, not both.")
    machines = machines_of(session)
    machines.require_service(verb, nodes)
    names = machines.all_nodes() if is_all else nodes or machines.default_nodes(verb)
    if verb == "stop":
        names = _remotes_first(session, names)
    status = _status_with_dc(session)
    question = warning = ""
    is_held = verb == "restart" and ((status is not None and len(names) > 1) or _is_resumed(session))
    if verb in ("stop", "restart"):
        _refuse_kept(session, () if is_held else names)
        question = _about_loss(session, names, is_all=is_all) if verb == "stop" or len(names) == 1 else ""
        warning = _about_reset(session, names) if verb == "stop" else ""
    machines.runner().require_root(names)
    if is_held:
        answers = _restart_held(session, machines, names)
    else:
        session.intend(
            _DEEDS.get(verb, f"{verb} hashelld on {{}}").format(listed(names)),
            events=_events(session, verb, names),
            stops=_running(session, names) if verb in ("stop", "restart") else (),
            question=question and f"{warning} {question}".strip(),
        )
        answers = _carry_out(session, machines, verb, names, status)
    if verb == "start" and is_all and session.options.wait and all(ended.code == 0 for _, ended in answers):
        cluster_wait_for_startup(session, session.options.wait_ms)
        settle_all(session)
    text = _DONE[verb].format(listed(names))
    if warning:
        text += f" {warning}"
    if verb == "stop" and (other := machines.after_stop()):
        text += f" This shell continues through {other}."
    done = Message(text=text, data={"nodes": list(names), "verb": verb})
    return refuse_failures(answers, done)


def _running(session: Session, names: tuple[str, ...]) -> tuple[str, ...]:
    """The nodes whose daemons the cluster would miss. The restart of one that is offline is a repair."""
    try:
        status = session.status()
    except HashellError:
        return ()
    heard = heard_nodes(status)
    offline = {view.node for view in status.nodes if not view.online} - heard
    return tuple(name for name in names if name not in offline)


def _remotes_first(session: Session, names: tuple[str, ...]) -> tuple[str, ...]:
    """Remote nodes leave while there is a DC, which stops their resources in order."""
    try:
        remotes = session.status().quorum.remotes
    except HashellError:
        return names
    return tuple(sorted(names, key=lambda name: name not in remotes))


def _service(session: Session, machines: Machines, verb: str, node: str) -> Ended:
    with session.progress.waiting(f"{_DOING.get(verb.split()[-1], 'disabling')} hashelld on {node}"):
        return machines.service(verb, node)


def _status_with_dc(session: Session) -> StatusIs | None:
    with suppress(HashellError):
        if session.status().dc and session.status().quorum.has_quorum:
            return session.status()
    return None


def _carry_out(
    session: Session, machines: Machines, verb: str, names: tuple[str, ...], status: StatusIs | None
) -> Answers:
    """Several daemons start or stop together, or some would take the resources of the others."""
    if verb == "restart" and len(names) > 1:
        return _restart_without_dc(session, machines, names)
    online = tuple(name for name in names if status is not None and is_member(status, name))
    if verb == "stop" and len(online) > 1 and status is not None and status.lacked_by.get(LEAVING) == ():
        order = tuple(sorted(names, key=online.__contains__))
        with announced(session, online) as is_empty:
            # The last node holds the announcement. It waits for the others, unless one of them may hang.
            return _together(session, machines, verb, order, order[:-1] if is_empty else order)
    return _together(session, machines, verb, names, names if verb in ("start", "stop") and len(names) > 1 else ())


def _together(
    session: Session, machines: Machines, verb: str, names: tuple[str, ...], at_once: tuple[str, ...]
) -> Answers:
    for node in at_once:
        _service(session, machines, f"--no-block {verb}", node)
    return [(node, _service(session, machines, verb, node)) for node in names]


def _is_resumed(session: Session) -> bool:
    with suppress(HashellError):
        return record_of(session.applied().cib, Procedure.RESTART) is not None
    return False


def _restart_without_dc(session: Session, machines: Machines, names: tuple[str, ...]) -> Answers:
    """This node restarts first, because the others may have a DC, and run resources."""
    own = machines.own_node()
    if session.options.force or own not in names:
        return _restart_in_turns(session, machines, names)
    rest = tuple(name for name in names if name != own)
    if (ended := _service(session, machines, "restart", own)).code != 0:
        raise _stopped_turns(f"{own}: {error_of(ended)}", done=(), rest=rest)

    def judge(status: StatusIs) -> NotYet | None:
        return None if status.dc and is_member(status, own) else NotYet()

    await_status(session, "looking for the other nodes", judge, _FIND_S, session.patience)
    restart = _restart_in_turns if _status_with_dc(session) is None else _restart_held
    return [(own, ended), *restart(session, machines, rest)]


def _restart_held(session: Session, machines: Machines, names: tuple[str, ...]) -> Answers:
    """Restart daemons while the resources keep running. A maintenance that the user has begun stays."""
    if not session.options.force:
        require_sound_files(machines.runner(), _running(session, names))
    deed = f"restart hashelld on {listed(names)} in maintenance mode: resources keep running, unmonitored"
    if properties(session.applied().cib).is_in_maintenance and not _is_resumed(session):
        session.intend(deed, stops=_running(session, names))
        return _restart_in_turns(session, machines, names)
    with recorded(session, Procedure.RESTART, again=f"cluster restart {' '.join(names)}") as run:
        online = [NodeId(name) for name in names if is_member(session.status(), name)]
        session.intend(deed, requests=tuple(Cleanup(node=node) for node in online))  # They forget failures.
        with in_maintenance(session, run, names, _rejoin_s(session)):
            return _restart_in_turns(session, machines, names)


def _restart_in_turns(session: Session, machines: Machines, names: tuple[str, ...]) -> Answers:
    """Restart one daemon after the other. Raises `Failed` at the first that fails, or does not join again."""
    if session.options.force:
        return [(node, _service(session, machines, "restart", node)) for node in names]
    answers: Answers = []
    for at, node in enumerate(names):
        session.forget()
        before = _status_with_dc(session)
        ended = _service(session, machines, "restart", node)
        if ended.code != 0:
            trouble = f"{node}: {error_of(ended)}"
        elif before is not None and (missing := await_rejoin(session, node, before, _rejoin_s(session))):
            trouble = f"{node} was restarted, but {missing}. On {node}, see: journalctl -u hashelld"
        else:
            answers.append((node, ended))
            continue
        raise _stopped_turns(trouble, done=names[:at], rest=names[at + 1 :])
    return answers


def _stopped_turns(trouble: str, *, done: tuple[str, ...], rest: tuple[str, ...]) -> Failed:
    lines = [trouble]
    if done:
        lines.append(f"It succeeded on {', '.join(done)}.")
    if rest:
        again = f"cluster restart {' '.join(rest)} --force"
        lines.append(f"{stated(rest, 'was not restarted')}. To continue anyway: {again}")
    return Failed("\n".join(lines))


def _rejoin_s(session: Session) -> float:
    return (session.options.wait_ms if session.options.wait else REJOIN_MS) / 1000


def _events(session: Session, verb: str, nodes: tuple[str, ...]) -> tuple[Event, ...]:
    """What the cluster sees of it: one node after the other leaves or joins, and the quorum follows."""
    if verb not in ("start", "stop", "restart"):
        return ()
    try:
        status, cib = session.status(), session.applied().cib
    except HashellError:
        return ()  # No daemon answers here yet.
    if verb != "start" and properties(cib).is_in_maintenance:
        return ()  # The resources run on. A forecast would miss them, because their nodes no longer report them.
    if verb == "restart":
        return tuple(event for node in nodes for event in (*leaving(status, (node,)), *joining(status, (node,))))
    return (leaving if verb == "stop" else joining)(status, nodes)


def _refuse_kept(session: Session, nodes: tuple[str, ...]) -> None:
    """Refuse at once if a daemon cannot leave, instead of waiting until systemd kills it."""
    try:
        view = session.view()
    except HashellError:
        return  # Its daemon is down, or on another machine.
    if (unplanned := session.status().unplanned) is not None and unplanned.failure:
        raise Refused(f"No node can leave, because {unplanned.text}. First {MEND_PLANNING}.")
    for node in nodes:
        running = left_running(view, node)
        if running:
            raise Refused(f"{node} cannot leave: {why_kept(view.cib, NodeId(node), running)}.")


def _about_reset(session: Session, nodes: tuple[str, ...]) -> str:
    """A warning if a watchdog resets a node after the stop. Only that of the node that answers is known."""
    try:
        status = session.status()
    except HashellError:
        return ""
    if status.node not in nodes or status.watchdog is None or not status.watchdog.has_nowayout:
        return ""
    return f"The watchdog of {status.node} cannot be stopped (nowayout): it will reset the machine."


def _unled(session: Session, nodes: tuple[str, ...]) -> str:
    """A sentence if only remote nodes would be left."""
    status = session.status()
    left = [view.node for view in status.nodes if view.online and view.node not in nodes]
    if not left or not set(left) <= set(status.quorum.remotes):
        return ""
    return f" No full node is left: nothing recovers what no-quorum-policy leaves running on {listed(left)}."


def _about_loss(session: Session, nodes: tuple[str, ...], *, is_all: bool) -> str:
    """The question before a stop after which no node is left, or the other nodes have no quorum; else empty."""
    try:
        status, total = session.status(), len(session.node_names())
    except HashellError:
        return ""  # A daemon that is down, or on another machine, is not counted: nothing is lost by stopping it.
    leaving = total if is_all else len(nodes)
    voters = Voters(status)
    is_voting = status.quorum.total and not set(nodes) <= set(status.quorum.remotes)
    if is_all or (is_voting and not voters.has_quorum(voters.present.difference(nodes))):
        running = len(resource_names_of(session.applied().cib))
        what = "all nodes" if is_all else f"{leaving} of {total} nodes"
        if properties(session.applied().cib).is_in_maintenance:
            rest = " The rest has no quorum." if leaving < total else ""
            return f"Stop {what}?{rest} The cluster is in maintenance, so resources are left running, unmonitored."
        return (
            f"Stop {what}? The rest has no quorum, and {counted(running, 'resource')} may stop.{_unled(session, nodes)}"
        )
    return ""
