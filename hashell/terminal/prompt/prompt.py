"""The prompt: it reads lines, runs them, shows the results, and asks before it discards a draft."""

from __future__ import annotations

import os
import sys
import time
from collections.abc import Callable
from pathlib import Path
from typing import TYPE_CHECKING, Final

from prompt_toolkit import PromptSession
from prompt_toolkit.auto_suggest import AutoSuggestFromHistory
from prompt_toolkit.buffer import Buffer
from prompt_toolkit.document import Document
from prompt_toolkit.filters import Always, Condition
from prompt_toolkit.formatted_text import StyleAndTextTuples
from prompt_toolkit.formatted_text.utils import fragment_list_to_text
from prompt_toolkit.history import History
from prompt_toolkit.input.typeahead import get_typeahead, store_typeahead
from prompt_toolkit.keys import Keys
from prompt_toolkit.output import ColorDepth
from prompt_toolkit.patch_stdout import patch_stdout

from hashell.client.port import Client
from hashell.errors import HashellError, Usage
from hashell.files import typed_line
from hashell.grammar.bind import Call, call_at
from hashell.grammar.lines import CLEAR, Step, first_step
from hashell.grammar.pasted import statements, unfolded
from hashell.interrupts import raise_if_ending
from hashell.outcomes import Listing, Message, Outcome, Planned, Table
from hashell.run import Ran
from hashell.session.draft import Stayed
from hashell.session.session import Session
from hashell.session.source import source_of
from hashell.settings import Settings, read
from hashell.terminal.pager import MENU_ROWS, run_program, show_in_file, show_paged, show_piped
from hashell.terminal.prompt.check_line import LiveCheck
from hashell.terminal.prompt.cluster_events import Watch, WatchedScope
from hashell.terminal.prompt.completer import MenuCompleter
from hashell.terminal.prompt.dumb import DumbReader
from hashell.terminal.prompt.history import open_history
from hashell.terminal.prompt.keys import continuation, key_bindings
from hashell.terminal.prompt.lexer import LineLexer
from hashell.terminal.prompt.marks import Marks
from hashell.terminal.prompt.toolbar import prompt_state, toolbar
from hashell.terminal.redraw import redraw_soon
from hashell.terminal.style import STYLES
from hashell.views.layout import paragraph
from hashell.views.render import tell, theme_of
from hashell.views.theme import Theme
from hashelld.model.controls import clean
from hashelld.model.text import TextRefused, cleaned


if TYPE_CHECKING:
    # It imports the whole configure language, and the prompt must appear quickly.
    from hashell.terminal.prompt.mistakes import Remark


CURSOR_ANSWER_S: Final = 20
"""How long to wait for the terminal to report its cursor position; the toolbar is drawn after that."""
READING_S: Final = 0.4
"""Longer than the gap of a double Enter, and shorter than anybody needs to read a line."""
NARROW: Final = 60
"""On terminals with fewer columns, the prompt is short."""

RunLine = Callable[[Session, str], Ran]


def run_prompt(session: Session, make_client: Callable[[], Client], run_line: RunLine) -> int:
    """Read and run lines until the user leaves; returns the exit code."""
    return Prompt(session, make_client, run_line, read(os.environ)).run()


