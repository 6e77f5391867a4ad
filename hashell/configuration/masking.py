"""A configuration that a command turns into text. It is masked before that, while it still has names and values."""

from __future__ import annotations

from hashell.grammar.secrecy import masked_pair
from hashell.session.session import Session
from hashelld.cib.document import Cib
from hashelld.model.secrecy.values import masked


def shown(session: Session, cib: Cib) -> Cib:
    """The configuration as this command may print it."""
    return cib if session.options.shows_secrets else masked(cib)


def shown_pair(session: Session, old: Cib, new: Cib) -> tuple[Cib, Cib]:
    """Both sides of a difference as this command may print them; changed secrets can still be recognized."""
    return (old, new) if session.options.shows_secrets else masked_pair(old, new)
