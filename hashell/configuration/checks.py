"""Checks before a commit: the configuration itself, and its parameters against the metadata of the agents."""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Callable, Iterable, Sequence
from itertools import chain, groupby
from operator import itemgetter

import msgspec

from hashell.client.demo_agents import stand_ins
from hashell.client.demo_folder import demo_of
from hashell.configuration import fence_action, own_options
from hashell.configuration.secret_references import diagnostics
from hashell.editing.checks.ignored import beyond_hashelld
from hashell.errors import NEXT_ERROR, Refused, Unreachable
from hashell.language.lower import Resolver, default_agent, locate
from hashell.language.tree import Statement
from hashell.problems import problems_of
from hashell.session.session import Session
from hashell.settings import HASHELLD, PACEMAKER
from hashelld.cib.diagnostic import Diagnostic, Severity, all_rendered, errors, render
from hashelld.cib.document import OP_DEFAULTS, Cib, Properties
from hashelld.cib.edit import Edit, EditRefused
from hashelld.cib.properties import properties
from hashelld.cib.resources import effective_agent, is_device
from hashelld.cib.risks import risks
from hashelld.cib.unsupported import UNSUPPORTED, unsupported_diagnostics
from hashelld.cib.verify.admission import inadmissible
from hashelld.cib.verify.configuration import verify
from hashelld.cib.verify.contradictions import with_old_contradictions
from hashelld.cib.verify.orders import closing_old_loops
from hashelld.io.plans.effort import bounded
from hashelld.model.agents.abilities import abilities_of
from hashelld.model.agents.units import may_be_unit
from hashelld.model.resource import Agent, Clone, Primitive, Template
from hashelld.model.secrecy.texts import REFERENCE
from hashelld.model.secrecy.values import texts_in
from hashelld.model.unplannable import Unplannable
from hashelld.takeover.coverage import Coverage, coverage_warnings
from hashelld.takeover.devices import configured_devices


class Origin(msgspec.Struct, frozen=True):
    """The text that a change was read from, to show the place of each error."""

    text: str
    statements: tuple[Statement, ...] = ()
    name: str = ""
    """The name of the file; empty for typed text."""
    parts: tuple[Origin, ...] = ()
    """With several files, each with its text. The lines of `statements` are then counted on from file to file."""
    lines_before: int = 0
    """Of a part: the lines of the files before it."""

    def part_at(self, line: int) -> tuple[Origin, int]:
        """The file that has a line, and the line's number there."""
        if not (self.parts and line):
            return self, line
        part = self.parts[bisect_left(self.parts, line, key=lambda one: one.lines_before) - 1]
        return part, line - part.lines_before

    def part_of(self, found: Diagnostic) -> tuple[Origin, Diagnostic]:
        """The file of a diagnostic, and the diagnostic with its line there."""
        part, line = self.part_at(found.line)
        return part, msgspec.structs.replace(found, line=line)

    def places(self) -> dict[str, tuple[str, int]]:
        """The file and line of each object that the text defines."""
        if not self.name:
            return {}
        placed = ((one, *self.part_at(one.name.line)) for one in self.statements)
        return {found.id: (part.name, line) for one, part, line in placed for found in one.objects}


TYPED = Origin("")


class Checked(msgspec.Struct):
    """The diagnostics of all checks. Errors are always refused, `objections` unless forced."""

    errors: list[Diagnostic]
    objections: list[Diagnostic]
    warnings: list[Diagnostic]

    def settle(self, *, is_forced: bool, origin: Origin = TYPED) -> tuple[str, ...]:
        """The warnings as texts. Raises `Refused` with all errors and, unless forced, objections."""
        advice = "" if self.errors else "\nNothing was changed. Use --force to do it anyway."
        self.refuse(self.errors if is_forced else [*self.errors, *self.objections], origin, advice)
        return _each_shown((*self.objections, *self.warnings), origin)

    def refuse(self, refusing: Sequence[Diagnostic], origin: Origin, advice: str = "") -> None:
        """Raise `Refused` for these diagnostics, if there are any.

        It also warns of what hashelld cannot run: to install a missing agent, for example, would not help there.
        """
        if refusing:
            beside = (f"\nwarning: {_shown([one], origin)}" for one in self.warnings if one.code == UNSUPPORTED)
            raise _refusal(refusing, origin, "".join((*beside, advice)))

    def apart(self, *, is_forced: bool) -> tuple[tuple[str, ...], tuple[str, ...]]:
        """The diagnostics as texts: those that a commit would be refused for, and the others."""
        refusing = self.errors if is_forced else [*self.errors, *self.objections]
        others = [*self.objections, *self.warnings] if is_forced else self.warnings
        return tuple(_shown([one], TYPED) for one in refusing), tuple(_shown([one], TYPED) for one in others)

    def foretold(self, origin: Origin = TYPED) -> tuple[str, ...]:
        """All as texts, for a user who keeps editing the draft; the last says whether it can be committed."""
        refusing = [*self.errors, *self.objections]
        verdict = "this draft cannot be committed" + ("" if self.errors else " without --force")
        return (
            *_each_shown((*refusing, *self.warnings), origin),
            *((verdict,) if refusing else ()),
        )


