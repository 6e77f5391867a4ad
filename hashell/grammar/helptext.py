"""Help texts from the registry of commands, for `help` and `--help`."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from typing import Final

from hashell.distributions import fitted, own_os_release
from hashell.grammar.bind import COMMON
from hashell.grammar.daily import FIRST_SCREEN, SYNONYMS, TASKS, daily_words, ways_text
from hashell.grammar.index import SHORT_FORMS
from hashell.grammar.registry import EVERYWHERE, LEVELS, Command, Parameter, commands_of, summaries, summary_of
from hashell.grammar.syntax import SYNTAX, syntax_of, words_of
from hashell.grammar.words import split
from hashell.outcomes import Help, HelpPart


WIDTH: Final = 80
_COLUMN_MIN: Final = 40
"""The least width of a description beside a long name."""
_NARROW: Final = 60
"""With fewer columns, a task stands above its commands, and not beside them."""
_CLAUSES: Final = frozenset({"params", "meta", "op", "network", "primitive"})
"""A long example is preferably broken before one of these words, or before an option."""


def command_help(command: Command, width: int = WIDTH) -> Help:
    """The help of a command: usage, description, words, options and examples."""
    parts = [HelpPart(text=_usage(command, width), is_typed=True), HelpPart(text=command.summary)]
    parts.extend(HelpPart(text=paragraph) for paragraph in command.details.split("\n\n"))
    parts.append(HelpPart(text=ways_text(command.path)))
    words = [row for one in command.positionals for row in _explained(one)]
    parts.append(HelpPart(title="Arguments", rows=tuple(words_of(command.name) if is_statement(command) else words)))
    parts.append(HelpPart(title="Options", rows=tuple(row for one in command.options for row in _explained(one))))
    if command.aliases:
        parts.append(HelpPart(text=f"Also: {', '.join(command.aliases)}"))
    for word, path in SHORT_FORMS.items():
        if path == (command.level, command.name):
            parts.append(HelpPart(text=f"Without its level: {word}"))
    if command.is_exact:
        parts.append(HelpPart(text="This command interrupts or deletes something, so its name cannot be abbreviated."))
    typed = (fitted(one, own_os_release()) for one in command.examples)
    examples = "\n".join(f"  {line}" for one in typed for line in continued(one, width - 2))
    return help_of((*parts, HelpPart(title="Examples", text=examples, is_typed=True)), width)


def help_of(parts: Iterable[HelpPart], width: int = WIDTH) -> Help:
    """The help of these parts, with its plain text. Empty parts are left out."""
    filled = tuple(part for part in parts if part.text or part.rows or part.lines)
    return Help(text="\n\n".join(_plain(part, width) for part in filled), language="text", parts=filled)


def _plain(part: HelpPart, width: int) -> str:
    lines = [*map("".join, part.lines)] or aligned(part.rows, width)
    lines = lines or [part.text if part.is_typed else wrapped(part.text, width)]
    return "\n".join((f"{part.title}:", *lines) if part.title else lines)


def is_statement(command: Command) -> bool:
    """Is it a statement of the configure language, with a syntax of its own?"""
    return command.level == "configure" and command.name in SYNTAX


def level_help(level: str, width: int = WIDTH) -> Help:
    """The help of a level, on one screen: its daily commands by task, and the names of the others."""
    rows = [
        ("" if at else task, name, summary_of(name if " " in name else f"{level} {name}"))
        for task, names in TASKS.get(level, {}).items()
        for at, name in enumerate(names)
    ]
    if level:
        same = {name for name in summaries(level) if f"{level} {name}" in SYNONYMS}
        rest = sorted(summaries(level).keys() - set(daily_words(level)) - same)
        same.update(*(filter(str.isalpha, one.aliases) for one in commands_of(level).values() if one.level == level))
        rows += [("Others", "", ", ".join(rest))] if rest else []
        rows += [("Aliases", "", ", ".join(sorted(same)))] if same else []
        rows.append(("More", "", f"help {level} COMMAND{f', help {level} all' if rest else ''}; up leaves a level"))
    else:
        rows = [*FIRST_SCREEN] if width >= WIDTH else [(task, "", name or text) for task, name, text in FIRST_SCREEN]
        rows.insert(0, ("Manual", "", "man 7 hashell. Tab completes; in bash: source <(hashell completion bash)"))
        rows.append(("More", "", "help COMMAND, help LEVEL, help all, help topics, help WORD; quit leaves."))
    title = HelpPart(text=f"{level}: {LEVELS[level].help}" if level else "")
    return help_of((title, HelpPart(lines=tuple(_by_task(rows, width)))), width)


def _by_task(rows: Sequence[tuple[str, str, str]], width: int) -> Iterator[tuple[str, str, str]]:
    """Lay out tasks, commands and texts in columns. A text without a command takes the command's column, too."""
    is_narrow = width < _NARROW
    left = 1 if is_narrow else max(len(task) for task, _name, _text in rows) + 2
    longest = max(len(name) for _task, name, _text in rows) + 2
    for task, name, text in rows:
        if is_narrow and task:
            yield task, "", ""
        middle = longest if name else 0
        first, *rest = wrapped(text, width - left - middle).split("\n")
        yield ("" if is_narrow else task).ljust(left), name.ljust(middle), first
        yield from (("", "", " " * (left + middle) + line) for line in rest)


