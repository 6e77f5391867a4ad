"""The vote of the quorum disk, as one node asks for it and holds it (hashelld-safety(7), ARBITERS).

The disk is a voter without a log. It runs no code: each node has a sector, and works out the disk's answer in rounds. A
candidate *bids* for the vote by writing its number. A DC has the disk *vouch* for an entry by writing its version.

- In a round, a node writes its own sector first, and then reads the others. Of two nodes that do so at the same time,
  at least one sees what the other wrote. If they read first, both could get the vote.
- A bid is granted if no other sector promises this number or a higher one, and no sector vouches for a version newer
  than the candidate's. The winner could otherwise lack an entry that a DC and the disk have acknowledged.
- The disk vouches for an entry, and a DC keeps its vote, only if no other sector promises a higher number.
- A node adds to its sector only promises and versions that are in its own store. A version that no store has would make
  the disk refuse every candidate.
- A round decides nothing if the sector of another node is unreadable: it may hold the promise or version that matters.
- A DC loses the vote `lapse_ms` after its last good round began. If its disk hangs, it cannot see that another node has
  got the vote.
- While no disk has a vote, the rounds are a *trial* of the disk that hashelld.toml names. No quorum counts it.
"""

from __future__ import annotations

from typing import Final

from hashelld.core.consensus.disk_sectors import Sectors
from hashelld.core.effects import DiskRound, Persist
from hashelld.core.events import DiskFailed, DiskRead
from hashelld.core.state import NodeState
from hashelld.model.duration import format_duration
from hashelld.model.ids import NO_VERSION, Epoch, Millis, NodeId, Version
from hashelld.takeover.votes import arbiter_of
from hashelld.wire.log import DISK
from hashelld.wire.sector import COPIES, DiskHeader, Sector


NOTICE: Final = "quorum-disk"
STILL_ROUNDS: Final = 3
"""A DC whose counter has not changed for so many intervals counts as gone when others ask for the disk's vote."""
STALE_ROUNDS: Final = 2
"""What was read more intervals ago than this says nothing about which nodes are alive."""
NO_VOTE: Final[frozenset[NodeId]] = frozenset()


