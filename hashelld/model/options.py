"""The table of all options: cluster properties, meta attributes, operation and node attributes.

Checks, completion, help, manual pages and the policy's defaults all use it; options are described nowhere else.
"""

from __future__ import annotations

from typing import Final

from msgspec.structs import replace

from hashelld.model.cut_off import AUTO, PING_NODES
from hashelld.model.option import Ignored, Option, OptionKind
from hashelld.model.resource import RETRIES_META


def _boolean(name: str, default: str | None, help_: str, deprecated: str = "") -> Option:
    return Option(name=name, kind=OptionKind.BOOLEAN, default=default, help=help_, deprecated=deprecated)


def _enum(name: str, default: str | None, values: str, help_: str) -> Option:
    return Option(name=name, kind=OptionKind.ENUM, default=default, values=tuple(values.split()), help=help_)


def _duration(name: str, default: str | None, help_: str, *words: str) -> Option:
    return Option(name=name, kind=OptionKind.DURATION, default=default, values=words, help=help_)


def _integer(name: str, default: str | None, help_: str, *words: str) -> Option:
    return Option(name=name, kind=OptionKind.INTEGER, default=default, values=words, help=help_)


def _score(name: str, default: str | None, help_: str, *words: str) -> Option:
    return Option(name=name, kind=OptionKind.SCORE, default=default, values=words, help=help_)


def _text(name: str, default: str | None, help_: str, deprecated: str = "") -> Option:
    return Option(name=name, kind=OptionKind.TEXT, default=default, help=help_, deprecated=deprecated)


def _ignored(option: Option, why: str, instead: str = "", *values: str) -> Option:
    return replace(option, ignored=Ignored(why, instead, values))


_OWN_TIMERS: Final = "its timers are in hashelld.toml"
_NO_INPUTS: Final = "it keeps no planning inputs"
_NO_GUESTS: Final = "it has no guest nodes or bundles; use cluster add --remote"

