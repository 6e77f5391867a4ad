"""Read text that people wrote: decode it, and take what editors and web pages changed as the author typed it.

All files and pasted lines go through `text_of` or `cleaned`, so that a file of Windows and a copy from a web page read
like plain text. What could mean two things is refused with its place. Text in straight quotes keeps its characters,
except blanks and invisible characters; the configure language has `$'\\u00a0'` for them.
"""

from __future__ import annotations

import codecs
import re
import unicodedata
from functools import cache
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
    """A kind of text: `kept` matches quoted parts and comments, `dropped` comments that nobody stores."""

    __slots__ = ("dropped", "is_markup", "kept")

    def __init__(self, kept: str, dropped: str = "", *, is_markup: bool = False) -> None:
        self.kept = kept
        self.dropped = dropped
        self.is_markup = is_markup


_QUOTED: Final = r""""(?:\\[\s\S]|[^"\\\n])*(?:"|$)|'[^'\n]*(?:'|$)"""
STATEMENTS: Final = Form(rf"^[^\S\n]*#[^\n]*|\$'(?:\\.|[^'\\\n])*'|{_QUOTED}")
"""The configure language, whose comments are stored."""
COMMANDS: Final = Form(STATEMENTS.kept, r"^[^\S\n]*#[^\n]*")
"""Lines as typed at the prompt."""
TOML: Final = Form(rf"#[^\n]*|\"\"\"[\s\S]*?\"\"\"|'''[\s\S]*?'''|{_QUOTED}", r"#[^\n]*")
LINES: Final = Form(r"#[^\n]*", r"#[^\n]*")
"""Plain lines with comments: ha.cf, haresources, authkeys, cluster keys, preferences."""
XML: Final = Form(r"""<!--[\s\S]*?(?:-->|\Z)|"[^"]*"|'[^']*'|>[^<]*""", is_markup=True)

_ORDINARY: Final = bytes((9, 10, *range(32, 127)))
_MARKS: Final = (
    (codecs.BOM_UTF8, "utf-8"),
    (codecs.BOM_UTF32_LE, "utf-32-le"),
    (codecs.BOM_UTF32_BE, "utf-32-be"),
    (codecs.BOM_UTF16_LE, "utf-16-le"),
    (codecs.BOM_UTF16_BE, "utf-16-be"),
)
"""Byte order marks; that of UTF-32 begins like that of UTF-16."""
_DECLARED: Final = rb"""\A\s*<\?xml[^>]*?\sencoding\s*=\s*["']([\w.:-]+)["']"""
_BLANKS: Final = "\v\f\u00a0\u1680\u2000-\u200a\u202f\u205f\u3000"
_INVISIBLE: Final = "\u00ad\u200b\u200e\u200f\u202a-\u202e\u2060\u2066-\u2069\ufeff"
"""Soft hyphens, direction marks and blanks of no width. Joiners stay: letters and pictures are made with them."""
_CONTROL: Final = "[\x00-\x08\x0e-\x1f\x7f-\x9f]"
_FOREIGN: Final = "[\udc80-\udcff]"
"""A byte that is not UTF-8, as `surrogateescape` decodes it."""
_DOUBLE: Final = "\u201c-\u201f"
_SINGLE: Final = "\u2018-\u201b"
_HYPHENS: Final = "\u2010\u2011\u2212"
_DASHES: Final = "\u2012-\u2015"
"""Typographic signs, as ranges of a character class."""
_BEGINS, _ENDS = r"(?:^|(?<=[\s=:,(\[{]))", r"(?=[\s:,)\]}/>]|$)"


def text_of(data: bytes, form: Form = STATEMENTS) -> str:
    """Decode the contents of a file, with `\\n` at the ends of lines. Raises `TextRefused`."""
    if not data.translate(None, _ORDINARY):
        return data.decode("ascii")
    return cleaned(decoded(data, form), form)


def form_of(data: bytes) -> Form:
    """The form of a configuration: markup if it begins with `<`, otherwise the configure language."""
    first = data.lstrip(b"\xef\xbb\xbf\xfe\xff\0 \t\r\n")[:1]
    return XML if first == b"<" else STATEMENTS


def cleaned(text: str, form: Form = STATEMENTS) -> str:
    """A pasted or decoded text as its author meant it. Raises `TextRefused` at what could mean two things."""
    if text.isascii() and text.isprintable():
        return text
    text = re.sub("(?<!\r)\r+\n", "\n", text.removeprefix("\ufeff")).replace("\r", "\n")
    if not form.is_markup:
        text = re.sub(f"[{_INVISIBLE}]", "", re.sub(f"[{_BLANKS}]", " ", re.sub("[\u2028\u2029]", "\n", text)))
    control = re.search(_CONTROL if not form.is_markup else "\0", text)
    if control is not None:
        raise TextRefused.at(text, control.start(), f"the control character {_name(control[0])} is not text")
    if text.isascii():
        return text
    return _signs(form).sub(_typed, text)


