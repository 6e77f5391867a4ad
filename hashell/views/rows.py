"""The nodes and resources in `mon` and `describe`: one line for each, in the words of `status`."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from enum import Enum
from fnmatch import fnmatchcase
from itertools import groupby

import msgspec

from hashell.outcomes import CRITICAL, Finding, StatusReport
from hashell.outcomes.status import UNKNOWN, Instance, NodeLine
from hashell.views.faults import faults_in
from hashell.views.findings import ALIKE_MAX, style_of
from hashell.views.layout import Cell, columns, table_width
from hashell.views.render import WIDTH_PIPE
from hashell.views.status import AGENT_AT, instance_cells, node_cells, ticket_cells
from hashell.views.theme import Style, Theme
from hashell.views.unknown import role_of
from hashelld.model.controls import clean


class Sort(Enum):
    """The kind of object that a line shows."""

    NODE = "node"
    RESOURCE = "resource"


class Item(msgspec.Struct, frozen=True):
    """A node or resource that can be selected."""

    sort: Sort
    name: str
    place: str = ""
    """Tells the lines of one resource apart: its role, or the node that it stands below."""


class Row(msgspec.Struct, frozen=True):
    """A line of the list, with colours. It may be wider than the screen."""

    text: str
    item: Item | None = None
    names: str = ""
    """The names of the item, its nodes, its group and its agent. A filter finds any part of them."""
    words: str = ""
    """Its state and notes. A filter finds the beginnings of these words, so that `db` does not find `standby`."""
    above: tuple[int, ...] = ()
    """The rows that stay in sight as long as this one does: its headings."""


def rows_of(report: StatusReport, theme: Theme, *, by_node: bool = False, rest: str = "") -> list[Row]:
    """All rows: nodes and then resources, or each node with its resources. `rest` counts services without a row."""
    made = _Rows(report, theme)
    return made.by_node() if by_node else made.apart(rest)


def state_lines(nodes: tuple[NodeLine, ...], instances: tuple[Instance, ...], theme: Theme) -> list[str]:
    """The lines of some nodes and resources, without headings."""
    return [row.text for row in _Rows(_Excerpt(nodes, instances), theme).apart() if row.item is not None]


def filtered(rows: Sequence[Row], wanted: str) -> list[Row]:
    """The rows that match a filter, with their headings."""
    if not wanted:
        return list(rows)
    found = {at for at, row in enumerate(rows) if matches(row, wanted)}
    kept = [rows[at] for at in sorted(found.union(*(rows[at].above for at in found)))]
    return kept[1:] if kept and not kept[0].text else kept


def matches(row: Row, wanted: str) -> bool:
    """Is this an item with all words of a filter? `*` stands for any text, and `!` before a word negates it."""
    return row.item is not None and all(_has(row, word) for word in wanted.lower().split() if word != "!")


def _has(row: Row, word: str) -> bool:
    if word.startswith("!"):
        return not _has(row, word[1:])
    names, words = row.names.lower(), row.words.lower().split()
    if "*" in word:
        return any(fnmatchcase(one, word) for one in (*names.split(), *words))
    return word in names or any(one.startswith(word) for one in words)


def nearest(items: Sequence[Item], wanted: Item | None, at: int) -> int:
    """Where an item is now: itself, else another line of the same name, else whatever has taken its place `at`."""
    if wanted in items:
        return items.index(wanted)
    same = (place for place, one in enumerate(items) if wanted and (one.sort, one.name) == (wanted.sort, wanted.name))
    return next(same, max(min(at, len(items) - 1), 0))


class _Excerpt(msgspec.Struct, frozen=True):
    nodes: tuple[NodeLine, ...]
    instances: tuple[Instance, ...]
    findings: tuple[()] = ()
    tickets: tuple[()] = ()


def _items_of(finding: Finding) -> list[Item]:
    names = filter(None, (finding.resource, *finding.resources))
    return [Item(Sort.RESOURCE, name) for name in names] or [Item(Sort.NODE, finding.node)]


def _labels_of(report: StatusReport | _Excerpt) -> dict[Item, Cell]:
    """At most one label for each row. As in the status, a mere consequence has none, and a warning is not repeated."""
    states = {Item(Sort.NODE, node.node): node.state.upper() for node in report.nodes}
    states |= {Item(Sort.RESOURCE, one.resource): role_of(one)[0].upper() for one in report.instances}
    first: dict[Item, Finding] = {}
    for fault in faults_in(report.findings):
        for one in (fault.finding, *(other for other in fault.folded if other.state is CRITICAL)):
            for item in _items_of(one):
                first.setdefault(item, one)
    counts = Counter(one.label for one in first.values())
    return {
        item: Cell(one.label, style_of(one))
        for item, one in first.items()
        if one.label != states.get(item)  # The row says that already.
        if one.is_grave or counts[one.label] <= ALIKE_MAX
    }


class _Rows:
    def __init__(self, report: StatusReport | _Excerpt, theme: Theme) -> None:
        self._report = report
        self._theme = theme
        self._rows: list[Row] = []
        self._labels = _labels_of(report)
        self._all_labels: dict[Item, str] = {}
        """A filter also finds the labels that are not shown."""
        for one in report.findings:
            for item in _items_of(one):
                self._all_labels[item] = f"{self._all_labels.get(item, '')} {one.label}"

    def apart(self, rest: str = "") -> list[Row]:
        report = self._report
        above = self._heading("Nodes") if report.nodes else ()
        for node, line in zip(report.nodes, self._node_lines("  "), strict=True):
            self._add_node(node, line, above)
        above = self._heading("Resources" if report.instances or rest else "No resources are configured.")
        lines = iter(self._lines([self._cells(one) for one in report.instances], "  ", AGENT_AT))
        for (group, container), members in groupby(report.instances, key=lambda one: (one.group, one.container)):
            within = (*above, len(self._rows)) if group else above
            if group:
                item = Item(Sort.RESOURCE, group)
                label = self._label(item)
                text = f"  {clean(container) or 'group'} {self._theme.paint(clean(group), Style.NAME)}"
                text += f"  {self._theme.paint(label.text, label.style)}" if label.text else ""
                self._rows.append(Row(text, item, group, self._words(item, text), above))
            for one in members:
                self._add_instance(one, next(lines), one.role, within)
        if rest:
            self._rows.append(Row(f"  {rest}", above=above))
        if report.tickets:
            above = self._heading("Tickets")
            self._rows += [
                Row(line, above=above) for line in self._lines(list(map(ticket_cells, report.tickets)), "  ")
            ]
        return self._rows

    def by_node(self) -> list[Row]:
        report = self._report
        placed = [(one, str(node)) for one in report.instances for node in role_of(one)[1] or ("",)]
        cells = [self._cells(msgspec.structs.replace(one, group="")) for one, _node in placed]
        below: dict[str, list[tuple[Instance, str]]] = {}
        lines = self._lines([[*row[:3], *row[4:]] for row in cells], "    ", AGENT_AT - 1)
        for (one, node), line in zip(placed, lines, strict=True):
            below.setdefault(node or ("Unknown " if one.role == UNKNOWN else "Not running"), []).append((one, line))
        for shown, line in zip(report.nodes, self._node_lines(""), strict=True):
            above = (len(self._rows),)
            self._add_node(shown, line, ())
            for one, text in below.pop(shown.node, ()):
                self._add_instance(one, text, shown.node, above)
        for title, others in below.items():
            heading = self._heading(title.strip())
            for one, text in others:
                self._add_instance(one, text, "", heading)
        return self._rows

    def _heading(self, title: str) -> tuple[int, ...]:
        first = len(self._rows)
        self._rows += [*([Row("")] if self._rows else []), Row(self._theme.paint(title, Style.HEADING))]
        return tuple(range(first, len(self._rows)))

    def _add_node(self, node: NodeLine, line: str, above: tuple[int, ...]) -> None:
        item = Item(Sort.NODE, node.node)
        words = self._words(item, f"{node.node} {node.state} {node.office}")
        self._rows.append(Row(line, item, node.node, words, above))

    def _add_instance(self, one: Instance, line: str, place: str, above: tuple[int, ...]) -> None:
        names = " ".join((one.resource, one.agent, one.group, one.member_of, *role_of(one)[1]))
        item = Item(Sort.RESOURCE, one.resource, place)
        self._rows.append(Row(line, item, names, self._words(item, line), above))

    def _node_lines(self, indent: str) -> Iterator[str]:
        nodes = self._report.nodes
        rows = [[*node_cells(one, self._theme), self._label(Item(Sort.NODE, one.node))] for one in nodes]
        return iter(self._lines(rows, indent))

    def _cells(self, one: Instance) -> list[Cell]:
        """The cells of the status. The label of its fault comes first among the notes."""
        cells = instance_cells(one, self._theme)
        label = self._label(Item(Sort.RESOURCE, one.resource))
        if not label.text:
            return cells
        notes = " ".join((label.text, *(cell.text for cell in cells[AGENT_AT + 1 :])))
        return [*cells[: AGENT_AT + 1], Cell(notes, label.style)]

    def _label(self, item: Item) -> Cell:
        return self._labels.get(item, Cell(""))

    def _words(self, item: Item, line: str) -> str:
        return clean(line) + self._all_labels.get(Item(item.sort, item.name), "")

    def _lines(self, rows: list[list[Cell]], indent: str, dispensable: int | None = None) -> list[str]:
        """One line for each row. If they are too wide, the column `dispensable` is left out."""
        if dispensable is not None and table_width(rows, indent=indent) > self._theme.width:
            rows = [[*row[:dispensable], *row[dispensable + 1 :]] for row in rows]
        return columns(self._theme.with_width(WIDTH_PIPE), rows, indent=indent)
