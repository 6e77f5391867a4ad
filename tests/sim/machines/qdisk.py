"""A simulated quorum disk with real blocks: access hangs, fails or is slow, and blocks are torn or damaged."""

from __future__ import annotations

from collections.abc import Callable
from enum import Enum
from typing import Final

import msgspec

from hashelld.core.effects import DiskRound
from hashelld.core.events import DiskFailed, DiskRead
from hashelld.model.ids import NO_EPOCH, NO_VERSION, Epoch, Millis, NodeId, Version
from hashelld.wire.codec import ProtocolError
from hashelld.wire.log import DISK
from hashelld.wire.sector import (
    BLOCK_BYTES,
    COPIES,
    DiskHeader,
    Sector,
    copy_of,
    decode_header,
    decode_sector,
    encode_sector,
    image,
    offset_of,
)
from tests.sim.machines.timeline import Timeline


UUID: Final = "sim-disk"
INTERVAL_MS: Final[Millis] = 500
TKO: Final = 8
READ_MAX_MS: Final[Millis] = 6
Answer = Callable[[DiskRead | DiskFailed], None]


class Path(Enum):
    """How a node's access to the disk works."""

    WELL = "well"
    HANGS = "hangs"
    """No answers; rounds that are under way continue when it is repaired."""
    FAILS = "EIO"


class Round:
    """One round of a node: write its sector, and read all sectors."""

    def __init__(self, by: NodeId, asked: DiskRound, answer: Answer) -> None:
        self.by = by
        self.asked = asked
        self.answer = answer
        self.is_written = False
        self.sectors: dict[int, Sector | None] = {}


