"""Find the help that the words after `help` ask for: a level, a command, a topic, an option, or a search."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from textwrap import shorten
from typing import Final

from hashell.distributions import own_os_release
from hashell.errors import Usage
from hashell.grammar.bind import Target, names_at, own_or_top
from hashell.grammar.daily import usual_for
from hashell.grammar.elsewhere import aliased, elsewhere, named
from hashell.grammar.helptext import all_help, command_help, continued, help_of, level_help, wrapped
from hashell.grammar.offers import Hint
from hashell.grammar.registry import EVERYWHERE, LEVELS, Command, exact_command, summaries
from hashell.grammar.scope import Scope
from hashell.grammar.topics import TOPICS, Topic, topic_of
from hashell.outcomes import Candidate, Help, HelpPart
from hashelld.cib.diagnostic import suggest


ALL: Final = "all"
LIST_OF_TOPICS: Final = "topics"
SHOWN_MAX: Final = 15
"""So many results of a search fit one screen."""
_LEVELS: Final = {
    word: name for name, level in LEVELS.items() if name not in ("", EVERYWHERE) for word in (name, *level.aliases)
}

_ANY: Final = Hint("WORD", "a command, a topic, or a word to search for")

Parts = Sequence[HelpPart]


def help_for(words: Sequence[str], scope: Scope, width: int) -> Help:
    """The help for one or more words; raises `Usage` if nothing has them."""
    words = [word.lower() for word in words]
    parts = _of_list(words, width)
    if not parts:
        parts = _of_word(words[0], scope.level, width) if len(words) == 1 else _of_words(words, width)
    return help_of(parts or _searched(words, scope, width), width)


def subjects(scope: Scope, before: tuple[str, ...]) -> list[Candidate]:
    """What Tab offers after `help` and these words."""
    from hashell.grammar.completion.complete import names_offered

    topics = [Candidate(one.name, one.summary) for one in TOPICS]
    everything = Candidate(ALL, "List all commands.")
    if not before:
        names = names_offered(scope.level)
        return [Candidate(LIST_OF_TOPICS, "List the topics."), everything, *topics, *names, _ANY]
    if len(before) == 1 and (level := _LEVELS.get(before[0])):
        return [*names_offered(level, is_below=True), everything]
    return topics if before == (LIST_OF_TOPICS,) else []


def _of_list(words: list[str], width: int) -> Parts:
    match words:
        case ["all" | "commands"]:
            return all_help(LEVELS, width).parts
        case ["all", level] | [level, "all"] if level in _LEVELS:
            return all_help((_LEVELS[level],), width).parts
        case ["topics" | "topic"]:
            return (
                HelpPart(title="Topics", rows=tuple((one.name, one.summary) for one in TOPICS)),
                HelpPart(text="Read one: `help fencing`. Other words are searched for: `help add node`."),
            )
        case ["topics" | "topic", *rest] if topic := topic_of(" ".join(rest)):
            return _topic(topic, width)
        case ["property" | "option", name]:
            return [*_options(name)]
        case _:
            return ()


def _of_word(word: str, level: str, width: int) -> Parts:
    """What can be typed here comes first, then the names of topics, commands of other levels, and synonyms."""
    topic = topic_of(word)
    target = Target(level=word, command=None, used=1) if word in _LEVELS.values() else own_or_top(word, level)
    if target is not None:
        page = command_help(target.command, width) if target.command else level_help(target.level, width)
        if topic is not None and topic.name == word and not (target.command and target.level):
            return (*page.parts, *_topic(topic, width))
        return (*page.parts, *_see_also(topic if target.command or LEVELS[target.level].alone else None))
    paths = named(word)
    if topic is not None and topic.name == word:
        return _topic(topic, width, paths)
    if paths := paths or aliased(word):
        return (*_commands(word, paths, width), *_see_also(topic), *_options(word))
    if options := [*_options(word)]:
        return options
    if topic is not None:
        return _topic(topic, width)
    return _commands(word, elsewhere(word, level), width)


def _of_words(words: list[str], width: int) -> Parts:
    """A command, perhaps with some of its arguments, or a topic whose name has several words."""
    first, second = words[:2]
    if level := _LEVELS.get(first):
        found = exact_command(level, second)
        if found is None and (target := names_at(level, is_below=True).get(second)):
            found = target.command
        if found is not None:
            return command_help(found, width).parts
        return _commands(f"{first} {second}", elsewhere(second, level) or aliased(second), width)
    found = exact_command("", first)
    if found is not None and any(second == word.text for one in found.positionals for word in one.kind.words):
        return command_help(found, width).parts
    topic = topic_of(" ".join(words))
    return () if topic is None else _topic(topic, width)


def _commands(wanted: str, paths: Sequence[str], width: int) -> Parts:
    """The help of the command that is meant; a list if there are several."""
    found = sorted(map(_command, paths), key=lambda one: bool(usual_for(one.path)))
    if len(found) == 1:
        return command_help(found[0], width).parts
    rows = tuple((f"help {one.path}", one.summary) for one in found)
    return (HelpPart(title=f"'{wanted}' can mean several commands", rows=rows),) if rows else ()


def _command(line: str) -> Command:
    words = line.split()
    found = exact_command(words[0], words[1]) if words[0] in LEVELS else exact_command("", words[0])
    assert found is not None, f"{line} begins with a command"
    return found


def _topic(topic: Topic, width: int, paths: Sequence[str] = ()) -> Parts:
    """`paths` are the commands that have the same name as the topic."""
    topic, lines = topic.on(own_os_release()), []
    for sentence, *commands in topic.steps:
        lines += [("", "", line) for line in wrapped(f"{sentence}{':' if commands else '.'}", width).split("\n")]
        lines += [("", f"  {line}", "") for command in commands for line in continued(command, width - 2)]
    more = ", ".join((*(f"`help {path}`" for path in paths), f"`man {topic.manual}`"))
    return (
        HelpPart(title=topic.summary.removesuffix("."), text=topic.text),
        HelpPart(lines=tuple(lines)),
        HelpPart(text=f"More: {more}"),
    )


def _see_also(topic: Topic | None) -> Parts:
    return () if topic is None else (HelpPart(text=f"See also: `help topics {topic.name}`"),)


def _options(name: str) -> Iterator[HelpPart]:
    from hashell.grammar.search import options_named

    for kind, line, option in options_named(name):
        yield HelpPart(text=f"{option.name} is {kind}. {option.help} {option.notice}")
        rows = (
            ("type", option.kind.value),
            ("values", ", ".join(option.values)),
            ("default", option.default or ""),
            ("deprecated", option.deprecated),
            ("to set it", line),
        )
        yield HelpPart(rows=tuple(row for row in rows if row[1]))


def _searched(words: list[str], scope: Scope, width: int) -> Parts:
    from hashell.grammar.search import search

    query = " ".join(words)
    found: dict[str, str] = {}
    recipes = _command("script show").positionals[0].kind.candidates(scope, ())
    for entry in search(query, recipes, scope.agents):
        found.setdefault(entry.line, entry.summary)
    if not found:
        known = (*(one.name for one in TOPICS), *_LEVELS, *(name for level in LEVELS for name in summaries(level)))
        hint = "" if words[-1] in known else suggest(words[-1], known)
        raise Usage(f"no help for '{query}'{f' ({hint})' if hint else ''}; try: help topics, or help all")
    best = [*found][:SHOWN_MAX]
    room = max(width - max(map(len, best)) - 4, 30)
    rows = tuple((line, shorten(found[line], room, placeholder=" …")) for line in best)
    more = f"{len(found) - len(best)} more: add a word to narrow the search." if len(found) > len(best) else ""
    return HelpPart(title=f"Found for '{query}', the best first", rows=rows), HelpPart(text=more)