CLUSTER_PROPERTIES: Final[tuple[Option, ...]] = (
    Option(
        name="stonith-enabled",
        kind=OptionKind.BOOLEAN,
        default="true",
        help="Fence nodes that fail or cannot be reached. Without fencing, data on shared storage is at risk.",
        aliases=("fencing-enabled", "stonith_enabled"),
    ),
    Option(
        name="no-quorum-policy",
        kind=OptionKind.ENUM,
        default="stop",
        values=("stop", "freeze", "ignore", "demote", "fence", "suicide"),
        help="What nodes without quorum do with their resources. With fence or suicide, a node resets itself if "
        "hashelld.toml has a [watchdog] section, and otherwise stops its resources. With ignore, hashelld keeps "
        "resources running, but starts none.",
        aliases=("no_quorum_policy",),
    ),
    _boolean("maintenance-mode", "false", "Do not start, stop or monitor any resource in the cluster."),
    _boolean("stop-all-resources", "false", "Keep all resources stopped."),
    Option(
        name="symmetric-cluster",
        kind=OptionKind.BOOLEAN,
        default="true",
        help="Allow resources to run on any node unless a constraint forbids it. If false, a resource runs only where "
        "a location constraint allows it.",
        aliases=("symmetric_cluster",),
    ),
    Option(
        name="stonith-action",
        kind=OptionKind.ENUM,
        default="reboot",
        values=("reboot", "off", "poweroff"),
        help="How to fence a node.",
        aliases=("fencing-action",),
    ),
    Option(
        name="stonith-timeout",
        kind=OptionKind.DURATION,
        default="60s",
        help="Maximum time for one call of a fencing device.",
        aliases=("fencing-timeout",),
    ),
    Option(
        name="stonith-max-attempts",
        kind=OptionKind.INTEGER,
        default="10",
        help="How many times fencing a node may fail before the cluster stops retrying immediately. hashelld counts "
        "the times that a node survives it, and keeps trying a device that reports an error.",
        aliases=("fencing-max-attempts",),
    ),
    Option(
        name="stonith-watchdog-timeout",
        kind=OptionKind.DURATION,
        default="0",
        values=("-1",),
        help="If no device can fence a lost node, assume after this time that its watchdog has reset it. 0 means "
        "never; -1 means twice the watchdog's own timeout, which is the minimum. Requires [watchdog] in hashelld.toml.",
        aliases=("fencing-watchdog-timeout",),
    ),
    _ignored(
        _boolean("startup-fencing", "true", "Fence nodes that have not been seen since the cluster started."),
        "nothing starts before every node has joined or is known to be off",
        "for a node that is off, run node fence NODE --confirm",
    ),
    _ignored(
        _boolean("fence-remote-without-quorum", "false", "Let a partition without quorum fence its remote nodes."),
        "a remote node that reaches no DC applies no-quorum-policy itself",
    ),
    _boolean("concurrent-fencing", "true", "Fence several nodes at the same time."),
    _duration(
        "priority-fencing-delay",
        "0",
        "How long to delay fencing of the node with the higher priority, so that it wins a fencing race.",
    ),
    Option(
        name="fence-reaction",
        kind=OptionKind.ENUM,
        default="stop",
        values=("stop", "panic"),
        help="How a node reacts when it learns that it was fenced. With panic, it resets itself if hashelld.toml has a "
        "[watchdog] section, and otherwise leaves the cluster.",
        aliases=("fencing-reaction",),
    ),
    _duration(
        "node-pending-timeout",
        "0",
        "Fence a node that is online but has not joined within this time; 0 means never. hashelld waits at least"
        " initdead, and fences only if the other nodes can continue without it.",
    ),
    _boolean("start-failure-is-fatal", "true", "Ban a resource from a node as soon as it fails to start there once."),
    _ignored(
        _boolean("enable-startup-probes", "true", "When a node joins, check which resources already run there."),
        "it always probes, so that nothing runs twice",
        "to leave out a node, use a location with resource-discovery=never",
    ),
    _ignored(
        _duration("cluster-delay", "60s", "Maximum time for a message to another node and its answer."),
        "an action stays pending until its node answers or is lost",
        "set deadtime in hashelld.toml",
    ),
    _integer(
        "batch-limit",
        "0",
        "How many actions may run at the same time in the cluster; 0 means 30, or more if they hang.",
    ),
    _integer(
        "migration-limit", "-1", "How many live migrations may run at once from and to a node; -1 means no limit."
    ),
    _integer("node-action-limit", "0", "How many actions may run at the same time on a node; 0 means no limit."),
    _ignored(
        _text("load-threshold", "80%", "Schedule fewer actions on a node whose load is higher than this."),
        "it does not measure the load",
        "use batch-limit or node-action-limit",
    ),
    _enum(
        "placement-strategy",
        "default",
        "default utilization minimal balanced",
        "How utilization attributes (capacity and demand) affect where resources run.",
    ),
    _enum(
        "node-health-strategy",
        "none",
        "none migrate-on-red only-green progressive custom",
        "How the health attributes of nodes affect where resources run.",
    ),
    _score("node-health-base", "0", "Base score of a node under the progressive health strategy."),
    _score("node-health-green", "0", "Score of a green health attribute."),
    _score("node-health-yellow", "0", "Score of a yellow health attribute."),
    _score("node-health-red", "-inf", "Score of a red health attribute."),
    _ignored(
        _duration(
            "cluster-recheck-interval", "15min", "How often the cluster checks its state when no event triggers it."
        ),
        "it plans at the moment when a rule or a failure-timeout is due",
    ),
    Option(
        name="stop-orphan-resources",
        kind=OptionKind.BOOLEAN,
        default="true",
        help="Stop running resources that were removed from the configuration.",
        aliases=("stop-removed-resources",),
    ),
    Option(
        name="stop-orphan-actions",
        kind=OptionKind.BOOLEAN,
        default="true",
        help="Cancel recurring operations that were removed from the configuration.",
        aliases=("cancel-removed-actions",),
    ),
    _boolean("shutdown-lock", "false", "Reserve the resources of a node that was shut down cleanly until it returns."),
    _duration("shutdown-lock-limit", "0", "Release shutdown locks after this time; 0 means never."),
    _ignored(
        _duration("shutdown-escalation", "20min", "How long to wait for a clean shutdown before giving up."),
        "a daemon exits only when its resources have stopped",
        "set TimeoutStopSec of hashelld.service",
    ),
    _ignored(
        _duration("dc-deadtime", "20s", "How long to wait for other nodes during startup."),
        _OWN_TIMERS,
        "set initdead there",
    ),
    _ignored(_duration("election-timeout", "2min", "Maximum time for an election."), _OWN_TIMERS, "set deadtime there"),
    _ignored(
        _duration("join-finalization-timeout", "30min", "Maximum time for a node to finish joining."),
        _OWN_TIMERS,
        "set deadtime there",
    ),
    _ignored(
        _duration("join-integration-timeout", "3min", "Maximum time for a node to answer a request to join."),
        _OWN_TIMERS,
        "set deadtime there",
    ),
    _duration(
        "transition-delay",
        "0",
        "Plan this long after an event, so that several events are handled together. This also delays fencing.",
    ),
    _boolean("enable-acl", "false", "Enforce access control lists (ACLs)."),
    _text("cluster-name", None, "Name of the cluster. Rules can refer to it."),
    _text("cluster-infrastructure", None, "Messaging layer of the cluster (set by Pacemaker)."),
    _text("dc-version", None, "Version of the daemon on the designated controller (set by Pacemaker)."),
    _boolean("have-watchdog", "false", "Whether watchdog fencing is in use (set by Pacemaker)."),
    _integer("last-lrm-refresh", None, "When resources were last refreshed manually, in seconds since 1970."),
    _ignored(
        _integer("pe-error-series-max", "-1", "How many planning inputs that led to errors are kept; -1 means all."),
        _NO_INPUTS,
    ),
    _ignored(
        _integer("pe-warn-series-max", "5000", "How many planning inputs that led to warnings are kept; -1 means all."),
        _NO_INPUTS,
    ),
    _ignored(
        _integer("pe-input-series-max", "4000", "How many other planning inputs are kept; -1 means all."), _NO_INPUTS
    ),
    _boolean("remove-after-stop", "false", "Forget a resource after stopping it.", deprecated="leave it at false"),
    Option(
        name="default-resource-stickiness",
        kind=OptionKind.SCORE,
        default="0",
        help="How strongly resources prefer to stay where they are.",
        deprecated="use rsc_defaults resource-stickiness",
    ),
    Option(
        name="default-migration-threshold",
        kind=OptionKind.SCORE,
        help="Number of failures after which a resource moves to another node.",
        deprecated="use rsc_defaults migration-threshold",
    ),
    Option(
        name="is-managed-default",
        kind=OptionKind.BOOLEAN,
        default="true",
        help="Whether the cluster may start and stop resources.",
        deprecated="use rsc_defaults is-managed",
    ),
    Option(
        name="default-action-timeout",
        kind=OptionKind.DURATION,
        default="20s",
        help="Maximum time for an operation.",
        deprecated="use op_defaults timeout",
    ),
)

