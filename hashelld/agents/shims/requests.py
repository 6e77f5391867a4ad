"""The requests that an agent's command line can make, as values."""

from __future__ import annotations

from enum import Enum
from typing import Final

import msgspec

from hashelld.model.ids import Millis


OK, ERROR, USAGE, NOT_FOUND = 0, 1, 64, 105
"""Exit codes of Pacemaker's commands."""

NO_SUCH: Final = "No such device or address"


class Place(Enum):
    """Where an attribute is stored. The enum's values are the names that queries print (`scope=…`)."""

    STATUS = "status"  # Transient: lost when the node reboots or leaves.
    NODES = "nodes"
    NODE_UTILIZATION = "node utilization"
    CRM_CONFIG = "crm_config"
    RSC_DEFAULTS = "rsc_defaults"
    OP_DEFAULTS = "op_defaults"
    PARAMS = "parameters"
    META = "meta attributes"
    UTILIZATION = "utilization"


class Style(Enum):
    """How a value is printed."""

    SCOPED = "scoped"  # scope=status  name=x value=y
    QUOTED = "quoted"  # name="x" host="n" value="y"
    PLAIN = "plain"  # y


class Slot(msgspec.Struct, frozen=True, kw_only=True):
    """The place and name of an attribute.

    `owner` is a node, a resource or the id of an attribute set. If empty, it is this node or the default set.
    """

    place: Place
    name: str
    owner: str = ""


class Get(msgspec.Struct, frozen=True, kw_only=True):
    """Print an attribute's value."""

    slot: Slot
    style: Style
    default: str | None = None
    is_everywhere: bool = False
    """Print the values of all nodes that have the attribute."""

    def line(self, owner: str, value: str) -> str:
        """How one value is printed."""
        match self.style:
            case Style.PLAIN:
                return f"{value}\n"
            case Style.QUOTED:
                return f'name="{self.slot.name}" host="{owner}" value="{value}"\n'
            case Style.SCOPED:
                place = Place.NODES if self.slot.place is Place.NODE_UTILIZATION else self.slot.place
                return f"scope={place.value}  name={self.slot.name} value={value}\n"


class Set(msgspec.Struct, frozen=True, kw_only=True):
    """Set an attribute, or remove it if the value is None."""

    slot: Slot
    value: str | None
    delay_ms: Millis = 0
    is_private: bool = False
    """If this creates the attribute, only `attrd_updater` sees it."""
    is_exact: bool = False
    """Change only the resource that is named, and not those whose values would hide the change."""


class Fact(Enum):
    """What `crm_node` can print about the cluster."""

    NAME = "name"
    NUMBER = "number"
    NAME_OF = "name of a number"
    LIST = "list"
    MEMBERS = "members"
    QUORUM = "quorum"
    MAP = "map"  # Names and numbers, as corosync-cmapctl prints them.


class Tell(msgspec.Struct, frozen=True):
    """Print a fact. `number` is the node's number for NAME_OF, and the beginning of the keys for MAP."""

    fact: Fact
    number: str = ""


class Ban(msgspec.Struct, frozen=True):
    """Ban a resource from a node until the administrator allows it again."""

    resource: str
    node: str


class FixedAnswer(msgspec.Struct, frozen=True):
    """An answer that does not depend on the cluster."""

    code: int = OK
    out: str = ""
    err: str = ""


class ForShell(msgspec.Struct, frozen=True):
    """A command about the whole cluster. The shell carries it out, unless it is a query that the daemon can answer."""


ToolRequest = Get | Set | Tell | Ban | FixedAnswer | ForShell
