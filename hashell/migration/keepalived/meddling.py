"""Finds scripts that stop or start keepalived itself.

Many published checks give the address away by stopping keepalived, and then succeed. After the import, such a script
moves nothing, and no line of keepalived.conf shows that. So the scripts on this machine are read; they are never run.
"""

from __future__ import annotations

import re
from pathlib import Path
from typing import Final

from hashell.errors import Refused
from hashell.files import read_bytes
from hashell.migration.account import Fate
from hashell.migration.keepalived.scripts import NOTIFIES, split
from hashell.migration.keepalived.syntax import Statement


_CHECKS: Final = ("script", "notify_down", "quorum_down")
"""`notify_down` and `quorum_down` are called when the checks of a virtual_server fail."""
_NAME: Final = r"keepalived(\.service)?(?![\w./-])"
_SAME_COMMAND: Final = r"[^\n;&|]*"
_STOPS: Final = re.compile(
    rf"\b(systemctl|supervisorctl)\b{_SAME_COMMAND}\s(stop|kill|restart)\s{_SAME_COMMAND}\b{_NAME}"
    rf"|\b{_NAME}\s+(stop|restart)\b"
    rf"|\b(killall|pkill|kill)\s(?!\s*(-s\s*|-)0\b){_SAME_COMMAND}\b({_NAME}|keepalived\.pid)"
    rf"|\b{_NAME}[^\n;&]*\bxargs\s+kill\b"
)
_STARTS: Final = re.compile(
    rf"\bsystemctl\b{_SAME_COMMAND}\s(re)?start\s{_SAME_COMMAND}\b{_NAME}|\b{_NAME}\s+(re)?start\b"
)
_FAILS: Final = re.compile(r"\bexit[ (]+[1-9]")
_COMMENT: Final = re.compile(r"(?<!\S)#.*")


def tell_of_meddling(top: Statement) -> None:
    """Name each script that is used, and that stops or starts keepalived."""
    for line in top.walk():
        if line.key not in (*_CHECKS, *NOTIFIES) or (line.key == "script" and not _is_tracked(line)):
            continue
        for name, text in _texts(line).items():
            if _STOPS.search(text):
                _tell_of_stop(line, name, text)
            if _STARTS.search(text):
                line.entry.notice(f"{name} starts keepalived, which must never run beside the cluster: take that out")


def _is_tracked(line: Statement) -> bool:
    return line.entry.outer is not None and line.entry.outer.fate is Fate.CARRIED


def _tell_of_stop(line: Statement, name: str, text: str) -> None:
    stops = f"{name} stops keepalived to give the address away, and here that moves nothing"
    if line.key in NOTIFIES:
        line.entry.notice(f"{stops}. Let a vrrp_script without a weight fail instead")
    elif line.key != "script":
        line.entry.lose(f"{stops}. Check the service with a vrrp_script instead, and track that without a weight")
    elif _FAILS.search(text):
        line.entry.notice(f"{stops}. Make sure that it ends with an exit code other than 0 then, and has no weight")
    else:
        line.entry.lose(f"{stops}. Let it end with exit code 1 instead, and track it without a weight")


def _texts(line: Statement) -> dict[str, str]:
    """The command, and each script that it names, without comments."""
    command = "".join(split(line.text)[1:2])
    files = (word for word in re.findall(r"(?<![\w.-])/[^\s'\";&|<>]+", command) if _is_file(word))
    texts = {"the command": command, **{path: _script_in(path) for path in files}}
    return {name: _COMMENT.sub("", text) for name, text in texts.items()}


def _is_file(path: str) -> bool:
    """Reading a device, a pipe or a file of the kernel may block, or have an effect."""
    try:
        return Path(path).is_file() and Path(path).stat().st_size > 0 and not path.startswith(("/proc/", "/sys/"))
    except (OSError, ValueError):
        return False


def _script_in(path: str) -> str:
    """Empty for a compiled program, and for a file that cannot be read."""
    try:
        data = read_bytes(path)
    except Refused:
        return ""
    return "" if b"\0" in data else data.decode(errors="replace")
