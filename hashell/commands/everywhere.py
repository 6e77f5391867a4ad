"""Commands that every level has: moving between levels, help, leaving."""

from __future__ import annotations

from typing import Annotated

from hashell.errors import Usage
from hashell.grammar.bind import level_named
from hashell.grammar.helptext import level_help
from hashell.grammar.kinds import Kind
from hashell.grammar.lookup import help_for, subjects
from hashell.grammar.registry import EVERYWHERE, LEVELS, command, commands_of
from hashell.grammar.scope import Scope
from hashell.outcomes import Candidate, Message, Outcome
from hashell.session.session import Session
from hashelld.cib.diagnostic import suggest


def _levels(_scope: Scope, _before: tuple[str, ...]) -> list[Candidate]:
    inner = [Candidate(name, known.help) for name, known in LEVELS.items() if name not in ("", EVERYWHERE)]
    return [Candidate("..", "the level above"), *inner]


LevelPath = Annotated[str, Kind(name="level", help="a level, .. or ../LEVEL", offer=_levels)]
Subject = Annotated[str, Kind(name="topic", help="a command, a level, a topic, or any word", offer=subjects)]


@command(EVERYWHERE, "up", aliases=("end", "back", ".."), examples=("up",))
def up(session: Session) -> Outcome:
    """Leave this level."""
    session.enter("")
    return Message(text="")


@command(EVERYWHERE, "cd", examples=("cd resource", "cd ../node", "cd"))
def cd(session: Session, level: LevelPath = "..") -> Outcome:
    """Go to another level; without a level, one up."""
    words = [part for part in level.split("/") if part not in ("", ".")]
    place = "" if level.startswith("/") else session.level
    for word in words:
        part = level_named([word]) or word
        if part == "..":
            place = ""
        elif place or part not in LEVELS or part == EVERYWHERE:
            hint = suggest(part, LEVELS)
            raise Usage(f"there is no level '{part}'{' below ' + place if place else ''}{'; ' + hint if hint else ''}")
        else:
            place = part
    session.enter(place)
    return Message(text="")


@command(EVERYWHERE, "ls", examples=("ls",))
def ls(session: Session) -> Outcome:
    """List the levels and commands that are available here."""
    found = commands_of(session.level)
    inner = [] if session.level else [f"{name}/" for name in LEVELS if name not in ("", EVERYWHERE)]
    names = sorted(name for name, one in found.items() if one.level != EVERYWHERE)
    common = sorted(name for name, one in found.items() if one.level == EVERYWHERE)
    text = _columns([*inner, *names, *common])
    return Message(text=text, data={"levels": [name.rstrip("/") for name in inner], "commands": [*names, *common]})


@command(EVERYWHERE, "quit", aliases=("bye", "exit"), examples=("quit",))
def leave(session: Session) -> Outcome:
    """Leave the shell."""
    session.enter("")
    session.is_finished = True
    return Message(text="")


@command(
    EVERYWHERE,
    "help",
    aliases=("?",),
    examples=("help", "help all", "help resource move", "help fencing", "help add node"),
)
def show_help(session: Session, *words: Subject) -> Outcome:
    """Explain a command, a level or a topic, or search.

    Without arguments, it lists the everyday commands of this level. `help all` lists all commands, and `help LEVEL all`
    those of one level. You can also name a command of another level, a property or a meta attribute.

    `help topics` lists short guides. If a topic and a command have the same name, both are shown; `help topics NAME`
    shows only the topic. Any other words are searched for in topics, commands, recipes and properties. The manual
    starts at hashell(7).
    """
    if given := " ".join(words).split():
        return help_for(given, session, session.options.width)
    return level_help(session.level, session.options.width)


def _columns(names: list[str], width: int = 80) -> str:
    cell = max(map(len, names), default=0) + 2
    count = max(1, width // cell)
    rows = -(-len(names) // count)
    lines = ("".join(f"{name:<{cell}}" for name in names[row::rows]).rstrip() for row in range(rows))
    return "\n".join(lines)
