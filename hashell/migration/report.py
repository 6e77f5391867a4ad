"""How an import tells its result: the errors, what is lost, and in a dry run the whole account."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import Final

import msgspec

from hashell.cluster.config_files import CONFIG_NAME
from hashell.errors import NEXT_ERROR, Refused
from hashell.language.format import format_cib
from hashell.language.lower import read_cib
from hashell.migration.account import without_effect
from hashell.migration.imported import Imported
from hashell.migration.timers import timers_line
from hashell.outcomes import Listing
from hashell.session.session import Session
from hashell.views.layout import one_line, pad, width_of
from hashelld.model.secrecy.values import masked


_HOW_TO_GO_ON: Final = (
    "the new cluster would not protect what the old one protects. Change these lines in a copy of the file, or add"
    " --partial to write the rest, and add what is lost by hand"
)


def refuse_errors(session: Session, made: Imported) -> None:
    """Raise `Refused` if the files cannot be converted."""
    if made.errors:
        notices = made.notices if session.options.dry_run or session.options.json else ()
        raise Refused("\n".join((*made.errors, *notices)))


def refuse_losses(made: Imported, *, is_partial: bool) -> None:
    """Raise `Refused` if something would be lost, unless the user accepts that."""
    if made.losses and not is_partial:
        raise Refused(NEXT_ERROR.join((*made.losses, f"nothing was written: {_HOW_TO_GO_ON}. --dry-run shows it all")))


def why_lost(made: Imported, *, is_partial: bool) -> str:
    """What a dry run says in place of `refuse_losses`; empty if that would not raise."""
    return f"{_HOW_TO_GO_ON}." if made.losses and not is_partial else ""


def shown(
    session: Session,
    made: Imported,
    kind: str,
    why_refused: str,
    steps: Sequence[str] = (),
    data: Mapping[str, object] | None = None,
) -> Listing:
    """The account as comments, what matters most first, and then the files."""
    made = made if session.options.asks_for_secrets else _masked(made)
    stops = (f"Without --dry-run, this ends with an error: {why_refused}",) if why_refused else ()
    urgent = map(one_line, (*losses_of(made), *stops, *made.warnings))
    comments = (*urgent, *steps, timers_line(made.toml), *_remarks(made), *without_effect(made.lines))
    text = "".join(f"# {comment}\n" for comment in comments) + f"# {CONFIG_NAME}\n{made.toml}"
    text += f"\n# {kind}.crm\n{made.configuration}" if made.configuration else ""
    return Listing(
        text=text, language="text", data={**account_of(made), **(data or {})}, exit_code=int(bool(why_refused))
    )


def losses_of(made: Imported) -> tuple[str, ...]:
    """As warnings."""
    return tuple(f"LOST: {loss}" for loss in made.losses)


def account_of(made: Imported) -> dict[str, object]:
    """For JSON."""
    return {"losses": made.losses, "notices": made.notices, "account": made.lines}


def _masked(made: Imported) -> Imported:
    """A dry run often ends in a log, so it has stars for passwords also in a pipe."""
    cib = read_cib(made.configuration)[0]
    hidden = masked(cib)
    return made if hidden.objects == cib.objects else msgspec.structs.replace(made, configuration=format_cib(hidden))


def _remarks(made: Imported) -> Iterator[str]:
    """The notices that need no decision, as a table by file."""
    if not made.remarks:
        return
    yield "For your information:"
    by_file = sorted(made.remarks, key=lambda one: one.where.partition(":")[0])
    rows = [(f"  {one_line(one.where)}  ", one_line(one.text)) for one in by_file]
    left = max(width_of(where) for where, _text in rows)
    for where, text in rows:
        yield pad(where, left) + text
