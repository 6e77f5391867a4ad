"""The words of findings: labels, which people read in the status, and kinds, which `check --ignore` takes."""

from __future__ import annotations

from typing import Final


LABELS: Final = {
    "QUORUM": "the node has no quorum, or there is no DC",
    "NO PLAN": "planning fails or takes very long, so the cluster does nothing",
    "DOUBLE": "a resource runs on several nodes, or did so and nobody has acknowledged it",
    "UNCLEAN": "a lost node may still run its resources",
    "FENCING": "a node is being fenced, or could not be fenced",
    "LOST": "a node has stopped sending heartbeats",
    "UNKNOWN": "it is not known whether a resource runs",
    "FAILED": "an operation of a resource failed",
    "DOWN": "a service that should run does not, or has no promoted instance",
    "LOOPING": "a resource fails again soon after each start",
    "STARTING": "a service is being started, moved or promoted",
    "WAITING": "a promotable clone was just started, and its agent has not set a promotion score yet",
    "UNSTABLE": "the plan is replaced again and again before it is carried out",
    "BLOCKED": "the cluster cannot carry out an action, or hashelld cannot run a resource",
    "ONGOING": "a procedure, such as a rolling run, is under way or unfinished",
    "SILENT": "a host answers, but its daemon does not",
    "LINK": "a node is reachable over only some of its links",
    "OFFLINE": "a node or arbiter is not in the cluster",
    "STANDBY": "a node is in standby",
    "TICKET": "resources need a ticket that this site does not hold, or that is in standby",
    "IGNORED": "an operation fails, and on-fail=ignore keeps the cluster from repairing that",
    "LIMIT": "a resource may not run on a node, because it failed there",
    "BEHIND": "a node's copy of a DRBD disk is not up to date, so that node cannot take over",
    "MISSING": "a node is missing the agent, unit or interface of a resource that may run there",
    "EXPOSED": "a service has no other node to go to, or would not survive a single loss",
    "NO FENCE": "no device can fence a node, or a host list has a name that is not a node",
    "MOVED": "a constraint of resource move or ban is still there",
    "AWAY": "a resource does not run at home, and its home is ready: failback moves it there",
    "PAUSED": "the cluster or a node is in maintenance, or a resource is not managed",
    "UNSAFE": "the configuration cannot prevent two active copies",
    "SECRET": "the file of a secret cannot be used on a node",
    "KEY": "the cluster key is being replaced, or a daemon has refused its key file",
    "NOTICE": "the daemon has a warning or does only a part of what is configured",
    "RISK": "something may cause trouble later; only cluster health and the web UI show it",
    "EARLIER": "problems of the last 24 hours that are resolved",
}
"""Every label with its meaning, in the order in which findings of the same severity are shown. At most 8 letters."""

KINDS: Final = {
    "quorum": "the node has no quorum",
    "unplanned": "planning fails or takes very long",
    "double": "a resource runs on several nodes, or did so",
    "unclean": "a lost node may still run its resources",
    "fencing": "a node could not be fenced, or is being fenced",
    "stopped": "a resource that should run does not",
    "unknown": "it is not known whether a resource runs",
    "starting": "a resource is being started, moved or promoted",
    "replanning": "the plan is replaced again and again",
    "procedure": "a procedure, such as a rolling run, is under way or unfinished",
    "node": "a node is offline or about to join",
    "link": "a node is not heard over one of its links",
    "standby": "a node is in standby",
    "ticket": "a ticket that resources need is not granted, has expired, or is in standby",
    "maintenance": "a node is in maintenance, or a resource is not managed",
    "failure": "a resource failed; it may run again",
    "looping": "a resource fails again soon after each start",
    "ignored": "a resource fails, and the cluster ignores that",
    "limit": "a resource has reached its failure limit on a node",
    "copy": "a node's copy of a DRBD disk is not up to date",
    "missing": "a node lacks an agent, a unit or an interface",
    "unprotected": "a service would not survive a single loss",
    "unexamined": "there was no time to plan for every loss",
    "pinned": "the configuration allows a service only one node",
    "disk": "SBD has one disk, whose loss resets all nodes",
    "device": "no device can fence a node, or a host list has a wrong name",
    "blocked": "the cluster cannot carry out an action",
    "leftover": "a constraint of resource move or ban is still there",
    "away": "a resource is away from its home, which is ready",
    "unsafe": "the configuration is not safe",
    "secret": "the file of a secret cannot be used",
    "key": "the cluster key is being replaced, or a key file was refused",
    "notice": "the daemon has a warning",
    "unsupported": "hashelld does only a part of what a resource or node asks for",
    "risk": "something may cause trouble later",
    "earlier": "a problem occurred and is resolved",
}
"""Every kind with its meaning."""

NOT_RUNNING: Final = frozenset({"stopped", "unknown", "starting"})
"""The kinds that say that a service is not known to work."""
