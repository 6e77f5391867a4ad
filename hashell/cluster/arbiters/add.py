"""`cluster add --arbiter` where the whole job is not possible: as for any node, this machine's file is changed."""

from __future__ import annotations

from contextlib import suppress

from msgspec.structs import replace

from hashell.cluster import config_files
from hashell.cluster.arbiters import by_hand
from hashell.cluster.arbiters.change import refuse_unpermitted
from hashell.cluster.arbiters.request import ArbiterRequest, called, removal
from hashell.cluster.arbiters.votes import electorate_of
from hashell.cluster.config_files import Member
from hashell.cluster.daemon_config import config_of
from hashell.cluster.machines import machines_of
from hashell.cluster.overwriting import edit_config
from hashell.errors import Refused, Unreachable
from hashell.files import read_file
from hashell.outcomes import Message
from hashell.session.session import Session
from hashelld.model.text import TOML


def add_to_file(session: Session, request: ArbiterRequest, folder: str | None, why: str = "") -> Message:
    """Name the arbiter in this machine's hashelld.toml, and print the other steps. `why` says why that is all."""
    machines = machines_of(session)
    path = machines.config_to_change(folder)
    before = read_file(str(path), TOML)
    named = config_files.arbiter_in(before)
    member = Member(request.name, request.addresses, is_arbiter=True, port=request.port)
    if named is not None and (named.name, named.addresses) == (member.name, member.addresses) and request.port is None:
        member = named
    if not _is_free(session, request, is_own=before == machines.toml()) and (
        named not in (None, member) or config_files.disk_in(before)
    ):
        old = f"the arbiter {named.name}" if named else "a quorum disk"
        raise Refused(f"{path} names {old}, which may have a vote. Remove that first: see hashell-quorum(7).")
    after = config_files.with_third_vote(before, member)
    config_of(after, next(iter(config_files.names_in(after))), str(path))
    edit_config(session, path, after)  # A dry run writes no file, but tells if it could not.
    is_dry = session.options.dry_run
    steps = by_hand.to_add(replace(request, port=member.port), "", is_written_here=True)
    text = f"{path} names {request.name} as the arbiter{' after this' if is_dry else ' now'}. It has no vote yet. Then:"
    data = {"config": str(path), "node": request.name, "changed": not is_dry and after != before, "votes": False}
    warnings = (f"Only this file was changed: {why}.",) if why else ()
    return Message(text=f"{text}\n\n{steps}", data=data, warnings=warnings)


def _is_free(session: Session, request: ArbiterRequest, *, is_own: bool) -> bool:
    """Is the cluster of the file known to have no third vote? `Refused` if it has another one."""
    with suppress(Unreachable):
        if is_own and session.client.has_cluster:
            refuse_unpermitted(session)
            now = electorate_of(session)
            if now.network_arbiter != request.name and (first := removal(now)) is not None:
                off = f"cluster quorum set {'disk' if first.arbiter is None else 'arbiter'} off"
                raise Refused(f"The cluster has {called(now)}. Nothing was changed. First: {off}")
            return removal(now) is None
    return False
