"""The crash tests: the steps of each, and the expected reaction of the cluster."""

from __future__ import annotations

from collections.abc import Callable

import msgspec

from hashell.client.port import Programs
from hashell.cluster.crash_test.snapshot import CrashSnapshot, changes, failures, fencings, is_member, losses
from hashell.cluster.crash_test.watch import NotSeen, Watch
from hashell.cluster.machines import machines_of
from hashell.configuration.agents import made_of, perform
from hashell.errors import Refused
from hashelld.model.agents.units import unit_name
from hashelld.model.ids import NodeId, ResourceId, without_number
from hashelld.wire.client import Cleanup, Done, Fenced, FenceNode, Isolate, StatusIs


class Task(msgspec.Struct, frozen=True, kw_only=True):
    """The target of a test (a node or resource), and the node whose daemon answers."""

    target: str = ""
    node: NodeId
    for_ms: int = 0
    daemon: int | None = None
    """The process id of the daemon."""
    is_demo: bool = False


Scenario = Callable[[Watch, Task, CrashSnapshot], None]
"""Runs one test, given the state before it. Raises `NotSeen`, or `Refused` if nothing was done."""


def kill_daemon(watch: Watch, task: Task, before: CrashSnapshot) -> None:
    """Kill the daemon. The restarted daemon must find its resources running, and nothing may move."""
    client, pid = watch.session.client, task.daemon
    assert pid is not None, "there is a daemon here"
    watch.begin(f"kill -9 of hashelld on {task.node} (process {pid})")
    trouble = machines_of(watch.session).kill_daemon(pid)
    if trouble:
        raise Refused(f"hashelld was not killed: {trouble}.")
    client.close()
    watch.wait(
        "hashelld is restarted (does a supervisor such as systemd run it?)",
        lambda _status: client.daemon_pid() not in (None, pid),
    )
    watch.seen("hashelld was restarted")
    watch.wait(f"{task.node} is a member again", lambda status: is_member(status, task.node))
    watch.seen(f"{task.node} is a member of the cluster again")
    after = _settled(watch)
    for text in (*changes(before, after), *losses(before, after), *failures(before, after)):
        watch.miss(text)
    _no_fencing(watch, before, after)
    if not watch.wrong:
        watch.note("its resources kept running: nothing was started, stopped or moved")


def split(watch: Watch, task: Task, before: CrashSnapshot) -> None:
    """Cut this node off for a while. Afterwards all resources must be active again, here or on other nodes."""
    watch.begin(f"cutting off {task.node} for {task.for_ms / 1000:g} s")
    watch.session.expect(Isolate(task.for_ms), Done)
    watch.wait("the other nodes are out of contact", lambda status: not _heard(status), task.for_ms)
    watch.seen("no contact with any other node")
    had_quorum = _until_healed(watch, task)
    if had_quorum:
        watch.note(f"{task.node} had a quorum while it was cut off")
    watch.begin("the cut ends")
    watch.wait("all nodes are in contact", lambda status: all(link.presence == "alive" for link in status.links))
    watch.seen("contact to all nodes")
    watch.wait("all nodes are members of the cluster", _is_whole)
    watch.seen("all nodes are members of the cluster, with a DC and quorum")
    after = _settled(watch)
    watch.seen("the recovery is complete")
    _tell_moves(watch, before, after)
    for text in (*losses(before, after), *failures(before, after)):
        watch.miss(text)
    quorum = watch.session.status().quorum
    is_pair = quorum.two_node and task.node not in quorum.remotes
    for one in fencings(before, after.status.fenced):
        # With two nodes, one is expected to fence the other. Only in the demo does the shell outlive its own node.
        is_expected = task.is_demo if one.target == task.node else is_pair
        (watch.note if is_expected and one.ok else watch.miss)(_fencing_text(one))


def _until_healed(watch: Watch, task: Task) -> bool:
    """Wait for the end of the cut. Returns whether this node had a quorum at its end."""
    seen: list[bool] = []

    def is_healed(status: StatusIs) -> bool:
        if _heard(status):
            return True
        if not status.quorum.has_quorum and all(seen):
            watch.seen(f"{task.node} has lost its quorum: no-quorum-policy applies")
        seen.append(status.quorum.has_quorum)
        return False

    watch.wait("the cut ends by itself", is_healed, task.for_ms + watch.within_ms)
    return bool(seen) and seen[-1]


