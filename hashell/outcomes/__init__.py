"""The results of commands: only data. Views turn them into text, `--json` prints them unchanged."""

from __future__ import annotations

import enum
from typing import TYPE_CHECKING, Final

import msgspec


if TYPE_CHECKING:
    # Outcomes with these are only encoded, which needs no types; most commands need none of these modules.
    from collections.abc import Collection

    from hashell.outcomes.deep_check import DeepCheck
    from hashell.outcomes.explanation import Explanation
    from hashell.outcomes.fencing import LastFenced, PowerAnswer
    from hashell.outcomes.objects import ObjectData
    from hashell.outcomes.obstacles import Obstacle
    from hashell.outcomes.readiness import Loss
    from hashell.outcomes.status import Instance, Leftover, NodeLine, OperationLine, TicketLine
    from hashelld.model.incident import Incident
    from hashelld.policy.graph import Blocked, Transition
    from hashelld.wire.client import StatusIs
    from hashelld.wire.said import Said


class Message(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True, tag="said"):
    """A short message; `data` has the same information for programs."""

    text: str
    data: dict[str, object] = {}
    warnings: tuple[str, ...] = ()
    """Printed to standard error."""
    is_bad: bool = False
    """The command worked, but it found a problem: the exit code is 1."""
    notes: tuple[str, ...] = ()
    """Printed to standard error as they are."""
    effect: str = ""
    """What the cluster does because of the command, and what comes next. Without a terminal: to standard error."""


class Verbatim(Message, frozen=True):
    """A message whose text is not ours, such as a value or a log: a terminal gets its lines unbroken."""


class Table(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True, tag="table"):
    """A table of plain text."""

    title: str = ""
    columns: tuple[str, ...]
    """The names of the columns in JSON; they stay as they were released."""
    headings: tuple[str, ...] = ()
    """What people see above the columns, if it differs."""
    rows: tuple[tuple[str, ...], ...]
    told: tuple[tuple[str, ...], ...] = ()
    """What people see in the rows, if it differs: words instead of codes."""
    note: str = ""
    is_log: bool = False
    """The newest rows come last, and must stay in sight."""
    is_bad: bool = False
    """The command has failed on a node, which the note names on standard error: the exit code is 1."""


class Incidents(msgspec.Struct, frozen=True, kw_only=True, tag="incidents"):
    """Incidents, the newest last. Programs get them; people see the table, or the narrow one if need be."""

    incidents: tuple[Incident, ...]
    table: Table
    planned_table: Table | None = None
    """Among outages: the planned interruptions, which people see apart."""
    narrow_table: Table | None = None
    note: str = ""
    """Says which incidents are left out."""


class Listing(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True, tag="listing"):
    """Text in the configure language (`language` is crm), XML, a man page or a diff; highlighted on a terminal."""

    text: str
    language: str = "crm"
    has_prose: bool = False
    """The lines that are no statements are for people, so a terminal may show them wrapped."""
    told: str = ""
    """For people, beside the text: what the cluster would do because of a difference. Printed to standard error."""
    exit_code: int = 0
    """For `pcs`, which answers some questions by its exit code, and for the dry run of an import."""
    data: dict[str, object] = {}
    """For programs, beside the text."""
    objects: tuple[ObjectData, ...] | None = None
    """For programs: the objects of a configuration."""


class HelpPart(msgspec.Struct, frozen=True, kw_only=True):
    """A part of a help: sentences, lines to type, or names with their meanings."""

    title: str = ""
    text: str = ""
    is_typed: bool = False
    """The text is a usage or examples, and its lines stay as they are."""
    rows: tuple[tuple[str, str], ...] = ()
    lines: tuple[tuple[str, str, str], ...] = ()
    """Lines that are laid out already. Each is a heading, a command and a text, which follow each other directly."""


class Help(Listing, frozen=True, kw_only=True, tag="listing"):
    """A help. Pipes and programs get it as a listing of plain text; a terminal draws its parts."""

    parts: tuple[HelpPart, ...] = ()


