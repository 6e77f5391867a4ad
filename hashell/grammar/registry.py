"""The registry of commands. A command is a decorated, typed function; parsing, completion, help and man pages use it.

To start fast, the shell imports only the module of the command that it runs, and reads the annotations of a function
when it needs the parameters.
"""

from __future__ import annotations

import importlib
from collections.abc import Callable, Iterator
from functools import cache, cached_property
from types import FunctionType
from typing import Final, ParamSpec, TypeVar, cast

import msgspec

from hashell.grammar.index import ROWS, SHORT_FORMS
from hashell.grammar.kinds import DRY_RUN, Integer, Kind, Word
from hashelld.model.wording import listed


EVERYWHERE: Final = "*"
"""The pseudo level for commands that work at every level (`up`, `help`, …)."""

P = ParamSpec("P")
R = TypeVar("R")


class Level(msgspec.Struct, frozen=True, kw_only=True):
    """A level of the prompt."""

    help: str
    aliases: tuple[str, ...] = ()
    alone: str = ""
    """The command that the level's name stands for if no other follows. Only `cd` enters such a level."""


LEVELS: Final[dict[str, Level]] = {
    "": Level(help="the top"),
    "resource": Level(help="add, start, stop and move what the cluster runs", aliases=("rsc",)),
    "node": Level(help="standby, fencing and attributes of the machines"),
    "constraint": Level(help="placement and start order of resources", alone="list"),
    "stonith": Level(help="add and test fencing devices, and fence nodes", alone="status"),
    "configure": Level(help="edit the configuration in a draft, and commit it", aliases=("cf", "cfg")),
    "cluster": Level(help="setup, daemons, quorum, patching and backup"),
    "cib": Level(help="shadow configurations, to try changes"),
    "maintenance": Level(help="suspend the management of resources"),
    "history": Level(help="changes and their effects"),
    "ra": Level(help="resource agents and their parameters"),
    "script": Level(help="recipes for services, addresses and fencing"),
    "tools": Level(help="compatibility commands, such as crm_mon"),
    "options": Level(help="preferences of this user"),
    EVERYWHERE: Level(help="in every level"),
}


CHOICE_WIDTH: Final = 40
"""A longer list of literal words is not shown in the usage, but below it."""
_NAMED: Final = frozenset({"resource", "primitive", "group", "node", "shadow", "script", "device", "constraint"})
"""The kinds of things that are given by their names."""
_IN_WORDS: Final = {
    "id": "the id of an object",
    "new": "the new id",
    "line": "a command line",
    "node": "a node with its address",
    "source": "what to import",
    "statement": "the rest of the statement",
    "type": "the type of an agent",
    "shadow": "a name for the shadow",
}


class Parameter(msgspec.Struct, frozen=True, kw_only=True):
    """One parameter of a command. `name` is as users type it, but without the dashes of an option."""

    name: str
    variable: str
    kind: Kind
    is_optional: bool = False
    is_repeated: bool = False
    is_option: bool = False

    @property
    def usage(self) -> str:
        """`RESOURCE`, `[NODE]`, `[RESOURCE …]`, `[--limit NUMBER]`, `[--node NODE …]`."""
        if self.is_option:
            more = " …" if self.kind.is_repeatable else ""
            return f"[{self._flag}]" if self.kind.is_flag else f"[--{self.name} {self.placeholder}{more}]"
        if self.is_repeated:
            return f"[{self.placeholder} …]"
        return f"[{self.placeholder}]" if self.is_optional else self.placeholder

    @property
    def in_words(self) -> str:
        """What it is, to follow "needs": `the name of a resource`, `set, delete or show`."""
        if self.kind.words:
            return listed((word.text for word in self.kind.words), "or")
        if self.kind.is_path and self.name == "path":
            return "the path of a file"
        if self.kind.name in _NAMED:
            return f"the name of a {self.kind.name}"
        return _IN_WORDS.get(self.name) or f"{'an' if self.name[0] in 'aeio' else 'a'} {self.name}"

    @property
    def placeholder(self) -> str:
        """Stands for the value in the usage: literal words if there are few, otherwise a name in capitals."""
        if self.kind.words and not self.kind.accepts and len(self.kind.name) <= CHOICE_WIDTH:
            return self.kind.name
        return (self.kind.name if self.is_option and not self.kind.words else self.name).upper()

    @property
    def _flag(self) -> str:
        return f"--{self.name} [{self.kind.may_take}]" if self.kind.may_take else f"--{self.name}"

    def explained(self) -> list[tuple[str, str]]:
        """The literal words with their meanings, or the placeholder with the meaning of the value."""
        if self.kind.is_flag:
            return [(self._flag, self.kind.help)]
        if self.is_option:
            return [(f"--{self.name} {self.placeholder}", self.kind.help)]
        if any(word.description for word in self.kind.words):
            return [(word.text, word.description) for word in self.kind.words]
        if self.placeholder != self.name.upper():
            return []  # The usage already lists the words.
        meaning = self.kind.help or ", ".join(word.text for word in self.kind.words)
        return [(self.placeholder, meaning)] if meaning else []


