"""A script for nodes: a file of POSIX sh, and the values of its variables."""

from __future__ import annotations

import os
import shlex
from base64 import b64encode
from collections.abc import Sequence
from pathlib import Path
from typing import TypeAlias

import msgspec

from hashell.errors import Refused
from hashell.files import read_file
from hashelld.model.text import LINES


Value: TypeAlias = "str | int | bytes | os.PathLike[str] | Sequence[Value]"


class Script(msgspec.Struct, frozen=True):
    """What is run on a node. It can use the functions in functions.sh and put.sh.

    The file begins with `# shellcheck shell=sh`, and names what it is given: `: "${unit?}" "${port?}"`.
    """

    name: str
    """The name of its file, without .sh. Dry runs, `ps` and the log of sudo show it."""
    text: str
    values: dict[str, Value] = {}

    @classmethod
    def beside(cls, module_file: str, file_name: str) -> Script:
        """Read a file in the folder of a module. Call it at import: `cluster rolling` may replace the files later."""
        path = Path(module_file).with_name(file_name)
        return cls(path.stem, read_file(str(path), LINES))

    def given(self, /, **values: Value) -> Script:
        """The script with these shell variables set.

        Text, paths and numbers arrive as they are. True is `yes`, and False is empty. Bytes are printed by
        `decoded "$name"`. A list becomes the arguments by `eval "set -- $name"`; its items may be lists again.
        """
        return Script(self.name, self.text, {**self.values, **values})

    def __add__(self, other: Script) -> Script:
        """One after the other in the same shell, under the name of the second. Each gets its values when it begins.

        The first may be a file of functions. If it is a step whose failure must end the script, it has to `exit`.
        """
        return Script(other.name, self.source + other.source)

    @property
    def source(self) -> str:
        """The assignments, and then the text."""
        assignments = "".join(f"{name}={shlex.quote(_as_text(value))}\n" for name, value in self.values.items())
        return f"{assignments}{self.text}\n"


def _as_text(value: Value) -> str:
    if isinstance(value, bool):
        return "yes" if value else ""
    if isinstance(value, int):
        return str(value)
    if isinstance(value, bytes):
        return b64encode(value).decode()
    if not isinstance(value, str | os.PathLike):
        return shlex.join(map(_as_text, value))
    if "\0" in (text := os.fspath(value)):
        raise Refused("A text with a NUL character cannot be given to a node.")
    return text