COMPARE_FILES: Final = "compare-files"
COMPARE_FILES_EXCEPT: Final = "compare-files-except"
META_ATTRIBUTES: Final[tuple[Option, ...]] = (
    _enum(
        "target-role",
        "Started",
        "Started Stopped Promoted Unpromoted Master Slave",
        "The state in which the cluster keeps the resource.",
    ),
    _boolean("is-managed", "true", "Whether the cluster may start and stop the resource."),
    _boolean("maintenance", "false", "Do not start, stop or monitor the resource."),
    _score("resource-stickiness", "0", "How strongly the resource prefers to stay where it is."),
    _score("priority", "0", "If not all resources can run, those with a higher priority run."),
    _score(
        "migration-threshold",
        "inf",
        "Number of failures after which the resource moves to another node; 0 means never.",
    ),
    _duration("failure-timeout", "0", "Forget failures that are older than this; 0 means never."),
    _boolean(
        "keep-trying",
        "true",
        "Keep trying, with pauses, when failures have banned the resource from all nodes. The default is false if "
        "`migration-threshold` or `start-failure-is-fatal=true` is set.",
    ),
    _text(
        PING_NODES,
        AUTO,
        "For a floating address: the IP addresses of hosts in its network. It leaves a node that reaches none of "
        "them, if another node does. With `auto`, the gateway and other hosts are asked, and an answer to ARP is "
        "enough. `none` asks nobody, and is the default with `watch_link=false`. Not with Pacemaker.",
    ),
    _boolean("allow-migrate", "false", "Use live migration to move the resource, if its agent supports it."),
    _boolean("allow-unhealthy-nodes", "false", "Allow the resource to run on unhealthy nodes."),
    _boolean(
        "critical", "true", "Whether the cluster may move resources that this one is colocated with to keep it running."
    ),
    _enum(
        "multiple-active",
        "stop_start",
        "stop_start block stop_only stop_unexpected",
        "What to do if the resource is found active on several nodes. After stop_only, a cleanup starts it again.",
    ),
    _ignored(
        _enum(
            "requires", "fencing", "nothing quorum fencing unfencing", "What is required before the resource may start."
        ),
        "a node without quorum starts nothing, and no-quorum-policy=stop stops this resource, too",
        "use requires=quorum, which does not wait for fencing either",
        "nothing",
    ),
    _text(
        "fencing-device",
        None,
        "The fabric device (a switch port, disk reservations) that can cut a lost node off from the resource. The "
        "resource can then start elsewhere without the node being fenced. If the device fails, the node is fenced.",
    ),
    _enum(
        "provides",
        None,
        "unfencing",
        "For fencing devices: a node must be unfenced (the device's `on` action) before resources that require it may "
        "start there.",
    ),
    _integer(
        RETRIES_META,
        "0",
        "So many times in a row, a monitor may fail or time out before that counts. A resource that is not "
        "running is recovered at once. Not with Pacemaker.",
    ),
    _boolean(
        "fence-hung-primary",
        "false",
        "If the monitor of a promoted instance times out, fence its node without trying to demote and stop the "
        "instance. If it has failed in another way, fence its node as soon as an operation of the recovery times "
        "out, provided that another instance can be promoted. Not with Pacemaker.",
    ),
    _boolean("watch", "true", "Run the monitor at once when the resource's main process or address is gone."),
    _text(
        COMPARE_FILES,
        None,
        "More files and directories that `cluster readiness --deep` compares between nodes: absolute paths, separated "
        "by spaces. They may have wildcards.",
    ),
    _text(COMPARE_FILES_EXCEPT, None, "Files and directories that differ on purpose, written as in compare-files."),
    _text("resource-type", None, "Any word. Access rules can refer to it."),
    _integer("clone-max", None, "How many copies may run in the cluster (default: one per node)."),
    _integer("clone-node-max", "1", "How many copies may run on one node."),
    _integer("clone-min", "0", "How many copies must run before resources that depend on the clone may start."),
    _boolean("notify", "false", "Notify all copies before and after any copy is started or stopped."),
    _boolean("globally-unique", "false", "Whether each copy is distinct and does a different job."),
    _boolean("ordered", "false", "Start copies one after another instead of at the same time."),
    _boolean("interleave", "false", "If clones depend on each other, wait only for the copy on the same node."),
    _boolean("promotable", "false", "Whether copies can be promoted."),
    Option(
        name="promoted-max",
        kind=OptionKind.INTEGER,
        default="1",
        help="How many copies may be promoted in the cluster.",
        aliases=("master-max",),
    ),
    Option(
        name="promoted-node-max",
        kind=OptionKind.INTEGER,
        default="1",
        help="How many copies may be promoted on one node.",
        aliases=("master-node-max",),
    ),
    _boolean(
        "hold-lost-primary",
        "false",
        "If the promoted copy of a clone is replaced without a clean demotion, keep the clone off that node until"
        " resource release. Not with Pacemaker.",
    ),
    _integer("sync-standbys", "0", "How many standbys of a promotable clone must confirm each write."),
    _boolean("collocated", "true", "Keep the members of a group on one node.", deprecated="use constraints instead"),
    _text("container", None, "The resource inside which this one runs."),
    _ignored(
        _text(
            "container-attribute-target",
            None,
            "Which node attributes a resource in a container uses: its own, or with host those of the host.",
        ),
        _NO_GUESTS,
    ),
    _ignored(_text("remote-node", None, "Name of the remote node to which this resource connects."), _NO_GUESTS),
    _ignored(_integer("remote-port", "3121", "Port of the daemon on the remote node."), _NO_GUESTS),
    _ignored(_text("remote-addr", None, "Address of the remote node (default: its name)."), _NO_GUESTS),
    _ignored(
        _duration("remote-connect-timeout", "60s", "How long to wait for a connection to the remote node."), _NO_GUESTS
    ),
    _ignored(
        _boolean("remote-allow-migrate", "true", "Whether the remote connection may move to another node."), _NO_GUESTS
    ),
    _text("description", None, "Free text."),
    _ignored(
        _text("isolation", None, "Unused.", "it no longer has any effect"), "it starts no containers for resources"
    ),
    _ignored(
        _text(
            "restart-type",
            "ignore",
            "Whether dependent resources restart together with this one.",
            "use order constraints",
        ),
        "only constraints decide what restarts together",
        "use an order with kind Mandatory",
    ),
)