class CheckState(enum.Enum):
    """The verdict of `check`, in the order of the exit codes that monitoring systems expect."""

    OK = "ok"
    WARNING = "warning"
    CRITICAL = "critical"
    UNKNOWN = "unknown"

    @property
    def exit_code(self) -> int:
        """0 for OK to 3 for UNKNOWN."""
        return list(CheckState).index(self)


CRITICAL: Final = CheckState.CRITICAL
WARNING: Final = CheckState.WARNING
NOTE: Final = CheckState.OK
"""The severity of a finding that is only told: it changes no verdict."""
_GRAVE: Final = frozenset({"DOUBLE", "FENCING", "LOST", "FAILED", "NO FENCE", "UNSAFE", "SECRET"})


class Summary(msgspec.Struct, frozen=True, omit_defaults=True):
    """A finding as it is told when it stands for its whole fault."""

    text: str
    words: tuple[str, ...] = ()
    """Why, in the words of the service or the device."""
    advice: str = ""
    command: str = ""
    services: tuple[str, ...] = ()
    """The outermost resources that it is about."""
    subject: str = ""
    """The service or node, unless the text names it."""
    since: str = ""
    outlook: str = ""
    """What the cluster does about it, as a sentence."""

    @property
    def headline(self) -> str:
        """`shop, since 13:05 (4 min): nginx does not start on any node`."""
        head = ", ".join(filter(None, (self.subject, self.since)))
        return f"{head}: {self.text}" if head else self.text


class Finding(msgspec.Struct, frozen=True, omit_defaults=True):
    """One thing that is wrong. `hashell.status.findings` makes them, and describes all kinds and labels."""

    state: CheckState
    """The severity: CRITICAL, WARNING or NOTE."""
    kind: str
    """A word that `check --ignore` takes."""
    label: str
    """The word before it in the status."""
    text: str
    resource: str = ""
    node: str = ""
    resources: tuple[str, ...] = ()
    """All resources that it is about, if it may be more than `resource`."""
    command: str = ""
    """The command that helps, or tells more."""
    advice: str = ""
    """What to do, in words."""
    fault: str = ""
    """Findings that have the same value here tell the same fault."""
    causes: tuple[str, ...] = ()
    """The faults from which it follows."""
    summary: Summary | None = None

    @property
    def brief(self) -> Summary:
        """Its summary, or else its own words. A warning that has a command leaves its advice to `cluster health`."""
        is_needless = self.advice in self.text or (self.command and self.state is not CRITICAL)
        return self.summary or Summary(self.text, (), "" if is_needless else self.advice, self.command)

    @property
    def severity(self) -> str:
        """critical, warning or note."""
        return "note" if self.state is NOTE else self.state.value

    @property
    def is_grave(self) -> bool:
        """Is it critical, or a warning of something that is broken and not only needs attention? It is shown in red."""
        return self.state is CRITICAL or (self.state is WARNING and self.label in _GRAVE)

    def is_about(self, names: Collection[str]) -> bool:
        """Does it concern one of these resources?"""
        return any(name in names for name in (self.resource, *self.resources))


class StatusReport(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True, tag="status"):
    """The status of the cluster."""

    status: StatusIs
    nodes: tuple[NodeLine, ...]
    instances: tuple[Instance, ...]
    leftovers: tuple[Leftover, ...] = ()
    is_in_maintenance: bool = False
    """The whole cluster is in maintenance."""
    words: tuple[str, ...] = ()
    """The words given to `status`: bynode, full or noheaders, and extra parts: failcounts, ops, timing."""
    names: tuple[str, ...] = ()
    """The resources and nodes that were asked for. If there are any, only `status` is of the whole cluster."""
    operations: tuple[OperationLine, ...] = ()
    tickets: tuple[TicketLine, ...] = ()
    findings: tuple[Finding, ...] = ()
    """What is wrong, the worst first."""
    readiness: Readiness | None = None
    """What each loss would do; only after a thorough search."""
    source: str = ""
    """`shadow NAME` or `file NAME`; empty for the cluster."""


