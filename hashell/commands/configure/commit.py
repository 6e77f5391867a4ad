"""`configure diff`, `verify`, `preview` and `commit`."""

from __future__ import annotations

from typing import Annotated

from hashell.configuration.changes import CONFIGURE
from hashell.configuration.checks import Origin, check_all, check_change
from hashell.configuration.masking import shown_pair
from hashell.grammar.kinds import ShowSecrets, choice
from hashell.grammar.registry import command
from hashell.language.format import format_cib, unified
from hashell.outcomes import Listing, Message, Outcome
from hashell.session.session import Session
from hashelld.model.wording import counted


Scores = Annotated[str, choice("scores:show the scores of the nodes instead")]


@command(CONFIGURE, "diff", examples=("configure diff",))
def configure_diff(session: Session, *, show_secrets: ShowSecrets = False) -> Outcome:
    """Print what the draft changes, as a diff."""
    text = _difference(session)
    return Listing(text=text, language="diff") if text else Message(text="The draft changes nothing.")


@command(CONFIGURE, "verify", examples=("configure verify",))
def configure_verify(session: Session) -> Outcome:
    """Check the configuration for mistakes.

    It checks all references, options, timeouts, and the parameters of agents.
    """
    cib = session.cib()
    checked = check_all(session, cib)
    origin = Origin(format_cib(cib))
    checked.refuse((*checked.errors, *checked.objections), origin)
    warnings = checked.settle(is_forced=True, origin=origin)
    count = len(cib.objects)
    found = counted(len(warnings), "warning")
    return Message(
        text=f"{counted(count, 'object')}, no errors, {found if warnings else 'no warnings'}.",
        data={"objects": count, "warnings": list(warnings)},
        warnings=warnings,
    )


@command(CONFIGURE, "preview", aliases=("simulate", "ptest"), examples=("configure preview",))
def configure_preview(session: Session, scores: Scores | None = None) -> Outcome:
    """Show what a commit of the draft would do, and why."""
    if scores:
        from hashell.planning.scores import score_table

        return score_table(session)
    from hashell.configuration.gate.dry_run import preview_draft

    return preview_draft(session)


@command(
    CONFIGURE,
    "commit",
    examples=("configure commit", "configure commit --dry-run", "configure commit --wait"),
    changes=True,
)
def configure_commit(session: Session) -> Outcome:
    """Commit the draft to the cluster.

    The draft is checked first. --force overrides objections from agents, but never errors. Changes that others have
    committed in the meantime are kept. If they changed the same objects, the commit is refused; see `configure merge`.
    """
    draft = session.draft
    if not draft.is_dirty:
        return Message(text="Nothing to commit: the draft changes nothing.", data={"changed": False})
    warnings = check_change(session, draft.original, draft.cib).settle(is_forced=session.options.force)
    settled = session.commit_draft()
    more = (settled.warning,) if settled.warning else ()
    return Message(
        text=f"Committed as version {settled.version}.",
        data={"changed": True, "version": str(settled.version)},
        warnings=(*warnings, *more),
    )


def _difference(session: Session) -> str:
    draft = session.draft
    return unified(*shown_pair(session, draft.original, draft.cib), "applied", "draft")
