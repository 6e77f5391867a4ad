"""Read lines on a terminal that cannot move the cursor (TERM=dumb), with the terminal's own line editing.

A line with a TAB or with `?` at its end is not run: the shell lists the possible words instead of a menu.
"""

from __future__ import annotations

from typing import TextIO

from prompt_toolkit.history import History

from hashell.files import typed_line
from hashell.grammar.completion.complete import SHOWN_MAX, choice_on_line
from hashell.grammar.pasted import is_unfinished
from hashell.grammar.scope import Scope
from hashell.terminal.prompt.explain import explain
from hashell.terminal.prompt.keys import CONTINUED, asks
from hashell.views.theme import Theme


class DumbReader:
    """Reads lines from one stream, and writes prompts and lists to another."""

    def __init__(self, scope: Scope, history: History, theme: Theme, streams: tuple[TextIO, TextIO]) -> None:
        self._scope = scope
        self._history = history
        self._theme = theme
        self._input, self._output = streams

    def read(self, prompt: str) -> str:
        """The lines of one statement; raises `EOFError` at the end."""
        lines: list[str] = []
        while not lines or is_unfinished("\n".join(lines)):
            lines.append(self._line(CONTINUED if lines else prompt))
        if any(lines):
            self._history.append_string("\n".join(lines))
        return "\n".join(lines)

    def _line(self, prompt: str) -> str:
        while True:
            self._output.write(prompt)
            self._output.flush()
            line = typed_line(self._input)
            if not line:
                self._output.write("\n")
                raise EOFError
            line = line.rstrip("\r\n")
            if "\t" in line:
                self._list(line.partition("\t")[0])
            elif line.endswith("?") and asks(line[:-1]):
                self._say(explain(line[:-1], self._scope, self._theme))
            else:
                return line

    def _list(self, line: str) -> None:
        choice = choice_on_line(line, self._scope)
        found = [f"  {one.text}  {one.description}".rstrip() for one in choice.candidates[:SHOWN_MAX]]
        self._say([*found, *([f"  ({choice.hint})"] if choice.hint else [])] or ["  (nothing)"])

    def _say(self, lines: list[str]) -> None:
        self._output.write("\n".join(lines) + "\n")