_DRY_RUN: Final = Parameter(name="dry-run", variable="dry_run", kind=DRY_RUN, is_optional=True, is_option=True)


class Command(msgspec.Struct, eq=False, dict=True):
    """One command: its level, names and function."""

    level: str
    name: str
    function: Callable[..., object]
    aliases: tuple[str, ...]
    examples: tuple[str, ...]
    is_exact: bool
    destroys: bool = False
    in_web: bool = False
    changes: bool = False
    """Can it change the cluster, the draft, a file or a machine? Then it takes --dry-run."""

    @property
    def path(self) -> str:
        """The level and name, as typed at the top."""
        return f"{self.level} {self.name}" if self.level not in ("", EVERYWHERE) else self.name

    @property
    def summary(self) -> str:
        """The first line of the function's docstring."""
        return (self.function.__doc__ or "").strip().partition("\n")[0]

    @property
    def details(self) -> str:
        """The rest of the docstring, without indentation."""
        lines = (self.function.__doc__ or "").strip().splitlines()[1:]
        return "\n".join(line.strip() for line in lines).strip()

    @cached_property
    def parameters(self) -> tuple[Parameter, ...]:
        """The parameters, read from the function's signature at first use."""
        own = tuple(_parameters(cast("FunctionType", self.function)))
        return (*own, _DRY_RUN) if self.changes and not self.has_own_dry_run else own

    @property
    def has_own_dry_run(self) -> bool:
        """Does the function take `dry_run`, to show a preview of its own?"""
        return _DRY_RUN.variable in self.function.__annotations__

    @property
    def positionals(self) -> tuple[Parameter, ...]:
        """The parameters that are not options."""
        return tuple(one for one in self.parameters if not one.is_option)

    @property
    def options(self) -> tuple[Parameter, ...]:
        """The parameters that are given as `--name`."""
        return tuple(one for one in self.parameters if one.is_option)

    @property
    def takes_rest(self) -> bool:
        """Does the command take the rest of the line as typed?"""
        return any(one.kind.is_rest for one in self.parameters)

    @property
    def usage(self) -> str:
        """The command with its parameters, in one line."""
        return " ".join((self.path, *(one.usage for one in self.parameters)))


REGISTRY: Final[dict[str, dict[str, Command]]] = {}
"""Level -> name -> command. Importing the modules of the commands fills it."""


def command(
    *path: str,
    aliases: tuple[str, ...] = (),
    examples: tuple[str, ...] = (),
    stops: bool = False,
    destroys: bool = False,
    in_web: bool = False,
    changes: bool = False,
) -> Callable[[Callable[P, R]], Callable[P, R]]:
    """Register a function as a command; `path` is its level and name, or only its name at the top.

    With `changes` it can change the cluster, the draft, a file or a machine, and so takes --dry-run. `stops`,
    `destroys` and `in_web` imply that.

    With `stops` (it interrupts a service) or `destroys` (it deletes something) the command cannot be abbreviated.
    With `destroys`, which includes fencing, it cannot be typed without its level either.

    With `in_web` it changes the cluster and nothing else: it reads and writes no files, and starts no programs, on the
    machine where it is run. Only such commands are run for people who are elsewhere, in a browser.
    """
    level, name = (path[0], path[1]) if len(path) == 2 else ("", path[0])
    assert level in LEVELS, f"{level} is not a level"

    def register(function: Callable[P, R]) -> Callable[P, R]:
        of_level = REGISTRY.setdefault(level, {})
        assert name not in of_level, f"{level} {name} is registered twice"
        of_level[name] = Command(
            level,
            name,
            function,
            aliases=aliases,
            examples=examples,
            is_exact=stops or destroys,
            destroys=destroys,
            in_web=in_web,
            changes=changes or stops or destroys or in_web,
        )
        return function

    return register


