"""Rebuilds nodes, one after the other. The order keeps the data safe, wherever the command is interrupted:

- A constraint keeps the cluster from probing or starting the server until the new data is in place, also after a boot.
- The copy is made beside the old data, which is renamed only for a complete copy of the present primary.
- The hold and the old promotion score go before the constraint does.

The same command does all steps again, except on nodes that replicate. It uses a finished copy that can still catch up.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Final

from hashell.cluster.config_files import addresses_in
from hashell.cluster.machines import machines_of
from hashell.cluster.rebuild import checks
from hashell.cluster.rebuild.server import Server, replication_of
from hashell.cluster.ssh.answer import Answer
from hashell.cluster.waiting import await_status
from hashell.configuration.releasing import release
from hashell.errors import Failed, Refused, TimedOut
from hashell.outcomes import Message
from hashell.planning.stale_copies import lacks_successor, settling_ms, stale_copies
from hashell.planning.waiting.wait import settle_resources
from hashell.session.retry import Clock, NotYet, wait_until
from hashell.session.session import Session
from hashell.status.overview import active_nodes
from hashelld.cib.edit import Delete, Put
from hashelld.cib.holds import held_nodes
from hashelld.cib.moves import rebuild_ban
from hashelld.model.history import Role
from hashelld.model.ids import NodeId
from hashelld.model.wording import listed
from hashelld.wire.client import StatusIs


WAIT_S: Final = 120.0
"""For the first promotion, for a node to join, and for a standby to make progress."""
LOOK_S: Final = 1.0


class Rebuild:
    """One run of `resource rebuild`."""

    def __init__(self, session: Session, name: str, nodes: Sequence[NodeId]) -> None:
        self._session, self._nodes = session, tuple(dict.fromkeys(nodes))
        self._clone, self._primitive = checks.database_of(session.applied().cib, name)
        if not session.client.has_cluster:
            raise Refused(f"{session.client.name} is not a cluster: it has no data that could be copied.")
        self._machines = machines_of(session)
        self._machines.require_login("resource rebuild")
        self._resting = checks.in_standby(session.applied_view())

    def carry_out(self) -> Message:
        """Check all nodes, ask the user, and rebuild those that do not replicate."""
        session = self._session
        self._await_first_promotion()
        with session.progress.waiting("looking at the servers"):
            source = self._primary()
            targets = {node: self._server(node, is_target=True) for node in self._nodes}
            primary = self._server(source, is_target=False)
            seen = primary.as_primary(is_thorough=True)
            due = [node for node in targets if not self._replicates(node, seen)]
            deeds = [deed for node in due for deed in self._deeds(node, targets[node].as_target(), seen)]
        question = (
            f"Replace the data of {self._clone} on {listed(due)} with a copy from {source}? The old data is kept."
        )
        started = [node for node in targets if node not in self._resting]
        deeds += [f"wait for the replication to {listed(started)}"] if started else []
        if due and (warning := checks.lacking_wal(source, seen)):
            session.progress.warn(warning)
        session.intend(*deeds, question=question if due else "")
        kept = {}
        for node, target in targets.items():
            try:
                if node in due and not self._replicates(node, primary.as_primary()):
                    kept[node] = self._replace_data(node, target, primary, seen)
                    self._admit(node, target)
                if node not in self._resting:
                    self._await_replication(node, primary)
                    self._await_rating(node)
            except (Refused, Failed, TimedOut) as failure:
                again = f"resource rebuild {self._clone} {' '.join(self._nodes)}"
                kind = TimedOut if isinstance(failure, TimedOut) else Failed
                raise kind(f"{failure}\n  No data was deleted. To continue: {again}") from failure
        lines = [f"{node} {'now' if node in kept else 'already'} replicates from {source}." for node in started]
        lines += [
            f"{node} has a new copy, and starts it when its standby ends." for node in kept if node not in started
        ]
        lines += [f"The old data of {node} is kept in {listed(old)}." for node, old in kept.items() if old]
        data = {"changed": bool(kept), "resource": self._clone, "primary": source, "nodes": self._nodes, "kept": kept}
        return Message(text="\n".join(lines), data=data)

    def _await_first_promotion(self) -> None:
        """The command may follow the recipe at once. pgsql promotes only after several monitors."""
        if not all(map(self._is_begun, self._nodes)) or not self._session.status().quorum.has_quorum:
            return
        settle_resources(self._session, (self._clone,))
        if self._active() and not self._active(Role.PROMOTED):
            doing = f"waiting for a primary of {self._clone}"
            await_status(self._session, doing, lambda _: self._active(Role.PROMOTED) or NotYet(), WAIT_S, Clock(LOOK_S))
            settle_resources(self._session, (self._clone,))

    def _primary(self) -> NodeId:
        """The only primary, by the latest status."""
        self._session.forget()
        if not self._session.status().quorum.has_quorum:
            raise Refused("This node has no quorum, so it cannot tell which server is the primary. See: status")
        found = self._active(Role.PROMOTED)
        if len(found) != 1:
            state = f"is promoted on {listed(found)}" if found else "has none"
            raise Refused(f"A rebuild needs exactly one primary, but {self._clone} {state}. See: status")
        if found[0] in self._nodes:
            raise Refused(f"{found[0]} is the primary of {self._clone}. Name the nodes that are to get a copy of it.")
        return found[0]

    def _server(self, node: NodeId, *, is_target: bool) -> Server:
        layout = checks.layout_on(self._session.applied_view(), self._clone, node, is_target=is_target)
        runner = self._machines.runner()
        way, answer = runner.read_first((node, *addresses_in(self._machines.toml()).get(node, ())))
        if answer.code != 0:
            raise Refused(f"ssh does not reach {node}: {answer.error}")
        return Server(node, layout, runner, way)

    def _replicates(self, node: NodeId, primary: Answer) -> bool:
        """Such a standby is left alone: commits may be waiting for it."""
        cib = self._session.applied().cib
        is_wanted = not checks.bans_of(cib, self._clone, node) and node not in held_nodes(cib, self._clone)
        return is_wanted and node in self._active() and any(replication_of(primary, node))

    def _deeds(self, node: NodeId, target: Answer, primary: Answer) -> list[str]:
        """What will be done with a node; raises `Refused` if that is not possible."""
        data, is_active = target.text("data"), node in self._active()
        defects = list(checks.defects(node, primary, target, is_active=is_active))
        if checks.is_other_database(primary, target) and not (self._is_begun(node) or self._session.options.force):
            defects.append(
                f"{node}: {data} holds another database than the primary, as after a new installation. "
                "If the primary has the right one, add --force."
            )
        if defects:
            raise Refused("\n".join((*defects, "Nothing was changed.")))
        deeds = []
        if is_active:
            deeds.append(f"stop {self._clone} on {node}")
        deeds.append(f"copy the primary's data to {data} on {node}, and keep the old data beside it")
        if not _is_online(self._session.status(), node):
            deeds.append(f"start {self._session.client.software} on {node}")
        last = f"remove the hold, bans and failures of {self._clone} on {node}"
        if node not in self._resting:
            last += ", and start it there"
        return [*deeds, last]

    def _replace_data(self, node: NodeId, target: Server, primary: Server, seen: Answer) -> list[str]:
        session, progress = self._session, self._session.progress
        self._require_primary(primary)
        edits = () if self._is_begun(node) else (Put(rebuild_ban(self._clone, node)),)
        settle_resources(session, (self._clone,), session.commit(edits).version)
        self._require_stopped(node)
        doing = f"{node}: copying {(seen.number('size_kib') or 0) // 1024} MiB from {primary.node}"
        tenths = {0}

        def report(percent: int) -> None:
            progress.update(f"{doing}: {percent}%")
            if percent // 10 not in tenths:
                tenths.add(percent // 10)
                progress.event(f"{node}: {percent}% copied")

        is_copied = checks.can_follow(primary.as_primary(is_thorough=True), target.as_target())
        progress.event(f"{node}: using the copy that an earlier run has made" if is_copied else doing)
        with progress.waiting(doing):
            if not is_copied:
                target.copy(report)
            self._require_primary(primary)
            self._require_stopped(node)
            kept = target.swap(seen.text("identifier"))
        progress.event(f"{node}: the copy is in place")
        return kept

    def _require_primary(self, primary: Server) -> None:
        if (found := self._primary()) != primary.node:
            raise Failed(f"The primary has moved from {primary.node} to {found}.")

    def _require_stopped(self, node: NodeId) -> None:
        if not self._is_begun(node):
            raise Failed(f"Another command has removed the constraint {rebuild_ban(self._clone, node).id}.")
        if node in self._active():
            raise Failed(f"{self._clone} has not stopped on {node}. See: resource why {self._clone}")

    def _admit(self, node: NodeId, target: Server) -> None:
        """Let the cluster start the server."""
        session = self._session
        if not _is_online(session.status(), node):
            target.start_daemon(session.client.software.lower())
            doing = f"waiting until {node} has joined"
            if await_status(session, doing, lambda now: _is_online(now, node) or NotYet(), WAIT_S, Clock()) is not True:
                raise TimedOut(f"{node} has not joined the cluster. See: status")
        release(session, self._clone, node)
        session.forget()
        bans = checks.bans_of(session.applied().cib, self._clone, node)
        settle_resources(session, (self._clone,), session.commit(tuple(map(Delete, bans))).version)
        if node not in (*self._active(), *self._resting):
            raise Failed(f"{self._clone} has not started on {node}. See: resource why {self._clone}")

    def _await_replication(self, node: NodeId, primary: Server) -> None:
        """The time limit begins anew as long as the standby catches up."""
        last = ("", "")

        def advance() -> tuple[str, str] | NotYet:
            found = replication_of(primary.as_primary(), node)
            return found if any(found) and found != last else NotYet()

        with self._session.progress.waiting(f"waiting until {node} replicates"):
            while last[0] != "streaming":
                if isinstance(result := wait_until(advance, WAIT_S, Clock(LOOK_S)), NotYet):
                    raise TimedOut(f"{node} does not replicate from {primary.node}. See PostgreSQL's log on {node}.")
                last = result

    def _await_rating(self, node: NodeId) -> None:
        """The standby can take over only when the primary's monitor has seen it."""

        def judge(status: StatusIs) -> NotYet | None:
            cib = self._session.applied().cib
            whys = [one.why for one in stale_copies(cib, status.nodes) if (one.clone, one.node) == (self._clone, node)]
            if lacks_successor(cib, status.nodes, self._clone):
                whys.append("no standby may be promoted yet")
            return NotYet(whys[0]) if whys else None

        doing = f"waiting until the agent has seen {node}"
        limit_s = WAIT_S + settling_ms(self._session.applied().cib, self._clone) / 1000
        if late := await_status(self._session, doing, judge, limit_s, Clock(LOOK_S)):
            raise TimedOut(f"{node} replicates, but cannot take over: {late.reason}. See: status")

    def _is_begun(self, node: NodeId) -> bool:
        """Has an earlier run, or the recipe, taken the node out for a rebuild?"""
        return self._session.applied().cib.find(rebuild_ban(self._clone, node).id) is not None

    def _active(self, role: Role | None = None) -> tuple[NodeId, ...]:
        return active_nodes(self._session, self._primitive, role)


def _is_online(status: StatusIs, node: NodeId) -> bool:
    return any(one.node == node and one.online for one in status.nodes)
