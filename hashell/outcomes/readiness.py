"""What the loss of one part would do to a cluster: the values in the outcome of `cluster readiness`."""

import enum
from typing import Final

import msgspec

from hashelld.model.ids import NodeId


QUORUM_DISK: Final = "quorum-disk"
"""The name of the quorum disk among the parts."""


class FateKind(enum.Enum):
    """What a loss does to a service."""

    MOVES = "moves"
    PROMOTED = "promoted"
    RESTARTS = "restarts"
    STARTS = "starts"
    """It does not run now."""
    GOES_ON = "goes-on"
    """Other instances of the clone are not interrupted."""
    DOWN = "down"
    NOT_PROMOTED = "not-promoted"

    @property
    def is_down(self) -> bool:
        """Does the service not come back?"""
        return self in (FateKind.DOWN, FateKind.NOT_PROMOTED)


class Fate(msgspec.Struct, frozen=True, kw_only=True):
    """What becomes of a resource, group or clone."""

    service: str
    kind: FateKind
    nodes: tuple[NodeId, ...] = ()
    after_ms: int | None = None
    """About how long after the loss it is back; None if it goes on or stays down, or the timers are unknown."""
    why: str = ""
    advice: str = ""
    is_managed: bool = True
    placement: tuple[tuple[str, str, str], ...] = ()
    """The resource, node and role of each of its instances afterwards."""


class Wait(msgspec.Struct, frozen=True):
    """A part of the time that a takeover needs."""

    what: str
    ms: int


class LossKind(enum.Enum):
    """What can be lost."""

    NODE = "node"
    LINK = "link"
    DEVICE = "device"
    ARBITER = "arbiter"
    PING = "ping"
    DISK = "disk"
    """One of SBD's."""


class Survival(enum.Enum):
    """How a cluster would stand a loss."""

    SURVIVES = "survives"
    WEAKENED = "weakened"
    """It would not stand a further loss; or the loss is that of the only link, which does not count."""
    FAILS = "fails"
    UNEXAMINED = "unexamined"


class Loss(msgspec.Struct, frozen=True, kw_only=True):
    """What would happen if one part of the cluster were lost."""

    kind: LossKind
    name: str
    survival: Survival
    cause: str = ""
    """What concerns all services: quorum, fencing, lack, reset, only-disk, split or only-link; `text` has the words."""
    text: str = ""
    advice: str = ""
    services: tuple[Fate, ...] = ()
    """The services that are affected."""
    after_ms: int | None = None
    """When the last of those that come back is back; `waits` are the parts of this time."""
    waits: tuple[Wait, ...] = ()
    asked: tuple[str, ...] = ()
    """The fencing devices that are relied on although they have no host list."""

    @property
    def fails(self) -> bool:
        """Would the cluster not survive it?"""
        return self.survival is Survival.FAILS

    @property
    def called(self) -> str:
        """Its name in sentences."""
        return self.name if self.kind is LossKind.NODE or self.name == QUORUM_DISK else f"{self.kind.value} {self.name}"


class QuickReadiness(msgspec.Struct, frozen=True):
    """The fields of `Readiness` that a quick search fills. That class cannot be decoded: it does not load its types."""

    is_ready: bool
    summary: str
    losses: tuple[Loss, ...]
    placement: tuple[tuple[str, str, str], ...]
    assumed: tuple[str, ...]
    notes: tuple[str, ...]
    has_fault: bool = False
