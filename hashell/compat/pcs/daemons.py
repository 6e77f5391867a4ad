"""`pcs cluster start`, `stop`, `enable` and `disable`. They also work while no daemon answers."""

from __future__ import annotations

from functools import partial

from hashell.compat.pcs.job import Asking, Changed, Job, Own, Reply, Shown, own
from hashell.compat.pcs.refusal import PcsUsage
from hashell.errors import TimedOut
from hashell.session.retry import Clock, NotYet, wait_until
from hashell.session.session import Session
from hashelld.model.duration import format_duration
from hashelld.model.wording import listed
from hashelld.wire.client import StatusIs


def _command(job: Job, verb: str, *more: str) -> Own:
    if job.has("--all") and job.words:
        raise PcsUsage("Cannot specify both --all and a list of nodes.")
    return own("cluster", verb, *job.words, "--all" if job.has("--all") else "", *more)


def _meant(job: Job, status: StatusIs) -> set[str]:
    return {one.node for one in status.nodes} if job.has("--all") else set(job.words or (status.node,))


def _absent(job: Job, status: StatusIs) -> list[str]:
    return sorted(_meant(job, status) - {status.node, *(one.node for one in status.nodes if one.online)})


def start(job: Job) -> Reply:
    """`cluster start [NODE… | --all] [--wait]`: nodes that are online are left alone."""
    command, status = _command(job, "start"), job.status()
    if job.is_live and status is not None and not _absent(job, status):
        return Changed(job.cib)
    if job.is_live and job.has("--wait"):
        return Own(command.commands, then=lambda later: Asking(partial(_await_start, later)))
    return command


def _await_start(job: Job, session: Session) -> Shown:
    def look() -> Shown | NotYet:
        session.forget()
        status = job.status()
        if status is None:
            return NotYet("no daemon answers here")
        absent = _absent(job, status)
        return NotYet(f"not online: {listed(absent)}") if absent else Shown("Started")

    limit_ms = session.options.wait_ms
    found = wait_until(look, limit_ms / 1000, Clock())
    if isinstance(found, NotYet):
        raise TimedOut(f"The cluster has not started after {format_duration(limit_ms)}: {found.reason}.")
    return found


def stop(job: Job) -> Reply:
    """`cluster stop [NODE… | --all] [--force]`: pcs only objects if nodes that stay would lose the quorum."""
    status = job.status()
    is_safe = job.has("--all") or (
        status is not None
        and (status.quorum.two_node or {one.node for one in status.nodes if one.online} <= _meant(job, status))
    )
    return _command(job, "stop", "--yes" if job.is_forced or is_safe else "")


def enable(job: Job) -> Reply:
    """`cluster enable [NODE… | --all]`."""
    return _command(job, "enable")


def disable(job: Job) -> Reply:
    """`cluster disable [NODE… | --all]`."""
    return _command(job, "disable")
