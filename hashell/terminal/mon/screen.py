"""The terminal of `mon`: it shows the drawing, passes keys on, and edits the line behind `/` and `:`."""

from __future__ import annotations

import asyncio
import io
import queue
import sys
from collections.abc import Iterator, Mapping
from contextlib import contextmanager, redirect_stderr, redirect_stdout
from functools import lru_cache
from itertools import groupby
from operator import itemgetter
from pathlib import Path
from typing import Final

from prompt_toolkit.application import Application
from prompt_toolkit.auto_suggest import AutoSuggestFromHistory
from prompt_toolkit.buffer import Buffer
from prompt_toolkit.completion import ConditionalCompleter
from prompt_toolkit.document import Document
from prompt_toolkit.filters import Condition, completion_is_selected, has_completions
from prompt_toolkit.formatted_text import ANSI, StyleAndTextTuples, to_formatted_text
from prompt_toolkit.key_binding import KeyBindings, KeyPressEvent
from prompt_toolkit.key_binding.bindings.auto_suggest import load_auto_suggest_bindings
from prompt_toolkit.key_binding.key_bindings import merge_key_bindings
from prompt_toolkit.keys import Keys
from prompt_toolkit.layout import ConditionalContainer, Float, FloatContainer, HSplit, Layout, Window
from prompt_toolkit.layout.controls import BufferControl, FormattedTextControl
from prompt_toolkit.layout.menus import CompletionsMenu
from prompt_toolkit.layout.processors import AppendAutoSuggestion, BeforeInput
from prompt_toolkit.output import ColorDepth

from hashell.grammar.lines import first_sign
from hashell.session.session import Session
from hashell.settings import Settings
from hashell.terminal.mon.drawing import Drawing
from hashell.terminal.mon.jobs import Told
from hashell.terminal.mon.state import COMMAND, FILTER, Monitor
from hashell.terminal.mon.worker import Worker
from hashell.terminal.prompt.cluster_events import Watch, WatchedScope
from hashell.terminal.prompt.completer import MenuCompleter
from hashell.terminal.prompt.history import open_history
from hashell.terminal.prompt.lexer import LineLexer
from hashell.terminal.redraw import redraw_soon
from hashell.terminal.style import STYLES
from hashell.views.layout import one_line
from hashell.views.render import theme_of


ESCAPE_S: Final = 0.1
"""After this time without a further byte, Esc is a key of its own and not the beginning of an arrow key."""
MENU_LINES: Final = 8
_NAMED: Final = ("up", "down", "left", "right", "home", "end", "pageup", "pagedown", "enter", "tab", "escape")
_CONTROLS: Final = ("c-c", "c-d", "c-b", "c-f")


