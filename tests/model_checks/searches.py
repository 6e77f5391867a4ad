"""The searches of watchdog_promise.pml: their bounds, the conditions of the rule, and the takeovers that it allows."""

from __future__ import annotations

from typing import Final, NamedTuple


class Bounds(NamedTuple):
    """Nothing else is bounded: faults, restarts, elections and migrations repeat without a limit."""

    commits: int
    """Each switches maintenance on or off."""
    has_migration: bool
    has_device: bool = False


class Condition(NamedTuple):
    """One part of the rule."""

    text: str
    bounds: Bounds
    """Within these, the rule fails without it."""


class Takeover(NamedTuple):
    """After the power of a node has failed, its resource has to start elsewhere."""

    text: str
    bounds: Bounds
    needs: str = ""
    """What the rule has only to allow this takeover."""


PLAIN: Final = Bounds(commits=0, has_migration=False)
MIGRATION: Final = Bounds(commits=0, has_migration=True)
MAINTENANCE_ON: Final = Bounds(commits=1, has_migration=False)
MAINTENANCE_ON_AND_OFF: Final = Bounds(commits=2, has_migration=False)
DEVICE: Final = Bounds(commits=1, has_migration=False, has_device=True)

CONDITIONS: Final = {
    "promised": Condition("The node has promised; silence is no promise.", MAINTENANCE_ON),
    "armed": Condition("It promises only while its watchdog is armed.", MAINTENANCE_ON_AND_OFF),
    "stored_tail": Condition("It promises only if all that it has stored binds it.", MAINTENANCE_ON_AND_OFF),
    "unbroken": Condition("Every acknowledged configuration since the promise binds the node.", MAINTENANCE_ON),
    "barrier": Condition("A new DC checks this only after it has acknowledged an entry of its own.", MAINTENANCE_ON),
    "silence": Condition("The DC sends a lost node nothing, not even what is acknowledged.", MAINTENANCE_ON),
    "own_entries": Condition("It leaves out only its own entries, acknowledged since the loss.", MAINTENANCE_ON),
    "same_dc": Condition("A later DC counts these entries.", MAINTENANCE_ON),
    "still_lost": Condition("They count as soon as the node is heard again.", MAINTENANCE_ON),
    "armed_before_start": Condition("A daemon starts nothing before it has armed its watchdog.", PLAIN),
    "armed_before_migration": Condition("Nor does it confirm that it expects a migration.", MIGRATION),
    "told_first": Condition("The DC orders a migration only after the target has confirmed this.", MIGRATION),
    "restart_expects": Condition("A new daemon expects a migration until a DC says that none is coming.", MIGRATION),
    "reset_if_expecting": Condition("A node that expects one resets itself at its deadline.", MIGRATION),
    "exit_only_cleared": Condition("It does not disarm its watchdog to exit without a DC.", MIGRATION),
    "departure_only_cleared": Condition("The DC does not let it leave.", MIGRATION),
    "cleared_accounted": Condition("The DC says that none is coming only if each node is joined or off.", MIGRATION),
    "cleared_finished": Condition("It says so only if no node reports an unfinished migration there.", MIGRATION),
    "cleared_probed": Condition("It says so only if the node was probed after the last gap.", MIGRATION),
    "same_office": Condition("The watchdog follows only a device that the present DC has called.", DEVICE),
    "whole_wait": Condition("The time that the device has taken does not replace the wait.", DEVICE),
    "assumed_reset": Condition("Assumed: a migration does not arrive after its target has rebooted.", MIGRATION),
}

TAKEOVERS: Final = {
    "cold_start": Takeover("Both other daemons end, and start again.", PLAIN, needs="disk"),
    "target_dies": Takeover("The node is the target of a migration that is under way.", MIGRATION),
    "device_dies": Takeover("Its fencing device fails with it.", DEVICE._replace(commits=0), needs="last_level"),
    "late_maintenance": Takeover("Maintenance begins after the loss.", MAINTENANCE_ON, needs="exception"),
}
