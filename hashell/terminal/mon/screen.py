"""The full screen of `mon`: the live status, with keys that act on the selected node or resource after a question."""

from __future__ import annotations

import io
import sys
from collections.abc import Callable
from contextlib import redirect_stderr
from functools import partial
from itertools import groupby
from operator import itemgetter
from typing import Final

import msgspec
from prompt_toolkit.application import Application
from prompt_toolkit.data_structures import Point
from prompt_toolkit.filters import Condition
from prompt_toolkit.formatted_text import ANSI, AnyFormattedText, StyleAndTextTuples, to_formatted_text
from prompt_toolkit.key_binding import KeyBindings, KeyPressEvent
from prompt_toolkit.layout import ConditionalContainer, HSplit, Layout, Window
from prompt_toolkit.layout.controls import FormattedTextControl
from prompt_toolkit.output import ColorDepth

from hashell.outcomes import Planned
from hashell.session import Session
from hashell.settings import Settings
from hashell.terminal.mon.picking import Item, Sort, items, next_item
from hashell.terminal.mon.worker import Done, Worker
from hashell.terminal.style import STYLES
from hashell.views.layout import clean, width_of, wrap
from hashell.views.render import render, theme_of
from hashell.views.theme import Theme


KEYS: Final = "↑↓ choose  s standby  m move  c clean up  w why  n by node  ? help  q quit"
KEYS_SHORT: Final = "s)tandby m)ove c)lean w)hy ?)help q)uit"
HELP: Final = (
    "up, down: choose a node or a resource",
    "s: put the node in standby, or end it",
    "m: move the resource",
    "c: clear the failures of the resource, and probe it again",
    "w: why the resource runs where it does",
    "n: show resources below their nodes, or apart",
    "PgUp, PgDn: scroll this part of the screen; Esc: close it",
    "q: quit",
)
PANEL_LINES_MAX: Final = 10
STATUS_LINES_MIN: Final = 5
"""Lines that the panel must leave free: for the status, a rule, and the question or the keys."""


class Question(msgspec.Struct, frozen=True, kw_only=True):
    """A question with the command `line`, which runs if the user agrees."""

    text: str
    line: str
    targets: tuple[str, ...] = ()
    """Possible last words of the line; the arrow keys select one."""
    target: int = 0

    @property
    def chosen(self) -> str:
        """The line with the selected target."""
        return f"{self.line} {self.targets[self.target]}" if self.targets else self.line

    @property
    def has_preview(self) -> bool:
        """Can the effect of the command be shown before it runs?"""
        return not self.line.startswith("resource cleanup")


