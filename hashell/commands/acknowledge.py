"""The command `acknowledge`: take note of what is over, so that the status no longer shows it."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Annotated, Final

from hashell.errors import NoSuch, Refused
from hashell.grammar.kinds import DryRun, Kind, node_candidates, resource_candidates
from hashell.grammar.registry import command
from hashell.grammar.scope import Scope
from hashell.outcomes import Candidate, Message
from hashell.planning.failures.starts import failed_starts
from hashell.session.session import Session
from hashell.settings import HASHELLD
from hashell.status.findings.facts import DAY_MS
from hashell.status.findings.past import WORDS, counts_of, is_open_to_acknowledge, summary_of
from hashell.views.incident_text import told
from hashelld.cib.diagnostic import suggest
from hashelld.cib.document import Cib
from hashelld.cib.resources import containers_of
from hashelld.model.ids import without_number
from hashelld.model.incident import KINDS, Incident
from hashelld.model.wording import listed
from hashelld.takeover.coverage import Coverage
from hashelld.takeover.distrust import Distrusted
from hashelld.wire.client import Acknowledge, Done, GetHistory, HistoryIs


_TOLD_MAX: Final = 10


def _candidates(scope: Scope, before: tuple[str, ...]) -> list[Candidate]:
    kinds = (Candidate(kind, KINDS[kind]) for kind in WORDS if kind not in before)
    return [*kinds, *resource_candidates(scope, before), *node_candidates(scope, before)]


What = Annotated[
    str, Kind(name="what", help=f"a resource, a node, or one of {', '.join(WORDS)}; default: all", offer=_candidates)
]


@command(
    "",
    "acknowledge",
    examples=("acknowledge", "acknowledge double web", "acknowledge node2 --dry-run"),
    in_web=True,
)
def acknowledge(session: Session, *what: What, dry_run: DryRun = False) -> Message:
    """Dismiss resolved problems.

    They disappear from `status`, `check` and the web UI, for all nodes and users, but remain in the history.

    An ongoing problem cannot be acknowledged, and a problem that recurs is shown again. To clear the failures that keep
    a resource off a node, use `resource cleanup`.

    If you name only a fencing device that a node has survived, the cluster trusts it again. Repair the cause first.
    """
    if not session.client.has_cluster:
        raise Refused("acknowledge needs a running cluster, not a file")
    if session.client.software != HASHELLD:
        raise Refused(
            f"{session.client.software} keeps no record of past problems, so there is nothing to acknowledge. "
            "To forget failures: resource cleanup"
        )
    status, cib = session.status(), session.applied().cib
    known = session.expect(GetHistory(limit=1, with_incidents=True), HistoryIs).incidents or ()
    recent = [
        one for one in known if one.kind in WORDS and (not one.is_over or one.ended_ms >= status.wall_ms - DAY_MS)
    ]
    recent += (one.incident for one in failed_starts(session.applied_view(), known) if one.incident not in recent)
    meant = _meant(session, recent, what)
    over, lasting = [one for one in meant if is_open_to_acknowledge(one)], [one for one in meant if not one.is_over]
    distrusted = _named_devices(Coverage(cib, status).distrusted, set(what))
    ids = (*(one.id for one in over), *(one.record.id for one in distrusted))
    if ids and not dry_run:
        session.expect(Acknowledge(ids), Done)
        session.forget()
    lines = [] if ids else ["There is nothing to acknowledge."]
    if over:
        summary = summary_of(counts_of(over, cib))
        lines = [f"This would acknowledge {summary}:", *_told(over)] if dry_run else [f"Acknowledged {summary}."]
    if devices := listed(dict.fromkeys(name for one in distrusted for name in one.devices)):
        lines.append(f"The cluster {'would trust' if dry_run else 'trusts'} {devices} again.")
    if lasting:
        lines += ["This is not resolved, and remains in the status:", *_told(lasting)]
    data: dict[str, object] = {
        "changed": bool(ids) and not dry_run,
        "dry_run": dry_run,
        "acknowledged": tuple(over),
        "lasting": tuple(lasting),
    }
    return Message(text="\n".join(lines), data=data, is_bad=bool(what and lasting and not ids))


def _named_devices(distrusted: Sequence[Distrusted], words: set[str]) -> list[Distrusted]:
    """None if a word is something else: `acknowledge fencing node2` does not mean a device that is named `fencing`."""
    named = [one for one in distrusted if not words.isdisjoint(one.devices)]
    return named if words <= {name for one in named for name in one.devices} else []


def _meant(session: Session, incidents: Sequence[Incident], what: tuple[str, ...]) -> list[Incident]:
    """The incidents of one of the given kinds that concern one of the given names."""
    cib = session.applied().cib
    known = {*session.node_names(), *(one.id for one in cib.resources)}
    known.update(name for one in incidents for name in _names(one, cib) if name)
    kinds = {word.lower() for word in what if word not in known and word.lower() in WORDS}
    names = {word for word in what if word in known}
    for word in what:
        if word not in names and word.lower() not in kinds:
            hint = suggest(word, [*WORDS, *sorted(known)]) or f"the kinds are {', '.join(WORDS)}"
            raise NoSuch(f"'{word}' is not a resource, node or kind of incident; {hint}")
    return [one for one in incidents if (not kinds or one.kind in kinds) and (not names or names & _names(one, cib))]


def _names(one: Incident, cib: Cib) -> set[str]:
    resource = without_number(one.resource)
    return {resource, *containers_of(cib, resource), one.service, one.node, *one.nodes}


def _told(incidents: Sequence[Incident]) -> list[str]:
    """A line for each of the newest."""
    more = [f"  and {len(incidents) - _TOLD_MAX} earlier ones"] if len(incidents) > _TOLD_MAX + 1 else []
    return [*(f"  {told(one)}" for one in (incidents[-_TOLD_MAX:] if more else incidents)), *more]
