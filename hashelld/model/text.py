"""Read text that people wrote. It is UTF-8; a byte order mark, line ends of Windows and foreign bytes in comments pass.

All files and pasted lines go through `text_of` or `cleaned`. What could mean two things is refused with its place. Text
in straight quotes keeps its characters, except blanks and invisible characters; the configure language has `$'\\u00a0'`
for them.
"""

from __future__ import annotations

import re
from typing import Final


class TextRefused(ValueError):
    """A text that cannot be read. `line` and `column` count from 1; they are 0 if the whole text is concerned."""

    def __init__(self, reason: str, line: int = 0, column: int = 0) -> None:
        super().__init__(f"line {line}, column {column}: {reason}" if line else reason)
        self.reason = reason
        self.line = line
        self.column = column

    @classmethod
    def at(cls, text: str, place: int, reason: str) -> TextRefused:
        """The refusal of the character at this index."""
        return cls(reason, text.count("\n", 0, place) + 1, place - text.rfind("\n", 0, place))


class Form:
    """A kind of text. `kept` matches its quoted parts and, as the group `comment`, its comments."""

    __slots__ = ("is_markup", "kept")

    def __init__(self, comment: str, *quoted: str, is_markup: bool = False) -> None:
        self.kept = "|".join((f"(?P<comment>{comment})", *quoted))
        self.is_markup = is_markup


_QUOTED: Final = r""""(?:\\[\s\S]|[^"\\\n])*(?:"|$)|'[^'\n]*(?:'|$)"""
STATEMENTS: Final = Form(r"^[^\S\n]*#[^\n]*", r"\$'(?:\\.|[^'\\\n])*'", _QUOTED)
"""The configure language, and commands."""
TOML: Final = Form(r"#[^\n]*", r'"""[\s\S]*?"""', r"'''[\s\S]*?'''", _QUOTED)
LINES: Final = Form(r"#[^\n]*")
"""Plain lines with comments: ha.cf, haresources, authkeys, cluster keys, preferences."""
XML: Final = Form(r"<!--[\s\S]*?(?:-->|\Z)", r'"[^"]*"', r"'[^']*'", r">[^<]*", is_markup=True)

_ORDINARY: Final = bytes((9, 10, *range(32, 127)))
_DECLARED: Final = rb"""\A\s*<\?xml[^>]*?\sencoding\s*=\s*["'](?!(?i:utf|(?:us-)?ascii))([\w.:-]+)["']"""
"""An XML declaration that names an older encoding. One that still says UTF-16 is of a file that was converted, and
ASCII is a part of UTF-8."""
_CONTROL: Final = "[\x01-\x08\x0e-\x1f\x7f-\x9f]"
_FOREIGN: Final = "[\udc80-\udcff]"
"""A byte that is not UTF-8, as `surrogateescape` decodes it."""
_ZERO: Final = (
    "this is UTF-16 or no text at all: it has the character U+0000. Convert it: iconv -f UTF-16 -t UTF-8 FILE >NEW"
)


def text_of(data: bytes, form: Form = STATEMENTS) -> str:
    """Decode the contents of a file, with `\\n` at the ends of lines. Raises `TextRefused`."""
    if not data.translate(None, _ORDINARY):
        return data.decode("ascii")
    declared = re.match(_DECLARED, data) if form.is_markup else None
    encoding = declared[1].decode() if declared else "utf-8-sig"
    try:
        text = data.decode(encoding, "strict" if declared else "surrogateescape")
    except (LookupError, UnicodeError):
        advice = "save the file as UTF-8, and declare that"
        raise TextRefused(f"it cannot be read in the encoding {encoding}; {advice}") from None
    return cleaned(text, form)


def form_of(data: bytes) -> Form:
    """The form of a configuration: markup if it begins with `<`, otherwise the configure language."""
    return XML if data.lstrip(b"\xef\xbb\xbf \t\r\n").startswith(b"<") else STATEMENTS


def cleaned(text: str, form: Form = STATEMENTS) -> str:
    """A pasted or decoded text as its author meant it. Raises `TextRefused` at what could mean two things."""
    if text.isascii() and text.isprintable():
        return text
    from hashelld.model.typography import UnclearSign, with_plain_blanks, with_plain_signs

    text = re.sub("(?<!\r)\r+\n", "\n", text.removeprefix("\ufeff")).replace("\r", "\n")
    if "\0" in text:
        raise TextRefused.at(text, text.index("\0"), _ZERO)
    if not form.is_markup:
        text = with_plain_blanks(text)
        if control := re.search(_CONTROL, text):
            raise TextRefused.at(text, control.start(), f"the control character U+{ord(control[0]):04X} is not text")
    if text.isascii():
        return text
    try:
        return with_plain_signs(_without_foreign_bytes(text, form), form.kept)
    except UnclearSign as unclear:
        raise TextRefused.at(text, unclear.place, str(unclear)) from None


def _without_foreign_bytes(text: str, form: Form) -> str:
    """Replace each byte that is not UTF-8 by U+FFFD if it is in a comment, and refuse it anywhere else."""
    if not re.search(_FOREIGN, text):
        return text
    text = re.sub(form.kept, _readable_comment, text, flags=re.MULTILINE)
    if foreign := re.search(_FOREIGN, text):
        reason = f"the byte {ord(foreign[0]) - 0xDC00:#04x} is not UTF-8. Convert the file, for example from Windows: "
        raise TextRefused.at(text, foreign.start(), f"{reason}iconv -f WINDOWS-1252 -t UTF-8")
    return text


def _readable_comment(part: re.Match[str]) -> str:
    return re.sub(_FOREIGN, "\ufffd", part[0]) if part["comment"] else part[0]
