"""What the functions for the commands of pcs get, and what they return."""

from __future__ import annotations

from collections.abc import Callable, Container, Mapping

import msgspec

from hashell.compat.pcs.refusal import PcsRefused
from hashell.grammar.scope import AgentSource
from hashell.session.session import Session
from hashelld.answers.times import LastChange
from hashelld.cib.document import Cib
from hashelld.cib.properties import properties
from hashelld.cib.view import ClusterView
from hashelld.model.ids import ID_LENGTH_MAX, ResourceId, is_id
from hashelld.model.resource import Agent, Bundle, Clone, Group, Primitive
from hashelld.wire.client import Request, StatusIs


def _no_view() -> ClusterView:
    return ClusterView(cib=Cib(), nodes=(), now_ms=0)


class Job(msgspec.Struct, frozen=True, kw_only=True):
    """One line: the words behind the command, the options, the configuration, and the installed agents."""

    words: tuple[str, ...] = ()
    given: Mapping[str, str] = {}
    """The options of the line that the command has to carry out. `has` and `value` read them."""
    declared: frozenset[str] = frozenset()
    """All options that the command's row says it carries out."""
    cib: Cib = Cib()
    agents: AgentSource
    is_file: bool = False
    """The line is for a CIB file, not for a cluster."""
    is_own: bool = False
    """The line is a command of hashell. It keeps the options of an operation that it does not name; pcs drops them."""
    view: Callable[[], ClusterView] = _no_view
    """The state of the cluster; it is asked only if it is needed."""
    software: str = ""
    """What runs the cluster; empty for a file."""
    serial: int = 0
    """The number of the configuration's version."""
    status: Callable[[], StatusIs | None] = lambda: None
    """What the daemon reports; None if none answers."""
    last_change: Callable[[], LastChange] = LastChange
    as_shown: Callable[[Cib], Cib] = lambda cib: cib
    """Adds the properties that Pacemaker sets itself, such as `dc-version`. They are printed, but never stored."""
    is_live: bool = False
    """A cluster will carry out the change: it is not for a file or a shadow, and not a dry run."""
    validate: Callable[[Agent, str, dict[str, str]], str] = lambda *_: ""
    """Has an agent check the parameters of a resource, and returns its objection."""

    @property
    def cluster_name(self) -> str:
        """The name in the configuration, else that of the running cluster."""
        return properties(self.cib).cluster_name or ("" if self.is_file else self.cluster())

    def cluster(self) -> str:
        """The name of the running cluster."""
        status = self.status()
        return "" if status is None else status.cluster

    def has(self, option: str) -> bool:
        """Was this option given?"""
        return self.value(option) is not None

    def value(self, option: str) -> str | None:
        """The value of an option, empty for a flag; None if it was not given."""
        assert option in self.declared, f"the command's row does not declare {option}"
        return self.given.get(option)

    @property
    def is_forced(self) -> bool:
        """Was --force given?"""
        return self.has("--force")


class Changed(msgspec.Struct, frozen=True):
    """The configuration after the line, and what pcs says about it."""

    cib: Cib
    notes: tuple[str, ...] = ()
    is_copy: bool = False
    """It comes from an earlier copy of the configuration: what agents have written since stays as it is."""
    expected: Mapping[str, bool] = {}
    """Resources that have to run, or not to run, after --wait."""
    stops_first: tuple[str, ...] = ()
    """For a dry run: the resources that the real one stops before the change."""


class Own(msgspec.Struct, frozen=True):
    """Commands of hashell that do what the line says, as lists of words."""

    commands: tuple[tuple[str, ...], ...]
    then: Function | None = None
    """What follows when they have succeeded; it gets the configuration as it is then."""
    otherwise: str = ""
    """What is said below the error if they fail."""
    requests: tuple[Request, ...] = ()
    """What several commands send, so that a dry run shows them as a whole."""


class Shown(msgspec.Struct, frozen=True):
    """Text that pcs prints; nothing is changed."""

    text: str
    language: str = "text"
    told: str = ""
    """Printed to standard error."""
    code: int = 0
    """The exit code."""


class Asking(msgspec.Struct, frozen=True):
    """What is shown needs more of the cluster than a job has."""

    answer: Callable[[Session], Shown]


Reply = Changed | Own | Shown | Asking
Function = Callable[[Job], Reply]


def own(*words: str) -> Own:
    """One command of hashell; empty words are left out."""
    return Own((tuple(word for word in words if word),))


AnyResource = Primitive | Group | Clone | Bundle


def resource_in(cib: Cib, name: str) -> AnyResource | None:
    """The primitive, group, clone or bundle with this id."""
    found = cib.find(name)
    return found if isinstance(found, Primitive | Group | Clone | Bundle) else None


def is_device(value: object) -> bool:
    """Is this a fencing device?"""
    return isinstance(value, Primitive) and value.agent is not None and value.agent.standard == "stonith"


def check_new_id(cib: Cib, name: str, what: str) -> str:
    """Refuse an id that is not valid or already in use."""
    if not name:
        raise PcsRefused(f"{what} cannot be empty")
    if not is_id(name):
        wrong = name[0] if not is_id(name[0]) else next((sign for sign in name if not is_id(f"a{sign}")), "")
        where = "first character for a" if not is_id(name[0]) else "character for a"
        text = f"'{wrong}' is not a valid {where} {what}" if wrong else f"it is longer than {ID_LENGTH_MAX} characters"
        raise PcsRefused(f"invalid {what} '{name}', {text}")
    if cib.find(name) is not None and cib.node(name) is None:  # type: ignore[arg-type]
        raise PcsRefused(f"'{name}' already exists")
    return name


def free_id(cib: Cib, wanted: str) -> str:
    """The id, with a number behind it if it is in use."""
    return free_name(wanted, {found.id for found in cib.objects})


def free_name(wanted: str, used: Container[str | None]) -> str:
    """The name, with a number behind it if it is one of those used."""
    at = 0
    while (name := f"{wanted}-{at}" if at else wanted) in used:
        at += 1
    return name


def as_id(text: str) -> ResourceId:
    """The text as a resource's id."""
    return ResourceId(text)
