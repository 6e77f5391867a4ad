"""Recipes for `hashell script`: statements of the configure language with parameters and preconditions.

The lines that begin with `#:` are the header. The first is the summary; each other one is a parameter, a precondition,
the advice for the precondition before it, other defaults, or a next step. hashell-recipes(5) describes them.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Collection, Mapping, Sequence
from fnmatch import fnmatchcase
from typing import Final

import msgspec

from hashell.cluster.recipes.defaults import META, NOT_FOR_PACEMAKER
from hashell.cluster.recipes.setting_tests import Or
from hashell.cluster.recipes.vocabulary import TERMS
from hashell.distributions import fitted
from hashell.errors import Refused, Usage
from hashell.grammar.words import quote, split
from hashell.settings import HASHELLD, PACEMAKER
from hashelld.cib.diagnostic import suggest
from hashelld.model.addresses.floating import ADDRESS, IPADDR2
from hashelld.model.agents.units import UNIT_TIMEOUT


MARK: Final = "#:"
THIS_NODE: Final = "this.node"
"""In a precondition: the node on which it is checked."""
_CHECK: Final = "ocf:hashell:Check"
_TIMEOUTS: Final = "cluster.unit-timeouts"
_DEFAULTS: Final = "cluster.defaults"
_POSTGRESQL: Final = "cluster.postgresql"
UNKNOWN_VERSION: Final = "UNKNOWN-VERSION"
_STANDBY: Final = "each.standby"
FROM_CLUSTER: Final = {
    "cluster.nodes": "the names of the nodes",
    "cluster.nodes-with-commas": "the names of the nodes, with commas between them",
    "cluster.size": "the number of nodes",
    "cluster.address-agent": f"{ADDRESS}, or {IPADDR2} on Pacemaker and in a file",
    "cluster.check-agent": f"{_CHECK}, or nothing on Pacemaker",
    "cluster.software": "what runs the cluster: hashelld or Pacemaker",
    _TIMEOUTS: "nothing, or timeouts for a unit where the cluster's defaults are too short, as on Pacemaker",
    _DEFAULTS: " ".join(map("=".join, META.items())) + ", except what its line or rsc_defaults sets",
    _POSTGRESQL: "the major version of PostgreSQL that is installed on this machine",
    _STANDBY: "each node but the one in the parameter primary; the line is repeated",
}
"""The places that are no parameters, with their meanings."""
_PARAMETER: Final = re.compile(r"([a-z][a-z0-9_-]*)(?:=([^:]*))?: *(.+)")
_CONDITION: Final = re.compile(r" *(\{if ([a-z][a-z0-9_-]*)(?: not ([^ {}]+))?\} ).*?(?= \\$|$)")
_PLACE: Final = re.compile(r"\{([a-z][a-z0-9_-]*|" + "|".join(map(re.escape, (*FROM_CLUSTER, THIS_NODE))) + r")\}")


class Wanted(msgspec.Struct, frozen=True):
    """A parameter of a script; without a default it is required."""

    name: str
    default: str | None
    help: str


class Layout(msgspec.Struct, frozen=True):
    """Other defaults, for a machine that has all of these paths. They may contain wildcards."""

    paths: tuple[str, ...]
    defaults: dict[str, str]


class When(msgspec.Struct, frozen=True):
    """`with` or `without` before a precondition, and `NAME` or `NAME=PATTERN,…`."""

    word: str
    parameter: str
    patterns: str
    """Values with wildcards, and commas between them. Empty for any value."""

    def holds(self, values: Mapping[str, str]) -> bool:
        """Has the parameter such a value, or not, as the word asks?"""
        has = any(fnmatchcase(values[self.parameter], one) for one in (self.patterns or "?*").split(","))
        return has == (self.word == "with")


class Precondition(msgspec.Struct, frozen=True, kw_only=True):
    """What must hold before a script runs, in a word of `TERMS`."""

    term: str
    arguments: tuple[str, ...]
    is_required: bool
    """Otherwise it is only advised."""
    advice: str = ""
    conditions: tuple[When, ...] = ()

    def applies(self, values: Mapping[str, str]) -> bool:
        """Is it to be checked with these values?"""
        return all(one.holds(values) for one in self.conditions)

    def with_values(self, values: Mapping[str, str]) -> tuple[str, ...]:
        """Its arguments. A value stays within its argument, whatever it contains."""
        return tuple(Or(word) if word == "or" else filled(word, values) for word in self.arguments)

    def sentence(self, values: Mapping[str, str]) -> str:
        """What must hold."""
        when = "" if values else "".join(f" ({one.word} {one.parameter}={one.patterns})" for one in self.conditions)
        return TERMS[self.term].sentence(self.with_values({**values, THIS_NODE: "NODE"})) + when

    def remedy(self, values: Mapping[str, str], os_release: str) -> str:
        """What to do if it does not hold on a machine with this operating system."""
        own = TERMS[self.term].advice.format(*self.with_values(values))
        return fitted(filled(self.advice, values), os_release) or own or f"see to it that {self.sentence(values)}"


class Recipe(msgspec.Struct, frozen=True, kw_only=True):
    """A parsed script."""

    name: str
    summary: str
    parameters: tuple[Wanted, ...]
    preconditions: tuple[Precondition, ...]
    next_steps: tuple[str, ...]
    text: str
    """The statements."""
    layouts: tuple[Layout, ...] = ()

    def on(self, has_path: Callable[[str], bool]) -> Recipe:
        """The recipe with the defaults of the first layout that a machine has."""
        other = next((one.defaults for one in self.layouts if all(map(has_path, one.paths))), {})
        parameters = tuple(Wanted(one.name, other.get(one.name, one.default), one.help) for one in self.parameters)
        return msgspec.structs.replace(self, parameters=parameters)

    def values(
        self,
        given: Mapping[str, str],
        nodes: Sequence[str],
        software: str = "",
        *,
        preset: Collection[str] = (),
        postgresql: Sequence[str] = (),
    ) -> dict[str, str]:
        """The value of each parameter in a cluster of these nodes; raises `Usage` for missing or unknown ones.

        `preset` has the names in rsc_defaults, and `postgresql` the installed versions.
        """
        names = [one.name for one in self.parameters]
        for name in given:
            if name not in names:
                raise Usage(f"{self.name} has no parameter '{name}'. {suggest(name, names)}".strip())
        missing = [one.name for one in self.parameters if one.default is None and one.name not in given]
        if missing:
            raise Usage(f"{self.name} needs {' '.join(f'{name}=…' for name in missing)}: script show {self.name}")
        values = {
            "cluster.nodes": " ".join(nodes),
            "cluster.nodes-with-commas": ",".join(nodes),
            "cluster.size": str(len(nodes)),
            "cluster.address-agent": str(ADDRESS if software == HASHELLD else IPADDR2),
            "cluster.check-agent": _CHECK if software == HASHELLD else "",
            "cluster.software": software,
            _DEFAULTS: " ".join(f"{name}={value}" for name, value in META.items() if name not in preset),
            _POSTGRESQL: postgresql[0] if len(postgresql) == 1 else UNKNOWN_VERSION,
        }
        for one in self.parameters:
            values[one.name] = given[one.name] if one.name in given else filled(one.default or "", values)
        timeouts = f"timeout={UNIT_TIMEOUT} op start timeout={UNIT_TIMEOUT} op stop timeout={UNIT_TIMEOUT}"
        # hashelld gives a unit the time that systemd gives it. Pacemaker would give it only 20 s.
        has_own_timeouts = software == HASHELLD and values.get("class") != "lsb"
        return values | {_TIMEOUTS: "" if has_own_timeouts else timeouts}

    def statements(self, values: Mapping[str, str]) -> str:
        """The statements with all values filled in, each but the timeouts and defaults as one word."""
        words = {name: value if name == _TIMEOUTS else quote(value) for name, value in values.items()}
        standbys = [node for node in values.get("cluster.nodes", "").split() if node != values.get("primary")]
        left_out = NOT_FOR_PACEMAKER if values.get("cluster.software", "").lower() == PACEMAKER else ()
        shared = [one for one in values.get(_DEFAULTS, "").split() if one not in left_out]
        lines: list[str] = []
        for written in self.text.splitlines():
            line = _CONDITION.sub(lambda it: "" if values[it[2]] in ("", it[3]) else it[0].replace(it[1], ""), written)
            if f"{{{_DEFAULTS}}}" in line:
                line = " ".join(word for word in line.split(" ") if word not in left_out)
            defaults = " ".join(one for one in shared if f" {one.partition('=')[0]}=" not in line)
            if not defaults:
                line = line.removesuffix(f" meta {{{_DEFAULTS}}}")
            if line not in ("", " \\") or not written:
                nodes = standbys if f"{{{_STANDBY}}}" in line else [""]
                lines += (filled(line, words | {_DEFAULTS: defaults, _STANDBY: node}) for node in nodes)
        return "".join(f"{line}\n" for line in lines)


def filled(text: str, values: Mapping[str, str]) -> str:
    """A text with a value in the place of each {NAME} that has one. Braces in a value stay as they are."""
    return _PLACE.sub(lambda place: values.get(place[1], place[0]), text)


def read_recipe(name: str, text: str) -> Recipe:
    """Parse a script; raises `Refused` if it is not valid."""
    lines = text.strip().splitlines()
    head = [line.removeprefix(MARK).strip() for line in lines if line.startswith(MARK)]
    if not head:
        raise Refused(f"{name} is not a recipe: it must start with a line '{MARK} SUMMARY'.")
    parameters: list[Wanted] = []
    preconditions: list[Precondition] = []
    steps: list[str] = []
    layouts: list[Layout] = []
    used = [body := "\n".join(line for line in lines if not line.startswith(MARK))]
    for line in head[1:]:
        if found := _PARAMETER.fullmatch(line):
            parameters.append(Wanted(found[1], found[2], found[3]))
            continue
        used.append(line)
        match line.split(maxsplit=1):
            case ["needs" | "advises" as word, rest]:
                preconditions.append(_precondition(name, rest, is_required=word == "needs"))
            case ["else", rest] if preconditions:
                advice = f"{preconditions[-1].advice} {rest}".strip()
                preconditions[-1] = msgspec.structs.replace(preconditions[-1], advice=advice)
            case ["next", rest]:
                steps.append(rest)
            case ["where", rest]:
                layouts.append(_layout(name, rest))
            case _:
                raise Refused(
                    f"{name}: '{MARK} {line}' is neither '{MARK} NAME: DESCRIPTION', nor a line with needs, advises, "
                    "else, where or next: see man hashell-recipes."
                )
    places = {place[1] for part in used for place in _PLACE.finditer(part) if "." not in place[1]}
    places |= {found[2] for line in body.splitlines() if (found := _CONDITION.search(line))}
    places |= {when.parameter for one in preconditions for when in one.conditions}
    places |= {parameter for one in layouts for parameter in one.defaults}
    if unknown := places - {one.name for one in parameters}:
        raise Refused(f"{name} uses {' '.join(sorted(unknown))} without a line '{MARK} NAME: DESCRIPTION' for it.")
    return Recipe(
        name=name,
        summary=head[0],
        parameters=tuple(parameters),
        preconditions=tuple(preconditions),
        next_steps=tuple(steps),
        text=f"{body}\n",
        layouts=tuple(layouts),
    )


def _layout(name: str, text: str) -> Layout:
    paths = tuple(word for word in text.split() if word.startswith("/"))
    pairs = [word.partition("=") for word in text.split() if word not in paths]
    if not paths or not all(equals for _, equals, _ in pairs):
        raise Refused(f"{name}: 'where {text}' must have the form 'where /PATH… NAME=DEFAULT…'.")
    return Layout(paths, {parameter: default for parameter, _, default in pairs})


def _precondition(name: str, text: str, *, is_required: bool) -> Precondition:
    words = split(text)
    rest, conditions = [word.text for word in words], []
    while len(rest) > 2 and rest[0] in ("with", "without"):
        word, subject, *rest = rest
        conditions.append(When(word, *subject.partition("=")[::2]))
    term, *arguments = rest or [text]
    if term not in TERMS:
        hint = suggest(term, TERMS) or "man hashell-recipes lists them."
        raise Refused(f"{name}: there is no precondition '{term}'. {hint}")
    found = Precondition(term=term, arguments=tuple(arguments), is_required=is_required, conditions=tuple(conditions))
    if not words[-1].is_closed or not TERMS[term].accepts(found.with_values({})):
        raise Refused(f"{name}: '{text}' must have the form '{f'{term} {TERMS[term].usage}'.strip()}'.")
    return found
