"""For fakes of ssh and sh: what a frame prints, and which script a call runs."""

from __future__ import annotations

import shlex
from base64 import b64encode
from collections.abc import Sequence

from hashell.client.port import Ended
from hashell.cluster.ssh.answer import MARK, OF_SSH, Answer, read_answer


def fact(name: str, *values: str | bytes | int) -> str:
    """What `say` prints."""
    coded = (b64encode(value if isinstance(value, bytes) else str(value).encode()).decode() for value in values)
    return f"\n{MARK} fact {name}{''.join(f' :{one}' for one in coded)}\n"


def in_frame(ended: Ended) -> Ended:
    """What ssh or sh prints if a script ends like this. A failure of ssh itself stays as it is."""
    if ended.code in (None, OF_SSH) or f"{MARK} begin" in ended.out:
        return ended
    begin, end = f"\n{MARK} begin\n", f"\n{MARK} end {ended.code}\n"
    return Ended(code=ended.code, out=f"{begin}{ended.out}{end}", err=f"{begin}{ended.err}{end}")


def answer_with(*printed: str, code: int = 0, err: str = "") -> Answer:
    """The answer of a script that prints these facts and texts."""
    return read_answer(in_frame(Ended(code=code, out="".join(printed), err=err)))


def script_of(command: Sequence[str]) -> str:
    """The name of the script that a call of ssh or sh runs; empty for other calls."""
    words = shlex.split(command[-1]) if "ssh" in command else list(command)
    return words[-1] if words[:2] == ["sh", "-s"] or (words[-4:-2] == ["sh", "-c"] and "dd bs" in words[-2]) else ""


def values_in(text: str) -> dict[str, str]:
    """The values that the script in a frame is given, if it is made of one file."""
    script = shlex.split(text[: text.index("\ncommand=")].removeprefix("{\n"))[0]
    assignments = script.rpartition("# shellcheck shell=sh")[0].rpartition("\n}\n\n")[2]
    return dict(word.split("=", 1) for word in shlex.split(assignments))
