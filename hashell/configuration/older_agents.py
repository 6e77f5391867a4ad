"""Finds resources that the agents of an older hashelld lack, or would run in another way than they are configured."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

from hashell.errors import Unreachable
from hashell.session import Session
from hashelld.cib.document import Cib
from hashelld.cib.lang.diagnostic import Diagnostic, Severity
from hashelld.cib.resources import effective_agent
from hashelld.model.resource import Primitive, pairs_of
from hashelld.model.wording import listed


_NEW_AGENTS: Final = frozenset({"ocf:hashell:Track", "ocf:hashell:Vrrp"})
_CHECK: Final = "ocf:hashell:Check"
_USERS: Final = ("user", "default_user")
_NEW_PARAMETERS: Final = (*_USERS, "timeout", "init_fail")


def findings(session: Session, cib: Cib) -> list[Diagnostic]:
    """An objection for each such resource, while this node or one that it hears runs an older hashelld."""
    flaws = dict(_flaws(cib))
    if not flaws:
        return []
    try:
        status = session.status()
    except Unreachable:  # A draft can be checked while the cluster is away.
        return []
    older = (status.node,) if status.older_agents is None else status.older_agents
    return [
        Diagnostic(
            Severity.OBJECTION,
            "older-agent",
            f"{name}: the older hashelld on {listed(older)} {flaw}",
            hint="upgrade hashell there first",
            object=name,
        )
        for name, flaw in (flaws.items() if older else ())
    ]


def _flaws(cib: Cib) -> Iterator[tuple[str, str]]:
    for one in (one for one in cib.resources if isinstance(one, Primitive)):
        agent, given = str(effective_agent(cib, one)), {pair.name for pair in pairs_of(one.params)}
        if agent in _NEW_AGENTS:
            yield one.id, f"does not have {agent}"
        elif agent == _CHECK and (ignored := [name for name in _NEW_PARAMETERS if name in given]):
            as_root = ", and runs the command as root" if any(name in _USERS for name in ignored) else ""
            yield one.id, f"ignores {listed(ignored)}{as_root}"