class QuorumDisk:
    """All machines see the same blocks, each through its own path."""

    def __init__(self, timeline: Timeline, names: tuple[NodeId, ...], cluster: str) -> None:
        self._timeline = timeline
        self.names = names
        self._cluster = cluster
        self._rounds: dict[NodeId, Round] = {}
        self._paths: dict[NodeId, Path] = dict.fromkeys(names, Path.WELL)
        self._held: dict[NodeId, Millis] = {}
        self.slow_ms: dict[NodeId, Millis] = dict.fromkeys(names, 0)
        """The delay of a round's beginning, and about that of the rest."""
        self.tears = False
        """A daemon that dies may leave a torn block."""
        self.data = bytearray()
        self.replace(UUID)

    # -- faults

    def replace(self, uuid: str) -> None:
        """Put another disk at the same path."""
        header = DiskHeader(
            uuid=uuid,
            cluster=self._cluster,
            places=len(self.names),
            interval_ms=INTERVAL_MS,
            tko=TKO,
            created_ms=0,
        )
        self.data = bytearray(image(header))
        self._held.clear()

    def set_path(self, path: Path, *names: str) -> None:
        """Change how these machines access the disk, or all machines if none is named."""
        for name in names or self.names:
            node = NodeId(name)
            was, self._paths[node] = self._paths[node], path
            found = self._rounds.get(node)
            if was is Path.HANGS and path is not Path.HANGS and found is not None:
                self._go_on(found)

    def mend(self) -> None:
        """End all faults."""
        self.tears = False
        self.slow_ms = dict.fromkeys(self.names, 0)
        self.set_path(Path.WELL)

    def damage(self, name: str, *, is_whole: bool) -> None:
        """Make the copy that the node writes next unreadable, or (`is_whole`) both copies."""
        place = self.names.index(NodeId(name))
        found = self.sector(name)
        for copy in range(COPIES):
            if is_whole or found is None or copy != copy_of(found.counter):
                at = offset_of(place, copy)
                self.data[at + 20] ^= 0xFF

    def put(self, name: str, promised: Epoch) -> None:
        """Let the last write of a machine that is off contain this promise."""
        found = self.sector(name)
        assert found is not None
        place = self.names.index(NodeId(name))
        later = msgspec.structs.replace(found, counter=found.counter + 1, promised=promised)
        at = offset_of(place, copy_of(later.counter))
        self.data[at : at + BLOCK_BYTES] = encode_sector(place, later)

    def process_ended(self, name: NodeId) -> None:
        """The daemon ended: its last write is on the disk completely, partly, or not at all."""
        found = self._rounds.pop(name, None)
        if found is None or found.is_written or found.asked.sector is None:
            return
        upto = self._timeline.random.choice((0, BLOCK_BYTES, self._timeline.between(1, 60) if self.tears else 0))
        self._write(found, upto)

    # -- what checkers ask

    def sector(self, name: str) -> Sector | None:
        """The sector of a node."""
        place = self.names.index(NodeId(name))
        return decode_sector(place, bytes(self.data[offset_of(place, 0) : offset_of(place, COPIES)]))

    @property
    def voter(self) -> NodeId:
        """Its name in an electorate."""
        header = self._header()
        return NodeId(DISK + (UUID if header is None else header.uuid))

    @property
    def vouched(self) -> Version:
        """The newest version that the disk vouches for."""
        found = (self.sector(name) for name in self.names)
        return max((sector.vouched for sector in found if sector is not None), default=NO_VERSION)

    def is_usable(self, name: NodeId) -> bool:
        """Can this node read and write in time, and is every sector readable?"""
        is_quick = self._paths[name] is Path.WELL and not self.slow_ms[name]
        return is_quick and all(self.sector(one) is not None for one in self.names)

    def was_held(self, name: NodeId, window_ms: Millis) -> bool:
        """Did this node have the highest promise on the disk at any time in the last window?"""
        return self._holder() == name or self._timeline.now - self._held.get(name, -1_000_000) <= window_ms

    def _holder(self) -> NodeId:
        """Of two candidates with the same number, one may have won."""
        found = (sector for name in self.names if (sector := self.sector(name)) is not None)
        best = max(found, key=lambda one: (one.promised.number, one.is_quorate_dc, one.promised), default=None)
        return (NO_EPOCH if best is None else best.promised).node

    # -- rounds

    def begin(self, name: NodeId, asked: DiskRound, answer: Answer) -> None:
        """A machine's daemon begins a round."""
        assert name not in self._rounds, f"{name} asks for a round while one is under way"
        found = self._rounds[name] = Round(name, asked, answer)
        self._timeline.after(self._timeline.between(1, READ_MAX_MS) + self.slow_ms[name], lambda: self._go_on(found))

    def _go_on(self, found: Round) -> None:
        """The next step of a round: the write, then the sectors in any order, then the answer."""
        if self._rounds.get(found.by) is not found or self._paths[found.by] is Path.HANGS:
            return
        header = self._header()
        is_other = bool(found.asked.uuid) and (header is None or header.uuid != found.asked.uuid)
        if header is None or is_other or self._paths[found.by] is Path.FAILS:
            if self._paths[found.by] is Path.FAILS and not found.is_written and self._timeline.chance(0.5):
                self._write(found, BLOCK_BYTES)
            self._end(found, DiskFailed(found.asked.token, "it is another disk now" if is_other else "EIO"))
            return
        if self._writes_now(found):
            self._write(found, BLOCK_BYTES)
        elif len(found.sectors) < header.places:
            self._read_one(found, header)
        if found.is_written and len(found.sectors) == header.places:
            sectors = tuple(found.sectors[place] for place in range(header.places))
            self._end(found, DiskRead(found.asked.token, header, sectors))
            return
        slow_ms = self._timeline.between(0, 2 * self.slow_ms[found.by] // header.places)
        self._timeline.after(self._timeline.between(0, READ_MAX_MS) + slow_ms, lambda: self._go_on(found))

    def _writes_now(self, found: Round) -> bool:
        """Before it reads anything."""
        return not found.is_written

    def _read_one(self, found: Round, header: DiskHeader) -> None:
        place = self._timeline.random.choice([at for at in range(header.places) if at not in found.sectors])
        found.sectors[place] = decode_sector(place, bytes(self.data[offset_of(place, 0) : offset_of(place, COPIES)]))

    def _write(self, found: Round, upto: int) -> None:
        found.is_written = True
        asked = found.asked
        if asked.sector is None:
            return
        before = self._holder()
        at = offset_of(asked.place, copy_of(asked.sector.counter))
        self.data[at : at + upto] = encode_sector(asked.place, asked.sector)[:upto]
        if before != self._holder():
            self._held[before] = self._timeline.now

    def _end(self, found: Round, answer: DiskRead | DiskFailed) -> None:
        del self._rounds[found.by]
        self._timeline.record(found.by, "quorum disk", _told(found.asked, answer))
        found.answer(answer)

    def _header(self) -> DiskHeader | None:
        try:
            return decode_header(bytes(self.data[:BLOCK_BYTES]))
        except ProtocolError:
            return None


class _Told(msgspec.Struct, frozen=True):
    """For the trace."""

    wrote: tuple[int, Epoch, Version] | None
    read: str


def _told(asked: DiskRound, answer: DiskRead | DiskFailed) -> _Told:
    own = asked.sector
    wrote = None if own is None else (own.counter, own.promised, own.vouched)
    if isinstance(answer, DiskFailed):
        return _Told(wrote, answer.reason)
    found = (
        "-" if one is None else f"{one.node} {one.counter} {one.promised} {one.vouched} {one.is_quorate_dc}"
        for one in answer.sectors
    )
    return _Told(wrote, "; ".join(found))
