"""The keys of the prompt beyond those of the editing mode: Enter, Up, `?`, Escape, Alt-Enter."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from typing import Final

from prompt_toolkit.application import get_app, run_in_terminal
from prompt_toolkit.enums import DEFAULT_BUFFER
from prompt_toolkit.filters import (
    Condition,
    completion_is_selected,
    emacs_insert_mode,
    has_completions,
    has_focus,
    has_selection,
    vi_insert_mode,
)
from prompt_toolkit.key_binding import KeyBindings, KeyPressEvent
from prompt_toolkit.keys import Keys

from hashell.grammar.pasted import as_typed, is_unfinished
from hashell.grammar.words import split
from hashelld.model.text import TextRefused, cleaned


CONTINUED: Final = "   > "
"""The prompt for the second and further lines of a statement."""


def continuation(_width: int, _line: int, wraps: int) -> str:
    """What stands before a further row. A line that is only too long for the window goes on without a prompt."""
    return "" if wraps else CONTINUED


def key_bindings(explain: Callable[[str], None], may_run: Callable[[], bool] = lambda: True) -> KeyBindings:
    """The key bindings. `explain` prints help for the line up to the cursor; `may_run` is asked at each Enter."""
    keys = KeyBindings()
    types = emacs_insert_mode | vi_insert_mode

    @keys.add("enter", filter=completion_is_selected)
    def _take(event: KeyPressEvent) -> None:
        """Accept the selected word of the menu, and stay in the line."""
        event.current_buffer.complete_state = None

    keys.add("enter", filter=~completion_is_selected)(partial(_run, may_run))

    @keys.add(Keys.BracketedPaste)
    def _paste(event: KeyPressEvent) -> None:
        """Insert a pasted text as one would type it, without the prompts that were copied with it."""
        event.current_buffer.insert_text(_typed(event.data))

    @keys.add("escape", "enter")
    def _go_on(event: KeyPressEvent) -> None:
        """Continue the statement on another line."""
        event.current_buffer.insert_text(" \\\n")

    @keys.add("backspace", filter=types & has_focus(DEFAULT_BUFFER) & ~has_selection)
    def _take_back(event: KeyPressEvent) -> None:
        """Delete a character, and update the menu."""
        buffer = event.current_buffer
        if buffer.delete_before_cursor(count=event.arg) and buffer.text:
            buffer.start_completion()

    keys.add("up", filter=has_completions & ~completion_is_selected)(_search_back)

    @keys.add("escape", filter=has_completions, eager=True)
    def _close(event: KeyPressEvent) -> None:
        """Close the menu, and remove the word that it inserted."""
        event.current_buffer.cancel_completion()

    @keys.add("?", filter=types & Condition(_may_ask))
    def _explain(event: KeyPressEvent) -> None:
        """Print help for the cursor's position, and keep the line."""
        line = event.current_buffer.document.text_before_cursor
        run_in_terminal(lambda: explain(line))

    return keys


def _run(may_run: Callable[[], bool], event: KeyPressEvent) -> None:
    """Run the line; after a backslash at its end, start another line."""
    buffer = event.current_buffer
    if is_unfinished(buffer.document.text):
        buffer.insert_text("\n")
    elif may_run():
        buffer.validate_and_handle()


def _search_back(event: KeyPressEvent) -> None:
    """Go to the last line that begins with what is typed, although the menu has opened by itself."""
    event.current_buffer.complete_state = None
    event.current_buffer.auto_up(count=event.arg)


def _typed(pasted: str) -> str:
    try:
        return as_typed(cleaned(pasted))
    except TextRefused:
        return pasted.replace("\r\n", "\n").replace("\r", "\n")  # Running it tells what is wrong, and where.


def _may_ask() -> bool:
    """Does `?` print help here? Within a word and on an empty line it is an ordinary character."""
    return asks(get_app().current_buffer.document.text_before_cursor)


def asks(line: str) -> bool:
    """Does a `?` after this text ask for help? Only where a word or a value starts."""
    words = split(line)
    if not words or not words[-1].is_closed:
        return False
    return line[-1].isspace() or line.endswith("=")
