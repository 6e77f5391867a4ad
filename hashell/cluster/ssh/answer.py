"""What a script has answered, without what the login has printed before and after it. Pure."""

from __future__ import annotations

import re
from base64 import b64decode
from typing import Final

import msgspec

from hashell.client.port import Ended
from hashelld.model.number import is_number


MARK: Final = "hashell-frame"
"""Begins the lines of the frame. Each has a line end of its own before it, as other output may lack its last one."""
OF_SSH: Final = 255
"""The exit code with which ssh reports its own failure."""
_BEGIN: Final = f"\n{MARK} begin\n"
_END: Final = re.compile(rf"\n{MARK} end ([0-9]{{1,3}})\n")
_FACT: Final = re.compile(rf"\n{MARK} fact (\S+)([^\n]*)\n")
_NO_ROOT: Final = re.compile(rf"\n{MARK} no-root (\S*) ([^\n]*)\n")
_CAUSE: Final = re.compile(r"ssh: |channel \d+: |\S+: Permission denied \(|Host key for |Bad owner |\S+: line \d+: Bad")
"""Lines of ssh that give the cause of its last line. Other lines may be the banner of a server."""
_UNREACHABLE: Final = re.compile(r"^ssh: connect to host ", re.MULTILINE)
_NO_LOGIN: Final = re.compile(
    r"^(ssh: |\S+: Permission denied \(|Host key verification failed|stdio forwarding failed|kex_exchange_ident"
    r"|Bad owner |\S+: terminating, \d+ bad conf|Received disconnect .* authentication failures"
    r"|Connection closed by \S+ port )",
    re.MULTILINE,
)
"""ssh says these only before it has sent the command."""


class Answer(Ended, frozen=True, kw_only=True):
    """The exit code, output and errors of a script, and the facts that it has told with `say` and `say_input`.

    If the script did not run to its end, `err` says why, and `code` is None, or 255 after a failure of ssh.
    """

    facts: tuple[tuple[str, tuple[bytes, ...]], ...] = ()
    has_run: bool = False
    """Is it known that the script has run to its end? If not, it may still have changed something."""
    no_root: str = ""
    """Why the script did not get the rights of root, although it has asked for them."""
    is_unbegun: bool = False
    """Is it known that the script has not begun?"""
    is_unreachable: bool = False
    """Has ssh found no server?"""

    @property
    def error(self) -> str:
        """One line that says why it has failed; empty if it has not. Programs say much before their last line."""
        return "" if self.code == 0 else error_of(self).splitlines()[-1].strip()

    def rows(self, name: str) -> list[tuple[bytes, ...]]:
        """The values of each fact of this name."""
        return [values for said, values in self.facts if said == name]

    def has(self, name: str) -> bool:
        """Was this fact told, with or without a value?"""
        return bool(self.rows(name))

    def data(self, name: str) -> bytes:
        """The last value of the first fact of this name; empty if there is none."""
        return next((values[-1] for values in self.rows(name) if values), b"")

    def text(self, name: str) -> str:
        """The same as text."""
        return self.data(name).decode(errors="replace")

    def texts(self, name: str) -> list[str]:
        """The last value of each fact of this name."""
        return [values[-1].decode(errors="replace") for values in self.rows(name) if values]

    def number(self, name: str) -> int | None:
        """The value as a whole number; None if it is none."""
        text = self.text(name).strip()
        return int(text) if is_number(text) else None


def error_of(ended: Ended) -> str:
    """What a failed command said, or else its exit code."""
    return ended.err.strip() or ended.out.strip() or f"exit code {ended.code}"


def time_ms_in(printed: str) -> int:
    """Read the output of `date +%s.%N`. Not every date knows %N, and not all cut it to a width."""
    seconds, _, nanoseconds = printed.strip().partition(".")
    if not is_number(seconds):
        return 0
    return int(seconds) * 1000 + (int(nanoseconds) // 1_000_000 if is_number(nanoseconds) else 0)


def read_answer(ended: Ended) -> Answer:
    """Read what ssh or sh has printed for a frame."""
    refusal = _NO_ROOT.search(ended.out.partition(_BEGIN)[0])
    no_root = f"{refusal[1]} is not root, and may not use sudo -n ({refusal[2]})" if refusal else ""
    if _BEGIN not in ended.out:
        code = OF_SSH if ended.code == OF_SSH else None
        # A connection that breaks, or a time limit, may swallow the mark of a script that has begun.
        has_exited = ended.code is not None and ended.code >= 0
        is_unbegun = bool(_NO_LOGIN.search(ended.err)) if ended.code == OF_SSH else has_exited
        return Answer(
            code=code,
            err=no_root or _why_not_begun(ended),
            no_root=no_root,
            is_unbegun=is_unbegun and _BEGIN not in ended.err,
            is_unreachable=bool(_UNREACHABLE.search(ended.err)),
        )
    out, code = _marked(ended.out)
    err = _marked(ended.err)[0] if _BEGIN in ended.err else ""
    try:
        facts = tuple((name, tuple(map(_value, values.split()))) for name, values in _FACT.findall(out))
    except ValueError:
        return Answer(code=None, err="the answer is damaged: another program of the login has printed into it")
    answer = Answer(code=code, out=_FACT.sub("", out), err=err, facts=facts, has_run=code is not None, no_root=no_root)
    if code is None:
        why = f"{err.strip()}\nthe connection ended before the script did".lstrip()
        return msgspec.structs.replace(answer, code=OF_SSH if ended.code == OF_SSH else None, err=why)
    return msgspec.structs.replace(answer, err=f"{error_of(answer)}; {no_root}") if code and no_root else answer


def _marked(printed: str) -> tuple[str, int | None]:
    """What stands between the marks, and the exit code in the second."""
    rest = printed.rpartition(_BEGIN)[2]
    end = _END.search(rest)
    return (rest[: end.start()], int(end[1])) if end else (rest, None)


def _value(word: str) -> bytes:
    return word[1:].encode() if word[0] == "=" else b64decode(word[1:], validate=True)


def _why_not_begun(ended: Ended) -> str:
    if ended.code is None:
        return ended.err
    errors = _lines(ended.err)
    if ended.code == OF_SSH and errors:
        return "; ".join((*filter(_CAUSE.match, errors[:-1]), errors[-1]))
    said = (_lines(ended.out) or errors or [f"exit code {ended.code}"])[-1]
    return f"the login does not run commands: {said}"


def _lines(printed: str) -> list[str]:
    return [line.strip() for line in printed.splitlines() if line.strip() and not line.startswith(MARK)]
