"""Finds resources that the agents of an older hashelld lack, or would run in another way than they are configured."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

from hashell.errors import Unreachable
from hashell.session.session import Session
from hashell.settings import HASHELLD
from hashelld.cib.document import Cib
from hashelld.cib.lang.diagnostic import Diagnostic, Severity
from hashelld.cib.resources import effective_agent
from hashelld.model.floating import ADDRESS, IPADDR2
from hashelld.model.ids import NodeId
from hashelld.model.resource import Agent, Primitive, pairs_of
from hashelld.model.wording import listed
from hashelld.wire.client import StatusIs


_NEWEST_AGENTS: Final = frozenset({str(ADDRESS), "ocf:hashell:Process"})
_NEW_AGENTS: Final = _NEWEST_AGENTS | {"ocf:hashell:Track", "ocf:hashell:Vrrp"}
_CHECK: Final = "ocf:hashell:Check"
_USERS: Final = ("user", "default_user")
_NEW_PARAMETERS: Final = (*_USERS, "timeout", "init_fail")


def diagnostics(session: Session, cib: Cib) -> list[Diagnostic]:
    """An objection for each such resource, while this node or one that it hears runs an older hashelld."""
    flaws = list(_flaws(cib))
    if not flaws:
        return []
    try:
        status = session.status()
    except Unreachable:  # A draft can be checked while the cluster is away.
        return []
    return [
        Diagnostic(
            Severity.OBJECTION,
            "older-agent",
            f"{name}: hashelld 0.1 on {listed(older)} {flaw}",
            hint=f"upgrade hashell there first{f', or use {IPADDR2}' if agent == str(ADDRESS) else ''}",
            object=name,
        )
        for name, agent, flaw in flaws
        if (older := _older(status, agent))
    ]


def address_agent(session: Session) -> Agent:
    """The best agent for a new floating address. A CIB file does not say which software will run it."""
    is_own = session.client.software == HASHELLD and not _older(session.status(), str(ADDRESS))
    return ADDRESS if is_own else IPADDR2


def has_unit_timeouts(session: Session) -> bool:
    """Can a new unit do without timeouts? Pacemaker, and hashelld up to 0.2.0, would give it only 20 s."""
    if session.client.software != HASHELLD:
        return False
    status = session.status()
    checks = [status.checks.get(one.node) for one in status.nodes]
    return bool(checks) and all(check is not None and check.has_unit_timeouts for check in checks)


def _older(status: StatusIs, agent: str) -> tuple[NodeId, ...]:
    """The nodes that lack this agent, or its present form. A daemon that does not tell is one of them."""
    told = status.without_address if agent in _NEWEST_AGENTS else status.older_agents
    return (status.node,) if told is None else told


def _flaws(cib: Cib) -> Iterator[tuple[str, str, str]]:
    for one in (one for one in cib.resources if isinstance(one, Primitive)):
        agent, given = str(effective_agent(cib, one)), {pair.name for pair in pairs_of(one.params)}
        if agent in _NEW_AGENTS:
            yield one.id, agent, f"does not have {agent}"
        elif agent == _CHECK and (ignored := [name for name in _NEW_PARAMETERS if name in given]):
            as_root = ", and runs the command as root" if any(name in _USERS for name in ignored) else ""
            yield one.id, agent, f"ignores {listed(ignored)}{as_root}"
