"""Walks over the words of a statement and reports words that are missing, unknown or unexpected."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Final, NoReturn

import msgspec

from hashell.language.tokens import Word
from hashelld.cib.diagnostic import Diagnostic, Severity, suggest
from hashelld.model.ids import ID_LENGTH_MAX, is_id
from hashelld.model.options import ROLES, canonical_role
from hashelld.model.pattern import pattern


class SyntaxRefused(Exception):
    """The statement has errors, which are listed here. The parser continues with the next statement."""

    def __init__(self, diagnostics: tuple[Diagnostic, ...]) -> None:
        self.diagnostics = diagnostics
        super().__init__(diagnostics[0].message)


SCORE_TOKEN: Final = pattern(r"[^\s='\"\\$]+:\Z")


class Cursor:
    """Walks over the words of a statement, beginning after the keyword.

    `refuse` reports an error and stops reading the statement; `report` reports an error and continues. `doubt` reports
    what is valid but probably a slip.
    """

    __slots__ = ("_at", "doubts", "found", "words")

    def __init__(self, words: tuple[Word, ...]) -> None:
        self.words = words
        self.found: list[Diagnostic] = []
        self.doubts: list[Diagnostic] = []
        self._at = 1

    @property
    def next(self) -> Word | None:
        """The next word, without taking it."""
        return self.peek()

    @property
    def last(self) -> Word:
        """The word that was taken last."""
        return self.words[self._at - 1]

    def peek(self, ahead: int = 0) -> Word | None:
        """The next word, or one further ahead, without taking it."""
        at = self._at + ahead
        return self.words[at] if at < len(self.words) else None

    def rest(self) -> tuple[Word, ...]:
        """All remaining words, without taking them."""
        return self.words[self._at :]

    def replace_rest(self, words: Iterable[Word]) -> None:
        """Replace the remaining words."""
        self.words = (*self.words[: self._at], *words)

    def take(self, wanted: str) -> Word:
        """Take the next word. If there is none, refuse the statement and say what is missing."""
        word = self.next
        if word is None:
            last = self.words[-1]
            self.refuse(last, "incomplete", f"{wanted} is missing after '{last.text}'")
        self._at += 1
        return word

    def take_id(self, wanted: str) -> Word:
        """Take an object id, which may be written as `id=NAME`."""
        word = self.take(wanted)
        text = word.text.removeprefix("id=")
        if not is_id(text):
            is_long = len(text) > ID_LENGTH_MAX
            hint = f"at most {ID_LENGTH_MAX} characters" if is_long else "a letter or _, then letters, digits, _ . -"
            self.refuse(word, "bad-id", f"'{text}' is not a valid {wanted}", f"use {hint}")
        return Word(text, word.line, word.column, word.length, word.is_quoted)

    def take_keyword(self, keywords: Iterable[str]) -> str | None:
        """Take the next word if it is one of the keywords, and return it in lower case; otherwise return None."""
        found = self.peek_keyword(keywords)
        if found is not None:
            self._at += 1
        return found

    def peek_keyword(self, keywords: Iterable[str], ahead: int = 0) -> str | None:
        """Like `take_keyword`, but without taking the word."""
        word = self.peek(ahead)
        if word is None or word.is_quoted:
            return None
        return word.text.lower() if word.text.lower() in keywords else None

    def take_option(self, name: str) -> str | None:
        """If `name=…` is next, take it and return the value."""
        word = self.next
        if word is None or not word.text.startswith(f"{name}="):
            return None
        self._at += 1
        return word.text[len(name) + 1 :]

    def take_score(self) -> str | None:
        """If `SCORE:` is next, take it and return the text before the colon."""
        word = self.next
        if word is None or word.is_quoted or SCORE_TOKEN.match(word.text) is None:
            return None
        self._at += 1
        return word.text[:-1]

    def finish(self) -> None:
        """Refuse the statement if words are left over."""
        word = self.next
        if word is not None:
            self.refuse(word, "unexpected-word", f"'{word.text}' is not expected here")

    def role(self, word: Word, text: str) -> str:
        """A role in its usual spelling. An unknown role is reported."""
        role = canonical_role(text)
        if role is None:
            self.report_unknown(word, text, "role", ROLES)
        return role or text

    def refuse(self, word: Word, code: str, message: str, hint: str = "") -> NoReturn:
        """Report an error at a word and stop reading the statement."""
        self.report(word, code, message, hint)
        raise SyntaxRefused(tuple(self.found))

    def report(self, word: Word, code: str, message: str, hint: str = "") -> None:
        """Report an error at a word and continue. The statement is refused after all of it has been read."""
        self.found.append(word.diagnostic(code, message, hint))

    def doubt(
        self, word: Word, code: str, message: str, hint: str = "", severity: Severity = Severity.OBJECTION
    ) -> None:
        """Report a likely slip at a word. Typed statements with an objection are refused unless forced."""
        self.doubts.append(msgspec.structs.replace(word.diagnostic(code, message, hint), severity=severity))

    def refuse_unknown(self, word: Word, text: str, what: str, known: Iterable[str]) -> NoReturn:
        """Report an unknown word and stop reading the statement."""
        self.report_unknown(word, text, what, known)
        raise SyntaxRefused(tuple(self.found))

    def report_unknown(self, word: Word, text: str, what: str, known: Iterable[str]) -> None:
        """Report an unknown word, with a hint about the known ones, and continue."""
        names = list(known)
        hint = suggest(text, names) or f"use one of: {', '.join(names)}"
        self.report(word, f"unknown-{what.replace(' ', '-')}", f"'{text}' is not a valid {what}", hint)
