"""Warns after a commit that refers to a secret which other nodes cannot use. Only then do the nodes look for it."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from hashell.configuration.secret_references import references
from hashell.errors import HashellError
from hashell.outcomes import Planned
from hashell.session.retry import NotYet, wait_until
from hashell.session.session import Session
from hashelld.cib.document import Cib
from hashelld.cib.edit import Edit, Put
from hashelld.model.ids import without_number
from hashelld.wire.client import GetStatus, StatusIs
from hashelld.wire.self_check import SECRET


if TYPE_CHECKING:
    from hashell.planning.lacks import Missing


LIMIT_S: Final = 2.0
HINDERED: Final = "The cluster cannot carry out all of this change until the secret is usable. See: status"


def unusable_secrets(session: Session, before: Cib, edits: tuple[Edit, ...]) -> list[Missing]:
    """One for each other node and secret. This machine's files were checked before the commit."""
    written = set(references(edit.object for edit in edits if isinstance(edit, Put)))
    names = {one.name for one in written.difference(references(before.objects))} if written else set()
    if not names:
        return []
    from hashell.planning.lacks import Missing

    def checked() -> NotYet | None:
        checks = session.expect(GetStatus(), StatusIs).online_checks
        return None if all(check.is_current for check in checks.values()) else NotYet()

    try:
        wait_until(checked, LIMIT_S, session.patience)
        status = session.expect(GetStatus(), StatusIs)
    except HashellError:
        return []
    return [
        Missing(node, lack, lack.resources)
        for node, check in status.online_checks.items()
        for lack in check.lacks
        if lack.kind == SECRET and lack.name in names and node not in (status.node, status.quorum.arbiter)
    ]


def warning(missing: Missing) -> str:
    """What a node lacks, and what to do."""
    return f"{missing.text}, so no start or restart is possible there; {missing.advice}"


def hinders(missing: Missing, planned: Planned) -> bool:
    """Does the plan need the secret on that node?"""
    changes = (one for one in planned.changes if without_number(one.resource) in missing.resources)
    return any(missing.node in ((one.to,) if one.to else one.nodes) for one in changes if one.verb != "stop")
