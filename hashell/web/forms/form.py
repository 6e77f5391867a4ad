"""A form that is being filled in.

The function of a form declares each field with `Form.ask`, and gets its value back. So one function makes both the
empty form and the commands of a filled one, and the server keeps nothing between two requests.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import Final, TypeVar

import msgspec

from hashell.outcomes import Candidate
from hashelld.model.secrecy.known import Known
from hashelld.model.secrecy.names import STARS, is_secret
from hashelld.model.secrecy.texts import REFERENCE, masked_value


T = TypeVar("T")
REMOVE: Final = "remove."
"""Begins the key of the checkbox that removes a stored secret. An empty field leaves the secret as it is."""


class Field(msgspec.Struct, frozen=True, kw_only=True):
    """One value that a form asks for."""

    key: str
    label: str
    value: str = ""
    """What is configured, or proposed for a new object."""
    default: str = ""
    """What applies if the field stays empty."""
    help: str = ""
    details: str = ""
    choices: tuple[Candidate, ...] = ()
    is_closed: bool = False
    """Only one of the choices is valid; otherwise they are suggestions."""
    is_required: bool = False
    becomes_secret: bool = False
    """The value is a secret, although the label does not tell."""

    @property
    def is_secret(self) -> bool:
        """Does the field take a secret itself, and not the name of its file?"""
        return (
            (self.becomes_secret or is_secret(self.label))
            and not self.is_closed
            and not self.value.startswith(REFERENCE)
        )

    @property
    def is_locked(self) -> bool:
        """A browser's field cannot hold line breaks or other control characters, so such a value is left alone."""
        return not self.is_secret and not self.value.isprintable()


class Section(msgspec.Struct, kw_only=True):
    """Fields under a heading."""

    title: str
    help: str = ""
    is_folded: bool = False
    row_name: str = ""
    """If the fields repeat: what one row is, such as `operation`. The last row is empty, for a new one."""
    is_ordered: bool = False
    rows: list[list[Field]] = []


class Change(msgspec.Struct, frozen=True, kw_only=True):
    """What a filled form stands for."""

    lines: tuple[str, ...] = ()
    """Commands of the shell; none if nothing was changed."""
    shown: tuple[str, ...] = ()
    """The same with stars, if they have secrets that cannot be known by their names."""
    statements: str = ""
    """The new and changed objects in the configure language, to be checked."""
    verb: str = "Save"
    """The text of the button that confirms."""
    resource: str = ""
    """The resource whose page is opened afterwards."""


class Form:
    """The fields of a form, the answers of a browser, and what is wrong with them."""

    def __init__(self, answers: Mapping[str, str], known: Known) -> None:
        self.title = ""
        self.help = ""
        self.details = ""
        self.notes: list[str] = []
        self.sections: list[Section] = []
        self.edited: dict[str, object] = {}
        """What the form can overwrite, by the ids of the objects."""
        self.values: dict[Field, str] = {}
        self.mistakes: dict[str, str] = {}
        """By the key of the field."""
        self._answers = answers
        self._known = known

    def section(self, title: str, help_: str = "", *, is_folded: bool = False) -> None:
        """The next fields belong under this heading."""
        self.sections.append(Section(title=title, help=help_, is_folded=is_folded, rows=[[]]))

    def rows(self, section: Section, items: Sequence[T]) -> Iterator[tuple[str, T | None]]:
        """The prefix of the keys of each row, with its item: the configured rows, then the new ones."""
        self.sections.append(section)
        answered = {key.rpartition(".")[0] for key in self._answers}
        at = 0
        while (prefix := f"{section.row_name}.{at + 1}") in answered or at <= len(items):
            section.rows.append([])
            yield prefix, items[at] if at < len(items) else None
            at += 1

    def ask(self, field: Field) -> str:
        """Add a field. Returns the answer, or the field's own value if the answer is unchanged or not valid."""
        self.sections[-1].rows[-1].append(field)
        value = self.values[field] = self._answer(field)
        if field.is_required and not value:
            self.refuse(field.key, "This field is required.")
        return value

    def refuse(self, key: str, text: str) -> None:
        """Note what is wrong with a field. Its first mistake counts."""
        self.mistakes.setdefault(key, text)

    def is_answered(self, key: str) -> bool:
        """Has the browser sent a value for a field, which may be declared later?"""
        return bool(self._answers.get(key))

    def shown(self, field: Field) -> str:
        """The value of a field as the browser gets it."""
        return "" if field.is_secret else self.masked(field.label, field.value)

    def masked(self, name: str, value: str) -> str:
        """Any value without its secrets."""
        return self._known.masked(masked_value(name, value))

    def _answer(self, field: Field) -> str:
        answer = self._answers.get(field.key)
        if field.is_secret and not answer:
            return "" if self.is_answered(REMOVE + field.key) else field.value
        if answer is None or field.is_locked or answer == self.shown(field):
            return field.value
        answer = answer if field.is_secret else answer.strip()
        if not answer.isprintable():
            self.refuse(field.key, "This contains a tab or another invisible character. Type it again.")
        elif STARS in answer and self.shown(field) != field.value:
            self.refuse(field.key, "The stars stand for a secret. To change this value, type the secret again.")
        elif field.is_closed and answer and all(answer != one.text for one in field.choices):
            self.refuse(field.key, "This choice is not available any more. Choose another one.")
        else:
            return answer
        return field.value