def _shown(diagnostics: Sequence[Diagnostic], origin: Origin) -> str:
    return NEXT_ERROR.join(all_rendered(locate(diagnostics, origin.statements), lambda one: _placed(one, origin)))


def _each_shown(diagnostics: Iterable[Diagnostic], origin: Origin) -> tuple[str, ...]:
    return tuple(_placed(one, origin) for one in locate(diagnostics, origin.statements))


def _placed(found: Diagnostic, origin: Origin) -> str:
    """The caller shows the severity, so it is removed here."""
    origin, found = origin.part_of(found)
    place = f"{origin.name}:{found.line}:{found.column}: " if origin.name and found.line else ""
    return place + render(found, origin.text).removeprefix(found.severity.value)


def _refusal(diagnostics: Sequence[Diagnostic], origin: Origin, after: str = "") -> Refused:
    located = locate(diagnostics, origin.statements)
    by_file = groupby(map(origin.part_of, located), key=itemgetter(0))
    problems = (problems_of([one for _, one in some], part.text, part.name) for part, some in by_file)
    return Refused(
        _shown(located, origin) + after,
        problems=chain.from_iterable(problems),
        line=origin.part_at(min((one.line for one in located if one.line), default=0))[1],
    )


def check_change(session: Session, before: Cib, after: Cib) -> Checked:
    """Check `after`: only what is new since `before` counts. Another program may have written an error before."""
    known: set[tuple[str, str]] = set()
    found = [*_verified(after), *_cluster_diagnostics(session, after)]
    for code, find_old in (("order-loop", closing_old_loops), ("contradiction", with_old_contradictions)):
        if objections := [d for d in found if d.code == code and d.is_objection]:
            excused = find_old(before, after)
            known |= {(d.code, d.message) for d in objections if d.object in excused}
    old = {o.id: o for o in before.objects}
    changed = {o.id for o in after.objects if old.get(o.id) != o}
    agents = _agent_diagnostics(session, after, _concerned(after, changed), _clones(after) & changed)
    both = (*found, *agents, *(d for d in _secret_diagnostics(session, after) if d.object in changed))
    both += (*_demo_diagnostics(session, before, after), *_unit_diagnostics(session, after, before))
    both += (*_new_risks(session, before, after), *_new_shared_machines(before, after, changed))
    if both:
        known |= {(d.code, d.message) for d in _known(session, before)}
    return Checked(
        errors=[d for d in errors(found) if (d.code, d.message) not in known],
        objections=[d for d in both if d.is_objection and (d.code, d.message) not in known],
        warnings=[d for d in both if d.is_warning and (d.code, d.message) not in known],
    )


def _risks(session: Session, before: Cib, after: Cib, *, is_tool: bool = False) -> list[Diagnostic]:
    """The risky settings. A CIB file is Pacemaker's if a DC has written its version into it."""
    software = session.client.software.lower()
    is_pacemaker = software == PACEMAKER if software else bool(properties(after).dc_version)
    return risks(before, after, is_pacemaker=is_pacemaker, is_tool=is_tool or session.options.is_crm)


def _new_risks(session: Session, before: Cib, after: Cib, *, is_tool: bool = False) -> tuple[Diagnostic, ...]:
    new = tuple(one for one in _risks(session, before, after, is_tool=is_tool) if one.is_objection)
    return tuple(map(_as_warning, new)) if session.running.restores else new


