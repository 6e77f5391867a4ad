"""Secrets such as passwords: on a terminal they are shown as stars, unless the user asks for them.

Piped or saved output contains them, so that it can be loaded again; a dry run does not. Text with stars is refused
when it is loaded.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING

from msgspec.structs import replace

from hashell.errors import Refused
from hashell.grammar.secrecy import OTHER_STARS, STARS, masked, repeated, secrets_of
from hashell.session import Session
from hashelld.cib.document import Cib
from hashelld.model.wording import stated


if TYPE_CHECKING:
    from hashelld.policy.graph import Transition


def shown(session: Session, cib: Cib, *, is_asked_for: bool = False) -> Cib:
    """The configuration as it may be printed for this user."""
    return cib if session.options.shows_secrets or is_asked_for else masked(cib)


def shown_pair(session: Session, old: Cib, new: Cib, *, is_asked_for: bool = False) -> tuple[Cib, Cib]:
    """Both sides of a difference as they may be printed for this user; changed secrets can still be recognized."""
    if session.options.shows_secrets or is_asked_for:
        return old, new
    return masked(old), masked(new, old)


def shown_values(session: Session, pairs: Mapping[str, str]) -> dict[str, str]:
    """Names with their values; secrets are replaced by stars if they may not be printed for this user."""
    hides = not session.options.shows_secrets
    return {name: repeated(name, value) if hides else value for name, value in pairs.items()}


def masked_transition(transition: Transition) -> Transition:
    """A plan with stars for the secrets among the parameters of its actions."""
    actions = (
        replace(one, parameters={name: repeated(name, value) for name, value in one.parameters.items()})
        for one in transition.actions
    )
    return replace(transition, actions=tuple(actions))


def refuse_stars(cib: Cib) -> None:
    """Raise `Refused` if a value consists of the stars that were shown in its place."""
    hidden = [
        f"{found.id}: {name}"
        for found in cib.objects
        for name, value in secrets_of(found, lambda _name: True).items()
        if value in (STARS, OTHER_STARS)
    ]
    if hidden:
        masked_ones = stated(hidden, "is masked with stars instead of the secret")
        raise Refused(f"{masked_ones}. To see secrets: --show-secrets")
