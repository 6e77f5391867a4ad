"""Before a change adds a floating address, this machine asks its network whether another machine has it."""

from __future__ import annotations

from collections.abc import Collection
from typing import NamedTuple

from hashell.errors import HashellError
from hashell.session.draft import edited
from hashell.session.intent import Intent
from hashell.session.session import Session
from hashelld.cib.document import Cib
from hashelld.cib.edit import Put
from hashelld.cib.resources import clone_of, effective_agent, parameters_of
from hashelld.model.addresses.floating import Identity, address_parameter
from hashelld.model.ids import without_number
from hashelld.model.resource import Agent, Primitive
from hashelld.model.unplannable import Unplannable
from hashelld.model.wording import listed


_Written = dict[str, tuple[Agent, dict[str, str]]]
"""The agent and the parameters of each resource that is a floating address."""


class Taken(NamedTuple):
    """A new address that another machine has."""

    text: str
    is_harmful: bool
    """The cluster would start it, and that machine is certainly none of the online nodes."""


def taken_addresses(session: Session, intent: Intent, asked_for: set[str]) -> list[Taken]:
    """An address that a node has is not among them: the cluster finds it there, and takes it over.

    A network that cannot be asked hinders no change. After the start, the daemon asks again. Resources in `asked_for`
    are left out, and the others are added to it.
    """
    if not session.client.has_cluster or not any(isinstance(one, Put) for one in intent.edits):
        return []
    try:
        before = session.applied().cib
        written_before, written = _written(before), _written(edited(before, intent.edits))
        if written == written_before:
            return []
        wanted = _addresses(written)
        known = {one.ip for one in _addresses(written_before).values()}
        new = {name: one for name, one in wanted.items() if one.ip not in known and name not in asked_for}
        asked_for.update(new)
        return _taken(session, intent, new, wanted.values()) if new else []
    except (HashellError, OSError):
        return []


def _taken(session: Session, intent: Intent, new: dict[str, Identity], floating: Collection[Identity]) -> list[Taken]:
    status = session.status()
    own = status.checks.get(status.node)
    if own is None or not own.hardware:  # Then the nodes could not be told from other machines.
        return []
    from hashelld.io.addresses.duplicates import holders

    found = holders(set(new.values()), floating=floating)
    of_nodes = {hardware for check in status.checks.values() for hardware in check.hardware}
    others = {name: [one for one in found.get(identity, ()) if one not in of_nodes] for name, identity in new.items()}
    if not any(others.values()):
        return []
    told = {node for node, check in status.checks.items() if check.hardware}
    untold = [one for one in status.nodes if one.node not in told]
    doubt = f" (it may be {listed([one.node for one in untold], 'or')})" if untold else ""
    started = () if any(one.online for one in untold) else _started(session, intent, new)
    return [
        Taken(f"another machine has {new[name].ip}, the address of {name}: {listed(hardware)}{doubt}", name in started)
        for name, hardware in others.items()
        if hardware
    ]


def _started(session: Session, intent: Intent, new: Collection[str]) -> Collection[str]:
    from hashell.planning.forecast.consequences import forecast

    try:
        found = forecast(session.applied_view(), intent, planner=session.planner, status=session.status())
    except Unplannable:
        return new
    return {without_number(name) for name, _, _ in found.placement}


def _written(cib: Cib) -> _Written:
    """The nodes of a clone share its address, so clones are left out."""
    found = {}
    for one in cib.resources:
        agent = effective_agent(cib, one)
        if isinstance(one, Primitive) and agent and address_parameter(agent) and clone_of(cib, one.id) is None:
            found[str(one.id)] = agent, parameters_of(cib, one)
    return found


def _addresses(written: _Written) -> dict[str, Identity]:
    from hashelld.agents.needs import floating_address

    found = {name: floating_address(agent, parameters) for name, (agent, parameters) in written.items()}
    return {name: one for name, one in found.items() if one is not None}
