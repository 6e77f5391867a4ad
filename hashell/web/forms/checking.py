"""Checks a filled form with the shell's own checks, and puts each finding beside its field."""

from __future__ import annotations

from collections.abc import Sequence

import msgspec

from hashell.configuration.checks import check_change, resolver
from hashell.editing.containing import following
from hashell.language.lower import Mode, locate, lower
from hashell.language.parse import parse_text
from hashell.language.tokens import scan
from hashell.session.session import Session
from hashell.web.forms.fields import FORCE
from hashell.web.forms.form import Change, Field, Form
from hashell.web.forms.operations import ROW
from hashelld.cib.diagnostic import Diagnostic
from hashelld.cib.edit import apply
from hashelld.model.secrecy.known import Known
from hashelld.model.unplannable import Unplannable


class Remark(msgspec.Struct, frozen=True):
    """What is wrong with a field, or with the whole form if `field` is empty."""

    field: str
    text: str
    is_error: bool = True


def remarks_on(session: Session, form: Form, change: Change) -> tuple[Remark, ...]:
    """All that is wrong. While a field is missing or not valid, only what concerns the other fields is added."""
    remarks = [Remark(key, text) for key, text in form.mistakes.items()]
    words = {(one.line, one.column): one.text for line in scan(change.statements)[0] for one in line.words}
    typed = Known(value for field, value in form.values.items() if field.is_secret)
    for found in _diagnostics(session, form, change):
        is_placed = found.word or not found.object
        key = _key_of(form, words.get((found.line, found.column), ""), found) if is_placed else ""
        if key not in form.mistakes and (key or not form.mistakes):
            text = "; ".join(filter(None, (found.message.removeprefix(f"{found.object}: " if key else ""), found.hint)))
            is_error = found.is_error or (found.is_objection and not form.is_answered(FORCE))
            remarks.append(Remark(key, typed.masked_free(text), is_error))
    return tuple(dict.fromkeys(remarks))


def _diagnostics(session: Session, form: Form, change: Change) -> Sequence[Diagnostic]:
    cib = session.cib()
    statements, found = parse_text(change.statements)
    edits, more = lower(statements, cib, Mode.UPDATE if form.edited else Mode.CREATE, resolver(session))
    if not edits or any(one.is_error for one in (*found, *more)):
        return (*found, *more)
    try:
        checked = check_change(session, cib, apply(cib, (*edits, *following(cib, edits))))
    except Unplannable:
        return ()  # The preview says so.
    return locate((*found, *more, *checked.errors, *checked.objections, *checked.warnings), statements)


def _key_of(form: Form, word: str, found: Diagnostic) -> str:
    """The field from which a word of the statements comes; empty if that is not clear."""
    fields: list[Field] = [field for field, value in form.values.items() if value]
    rows = [field.key.removesuffix("name") for field in fields if field.key.startswith(ROW) and field.label == "name"]
    if found.operation is not None and found.operation < len(rows):
        fields = [field for field in fields if field.key.startswith(rows[found.operation])]
    name, equals, value = word.partition("=")
    fitting = [field for field in fields if form.values[field] == (value if equals else name.partition(":")[0])]
    # A diagnostic may point at a value that several fields have, or at a part of one. Its message names the field.
    holding = (field for field in fields if found.word and found.word.lower() in form.values[field].lower())
    words = found.message.replace("=", " ").split()
    named = [field for field in fitting if field.label in words] or [one for one in holding if one.label in words]
    fitting = named or [field for field in fitting if field.label == name] or fitting
    return fitting[0].key if len(fitting) == 1 else ""
