"""The completion menu: an adapter from `grammar.completion.complete` to prompt_toolkit."""

from __future__ import annotations

from collections.abc import Iterator

from prompt_toolkit.completion import CompleteEvent, Completer, Completion
from prompt_toolkit.document import Document

from hashell.grammar.completion.complete import SHOWN_MAX, as_typed, choice_on_line, is_finished, label_of, word_start
from hashell.grammar.lines import last_command
from hashell.grammar.scope import Scope
from hashell.grammar.words import split


DESCRIPTION_MAX = 72


class MenuCompleter(Completer):
    """Offers the grammar's candidates."""

    def __init__(self, scope: Scope) -> None:
        self._scope = scope

    def get_completions(self, document: Document, complete_event: CompleteEvent) -> Iterator[Completion]:
        """Candidates with their descriptions; a complete word is followed by a blank."""
        line = _line(document)
        begun = line[last_command(line, self._scope.level).start :]
        length = len(begun) - word_start(begun, len(begun))
        is_open = any(not word.is_closed for word in split(begun))
        choice = choice_on_line(line, self._scope)
        for candidate in choice.candidates[:SHOWN_MAX]:
            if is_open and candidate.text.startswith(choice.partial):
                # The user has opened a quote, perhaps for a list, and closes it.
                text, start = candidate.text.removeprefix(choice.partial), 0
            else:
                text, start = as_typed(candidate.text), -length
                if is_finished(candidate.text):
                    text += " "
            yield Completion(text, start, label_of(candidate), _shortened(candidate.description))


def _line(document: Document) -> str:
    """The last statement up to the cursor, with its lines joined."""
    return document.text_before_cursor.replace("\\\n", "").rpartition("\n")[2]


def _shortened(description: str) -> str:
    text = description.replace("…", "...")
    return text if len(text) <= DESCRIPTION_MAX else text[: DESCRIPTION_MAX - 3] + "..."
