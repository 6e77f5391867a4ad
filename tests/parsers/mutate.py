"""Damages a sample as slips of the hand, other programs and broken disks do. The same seed gives the same damage."""

from __future__ import annotations

import re
from collections.abc import Callable, Sequence
from random import Random


RUN = 30_000
"""The length of a long run. A pattern that goes back and forth over it needs many seconds."""
NUMBERS = (
    *("0", "-1", "+5", "00", "255", "65536", "2147483648", "4294967296", "9" * 19, "-" + "9" * 20, "9" * 400),
    *("9" * 5000, "0" * 5000 + "1", "0." + "3" * 5000, "²", "٣", "1e999", "1e-999", "nan", "inf", "-INFINITY"),
    *("0x10", "1_000", "1.5", "1,5", ".", "-", "9999", "10000", "999999999999"),
)
WORDS = (
    *("", " ", "\t", "\n", "\r", "\\", "\\\n", "\0", "\x1b[2J", "\x85", "\u2028", "\ufeff", "\uffff", "\udc80"),
    *("ß", "İ", "\U0001f600", "“a”", '""', "''", "$''", "$'\\ud800'", "$'\\x00'", "$'\\U7fffffff'", "\\u0000"),
    *("\\ud800", "&#0;", "&#xd800;", "&#10;", "&bad;", "{0}", "{a.b}", "%s", "%(a)s", "${", "$(", "..", "/", "//"),
    *("--", "=", "==", ":", "::", "@", "#", "*", "[", "(?", "true", "null", "[]", "{}", "[1]", "{a=1}", "[[]]"),
    *("0001-01-01", "9999-12-31 23:59:59 -23:59", "2026-W53-7", "2026-366", "P99999999Y", "PT0.5S", "fe80::1%eth0"),
    *(" password=", " --password ", "://a:b@", '<nvpair name="password" value="', "secret:"),
)
BRACKETS = (
    *(("(", ")"), ("( ", " )"), ("not(", ")"), ("[", "]"), ("{", "}"), ("a {\n", "}\n"), ("{a=", "}")),
    *(('{"a":', "}"), ("<a>", "</a>"), ('<rule id="r">', "</rule>"), ("a.", ""), ("@^a ", ""), ("${", "}")),
)
RUNS = (*" \t\n\r\\\"'a1.,:;=-/#<{}([$@%*|“", "a ", "a=", "1.", "a:", " }", '\\"', "\\\n", "<!--", "a-", "; ", " “")
ENCODINGS = ("utf-8-sig", "utf-16", "utf-16-be", "utf-32", "latin-1", "utf-7", "cp037")
DECLARED = ("latin-1", "utf-16", "utf-7", "hex", "rot13", "idna", "punycode", "unicode_escape", "undefined", "big5")

_TOKEN = re.compile(r"\d+|[^\W\d]+(?:-[^\W\d]+)*|\s+|.", re.DOTALL)
_FIELD = re.compile(r'"[^"\n]*"|[^\s="]+|\s+|.', re.DOTALL)

Change = Callable[[Random, list[str], int, Sequence[str]], None]
"""Changes the pieces of a text at one place. It may use the pieces of another sample."""


def mutated(random: Random, text: str, other: str) -> bytes:
    """The text after one to three changes of its tokens, fields or lines, as the bytes of a file."""
    for _ in range(random.choice((1, 1, 1, 2, 2, 3))):
        split = random.choice((_TOKEN.findall, _TOKEN.findall, _FIELD.findall, _FIELD.findall, _lines))
        pieces = split(text) or [""]
        places = [at for at, piece in enumerate(pieces) if piece.strip()] or [0]
        random.choice(_CHANGES)(random, pieces, random.choice(places), split(other) or [""])
        text = "".join(pieces)
        if len(text) > RUN:
            break
    return _encoded(random, text)


def _lines(text: str) -> list[str]:
    return text.splitlines(keepends=True)


def _encoded(random: Random, text: str) -> bytes:
    data = text.encode(errors="surrogateescape")
    match random.randrange(50):
        case 0:
            return text.encode(random.choice(ENCODINGS), "replace")
        case 1 if data:
            at = random.randrange(len(data))
            return data[:at] + bytes((data[at] ^ 1 << random.randrange(8),)) + data[at + 1 :]
        case 2 | 3 if text.startswith("<"):
            rest = re.sub(rb"\A<\?xml.*?>", b"", data)
            return f'<?xml version="1.0" encoding="{random.choice(DECLARED)}"?>\n<!-- é -->'.encode() + rest
        case _:
            return data


def _drop(_random: Random, pieces: list[str], at: int, _others: Sequence[str]) -> None:
    del pieces[at]


def _cut(_random: Random, pieces: list[str], at: int, _others: Sequence[str]) -> None:
    del pieces[at:]


def _double(random: Random, pieces: list[str], at: int, _others: Sequence[str]) -> None:
    pieces[at:at] = pieces[at : at + random.randint(1, 8)]


def _swap(random: Random, pieces: list[str], at: int, _others: Sequence[str]) -> None:
    there = random.randrange(len(pieces))
    pieces[at], pieces[there] = pieces[there], pieces[at]


def _borrow(random: Random, pieces: list[str], at: int, others: Sequence[str]) -> None:
    there = random.randrange(len(others))
    pieces[at : at + random.randint(0, 1)] = others[there : there + random.choice((1, 1, 3, 6))]


def _word(random: Random, pieces: list[str], at: int, _others: Sequence[str]) -> None:
    word = random.choice((*WORDS, *NUMBERS))
    quoted = f'"{word}"' if pieces[at].startswith('"') else word
    pieces[at] = random.choice((quoted, quoted, pieces[at] + word, word + pieces[at]))


def _number(random: Random, pieces: list[str], at: int, _others: Sequence[str]) -> None:
    at = random.choice([there for there, piece in enumerate(pieces) if re.search(r"\d", piece)] or [at])
    pieces[at] = re.sub(r"\d+", random.choice(NUMBERS), pieces[at], count=1)


def _nest(random: Random, pieces: list[str], at: int, _others: Sequence[str]) -> None:
    (left, right), depth = random.choice(BRACKETS), random.choice((2, 70, 400, 5000))
    last = min(at + random.choice((0, 0, 2, 4)), len(pieces) - 1)
    pieces[at] = left * depth + pieces[at]
    pieces[last] += right * depth * random.choice((0, 1, 1))


def _repeat(random: Random, pieces: list[str], at: int, _others: Sequence[str]) -> None:
    """A long run: of a sign, or of what stands here."""
    own = "".join(pieces[at : at + random.randint(1, 4)])
    run = random.choice((own or " ", random.choice(RUNS), random.choice(RUNS)))
    pieces.insert(at + random.randint(0, 1), run * (RUN // len(run)) + random.choice(("", "!", "é")))


_CHANGES: tuple[Change, ...] = (_drop, _cut, _double, _swap, *(_borrow, _word, _number) * 2, _word, _nest, _repeat)
