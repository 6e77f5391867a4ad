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
from hashelld.model.resource import Agent, Primitive, pairs_of
from hashelld.model.wording import listed
from hashelld.wire.features import ADDRESS_AND_PROCESS, TRACKING_AGENTS, UNIT_TIMEOUTS, URL_AGENT
from hashelld.wire.lacking import lacking


_CHECK: Final = "ocf:hashell:Check"
_URL: Final = "ocf:hashell:Url"
_FEATURES: Final = {
    str(ADDRESS): ADDRESS_AND_PROCESS,
    "ocf:hashell:Process": ADDRESS_AND_PROCESS,
    "ocf:hashell:Track": TRACKING_AGENTS,
    "ocf:hashell:Vrrp": TRACKING_AGENTS,
    _CHECK: TRACKING_AGENTS,
    _URL: URL_AGENT,
}
_OTHER_WAYS: Final = {str(ADDRESS): f", or use {IPADDR2}", _URL: ", or leave out url= if this is a recipe"}
_USERS: Final = ("user", "default_user")
_NEW_PARAMETERS: Final = (*_USERS, "timeout", "init_fail")


def diagnostics(session: Session, cib: Cib) -> list[Diagnostic]:
    """An objection for each such resource, while a node runs an older hashelld."""
    flaws = list(_flaws(cib))
    if not flaws:
        return []
    try:
        status = session.status()
    except Unreachable:  # A draft can be checked while the cluster is away.
        return []
    found = []
    for name, agent, flaw in flaws:
        if older := lacking(status, _FEATURES[agent]):
            daemon = "the older hashelld" if agent == _URL else "hashelld 0.1"
            text = f"{name}: {daemon} on {listed(older)} {flaw}"
            hint = f"upgrade hashell there first{_OTHER_WAYS.get(agent, '')}"
            found.append(Diagnostic(Severity.OBJECTION, "older-agent", text, hint=hint, object=name))
    return found


def address_agent(session: Session) -> Agent:
    """The best agent for a new floating address. A CIB file does not say which software will run it."""
    is_own = session.client.software == HASHELLD and not lacking(session.status(), ADDRESS_AND_PROCESS)
    return ADDRESS if is_own else IPADDR2


def has_unit_timeouts(session: Session) -> bool:
    """Can a new unit do without timeouts? Pacemaker, and hashelld up to 0.2.0, would give it only 20 s."""
    return session.client.software == HASHELLD and not lacking(session.status(), UNIT_TIMEOUTS)


def _flaws(cib: Cib) -> Iterator[tuple[str, str, str]]:
    for one in (one for one in cib.resources if isinstance(one, Primitive)):
        agent, given = str(effective_agent(cib, one)), {pair.name for pair in pairs_of(one.params)}
        if agent in _FEATURES and agent != _CHECK:
            yield one.id, agent, f"does not have {agent}"
        elif agent == _CHECK and (ignored := [name for name in _NEW_PARAMETERS if name in given]):
            as_root = ", and runs the command as root" if any(name in _USERS for name in ignored) else ""
            yield one.id, agent, f"ignores {listed(ignored)}{as_root}"
