"""Changes each statement of a sample, imports it again, and holds what happens against the import's account.

A sample is a folder `tests/cases/import/KIND/NAME`. Its file `words` has the rest of the command line. Passwords in
samples are `s3cret`. For other samples: `python -m tests.shell.migration.changes KIND FOLDER…`.
"""

from __future__ import annotations

import re
import sys
import tempfile
from collections.abc import Callable, Iterator
from itertools import chain
from pathlib import Path

import msgspec

from hashell.migration.account import Fate
from hashell.migration.imported import Imported
from hashell.migration.sources import Order, convert
from hashelld.model.addresses.hosts import is_address


SAMPLES = Path(__file__).parents[2] / "cases" / "import"
UNKNOWN, SECRET = "never_heard_of", "s3cret"
_WORDS = "words"
_HIDDEN = ("authentication", "command")
"""The account has these in the place of an unknown word that could be a password."""
_ALTERNATIVES = (
    ("0", "1"),
    ("on", "off"),
    ("yes", "no"),
    ("true", "false"),
    ("lowest", "highest"),
    ("restart", "relocate"),
    ("hard", "soft"),
    ("live", "pause"),
    ("qemu", "xen"),
    ("reboot", "off"),
    ("after", "before"),
    ("start", "stop"),
    ("MASTER", "BACKUP"),
)
_WORD = re.compile(r"[^\s{}\\]+")
_TAG = re.compile(r"""<!--.*?-->|<(/?)([\w:.-]+)((?:"[^"]*"|'[^']*'|[^>"'])*?)(/?)>""", re.DOTALL)
_ATTRIBUTE = re.compile(r"""([\w:.-]+)\s*=\s*(["'])(.*?)\2""", re.DOTALL)

Importer = Callable[[str, Order], Imported]


class Piece(msgspec.Struct, frozen=True):
    """A statement, and the text of its file without it and with other values."""

    line: int
    word: str
    """Empty for a whole line."""
    without: str
    changed: tuple[str, ...] = ()


def without_resolver(kind: str, order: Order) -> Imported:
    """The real import, on a machine that knows no names."""
    return convert(kind, order, lookup=lambda _name: "")


class Trial:
    """A copy of a sample, in which files are changed one at a time."""

    def __init__(self, kind: str, sample: Path, folder: Path, importer: Importer = without_resolver) -> None:
        self._kind, self._folder, self._importer = kind, folder, importer
        names = (str(path.relative_to(sample)) for path in sorted(sample.rglob("*")) if path.is_file())
        self._texts = {name: (sample / name).read_text() for name in names if name != _WORDS}
        for name, text in self._texts.items():
            (folder / name).parent.mkdir(parents=True, exist_ok=True)
            (folder / name).touch(0o600)
            (folder / name).write_text(text)
        self._order = order_of((sample / _WORDS).read_text().split(), folder)
        self.original = importer(kind, self._order)

    def complaints(self) -> Iterator[str]:
        """Where the account is not true."""
        yield from self.original.errors
        if SECRET in _said(self.original):
            yield "a password is shown"
        if self.original.errors:
            return
        for name, text in self._texts.items():
            is_xml = text.lstrip().startswith("<")
            for piece in _xml_pieces(text) if is_xml else self._line_pieces(name, text):
                if complaint := self._judged(name, piece):
                    yield f"{name}:{piece.line}: {piece.word or text.splitlines()[piece.line - 1].strip()}: {complaint}"
            for line, longer in _xml_additions(text) if is_xml else _line_additions(self._kind, text):
                if not self._is_noticed(name, line, self._imported(name, longer)):
                    yield f"{name}:{line}: something unknown is dropped in silence"

    def _imported(self, name: str, text: str) -> Imported:
        (self._folder / name).write_text(text)
        try:
            return self._importer(self._kind, self._order)
        finally:
            (self._folder / name).write_text(self._texts[name])

    def _judged(self, name: str, piece: Piece) -> str:
        fates = {fate for word, fate in _entries(self.original, name, piece.line) if piece.word in ("", word)}
        if fates & {Fate.NOTICE, Fate.LOST, Fate.UNREAD}:
            return ""  # The user is told. A notice of a block stands for its lines, too.
        if piece.word and len(fates) > 1:
            return ""  # The word stands twice in its line, and the account does not tell which is which.
        without = self._imported(name, piece.without)
        if fates == {Fate.NO_EFFECT}:
            return "it has an effect, but the account denies that" if self._differs(without) else ""
        if without.errors or len(without.losses) != len(self.original.losses):
            return ""
        for found in chain([without], (self._imported(name, text) for text in piece.changed)):
            # Every importer tells of a word that it does not know. That does not show that it uses the right one.
            is_unknown = any(fate is Fate.UNREAD for _, fate in _entries(found, name, piece.line))
            if self._differs(found) or not (found.errors or is_unknown or found.notices == self.original.notices):
                return ""
        return "it is marked as carried over, but changes nothing" if fates else "it is not in the account"

    def _differs(self, found: Imported) -> bool:
        same = (found.toml, found.configuration) == (self.original.toml, self.original.configuration)
        return not same and not found.errors and len(found.losses) <= len(self.original.losses)

    def _is_noticed(self, name: str, line: int, found: Imported) -> bool:
        """It is refused, told, or passed on as it is; or it stands in a block that the account has as a whole."""
        fates = {fate for word, fate in _entries(found, name, line) if word in (UNKNOWN, *_HIDDEN)}
        everything = found.toml + found.configuration + "".join((*found.notices, *found.losses))
        is_named = UNKNOWN in everything.replace("-", "_")
        return bool(found.errors or is_named or fates - {Fate.CARRIED})

    def _line_pieces(self, name: str, text: str) -> Iterator[Piece]:
        """Each line; where the account has several entries for a line, each of them."""
        start = 0
        for number, line in enumerate(text.splitlines(keepends=True), start=1):
            code = re.split(r"(?:^|\s)[#!]", line)[0]
            words = list(_WORD.finditer(text, start, start + len(code)))
            entries = [word for word, _ in _entries(self.original, name, number)]
            if words:
                yield Piece(number, "", _blank(text, start, start + len(line)), _changed(text, words))
            if len(entries) > 1:
                for at, word in enumerate(words):
                    if at and word[0] in entries:
                        option = [word, *(value for value in words[at + 1 : at + 2] if value[0] not in entries)]
                        yield Piece(
                            number, word[0], _blank(text, word.start(), option[-1].end()), _changed(text, option)
                        )
            start += len(line)


