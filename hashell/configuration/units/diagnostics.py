"""The diagnostics of units when a configuration is changed or verified. They go by the units of this machine."""

from __future__ import annotations

from collections.abc import Collection
from typing import Final

from hashell.client.agents import InstalledAgents
from hashell.client.demo_folder import demo_of
from hashell.client.units import UnitFacts
from hashell.configuration.units.flaws import FlawKind, UnitFlaw, flaws_of
from hashell.configuration.units.resources import UnitResources
from hashell.session.session import Session
from hashelld.cib.diagnostic import Diagnostic, Severity
from hashelld.cib.document import Cib


LOOK_S: Final = 5.0
_NO_ANSWER: Final = Diagnostic(
    Severity.WARNING,
    "unit-unchecked",
    "systemd has not answered in time, so the units were not checked",
    hint="check them later with: cluster readiness --deep",
)


def of_change(session: Session, before: Cib, after: Cib) -> list[Diagnostic]:
    """The flaws that a change brings in: with a new unit, or because it takes a remedy away.

    Resources are often added one by one and then grouped, so it does not count yet that they may run apart.
    A harmful flaw is an objection, but only for a new unit.
    """
    old, new = UnitResources(before), UnitResources(after)
    formers = {old.unit_of(name): name for name in old.agents}
    has_lost_owner = not old.owners.keys() <= new.owners.keys()
    concerned = {}
    for name in new.agents:
        former = formers.get(new.unit_of(name))
        if former is None or has_lost_owner or not _excuses(old, former) <= _excuses(new, name):
            concerned[name] = former
    facts = _read(session, new, concerned)
    if facts is None:
        return [_NO_ANSWER]
    found = []
    for name, former in concerned.items():
        known = {one.text for one in flaws_of(former, old, facts)} if former else set()
        flaws = (one for one in flaws_of(name, new, facts) if one.kind is not FlawKind.APART)
        found += [_diagnostic(name, one, is_new=former is None) for one in flaws if one.text not in known]
    return found


def of_all(session: Session, cib: Cib) -> list[Diagnostic]:
    """The flaws of all units."""
    resources = UnitResources(cib)
    facts = _read(session, resources, resources.agents)
    if facts is None:
        return [_NO_ANSWER]
    return [_diagnostic(name, one) for name in resources.agents for one in flaws_of(name, resources, facts)]


def _excuses(resources: UnitResources, name: str) -> set[str]:
    facts = {
        "everywhere": resources.is_everywhere(name),
        "watched": name in resources.watched,
        "accepted": resources.is_accepted(name),
    }
    return {excuse for excuse, holds in facts.items() if holds}


def _read(session: Session, resources: UnitResources, names: Collection[str]) -> tuple[UnitFacts, ...] | None:
    """Only the agents of this machine have a systemd to ask, and a demo just pretends to run units."""
    agents = session.agents
    if not isinstance(agents, InstalledAgents) or demo_of(session.client.socket):
        return ()
    return agents.unit_facts(map(resources.unit_of, names), LOOK_S)


def _diagnostic(resource: str, flaw: UnitFlaw, *, is_new: bool = False) -> Diagnostic:
    severity = Severity.OBJECTION if is_new and flaw.is_harmful else Severity.WARNING
    return Diagnostic(severity, flaw.kind.value, f"{resource}: {flaw.text}", hint=flaw.advice, object=resource)
