"""The nodes during a move. Each cluster software is asked by the shell's own commands."""

from __future__ import annotations

import json
import sys
from collections.abc import Callable
from typing import Final

import msgspec

from hashell.cluster.config_files import Member
from hashell.cluster.fitness import Concern, Snapshot, status_in
from hashell.cluster.machines import machines_of
from hashell.cluster.ssh.answer import Answer, error_of
from hashell.cluster.ssh.frame import Rights
from hashell.cluster.ssh.script import Script
from hashell.configuration.files import from_xml
from hashell.errors import Refused
from hashell.migration.live.stacks import Stack, hashelld_stack
from hashell.outcomes.status import TicketLine
from hashell.planning.tickets import is_booth
from hashell.session.retry import Clock, NotYet, wait_until
from hashell.session.session import Session
from hashelld.cib.document import Cib
from hashelld.cib.verify.verifier import REMOTE
from hashelld.model.wording import stated
from hashelld.wire.client import StatusIs


LOOK_S: Final = 0.3
COMMAND_S: Final = 180.0
_OWN_ATTRIBUTES: Final = ("#", "fail-count-", "last-failure-", "shutdown", "terminate", "probe_complete")
"""Transient attributes that belong to the cluster software itself."""
BORNE: Final = frozenset(
    {
        # The DC says which nodes are members. An arbiter starts last, and Pacemaker has none.
        Concern.UNHEARD,
        Concern.SUSPECT,
        # The first step names failed operations, also those without a fail count, and passes over fencing devices.
        Concern.FAILURE,
        # What cannot run stays as it is.
        Concern.BLOCKED,
        # The move needs it, and leaves it on if it was.
        Concern.MAINTENANCE,
    }
)


class MoveSnapshot(msgspec.Struct, frozen=True, kw_only=True):
    """What one stack sees at one moment."""

    status: StatusIs
    """What `fitness` needs of it."""
    connected: frozenset[str] = frozenset()
    """Pacemaker's remote nodes whose connection runs. They count as online, whatever their own state says."""
    places: dict[str, list[str]]
    """`RESOURCE ROLE`, and the nodes. Fencing devices and connections to remote nodes are left out."""
    attributes: dict[str, dict[str, str]]
    troubles: tuple[str, ...]
    """Failures, and what is unknown."""
    tickets: tuple[TicketLine, ...] = ()
    booths: tuple[str, ...] = ()
    """The resources that run boothd now."""

    @property
    def online(self) -> frozenset[str]:
        """The nodes that can run resources."""
        return self.connected | {view.node for view in self.status.nodes if view.online}


