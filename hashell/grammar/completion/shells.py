"""Completion of the command lines of `hashell` and `hashelld`, and its answers as bash, zsh and fish read them."""

from __future__ import annotations

import os
import re
from collections.abc import Callable, Iterator
from typing import Final

from hashell.grammar.bind import COMMON, WAIT, is_time
from hashell.grammar.completion.complete import Choice, choice_at, divide, is_finished, label_of, narrowed
from hashell.grammar.completion.ssh_hosts import hosts_after
from hashell.grammar.kinds import DURATIONS
from hashell.grammar.offers import FILES, Hint, Offers, Stem, words
from hashell.grammar.scope import Scope
from hashell.grammar.words import split
from hashell.outcomes import Candidate
from hashelld.model.number import is_number


GLOBAL_OPTIONS: Final = {
    "--host": "run the command over ssh, on the first of these hosts where the cluster answers",
    "--socket": "socket of the hashelld to talk to",
    "--cluster": "kind of the cluster: hashelld or pacemaker (by default what runs on this machine)",
    "--cib": "work on a CIB file instead of a cluster",
    "--shadow": "work on a shadow configuration (list them: hashell cib list)",
    "--file": "run the commands in a file, one a line; - is standard input",
    "--json": COMMON["--json"],
    "--force": COMMON["--force"],
    "--yes": COMMON["--yes"],
    "--wait": COMMON["--wait"],
    "--dry-run": "only show what the command would change",
    "--show-secrets": "show passwords instead of stars",
    "--version": "print the version",
    "--help": "show help",
}
"""Options before the command, with their help."""
_SHORT: Final = {"-c": "--shadow", "-f": "--file", "-w": WAIT}
_WHERE: Final = ("--host", "--socket", "--cluster", "--cib", "--shadow")
"""The options that choose the cluster."""
_VALUES: Final[dict[str, Offers]] = {
    "--host": (),
    "--socket": (FILES,),
    "--cib": (FILES,),
    "--file": (FILES,),
    "--cluster": words("hashelld:: the daemon of this machine", "pacemaker:: the Pacemaker of this machine"),
    "--shadow": (),
}

_CONFIG: Final = Stem("--config", "the file with the settings of this node", rest=lambda: (FILES,))
_RUNNING: Final = (
    _CONFIG,
    Stem("--log", "the form of the log", rest=lambda: words("logfmt", "json", "text")),
    Stem("--level", "how much is logged", rest=lambda: words("debug", "info", "warning", "error")),
)
_INSTANCE: Final = Stem("--instance", "one of several arbiters on this host", rest=tuple)
_TEMPLATE: Final = Candidate("--template", "the service for several arbiters on this host")
DAEMON_COMMANDS: Final[dict[str, tuple[str, tuple[Candidate, ...]]]] = {
    "run": ("run the daemon in the foreground", _RUNNING),
    "arbiter": ("run the daemon on a host that only votes", (*_RUNNING, _INSTANCE)),
    "keygen": ("write a new cluster key", (FILES,)),
    "check": ("check a hashelld.toml and its cluster key", (FILES,)),
    "unit": ("print a systemd service for this installation", (_CONFIG, _TEMPLATE)),
}
"""The commands of hashelld, with their options or files. The shell cannot import the daemon's parser."""

_SPECIAL: Final = re.compile(r"[^\w@%+=:,./~-]")
_LISTS: Final = ("33", "63", "64")
"""The values of COMP_TYPE with which readline lists several matches."""
_CYCLES: Final = ("37", "42")
"""Those with which it inserts them one after another, or all at once."""

ScopeOf = Callable[[list[str]], Scope]
"""The options that choose a cluster -> the scope of that cluster."""


def program_choice(line: str, scope_of: ScopeOf) -> Choice:
    """What fits at the end of a command line that begins with the name of the program."""
    before, partial = divide(line)
    texts = [word.text for word in before]
    if not texts:
        return Choice()
    if re.fullmatch(r"\d?[<>]+", texts[-1]):
        return narrowed((FILES,), partial)
    if texts[0].endswith("hashelld"):
        return _of_daemon(texts[1:], partial)
    at = 1
    where: list[str] = []
    while at < len(texts) and texts[at].startswith("-"):
        name, equals, value = texts[at].partition("=")
        name = _SHORT.get(name, name)
        at += 1
        if not equals and name in _VALUES:
            if at == len(texts):
                return narrowed(_values(name, partial, where, scope_of), partial)
            value, at = texts[at], at + 1
        elif name == WAIT and at < len(texts) and is_time(texts[at]):
            at += 1
        if name in _WHERE:
            where += [name, os.path.expandvars(os.path.expanduser(value))]
    if at == len(texts) and partial.startswith("-"):
        return narrowed(_options(partial, where, scope_of), partial)
    return choice_at(line[before[at - 1].end :], scope_of(where))


def _values(option: str, partial: str, where: list[str], scope_of: ScopeOf) -> Offers:
    if option == "--host":
        return hosts_after(partial) or (Hint("NAME", "a host, as for ssh"),)
    if option == "--shadow":
        return [Candidate(name, "shadow") for name in scope_of(where).shadow_names()]
    return _VALUES.get(option, DURATIONS)