OPERATION_ATTRIBUTES: Final[tuple[Option, ...]] = (
    _duration("interval", "0", "Time between two runs; 0 means only when needed."),
    _duration("timeout", "20s", "Maximum time for the operation. On hashelld, its agent may raise the default."),
    _enum(
        "on-fail",
        "restart",
        "restart ignore block stop demote fence standby restart-container",
        "What to do if the operation fails (default: restart; for stop: fence, on hashelld unless that cannot help).",
    ),
    _enum(
        "role",
        None,
        "Started Stopped Promoted Unpromoted Master Slave",
        "Run the operation only while the resource has this role.",
    ),
    _boolean(
        "enabled", "true", "Whether a monitor runs at all. Other operations run with the defaults if it is false."
    ),
    _duration("start-delay", "0", "Wait this long before the first run."),
    _text(
        "interval-origin",
        None,
        "Run a monitor at this time and whole intervals from it: 02:00, or 2030-01-31T02:00:00+01:00 (default: UTC).",
    ),
    _ignored(
        _boolean("record-pending", "true", "Show the operation while it runs."),
        "it always shows operations while they run",
    ),
    _text("description", None, "Free text."),
    _ignored(
        _text(
            "requires",
            None,
            "What is required before the operation may run.",
            "set the meta attribute requires instead",
        ),
        "only a resource can require something",
        "set the meta attribute requires",
    ),
)