class Monitor:
    """The screen. The main thread handles keys and drawing; the worker's threads talk to the cluster."""

    __slots__ = ("_app", "_chosen", "_first", "_panel", "_question", "_settings", "_worker")

    def __init__(self, session: Session, settings: Settings) -> None:
        self._settings = settings
        self._chosen: Item | None = None
        self._panel: tuple[str, ...] = ()
        self._first = 0
        """The first line of the panel that is shown."""
        self._question: Question | None = None
        self._app: Application[None] = self._make()
        self._worker = Worker(session, self._app.invalidate)

    def run(self) -> None:
        """Show the screen until the user leaves."""
        self._worker.start()
        try:
            with redirect_stderr(io.StringIO()):  # Progress messages of commands would spoil the screen.
                self._app.run()
        finally:
            self._worker.stop()

    def _make(self) -> Application[None]:
        body = FormattedTextControl(self._body, focusable=True, show_cursor=False, get_cursor_position=self._cursor)
        rule = Window(char="─", height=1, style="class:dim")
        panel = Window(FormattedTextControl(self._panel_text), height=lambda: len(self._panel_lines()))
        question = Window(FormattedTextControl(self._question_text), height=1)
        foot = Window(FormattedTextControl(self._foot), height=1)
        is_asked = Condition(lambda: self._question is not None)
        has_panel = Condition(lambda: bool(self._panel))
        below = [
            ConditionalContainer(rule, has_panel | is_asked),
            ConditionalContainer(panel, has_panel),
            ConditionalContainer(question, is_asked),
            ConditionalContainer(foot, ~is_asked),
        ]
        return Application(
            layout=Layout(HSplit([Window(body), *below])),
            key_bindings=self._keys(),
            style=STYLES[self._settings.theme],
            color_depth=None if self._settings.has_colour else ColorDepth.DEPTH_1_BIT,
            full_screen=True,
        )

    # Drawing.

    def _theme(self, *, is_plain: bool = False) -> Theme:
        theme = theme_of(sys.stdout, is_tty=True)
        theme.width = self._app.output.get_size().columns if self._app.is_running else theme.width
        theme.has_colour = theme.has_colour and not is_plain
        return theme

    def _choices(self) -> tuple[Item, ...]:
        report = self._worker.report
        return () if report is None else items(render(report, self._theme(is_plain=True)), report)

    def _current(self, choices: tuple[Item, ...]) -> Item | None:
        """The selected item at its present line, or its neighbour if it has gone."""
        self._chosen = next_item(choices, self._chosen, 0)
        return self._chosen

    def _cursor(self) -> Point:
        return Point(0, 0 if self._chosen is None else self._chosen.line)

    def _body(self) -> AnyFormattedText:
        report = self._worker.report
        if report is None:
            return [
                ("class:bad" if self._worker.trouble else "class:dim", self._worker.trouble or "asking the cluster…")
            ]
        pieces: StyleAndTextTuples = []
        plain = render(report, self._theme(is_plain=True))
        current = self._current(items(plain, report))
        for at, line in enumerate(render(report, self._theme())):
            if current is not None and at == current.line:
                columns = self._app.output.get_size().columns
                pieces.append(("class:selected", plain[at] + " " * (columns - width_of(plain[at]))))
            else:
                pieces.extend(_joined(to_formatted_text(ANSI(line))))
            pieces.append(("", "\n"))
        return pieces

    def _panel_lines(self) -> list[str]:
        """The lines of the panel that fit below the status; without empty lines on a small screen."""
        size = self._app.output.get_size()
        lines = [part for line in self._panel for part in _fitting(line, size.columns)]
        room = max(min(PANEL_LINES_MAX, size.rows - STATUS_LINES_MIN), 1)
        if len(lines) > room:
            lines = [line for line in lines if line.strip()]
        if len(lines) <= room:
            return lines
        self._first = max(0, min(self._first, len(lines) - room + 1))
        shown = lines[self._first : self._first + room - 1]
        return [*shown, f"… {self._first + len(shown)} of {len(lines)} lines, PgUp and PgDn scroll"]

    def _panel_text(self) -> AnyFormattedText:
        return "\n".join(self._panel_lines())

    def _question_text(self) -> AnyFormattedText:
        """The question and the keys that answer it; on a narrow screen the question is shortened."""
        question = self._question
        if question is None:
            return ""
        keys = "  ←→ y/n" if len(question.targets) > 1 else "  y/n"
        text = question.text
        if question.targets:
            text = f"{text} {question.targets[question.target]}"
        room = self._app.output.get_size().columns - len(keys) - 1
        shortened = text if width_of(text) <= room else text[: room - 1] + "…"
        return [("class:question", shortened), ("class:dim", keys)]

    def _foot(self) -> AnyFormattedText:
        if self._worker.trouble and self._worker.report is not None:
            return [("class:bad", f"NOT CURRENT: {self._worker.trouble}")]
        width = self._app.output.get_size().columns
        return [("class:dim", KEYS if width >= len(KEYS) else KEYS_SHORT)]

    # Keys.

    def _keys(self) -> KeyBindings:
        keys = KeyBindings()
        is_asked = Condition(lambda: self._question is not None)
        actions: tuple[tuple[tuple[str, ...], Callable[[], None]], ...] = (
            (("up", "k"), partial(self._step, -1)),
            (("down", "j"), partial(self._step, 1)),
            (("s",), self._ask_standby),
            (("m",), self._ask_move),
            (("c",), self._ask_cleanup),
            (("w",), self._why),
            (("n",), self._by_node),
            (("?",), self._help),
        )
        for names, action in actions:
            for name in names:
                keys.add(name, filter=~is_asked)(_calling(action))
        for name, step in (("pageup", -1), ("pagedown", 1)):
            keys.add(name)(_calling(partial(self._scroll, step)))
        for name, step in (("left", -1), ("right", 1)):
            keys.add(name, filter=is_asked)(_calling(partial(self._turn, step)))
        keys.add("y", filter=is_asked)(_calling(self._agree))
        for name in ("n", "escape"):
            keys.add(name, filter=is_asked)(_calling(self._dismiss))
        keys.add("escape", filter=~is_asked & Condition(lambda: bool(self._panel)))(_calling(self._dismiss))
        for name in ("q", "c-c", "c-d"):
            keys.add(name)(lambda event: event.app.exit())
        return keys

    def _step(self, step: int) -> None:
        self._chosen = next_item(self._choices(), self._chosen, step)

    def _scroll(self, step: int) -> None:
        self._first = max(0, self._first + step * max(len(self._panel_lines()) - 1, 1))

    def _help(self) -> None:
        self._panel, self._first = HELP, 0

    def _by_node(self) -> None:
        self._worker.words = () if self._worker.words else ("bynode",)
        self._worker.wake()

    def _why(self) -> None:
        chosen = self._of(Sort.RESOURCE)
        if chosen is not None:
            self._worker.submit(f"resource why {chosen}", self._show_result)

    def _ask_standby(self) -> None:
        chosen = self._of(Sort.NODE)
        if chosen is None:
            return
        report = self._worker.report
        states = {} if report is None else {str(node.node): node.state for node in report.nodes}
        if states.get(chosen) == "standby":
            self._ask(Question(text=f"End the standby of {chosen}?", line=f"node online {chosen}"))
        else:
            self._ask(Question(text=f"Put {chosen} in standby?", line=f"node standby {chosen}"))

    def _ask_move(self) -> None:
        chosen = self._of(Sort.RESOURCE)
        report = self._worker.report
        if chosen is None or report is None:
            return
        here = {str(node) for one in report.instances if chosen in (one.resource, one.group) for node in one.nodes}
        there = tuple(str(n.node) for n in report.nodes if n.state == "online" and str(n.node) not in here)
        if not there:
            self._panel = (f"There is no other node for {chosen}.",)
            return
        self._ask(Question(text=f"Move {chosen} to", line=f"resource move {chosen}", targets=there))

    def _ask_cleanup(self) -> None:
        chosen = self._of(Sort.RESOURCE)
        if chosen is not None:
            text = f"Clear the failures of {chosen}, and probe it again?"
            self._ask(Question(text=text, line=f"resource cleanup {chosen}"))

    def _of(self, sort: Sort) -> str | None:
        """The name of the selected item if it is of this sort; otherwise ask the user to select one."""
        current = self._current(self._choices())
        if current is not None and current.sort is sort:
            return current.name
        self._panel = (f"First select a {sort.value} with the arrow keys.",)
        return None

    def _ask(self, question: Question) -> None:
        self._question = question
        self._panel = ()
        if question.has_preview:
            self._panel = ("calculating the effects…",)
            self._worker.submit(f"{question.chosen} --dry-run", lambda done: self._preview(question, done))

    def _preview(self, question: Question, done: Done) -> None:
        if self._question is question:
            self._show_result(done)

    def _turn(self, step: int) -> None:
        question = self._question
        if question is not None and question.targets:
            target = (question.target + step) % len(question.targets)
            self._ask(msgspec.structs.replace(question, target=target))

    def _agree(self) -> None:
        question, self._question = self._question, None
        if question is not None:
            self._panel = (f"{question.chosen} …",)
            self._worker.submit(f"{question.chosen} --yes", self._show_result)

    def _dismiss(self) -> None:
        self._question, self._panel, self._first = None, (), 0

    def _show_result(self, done: Done) -> None:
        """Show the result of a command. Of a plan, show only the actions, not the changes in the configuration."""
        outcome, self._first = done.outcome, 0
        if outcome is None:
            self._panel = tuple(clean(done.error).split("\n"))
            return
        if isinstance(outcome, Planned):
            outcome = msgspec.structs.replace(outcome, diff="")
        self._panel = tuple(render(outcome, self._theme(is_plain=True)))


def _joined(characters: StyleAndTextTuples) -> StyleAndTextTuples:
    """The same text with one piece for each change of style: every piece costs time when it is drawn."""
    return [(style, "".join(one[1] for one in run)) for style, run in groupby(characters, key=itemgetter(0))]


def _fitting(line: str, columns: int) -> list[str]:
    """A line that fits stays as it is, with its columns; a longer one is wrapped."""
    return [line] if width_of(line) <= columns else wrap(line, columns)


def _calling(action: Callable[[], None]) -> Callable[[KeyPressEvent], None]:
    """A key handler that calls the action."""
    return lambda _event: action()


def monitor(session: Session, settings: Settings) -> None:
    """Show the screen until the user leaves. Its commands run at the top level, whatever the session's level is."""
    level, session.level = session.level, ""
    try:
        Monitor(session, settings).run()
    finally:
        session.level = level