def _options(partial: str, where: list[str], scope_of: ScopeOf) -> Iterator[Candidate]:
    def valued(name: str) -> Stem:
        return Stem(f"{name}=", rest=lambda: _values(name, partial.partition("=")[2], where, scope_of), is_listed=False)

    yield from (Candidate(name, about) for name, about in GLOBAL_OPTIONS.items())
    yield from map(valued, (*_VALUES, WAIT))


def _of_daemon(texts: list[str], partial: str) -> Choice:
    helping = Candidate("--help", "show help")
    if not texts:
        commands = (Candidate(name, about) for name, (about, _offers) in DAEMON_COMMANDS.items())
        return narrowed(
            (Candidate("--version", "print the version"), helping) if partial[:1] == "-" else commands, partial
        )
    _about, offers = DAEMON_COMMANDS.get(texts[0], ("", ()))
    options = [one for one in offers if isinstance(one, Stem)]
    if pending := next((one for one in options if one.text == texts[-1]), None):
        return narrowed(pending.rest(), partial)
    if FILES in offers and len(texts) == 1 and partial[:1] != "-":
        return narrowed(offers, partial)
    names = (Candidate(one.text, one.description) for one in offers if one != FILES and one.text not in texts)
    return narrowed(
        (*names, helping, *(Stem(f"{one.text}=", rest=one.rest, is_listed=False) for one in options)), partial
    )


def answer(shell: str, choice: Choice, line: str, details: list[str]) -> list[str]:
    """The lines for the completion function of a shell. `details` are what bash knows besides the line."""
    if shell == "bash":
        word, kind, columns = (*details, "", "", "")[:3]
        return _for_bash(choice, line, word, kind, int(columns) if is_number(columns) else 80)
    if shell == "zsh":
        return list(_for_zsh(choice))
    # fish would hide all others behind a candidate that begins with the word.
    found = [one for one in choice.candidates if not one.text.startswith(choice.partial)] or choice.candidates
    return [f"{one.text}\t{_in_one_line(one.description)}" for one in found]


def _for_bash(choice: Choice, line: str, word: str, kind: str, columns: int) -> list[str]:
    """Whether a blank follows, then COMPREPLY. It replaces `word`, which begins after the last `=`, `:` or quote."""
    found = choice.candidates
    is_open = any(not one.is_closed for one in split(line))

    def reply(text: str) -> str:
        rest = (
            text.removeprefix(choice.partial)
            if text.startswith(choice.partial)
            else text[len(choice.partial) - len(word) :]
        )
        written = rest if is_open else _SPECIAL.sub(r"\\\g<0>", rest)
        escape = "\\" if word.startswith("#") and not is_open else ""  # Else bash takes the word for a comment.
        return escape + word + written if text.startswith(choice.partial) else written

    kept = choice.partial.removesuffix(word)
    fitting = [one for one in found if one.text.startswith(kept)]
    if not kind or kind in _CYCLES or len(found) == len(fitting) == 1:
        is_whole = len(fitting) == 1 and is_finished(fitting[0].text)
        return ["space" if is_whole else "nospace", *(reply(one.text) for one in fitting)]
    replies = [reply(one.text) for one in fitting]
    common = os.path.commonprefix(replies).removesuffix("\\")  # noqa: RUF071 - of texts, not of paths
    if kind != "63" and len(common) > len(word) and word.lower() in common.lower():
        return ["nospace", common]
    shown = _listing(found, columns) if kind in _LISTS else [label_of(one) for one in found]
    shown += [f"({_in_one_line(str(choice.hint))})"] if choice.hint else []
    # With the empty entry they have no common beginning, so readline lists them and inserts nothing.
    return ["nospace", *shown, *([""] if shown else [])]


def _listing(found: tuple[Candidate, ...], columns: int) -> list[str]:
    """A row for each candidate with its description; readline puts rows that fill the window below each other."""
    if not any(one.description for one in found):
        return [label_of(one) for one in found]
    width = min(max(len(label_of(one)) for one in found), columns // 2)
    rows = (f"{label_of(one):<{width}}  {_in_one_line(one.description)}" for one in found)
    return [row[: columns - 1].ljust(columns // 2) for row in rows]


def _for_zsh(choice: Choice) -> Iterator[str]:
    """The hint, then four lines for each candidate: its text, what follows it, its row, and whether it is a guess."""
    yield _in_one_line(str(choice.hint or ""))
    width = max((len(label_of(one)) for one in choice.candidates), default=0)
    for one in choice.candidates:
        row = f"{label_of(one):<{width}}  -- {_in_one_line(one.description)}" if one.description else label_of(one)
        suffix = " " if is_finished(one.text) else ""
        yield from (one.text, suffix, row, "" if one.text.startswith(choice.partial) else "guess")


def _in_one_line(text: str) -> str:
    """Descriptions come from agents and configurations: they must not move the cursor, or add a line."""
    return "".join(sign for sign in " ".join(text.split()) if sign.isprintable())
