"""The state of the screen of `mon`, and how keys and news change it. It has no terminal and no threads."""

from __future__ import annotations

from collections import deque
from collections.abc import Callable
from functools import partial
from itertools import count
from typing import Final

from msgspec.structs import replace

from hashell.outcomes import NOTE, StatusReport
from hashell.terminal.mon import jobs
from hashell.terminal.mon.keys import CHANGES, Proposal, proposal_for
from hashell.terminal.mon.panes import Kind, Pane, description_of, why_of
from hashell.views.events import Event
from hashell.views.rows import Item, Row, Sort, filtered, matches, nearest, rows_of
from hashell.views.theme import Theme
from hashelld.model.secrecy.texts import masked_command


EVENTS_MAX: Final = 200
FAR: Final = 1 << 30
"""A step to the first or the last line."""
FILTER: Final = "/"
COMMAND: Final = ":"
_LEAVING: Final = frozenset({"q", "q!", "quit", "exit", "bye"})


class Monitor:
    """What the screen shows. It hands command lines to `submit`, and gets all news through `take`."""

    def __init__(self, theme: Theme, submit: Callable[[jobs.Job], None]) -> None:
        self.theme = theme
        self.report: StatusReport | None = None
        self.trouble = ""
        self.events: deque[Event] = deque(maxlen=EVENTS_MAX)
        self.shows_events = True
        self.by_node = False
        self.wanted = ""
        """The filter."""
        self.typing = ""
        """`FILTER` or `COMMAND`, while one is typed."""
        self.pane: Pane | None = None
        self.proposal: Proposal | None = None
        self.asking: deque[jobs.Asks] = deque()
        """Questions of running commands. They wait for each other, and for a proposal that is open."""
        self.unseen: deque[Pane] = deque()
        """Results that came while something else was open."""
        self.running: dict[int, Pane] = {}
        self.is_finished = False
        self.top = 0
        """The first row that is in sight."""
        self.page = 1
        """How far PgDn scrolls. The drawing sets this and `is_covered`, since they depend on the room."""
        self.is_covered = False
        """Does the pane hide the list? Then the arrow keys scroll it."""
        self.rows: list[Row] = []
        self.items: list[Item] = []
        self.total = 0
        """The number of items without the filter."""
        self.at = 0
        self._all: list[Row] = []
        self._submit = submit
        self._tickets = count(1)

    @property
    def selected(self) -> Item | None:
        """The selected node or resource."""
        return self.items[self.at] if self.items else None

    @property
    def question(self) -> jobs.Asks | None:
        """The question of a command that y and n answer now."""
        return self.asking[0] if self.asking and self.proposal is None and not self.typing else None

    def awaited(self) -> list[Pane]:
        """The commands whose results the user has not seen yet."""
        return [*self.unseen, *(pane for pane in self.running.values() if not pane.is_live)]

    def resize(self, width: int) -> None:
        """Lay the list out for another width."""
        if width != self.theme.width:
            self.theme = self.theme.with_width(width)
            self._list()

    # News.

    def take(self, told: jobs.Told) -> None:
        """Take in what a thread has told."""
        match told:
            case jobs.Looked(report):
                before, self.report = self.report, report
                is_new = before is None or bool(self.trouble) or _has_changed(before, report)
                self.trouble = ""
                if is_new or before is None or before.findings != report.findings:
                    self._list()
                if is_new:
                    self._refresh()
            case jobs.Lost(trouble):
                self.trouble = trouble
            case jobs.Happened(events):
                self.events.extend(events)
            case jobs.Asks():
                self.asking.append(told)
            case jobs.Said(ticket, text):
                self.running[ticket].said += text
            case jobs.Waits(ticket, text):
                self.running[ticket].waits = text
            case jobs.Done(ticket, results):
                self._done(self.running.pop(ticket), results)

    def _done(self, pane: Pane, results: tuple[jobs.Result, ...]) -> None:
        if pane.kind is Kind.EVENTS and not pane.results:
            pane.first = FAR
        pane.ticket, pane.results = 0, results
        if pane is not self.pane and not pane.is_live:
            self.unseen.append(pane)
        if self.pane is None:
            self._close()
        elif self.pane.is_live and not self.pane.ticket and (self.pane.is_outdated or not self.pane.results):
            self._refresh()

    def _refresh(self) -> None:
        """Run the lines of the pane again. Only one such job runs at a time, however fast keys and events come."""
        pane = self.pane
        if pane is not None and pane.is_live:
            pane.is_outdated = any(one.is_live and one.kind is pane.kind for one in self.running.values())
            if not pane.is_outdated:
                self._begin(pane)

    def _begin(self, pane: Pane, *, is_agreed: bool = False) -> None:
        pane.ticket = next(self._tickets)
        self.running[pane.ticket] = pane
        self._submit(jobs.Job(pane.ticket, pane.lines, only_reads=pane.is_live, is_agreed=is_agreed))

    def _list(self) -> None:
        if self.report is not None:
            self._all = rows_of(self.report, self.theme, by_node=self.by_node)
            self.total = sum(row.item is not None for row in self._all)
            self._narrow()

    def _narrow(self) -> None:
        before = self.selected
        self.rows = filtered(self._all, self.wanted)
        self.items = [row.item for row in self.rows if row.item is not None]
        self.at = nearest(self.items, before, self.at)
        self._follow()

    # What is typed.

    def filter(self, wanted: str) -> None:
        """Show only what matches, and select the first match; rather one with the word in its name."""
        self.wanted = wanted.strip()
        self._narrow()
        found = [row.item for row in self.rows if row.item is not None and matches(row, self.wanted)]
        if self.wanted and found:
            word = self.wanted.lower().split()[0].strip("*")
            self.at = self.items.index(next((item for item in found if word in item.name.lower()), found[0]))
            self._follow()

    def command(self, line: str) -> None:
        """Run a typed command line."""
        line = line.strip()
        if line in _LEAVING:
            self.is_finished = True
        elif line:
            self.pane = Pane(kind=Kind.OUTPUT, title=masked_command(line), lines=(line,))
            self._begin(self.pane)

    # Keys.

    def press(self, key: str) -> str:
        """Act on a key, by its name in prompt_toolkit. Returns the command line that it has begun to run, if any."""
        if key in ("q", "c-c", "c-d"):
            self.is_finished = True
        elif key in ("pageup", "pagedown", "c-b", "c-f", " "):
            self._page(-1 if key in ("pageup", "c-b") else 1)
        elif self.proposal is not None:
            return self._decide(self.proposal, key)
        elif self.question is not None:
            if key in ("y", "n", "escape"):
                self.asking.popleft().answer(key == "y")
        elif any(key == change.key for change in CHANGES):
            self._propose(key)
        elif action := self._actions().get(key):
            action()
        return ""

    def _actions(self) -> dict[str, Callable[[], None]]:
        steps = {"up": -1, "k": -1, "down": 1, "j": 1, "home": -FAR, "g": -FAR, "end": FAR, "G": FAR}
        return {
            **{key: partial(self._step, step) for key, step in steps.items()},
            **dict.fromkeys(("enter", "d"), self._describe),
            **{key: partial(self._type, key) for key in (FILTER, COMMAND)},
            "tab": self._next_problem,
            "w": self._why,
            "n": self._sort,
            "e": self._switch_events,
            "E": partial(self._open, Pane(kind=Kind.EVENTS, title="events --limit 200", lines=("events --limit 200",))),
            "p": partial(self._open, Pane(kind=Kind.PROBLEMS, title="Problems")),
            "?": partial(self._open, Pane(kind=Kind.HELP, title="Keys")),
            "escape": self._escape,
        }

    def _step(self, step: int) -> None:
        if self.pane is not None and self.is_covered:
            self.pane.first = max(self.pane.first + step, 0)
        else:
            self._select(self.at + step)

    def _select(self, at: int) -> None:
        self.at = max(min(at, len(self.items) - 1), 0)
        if self.pane is not None and self.pane.kind is Kind.NOTE and not self.pane.ticket:
            self._close()
        self._follow()

    def _follow(self) -> None:
        """A description or an explanation beside the list is that of the selected item."""
        pane, item = self.pane, self.selected
        if pane is None or item is None or self.is_covered:
            return
        if pane.kind is Kind.DESCRIPTION or (pane.kind is Kind.WHY and item.sort is Sort.RESOURCE):
            other = description_of(item) if pane.kind is Kind.DESCRIPTION else why_of(item)
            if other.lines != pane.lines:
                self._open(other)

    def _page(self, sign: int) -> None:
        if self.pane is not None and self.pane.is_cut:
            self.pane.first = max(self.pane.first + sign * self.page, 0)
        elif self.proposal is None and not self.is_covered:
            self._select(self.at + sign * self.page)

    def _next_problem(self) -> None:
        findings = [one for one in self.report.findings if one.state is not NOTE] if self.report else []
        names = {name for one in findings for name in (one.resource or one.node, *one.resources)}
        places = [at for at, item in enumerate(self.items) if item.name in names]
        if not places:
            self._note("No node or resource in the list has a problem.")
            return
        self._select(next((at for at in places if at > self.at), places[0]))
        if self.pane is not None and self.pane.item is not None and self.is_covered:
            self._open(description_of(self.items[self.at]))

    def _describe(self) -> None:
        if self.pane is not None and (self.pane.kind is Kind.DESCRIPTION or self.is_covered):
            self._close()
        elif self.selected is not None:
            self._open(description_of(self.selected))

    def _type(self, what: str) -> None:
        self.typing = what
        if what == FILTER and self.is_covered:
            self._close()

    def _why(self) -> None:
        item = self._subject()
        if item is None or item.sort is not Sort.RESOURCE:
            self._note("First select a resource with the arrow keys.")
        else:
            self._open(why_of(item))

    def _subject(self) -> Item | None:
        """What the keys act on: what is described, else what is selected."""
        return self.pane.item if self.pane is not None and self.pane.item is not None else self.selected

    def _sort(self) -> None:
        self.by_node = not self.by_node
        self._list()

    def _switch_events(self) -> None:
        self.shows_events = not self.shows_events

    def _escape(self) -> None:
        if self.pane is not None:
            self._close()
        else:
            self.filter("")

    def _open(self, pane: Pane) -> None:
        self.pane = pane
        self._refresh()

    def _note(self, text: str) -> None:
        self.pane = Pane(kind=Kind.NOTE, said=text)

    def _close(self) -> None:
        self.proposal, self.is_covered = None, False
        self.pane = self.unseen.popleft() if self.unseen else None

    # Changes.

    def _propose(self, key: str) -> None:
        if self.report is None or self.trouble:
            self._note("The cluster does not answer, so this key cannot show what it would do.")
            return
        found = proposal_for(key, self._subject(), self.report)
        if isinstance(found, str):
            self._note(found)
        else:
            self._preview(found)

    def _preview(self, proposal: Proposal) -> None:
        self.proposal, line = proposal, f"{proposal.chosen} --dry-run"
        self._open(Pane(kind=Kind.PREVIEW, title=line, lines=(line,)))

    def _decide(self, proposal: Proposal, key: str) -> str:
        preview = self.pane
        assert preview is not None, "a proposal has its preview"
        if key in ("n", "escape"):
            self._close()
        elif key in ("left", "right", "tab", "h", "l") and len(proposal.targets) > 1:
            step = -1 if key in ("left", "h") else 1
            self._preview(replace(proposal, target=(proposal.target + step) % len(proposal.targets)))
        elif key in ("up", "down", "k", "j"):
            preview.first = max(preview.first + (-1 if key in ("up", "k") else 1), 0)
        elif key == "y" and not preview.obstacle:
            self.proposal, self.pane = None, Pane(kind=Kind.NOTE, title=proposal.chosen, lines=(proposal.chosen,))
            # Who agrees before the preview has come gets the command's own question if a service would stop.
            self._begin(self.pane, is_agreed=bool(preview.results))
            return proposal.chosen
        return ""


def _has_changed(before: StatusReport, after: StatusReport) -> bool:
    """Do two reports differ in more than the time?"""
    old, new = (
        (one.status.version, one.status.dc, one.status.nodes, one.status.incidents, one.nodes, one.instances)
        for one in (before, after)
    )
    return old != new