def all_help(levels: Iterable[str], width: int = WIDTH) -> Help:
    """All commands of these levels, by the alphabet."""
    titles = {"": "At the top", EVERYWHERE: "In every level"}
    parts = (
        HelpPart(title=titles.get(one, f"{one} ({LEVELS[one].help})"), rows=tuple(sorted(summaries(one).items())))
        for one in levels
    )
    return help_of(parts, width)


def _levels() -> tuple[tuple[str, str], ...]:
    return tuple((name, known.help) for name, known in LEVELS.items() if name not in ("", EVERYWHERE))


def usage_help() -> Help:
    """The help of `hashell --help`."""
    options = [
        ("--host NAME[,NAME…]", "run it on another machine, by ssh (environment: HASHELL_HOST)"),
        ("--socket PATH", "the socket of hashelld (environment: HASHELL_SOCKET)"),
        ("--cluster KIND", "hashelld or pacemaker (environment: HASHELL_CLUSTER; default: what runs here)"),
        ("--cib FILE", "work on a CIB file instead of a cluster"),
        ("-c, --shadow NAME", "work on a shadow configuration (see: hashell cib list)"),
        ("-f, --file PATH", "run the commands in a file; - is standard input"),
        ("--json", COMMON["--json"]),
        ("-F, --force", COMMON["--force"]),
        ("-y, --yes", COMMON["--yes"]),
        ("-w, --wait [TIME]", COMMON["--wait"]),
        ("--dry-run", "change nothing, and show what the command would do"),
        ("--show-secrets", "show passwords instead of stars"),
        ("--version", "print the version"),
        ("-h, --help", "print this"),
    ]
    status = [
        ("0", "done"),
        ("1", "refused or failed"),
        ("2", "wrong command line"),
        ("3", "no cluster answers"),
        ("4", "timed out, or the result is unknown"),
        ("5", "apply --exit-code found differences"),
    ]
    examples = "\n".join(f"  {text}" for _, name, text in FIRST_SCREEN if not name)
    return help_of(
        (
            HelpPart(text="usage: hashell [OPTION …] [LEVEL COMMAND …]", is_typed=True),
            HelpPart(text="Without a command, hashell starts its prompt. To try it: hashell demo"),
            HelpPart(text="The manual starts at hashell(7): man 7 hashell"),
            HelpPart(title="Everyday commands", rows=tuple((name, text) for _, name, text in FIRST_SCREEN if name)),
            HelpPart(title="Examples", text=examples, is_typed=True),
            HelpPart(title="Options", rows=tuple(options)),
            HelpPart(title="Levels", rows=_levels()),
            HelpPart(title="Exit status", rows=tuple(status)),
            HelpPart(text="More: hashell help, hashell help all, hashell help topics, hashell help WORD"),
        )
    )


def _usage(command: Command, width: int) -> str:
    """The usage line; a long one is continued between two parameters."""
    if not is_statement(command):
        return _filled((command.path, *(one.usage for one in command.parameters)), "usage: ", " " * 7, width)
    lines = [(line[: len(line) - len(line.lstrip())], line.split()) for line in syntax_of(command.name)]
    lines[-1][1].extend(one.usage for one in command.options)
    filled = [_filled(words, "       " + indent, " " * 15, width) for indent, words in lines]
    return "\n".join(filled).replace("       ", "usage: ", 1)


def wrapped(text: str, width: int, first: str = "", rest: str = "") -> str:
    """A paragraph in lines of at most `width` characters; `first` and `rest` are the beginnings of its lines."""
    return _filled(text.split(), first, rest, width)


def _filled(words: Iterable[str], first: str, rest: str, width: int) -> str:
    lines: list[str] = []
    line, blank = first, ""
    for word in words:
        if blank and len(line) + 1 + len(word) > width:
            lines.append(line)
            line, blank = rest, ""
        line += blank + word
        blank = " "
    return "\n".join((*lines, line))


def continued(line: str, width: int) -> list[str]:
    """A command in lines of at most `width` characters, with a backslash at the end of each but the last."""
    words = [line[word.start : word.end] for word in split(line)]
    lines: list[str] = []
    while len(" ".join(words)) > width:
        fitting = max((at for at in range(2, len(words)) if len(" ".join(words[:at])) + 2 <= width), default=0)
        if not fitting:
            break
        kept = 1 if lines else 2  # The first line has more than the command's name.
        clauses = (at for at in range(fitting, kept, -1) if words[at] in _CLAUSES or words[at].startswith("--"))
        end = next(clauses, fitting)
        lines.append(f"{' '.join(words[:end])} \\")
        words = [f"    {words[end]}", *words[end + 1 :]]
    return [*lines, " ".join(words)]


def _explained(parameter: Parameter) -> list[tuple[str, str]]:
    return [(word, meaning or COMMON.get(word, "")) for word, meaning in parameter.explained()]


def aligned(rows: Sequence[tuple[str, str]], width: int = WIDTH) -> list[str]:
    """Names with their descriptions, which are wrapped beside them."""
    column = max((len(name) for name, _ in rows), default=0)
    indent = " " * max(min(column + 4, width - _COLUMN_MIN), 4)
    return [wrapped(text, width, f"  {name:<{column}}  ", indent) if text else f"  {name}" for name, text in rows]