def _as_warning(objection: Diagnostic) -> Diagnostic:
    return msgspec.structs.replace(objection, severity=Severity.WARNING)


def _new_shared_machines(before: Cib, after: Cib, changed: set[str]) -> list[Diagnostic]:
    """An objection if a changed device makes nodes share a machine. Fencing would then succeed on the wrong one."""
    if not any(is_device(after, after.find(name)) for name in changed):
        return []
    known = [set(one.nodes) for one in Coverage(before).shared]
    return [
        Diagnostic(Severity.OBJECTION, "risky-setting", one.text, hint=one.advice, object=one.devices[-1])
        for one in Coverage(after).shared
        if not one.is_asked and not changed.isdisjoint(one.devices) and not any(map(set(one.nodes).issubset, known))
    ]


def _verified(cib: Cib) -> Sequence[Diagnostic]:
    """Raises `Unplannable`."""
    return bounded(lambda: verify(cib))


def _known(session: Session, before: Cib) -> Sequence[Diagnostic]:
    """What was wrong before a change. A configuration that cannot be checked must not prevent its own correction."""
    try:
        return (*_verified(before), *_cluster_diagnostics(session, before))
    except Unplannable:
        return ()


def check_preview(session: Session, before: Cib, after: Cib) -> Checked:
    """The same for a change that is only shown. No daemon sees it, so what a daemon would refuse is added."""
    checked = check_change(session, before, after)
    if session.client.software != HASHELLD or not session.client.has_cluster:
        return checked
    refused = bounded(lambda: inadmissible(before, after))
    return Checked([*checked.errors, *refused], checked.objections, checked.warnings)


def check_commit(session: Session, before: Cib, after: Cib) -> tuple[str, ...]:
    """The warnings about a commit; `Refused` if the cluster would refuse it. The cluster does not ask the agents."""
    checked = check_preview(session, before, after)
    own = [*verify(after), *unsupported_diagnostics(after)] if checked.objections and session.client.has_cluster else []
    objections = [one for one in checked.objections if one in own]
    warnings = [*(one for one in checked.objections if one not in own), *checked.warnings]
    return Checked(checked.errors, objections, warnings).settle(is_forced=session.options.force)


def check_supported(session: Session, before: Cib, after: Cib, *, is_forced: bool) -> tuple[str, ...]:
    """The warnings about what a change brings in that is risky, or that hashelld cannot run; `Refused` unless forced.

    This is for other clusters' programs, whose commits pass all other objections, as they would on Pacemaker.
    """
    if not session.client.software:
        return ()
    new = list(_new_risks(session, before, after, is_tool=True))
    if session.client.software == HASHELLD:
        known = unsupported_diagnostics(before)
        new += (one for one in unsupported_diagnostics(after) if one not in known)
    objections, warnings = [one for one in new if one.is_objection], [one for one in new if one.is_warning]
    return Checked([], objections, warnings).settle(is_forced=is_forced)


def check_all(session: Session, cib: Cib) -> Checked:
    """Check a whole configuration: all errors, objections and warnings."""
    found = [*_verified(cib), *_cluster_diagnostics(session, cib)]
    all_: set[str] = {p.id for p in cib.resources if isinstance(p, Primitive | Template)}
    agents = _agent_diagnostics(session, cib, all_, _clones(cib))
    both = (*found, *agents, *_secret_diagnostics(session, cib), *_unit_diagnostics(session, cib))
    both += (*_risks(session, session.applied().cib, cib),)
    return Checked(
        errors=errors(found),
        objections=[d for d in both if d.is_objection],
        warnings=[d for d in both if d.is_warning],
    )


def _cluster_diagnostics(session: Session, cib: Cib) -> list[Diagnostic]:
    """What depends on the cluster that runs the configuration. A CIB file does not say which software that will be."""
    ignored = beyond_hashelld(cib) if session.client.software == HASHELLD else []
    fencing = (*_fencing_diagnostics(session, cib), *fence_action.diagnostics(session, cib))
    return [*ignored, *own_options.diagnostics(session, cib), *fencing]


