"""What stands in the way of another hashelld.toml, and what keeps a cluster from counting as formed. Pure."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping
from ipaddress import ip_address
from typing import Final

from hashell.client.port import Ended
from hashell.cluster.fitness import Concern, Snapshot
from hashell.cluster.reconfigure.nodes import Survey
from hashell.cluster.reconfigure.record import Before
from hashell.cluster.reconfigure.texts import modes_of
from hashell.cluster.service import UNIT
from hashell.configuration.floating import floating_addresses
from hashelld.cib.document import Cib
from hashelld.cib.properties import WATCHDOG_TIMEOUT, properties
from hashelld.config.file import to_settings
from hashelld.config.values import DaemonConfig
from hashelld.model.duration import format_duration
from hashelld.model.wording import listed
from hashelld.wire.client import StatusIs
from hashelld.wire.log import Electorate


_KILLING: Final = ("control-group", "mixed")
_FOR_LIFE: Final = "cannot be changed in a running cluster"
_BORNE: Final = frozenset(
    {
        # The timers that make heartbeats late may be what is to be changed.
        Concern.SUSPECT,
        # A restart forgets failures. The plan refuses only if the cluster would then interrupt something.
        Concern.FAILURE,
        # What cannot run stays as it is.
        Concern.BLOCKED,
        # The change needs it, and leaves it on if it was.
        Concern.MAINTENANCE,
    }
)
_WORK: Final = frozenset({Concern.UNPLANNED, Concern.BUSY, Concern.FENCING})
"""What ends by itself. It may take longer than the cluster is given to form."""


def members_of(status: StatusIs) -> tuple[str, ...]:
    """The nodes that belong to the cluster. hashelld.toml may name more: one that was removed, or is to be added."""
    quorum = status.quorum
    peers = {link.node for link in status.links}
    names = {status.node, *(view.node for view in status.nodes), *quorum.voters, *quorum.remotes, quorum.arbiter}
    return tuple(sorted(name for name in (status.node, *peers) if name in names))


def forbidden(
    old: DaemonConfig,
    new: DaemonConfig,
    members: Collection[str],
    live: Electorate | None,
    adding: Collection[str] = (),
) -> Iterator[str]:
    """Changes that another file does not make, each with the way to make it. `adding` are new nodes."""
    before, after = ([entry.name for entry in config.nodes] for config in (old, new))
    if added := [name for name in after if name not in before and name not in adding]:
        yield f"the file adds {listed(added)}: use {_command_to_add(new, added[0])}"
    for name in (name for name in before if name in after and (name in old.remotes) != (name in new.remotes)):
        yield f"the file changes whether {name} is a remote node: remove the node, and add it again"
    if removed := [name for name in members if name not in after]:
        yield f"the file lacks {listed(removed)}: use cluster remove {removed[0]} first"
    if new.cluster_name != old.cluster_name:
        yield f"the cluster is called {old.cluster_name}, and keeps its name: cluster init creates another one"
    if new.keys != old.keys:
        yield "the file names another key file: to replace the key, use cluster reconfigure --new-key"
    for key in ("state", "socket"):
        if getattr(new, key) != getattr(old, key):
            yield f"node.{key} {_FOR_LIFE}: use cluster stop NODE, edit its file, and use cluster start NODE"
    before, after = ([entry.name for entry in config.nodes if not entry.is_remote] for config in (old, new))
    voters = [name for name in after if name in before or name not in adding]
    yield from _other_arbiter(old, new, live, has_same_order=before[: len(voters)] == voters)
    if not added and not removed and voters == after:
        yield from _other_votes(old.founding, new.founding, live or old.founding)


def _command_to_add(config: DaemonConfig, name: str) -> str:
    if name in config.remotes:
        return f"cluster add --remote {name}=ADDRESS"
    if name == config.founding.network_arbiter:
        return f"cluster add --arbiter {name}=ADDRESS"
    return f"cluster add {name}=ADDRESS"


def _other_arbiter(
    old: DaemonConfig, new: DaemonConfig, live: Electorate | None, *, has_same_order: bool
) -> Iterator[str]:
    """A file may drop an arbiter or a disk that the cluster has removed."""
    is_dropped = live is not None and new.disk is None and live.arbiter is None
    if new.founding.network_arbiter not in (old.founding.network_arbiter, (live or old.founding).network_arbiter):
        wanted = new.founding.network_arbiter or "off"
        yield f"the arbiter cannot be changed by a file: use cluster quorum set arbiter {wanted}"
    if (old.disk and old.disk.path) != (new.disk and new.disk.path) and not is_dropped:
        path = "off" if new.disk is None else new.disk.path
        yield f"the quorum disk cannot be changed by a file: use cluster quorum set disk {path}"
    elif new.disk is not None and not has_same_order:
        yield "the order of [[nodes]] gives each node its place on the quorum disk: keep it"


def of_third_vote(new: Mapping[str, DaemonConfig], stuck: Collection[str]) -> Iterator[str]:
    """Why the daemons cannot be restarted with these files, which have another arbiter or quorum disk."""
    for node in stuck:
        yield (
            f"hashelld on {node} waits in the kernel for the old quorum disk, and cannot be restarted: "
            f"remove that device from {node}, or reboot it"
        )
    orders = {tuple(config.founding.votes) for config in new.values() if config.disk is not None}
    if len(orders) > 1:
        yield "the order of [[nodes]] gives each node its place on the disk, and differs: use cluster reconfigure FILE"


def _other_votes(old: Electorate, new: Electorate, live: Electorate) -> Iterator[str]:
    """A file may catch up with what `cluster quorum` has changed."""
    for node, votes in new.votes.items():
        if votes not in (old.votes.get(node), live.votes.get(node)):
            yield f"the file does not change votes: use cluster quorum votes {node} {votes}"
    for mode, value in modes_of(new).items():
        if value not in (modes_of(old).get(mode), modes_of(live).get(mode)):
            yield f"the file does not change {mode}: use cluster quorum set {mode} {value}"


def of_machine(node: str, survey: Survey, new: DaemonConfig) -> Iterator[str]:
    """Why the daemon of a node cannot be restarted with this file."""
    if survey.kill_mode in _KILLING:
        yield f"{node}: {UNIT} has KillMode={survey.kill_mode}, so a restart ends the resources: set KillMode=process"
    held = {one.ip for one in survey.networks.addresses}
    for address in new.own.addresses:
        if held and ip_address(address) not in held and not ip_address(address).is_loopback:
            way = f"add it there first, or name the right one with --address {node}=ADDRESS"
            yield f"{node} does not have the address {address}: {way}"


def of_addresses(new: DaemonConfig, cib: Cib) -> Iterator[str]:
    """A node may have an address only because a resource runs there."""
    owners = {ip_address(address): entry.name for entry in new.nodes for address in entry.addresses}
    for address, resource in floating_addresses(cib).items():
        if node := owners.get(address):
            yield f"{address} is the floating address of {resource}: {node} needs an address of its own"


def of_takeover(old: DaemonConfig, new: DaemonConfig, cib: Cib) -> Iterator[str]:
    """What protects a takeover with the old file, and would not with the new one."""
    found = properties(cib)
    if _counts_watchdog(old, found.watchdog_timeout_ms) and not _counts_watchdog(new, found.watchdog_timeout_ms):
        name = found.values.name_in_use(WATCHDOG_TIMEOUT)
        if new.watchdog is None:
            yield f"{name} relies on the watchdog, but the file has none: remove the property first"
        else:
            least = format_duration(2 * new.watchdog.timeout_ms)
            yield f"{name} has to be twice the watchdog's timeout: first use configure property {name}={least}"
    if not found.has_fencing and _waits_enough(old) and not _waits_enough(new):
        least = format_duration(_least_delay_ms(new))
        yield f"takeover_delay is too short for these timers: a lost node needs {least} to stop. Set it to auto"


def _counts_watchdog(config: DaemonConfig, wanted_ms: int) -> bool:
    return config.watchdog is not None and (wanted_ms < 0 or wanted_ms >= 2 * config.watchdog.timeout_ms)


def _waits_enough(config: DaemonConfig) -> bool:
    return to_settings(config).takeover_ms >= _least_delay_ms(config)


def _least_delay_ms(config: DaemonConfig) -> int:
    """Without a watchdog, a node that is cut off only begins to stop one deadtime after it was lost."""
    return to_settings(config).ended_ms or 2 * config.deadtime_ms


def warnings_in(node: str, checked: Ended) -> Iterator[str]:
    """The warnings of `hashelld check`: its watchdog cannot be opened, or resets a node that is away for too long."""
    return (f"{node}: {line.partition('WARNING: ')[2]}" for line in checked.out.splitlines() if "WARNING: " in line)


def unformed(status: StatusIs, members: Collection[str], online: Collection[str], before: Before) -> str:
    """Why these nodes are not a cluster; empty if they are. Those that are not `online` only have to be heard."""
    found = Snapshot(status, Cib()).objections(_BORNE | _WORK)
    if unheard := [one.text for one in found if one.concern is Concern.UNHEARD and one.node in members]:
        return "; ".join(unheard)
    if no_dc := [one.text for one in found if one.concern is Concern.NO_DC]:
        return no_dc[0]
    needed, known = {*online} - {status.quorum.arbiter}, {view.node for view in status.nodes}
    reasons = [one.text for one in found if one.concern is not Concern.UNHEARD and one.node in ("", *needed)]
    reasons += [f"{node} is not online" for node in sorted(needed - known)]
    if not reasons and not set(before.voters) <= set(status.quorum.voters):
        reasons.append("not all nodes have their votes")
    if before.hears_arbiter and status.setup is not None and not status.setup.is_arbiter_heard and not reasons:
        reasons.append("the arbiter or the quorum disk does not answer")
    return "; ".join(reasons)


def unsettled(status: StatusIs, failing: Collection[str] = ()) -> str:
    """What the cluster is doing; empty if it is idle, or only retries what is `failing`."""
    return next((one.text for one in Snapshot(status, Cib()).objections((), failing) if one.concern in _WORK), "")
