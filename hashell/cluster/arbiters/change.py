"""A change of the arbiter or the quorum disk, from its checks to the new vote. The order keeps the cluster safe:

- A new arbiter or disk is checked and set up before the old one loses its vote.
- The old one loses its vote before it leaves the files: a daemon that was restarted without it could not count it.
- The new one gets its vote last, when every daemon knows it.

Each step looks at what is there, so the same command goes on after a failure. Where this shell cannot change the files
of the nodes, it only sends the requests.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager, nullcontext, suppress
from functools import partial
from pathlib import Path
from typing import Final

import msgspec

from hashell.client.pacemaker.refusals import QDEVICE
from hashell.cluster import config_files
from hashell.cluster.arbiters import by_hand, votes
from hashell.cluster.arbiters.disk import NewDisk
from hashell.cluster.arbiters.files import Edit, Files, await_restarts
from hashell.cluster.arbiters.host import ArbiterHost, left_running, retire
from hashell.cluster.arbiters.request import (
    ARBITER,
    DISK,
    ArbiterRequest,
    called,
    can_bridge,
    is_heard,
    refuse_hopeless,
    removal,
)
from hashell.cluster.by_hand import table_of
from hashell.cluster.config_files import Member, with_third_vote
from hashell.cluster.host_keys import with_host_key_advice
from hashell.cluster.host_names import reachable_address_of
from hashell.cluster.interruption import repeatable
from hashell.cluster.machines import machines_of
from hashell.cluster.procedures.recording import Recording, recorded
from hashell.cluster.reconfigure.plan import ReconfigurePlan
from hashell.errors import Failed, HashellError, Refused, TimedOut
from hashell.session.session import Session
from hashell.settings import HASHELLD
from hashelld.cib.procedures import Procedure
from hashelld.model.wording import listed
from hashelld.wire.client import HIDDEN_QUORUM, ChangeQuorum


PATIENCE_S: Final = 60.0
"""For a cluster whose daemons have just been restarted, to be ready for the request."""
_RESTARTS: Final = "write hashelld.toml on {}, and restart one daemon after the other, in maintenance"


class Result(msgspec.Struct, frozen=True):
    """What the cluster has said, and what the user has to know besides."""

    done: str
    warnings: tuple[str, ...] = ()


class OutOfReach(Refused):
    """This shell cannot prepare the nodes or the arbiter, and the user has not done so. Nothing was changed."""

    why = ""


def refuse_unpermitted(session: Session) -> None:
    """Raise `Refused` unless the user may change the arbiter."""
    status = session.status()
    if not status.may_change or status.is_restricted or status.quorum == HIDDEN_QUORUM:
        raise Refused("you are not permitted to make this change", code="permission")


def change(session: Session, request: ArbiterRequest) -> Result:
    """Carry a request out, as far as this shell can."""
    if not session.client.has_cluster or session.client.software != HASHELLD:
        if session.client.has_cluster:
            raise Refused(QDEVICE, code="unsupported")
        session.ask(request.last_change)  # A file or a shadow says why this is not possible.
        raise Refused(f"{session.client.name} has no arbiter to change.")
    with repeatable(session):
        await_restarts(session)
        refuse_unpermitted(session)
        with recorded(session, Procedure.ARBITER, again=request.again) as run:
            return _carry_out(session, request, run)


def _carry_out(session: Session, request: ArbiterRequest, run: Recording) -> Result:
    work = _Change(session, request, run)
    with nullcontext() if work.files is None else work.files.locked():
        if not request.name:
            return work.remove()
        return work.add_arbiter() if request.kind == ARBITER else work.add_disk()


class _Change:
    def __init__(self, session: Session, request: ArbiterRequest, run: Recording) -> None:
        self._session, self._request, self._run = session, request, run
        self._before, self._status = votes.electorate_of(session), session.status()
        if self._status.dc is None or not self._status.quorum.has_quorum:
            text = "there is no DC with a quorum; nothing was changed. 'hashell cluster health' shows what is missing"
            raise Refused(text, code="no-quorum")
        refuse_hopeless(self._status, self._before, request)
        self._toml = machines_of(session).toml()
        self._named = config_files.arbiter_in(self._toml)
        """The arbiter in this node's file."""
        self._warnings: list[str] = []
        self._why = ""
        """Why this shell cannot change the files of the nodes."""
        self.files: Files | None = None
        try:
            with session.progress.waiting("looking for the nodes"):
                self.files = Files(session)
        except Refused as refusal:
            self._why = str(refusal).partition(". ")[0].rstrip(".")

    def remove(self) -> Result:
        """The vote goes in any case. What fails after that is a warning."""
        request, old = self._request, self._before.network_arbiter or (self._named and self._named.name) or ""
        has_vote = {ARBITER: self._before.network_arbiter, DISK: self._before.arbiter}
        is_named = {ARBITER: self._named is not None, DISK: bool(config_files.disk_in(self._toml))}
        other = DISK if request.kind == ARBITER else ARBITER
        # Files that name another arbiter or disk may have been prepared for it, and are left alone.
        is_tidied = not (has_vote[other] or is_named[other] or (self._named and self._named.name != old))
        is_left = is_tidied and bool(has_vote[request.kind] or is_named[request.kind])
        deeds = self._removal_deeds(old, has_vote=bool(has_vote[request.kind]), is_left=is_left)
        self._intend(deeds, request.last_change, request.question)
        changes_files = self.files is not None and (is_left or (is_tidied and self.files.is_unfinished))
        with self._run.first_turn() if changes_files else nullcontext():
            done = votes.send(
                self._session, request.last_change, "waiting until the nodes have stored the change", PATIENCE_S / 6
            )
        has_two_node = votes.electorate_of(self._session).two_node
        steps = by_hand.to_clear(old if request.kind == ARBITER else "", has_two_node=has_two_node)
        if self.files is not None and changes_files:
            self._retire_named()
            try:
                self._warnings += self.files.change(partial(_without, has_two_node=has_two_node))
            except Refused as refusal:
                self._warnings.append(
                    f"The files of the nodes are as before. {refusal}\nLater, run again: {request.line}"
                )
            except HashellError as error:
                raise Failed(f"{done}, but the files were not changed. {error}") from None
        elif is_left:
            if request.kind == ARBITER:
                self._warnings.append(left_running(old))
            self._warnings.append(f"The files of the nodes are as before ({self._why}). There is no hurry:\n{steps}")
        return Result(done, tuple(self._warnings))

    def add_arbiter(self) -> Result:
        """Add an arbiter, in place of what the cluster has."""
        request, session = self._request, self._session
        is_current = request.name == self._before.network_arbiter
        is_named = self._named is not None and self._named == self._member(self._named.addresses)
        if is_current and (is_named or not self._toml) and is_heard(self._status, request.name):
            return self._confirmed(f"{request.name} is the arbiter already")
        if self.files is None:
            return self._only_requests(is_prepared=not is_current and self._is_known(request.name))
        member = self._member()
        try:
            host = ArbiterHost(session, member, is_new=True)
        except Refused as refusal:
            self._why = f"ssh does not reach {request.name}: {with_host_key_advice(str(refusal), member)}"
            if not is_named or removal(self._before) is not None:
                return self._only_requests(is_prepared=not is_current and is_heard(self._status, request.name))
            return self._on_nodes(partial(with_third_vote, arbiter=member))
        member = host.placed(request, member)
        if is_current and host.runs(member):
            raise Refused(
                f"{request.name} is the arbiter already, and its daemon runs, but is not heard. See: cluster links"
            )
        return self._on_host(host, member)

    def _on_host(self, host: ArbiterHost, member: Member) -> Result:
        edit = partial(with_third_vote, arbiter=member)
        deeds = [] if host.runs(member) else [f"set up and start {host.service().unit} on {member.name}"]
        self._check(edit, deeds)
        toml, old = edit(self._toml), self._before.network_arbiter
        if self._named is not None and self._named.name == host.node:
            self._named = None  # It is on this machine, so it is the new one, or makes way for it.
        with self._resumable():
            if deeds:
                host.prepare(member, toml)
                self._run.turn(member.name)
                if old in (host.node, member.name):  # Two daemons cannot have one port, or one name.
                    self._remove_old()
                    self._retire_named()
                host.set_up(member, toml)
            return self._finish(edit)

    def _member(self, known: tuple[str, ...] = ()) -> Member:
        """The new arbiter, with the addresses that the user gives, or else the file, or else its name."""
        request, named = self._request, self._named
        if named is not None and named.name == request.name and request.addresses in ((), named.addresses):
            port = named.port or config_files.port_in(self._toml)
            return named if request.port in (None, port) else msgspec.structs.replace(named, port=request.port)
        addresses = request.addresses or known or tuple(filter(None, (reachable_address_of(request.name),)))
        if not addresses:
            raise Refused(f"No address of {request.name} is known here. Name it: {request.line}=ADDRESS")
        return Member(request.name, addresses, is_arbiter=True, port=request.port)

    def _is_known(self, node: str) -> bool:
        """Has the user done enough for a request? Before an old one goes, the new one has to be heard."""
        is_linked = any(link.node == node for link in self._status.links)
        return is_heard(self._status, node) or (is_linked and removal(self._before) is None)

    def add_disk(self) -> Result:
        """Add a quorum disk, in place of what the cluster has."""
        session, path = self._session, self._request.name
        is_named = config_files.disk_in(self._toml, self._folder()) == path
        if self.files is None:
            return self._disk_by_hand(is_named=is_named)
        disk = NewDisk(session, path)
        if disk.votes_in(self._before):
            return self._confirmed(f"{path} is the quorum disk already")
        # Nodes may know one disk under different paths. They keep theirs if this node keeps its own.
        before = {node: config_files.disk_in(text) for node, text in self.files.before.items()}
        keeps_path = before[self._status.node] == path
        paths = {node: (keeps_path and before[node]) or path for node in self.files.others}
        is_named = is_named or path in map(config_files.disk_in, self.files.others.values())
        others = {node: (self.files.nodes.routes[node], own) for node, own in paths.items()}
        nodes = len(config_files.names_in(self._toml))
        is_ready = disk.is_ready(self._status.cluster, nodes, is_named=is_named)
        question = "" if is_ready else disk.question()
        disk.refuse_unshared(others, is_formatted=False)
        edit = partial(_with_disk, table=disk.table(is_ready=is_ready), keeps_path=keeps_path)
        deeds = []
        if not is_ready:
            remark = ", which is not empty" if question else ""
            deeds.append(f"format {path} as a quorum disk{remark}")
        config = self._check(edit, deeds, "" if session.options.force else question).configs[self._status.node]
        with self._resumable():
            if not is_ready:
                with self._run.first_turn(self._status.node):
                    disk.format(config)
                    disk.refuse_unshared(others, is_formatted=True)
            return self._finish(edit)

    def _folder(self) -> Path:
        with suppress(Refused):
            return machines_of(self._session).folder(None)
        return Path(config_files.DEFAULT_DIR)

    def _disk_by_hand(self, *, is_named: bool) -> Result:
        """Without an old vote to lose, the daemon is the one to judge."""
        disk = None
        with suppress(Refused):
            disk = NewDisk(self._session, self._request.name)
        if disk is not None and disk.votes_in(self._before):
            return self._confirmed(f"{self._request.name} is the quorum disk already")
        is_possible = is_named or not self._toml
        is_checked = disk is not None and disk.is_ready(self._status.cluster, len(self._status.nodes), is_named=True)
        return self._only_requests(is_prepared=is_possible and (is_checked or removal(self._before) is None))

    def _only_requests(self, *, is_prepared: bool) -> Result:
        request, first = self._request, removal(self._before)
        steps = by_hand.to_add(request, self._status.cluster)
        if not is_prepared:
            kind = ARBITER if self._before.network_arbiter else DISK
            off = "" if first is None else table_of(("first", f"hashell cluster quorum set {kind} off")) + "\n"
            told = f"{request.name} is not ready, and this shell cannot set it up: {self._why}. Nothing was changed."
            refusal = OutOfReach(f"{told} By hand:\n\n{off}{steps}")
            refusal.why = self._why
            raise refusal
        self._intend(self._deeds([]), first or request.last_change)
        if first is not None:
            self._remove_old()
            old = self._before.network_arbiter
            self._warnings += [left_running(old)] if old else []
        try:
            return self._give_vote(0 if first is None else PATIENCE_S / 6)
        except Refused as error:
            gone = "" if first is None else f"\nThe cluster has removed {called(self._before)}."
            code = error.problems[0].code
            raise Refused(f"{error}{gone}\nThe steps by hand are:\n\n{steps}", code=code) from None

    def _on_nodes(self, edit: Edit) -> Result:
        """The user has set up the arbiter, which ssh does not reach."""
        self._check(edit, [])
        self._named = None
        with self._resumable():
            return self._finish(edit)

    def _check(self, edit: Edit, deeds: list[str], question: str = "") -> ReconfigurePlan:
        """All that can be checked before the first change, where a dry run ends."""
        assert self.files is not None
        plan = self.files.plan(edit)
        restarts = [_RESTARTS.format(listed(plan.new))] if plan.is_needed else []
        deeds = [*deeds, *self._deeds(restarts)]
        self._intend(deeds, removal(self._before) or self._request.last_change, question)
        return plan

    def _removal_deeds(self, old: str, *, has_vote: bool, is_left: bool) -> list[str]:
        """What `remove` will do. `is_left` says that the files still name the arbiter `old`, or the disk."""
        deeds = []
        if has_vote:
            deeds.append(f"remove {called(self._before)}")
        if self._request.two_node:
            deeds.append("set two_node to on")
        if self.files is not None and is_left:
            if self._request.kind == ARBITER:
                deeds.append(f"stop hashelld on {old}, if ssh reaches it")
            deeds.append(_RESTARTS.format(listed(sorted(self.files.nodes.routes))))
        return deeds

    def _deeds(self, between: list[str]) -> list[str]:
        deeds = []
        if removal(self._before) is not None:
            deeds.append(f"remove {called(self._before)}")
        return [*deeds, *between, f"give {self._new} its vote"]

    @property
    def _new(self) -> str:
        return f"the {'arbiter' if self._request.kind == ARBITER else 'quorum disk'} {self._request.name}"

    def _intend(self, deeds: list[str], request: ChangeQuorum, question: str = "") -> None:
        self._session.options.tells_effects = False  # The maintenance is no news, and no resource moves.
        self._session.intend(*deeds, requests=(request,), question=question)

    def _finish(self, edit: Edit) -> Result:
        assert self.files is not None
        self._run.turn()
        self._remove_old()
        self._retire_named()
        self._warnings += self.files.change(edit)
        return self._give_vote(PATIENCE_S)

    def _remove_old(self) -> None:
        now = votes.electorate_of(self._session)
        if (request := removal(now)) is not None:
            if bridges := can_bridge(self._session.status(), self._session.applied().cib, now):
                request = msgspec.structs.replace(request, two_node=True)
            votes.send(self._session, request, f"removing {called(now)}", PATIENCE_S)
            meanwhile = "; two_node is on until the new one votes" if bridges else ""
            self._session.progress.event(f"{called(now)} has no vote any more{meanwhile}")

    def _retire_named(self) -> None:
        if self._named is not None:
            self._warnings += retire(self._session, self._named)
            self._named = None

    def _give_vote(self, patience_s: float) -> Result:
        done = votes.send(
            self._session, self._request.last_change, f"waiting until {self._new} has its vote", patience_s
        )
        return self._checked(done)

    def _confirmed(self, done: str) -> Result:
        """Nothing is to be done."""
        self._intend([f"change nothing: {done}"], ChangeQuorum())
        return self._checked(done)

    def _checked(self, done: str) -> Result:
        votes.await_vote(self._session, self._new)
        return Result(done, tuple(self._warnings))

    @contextmanager
    def _resumable(self) -> Iterator[None]:
        """An error says what the cluster is left with."""
        try:
            yield
        except HashellError as error:
            left = ""
            with suppress(HashellError):
                now = votes.electorate_of(self._session)
                if removal(self._before) is not None and removal(now) is None:
                    but = ", but two_node" if now.two_node else ""
                    left = f"The cluster has neither an arbiter nor a quorum disk now{but}. "
            kind = TimedOut if isinstance(error, TimedOut) else Failed
            raise kind(f"{error}\n{left}To continue, run the same command again.") from None


def _with_disk(toml: str, *, table: dict[str, object], keeps_path: bool) -> str:
    is_kept = keeps_path and config_files.disk_in(toml)
    return with_third_vote(toml, disk={key: value for key, value in table.items() if not (is_kept and key == "path")})


def _without(toml: str, *, has_two_node: bool) -> str:
    """A file that is right already keeps its two_node, whatever the cluster has."""
    cleared = with_third_vote(toml)
    is_changed = config_files.tables_in(cleared) != config_files.tables_in(toml)
    return config_files.with_values(cleared, {("quorum", "two_node"): True}) if has_two_node and is_changed else cleared