class Prompt:
    """The prompt on one terminal."""

    def __init__(
        self, session: Session, make_client: Callable[[], Client], run_line: RunLine, settings: Settings
    ) -> None:
        self._session = session
        self._run_line = run_line
        self._settings = settings
        self._watch = Watch(make_client, self._redraw)
        self._scope = WatchedScope(session, self._watch)
        self._check = LiveCheck(self._scope, self._redraw)
        history = open_history(Path(settings.history) if settings.history else None)
        self._lexers: dict[str, LineLexer] = {}
        self._dumb: DumbReader | None = None
        self._left = ""
        """Lines that did not run, because one before them failed."""
        self._corrected = ""
        """The last line as it was probably meant, if it was refused."""
        self._is_correction = False
        """Does the line at the prompt begin as a correction?"""
        self._enter_s = 0.0
        """When Enter was last pressed."""
        self._prompt: PromptSession[str] | None = None
        if settings.is_plain:
            self._dumb = DumbReader(self._scope, history, self._theme(), (sys.stdin, sys.stdout))
        else:
            self._prompt = self._make(history)
        session.options.names_source = session.options.notes_source = True
        session.options.given_source = ""  # A prompt may stay open long after the file was named.
        session.on_leave = self._leave_draft

    def run(self) -> int:
        """Read and run lines until `quit`, or Ctrl-D at the top level."""
        self._watch.start()
        self._check.start()
        try:
            while not self._session.is_finished:
                self._one()
                raise_if_ending()
        finally:
            self._check.stop()
            self._watch.stop()
        return 0

    def _one(self) -> None:
        try:
            text = self._read()
        except KeyboardInterrupt:
            if self._dumb is not None:
                sys.stdout.write("\n")
            return
        except EOFError:
            text = "up" if self._session.level else "quit"
        try:
            lines = [*unfolded(cleaned(text).split("\n"), self._session.level)]
            found = [*statements(lines)]
        except (TextRefused, HashellError) as error:
            self._left = text if "\n" in text else ""
            tell(f"error: {error}")
            return
        for at, (number, statement) in enumerate(found):
            if not self._run(statement):
                self._left = "\n".join(lines[number - 1 :]) if at + 1 < len(found) else ""
                break
            if self._session.is_finished:
                break
        if self._left:
            self._corrected = ""
            self._say_left()

    def _say_left(self) -> None:
        """The lines that did not run are typed again for the user, who may correct the first one."""
        if self._dumb is None:
            tell("The lines from here on did not run. They are at the prompt again: correct them, or press Ctrl-C.")
        else:
            tell(f"These lines did not run:\n{self._left}")
            self._left = ""

    def _run(self, typed: str) -> bool:
        """Run the commands of a line, up to the first that fails; False if one did."""
        while typed and not self._session.is_finished:
            try:
                step = first_step(typed, self._session.level)
            except HashellError as error:
                tell(f"error: {error}")
                return False
            if not self._run_step(step):
                self._corrected = self._corrected and typed.replace(step.command, self._corrected, 1)
                tell(*([f"Not run: {step.rest}"] if step.rest else []))
                return False
            typed = step.rest
        return True

    def _run_step(self, step: Step) -> bool:
        """Run a command and show its result; False if it failed."""
        line, program = step.command, step.program
        try:
            if program and not line:
                return run_program(program)
            if line.strip() == CLEAR:
                self._clear()
                return True
            # As if the next word had begun: the last one is complete.
            from hashell.terminal.prompt.mistakes import remarks

            found = remarks(f"{line} ", len(line) + 1, self._scope)
            self._session.options.width = min(self._theme().width, 80)
            self._refuse_endless(step)
            ran = self._run_line(self._session, line)
            if step.file:
                show_in_file(ran.outcome, step.file, as_json=ran.as_json, appends=step.appends)
            elif program and ran.outcome is not None:
                show_piped(ran.outcome, program, as_json=ran.as_json)
            else:
                self._show(ran)
            # `crm` answers or translates lines that are mistakes to hashell.
            if not isinstance(ran.outcome, Listing) and self._session.command_line == line.strip():
                self._print_remarks(found, ran.outcome)
            if step.rest and isinstance(ran.outcome, Message | Table) and ran.exit_code:
                return False  # In `verify; commit`, errors end the line, as they end a script.
        except Stayed:
            return False
        except HashellError as error:
            tell(f"error: {error}")
            self._corrected = error.correction
            return False
        except KeyboardInterrupt:
            raise_if_ending()
            tell("Interrupted. The cluster still carries out what it has already received.")
            return False
        return True

    def _refuse_endless(self, step: Step) -> None:
        """`|` and `>` get the outcome of a command. One that goes on until Ctrl-C would print past them."""
        if not (step.program or step.file):
            return
        try:
            call = call_at(step.command, self._session.level, None)
        except HashellError:
            return
        if isinstance(call, Call) and call.endless_option:
            raise Usage(
                f"{call.command.path} goes on until Ctrl-C, so this prompt cannot pass its output on. "
                f"For | and >, run it in your shell: hashell {call.command.path} ..."
            )

    def _clear(self) -> None:
        if self._prompt is not None:
            self._prompt.output.erase_screen()
            self._prompt.output.cursor_goto(0, 0)
            self._prompt.output.flush()

    def _show(self, ran: Ran) -> None:
        if ran.outcome is not None:
            pager = "" if self._dumb is not None else self._settings.pager
            show_paged(ran.outcome, sys.stdout, as_json=ran.as_json, pager=pager)

    def _print_remarks(self, remarks: tuple[Remark, ...], outcome: Outcome | None) -> None:
        """Print the mistakes of a statement that is now in the draft, unless the command has told them itself."""
        told = outcome.warnings if isinstance(outcome, Message | Planned) else ()
        told += outcome.errors if isinstance(outcome, Planned) else ()
        new = (one for one in remarks if not any(one.text in text for text in told))
        tell(*(f"{'warning' if one.is_warning else 'error'}: {one.text_with_hint}" for one in new))

    def _read(self) -> str:
        if self._prompt is None:
            assert self._dumb is not None, "a terminal has either a prompt or a dumb reader"
            self._watch.first()  # This prompt is not drawn again when the name of the cluster arrives.
            return self._dumb.read(fragment_list_to_text(self._message()))
        with patch_stdout(raw=True):
            lexer = self._lexers.setdefault(self._session.level, LineLexer(self._session.level))
            left, self._left = self._left, ""
            correction = self._correction()
            self._is_correction = bool(correction)
            begun = Document(left or correction, len(left.partition("\n")[0]) or None)
            return self._prompt.prompt(self._message, lexer=lexer, default=begun)

    def _correction(self) -> str:
        """The corrected line, unless the user has typed on: an Enter that is on its way must not run it unseen."""
        assert self._prompt is not None, "only a full terminal has a line to fill"
        corrected, self._corrected = self._corrected, ""
        if not corrected:
            return ""
        source = self._prompt.app.input
        with source.raw_mode():  # A line that is not ended yet can be read only in this mode.
            keys = [*get_typeahead(source), *source.read_keys()]
        store_typeahead(source, keys)
        return "" if any(key.key != Keys.CPRResponse for key in keys) else corrected

    def _may_run(self) -> bool:
        """Is this Enter meant for the line? If it follows the last one at once, no correction has been read."""
        before_s, self._enter_s = self._enter_s, time.monotonic()
        return not self._is_correction or self._enter_s - before_s >= READING_S

    def _make(self, history: History) -> PromptSession[str]:
        prompt: PromptSession[str] = PromptSession(
            history=history,
            completer=MenuCompleter(self._scope),
            complete_in_thread=True,
            # The menu keeps rows free below the prompt. On an empty line, they would push output off the screen.
            complete_while_typing=Condition(
                lambda: self._prompt is not None and bool(self._prompt.default_buffer.text)
            ),
            auto_suggest=AutoSuggestFromHistory(),
            input_processors=[Marks(self._check.remarks_on)],
            bottom_toolbar=self._toolbar,
            multiline=Condition(lambda: True),
            prompt_continuation=continuation,
            key_bindings=key_bindings(self._explain, self._may_run),
            vi_mode=self._settings.editing_mode == "vi",
            style=STYLES[self._settings.theme],
            color_depth=None if self._settings.has_colour else ColorDepth.DEPTH_1_BIT,
            enable_suspend=True,
            reserve_space_for_menu=MENU_ROWS,
        )
        # On a slow connection the cursor position may arrive late. This needs no warning.
        prompt.app.renderer.CPR_TIMEOUT = CURSOR_ANSWER_S
        prompt.app.renderer.cpr_not_supported_callback = None
        # As an argument of the session, this would switch off the menu that follows the typing.
        prompt.default_buffer.enable_history_search = Always()
        prompt.default_buffer.on_text_changed += self._look
        prompt.default_buffer.on_cursor_position_changed += self._look
        return prompt

    def _look(self, buffer: Buffer) -> None:
        self._check.request(buffer.text, buffer.cursor_position)

    def _explain(self, line: str) -> None:
        from hashell.terminal.prompt.explain import explain

        theme = self._theme()
        sys.stdout.write(theme.spelled("\n".join(explain(line, self._scope, theme))) + "\n")

    def _theme(self) -> Theme:
        return theme_of(sys.stdout, is_tty=True)

    def _message(self) -> StyleAndTextTuples:
        style, mark = prompt_state(self._watch.report, trouble=self._watch.trouble)
        if self._session.shadow:
            style, mark = "class:prompt", ""
        dirty = "*" if self._session.is_dirty else ""
        return [(style, self._place(mark)), ("class:dirty", dirty), (style, "# ")]

    def _place(self, mark: str) -> str:
        """The cluster, the node and the level; on a narrow terminal only the level."""
        source, level = source_of(self._session).replace(" ", ":", 1), self._session.level
        status = self._watch.status
        cluster = clean(self._watch.cluster) or self._session.client.name
        if self._theme().width < NARROW:
            return (f"{source.partition(':')[0]}:{level}" if source and level else level or source or cluster) + mark
        node = f"/{status.node}" if status is not None and status.node else ""
        return f"hashell({source or cluster + node}{mark}){level}"

    def _toolbar(self) -> StyleAndTextTuples:
        assert self._prompt is not None, "only a full terminal has a toolbar"
        text = self._prompt.default_buffer.text
        pieces = toolbar(
            self._watch.report,
            trouble=self._watch.trouble,
            is_dirty=self._session.is_dirty,
            width=self._prompt.app.output.get_size().columns,
            remark=next(iter(self._check.remarks_on(text)), None),
            shadow=self._session.shadow,
        )
        theme = self._theme()
        return [(style, theme.spelled(piece)) for style, piece in pieces]

    def _redraw(self) -> None:
        if self._prompt is not None:
            redraw_soon(self._prompt.app)

    def _leave_draft(self) -> bool:
        """Ask whether to commit, discard or keep the draft; True if the level may be left. crmsh asks for y or n."""
        may_keep = self._session.draft_store is not None and not self._session.shadow
        choices = f"(c)ommit, (d)iscard, {'(k)eep for later, ' if may_keep else ''}(s)tay, or (diff)?"
        while True:
            sys.stdout.write("\n".join(paragraph(self._theme(), f"Not committed: {choices}")) + " ")
            sys.stdout.flush()
            match typed_line().strip().lower():
                case "c" | "commit" | "y" | "yes":
                    self._show(self._run_line(self._session, "commit"))
                    return True
                case "k" | "keep" | "n" | "no" if may_keep:
                    self._session.drafts.set_aside()
                    return True
                case "d" | "discard" | "n" | "no":
                    self._session.discard()
                    return True
                case "s" | "stay" | "":
                    return False
                case "diff" | "show":
                    self._show(self._run_line(self._session, "diff"))
                case _:
                    sys.stdout.write("Please answer with one of the letters in brackets, or with diff.\n")