class QuorumDiskVote:
    """The disk's vote as one node sees it. Give it the results of rounds, and the time.

    Its answers are sets that contain the disk as a voter or are empty, so that callers can add them to nodes' votes.
    """

    def __init__(self, state: NodeState) -> None:
        self._state = state
        self._settings = None if state.node in state.settings.remotes else state.settings.disk
        self.uuid = ""
        """Uuid of the disk that was read; empty if none was read yet."""
        self.likely = NO_VOTE
        """The disk's pre-vote. It comes from reading alone, so it permits a candidacy, but never elects anybody."""
        self.held = NO_VOTE
        """The disk, while this node is DC and has its vote. It counts for the DC's quorum, so it has to lapse."""
        self.is_deposed = False
        """This node is DC, and the disk has promised a higher number to another one."""
        self._token = 0
        self._began_ms: Millis | None = None
        """When the round under way began; None: there is none. No other begins before it ends, even if it is overdue.
        """
        self._due_ms: Millis = state.started_ms
        self._written: Sector | None = None
        """What the round under way writes; None: it only reads, and so cannot grant, renew or vouch for anything."""
        self._said: Sector | None = None
        """The newest sector that this node wrote or tried to write; a write that failed may have reached the disk. The
        next sector builds on it, so that promise and vouched version never go back. None: this node's place was not
        read yet, and a write could erase what an earlier incarnation left there.
        """
        self._confirmed = 0
        """The counter of this node's newest sector that was read back."""
        self._has_written = False
        """The last good round has written, too."""
        self._read_ms: Millis | None = None
        """When the last good round began; None after a fault or a gap."""
        self._sectors = Sectors(self._settings.place if self._settings is not None else 0)
        self._problem = ""
        self._nodes: Epoch | None = None
        """The epoch in which this node is DC; None: it is not DC."""
        self._held_ms: Millis | None = None
        """When the last round that supported this DC began. The end of the round would not do: a round that hung would
        renew the vote with what it read long ago.
        """
        self._bid: int | None = None
        self._granted: tuple[int, Millis] | None = None
        """The number for which the disk voted, and when that round began. The vote counts for no other number."""
        self._wanted = NO_VERSION
        """The newest version that this DC has asked the disk to vouch for. It counts only once it is in `_vouched`."""
        self._vouched: tuple[Epoch, Version] | None = None
        """This DC's epoch, and the newest version that it wrote without then reading a higher promise. The disk counts
        as a copy of the entries up to it, because every later bid reads this version.
        """
        self._is_urgent = False

    # -- questions of the other parts

    @property
    def name(self) -> frozenset[NodeId]:
        """The disk as a voter; empty while it cannot be used."""
        return frozenset({NodeId(DISK + self.uuid)}) if self.uuid and not self._problem else NO_VOTE

    @property
    def is_answering(self) -> bool:
        """Did a round succeed recently?"""
        return self._read_ms is not None and not self._problem

    @property
    def trial(self) -> tuple[int, ...]:
        """Interval and tko, if the disk has no vote, and this node has read back what it wrote there; else empty."""
        settings = self._settings
        if settings is None or not (self.is_answering and self._has_written) or self._electorate_disks():
            return ()
        return settings.interval_ms, settings.tko

    @property
    def why_unused(self) -> str:
        """Why there is no `trial`."""
        return "its hashelld.toml names none" if self._settings is None else self._problem or "it was not written yet"

    def is_written_by(self, peer: NodeId, since_ms: Millis) -> bool:
        """Has this node seen the present daemon of a peer write its sector after this moment?"""
        return self._sectors.has_moved(peer, self._state.membership.incarnation(peer), since_ms)

    @property
    def allows_founding(self) -> bool:
        """Is there no disk, or one that belongs to no cluster yet?"""
        if self._settings is None:
            return True
        return bool(self.name) and self._sectors.are_blank

    def is_undecided(self, since_ms: Millis) -> bool:
        """May the DC that has been missed since then be gone, so that the disk's vote is worth waiting for?

        Not if the DC has written its sector since, or if the disk does not answer.
        """
        if self._settings is None or not self.is_answering:
            return False
        known_ms = since_ms + self._settings.interval_ms  # What is read before that may be older than the loss.
        return not self._sectors.has_dc_since(known_ms)

    def vote_due_ms(self, since_ms: Millis) -> Millis | None:
        """About when this node may get the disk's vote, for people; None if the DC that is missed since then lives."""
        if self._settings is None or not self.is_undecided(since_ms):
            return None
        moved_ms = self._sectors.dc_moved_ms()
        return (since_ms if moved_ms is None else moved_ms) + (STILL_ROUNDS + 1) * self._settings.interval_ms

    def granted(self, number: int) -> frozenset[NodeId]:
        """The disk, if it voted for this node with this number."""
        return self._named if self._granted is not None and self._granted[0] == number else NO_VOTE

    def vouches(self, epoch: Epoch, serial: int) -> frozenset[NodeId]:
        """The disk, if it has vouched for the entry with this serial, or a later one, in this epoch."""
        vouched = self._vouched
        is_enough = vouched is not None and vouched[0] == epoch and vouched[1].serial >= serial
        return self._named if is_enough else NO_VOTE

    def is_held_since(self, moment: Millis) -> bool:
        """Has a round that began at this moment or later shown that the disk supports this DC? If not, ask for one.

        A DC that needs the disk's vote asks this before it fences a lost node: that node may have got the vote since
        the last round, although `held` has not lapsed yet.
        """
        is_held = self._held_ms is not None and self._held_ms >= moment
        self._is_urgent = self._is_urgent or not is_held
        return is_held

    def is_deciding(self, number: int) -> bool:
        """Has this node asked for the disk's vote with this number, and is the answer still to come?"""
        return self._bid == number and not self._problem

    def bid(self, number: int) -> None:
        """Ask for the disk's vote, once for each number. This node's own vote for it must be stored already."""
        is_asked = self._bid == number or (self._said is not None and number <= self._said.promised.number)
        if not is_asked:
            self._bid, self._granted, self._is_urgent = number, None, True
            self._state.note("disk.bid", number=number)

    def vouch(self, version: Version) -> None:
        """Ask the disk to vouch for an entry of this DC. The entry must be in this node's store already."""
        if version > self._wanted:
            self._wanted, self._is_urgent = version, True

    # -- events

    def on_office(self, epoch: Epoch | None) -> None:
        """This node became DC in this epoch; None: it is no longer DC."""
        if epoch == self._nodes:
            return
        has_vote = epoch is not None and self._granted is not None and self._granted[0] == epoch.number
        self._held_ms = self._granted[1] if has_vote and self._granted is not None else None
        self._nodes, self._bid, self._granted, self._vouched = epoch, None, None, None
        self._wanted, self.is_deposed, self._is_urgent = NO_VERSION, False, True
        self.held = self._named if has_vote else NO_VOTE

    def on_gap(self) -> None:
        """This node was not running: what it read is out of date."""
        self._read_ms, self._held_ms = None, None
        self.likely = self.held = NO_VOTE
        self._sectors.forget_moves()

    def on_answer(self, now: Millis, answer: DiskRead | DiskFailed) -> None:
        """A round ended."""
        if isinstance(answer, DiskRead):
            self.on_read(now, answer)
        else:
            self.on_failed(now, answer)

    def on_failed(self, now: Millis, failed: DiskFailed) -> None:
        """A round failed."""
        if self._settings is None or failed.token != self._token:
            return
        self._began_ms, self._written = None, None
        self._due_ms = now + self._settings.interval_ms
        self._fault(failed.reason)

    def on_read(self, now: Millis, read: DiskRead) -> None:
        """A round is complete: check that it can be trusted, and then draw its conclusions."""
        if self._settings is None or read.token != self._token or self._began_ms is None:
            return
        began_ms, written = self._began_ms, self._written
        self._began_ms, self._written = None, None
        self._due_ms = max(now, began_ms + self._settings.interval_ms)
        place = self._settings.place
        if read.header.uuid != self.uuid:
            self._begin_anew(read.header.uuid)
        problem = self._misfit(read, place)
        own = read.sectors[place] if place < len(read.sectors) else None
        if not problem and own is not None and own.node not in ("", self._state.node):
            problem = f"place {place + 1} belongs to {own.node}; the order of [[nodes]] must not change"
            self._said = None
        # If this node cannot read its own write back, the others may not see it either.
        if not problem and written is not None and own != written:
            problem = f"place {place + 1} does not hold what this node wrote"
        if problem:
            self._fault(problem)
            return
        self._sectors.found = read.sectors
        if self._said is None and not self._learn(own):
            self._fault("this node's own sector is unreadable, so what it confirmed before is unknown")
            return
        self._has_written = written is not None
        if written is not None:
            self._confirmed = written.counter
        unreadable = self._sectors.unreadable
        if unreadable is not None:
            self._fault(
                f"the sector at place {unreadable + 1} is unreadable; until it is readable, no "
                "node gets the disk's vote"
            )
            return
        self._look(now, began_ms)
        self._mend(read.header)
        if written is not None:
            self._decide(began_ms, written)

    def _misfit(self, read: DiskRead, place: int) -> str:
        """Why this disk does not belong to this cluster; empty if it does.

        The uuid counts, not the path: two sides with different disks would each get a vote.
        """
        uuid, header = read.header.uuid, read.header
        wanted = self._electorate_disks()
        if not wanted and self._is_foreign(read.sectors):
            return "another cluster has written to it; if that one does not use it any more, create it again"
        if wanted and DISK + uuid not in wanted:
            expected = " or ".join(sorted(name.removeprefix(DISK) for name in wanted))
            return f"it is another disk: its uuid is {uuid}, the electorate's is {expected}"
        if header.cluster and header.cluster != self._state.settings.cluster_name:
            return f"it was created for the cluster '{header.cluster}'"
        return "" if place < len(read.sectors) else f"it has places for {header.places} nodes only"

    def _is_foreign(self, sectors: tuple[Sector | None, ...]) -> bool:
        tail = self._state.log.tail
        return tail is not None and any(one is not None and one.cluster not in ("", tail.cluster) for one in sectors)

    def _may_write(self) -> bool:
        """To a disk with a vote, or to one on trial that the last round has found free of other clusters."""
        wanted = self._electorate_disks()
        return DISK + self.uuid in wanted if wanted else not self._problem

    def _electorate_disks(self) -> frozenset[str]:
        """The quorum disks that have a vote; before the cluster is created, the one that its first nodes see."""
        state = self._state
        tail = state.log.tail
        if tail is None:
            return frozenset({DISK + self.uuid})
        names = {state.electorate.arbiter}
        if not state.log.is_settled:
            names.add(tail.previous_electorate.arbiter)
        return frozenset(name for name in names if name is not None and name.startswith(DISK))

    def _begin_anew(self, uuid: str) -> None:
        """The first disk that is read, or another one: what was read from the disk before does not count for it."""
        self.uuid, self._said, self._confirmed = uuid, None, 0
        self._bid = self._granted = self._vouched = self._held_ms = None
        self._wanted = NO_VERSION
        self._sectors.forget_moves()

    def _learn(self, own: Sector | None) -> bool:
        """Take over this node's sector when it is first read; False: what it held is unknown.

        If the sector knows more than the store, the store has lost data, as after a restore from a backup. The node
        then gives up its vote (hashelld-safety(7), A store that forgot does not vote).
        """
        state = self._state
        if own is None:
            if not state.may_vote:
                return False
            # A node stores before it writes to the disk, so an intact store has at least what the sector had.
            promised = Epoch(state.promised, state.node)
            own = Sector(node=state.node, counter=COPIES, promised=promised, vouched=state.log.version)
        self._said, self._confirmed = own, own.counter
        state.highest = max(state.highest, own.promised.number)
        is_older = own.incarnation.counter > state.incarnation.counter or (
            own.incarnation.counter == state.incarnation.counter
            and own.incarnation.token not in ("", state.incarnation.token)
        )
        remembered = max(own.stored, own.vouched)
        if is_older or remembered > state.log.version or own.promised.number > state.promised:
            state.note("disk.forgetful", stored=str(state.log.version), remembered=str(remembered))
            if state.may_vote:
                state.may_vote = False
                state.persist(Persist(token=0, may_vote=False))
        return True

    def _look(self, now: Millis, began_ms: Millis) -> None:
        """Note which nodes still write, and the highest number that the next bid has to exceed."""
        assert self._settings is not None
        is_gap = self._read_ms is None or now - self._read_ms > 2 * STALE_ROUNDS * self._settings.interval_ms
        self._sectors.look(now, None if is_gap else self._read_ms)
        self._read_ms = began_ms
        if self._has_vote:
            self._state.highest = max(self._state.highest, self._sectors.promised())

    def _decide(self, began_ms: Millis, written: Sector) -> None:
        """Grant or refuse the bid, and renew or end the DC's vote, after a round that wrote and then read everything.

        Only what `written` contains is decided. A bid or a version that was asked for during the round is not on the
        disk yet, so other nodes cannot have seen it.
        """
        state = self._state
        promised = self._sectors.promised()
        if self._bid is not None and written.promised == Epoch(self._bid, state.node):
            is_granted = promised < self._bid and self._sectors.newest_vouched() <= state.log.version
            state.note("disk.granted" if is_granted else "disk.refused", number=self._bid)
            self._granted = (self._bid, began_ms) if is_granted else None
            self._bid = None
        if self._nodes is None or written.promised != self._nodes:
            return
        if promised > self._nodes.number:
            self.is_deposed, self._held_ms = self._has_vote, None
            return
        self._held_ms = began_ms
        if written.vouched.epoch == self._nodes:
            self._vouched = (self._nodes, written.vouched)

    # -- time

    def on_time(self, now: Millis) -> None:
        """Notice a round that is overdue, let the vote lapse, and bring `held` and `likely` up to date."""
        settings = self._settings
        if settings is None:
            self._tell_missing()
            return
        if self._began_ms is not None and now - self._began_ms > STALE_ROUNDS * settings.interval_ms:
            self._fault("it does not answer")
        if self._held_ms is not None and now - self._held_ms >= settings.lapse_ms:
            self._held_ms = None
        self.held = self._named if self._held_ms is not None and self._nodes is not None else NO_VOTE
        self.likely = self._named if self._is_likely(now) else NO_VOTE

    def _is_likely(self, now: Millis) -> bool:
        """Would the disk vote for this node? Not while a DC still writes, or if this node lacks a vouched version.

        A bid would depose that DC. So if both sides of a cut reach the disk, the side with the DC continues.
        """
        settings, state, read_ms = self._settings, self._state, self._read_ms
        if settings is None or read_ms is None or self._problem or state.log.is_empty or not state.may_vote:
            return False
        if self._said is None or now - read_ms > STALE_ROUNDS * settings.interval_ms:
            return False
        if self._sectors.newest_vouched() > state.log.version:
            return False
        return not self._sectors.has_dc_since(read_ms - STILL_ROUNDS * settings.interval_ms)

    def go_on(self, now: Millis) -> None:
        """Begin a round if one is due or something is asked."""
        settings = self._settings
        if settings is None or self._began_ms is not None:
            return
        is_asked = self._is_urgent and not self._problem and self._said is not None
        if now < self._due_ms and not is_asked:
            return
        self._token += 1
        self._began_ms, self._written, self._is_urgent = now, self._next_sector(), False
        uuid = self.uuid if self._written is not None else ""
        self._state.emit(DiskRound(token=self._token, uuid=uuid, place=settings.place, sector=self._written))

    def _next_sector(self) -> Sector | None:
        """What to write; None while nothing may be written.

        A round does not wait for the store, as messages do. So a bid goes in only when its promise is stored, and
        `stored` rises only while no write is under way. After a crash, the sector would otherwise know more than the
        store, and this node would seem to have lost data.
        """
        state, said = self._state, self._said
        if said is None or not self._may_write() or said.node not in ("", state.node):
            return None
        promised = said.promised
        if self._bid is not None and state.is_promise_stored and state.promised == self._bid:
            promised = max(promised, Epoch(self._bid, state.node))
        if self._nodes is not None:
            promised = max(promised, self._nodes)
        # The counter selects the copy. A write that was not read back may have damaged its copy, so the next write goes
        # to the same one: the other may be the only good copy.
        step = 1 if said.counter == self._confirmed else COPIES
        self._said = Sector(
            node=state.node,
            cluster=state.cluster,
            counter=said.counter + step,
            incarnation=state.incarnation,
            promised=promised,
            vouched=max(said.vouched, self._wanted),
            stored=said.stored if state.is_writing else max(said.stored, state.log.version),
            is_quorate_dc=self._nodes is not None,
        )
        return self._said

    def deadline(self) -> Millis | None:
        """When something is due because time has passed."""
        settings = self._settings
        if settings is None:
            return None
        moments = [self._due_ms] if self._began_ms is None else []
        if self._began_ms is not None and not self._problem:
            moments.append(self._began_ms + STALE_ROUNDS * settings.interval_ms + 1)
        if self._held_ms is not None:
            moments.append(self._held_ms + settings.lapse_ms)
        return min(moments, default=None)

    # -- small helpers

    @property
    def _named(self) -> frozenset[NodeId]:
        """The disk as a voter, even if a round is overdue: votes that are held end after their time."""
        return frozenset({NodeId(DISK + self.uuid)}) if self.uuid else NO_VOTE

    @property
    def _has_vote(self) -> bool:
        """In the newest electorate, or in the previous one while that still counts?"""
        log = self._state.log
        if log.tail is not None and not log.is_settled and arbiter_of(log.tail.previous_electorate) in self._named:
            return True
        return arbiter_of(self._state.electorate) in self._named

    def _fault(self, problem: str) -> None:
        """The disk cannot be used for now. A vote that is held lasts until it lapses, so one bad round ends no DC."""
        if problem != self._problem:
            self._state.note("disk.problem", reason=problem)
        self._problem = problem
        self._read_ms = None
        path = self._settings.path if self._settings is not None else ""
        self._state.notices[NOTICE] = f"the quorum disk {path} has no vote here: {problem}"

    def _tell_missing(self) -> None:
        notices, arbiter = self._state.notices, self._state.electorate.arbiter
        if arbiter is not None and arbiter.startswith(DISK) and not self._state.is_remote(self._state.node):
            notices[NOTICE] = (
                f"the quorum disk {arbiter.removeprefix(DISK)} has a vote, but hashelld.toml on this node names none: "
                "add [quorum.disk], or run: cluster quorum set disk off"
            )
        else:
            notices.pop(NOTICE, None)

    def _mend(self, header: DiskHeader) -> None:
        settings, notices = self._settings, self._state.notices
        assert settings is not None
        if self._problem:
            self._state.note("disk.answers", uuid=self.uuid)
        self._problem = ""
        if not self._electorate_disks():
            notices[NOTICE] = (
                f"hashelld.toml on this node names the quorum disk {settings.path}, which has no vote: remove "
                f"[quorum.disk], or run: cluster quorum set disk {settings.path}"
            )
        elif (header.interval_ms, header.tko) == (settings.interval_ms, settings.tko):
            notices.pop(NOTICE, None)
        else:
            made = f"interval {format_duration(header.interval_ms)} and tko {header.tko}"
            notices[NOTICE] = f"the quorum disk {settings.path} was created with {made}; hashelld.toml has other values"
