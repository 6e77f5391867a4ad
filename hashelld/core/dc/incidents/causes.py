"""Why resources were ordered to stop, and whether that was planned or a part of a repair.

The DC works in spells, from one idle moment to the next. A stop is planned unless something went wrong in its spell:

- The resource has failed, or another one of its group or clone has.
- Another resource has failed, or a node was lost, and the configuration was not changed after that.
- An attribute of its node has changed by itself, as when the node's ping resource loses the gateway.

On a node that is in standby or leaves, only the first of these counts. That also holds for the first stop of a resource
that a command moves or restarts. Nothing but the record of incidents uses this.
"""

from __future__ import annotations

from collections.abc import Mapping
from copy import copy
from typing import Final

import msgspec

from hashelld.cib.document import Cib
from hashelld.cib.edit import Put
from hashelld.cib.moves import BAN, FAILBACK, PREFER, is_ban, is_move
from hashelld.cib.resources import outermost_of
from hashelld.cib.restarts import is_restart_stop
from hashelld.core.dc.services import company_of
from hashelld.model.action import Action
from hashelld.model.constraint import Location
from hashelld.model.history import ActionResult, NodeStatus
from hashelld.model.ids import NodeId, without_number
from hashelld.model.option import parse_boolean
from hashelld.model.resource import value_of
from hashelld.wire.log import Commit
from hashelld.wire.marks import login_of, person_of


_SET_BY_USERS: Final = frozenset({"standby", "maintenance"})
_MOVING_COMMANDS: Final = frozenset({"move", "ban", "failback", "restart", "undo", "revert", "rollback"})


class Cause(msgspec.Struct, frozen=True):
    """Why a resource was stopped or demoted."""

    reason: str
    is_planned: bool = False
    is_for_own_failure: bool = False
    """Something in its own company has failed, and neither a user nor its node gave a reason to stop it."""


WITHOUT_DC: Final = Cause("it was stopped while there was no DC")
FOUND_STOPPED: Final = Cause("it was found stopped")


class Causes(msgspec.Struct, omit_defaults=True):
    """What the DC remembers of its present spell of work. The next DC takes it over."""

    ordered: dict[str, Cause] = {}
    """The causes of the stops and demotions whose results were not read yet."""
    interrupted: set[str] = set()
    """The primitives that were ordered to stop or to be demoted."""
    failed: set[str] = set()
    """The outermost resources in which something has failed."""
    changed: set[NodeId] = set()
    """The nodes whose attributes have changed by themselves."""
    is_repairing: bool = False

    def copy(self) -> Causes:
        """A copy that stays as it is when this one changes."""
        return Causes(*map(copy, msgspec.structs.astuple(self)))

    def on_failed(self, cib: Cib, name: str) -> None:
        """A primitive has failed, or runs on too many nodes."""
        self.failed.add(outermost_of(cib, name))
        self.is_repairing = True

    def on_lost(self) -> None:
        """A node is lost."""
        self.is_repairing = True

    def on_configured(self) -> None:
        """A user has changed the configuration."""
        self.is_repairing = False

    def on_attributes(self, before: NodeStatus, after: NodeStatus) -> None:
        """A node that carries out no order has reported its attributes."""
        names = (before.attributes.keys() | after.attributes.keys()) - _SET_BY_USERS
        if any(before.attributes.get(name) != after.attributes.get(name) for name in names):
            self.changed.add(after.node)

    def on_ordered(self, cib: Cib, action: Action, commands: Mapping[str, str], *, is_vacated: bool) -> None:
        """A stop or a demotion was ordered. `is_vacated`: its node is in standby, or leaves."""
        name = without_number(action.resource or "")
        is_troubled = self.is_repairing or action.node in self.changed
        is_asked = outermost_of(cib, name) in commands and name not in self.interrupted
        is_planned = outermost_of(cib, name) not in self.failed and (is_vacated or is_asked or not is_troubled)
        command = commands.get(outermost_of(cib, name)) if is_planned and not is_vacated else None
        has_other_reason = is_vacated or is_asked or action.node in self.changed
        is_for_own_failure = False
        if self.failed and not has_other_reason:
            is_for_own_failure = not self.failed.isdisjoint(company_of(cib, name))
        self.ordered[f"{action.node} {action.resource} {action.operation}"] = Cause(
            command or action.reason, is_planned, is_for_own_failure
        )
        self.interrupted.add(name)

    def take(self, node: NodeId, result: ActionResult) -> Cause:
        """Why the operation with this result was carried out."""
        return self.ordered.pop(f"{node} {result.resource} {result.operation}", WITHOUT_DC)


def commands_of(cib: Cib, commit: Commit) -> dict[str, str]:
    """`failback by root`, for each outermost resource that a commit restarts, or moves as failback, move or ban do.

    The plan's reason would be the score of a constraint that the user has never seen.
    """
    author = commit.agent or person_of(commit.author.user, login_of(commit))
    commands = {}
    for one in (edit.object for edit in commit.edits if isinstance(edit, Put)):
        if isinstance(one, Location) and one.resource is not None and is_move(one.id):
            commands[outermost_of(cib, one.resource)] = f"{_command(commit, one)} by {author}"
        elif is_restart_stop(one):
            commands[outermost_of(cib, one.id)] = f"restart by {author}"
    return commands


def _command(commit: Commit, location: Location) -> str:
    """The command's name, never its arguments. If it was abbreviated or is another tool's, the constraint tells."""
    if typed := next((word for word in commit.author.command.split() if word in _MOVING_COMMANDS), ""):
        return typed
    if location.id.startswith(tuple(f"{prefix}{FAILBACK}{location.resource}-" for prefix in (PREFER, BAN))):
        return "failback"
    return "ban" if is_ban(location) else "move"


def is_in_standby(cib: Cib, name: NodeId, transient: Mapping[str, str]) -> bool:
    """Has a user put the node into standby, for good or until its reboot?"""
    node = cib.node(name)
    given = transient.get("standby") or (None if node is None else value_of(node.attributes, "standby"))
    return parse_boolean(given or "") is True
