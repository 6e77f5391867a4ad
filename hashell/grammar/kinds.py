"""Kinds of arguments. A kind parses a word, offers completions, and says whether unknown words are refused.

The parameters of a command are annotated with the aliases below (`resource: ResourceRef`). A command can also declare
its own: `Verb = Annotated[str, choice("set", "delete", "show")]`.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from enum import Enum
from fnmatch import fnmatchcase
from typing import Annotated, Final

import msgspec
from msgspec.structs import replace

from hashell.grammar import machine
from hashell.grammar.offers import Files, Hint, OfAgent, OfNode, OfResource, Stem
from hashell.grammar.scope import Scope
from hashell.outcomes import Candidate
from hashelld.cib.document import Cib, Properties
from hashelld.model import duration, score
from hashelld.model.constraint import TicketConstraint
from hashelld.model.ids import NodeId, ResourceId
from hashelld.model.node import Node
from hashelld.model.resource import Clone, Group, Primitive, Tag, Template


Offer = Callable[[Scope, tuple[str, ...]], Iterable[Candidate]]


class BadWord(ValueError):
    """The word is not valid for its kind; the message says what is expected."""


class Use(Enum):
    """What a command does with a path. With --host, this decides on which machine the path is."""

    READ = "read"
    """It reads a file of the user, or the configurations in a directory."""
    WRITE = "write"
    """It writes a file for the user."""
    NODE = "node"
    """The path belongs to the machine where the command runs, such as /etc/hashell or a disk."""
    OTHER = "other"
    """Anything else, such as a directory to fill. It is refused with --host."""


class Kind(msgspec.Struct, frozen=True, kw_only=True):
    """One kind of argument.

    `parse` converts the word, or raises `BadWord`. `offer` returns candidates, given the scope and the earlier words of
    the command. With `is_known_only`, words that are not among the candidates are refused, with a suggestion. `is_rest`
    takes the rest of the line as typed; `is_raw` takes all further words, even if they look like options. `is_flag` is
    an option without a value. An option that `is_repeatable` can be given several times; its values become a tuple.
    """

    name: str
    help: str = ""
    parse: Callable[[str], object] = str
    offer: Offer | None = None
    is_known_only: bool = False
    accepts: Callable[[Scope, str, tuple[str, ...]], bool] | None = None
    """With `is_known_only`: is this word valid after the earlier ones, whether or not it is offered?"""
    is_rest: bool = False
    is_raw: bool = False
    is_flag: bool = False
    may_take: str = ""
    """The optional value of a flag, as the usage shows it."""
    takes_words: bool = False
    """A flag that the words up to the next option belong to, once the command has its arguments. It gives a tuple."""
    is_repeatable: bool = False
    is_path: bool = False
    use: Use = Use.OTHER
    is_free: bool = False
    """Any text is valid, and Tab shows `help` as a hint. Not for names that the cluster or the machine could offer."""
    is_value: bool = False
    """It can contain any character, also `;` and `>`. Unlike with `is_free`, its offer gives the hint if one is due."""
    takes_patterns: bool = False
    """Where a command takes several of these, a word such as `ca*` stands for all that match."""
    words: tuple[Candidate, ...] = ()
    """The literal words that can be typed, if there is a fixed list."""

    def candidates(self, scope: Scope, before: tuple[str, ...]) -> list[Candidate]:
        """The whole words that the kind offers here."""
        return [one for one in self.offers(scope, before) if not isinstance(one, Hint | Files | Stem)]

    def offers(self, scope: Scope, before: tuple[str, ...]) -> list[Candidate]:
        """All that the kind offers here: also hints, files and beginnings of words."""
        return [] if self.offer is None else list(self.offer(scope, before))

    def matches(self, pattern: str, scope: Scope, before: tuple[str, ...]) -> list[str] | None:
        """The resources and constraints that a pattern or a tag stands for; None if the word is neither."""
        if self.takes_patterns and self.name == "resource" and isinstance(tag := scope.cib().find(pattern), Tag):
            known = {one.text for one in self.candidates(scope, before)}
            return [name for name in tag.members if name in known]
        if not self.takes_patterns or not any(sign in pattern for sign in "*?["):
            return None
        cib = scope.cib()
        names = (one.text for one in self.candidates(scope, before) if fnmatchcase(one.text, pattern))
        return [name for name in names if not isinstance(cib.find(name), Node | Properties | None)]


def choice(*words: str, help: str = "") -> Kind:  # noqa: A002 - the clearest name in a declaration
    """A kind with a fixed list of words. A description can follow a word after a colon (`"on:switch it on"`)."""
    offered = tuple(Candidate(*word.split(":", 1)) for word in words)

    def parse(text: str) -> str:
        if text not in {one.text for one in offered}:
            raise BadWord(f"expected {', '.join(one.text for one in offered)}")
        return text

    return Kind(
        name="|".join(one.text for one in offered),
        help=help or (offered[0].description if len(offered) == 1 else ""),
        parse=parse,
        offer=lambda _scope, _before: offered,
        words=offered,
    )


def flag(help: str) -> Kind:  # noqa: A002 - as above
    """An option without a value."""
    return Kind(name="flag", help=help, is_flag=True)


def word(meaning: str, name: str = "word", offer: Offer | None = None) -> Kind:
    """Any word; `name` stands for it in the usage of an option. `offer` returns the usual ones."""
    return Kind(name=name, help=meaning, offer=offer, is_free=True)


def number(meaning: str, *usual: int) -> Kind:
    """A whole number; the usual ones are offered."""
    offer = always(*(Candidate(str(one)) for one in usual)) if usual else None
    return Kind(name="number", help=meaning, parse=_integer, offer=offer, is_free=True)


def always(*offered: Candidate) -> Offer:
    """An offer that does not depend on the cluster or on the line."""
    return lambda _scope, _before: offered


def span(meaning: str) -> Kind:
    """A duration, in milliseconds."""
    return Kind(name="duration", help=meaning, parse=_duration_ms, offer=always(*DURATIONS), is_free=True)


def path(meaning: str, use: Use = Use.OTHER) -> Kind:
    """A file or a directory."""
    return Kind(name="path", help=meaning, is_path=True, use=use)


def program(meaning: str, name: str = "word") -> Kind:
    """A command of the system; the programs of this machine are offered."""
    return word(meaning, name, lambda _scope, _before: machine.programs())


def user(meaning: str, name: str = "user") -> Kind:
    """The name of a user; those of this machine are offered."""
    return word(meaning, name, lambda _scope, _before: machine.users())


def resource_candidates(scope: Scope, before: tuple[str, ...] = ()) -> list[Candidate]:
    """Resources that can be started and stopped, without those already given."""
    given = frozenset(before)
    return [one for one in scope.cib().derived(_resources) if one.text not in given]


def _resources(cib: Cib) -> tuple[Candidate, ...]:
    """The prompt asks for these at every key."""
    return tuple(OfResource(found.id, _describe(found)) for found in cib.resources if not isinstance(found, Template))


def node_candidates(scope: Scope, before: tuple[str, ...] = ()) -> list[Candidate]:
    """The nodes of the cluster, without those already given."""
    return [OfNode(name, "node") for name in scope.node_names() if name not in before]


def object_candidates(scope: Scope, before: tuple[str, ...] = ()) -> list[Candidate]:
    """All objects of the configuration, without those already given. Nodes and properties come last."""
    objects = sorted(scope.cib().objects, key=lambda found: isinstance(found, Node | Properties))
    return [Candidate(found.id, _describe(found)) for found in objects if found.id not in before]


def constraint_candidates(scope: Scope, before: tuple[str, ...] = ()) -> list[Candidate]:
    """Constraints, without those already given."""
    return [Candidate(found.id, _describe(found)) for found in scope.cib().constraints if found.id not in before]


def group_candidates(scope: Scope, before: tuple[str, ...] = ()) -> list[Candidate]:
    """Groups, without those already given."""
    return [
        OfResource(found.id, _describe(found))
        for found in scope.cib().resources
        if isinstance(found, Group) and found.id not in before
    ]


def device_candidates(scope: Scope, before: tuple[str, ...] = ()) -> list[Candidate]:
    """Fencing devices, without those already given."""
    from hashelld.cib.resources import is_device

    cib = scope.cib()
    return [one for one in resource_candidates(scope, before) if is_device(cib, cib.find(one.text))]


def host_candidates(_scope: Scope, before: tuple[str, ...] = ()) -> list[Candidate]:
    """Machines that could become nodes, without those already given."""
    return [one for one in machine.hosts() if one.text not in {word.partition("=")[0] for word in before}]


def ticket_candidates(scope: Scope, _before: tuple[str, ...] = ()) -> list[Candidate]:
    """The tickets that constraints name."""
    found = (one for one in scope.cib().constraints if isinstance(one, TicketConstraint))
    return [Candidate(ticket, "ticket") for ticket in dict.fromkeys(one.ticket for one in found)]


def _describe(value: object) -> str:
    match value:
        case Primitive(agent=agent, template=template):
            return str(agent) if agent else f"@{template}"
        case Template(agent=agent):
            return f"template of {agent}"
        case Group(members=members):
            return f"group of {' '.join(members)}"
        case Clone(child=child):
            return f"clone of {child}"
        case Node():
            return "node"
        case Properties(kind=kind):
            return kind
        case _:
            return f"{type(value).__name__.lower()} constraint"


CLASSES: Final = {
    "ocf": "resource agent",
    "systemd": "systemd unit",
    "stonith": "fencing agent",
    "lsb": "init script",
    "service": "systemd unit or init script",
    "heartbeat": "old agent of Heartbeat 1",
}
"""The classes of agents, with short descriptions; the usual ones come first."""
COMMON_AGENTS: Final = (
    *(f"ocf:heartbeat:{name}" for name in ("IPaddr2", "Filesystem", "apache", "nginx", "pgsql", "mysql", "LVM-activate",
                                           "nfsserver", "exportfs", "VirtualDomain", "podman", "docker", "Dummy")),
    "ocf:hashell:Address",
    "ocf:linbit:drbd",
    "ocf:pacemaker:ping",
    *(f"stonith:fence_{name}" for name in ("ipmilan", "redfish", "sbd", "virsh", "vmware_rest", "aws", "azure_arm",
                                           "gce", "pve", "scsi", "apc_snmp")),
)  # fmt: skip
"""The agents that most clusters use."""


def agent_candidates(scope: Scope, _before: tuple[str, ...] = ()) -> list[Candidate]:
    """The installed agents by their full names. The common ones come first."""
    ranks = {name: at for at, name in enumerate((*COMMON_AGENTS, *CLASSES))}
    found = [OfAgent(name, CLASSES.get(name.partition(":")[0], ""), full_name=name) for name in scope.agents.offered()]
    return sorted(found, key=lambda one: ranks.get(one.text, ranks.get(one.text.partition(":")[0], len(ranks))))


def fence_agent_candidates(scope: Scope, _before: tuple[str, ...] = ()) -> list[Candidate]:
    """The installed fencing agents, without their class."""
    return candidates_of_class(scope, "stonith")


def candidates_of_class(scope: Scope, standard: str) -> list[Candidate]:
    """The installed agents of a class, without that class."""
    found = (one for one in agent_candidates(scope) if one.text.startswith(f"{standard}:"))
    return [replace(one, text=one.text.partition(":")[2]) for one in found]


def with_title(candidate: Candidate, scope: Scope) -> Candidate:
    """The candidate as a menu shows it: an agent is described by its title, if it has one."""
    if not isinstance(candidate, OfAgent):
        return candidate
    return Candidate(candidate.text, scope.agents.title(candidate.full_name) or candidate.description)


def _score(text: str) -> int:
    found = score.parse_score(text)
    if found is None:
        raise BadWord("expected a score: a number, inf or -inf")
    return found


def _duration_ms(text: str) -> int:
    found = duration.parse_duration(text)
    if found is None:
        raise BadWord("expected a duration such as 10s, 300ms or 2min")
    return found


def _integer(text: str) -> int:
    try:
        number = int(text)
    except ValueError:
        raise BadWord("expected a whole number") from None
    if number.bit_length() > 63:
        raise BadWord("this number is too large")
    return number


def _on_off(text: str) -> bool:
    match text.lower():
        case "on" | "true" | "yes":
            return True
        case "off" | "false" | "no":
            return False
        case _:
            raise BadWord("expected on or off")


SCORES: Final = (
    Candidate("inf", "always (infinity)"),
    Candidate("-inf", "never"),
    Candidate("100", "prefer"),
    Candidate("0", "no preference"),
)
_ON_OFF: Final = (Candidate("on"), Candidate("off"))
DURATIONS: Final = tuple(Candidate(text) for text in ("10s", "30s", "1min", "5min", "1h"))

ResourceRef = Annotated[
    ResourceId,
    Kind(name="resource", help="a resource's id", offer=resource_candidates, is_known_only=True, takes_patterns=True),
]
GroupRef = Annotated[
    ResourceId, Kind(name="group", help="a group's id", offer=group_candidates, is_known_only=True, takes_patterns=True)
]
NodeRef = Annotated[NodeId, Kind(name="node", help="a node's name", offer=node_candidates, is_known_only=True)]
ObjectRef = Annotated[
    str, Kind(name="id", help="an object's id", offer=object_candidates, is_known_only=True, takes_patterns=True)
]
AgentName = Annotated[str, Kind(name="agent", help="class:provider:type, or a type alone", offer=agent_candidates)]
Score = Annotated[int, Kind(name="score", help="a number, inf or -inf", parse=_score, offer=lambda _s, _b: SCORES)]
Integer = Annotated[int, number("")]
OnOff = Annotated[bool, Kind(name="on|off", parse=_on_off, offer=lambda _s, _b: _ON_OFF, words=_ON_OFF)]
Word = Annotated[str, word("")]
Path = Annotated[str, path("a file, or - for standard input", Use.READ)]
OutputPath = Annotated[str, path("a file, or - for standard output", Use.WRITE)]
Rest = Annotated[str, Kind(name="text", help="the rest of the line, as typed", is_rest=True)]
Flag = Annotated[bool, Kind(name="flag", is_flag=True)]
DRY_RUN: Final = flag("change nothing, and show what would happen")
DryRun = Annotated[bool, DRY_RUN]
ShowSecrets = Annotated[bool, flag("show passwords on a terminal, too")]
SetVerb = Annotated[str, choice("set:set NAME to VALUE", "delete:delete NAME", "show:print NAME, or all")]
Cascade = Annotated[bool, flag("also change or delete objects that refer to it")]
KeepRunning = Annotated[bool, flag("leave the services running, without the cluster")]
Limit = Annotated[int, number("show only this many of the newest entries", 10, 50, 500)]
Wait = Annotated[
    bool,
    Kind(name="flag", help="wait until the change is done (default: at most 10min)", is_flag=True, may_take="TIME"),
]


def _primitives(scope: Scope, before: tuple[str, ...]) -> list[Candidate]:
    names = {r.id for r in scope.cib().resources if isinstance(r, Primitive)}
    return [one for one in resource_candidates(scope, before) if one.text in names]


PrimitiveRef = Annotated[
    ResourceId,
    Kind(name="primitive", help="a primitive's id", offer=_primitives, is_known_only=True, takes_patterns=True),
]