class Change(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True):
    """What a plan does to one resource or, if `resource` is empty, to a node, and in which steps."""

    verb: str
    """start, stop, move, migrate, restart, promote, demote, re-promote, reload, start and stop.

    For a node: fence, cut off, unfence, let go.
    """
    resource: str = ""
    nodes: tuple[str, ...] = ()
    """Where it happens; for a move, the nodes that the resource leaves."""
    to: str | None = None
    detail: str = ""
    """For a node: how it is fenced, or which device cuts it off. For a resource: "Promoted" if it ends up promoted."""
    reason: str = ""
    first_step: int = 0
    last_step: int = 0


class Planned(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True, tag="plan"):
    """What the cluster would do."""

    transition: Transition
    diff: str = ""
    changes: tuple[Change, ...] = ()
    steps: tuple[int, ...] = ()
    """The earliest step of each action, from 1; 0 is for events that need no action."""
    unchanged: tuple[str, ...] = ()
    """Active resources that do not change."""
    nowhere: tuple[str, ...] = ()
    """Services that are running, and would not run any more because of the change; not those stopped by name."""
    unpromoted: tuple[str, ...] = ()
    """Services that would go on running, but without a promoted instance."""
    deeds: tuple[str, ...] = ()
    """What hashell itself would do besides a commit, such as "write /etc/hosts"."""
    has_plan: bool = True
    """False if the deeds do not concern what the cluster runs."""
    errors: tuple[str, ...] = ()
    """Why the draft cannot be committed."""
    obstacles: tuple[Obstacle, ...] = ()
    """What would keep the change from its effect. The warnings tell it, too."""
    warnings: tuple[str, ...] = ()
    """Printed to standard error."""


class RuleTested(msgspec.Struct, frozen=True):
    """The rules of a location, and on each node the attributes that they read; None if one is not set."""

    location: str
    text: str
    values: dict[str, dict[str, str | None]]


class Why(msgspec.Struct, frozen=True, tag="why"):
    """Why a resource runs where it does. `findings` are those of the status about its outage or its failures."""

    explanation: Explanation
    said: tuple[Said, ...] = ()
    """What its agents said last on each node."""
    tickets: tuple[TicketLine, ...] = ()
    """The tickets that it needs, or that hold it back."""
    rules: tuple[RuleTested, ...] = ()
    obstacles: tuple[Obstacle, ...] = ()
    """What keeps it from running, or from being promoted."""
    findings: tuple[Finding, ...] = ()


class Branch(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True):
    """A resource, or a ticket, in a tree of dependencies."""

    name: str
    container: str = ""
    """For people: "group of cache and queue", "clone of db"."""
    state: str = ""
    """For people: "Started on node1"."""
    nodes: tuple[str, ...] = ()
    """The nodes on which it is active."""
    relation: str = ""
    """How it is related to the resource above it: "web runs with vip and starts after it"."""
    constraints: tuple[str, ...] = ()
    """The constraints that say so."""
    needs: tuple[Branch, ...] = ()
    needed_by: tuple[Branch, ...] = ()
    is_repeated: bool = False
    """Its branches stand where it appears first."""
    has_more: bool = False
    """Its branches are left out, because the tree is too deep."""


class Dependencies(msgspec.Struct, frozen=True, kw_only=True, tag="tree"):
    """What a resource needs and what needs it; without `resource`, all resources with what needs them."""

    resource: str = ""
    trees: tuple[Branch, ...]


class Simulated(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True):
    """The simulation of one CIB: the actions, their dependencies, and where resources run afterwards."""

    file: str
    error: str = ""
    notes: tuple[str, ...] = ()
    """What was changed to read the file, or is unknown in it."""
    about: str = ""
    """The state before: nodes, quorum and time."""
    placement: tuple[tuple[str, str, str], ...] = ()
    """The resource, node and role of every active instance."""
    actions: tuple[str, ...] = ()
    edges: tuple[tuple[int, int], ...] = ()
    """Dependencies, as pairs of indexes into `actions`: first, then."""
    reasons: tuple[str, ...] = ()
    """The reason for each of `actions`."""
    blocked: tuple[Blocked, ...] = ()
    assumed: tuple[str, ...] = ()
    """The assumed events, as text."""
    plans: tuple[Planned, ...] = ()
    """The plan; if actions were made to fail, also the plan that follows."""
    failed: tuple[str, ...] = ()
    skipped: tuple[str, ...] = ()
    """Actions that were not started because an action that they depend on failed."""
    missed: tuple[str, ...] = ()
    """Actions that should fail, but that are not in the plan."""


