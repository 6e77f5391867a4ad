"""Lines of pcs that hashell's own commands carry out."""

from __future__ import annotations

from collections.abc import Callable

from hashell.compat.members import removal_words
from hashell.compat.pcs.job import Job, Own, Reply, Shown, own
from hashell.compat.pcs.line import pairs
from hashell.compat.pcs.refusal import PcsUsage


def _at_most(job: Job, count: int, least: int = 0) -> tuple[str, ...]:
    """The words, if there are not too many or too few; empty ones fill up."""
    if not least <= len(job.words) <= count:
        raise PcsUsage
    return (*job.words, *("" for _ in range(count - len(job.words))))


def restart(job: Job) -> Reply:
    """`resource restart ID [NODE]`."""
    return own("resource", "restart", *_at_most(job, 2, 1))


def relocate(job: Job) -> Reply:
    """`resource relocate run [ID…]`: to the nodes that they prefer, whatever their stickiness."""
    return own("failback", *job.words, "--yes")


def relocation(job: Job) -> Reply:
    """`resource relocate show` and `dry-run [ID…]`."""
    return own("failback", *job.words, "--dry-run")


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
    found = {name.split(":")[1] for name in job.agents.offered() if name.startswith("ocf:")}
    return Shown("\n".join(sorted(found)))


def _debug(operation: str) -> Callable[[Job], Reply]:
    def run(job: Job) -> Reply:
        force = "--force" if operation != "monitor" and job.is_forced else ""
        return own("maintenance", "action", *_at_most(job, 1, 1), operation, force)

    return run


debug_start, debug_stop, debug_monitor = _debug("start"), _debug("stop"), _debug("monitor")
debug_promote, debug_demote = _debug("promote"), _debug("demote")


def relations(job: Job) -> Reply:
    """`resource relations ID`."""
    return own("resource", "constraints", *_at_most(job, 1, 1))


def fence(job: Job) -> Reply:
    """`stonith fence NODE [--off]`: pcs does not ask, and waits for the result."""
    return own("node", "fence", *_at_most(job, 1, 1), "--off" if job.has("--off") else "--reboot", "--yes", "--wait")


def sbd(_job: Job) -> Reply:
    """`stonith sbd status` and `config`, in hashell's words."""
    return own("cluster", "sbd")


def _agreement(job: Job) -> str:
    """--force answers the question. pcs 0.12 has --yes for it, which the shell has taken as its own already."""
    return "--yes" if job.is_forced else ""


def confirm(job: Job) -> Reply:
    """`stonith confirm NODE [--force]`."""
    return own("node", "fence", *_at_most(job, 1, 1), "--confirm", _agreement(job))


def fence_history(job: Job) -> Reply:
    """`stonith history [show] [NODE]`."""
    return own("node", "fence-history", *_at_most(job, 1))


def quorum_update(job: Job) -> Reply:
    """`quorum update NAME=VALUE…`."""
    if not job.words:
        raise PcsUsage
    values, words = pairs(job.words), {"1": "on", "0": "off"}
    return Own(tuple(("cluster", "quorum", "set", name, words.get(value, value)) for name, value in values.items()))


def device_remove(job: Job) -> Reply:
    """`quorum device remove`."""
    _at_most(job, 0)
    return own(*removal_words(job.status()))


def device_status(job: Job) -> Reply:
    """`quorum device status`."""
    _at_most(job, 0)
    return own("cluster", "quorum")


def unblock(job: Job) -> Reply:
    """`quorum unblock [--force]`."""
    return own("cluster", "quorum", "force-start", _agreement(job))


def verify(_job: Job) -> Reply:
    """`cluster verify`."""
    return own("configure", "verify")


def report(job: Job) -> Reply:
    """`cluster report [FILE]`."""
    return own("report", *_at_most(job, 1), "--force" if job.has("--overwrite") or job.is_forced else "")


def edit(_job: Job) -> Reply:
    """`cluster edit`."""
    return own("configure", "edit")


def cib_upgrade(_job: Job) -> Reply:
    """`cluster cib-upgrade`."""
    return own("configure", "upgrade")


def node_remove(job: Job) -> Reply:
    """`cluster node remove NODE`."""
    return own("cluster", "remove", *_at_most(job, 1, 1), "--yes")


def node_clear(job: Job) -> Reply:
    """`cluster node clear NODE`, which does not stop a node that is online."""
    return own("node", "delete", *_at_most(job, 1, 1), "--yes")
