"""Commands in keepalived.conf: their quotes, and who runs them.

keepalived reads a command twice: first the line, whose second word is the command, and then this word. It runs the
resulting words without a shell. The agents use a shell, so the words are quoted for it.
"""

from __future__ import annotations

import re
import shlex
from typing import Final

import msgspec

from hashell.migration.keepalived.syntax import Statement


DEFAULT_USER: Final = "keepalived_script"
NOTIFIES: Final = ("notify_master", "notify_backup", "notify_fault", "notify_stop", "notify")
_PIECE: Final = re.compile(r"\\x[0-9a-fA-F]+|\\[0-7]{1,3}|\\c.|\\.|.", re.DOTALL)
_ESCAPES: Final = {"a": "\a", "b": "\b", "E": "\x1b", "f": "\f", "n": "\n", "r": "\r", "t": "\t", "v": "\v"}
_QUOTED: Final = re.compile(r"""\\.|'[^']*'|"(?:\\.|[^"\\])*\"""")
_OPERATOR: Final = re.compile(r"(?<!\S)(&&|\|\|?(?!\S)|[12&]?>>?\s*(/|&\d))|^(if|for|while|!|\[\[|exit)\s")
_OF_BASH: Final = re.compile(r"\[\[|&>|/dev/(tcp|udp)/")


class Script(msgspec.Struct, frozen=True):
    """A line with a command."""

    command: str
    """For the shell."""
    rest: tuple[str, ...]
    """The words behind it."""


def script_of(line: Statement) -> Script | None:
    """The command of `script` or `notify…`; None if there is none, or its quotes are not closed."""
    _, written, *rest = [*split(line.text), "", ""]
    words = split(written)
    if not words:
        return None
    line.entry.carry()
    command = shlex.join(words)
    if _OPERATOR.search(_QUOTED.sub("x", written)):
        line.entry.notice("a shell runs this command, as in keepalived 1; version 2 takes &&, | and > for arguments")
        command = _for_shell(written)
    elif re.match(r"<\s*/", written):
        command = _for_shell(written)
    return Script(command, tuple(word for word in rest if word))


def _for_shell(command: str) -> str:
    """/bin/sh is bash on many systems, but not on all."""
    return f"bash -c {shlex.quote(command)}" if _OF_BASH.search(command) else command


def split(text: str) -> list[str]:
    """The words of a text with quotes and escapes; none if a quote is not closed."""
    words: list[str] = []
    quote, is_between = "", True
    for piece in _PIECE.findall(text):
        if piece.isspace() and not quote:
            is_between = True
            continue
        if is_between:
            words.append("")
            is_between = False
        if piece in {"'", '"'} and quote in {"", piece}:
            quote = "" if quote else piece
        else:
            words[-1] += _unescaped(piece)
    return [] if quote else [word.partition("\0")[0] for word in words]


def _unescaped(piece: str) -> str:
    escape = piece[1:]
    if not escape:
        return piece
    if escape[0] in "01234567":
        return chr(int(escape, 8) & 0xFF)
    if len(escape) == 1:
        return _ESCAPES.get(escape, escape)
    return chr(int(escape[1:], 16) & 0xFF if escape[0] == "x" else ord(escape[1]) & 0x1F)


def user_of(line: Statement | None) -> str:
    """`USER[:GROUP]` of a line such as `user USER [GROUP]`; empty without one."""
    if line is None:
        return ""
    line.take(3)
    return ":".join(line.words[1:3])


def users(user: str) -> dict[str, str]:
    """The parameters that say who runs a command."""
    return {"user": user} if user else {"default_user": DEFAULT_USER}


def notify_params(block: Statement, user: str) -> dict[str, str]:
    """The notify scripts of an instance or a sync group, as parameters of ocf:hashell:Vrrp."""
    params: dict[str, str] = {}
    for key in NOTIFIES:
        line = block.one(key, first=True)
        script = None if line is None else script_of(line)
        if line is None:
            continue
        if script is None:
            line.entry.notice("there is no command, or a quote is not closed; keepalived does not call it either")
        elif len(script.rest) > len(("user", "group")):
            line.entry.lose("only a user and a group may follow the command: put it in quotes with its arguments")
        else:
            params[key] = script.command
            if script.rest:
                params[f"{key}_user"] = ":".join(script.rest)
                line.entry.notice("the word after the command is its user, which every node must have; not an argument")
    return params | users(user) if params else {}