class Simulation(msgspec.Struct, frozen=True, kw_only=True, tag="simulation"):
    """The simulations of several CIBs; with --json, one line for each."""

    files: tuple[Simulated, ...]


class Readiness(msgspec.Struct, frozen=True, kw_only=True, tag="readiness"):
    """The answer to `cluster readiness`."""

    is_ready: bool
    summary: str
    losses: tuple[Loss, ...] = ()
    placement: tuple[tuple[str, str, str], ...] = ()
    """The resource, node and role of each instance before any loss."""
    assumed: tuple[str, ...] = ()
    """Actions whose duration has not been measured."""
    notes: tuple[str, ...] = ()
    is_detailed: bool = False
    """The losses were asked for by name."""
    deep: DeepCheck | None = None
    """What --deep has found on the nodes."""
    has_fault: bool = False
    """It is known not to be ready, even if it would survive each loss."""

    @property
    def word(self) -> str:
        """The verdict in a word or two."""
        if self.is_ready:
            return "Ready"
        is_open = bool(self.losses) and not self.has_fault and not any(loss.fails for loss in self.losses)
        return "Readiness unknown" if is_open else "Not ready"

    @property
    def verdict(self) -> str:
        """The verdict as a sentence."""
        return f"{self.word}: {self.summary}."

    def beside(self, fault: str) -> Readiness:
        """A cluster with a critical fault is not ready, whatever losses it would survive. Empty: it has none."""
        if not fault or not self.is_ready:
            return self
        return msgspec.structs.replace(self, is_ready=False, has_fault=True, summary=fault)


class FencingHealth(msgspec.Struct, frozen=True, kw_only=True, tag="fencing"):
    """The answer to `cluster health --fencing`."""

    is_working: bool
    """No finding is critical."""
    asked_from: tuple[str, ...]
    """The nodes that have taken part."""
    answers: tuple[PowerAnswer, ...]
    last_fenced: tuple[LastFenced, ...]
    findings: tuple[Finding, ...]


class Figure(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True):
    """A value for the graphs of a monitoring system, with its thresholds."""

    name: str
    value: float
    warning: str = ""
    critical: str = ""
    max: float | None = None


class Checked(msgspec.Struct, frozen=True, kw_only=True, tag="check"):
    """The answer to `check`."""

    state: CheckState
    summary: str
    findings: tuple[Finding, ...] = ()
    figures: tuple[Figure, ...] = ()
    readiness: str = ""
    """The verdict of `cluster readiness`; empty without quorum, and if only a resource or node was checked."""


class LastWords(msgspec.Struct, frozen=True, order=True):
    """The reason that an agent gave for its newest failure."""

    at_ms: int
    resource: str
    operation: str
    node: str
    text: str


class Section(msgspec.Struct, frozen=True, kw_only=True):
    """A part of a description: the answer of a command, or why it has none."""

    title: str
    command: str
    answer: Outcome | None = None
    error: str = ""


class Description(msgspec.Struct, frozen=True, kw_only=True, tag="description"):
    """All about one thing. Its `kind` is resource, node or object."""

    kind: str
    name: str
    nodes: tuple[NodeLine, ...]
    instances: tuple[Instance, ...]
    findings: tuple[Finding, ...]
    last_words: LastWords | None
    sections: tuple[Section, ...]


class Candidate(msgspec.Struct, frozen=True):
    """One completion: the text to insert, and a short description."""

    text: str
    description: str = ""


Outcome = (
    Message
    | Table
    | Incidents
    | Listing
    | StatusReport
    | Planned
    | Why
    | Dependencies
    | Description
    | Simulation
    | Readiness
    | FencingHealth
    | Checked
)