def order_of(words: list[str], folder: Path) -> Order:
    """The order for the words of a command line, whose files are in this folder."""
    given = [word.partition("=") for word in words if "=" in word]
    addresses = {name: tuple(value.split(",")) for name, _, value in given if is_address(value.partition(",")[0])}
    files = {name: str(folder / value) for name, _, value in given if (folder / value).is_file()}
    own = words[words.index("--own") + 1]
    return Order(path=str(folder / words[0]), own=own, is_named=True, addresses=addresses, files=files)


def _entries(found: Imported, name: str, line: int) -> list[tuple[str, Fate]]:
    return [(one.word, one.fate) for one in found.lines if one.line == line and one.file in (name, Path(name).name)]


def _said(found: Imported) -> str:
    lines = (f"{line.word} {line.reason}" for line in found.lines)
    return "\n".join((*found.errors, *found.losses, *found.notices, *lines))


def _blank(text: str, start: int, end: int) -> str:
    """The text without this part, but with its line breaks."""
    return text[:start] + "\n" * text.count("\n", start, end) + text[end:]


def _changed(text: str, words: list[re.Match[str]], group: int = 0) -> tuple[str, ...]:
    """The text with another value for one of the words, the last word first."""
    return tuple(
        text[: word.start(group)] + other + text[word.end(group) :]
        for word in reversed(words)
        for other in _others(word[group])
    )


def _others(value: str) -> Iterator[str]:
    yield from (other for pair in _ALTERNATIVES if value in pair for other in pair if other != value)
    if number := re.search(r"\d+(?=\D*\Z)", value):
        for other in (int(number[0]) + 1, int(number[0]) * 10, int(number[0]) // 2):
            yield f"{value[: number.start()]}{other}{value[number.end() :]}"
    if not re.fullmatch(r"-?[\d.]+", value):  # A notice that this is no number would not show that numbers are used.
        yield f"{value}x"


def _line_additions(kind: str, text: str) -> Iterator[tuple[int, str]]:
    """The text with an unknown line at its beginning, and at that of each block; with the number of that line."""
    lines = text.splitlines(keepends=True)
    unknown = f"{UNKNOWN}: 1\n" if kind == "corosync" else f"{UNKNOWN} 1\n"
    for at in (0, *(at for at, line in enumerate(lines, start=1) if re.match(r"[^#!]*\{\s*\Z", line))):
        yield at + 1, "".join((*lines[:at], unknown, *lines[at:]))


def _xml_pieces(text: str) -> Iterator[Piece]:
    """Each element with all that is in it, and each attribute."""
    opened: list[re.Match[str]] = []
    for tag in (tag for tag in _TAG.finditer(text) if tag[2]):
        for attribute in _ATTRIBUTE.finditer(text, *tag.span(3)):
            line = _line_of(text, attribute.start())
            yield Piece(line, attribute[1], _blank(text, *attribute.span()), _changed(text, [attribute], 3))
        if not tag[1]:
            opened.append(tag)
        if tag[1] or tag[4]:
            first = opened.pop()
            inner = _changed(text, list(_ATTRIBUTE.finditer(text, first.start(), tag.end())), 3)
            yield Piece(_line_of(text, first.start()), first[2], _blank(text, first.start(), tag.end()), inner)


def _xml_additions(text: str) -> Iterator[tuple[int, str]]:
    """The text with an unknown attribute, and with an unknown child, in each element."""
    for tag in (tag for tag in _TAG.finditer(text) if tag[2] and not tag[1]):
        yield _line_of(text, tag.start()), f'{text[: tag.end(2)]} {UNKNOWN}="1"{text[tag.end(2) :]}'
        end = f"</{tag[2]}>" if tag[4] else ""
        yield _line_of(text, tag.end()), f"{text[: tag.end(3)]}><{UNKNOWN}/>{end}{text[tag.end() :]}"


def _line_of(text: str, at: int) -> int:
    return text.count("\n", 0, at) + 1


if __name__ == "__main__":
    for path in sys.argv[2:]:
        with tempfile.TemporaryDirectory() as copy:
            trial = Trial(sys.argv[1], Path(path), Path(copy))
            sys.stdout.writelines(f"{path}: {complaint}\n" for complaint in trial.complaints())
