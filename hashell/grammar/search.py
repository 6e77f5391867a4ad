"""The search of `help`: in topics, commands, recipes, options and agents. It imports all commands."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence
from typing import Final

import msgspec

from hashell.distributions import own_os_release
from hashell.grammar.daily import WAYS, daily_words, usual_for
from hashell.grammar.registry import LEVELS, all_commands
from hashell.grammar.scope import AgentSource
from hashell.grammar.topics import TOPICS, stem
from hashell.outcomes import Candidate
from hashelld.model.option import Option
from hashelld.model.options import CLUSTER_PROPERTIES, META_ATTRIBUTES, OPERATION_ATTRIBUTES


OPTIONS: Final = (
    ("a cluster property", "configure property {}=VALUE", CLUSTER_PROPERTIES),
    ("a meta attribute of resources", "resource meta RESOURCE set {} VALUE", META_ATTRIBUTES),
    ("an option of operations", "configure set RESOURCE.OPERATION.{} VALUE", OPERATION_ATTRIBUTES),
)
"""The kinds of options, each with the command that sets one."""
_FILLERS: Final = frozenset({"a", "an", "the", "to", "how", "do", "i", "can", "my", "of", "is", "what", "for", "in"})
_SAME: Final = {
    stem(word): stem(ours) for word, ours in (("service", "resource"), ("host", "node"), ("remove", "delete"))
}
"""Without the first, `stop service` would find the command that stops the daemon."""
_WEIGHTS: Final = (8, 4, 1)
"""What a word counts in the names of an entry, in its summary, and in the rest of its text."""
_PREFIX_MIN: Final = 4
"""A shorter word only finds itself, so that `ip` does not find `ipmi`."""


class Entry(msgspec.Struct, frozen=True, kw_only=True):
    """Something that can be found. `line` is the command that tells more about it."""

    line: str
    names: str
    summary: str
    text: str = ""
    level: str = ""
    bonus: int = 0
    """Puts topics and daily commands first, and options last: their long names have many words."""


def search(query: str, recipes: Iterable[Candidate], agents: AgentSource) -> list[Entry]:
    """The entries that have all words of the query, the best first."""
    words = [*{_term(word) for word in _words(query) if word not in _FILLERS}]
    scored = [(_score(entry, words), entry) for entry in (*_entries(recipes), *_agents_named(query, agents))]
    return [entry for score, entry in sorted(scored, key=lambda pair: -pair[0] - pair[1].bonus) if score]


def options_named(name: str) -> list[tuple[str, str, Option]]:
    """The options with this name, each after its kind and the command that sets it."""
    return [
        (kind, line.format(one.name), one)
        for kind, line, options in OPTIONS
        for one in options
        if name in (one.name, *one.aliases)
    ]


def _entries(recipes: Iterable[Candidate]) -> Iterator[Entry]:
    os_release = own_os_release()
    for topic in (one.on(os_release) for one in TOPICS):
        text = " ".join((topic.text, topic.synonyms, *(step[0] for step in topic.steps)))
        yield Entry(line=f"help {topic.name}", names=topic.name, summary=topic.summary, text=text, bonus=3)
    for one in all_commands():
        own = (parameter for parameter in one.parameters if parameter.name not in ("dry-run", "wait"))
        meanings = (text for parameter in own for row in parameter.explained() for text in row)
        is_first = any(one.path == ways[0] for ways in WAYS.values())
        daily_bonus = 2 if one.name in daily_words(one.level) else 0
        yield Entry(
            line=f"help {one.path}",
            names=" ".join((one.name, *one.aliases)),
            level=one.level,
            summary=one.summary,
            text=" ".join((one.level, one.details, *meanings)),
            bonus=is_first + daily_bonus - bool(usual_for(one.path)),
        )
    for recipe in sorted(recipes, key=lambda one: one.text):
        yield Entry(line=f"script show {recipe.text}", names=recipe.text, summary=recipe.description, bonus=2)
    for option in (option for _kind, _line, options in OPTIONS for option in options):
        summary, stop, rest = option.help.partition(". ")
        yield Entry(
            line=f"help option {option.name}" if option.name in LEVELS else f"help {option.name}",
            names=" ".join((option.name, *option.aliases)),
            summary=summary + stop.strip(),
            text=rest,
            bonus=-12 if option.ignored or option.deprecated else -2,
        )


def _agents_named(query: str, agents: AgentSource) -> Iterator[Entry]:
    """Only its whole name finds an agent: hundreds of titles would hide the commands."""
    for name in agents.offered():
        if name.lower().rpartition(":")[2] == query.rpartition(":")[2]:
            summary = agents.title(name) or "Show this agent's parameters."
            yield Entry(line=f"ra info {name}", names=name, summary=summary)


def _score(entry: Entry, words: Sequence[str]) -> int:
    """0 unless the entry has all of the words. The level and name of a command, in any order, count most."""
    places = [{_term(word) for word in _words(text)} for text in (entry.names, entry.summary, entry.text)]
    total = 0
    for word in words:
        score = sum(weight for weight, stems in zip(_WEIGHTS, places, strict=True) if _has(stems, word))
        if not score:
            return 0
        total += score
    level = _term(entry.level)
    is_its_path = len(words) > 1 and level in words and set(words) <= {level, *places[0]}
    if is_its_path:
        total += 2 * _WEIGHTS[0]
    return total


def _has(stems: set[str], word: str) -> bool:
    return word in stems or (len(word) >= _PREFIX_MIN and any(one.startswith(word) for one in stems))


def _term(word: str) -> str:
    found = stem(word)
    return _SAME.get(found, found)


def _words(text: str) -> list[str]:
    return re.findall(r"[^\W_]+", text.lower())