def decoded(data: bytes, form: Form = STATEMENTS) -> str:
    """The characters of a file: by its byte order mark, its zeros, its XML declaration, or else as UTF-8."""
    mark, encoding = next(((mark, name) for mark, name in _MARKS if data.startswith(mark)), (b"", ""))
    data = data.removeprefix(mark)
    encoding = encoding or _by_zeros(data)
    if not encoding and form.is_markup and (declared := re.match(_DECLARED, data)):
        encoding = declared[1].decode("ascii")
    try:
        if encoding and not encoding.lower().startswith("utf-8"):
            return data.decode(_of_files(encoding))
    except UnicodeDecodeError as error:
        line = data[: error.start].decode(encoding, "replace").count("\n") + 1
        raise TextRefused(f"byte {error.start} is not {encoding.upper()}; save the file as UTF-8", line, 1) from None
    except (LookupError, UnicodeError):
        raise TextRefused(f"the encoding {encoding} is not known; save the file as UTF-8") from None
    text = data.decode("utf-8", "surrogateescape")
    if form.dropped and re.search(_FOREIGN, text):
        text = re.sub(form.dropped, lambda comment: re.sub(_FOREIGN, "\ufffd", comment[0]), text, flags=re.MULTILINE)
    foreign = re.search(_FOREIGN, text)
    if foreign is None:
        return text
    reason = f"the byte {ord(foreign[0]) - 0xDC00:#04x} is not UTF-8. Convert the file, for example from Windows: "
    raise TextRefused.at(text, foreign.start(), f"{reason}iconv -f WINDOWS-1252 -t UTF-8")


def _of_files(encoding: str) -> str:
    """Python's own codecs are no encodings of files: they can give what is no character, or take very long."""
    if codecs.lookup(encoding).name in ("idna", "punycode", "unicode-escape", "raw-unicode-escape", "utf-7"):
        raise LookupError(encoding)
    return encoding


def _by_zeros(data: bytes) -> str:
    """UTF-16 without a mark: every other byte of its first letters is zero."""
    first = data[:4]
    if len(first) == 4 and len(data) % 2 == 0 and first.count(0) == 2:
        return {b"\0\0": "utf-16-be"}.get(first[::2], "utf-16-le" if first[1::2] == b"\0\0" else "")
    return ""


@cache
def _signs(form: Form) -> re.Pattern[str]:
    """Matches what stays, and then the typographic signs outside of it, each kind in a group of its own."""
    kinds = {
        "kept": form.kept,
        "blank": f"[{_BLANKS}]",
        "double": rf"{_BEGINS}[{_DOUBLE}][^{_DOUBLE}\"\n]*[{_DOUBLE}]{_ENDS}",
        "single": rf"{_BEGINS}[{_SINGLE}][^{_SINGLE}'\n]*[{_SINGLE}]{_ENDS}",
        "hyphen": rf"[{_HYPHENS}]|{_BEGINS}[{_DASHES}](?=\d|inf|INF|[A-Za-z]?(?:\s|$))",
        "option": rf"(?:^|(?<=\s))[{_DASHES}](?=[A-Za-z])",
        "unclear": f"[{_DOUBLE}{_SINGLE}{_DASHES}]",
    }
    return re.compile("|".join(f"(?P<{name}>{kind})" for name, kind in kinds.items()), re.MULTILINE)


def _typed(match: re.Match[str]) -> str:
    """What the author typed for this sign."""
    text = match[0]
    match match.lastgroup:
        case "double":
            return f'"{text[1:-1]}"'
        case "single":
            return f"'{text[1:-1]}'"
        case "blank":
            return " "
        case "hyphen":
            return "-"
        case "option":
            return "--"
        case "unclear":
            typed = "a hyphen (-)" if text in _DASHES else "a straight quote (\" or ')"
            reason = (
                f"{_name(text)} is not {typed}. Type one, or put the whole value in straight quotes to keep the sign"
            )
            raise TextRefused.at(match.string, match.start(), reason)
        case _:
            return text


def _name(sign: str) -> str:
    """`“ (U+201C, left double quotation mark)`; without the sign itself if it is not visible."""
    shown = f"{sign} " if sign.isprintable() else ""
    name = unicodedata.name(sign, "").lower()
    code = f"U+{ord(sign):04X}"
    return f"{shown}({code}, {name})" if name else code
