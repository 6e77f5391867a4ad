"""Refusals as errors of the shell."""

from __future__ import annotations

from typing import Final

from hashell.errors import HashellError, Refused, SignedOut, TimedOut
from hashell.problems import Problem, problems_of
from hashelld.cib.diagnostic import Diagnostic, render
from hashelld.cib.document import Cib
from hashelld.cib.edit import EditRefused, apply, touched
from hashelld.model.unplannable import Unplannable
from hashelld.wire import client as wire


_ERRORS: Final[dict[str, type[HashellError]]] = {"lost": TimedOut, "token": SignedOut}
_OF_CONTENT: Final = ("invalid", "objection")
"""The codes with which a commit is refused for what it contains."""


def error_of(answer: wire.Refused, request: wire.Request, cib: Cib) -> HashellError:
    """The error for a refused request. `cib` is the configuration that the shell has read last."""
    advice = ("Use --force to do it anyway.",) if answer.code == "objection" else ()
    text = "\n  ".join(dict.fromkeys((answer.text, *answer.details, *advice)))
    problems = _diagnostics(answer, request, cib) if isinstance(request, wire.MakeCommit) else ()
    return _ERRORS.get(answer.code, Refused)(text, problems=problems, code=answer.code, about=_about(answer, request))


def refuse(*reasons: str) -> None:
    """End a command before its first change, if there is a reason."""
    if reasons:
        raise Refused("\n  ".join(("Nothing was changed:", *dict.fromkeys(reasons))))


def _about(answer: wire.Refused, request: wire.Request) -> str:
    """The object that is refused, if only one can be meant."""
    if isinstance(request, wire.MakeCommit):
        names = touched(request.edits) if answer.code in (*_OF_CONTENT, "permission") else frozenset()
        return next(iter(names)) if len(names) == 1 else ""
    field = {"unknown-node": "node", "unknown-resource": "resource"}.get(answer.code, "")
    return getattr(request, field, None) or ""


def _diagnostics(answer: wire.Refused, request: wire.MakeCommit, before: Cib) -> tuple[Problem, ...]:
    """The diagnostics behind a refusal. A daemon sends only their sentences, so the shell repeats the checks."""
    told = frozenset(answer.details)
    if not told or answer.code not in _OF_CONTENT:
        return ()
    from hashelld.cib.unsupported import unsupported_diagnostics
    from hashelld.cib.verify.admission import inadmissible
    from hashelld.cib.verify.configuration import verify
    from hashelld.io.plans.effort import bounded

    def named(found: list[Diagnostic]) -> list[Diagnostic]:
        return [one for one in found if not one.is_warning and (one.message in told or render(one) in told)]

    try:
        after = apply(before, request.edits)
        return problems_of(
            bounded(
                lambda: named(inadmissible(before, after)) or named([*verify(after), *unsupported_diagnostics(after)])
            )
        )
    except (EditRefused, Unplannable):
        return ()