class Screen:
    """The main thread handles keys and drawing. Other threads only put what they tell into a queue."""

    def __init__(self, session: Session, settings: Settings) -> None:
        self._told: queue.SimpleQueue[Told] = queue.SimpleQueue()
        self._worker = Worker(session, self._tell)
        self._monitor = Monitor(theme_of(sys.stdout, is_tty=True), self._worker.submit)
        self._drawing = Drawing(self._monitor)
        self._watch = Watch(session.client.another, lambda: None)
        """Completion has its own view of the cluster, from the first `:` on."""
        self._is_watching = False
        self._history = open_history(Path(f"{settings.history}-mon") if settings.history else None)
        self._typed = [*dict.fromkeys(self._history.load_history_strings())]
        """The history, the newest line first. A buffer loads its own too late for keys that come at once."""
        is_one_command = Condition(lambda: not first_sign(self._buffers[COMMAND].text, "")[1])
        command = Buffer(
            history=self._history,
            completer=ConditionalCompleter(MenuCompleter(WatchedScope(session, self._watch)), is_one_command),
            complete_while_typing=True,
            auto_suggest=AutoSuggestFromHistory(),
            multiline=False,
        )
        wanted = Buffer(multiline=False, on_text_changed=lambda buffer: self._monitor.filter(buffer.text))
        self._buffers = {COMMAND: command, FILTER: wanted}
        self._body = Window(FormattedTextControl(self._text, focusable=True, show_cursor=False))
        self._app: Application[None] = Application(
            layout=self._layout(),
            key_bindings=merge_key_bindings([load_auto_suggest_bindings(), self._keys(), self._typing_keys()]),
            style=STYLES[settings.theme],
            color_depth=None if settings.has_colour else ColorDepth.DEPTH_1_BIT,
            full_screen=True,
            before_render=lambda _app: self._take(),
        )
        self._app.ttimeoutlen = ESCAPE_S

    def run(self) -> None:
        """Show the screen until the user leaves. Then print the results that the user has not seen."""
        self._worker.start()
        try:
            with _without_streams():
                self._app.run(pre_run=self._catch_bugs, set_exception_handler=False)
        finally:
            self._worker.stop()
            if self._is_watching:
                self._watch.stop()
        unseen = self._monitor.awaited()
        self._take()
        sys.stdout.writelines(f"{line}\n" for pane in unseen for line in self._drawing.whole(pane))

    def _catch_bugs(self) -> None:
        """An error in a key or in the drawing ends the screen, and is then reported like that of any command."""

        def leave(_loop: object, context: Mapping[str, object]) -> None:
            bug = context.get("exception")
            if isinstance(bug, Exception) and self._app.is_running and not self._app.is_done:
                self._app.exit(exception=bug)

        asyncio.get_running_loop().set_exception_handler(leave)

    def _tell(self, told: Told) -> None:
        self._told.put(told)
        redraw_soon(self._app)

    def _take(self) -> None:
        while not self._told.empty():
            self._monitor.take(self._told.get())

    def _layout(self) -> Layout:
        lines = [self._line(COMMAND), self._line(FILTER)]
        menu = Float(CompletionsMenu(max_height=MENU_LINES, scroll_offset=1), xcursor=True, ycursor=True)
        return Layout(FloatContainer(HSplit([self._body, *lines]), [menu]), focused_element=self._body)

    def _line(self, sign: str) -> ConditionalContainer:
        control = BufferControl(
            self._buffers[sign],
            lexer=LineLexer("") if sign == COMMAND else None,
            input_processors=[AppendAutoSuggestion(), BeforeInput(sign, "class:question")],
        )
        return ConditionalContainer(Window(control, height=1), Condition(lambda: self._monitor.typing == sign))

    def _text(self) -> StyleAndTextTuples:
        size = self._app.output.get_size()
        lines = self._drawing.screen(size.columns, size.rows)
        return [piece for line in lines for piece in (*_pieces(line), ("", "\n"))][:-1]

    def _keys(self) -> KeyBindings:
        keys = KeyBindings()
        is_looking = Condition(lambda: not self._monitor.typing)
        for name in (*_NAMED, *_CONTROLS):
            keys.add(name, filter=is_looking, eager=True)(lambda _event, name=name: self._press(name))
        keys.add(Keys.Any, filter=is_looking)(lambda event: self._press(event.data))
        keys.add(Keys.BracketedPaste, filter=is_looking)(lambda _event: None)  # Its letters are not meant as keys.
        keys.add("c-l")(lambda event: event.app.renderer.clear())
        return keys

    def _typing_keys(self) -> KeyBindings:
        keys = KeyBindings()
        is_typing = Condition(lambda: bool(self._monitor.typing))
        is_filtering = Condition(lambda: self._monitor.typing == FILTER)
        is_empty = Condition(lambda: not self._app.current_buffer.text)
        keys.add("enter", filter=is_typing & ~completion_is_selected)(lambda _event: self._accept())
        keys.add("enter", filter=completion_is_selected)(_take_completion)
        keys.add("escape", filter=is_typing & ~completion_is_selected, eager=True)(lambda _event: self._cancel())
        keys.add("escape", filter=completion_is_selected, eager=True)(lambda e: e.current_buffer.cancel_completion())
        keys.add("c-c", filter=is_typing)(lambda _event: self._cancel())
        for name in ("backspace", "c-d"):
            keys.add(name, filter=is_typing & is_empty)(lambda _event: self._cancel())
        for name in ("up", "down"):
            keys.add(name, filter=is_filtering)(lambda _event, name=name: self._monitor.press(name))
            keys.add(name, filter=is_typing & ~is_filtering & ~has_completions)(
                lambda _event, name=name: self._recall(1 if name == "up" else -1)
            )
        keys.add(Keys.BracketedPaste, filter=is_typing)(lambda e: e.current_buffer.insert_text(one_line(e.data)))
        return keys

    def _press(self, key: str) -> None:
        monitor = self._monitor
        if line := monitor.press(key):
            self._remember(line)
        if monitor.typing == COMMAND and not self._is_watching:
            self._is_watching = True
            self._watch.start()
        if monitor.typing:
            buffer = self._buffers[monitor.typing]
            buffer.reset(Document(monitor.wanted) if monitor.typing == FILTER else None)
            self._app.layout.focus(buffer)
        self._leave_if_finished()

    def _remember(self, line: str) -> None:
        if line and self._typed[:1] != [line]:
            self._typed = [*dict.fromkeys((line, *self._typed))]
            self._history.append_string(line)

    def _recall(self, step: int) -> None:
        """Put an older or a newer line of the history in the place of the typed one."""
        buffer, lines = self._buffers[COMMAND], ["", *self._typed]
        at = lines.index(buffer.text) if buffer.text in lines else 0
        if 0 <= at + step < len(lines):
            buffer.document = Document(lines[at + step])

    def _accept(self) -> None:
        if self._monitor.typing == COMMAND:
            line = self._buffers[COMMAND].text.strip()
            self._remember(line)
            self._monitor.command(line)
        self._end_typing()

    def _cancel(self) -> None:
        if self._monitor.typing == FILTER:
            self._monitor.filter("")
        self._end_typing()

    def _end_typing(self) -> None:
        self._buffers[COMMAND].reset()
        self._monitor.typing = ""
        self._app.layout.focus(self._body)
        self._leave_if_finished()

    def _leave_if_finished(self) -> None:
        if self._monitor.is_finished and not self._app.is_done:
            self._app.exit()


def _take_completion(event: KeyPressEvent) -> None:
    event.current_buffer.complete_state = None


@lru_cache(maxsize=512)
def _pieces(line: str) -> StyleAndTextTuples:
    """The line with one piece for each change of style: every piece costs time when it is drawn."""
    characters = to_formatted_text(ANSI(line))
    return [(style, "".join(one[1] for one in run)) for style, run in groupby(characters, key=itemgetter(0))]


@contextmanager
def _without_streams() -> Iterator[None]:
    """A command that writes by itself would spoil the screen, and one that reads would take its keys."""
    before, sys.stdin = sys.stdin, io.TextIOWrapper(io.BytesIO())
    try:
        with redirect_stdout(io.StringIO()), redirect_stderr(io.StringIO()):
            yield
    finally:
        sys.stdin = before


def monitor(session: Session, settings: Settings) -> None:
    """Show the screen until the user leaves. Its commands run at the top level, whatever the session's level is."""
    level, session.level = session.level, ""
    try:
        Screen(session, settings).run()
    finally:
        session.level = level
