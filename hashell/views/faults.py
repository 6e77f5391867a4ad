"""Folds findings into faults. All that shows problems briefly shows these, and so leads with the same cause.

It works on any selection of findings: one whose cause is not among them stands alone.

All services that can go home share a row, and so do those that the same setting holds back. Independent faults stay
apart. If there are several serious faults, `status` shows only the cause, the time and the next step for a service that
is down; `status NAME` has the rest.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from typing import Final

import msgspec
from msgspec.structs import replace

from hashell.outcomes import CRITICAL, Finding, Summary
from hashelld.model.wording import listed, shortened


_NAMED_MAX: Final = 4
_OF_NODES: Final = ("missing", "secret", "blocked", "device")
"""The kinds whose texts name one node, although others may have the same fault."""
_STATES: Final = {"DOWN": " is down", "BLOCKED": " is blocked"}
_EFFECTS: Final = {
    "stopped": "Down",
    "unknown": "Unknown",
    "blocked": "Blocked",
    "starting": "Waiting",
    "failure": "Failed",
    "unprotected": "Unprotected",
    "maintenance": "Not managed",
}
"""By the kind of a folded finding: what its services are. A service is named once, with the first that applies."""


class Fault(msgspec.Struct, frozen=True):
    """A finding with its consequences."""

    finding: Finding
    """It has the severity of the worst of them."""
    folded: tuple[Finding, ...] = ()

    @property
    def summary(self) -> Summary:
        """What people read."""
        return self.finding.brief

    @property
    def is_breakdown(self) -> bool:
        """Is it critical, or has a service or node failed? A warning about the configuration is neither."""
        return self.finding.state is CRITICAL or bool(self.summary.subject)

    @property
    def effects(self) -> str:
        """What else it affects: `Down: app. Unprotected: mail`."""
        return ". ".join(_effects(self.finding, self.folded))

    @property
    def line(self) -> str:
        """One line, without the time and the next step."""
        summary = self.summary
        subject = summary.subject and summary.subject + _STATES.get(self.finding.label, "")
        cause = ": ".join(filter(None, (subject, summary.text, *summary.words[:1])))
        return f"{cause.removesuffix('.')}. {self.effects}" if self.effects else cause

    @property
    def gist(self) -> str:
        """For where only the beginning of a line is seen: the name, and at once the cause."""
        summary = self.summary
        return f"{summary.subject}: {summary.words[0]}" if summary.subject and summary.words else self.line


def faults_in(findings: Iterable[Finding]) -> list[Fault]:
    """The faults, each in the place of its first finding. The findings are given with the worst first."""
    found = list(findings)
    leads = {one.fault: at for at, one in reversed(list(enumerate(found))) if one.fault}
    together: dict[int, list[Finding]] = {}
    for at, one in enumerate(found):
        together.setdefault(_root(found, leads, at), []).append(one)
    return [_fault(found[root], ones) for root, ones in together.items()]


def _fault(lead: Finding, ones: Sequence[Finding]) -> Fault:
    if lead.kind == "away" and lead.fault and len(ones) == 1:
        return Fault(replace(lead, summary=None))  # It would speak of services that were not asked for.
    return Fault(replace(lead, state=ones[0].state), tuple(one for one in ones if one is not lead))


def _root(found: Sequence[Finding], leads: dict[str, int], at: int) -> int:
    """Follow the causes of a finding to their end. Of findings that cause each other, the first one leads."""
    path: list[int] = []
    while at not in path:
        path.append(at)
        above = (leads.get(name, at) for name in (found[at].fault, *found[at].causes))
        at = next((other for other in above if other != at), at)
    return min(path[path.index(at) :])


def _effects(lead: Finding, folded: Sequence[Finding]) -> Iterator[str]:
    nodes = {one.node for one in (lead, *folded) if one.fault == lead.fault and one.kind in _OF_NODES} - {""}
    if len(nodes) > 1:
        yield f"Affected nodes: {listed(sorted(nodes))}"
    is_grave = lead.state is CRITICAL and lead.kind in ("stopped", "unknown", "unclean")
    told = set(lead.brief.services if is_grave else ())
    for kind, word in _EFFECTS.items():
        if kind == lead.kind:
            told.update(lead.brief.services)
        names = dict.fromkeys(name for one in folded if one.kind == kind for name in one.brief.services)
        if new := [name for name in names if name not in told]:
            yield f"{f'Also {word.lower()}' if kind == lead.kind else word}: {shortened(new, _NAMED_MAX)}"
        told.update(names)