def commands_of(level: str) -> dict[str, Command]:
    """Import the modules of a level, and return its commands by name, including those of every level."""
    for module in dict.fromkeys(row[0] for place in (level, EVERYWHERE) for row in _rows(place).values()):
        importlib.import_module(module)
    return {**REGISTRY.get(EVERYWHERE, {}), **REGISTRY.get(level, {})}


def exact_command(level: str, word: str) -> Command | None:
    """The command with exactly this name; only its module is imported."""
    for place in (level, EVERYWHERE):
        row = _rows(place).get(word)
        if row is not None:
            importlib.import_module(row[0])
            return REGISTRY[place].get(word)
    return None


def short_command(word: str, level: str) -> Command | None:
    """The command that a word stands for without its level.

    Inside `configure`, users expect changes to go into the draft. So only commands that change nothing are found there.
    """
    found = exact_command(*SHORT_FORMS[word]) if word in SHORT_FORMS else None
    return None if found is None or (found.changes and level == "configure") else found


def summaries(level: str) -> dict[str, str]:
    """The commands of a level (without those of every level), each with its summary."""
    return {name: summary for name, (_module, summary) in _rows(level).items()}


def summary_of(path: str) -> str:
    """The summary of a command, given as typed at the top. Its module is not imported."""
    level, _, name = path.rpartition(" ")
    if not level and name in LEVELS:
        level, name = name, LEVELS[name].alone
    return _rows(level)[name][1]


@cache
def _rows(level: str) -> dict[str, tuple[str, str]]:
    """Name -> module and summary, from the generated index of commands."""
    rows = (line.split(maxsplit=3) for line in ROWS.splitlines() if line.startswith(f"{level or '-'} "))
    return {name: (f"hashell.{module}", summary) for _level, name, module, summary in rows}


def all_commands() -> Iterator[Command]:
    """All commands, by level and name. The index is made from this, so it is not used here."""
    import pkgutil

    for found in pkgutil.walk_packages(importlib.import_module("hashell.commands").__path__, "hashell.commands."):
        importlib.import_module(found.name)
    importlib.import_module("hashell.web.command")
    for level in LEVELS:
        for name in sorted(REGISTRY.get(level, {})):
            yield REGISTRY[level][name]


def _parameters(function: FunctionType) -> Iterator[Parameter]:
    code = function.__code__
    places = code.co_varnames[1 : code.co_argcount]  # The first is the session.
    optional_from = len(places) - len(function.__defaults__ or ())
    for at, variable in enumerate(places):
        yield _parameter(function, variable, is_optional=at >= optional_from)
    named = code.co_varnames[code.co_argcount : code.co_argcount + code.co_kwonlyargcount]
    if code.co_flags & 0x04:  # The function takes *arguments.
        variable = code.co_varnames[code.co_argcount + code.co_kwonlyargcount]
        yield _parameter(function, variable, is_optional=True, is_repeated=True)
    for variable in named:
        yield _parameter(function, variable, is_optional=True, is_option=True)


def _parameter(
    function: FunctionType, variable: str, *, is_optional: bool, is_repeated: bool = False, is_option: bool = False
) -> Parameter:
    return Parameter(
        name=variable.strip("_").replace("_", "-"),
        variable=variable,
        kind=_kind_of(function, variable),
        is_optional=is_optional,
        is_repeated=is_repeated,
        is_option=is_option,
    )


def _kind_of(function: FunctionType, variable: str) -> Kind:
    """The kind of a parameter. Its annotation is the name of an alias, `str` or `int`, optionally with `| None`."""
    written = str(function.__annotations__[variable]).removesuffix(" | None").strip()
    alias: object = {"str": Word, "int": Integer}.get(written) or function.__globals__[written]
    kind = getattr(alias, "__metadata__", (None,))[0]
    assert isinstance(kind, Kind), f"{function.__name__}: {variable} is annotated {written}, which has no kind"
    return kind
