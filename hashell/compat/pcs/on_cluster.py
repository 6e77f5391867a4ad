"""Lines of pcs that hashell's own commands carry out."""

from __future__ import annotations

from collections.abc import Callable

from hashell.compat.pcs.job import Job, Own, Reply, Shown, own
from hashell.compat.pcs.refusal import PcsRefused, PcsUsage


def _at_most(job: Job, count: int, least: int = 0) -> tuple[str, ...]:
    """The words, if there are not too many or too few; empty ones fill up."""
    if not least <= len(job.words) <= count:
        raise PcsUsage
    return (*job.words, *("" for _ in range(count - len(job.words))))


def _resource_and_node(job: Job) -> tuple[str, str]:
    """`[RESOURCE] [node=NODE]`."""
    names = [word for word in job.words if "=" not in word]
    node = next((word.partition("=")[2] for word in job.words if word.startswith("node=")), "")
    if len(names) > 1:
        raise PcsUsage
    return (names[0] if names else ""), node


def restart(job: Job) -> Reply:
    """`resource restart ID [NODE]`."""
    return own("resource", "restart", *_at_most(job, 2, 1))


def cleanup(job: Job) -> Reply:
    """`resource cleanup [ID] [node=NODE]`."""
    resource, node = _resource_and_node(job)
    if node and not resource:
        raise PcsRefused(f"name the resource, too: {job.words[0]} alone is not supported")
    return own("resource", "cleanup", resource, node)


def refresh(job: Job) -> Reply:
    """`resource refresh [ID] [node=NODE]`."""
    return own("resource", "refresh", *_resource_and_node(job))


def describe(job: Job) -> Reply:
    """`resource describe AGENT`."""
    return own("ra", "info", *_at_most(job, 1, 1))


def describe_device(job: Job) -> Reply:
    """`stonith describe AGENT`."""
    return own("ra", "info", f"stonith:{_at_most(job, 1, 1)[0]}")


def standards(_job: Job) -> Reply:
    """`resource standards`."""
    return Shown("lsb\nocf\nservice\nstonith\nsystemd")


def providers(job: Job) -> Reply:
    """`resource providers`."""
    found = {name.split(":")[1] for name, _ in job.agents.offered() if name.startswith("ocf:")}
    return Shown("\n".join(sorted(found)))


def _debug(operation: str) -> Callable[[Job], Reply]:
    def run(job: Job) -> Reply:
        return own("maintenance", "action", *_at_most(job, 1, 1), operation)

    return run


debug_start, debug_stop, debug_monitor = _debug("start"), _debug("stop"), _debug("monitor")
debug_promote, debug_demote = _debug("promote"), _debug("demote")


def relations(job: Job) -> Reply:
    """`resource relations ID`."""
    return own("resource", "constraints", *_at_most(job, 1, 1))


def fence(job: Job) -> Reply:
    """`stonith fence NODE [--off]`: pcs does not ask, and waits for the result."""
    return own("node", "fence", *_at_most(job, 1, 1), "--off" if job.has("--off") else "--reboot", "--yes", "--wait")


def confirm(job: Job) -> Reply:
    """`stonith confirm NODE [--force]`."""
    return own("node", "fence", *_at_most(job, 1, 1), "--confirm", "--yes" if job.is_forced else "")


def fence_history(job: Job) -> Reply:
    """`stonith history [show] [NODE]`."""
    return own("node", "fence-history", *_at_most(job, 1))


def _daemons(verb: str) -> Callable[[Job], Reply]:
    def run(job: Job) -> Reply:
        return own("cluster", verb, *job.words, "--all" if job.has("--all") else "")

    return run


start, stop, enable, disable = _daemons("start"), _daemons("stop"), _daemons("enable"), _daemons("disable")


def quorum_update(job: Job) -> Reply:
    """`quorum update NAME=VALUE…`."""
    if not job.words:
        raise PcsUsage
    values = [word.partition("=") for word in job.words]
    words = {"1": "on", "0": "off"}
    return Own(tuple(("cluster", "quorum", "set", name, words.get(value, value)) for name, _, value in values))


def unblock(job: Job) -> Reply:
    """`quorum unblock [--force]`."""
    return own("cluster", "quorum", "force-start", "--yes" if job.is_forced else "")


def verify(_job: Job) -> Reply:
    """`cluster verify`."""
    return own("configure", "verify")


def report(job: Job) -> Reply:
    """`cluster report [FILE]`."""
    return own("report", *_at_most(job, 1))


def edit(_job: Job) -> Reply:
    """`cluster edit`."""
    return own("configure", "edit")


def cib_upgrade(_job: Job) -> Reply:
    """`cluster cib-upgrade`."""
    return own("configure", "upgrade")


def node_remove(job: Job) -> Reply:
    """`cluster node remove NODE`."""
    return own("cluster", "remove", *_at_most(job, 1, 1), "--yes")
