"""Tells other people's sessions from what a failed start has left.

A start may launch a tmux server or a master of ssh, which others then use as well. Only clear evidence spares a
process: a server of the resource that is overlooked would run twice.
"""

from __future__ import annotations

from contextlib import suppress
from typing import Final

from hashelld.config.marks import PANE_VARIABLE, START_VARIABLE, pane_mark_of
from hashelld.config.reading import text_in
from hashelld.io.agents.journal import ProcessStat, open_files, program_name


_TMUX, _SSH = "tmux: server", "ssh"
_UNIX_LISTENS: Final = "00010000"
_TCP_LISTENS: Final = "0A"


def is_own_pane(pid: int, start_mark: str) -> bool:
    """Does it run in a session that this start has made in tmux, whoever has launched the server?"""
    variables = _variables_of(pid)
    return "TMUX_PANE" in variables and variables.get(PANE_VARIABLE) == pane_mark_of(start_mark)


def is_others_pane(pid: int, start_mark: str) -> bool:
    """Does it run in a session that somebody else has made in tmux?

    A pane has the variables of the server, but some are those of the client that has made its session. Behind `su -`,
    the server has no mark among them. Then only a client that came by ssh is known not to be the agent.
    """
    variables = _variables_of(pid)
    if "TMUX_PANE" not in variables or variables.get(PANE_VARIABLE) == pane_mark_of(start_mark):
        return False
    return variables.get(START_VARIABLE) == start_mark or "SSH_CONNECTION" in variables


def is_tmux(pid: int) -> bool:
    """Is it the server of tmux?"""
    return program_name(pid) == _TMUX


def is_needed(server: ProcessStat, left: set[int], living: list[ProcessStat]) -> bool:
    """Does it only carry sessions, and has one that is not among the processes that the start has `left`?"""
    if is_tmux(server.pid):
        return any(one.parent == server.pid and one.pid not in left for one in living)
    return program_name(server.pid) == _SSH and _is_master_in_use(server.pid)


def _is_master_in_use(pid: int) -> bool:
    """The start's own clients are ended, so the master is not in use for long because of them.

    One that also listens for something else than its clients is a tunnel, and may be the service itself.
    """
    sockets = _sockets_of(pid)
    if any(row[3] == _TCP_LISTENS and row[9] in sockets for name in ("tcp", "tcp6") for row in _table(pid, name)):
        return False
    named = [row for row in _table(pid, "unix") if row[7:] and row[6] in sockets]  # An accepted one has the path, too.
    listening = [row for row in named if row[3] == _UNIX_LISTENS]
    return len(listening) == 1 and len(named) > 1


def _sockets_of(pid: int) -> set[str]:
    targets = open_files(pid).values()
    return {one.removeprefix("socket:[").removesuffix("]") for one in targets if one.startswith("socket:[")}


def _table(pid: int, name: str) -> list[list[str]]:
    return [line.split() for line in _text_of(pid, f"net/{name}").split("\n")[1:-1]]


def _variables_of(pid: int) -> dict[str, str]:
    return {name: value for name, _, value in (one.partition("=") for one in _text_of(pid, "environ").split("\0"))}


def _text_of(pid: int, file: str) -> str:
    with suppress(OSError):
        return text_in(f"/proc/{pid}/{file}")
    return ""
