"""`pcs status` and `resource status`: the state of the cluster in the form that people and scripts know."""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import Final

from hashell.compat.pcs.job import Asking, Job, Shown, resource_in
from hashell.compat.pcs.levels import lines_below_devices
from hashell.compat.pcs.line import pairs
from hashell.compat.pcs.refusal import PcsRefused, PcsUsage
from hashell.errors import TimedOut
from hashell.session.session import Session
from hashell.settings import HASHELLD
from hashelld.agents.shims.options import read_options
from hashelld.answers.crm_mon import MON, rendered
from hashelld.answers.fence_history import fence_history
from hashelld.model.duration import parse_duration
from hashelld.model.ids import NodeId
from hashelld.model.resource import Tag
from hashelld.policy.active import observed
from hashelld.policy.state.node import Node


WAIT_MS: Final = 3_600_000
"""`status wait` without a time waits as long as Pacemaker does."""
_OF_HASHELLD: Final = re.compile(r"  \* Stack: .*\n| \(version [^)]*\)")
"""What the summary says of hashelld; it is not true of another cluster or a file."""
_OF_HASHELLD_XML: Final = re.compile(r'(<stack type=|<current_dc present="true" version=)"[^"]*"')
_FULL: Final = ("--show-detail", "--show-node-attributes", "--failcounts", "--tickets", "--fence-history=3")
_UPDATED: Final = "  * Last updated:"
_DEVICE: Final = "\t(stonith:"
_STATES: Final = ("Online", "Standby", "Standby with resource(s) running", "Maintenance", "Offline")


def _monitor(job: Job, *words: str) -> str:
    """What `crm_mon` prints with these options."""
    text = rendered(
        observed(job.view()), read_options(words, MON), job.last_change, fencing=fence_history(job.status())
    )
    return text if job.software == HASHELLD else _OF_HASHELLD.sub("", text)


def _inactive(job: Job) -> tuple[str, ...]:
    return () if job.has("--hide-inactive") else ("--inactive",)


def status(job: Job) -> Shown:
    """`status [--full] [--hide-inactive]`."""
    more = _FULL if job.has("--full") else ()
    return Shown(f"Cluster name: {job.cluster_name}\n{_monitor(job, *_inactive(job), *more)}")


def xml(job: Job) -> Shown:
    """`status xml`."""
    text = _monitor(job, "--inactive", "--output-as=xml")
    return Shown(text if job.software == HASHELLD else _OF_HASHELLD_XML.sub(r'\1"unknown"', text), "xml")


def cluster(job: Job) -> Shown:
    """`cluster status`: the summary and the nodes.

    The present time is left out: Ansible takes any difference between two calls for a change of the cluster.
    """
    lines = _monitor(job, "--include=none,summary,nodes").splitlines()
    return Shown("\n".join(("Cluster Status:", *(f" {one}" for one in lines if one and not one.startswith(_UPDATED)))))


def resources(job: Job) -> Shown:
    """`resource status [ID…] [node=NODE]`."""
    return Shown("\n".join(_lines(job, "NO resources configured", is_fencing=False)))


def devices(job: Job) -> Shown:
    """`stonith status [ID…] [node=NODE]`: the devices and their levels."""
    lines = _lines(job, "NO stonith devices configured", is_fencing=True)
    return Shown("\n".join((*lines, *lines_below_devices(job.cib))))


def _lines(job: Job, if_none: str, *, is_fencing: bool) -> list[str]:
    names = [word for word in job.words if "=" not in word]
    node = pairs(word for word in job.words if "=" in word).get("node")
    absent = [name for name in names if resource_in(job.cib, name) is None and not isinstance(job.cib.find(name), Tag)]
    if absent:
        raise PcsRefused(f"resource or tag id '{absent[0]}' not found")
    if node is not None and node not in {one.node for one in job.view().nodes}:
        raise PcsRefused(f"Node '{node}' does not appear to exist in configuration")
    words = ("--include=none,resources", *_inactive(job), *((f"--node={node}",) if node else ()))
    texts = [_monitor(job, *words, f"--resource={name}") for name in names] or [_monitor(job, *words)]
    lines = [line for text in texts for line in text.splitlines()[1:] if line and not line.startswith("  * No ")]
    if not names:
        # A device in a group is listed by both commands.
        lines = [one for one in lines if (_DEVICE in one if is_fencing else not _is_single_device(one))]
    return lines or ["No active resources" if node or not _inactive(job) else if_none]


def _is_single_device(line: str) -> bool:
    return line.startswith("  * ") and _DEVICE in line


def nodes(job: Job) -> Shown:
    """`status nodes [corosync|both|config]`."""
    which = job.words[0] if job.words else ""
    if which not in ("", "corosync", "both", "config"):
        raise PcsUsage
    situation = observed(job.view())
    members = sorted((one for one in situation.nodes if one.is_full), key=lambda one: one.id)
    if which == "config":
        names = "".join(f" {one.id}" for one in members)
        return Shown(f"Corosync Nodes:\n{names}\nPacemaker Nodes:\n{names}")
    lines = []
    if which:
        online = {one.id: ("Online" if one.is_online else "Offline",) for one in members}
        lines += _by_state("Corosync Nodes:", ("Online", "Offline"), online)
    if which != "corosync":
        busy = {at for item in situation.primitives() for at in item.active}
        remote = [one for one in situation.nodes if not one.is_full]
        for title, found in (("Pacemaker Nodes:", members), ("Pacemaker Remote Nodes:", remote)):
            lines += _by_state(title, _STATES, {one.id: _states(one, is_busy=one.index in busy) for one in found})
    return Shown("\n".join(lines))


def _states(node: Node, *, is_busy: bool) -> tuple[str, ...]:
    online, standby, leaving, maintenance, offline = _STATES
    if not node.is_online:
        return (offline,)
    found = {leaving if is_busy else standby: node.is_standby, maintenance: node.is_maintenance}
    return tuple(state for state, is_so in found.items() if is_so) or (online,)


def _by_state(title: str, states: tuple[str, ...], found: Mapping[NodeId, tuple[str, ...]]) -> list[str]:
    return [title, *(" ".join((f" {state}:", *(name for name in found if state in found[name]))) for state in states)]


def nothing(_job: Job) -> Shown:
    """`resource relocate clear`: a relocation leaves no constraint behind here."""
    return Shown("")


def wait(job: Job) -> Asking:
    """`status wait [TIME]`: until the cluster has nothing to do."""
    limit_ms = parse_duration(job.words[0]) if job.words else 0
    if limit_ms is None:
        raise PcsRefused(f"'{job.words[0]}' is not a valid number of seconds to wait")
    if not job.software:
        raise PcsRefused("there is nothing to wait for: no cluster carries out a file or a shadow")

    def waited(session: Session) -> Shown:
        from hashell.planning.waiting.wait import settle_all

        try:
            settle_all(session, timeout_ms=limit_ms or WAIT_MS)
        except TimedOut as late:
            raise PcsRefused(f"waiting timeout\n{late}") from None
        return Shown("")

    return Asking(waited)
