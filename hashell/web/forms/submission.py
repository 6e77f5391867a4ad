"""A form as a browser sends it back. It is refused if somebody else has changed its objects since it was opened."""

from __future__ import annotations

import hmac
import secrets
from collections.abc import Iterable, Mapping, Sequence
from typing import Final
from urllib.parse import unquote

import msgspec

from hashell.errors import Refused
from hashell.session.session import Session
from hashell.status.entries import author_of, told
from hashell.web.forms.addresses import filled
from hashell.web.forms.checking import Remark, remarks_on
from hashell.web.forms.form import Change
from hashelld.cib.edit import touched
from hashelld.model.secrecy.texts import masked_command
from hashelld.model.secrecy.values import masked
from hashelld.wire.client import GetHistory, HistoryIs


ADDRESS: Final = "_address"
STAMP: Final = "_stamp"
_KEY: Final = secrets.token_bytes(32)
"""Without a key, a stamp would let the browser test guesses of a password. No session outlives this process either."""
_SEARCHED: Final = 200
"""So many commits are searched for the author of a change."""


class Submission(msgspec.Struct, frozen=True, kw_only=True):
    """What a filled form stands for. Its change has the secrets in clear, so it must not reach the browser."""

    change: Change
    command: str
    """Its lines without secrets."""
    remarks: tuple[Remark, ...]
    version: str
    """The version of the configuration from which the change was made."""

    @property
    def refusal(self) -> str:
        """Why the change cannot be made; empty if it can."""
        errors = "\n".join(one.text for one in self.remarks if one.is_error)
        return errors or ("" if self.change.lines else "Nothing to change: all values are as they were.")


def stamp_of(edited: object) -> str:
    """Changes whenever something changes that a form or a text can overwrite."""
    return hmac.new(_KEY, msgspec.json.encode(edited), "sha256").hexdigest()


def check_texts(session: Session, taken: Sequence[str]) -> None:
    """Raise `Refused` unless objects are as they were shown as text. Each is given as its stamp, a blank and its id."""
    present = {stamp_of(one) for one in masked(session.applied().cib).objects}
    for stamp, _blank, name in (one.partition(" ") for one in taken):
        if stamp not in present:
            advice = f"Delete the statement of {name} from the field, and press “As text” again."
            raise Refused(f"{_changed_by(session, {name}, 'took its text')} {advice}", code="conflict")


def submitted(session: Session, answers: Mapping[str, str]) -> Submission:
    """Read the fields that a browser has sent. Raises `Refused`."""
    form, change = filled(session, [unquote(part) for part in answers.get(ADDRESS, "").split("/")[1:]], answers)
    if answers.get(STAMP) != stamp_of(form.edited):
        advice = "Nothing was changed. Load the page again to see the new values."
        raise Refused(f"{_changed_by(session, form.edited, 'opened this form')} {advice}", code="conflict")
    return Submission(
        change=change,
        command="\n".join(map(masked_command, change.shown or change.lines)),
        remarks=remarks_on(session, form, change),
        version=str(session.applied().version),
    )


def _changed_by(session: Session, edited: Iterable[str], since: str) -> str:
    answer = session.client.ask(GetHistory(_SEARCHED))
    if isinstance(answer, HistoryIs):
        for entry in reversed(answer.entries):
            if names := sorted(touched(entry.edits) & set(edited)):
                who = " on ".join(part for part in author_of(entry) if part) or "Somebody"
                return f"{who} has changed {names[0]} since you {since} ({told(entry)})."
    return f"Somebody has changed these values since you {since}."