def fence(watch: Watch, task: Task, before: CrashSnapshot) -> None:
    """Fence a node. The others must take over its resources, and it must come back."""
    node = NodeId(task.target)
    watch.begin(f"fencing {node}")
    watch.session.expect(FenceNode(node), Done)
    status = watch.wait(f"fencing of {node} ends", lambda status: bool(_fencings_of(before, status, node)))
    newest = _fencings_of(before, status, node)[-1]
    if not newest.ok:
        raise NotSeen(
            f"{newest.device or 'no device'} could not fence {node}: {newest.reason or 'no reason was given'}"
        )
    watch.seen(f"{newest.device} says that {node} is off ({newest.operation}, called by {newest.by})")
    old = before.incarnations.get(node, "")
    watch.wait(f"the daemon of {node} stops", lambda status: _is_gone(status, node, old))
    now = _settled(watch)
    watch.seen("recovery on the other nodes is complete")
    for name in sorted({name for name, place, _role in before.places if place == node}):
        watch.note(f"{name} ran on {node}; it is now active on {', '.join(now.nodes_of(name)) or 'no node'}")
    watch.wait(f"{node} is back (does its hashelld start at boot?)", lambda status: is_member(status, node))
    watch.seen(f"{node} is a member of the cluster again")
    after = _settled(watch)
    watch.seen("the recovery is complete")
    for text in losses(before, after):
        watch.miss(text)


def _fencings_of(before: CrashSnapshot, status: StatusIs, node: NodeId) -> tuple[Fenced, ...]:
    return tuple(one for one in fencings(before, status.fenced) if one.target == node)


def resource(watch: Watch, task: Task, before: CrashSnapshot) -> None:
    """Kill a resource without telling the cluster. Its monitor must detect it, and the cluster must recover it."""
    name, node = task.target, task.node
    _break(watch, task)
    known = before.failures.get((node, name), 0)

    def is_noticed(status: StatusIs) -> bool:
        count = sum(
            one.count
            for view in status.nodes
            for one in view.status.failures
            if view.node == node and without_number(one.resource) == name
        )
        return count > known

    watch.wait(f"a monitor of {name} detects the failure", is_noticed)
    watch.seen(f"its monitor on {node} detected the failure")
    after = _settled(watch)
    watch.seen(f"{name} is active on {', '.join(after.nodes_of(name)) or 'no node'}")
    for text in losses(before, after):
        watch.miss(text)
    watch.session.expect(Cleanup(ResourceId(name)), Done)
    watch.note(f"the failure was cleared: resource cleanup {name}")


def _break(watch: Watch, task: Task) -> None:
    """Kill the processes of the resource on this node. If it has none, run its agent's stop."""
    name, programs = task.target, watch.session.programs
    pids = programs.processes_of(name, task.node, task.daemon)
    if pids:
        watch.begin(f"kill -9 of {name} on {task.node} (processes {', '.join(map(str, pids))})")
        troubles = [_end(programs, task, pid) for pid in pids]
        if all(troubles):
            raise Refused(f"{name} was not killed: {'; '.join(troubles)}.")
        return
    agent, parameters = made_of(watch.session.applied().cib, name)
    if agent.standard == "systemd" and not task.is_demo:
        watch.begin(f"systemctl kill {agent.type} on {task.node}")
        ended = programs.run(("systemctl", "kill", "--signal=SIGKILL", "--", unit_name(agent.type)))
        if ended.code != 0:
            raise Refused(f"{name} was not killed: {ended.err.strip() or 'systemctl failed'}.")
        return
    watch.begin(f"stopping {name} on {task.node} without telling the cluster")
    code, message = perform(watch.session, agent, "stop", name, parameters)
    if code != 0:
        raise Refused(f"{name} was not killed: {message or f'its agent returned {code}'}.")


def _end(programs: Programs, task: Task, pid: int) -> str:
    return programs.kill(pid, lambda: pid in programs.processes_of(task.target, task.node, task.daemon))


def _settled(watch: Watch) -> CrashSnapshot:
    watch.settle()
    return watch.look()


def _tell_moves(watch: Watch, before: CrashSnapshot, after: CrashSnapshot) -> None:
    for name in sorted({place[0] for place in before.places}):
        old, new = before.nodes_of(name), after.nodes_of(name)
        if old != new:
            watch.note(f"{name} moved from {', '.join(old)} to {', '.join(new) or 'no node'}")


def _no_fencing(watch: Watch, before: CrashSnapshot, after: CrashSnapshot) -> None:
    for one in fencings(before, after.status.fenced):
        watch.miss(_fencing_text(one))


def _fencing_text(one: Fenced) -> str:
    result = "done" if one.ok else one.reason
    return f"{one.target} was fenced ({one.operation}, {one.device or 'no device'}: {result})"


def _heard(status: StatusIs) -> bool:
    return any(link.presence == "alive" for link in status.links)


def _is_gone(status: StatusIs, node: NodeId, incarnation: str) -> bool:
    """Has this incarnation of the node ended, and does the DC no longer wait for it?"""
    link = next((link for link in status.links if link.node == node), None)
    if link is not None and link.presence == "alive":
        return link.incarnation != incarnation
    return not any(view.node == node and (view.online or view.pending) for view in status.nodes)


def _is_whole(status: StatusIs) -> bool:
    return bool(status.nodes) and all(is_member(status, view.node) for view in status.nodes if not view.is_remote)