class Nodes:
    """All nodes of the cluster, this one among them."""

    def __init__(self, session: Session, members: tuple[Member, ...], own: str) -> None:
        self._session = session
        self.members = members
        self.own = own

    @property
    def workers(self) -> tuple[str, ...]:
        """The nodes that run resources."""
        return tuple(member.name for member in self.members if not member.is_arbiter)

    @property
    def remotes(self) -> tuple[str, ...]:
        """The remote nodes."""
        return tuple(member.name for member in self.members if member.is_remote)

    @property
    def full(self) -> tuple[str, ...]:
        """The other nodes that run resources."""
        return tuple(name for name in self.workers if name not in self.remotes)

    def of(self, stack: Stack) -> tuple[str, ...]:
        """The nodes on which this software runs. Remote nodes come last."""
        members = sorted(self.members, key=lambda member: member.is_remote)
        return tuple(member.name for member in members if stack.has_arbiter or not member.is_arbiter)

    def stack_on(self, name: str, stack: Stack) -> Stack:
        """The scripts of a software for a node. The arbiter may be one of several on its machine."""
        member, machines = next(one for one in self.members if one.name == name), machines_of(self._session)
        if member.is_remote:
            return stack.remote or stack
        if not (stack.has_arbiter and member.is_arbiter) or name == self.own:
            return stack
        host = machines.look_at(member.addresses[0])[1]
        service = host.service_of(machines.toml())
        if service is None and host.files:
            raise Refused(f"{name} has no file of this cluster, so its service is not known")
        return stack if service is None else hashelld_stack(service)

    def on(self, name: str, script: Script, *, only_reads: bool = False) -> Answer:
        """Run a script on a node, as root. ssh goes to its first address: it may have no daemon, or an unknown name."""
        member = next(member for member in self.members if member.name == name)
        way = None if name == self.own else member.addresses[0]
        runner = machines_of(self._session).runner(self.own, self.members)
        return (runner.read if only_reads else runner.run)(way, script, rights=Rights.ROOT)

    def everywhere(self, stack: Stack, script: Script | Callable[[Stack], Script], *, only_full: bool = False) -> None:
        """Run a script on every node of this software; `Refused` names those where it failed."""
        wrong = []
        for name in self.full if only_full else self.of(stack):
            answer = self.on(name, script if isinstance(script, Script) else script(self.stack_on(name, stack)))
            if answer.code != 0:
                wrong.append(f"{name}: {error_of(answer)}")
        if wrong:
            raise Refused("\n".join(wrong))

    def hashell(self, stack: Stack, *words: str, text: str = "", only_reads: bool = False) -> str:
        """Run a command of the shell on one of the two clusters. Returns its output."""
        command = (sys.executable, "-X", "utf8", "-m", "hashell", "--cluster", stack.name, *words)
        programs = self._session.probes if only_reads else self._session.programs
        ended = programs.run(command, text=text, timeout_s=COMMAND_S)
        if ended.code != 0:
            raise Refused(f"{stack.title}: {error_of(ended).removeprefix('error: ')}")
        return ended.out

    def saved(self, stack: Stack) -> str:
        """The configuration of a cluster as XML."""
        return self.hashell(stack, "configure", "save", "-", "xml", only_reads=True)

    def configuration(self, stack: Stack) -> Cib | None:
        """The configuration of a cluster; None if it does not answer."""
        try:
            return from_xml(self.saved(stack), stack.title)[0]
        except Refused:
            return None

    def snapshot(self, stack: Stack) -> MoveSnapshot:
        """What it sees now."""
        return read_snapshot(self.hashell(stack, "--json", "status"))

    def await_snapshot(
        self,
        stack: Stack,
        limit_s: float,
        places: dict[str, list[str]] | None = None,
        *,
        only_full: bool = False,
        is_acting: bool = False,
    ) -> MoveSnapshot:
        """Wait until all nodes are online, nothing is under way, and the resources run where they should.

        A software that `is_acting` may recover failed resources for ever, so their operations are not waited for.
        """

        def look() -> MoveSnapshot | NotYet:
            try:
                seen = self.snapshot(stack)
            except Refused as refused:
                return NotYet(str(refused))
            lacking = missing(seen, self.full if only_full else self.workers, places, is_acting=is_acting)
            if lacking:
                self._session.progress.update(f"waiting for {stack.title}: {lacking}")
            return NotYet(lacking) if lacking else seen

        with self._session.progress.waiting(f"waiting until {stack.title} is idle, with all nodes online"):
            idle = wait_until(look, limit_s, Clock(LOOK_S))
        if isinstance(idle, NotYet):
            raise Refused(f"{stack.title}: {idle.reason}")
        return idle


def read_snapshot(text: str) -> MoveSnapshot:
    """Read the output of `hashell --json status`."""
    found = json.loads(text)
    status = found["status"]
    places: dict[str, list[str]] = {}
    troubles = []
    connections = [one for one in found["instances"] if one["agent"] == str(REMOTE)]
    connected = (one["resource"] for one in connections if one["nodes"] and one["role"] == "Started")
    for one in found["instances"]:
        if one["agent"].startswith("stonith:"):
            continue
        if one["nodes"] and one not in connections:
            places.setdefault(f"{one['resource']} {one['role']}", []).extend(one["nodes"])
        troubles += [f"{one['resource']}: {failure}" for failure in one["failures"]]
        if one["may_run_on"]:
            troubles.append(f"{one['resource']} may also run on {', '.join(one['may_run_on'])}")
    return MoveSnapshot(
        status=status_in(status),
        connected=frozenset(connected),
        places={name: sorted(nodes) for name, nodes in sorted(places.items())},
        attributes={
            node["node"]: {
                name: value
                for name, value in node["status"]["attributes"].items()
                if not name.startswith(_OWN_ATTRIBUTES)
            }
            for node in status["nodes"]
        },
        troubles=tuple(troubles),
        tickets=msgspec.convert(found.get("tickets", ()), tuple[TicketLine, ...]),
        booths=tuple(one["resource"] for one in found["instances"] if one["nodes"] and is_booth(one["agent"])),
    )


def missing(
    seen: MoveSnapshot, names: tuple[str, ...], places: dict[str, list[str]] | None, *, is_acting: bool = False
) -> str:
    """What is not as it should be; empty if all is."""
    away = [name for name in names if name not in seen.online]
    if away:
        return stated(away, "is not online")
    judged = ("", *(name for name in names if name not in seen.connected))
    snapshot = Snapshot(seen.status, Cib())
    failed = {name for _node, name in snapshot.failures} if is_acting else ()
    if objections := [one.text for one in snapshot.objections(BORNE, failed) if one.node in judged]:
        return "; ".join(objections)
    if places is None:
        return ""
    wrong = [name for name in {**places, **seen.places} if places.get(name) != seen.places.get(name)]
    told = (
        f"{name} ran on {', '.join(places.get(name, ())) or 'no node'}, and now runs on"
        f" {', '.join(seen.places.get(name, ())) or 'no node'}"
        for name in wrong
    )
    return "; ".join(told)
