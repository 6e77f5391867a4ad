"""The answer of `apply`, for people and for programs. A dry run and the real run have the same."""

from __future__ import annotations

from hashell.commands.apply.wanted import Wanted
from hashell.configuration.gate.sentences import NAMED_MAX, facts
from hashell.configuration.masking import shown_pair
from hashell.language.format import unified
from hashell.outcomes import Message, Planned
from hashell.planning.interruptions import interrupted
from hashell.session.session import Session
from hashell.views.redaction.typed import without_secrets
from hashelld.cib.document import Cib, key_of
from hashelld.cib.reasons import known_in
from hashelld.cib.resources import is_device
from hashelld.model.ids import Version, without_number
from hashelld.model.wording import shortened


def fates(before: Cib, after: Cib, named: tuple[str, ...]) -> dict[str, str]:
    """What becomes of the objects that the files name, and of others that change or are deleted."""
    old, new = ({key_of(o): o for o in cib.objects} for cib in (before, after))
    results, meant = dict[str, str](), frozenset(named)
    for key in dict.fromkeys((*named, *old, *new)):
        if key not in new:
            results |= {old[key].id: "deleted"} if key in old else {}
        elif old.get(key) != new[key]:
            results[new[key].id] = "changed" if key in old else "created"
        elif key in meant:
            results.setdefault(new[key].id, "unchanged")
    return results


def answer(session: Session, wanted: Wanted, name: str, version: Version, planned: Planned | None) -> Message:
    """`planned` is None if no cluster acts: nothing changes, or only a file, a shadow or the draft does."""
    before, after = wanted.before, wanted.after
    is_changed, is_dry = before != after, session.options.dry_run
    objects = fates(before, after, wanted.named)
    diff = unified(*shown_pair(session, before, after), "applied", name) if is_changed else ""
    stopped = () if planned is None else _interrupted(before, planned)
    outage = None if planned is not None and not planned.has_plan else bool(stopped)
    lines = (
        *diff.splitlines(),
        *(f"{one}: {fate}" for one, fate in objects.items()),
        *(f"kept {one}" for one in wanted.kept),
        *(() if planned is None else (_cost(stopped, is_known=planned.has_plan),)),
        f"version {version}",
        "unchanged" if not is_changed else "would change" if is_dry else "changed",
    )
    data: dict[str, object] = {
        "changed": is_changed,
        "dry_run": is_dry,
        "version": str(version),
        "objects": objects,
        "kept": list(wanted.kept),
        "diff": diff,
        "actions": [],
        "interrupted": list(stopped),
        "outage": outage,
        **({} if planned is None else facts(planned)),
    }
    said = Message(text="\n".join(lines), data=data, warnings=wanted.warnings, notes=wanted.notes)
    # A secret may be repeated where no name gives it away, and the session never sees those of a dry run.
    return said if session.options.shows_secrets else without_secrets(said, known_in(before, after))


def _interrupted(before: Cib, planned: Planned) -> tuple[str, ...]:
    """A fencing device is no service."""
    names = dict.fromkeys(map(without_number, interrupted(planned.changes)))
    return tuple(name for name in names if not is_device(before, before.find(name)))


def _cost(stopped: tuple[str, ...], *, is_known: bool) -> str:
    if not is_known:
        return "Whether this costs an outage is not known."
    return f"This costs an outage of {shortened(stopped, NAMED_MAX)}." if stopped else "This costs no outage."
