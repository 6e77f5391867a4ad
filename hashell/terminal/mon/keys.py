"""The keys of `mon`, and the command lines that they run. The hints and the help are made from these tables."""

from __future__ import annotations

from itertools import groupby
from typing import Final

import msgspec

from hashell.grammar.words import quote
from hashell.outcomes import StatusReport
from hashell.views.layout import Cell, columns
from hashell.views.rows import Item, Sort
from hashell.views.theme import Style, Theme


class Change(msgspec.Struct, frozen=True):
    """A key that changes the cluster. In its texts, `{}` stands for the selected name."""

    key: str
    sort: Sort | None
    """What must be selected; None: the key is about the whole cluster."""
    hint: str
    question: str
    line: str


class Proposal(msgspec.Struct, frozen=True, kw_only=True):
    """A command line that runs if the user agrees."""

    question: str
    line: str
    targets: tuple[str, ...] = ()
    """Possible last words of the line; the arrow keys select one."""
    target: int = 0

    @property
    def chosen(self) -> str:
        """The line with the selected target."""
        return f"{self.line} {quote(self.targets[self.target])}" if self.targets else self.line


_STANDBY: Final = Change("s", Sort.NODE, "standby", "Put {} in standby?", "node standby {}")
_ONLINE: Final = Change("s", Sort.NODE, "online", "End the standby of {}?", "node online {}")
_START: Final = Change("u", Sort.RESOURCE, "start", "Start {}?", "resource start {}")
_STOP: Final = Change("x", Sort.RESOURCE, "stop", "Stop {}?", "resource stop {}")
_MOVE: Final = Change("m", Sort.RESOURCE, "move", "Move {} to", "resource move {}")
_CLEAR: Final = Change("M", Sort.RESOURCE, "unmove", "Let the cluster place {} again?", "resource clear {}")
_RESTART: Final = Change("r", Sort.RESOURCE, "restart", "Restart {}?", "resource restart {}")
_CLEANUP: Final = Change(
    "c", Sort.RESOURCE, "clean up", "Clear the failures of {}, and probe it again?", "resource cleanup {}"
)
_HOME: Final = Change("f", Sort.RESOURCE, "failback", "Move {} back to its home?", "failback {}")
_TO_NODE: Final = Change("f", Sort.NODE, "failback", "Move back what belongs on {}?", "failback --node {}")
_ALL_HOME: Final = Change("F", None, "failback of all", "Move all resources back to their homes?", "failback")
CHANGES: Final = (_STANDBY, _ONLINE, _START, _STOP, _RESTART, _MOVE, _CLEAR, _CLEANUP, _HOME, _TO_NODE, _ALL_HOME)

_LOOKING: Final = (
    ("arrows", "select a node or a resource; also k j, g G, PgUp PgDn"),
    ("Tab", "select the next one that has a problem"),
    ("Enter", "describe it: why, failures, dependencies, operations"),
    ("w", "why the resource runs where it does"),
    ("/", "filter by name, node, state or agent: /db*, /node1 !stopped"),
    (":", "run any command; Tab completes, the up arrow recalls"),
    ("n", "show resources below their nodes, or apart"),
    ("p, E", "show all problems, all events; e hides the events"),
    ("Esc", "close what is open, or end the filter"),
    ("q", "quit"),
)


def help_lines(theme: Theme) -> list[str]:
    """All keys. Those that change something are shown with their commands."""
    changing = []
    for key, same in groupby(CHANGES, key=lambda one: one.key):
        changes = list(same)
        lines = map(_usage, changes)
        hints = dict.fromkeys(one.hint for one in changes)
        changing.append([Cell(key, Style.KEYWORD), Cell(", ".join(hints)), Cell(", ".join(lines), Style.NAME)])
    return [
        *columns(theme, ([Cell(key, Style.KEYWORD), Cell(text)] for key, text in _LOOKING)),
        "",
        theme.paint("These show what their command would do (--dry-run), and ask:", Style.HEADING),
        *columns(theme, changing),
    ]


def _usage(change: Change) -> str:
    line = change.line.format(change.sort.name if change.sort else "")
    return f"{line} NODE" if change is _MOVE else line


def changes_for(item: Item | None, report: StatusReport) -> tuple[Change, ...]:
    """What the keys do with an item, the most likely first."""
    if item is None:
        return (_ALL_HOME,)
    if item.sort is Sort.NODE:
        is_in_standby = any(node.node == item.name and node.state == "standby" for node in report.nodes)
        return (_ONLINE if is_in_standby else _STANDBY, _TO_NODE, _ALL_HOME)
    parts = [one for one in report.instances if item.name in (one.resource, one.group)]
    needed = (
        (_CLEANUP, any(one.has_failed for one in parts)),
        (_START, any(one.is_to_stop for one in parts)),
        (_HOME, any(one.label == "AWAY" and one.is_about((item.name,)) for one in report.findings)),
        (_CLEAR, any(left.resource == item.name for left in report.leftovers)),
    )
    first = [change for change, is_needed in needed if is_needed]
    return tuple(dict.fromkeys((*first, _MOVE, _STOP, _HOME, _CLEANUP, _RESTART, _START, _CLEAR, _ALL_HOME)))


def proposal_for(key: str, item: Item | None, report: StatusReport) -> Proposal | str:
    """What a key of `CHANGES` would do with an item, or why it does nothing."""
    change = next((one for one in changes_for(item, report) if one.key == key), None)
    if change is None:
        sorts = dict.fromkeys(one.sort.value for one in CHANGES if one.key == key and one.sort)
        return f"First select a {' or a '.join(sorts)} with the arrow keys."
    name = "" if item is None else item.name
    targets = _targets(name, report) if change is _MOVE else ()
    if change is _MOVE and not targets:
        return f"There is no other node for {name}."
    return Proposal(question=change.question.format(name), line=change.line.format(quote(name)), targets=targets)


def _targets(name: str, report: StatusReport) -> tuple[str, ...]:
    here = {node for one in report.instances if name in (one.resource, one.group) for node in one.nodes}
    return tuple(node.node for node in report.nodes if node.state == "online" and node.node not in here)