def _fencing_diagnostics(session: Session, cib: Cib) -> list[Diagnostic]:
    """The nodes that no device can fence, devices for the wrong machine, and names in host lists that are no nodes."""
    if not any(is_device(cib, resource) for resource in cib.resources):
        return []  # The rules of the fencer need not be loaded.
    try:
        status, deleted = session.status(), {one.id for one in session.applied().cib.nodes if not cib.node(one.id)}
        status = msgspec.structs.replace(status, nodes=tuple(one for one in status.nodes if one.node not in deleted))
    except Unreachable:  # A draft can be checked while the cluster is away.
        status = None
    agents = {one.agent for one in configured_devices(cib) if one.agent.type.startswith("fence_")}
    new = [one for one in agents if status and status.setup and one.type not in status.setup.agents]
    described = {one.type: abilities_of(found) for one in new if (found := session.agents.metadata(one))}
    try:
        return bounded(lambda: list(coverage_warnings(cib, status, described)))
    except Unplannable as failure:
        return [Diagnostic(Severity.WARNING, "unplannable", f"fencing could not be checked: {failure}")]


def _demo_diagnostics(session: Session, before: Cib, after: Cib) -> tuple[Diagnostic, ...]:
    """What a demo will not carry out as it is written. That is said once, when the agent is new."""
    if not (demo := demo_of(session.client.socket)):
        return ()
    known = set(stand_ins(before, demo))
    return tuple(
        Diagnostic(severity=Severity.WARNING, code="demo", message=f"{name}: {text}", object=name)
        for name, text in stand_ins(after, demo)
        if (name, text) not in known
    )


def _unit_diagnostics(session: Session, cib: Cib, before: Cib | None = None) -> list[Diagnostic]:
    """What the units of resources would leave behind, repeat or hide. With `before`, only what is new."""
    if not any(may_be_unit(effective_agent(cib, one)) for one in cib.resources):
        return []  # The modules for units need not be loaded.
    from hashell.configuration.units.diagnostics import of_all, of_change

    return of_all(session, cib) if before is None else of_change(session, before, cib)


def _secret_diagnostics(session: Session, cib: Cib) -> list[Diagnostic]:
    """The problems of secrets that a configuration refers to. For a CIB file, they need not exist on this machine."""
    if not texts_in(cib, (REFERENCE.encode(),)):
        return []
    is_here = session.client.has_cluster or bool(session.shadow)
    return diagnostics(cib, session.programs.secret_flaw if is_here else lambda _name: "")


def attempt(change: Callable[[], tuple[Edit, ...]]) -> tuple[Edit, ...]:
    """The edits of a change; raises `Refused` if they do not fit the configuration."""
    try:
        return change()
    except EditRefused as refusal:
        raise Refused(f"{refusal}") from None


def refuse(diagnostics: Iterable[Diagnostic], origin: Origin) -> None:
    """Raise `Refused` with all errors and objections, if there are any, each with its place in the text."""
    wrong = [d for d in diagnostics if not d.is_warning]
    if wrong:
        raise _refusal(wrong, origin)


def told(diagnostics: Iterable[Diagnostic], origin: Origin) -> tuple[str, ...]:
    """The warnings among the diagnostics as texts."""
    return _each_shown((one for one in diagnostics if one.is_warning), origin)


def resolver(session: Session) -> Resolver:
    """A function that finds the installed agent for a type without class; by default, the language's own choice."""

    def resolve(type_: str) -> Agent | None:
        return session.agents.resolve(type_) or default_agent(type_)

    return resolve


def _concerned(cib: Cib, changed: set[str]) -> set[str]:
    """The primitives and templates to check with their agents: changed ones, or with changed templates or defaults."""
    defaults = {o.id for o in cib.objects if isinstance(o, Properties) and o.kind == OP_DEFAULTS}
    primitives = [r for r in cib.resources if isinstance(r, Primitive)]
    templates: set[str] = {r.id for r in cib.resources if isinstance(r, Template)}
    if changed & defaults:
        return templates | {p.id for p in primitives}
    return (templates & changed) | {p.id for p in primitives if p.id in changed or p.template in changed}


def _clones(cib: Cib) -> set[str]:
    return {r.id for r in cib.resources if isinstance(r, Clone)}


def _agent_diagnostics(session: Session, cib: Cib, concerned: set[str], clones: set[str]) -> list[Diagnostic]:
    """The diagnostics from the metadata of agents: of the primitives concerned, and of those inside clones."""
    if not concerned and not clones:
        return []  # The modules for agents need not be loaded.
    from hashell.configuration.agent_checks import diagnostics

    return diagnostics(session, cib, concerned, clones)
