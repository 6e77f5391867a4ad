"""Statements in several lines, as people save and paste them: with prompts, comments, backslashes, here-documents."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from typing import Final

from hashell.errors import Refused
from hashell.grammar.registry import EVERYWHERE, LEVELS, summaries
from hashell.grammar.words import glue, is_continued
from hashell.views.listings.continuation import NEW_STATEMENT


_LEVELS: Final = "|".join(name for name in LEVELS if name not in ("", EVERYWHERE))
_PROMPT: Final = re.compile(
    rf"\A\s*(?:(?:crm|hashell)(?:\([^()]*\))?[\w/ ]*|(?:file:|shadow:)?(?:{_LEVELS}))[*!?]*(?<=\S)#(?:\s+|$)"
)
"""`crm(live/node1)configure# `, `hashell(web)configure*# `, `hashell configure# `; on a narrow terminal `node# `."""
_PROGRAM: Final = r"(?:sudo\s+)?(?:/\S*/)?(?:crm|hashell)"
_SHELL: Final = re.compile(
    rf"\A\s*(?:(?:\[[^\]]+\]|[\w.-]+(?:@[\w.-]+)?(?::\s?[\w./~-]*)?)\s?[#$]|\$)\s+(?={_PROGRAM}\b)"
)
"""`[root@node1 ~]# `, `node1:~ # `, `$ `, if one of our commands follows."""
_BARE: Final = re.compile(rf"\A\s*#\s+(?={_PROGRAM}(?:\s|$))")
"""root's prompt in many guides. It looks like a comment, so it counts only in a pasted text that begins with one."""
_CALL: Final = re.compile(rf"\s*{_PROGRAM}((?:\s+(?:-[Fwy]|--force|--wait|--yes))*)(?:\s+(?!-)(.*))?$")
_OPTIONS: Final = {"-F": "--force", "-w": "--wait", "-y": "--yes"}
_LEAVE: Final = re.compile(r"\s*(?:quit|exit|bye)\s*$")
_MORE: Final = re.compile(r"\A\s*>\s+")
_HERE: Final = re.compile(
    r"""(?:cat)?(?P<before>[^<]*)<<-?\s*(?P<quote>['"]?)(?P<end>\w+)(?P=quote)\s*(?:\|\s*(?P<after>.*))?$"""
)


def statements(lines: Iterable[str]) -> Iterator[tuple[int, str]]:
    """The statements, each with the number of its first line. A line that ends in a backslash continues.

    Prompts that were copied with the lines are left out, and comments between continued lines, too.
    """
    begun: list[str] = []
    first = 0
    for number, given in enumerate(lines, 1):
        line = given.rstrip("\r\n")
        if not begun:
            first, line = number, _called(_SHELL.sub("", _PROMPT.sub("", line, count=1), count=1))
        elif line.lstrip().startswith("#"):
            continue
        else:
            line = _MORE.sub("", line, count=1)
            _refuse_swallowed(begun[0], line, number)
        begun.append(line)
        if not is_continued(line):
            yield first, glue(begun)
            begun = []
    if begun:
        yield first, glue(begun)


def script(name: str, text: str) -> Iterator[tuple[int, str]]:
    """The statements of a script with their lines; `Refused` names the file."""
    try:
        yield from statements(text.split("\n"))
    except Refused as refused:
        raise Refused(f"{name}:{refused.line}: {refused}", code="joined-lines", file=name, line=refused.line) from None


def _refuse_swallowed(first: str, line: str, number: int) -> None:
    """Refuse a new statement that a backslash at the end of the line before would join with it."""
    if NEW_STATEMENT.match(line) and not (first.split()[:1] == ["bundle"] and line.split()[0] == "primitive"):
        word = line.split()[0]
        raise Refused(
            f"line {number - 1} ends with a backslash, but line {number} begins a new statement: {word}. "
            "Remove the backslash.",
            line=number - 1,
        )


def _called(line: str) -> str:
    """A call of the program with its options behind the command; nothing for the bare program."""
    found = _CALL.match(line)
    if found is None:
        return line
    options = "".join(f" {_OPTIONS.get(one, one)}" for one in found[1].split())
    return f"crm {found[2]}{options}" if found[2] else ""


def is_unfinished(text: str) -> bool:
    """Must another line follow: after a backslash, or until the end of a here-document?"""
    lines = text.split("\n")
    return is_continued(lines[-1]) or any(_end_of(lines, at) == len(lines) for at in range(len(lines)))


def as_typed(text: str) -> str:
    """A pasted text as one would type it.

    Of a copied session, the lines without a prompt are what the commands printed: they become comments.
    """
    lines = [line for line in text.strip("\n").split("\n") if not line.startswith("```")]
    first = next((line for line in lines if line.strip()), "")
    is_session = any(prompt.match(first) for prompt in (_PROMPT, _SHELL, _BARE))
    return "\n".join(_of_session(lines) if is_session else lines)


def unfolded(lines: list[str], level: str) -> Iterator[str]:
    """The lines, but of a here-document for another level the commands that go there, and a commit for `configure`."""
    inside = -1
    for at, line in enumerate(lines):
        end = -1 if at <= inside else _end_of(lines, at)
        if at <= inside:
            continue
        if end < 0:
            yield line
            continue
        found = _HERE.match(_unprompted(line))
        assert found is not None, "the line begins a here-document"
        inside, body = end, lines[at + 1 : end]
        words = _called(found["after"] or found["before"]).split()
        wanted = next((word for word in words if word in LEVELS), level)
        if wanted == level:
            yield from body
            continue
        needs_commit = wanted == "configure" and "commit" not in (one.strip() for one in body[-1:])
        yield from (wanted, *body, *(("commit",) if needs_commit else ()), "up")


def _unprompted(line: str) -> str:
    return _BARE.sub("", _SHELL.sub("", _PROMPT.sub("", line, count=1), count=1), count=1)


def _of_session(lines: list[str]) -> Iterator[str]:
    """The lines without prompts, and those that no user typed as comments."""
    known = {*LEVELS, *summaries(""), *summaries("configure"), *summaries(EVERYWHERE), "crm", "hashell"}
    inside = 0
    """The lines up to here belong to the command before: it continues, or they are its here-document."""
    for at, line in enumerate(lines):
        bare = _MORE.sub("   ", line, count=1) if at and is_continued(lines[at - 1]) else _unprompted(line)
        word = (bare.split() or ["#"])[0]
        is_command = at < inside or bare != line or word in known
        typed = "up" if _LEAVE.match(bare) else bare  # The copied session ends, not the one into which it is pasted.
        yield typed if is_command or word.startswith("#") else f"# {line}"
        if is_command:
            inside = max(inside, _end_of(lines, at) + 1, at + 2 if is_continued(line) else 0)


def _end_of(lines: list[str], at: int) -> int:
    """Where the here-document ends that begins in this line: after all lines if its end is missing; -1: none begins."""
    found = _HERE.match(_unprompted(lines[at]))
    if found is None or re.search(_PROGRAM, lines[at]) is None:
        return -1
    return next((end for end in range(at + 1, len(lines)) if lines[end].strip() == found["end"]), len(lines))


def pieces(text: str) -> Iterator[tuple[int, str]]:
    """The statements with their lines and backslashes as they are, and where each begins."""
    begin = at = 0
    for line in text.split("\n"):
        at += len(line) + 1
        if not is_continued(line):
            yield begin, text[begin : at - 1]
            begin = at
    if begin < len(text):
        yield begin, text[begin:]
