"""Scripts for `hashell script`: statements of the configure language with parameters, for common services.

A script is a text. Its first lines begin with `#:`. The first of them is the summary; the others describe one parameter
each: `#: NAME: description`, or `#: NAME=DEFAULT: description`. In the statements, {NAME} is replaced by its value.
"""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from typing import Final

import msgspec

from hashell.errors import Refused, Usage
from hashell.grammar.mistake import did_you_mean
from hashell.grammar.words import quote


MARK: Final = "#:"
_PARAMETER: Final = re.compile(r"([a-z][a-z0-9_-]*)(?:=([^:]*))?: *(.+)")
_PLACE: Final = re.compile(r"\{([a-z][a-z0-9_-]*|cluster\.(?:nodes|commas|size))\}")


class Wanted(msgspec.Struct, frozen=True):
    """A parameter of a script; without a default it is required."""

    name: str
    default: str | None
    help: str


class Recipe(msgspec.Struct, frozen=True, kw_only=True):
    """A parsed script."""

    name: str
    summary: str
    parameters: tuple[Wanted, ...]
    text: str
    """The statements."""

    def values(self, given: Mapping[str, str], nodes: Sequence[str]) -> dict[str, str]:
        """The value of each parameter in a cluster of these nodes; raises `Usage` for missing or unknown ones."""
        names = [one.name for one in self.parameters]
        for name in given:
            if name not in names:
                raise Usage(f"{self.name} has no parameter '{name}'. {did_you_mean(name, names)}".strip())
        missing = [one.name for one in self.parameters if one.default is None and one.name not in given]
        if missing:
            raise Usage(f"{self.name} needs {' '.join(f'{name}=…' for name in missing)}: script show {self.name}")
        values = {"cluster.nodes": " ".join(nodes), "cluster.commas": ",".join(nodes), "cluster.size": str(len(nodes))}
        for one in self.parameters:
            values[one.name] = given[one.name] if one.name in given else filled(one.default or "", values)
        return values

    def statements(self, values: Mapping[str, str]) -> str:
        """The statements with all values filled in, each as one word."""
        return filled(self.text, {name: quote(value) for name, value in values.items()})


def filled(text: str, values: Mapping[str, str]) -> str:
    """A text with a value in the place of each {NAME} that has one. Braces in a value stay as they are."""
    return _PLACE.sub(lambda place: values.get(place[1], place[0]), text)


def read_recipe(name: str, text: str) -> Recipe:
    """Parse a script; raises `Refused` if it is not valid."""
    lines = text.strip().splitlines()
    head = [line.removeprefix(MARK).strip() for line in lines if line.startswith(MARK)]
    if not head:
        raise Refused(f"{name} is not a script: it must start with a line '{MARK} SUMMARY'.")
    found = [_PARAMETER.fullmatch(line) for line in head[1:]]
    parameters = tuple(Wanted(one[1], one[2], one[3]) for one in found if one is not None)
    if len(parameters) != len(head) - 1:
        raise Refused(f"{name}: every line with {MARK} after the first must be '{MARK} NAME: DESCRIPTION'.")
    body = "\n".join(line for line in lines if not line.startswith(MARK))
    unknown = {place[1] for place in _PLACE.finditer(body) if "." not in place[1]} - {one.name for one in parameters}
    if unknown:
        raise Refused(f"{name} uses {' '.join(sorted(unknown))} without a line '{MARK} NAME: DESCRIPTION' for it.")
    return Recipe(name=name, summary=head[0], parameters=parameters, text=f"{body}\n")
