"""Takes the journals from all nodes at once. A node that does not answer costs only its own journal."""

from __future__ import annotations

import os
from collections.abc import Callable
from contextlib import suppress
from functools import partial
from ipaddress import ip_address
from typing import Final

import msgspec

from hashell.cluster import config_files
from hashell.cluster.config_files import Member
from hashell.cluster.instances import HOST_SURVEY, cluster_of, host_of
from hashell.cluster.machines import machines_of
from hashell.cluster.report.journal import FIELDS, Journal, journal_of
from hashell.cluster.service import PLAIN
from hashell.cluster.ssh.at_once import watch_each
from hashell.cluster.ssh.runner import NOTHING, Runner
from hashell.cluster.ssh.script import Script
from hashell.errors import Refused
from hashell.session.session import Session
from hashelld.wire.client import StatusIs


BOOTS: Final = 4
"""The present one and those before it: a node whose SBD disk is gone may be reset again and again."""
LOGIN_S: Final = 15.0
"""For each name and address of a node."""
JOURNAL_S: Final = 40
_JOURNAL: Final = Script.beside(__file__, "journal.sh").given(boots=BOOTS, fields=",".join(FIELDS), limit_s=JOURNAL_S)


class Sources(msgspec.Struct, frozen=True, kw_only=True):
    """The nodes whose journals belong into a report."""

    runner: Runner
    toml: str = ""
    cluster: str = ""
    members: tuple[Member, ...] = ()
    why_none: str = ""


def sources_of(session: Session, status: StatusIs | None) -> Sources:
    """The nodes that the daemon knows, and those of hashelld.toml. `status` is None if the daemon does not answer."""
    machines = machines_of(session)
    toml, members = machines.toml(), dict[str, Member]()
    own, cluster = (str(status.node), status.cluster) if status else ("", "")
    with suppress(Refused):
        members = {one.name.casefold(): one for one in config_files.members_in(toml)}
        own, cluster = own or config_files.own_name_in(toml), cluster or cluster_of(toml)
    if status:
        for view in status.nodes:
            members.setdefault(view.node.casefold(), Member(view.node, ()))
    own = own or os.uname().nodename
    named = members.get(own.casefold()) or members.get(own.casefold().partition(".")[0])
    runner = machines.runner(named.name if named else own)
    if session.client.software == "Pacemaker":
        return Sources(runner=runner, why_none="for those of a cluster that runs Pacemaker, use its crm_report")
    if runner.unread_there:
        return Sources(runner=runner, why_none=runner.unread_there)
    return Sources(runner=runner, toml=toml, cluster=cluster, members=tuple(members.values()))


def collect(sources: Sources, lines: int, waiting_for: Callable[[list[str]], None]) -> tuple[Journal, ...]:
    """The journal of each node, with at most so many lines of each boot and program."""
    jobs = [(member.name, partial(_journal, sources, member, lines)) for member in sources.members]
    return tuple(watch_each(jobs, waiting_for))


def _journal(sources: Sources, member: Member, lines: int) -> Journal:
    runner, node = sources.runner, member.name
    addresses = [address for address in member.addresses if not _is_loopback(address)]
    if node != runner.own and member.addresses and not addresses:
        return _unreached(node, "its address is on loopback, so ssh is not tried")
    way, login = runner.read_first((node, *addresses), HOST_SURVEY if member.is_arbiter else NOTHING, limit_s=LOGIN_S)
    if not login.has_run:
        return _unreached(node, login.error)
    # The host of an arbiter may serve other clusters, whose lines do not belong into this report.
    service = host_of(login).service_of(sources.toml) if member.is_arbiter else PLAIN
    if service is None:
        why = login.no_root or "it has no daemon of this cluster"
        return Journal(node=node, problems=(f"The journal of {node} was not read: {why}",))
    script = _JOURNAL.given(service=service.name, lines=lines)
    return journal_of(node, runner.read(way, script, limit_s=JOURNAL_S + LOGIN_S))


def _unreached(node: str, why: str) -> Journal:
    return Journal(node=node, problems=(f"{node} was not reached, so its journal is missing: {why}",))


def _is_loopback(address: str) -> bool:
    try:
        return ip_address(address).is_loopback
    except ValueError:
        return address == "localhost"