NODE_ATTRIBUTES: Final[tuple[Option, ...]] = (
    _boolean("standby", "false", "Do not run resources on the node."),
    _boolean("maintenance", "false", "Do not start, stop or monitor resources on the node."),
)

OPERATION_NAMES: Final[tuple[str, ...]] = (
    "start",
    "stop",
    "monitor",
    "promote",
    "demote",
    "notify",
    "migrate_to",
    "migrate_from",
    "reload",
    "reload-agent",
    "validate-all",
    "meta-data",
    "status",
    "on",
    "off",
    "reboot",
    "list",
)
"""Well-known operations. Agents can have others of their own."""

ROLES: Final[tuple[str, ...]] = ("Started", "Stopped", "Promoted", "Unpromoted", "Master", "Slave")
"""Roles as users may write them. The last two are older names for Promoted and Unpromoted."""

STANDARDS: Final[tuple[str, ...]] = ("ocf", "systemd", "stonith", "lsb", "service", "heartbeat", "upstart", "nagios")
"""Classes of agents."""


NEW_NAMES: Final = {row.name: name for row in CLUSTER_PROPERTIES for name in row.aliases if "_" not in name}
"""The names that Pacemaker 3.0.2 has given to properties, by their usual ones. Aliases with underscores are older."""

OWN_META_ATTRIBUTES: Final = {
    "keep-trying": "failures on all nodes can keep a resource stopped until they expire or are cleaned up",
    PING_NODES: "the address stays on a node that is cut off from its network",
    RETRIES_META: "the first failure of a monitor counts",
    "fence-hung-primary": "a failover waits until the demotion and the stop of a hung primary have ended or timed out",
    "hold-lost-primary": (
        "a lost primary can return with old data: do not start the cluster at boot, and replace that data before you"
        " start it"
    ),
    "sync-standbys": "a failover can lose the writes that only a stopped or restarted standby has",
}
"""The meta attributes that Pacemaker ignores, each with what happens there instead."""


def _index(options: tuple[Option, ...]) -> dict[str, Option]:
    return {name: option for option in options for name in (option.name, *option.aliases)}


_CLUSTER: Final = _index(CLUSTER_PROPERTIES)
_META: Final = _index(META_ATTRIBUTES)
_OPERATION: Final = _index(OPERATION_ATTRIBUTES)
_NODE: Final = _index(NODE_ATTRIBUTES)


def cluster_property(name: str) -> Option | None:
    """The cluster property with this name or alias."""
    return _CLUSTER.get(name)


def property_names(name: str) -> tuple[str, ...]:
    """All names of the cluster property with this name or alias, the usual one first; only `name` if it is unknown."""
    option = _CLUSTER.get(name)
    return (name,) if option is None else (option.name, *option.aliases)


def meta_attribute(name: str) -> Option | None:
    """The resource meta attribute with this name or alias."""
    return _META.get(name)


def operation_attribute(name: str) -> Option | None:
    """The operation attribute with this name."""
    return _OPERATION.get(name)


def node_attribute(name: str) -> Option | None:
    """The node attribute with this name, if the cluster itself uses it."""
    return _NODE.get(name)


_OLDER_ROLES: Final = {"Promoted": "Master", "Unpromoted": "Slave"}


def newer_role(role: str) -> str:
    """The name that a role has today: Promoted for Master, Unpromoted for Slave."""
    return next((new for new, old in _OLDER_ROLES.items() if old.lower() == role.lower()), role)


def older_role(role: str) -> str:
    """The name that a role had before Pacemaker 2.1: Master for Promoted, Slave for Unpromoted."""
    return next((old for new, old in _OLDER_ROLES.items() if new.lower() == role.lower()), role)


def canonical_role(text: str) -> str | None:
    """A role in its usual spelling (`promoted` -> `Promoted`, `master` -> `Master`); None if it is not a role."""
    return next((role for role in ROLES if role.lower() == text.lower()), None)
