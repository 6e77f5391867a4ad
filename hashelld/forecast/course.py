"""The result of a forecast. A shell that gets it from the DC needs no policy engine to read it."""

import msgspec

from hashelld.cib.digest import digest
from hashelld.cib.view import ClusterView
from hashelld.model.resource import Primitive
from hashelld.policy.graph import Transition


Placement = tuple[tuple[str, str, str], ...]
"""The resource, node and role of each active instance."""


class Course(msgspec.Struct, frozen=True, kw_only=True):
    """What the cluster does until it is idle. Shells of other versions read it, so a new field needs a default."""

    transitions: tuple[Transition, ...]
    """Only the last one has its placement."""
    before: Placement
    after: Placement
    nowhere: tuple[str, ...]
    """The services that run nowhere because of the change."""
    unpromoted: tuple[str, ...]
    """Those that run on, but have no promoted instance because of it."""


def state_digest(view: ClusterView) -> str:
    """The digest of everything in a view but its time."""
    return digest(msgspec.structs.replace(view, now_ms=0))


def essence_of(primitive: Primitive) -> tuple[object, ...]:
    """What two ids of one service have in common."""
    return (
        primitive.agent,
        primitive.template,
        [(pair.name, pair.value) for one in primitive.params for pair in one.pairs],
    )
