"""What is known about the machine of one node, and the shell script that finds it out.

The script is fixed and only reads. Paths and names reach it as quoted arguments, so neither a recipe nor a value can
make it run anything. It needs only a POSIX shell and the base system: the node may run Pacemaker, without hashell.

Checks ask as if everything were known. A new question gets an empty answer and is noted; whoever runs the checks then
sends all new questions at once, and runs them again. So a file that includes other files costs one login per level.
"""

from __future__ import annotations

import shlex
from base64 import b64decode
from typing import Final, Literal


BYTES_MAX: Final = 1024 * 1024
"""The longest configuration file that is read."""

Topic = Literal[
    "kind", "content", "names", "program", "driver", "unit", "addresses", "mounts", "fstab", "filesystem", "tickets"
]

_MARK: Final = "hashell-answer"
"""Begins the line of an answer: a login may print other lines."""
_SCRIPT: Final = rf"""
export LC_ALL=C PATH="$PATH:/usr/local/sbin:/usr/sbin:/usr/bin:/sbin:/bin"
no() {{ printf %s "$*"; exit 1; }}
has() {{ command -v "$1" >/dev/null || no "$1 is not installed"; }}
of_kind() {{
    if [ -d "$1" ]; then echo folder
    elif [ -b "$1" ]; then echo device
    elif [ -f "$1" ]; then echo file
    elif [ -e "$1" ]; then echo other
    else
        above=$1
        until [ -e "$above" ]; do above=$(dirname "$above"); done
        [ -x "$above" ] || [ ! -d "$above" ] || no "$(id -un) may not look into $above"
        echo missing
    fi
}}
of_content() {{
    [ -f "$1" ] || return 0
    [ -r "$1" ] || no "$(id -un) may not read $1"
    head -c {BYTES_MAX + 1} "$1"
}}
of_names() {{
    [ -d "$1" ] || return 0
    [ -r "$1" ] && [ -x "$1" ] || no "$(id -un) may not look into $1"
    for name in "$1"/*; do [ ! -f "$name" ] || printf '%s\n' "$name"; done
}}
of_program() {{
    case $1 in
        /*) [ -f "$1" ] && [ -n "$(find -L "$1" -perm /111)" ] && echo yes ;;
        *) command -v -- "$1" ;;
    esac
    return 0
}}
of_driver() {{
    cut -f2 /proc/filesystems | grep -Fx -- "$1" && return
    has modinfo
    modinfo -F name "fs-$1"
    return 0
}}
of_unit() {{
    [ -d /run/systemd/system ] || no "systemd does not run"
    systemctl --root=/ is-enabled -- "$1"
    systemctl is-active -- "$1"
    return 0
}}
of_addresses() {{ has ip; ip -o address show; }}
of_mounts() {{ has lsblk; lsblk -nro MOUNTPOINT "$1" || no "lsblk does not know $1"; }}
of_fstab() {{ has findmnt; findmnt --fstab --evaluate -nro OPTIONS --source "$1"; return 0; }}
of_filesystem() {{
    has blkid
    [ -r "$1" ] || no "$(id -un) may not read $1"
    blkid -p -o export "$1"
    return 0
}}
of_tickets() {{
    [ "$(id -u)" = 0 ] || no "only root can try what hacluster may do"
    has setpriv
    tool=crm_ticket
    [ ! -S "$1" ] || tool=/var/lib/hashell/shims/crm_ticket
    has "$tool"
    said=$(cd / && setpriv --reuid hacluster --regid haclient --clear-groups "$tool" --raw 2>&1) ||
        printf '%s\n' "${{said:-it fails}}"
}}
ask() {{
    printf '\n{_MARK} '
    {{ ("of_$1" "$2"); printf '\n%s' $?; }} </dev/null 2>/dev/null | base64 | tr -d '\n'
    echo
}}
"""


class Unknown(Exception):
    """A point cannot be checked. The text says why."""


class Unmet(Exception):
    """A precondition does not hold. The text says what is wrong."""


class Facts:
    """The answers of one node. Its questions raise `Unknown` if the node could not tell."""

    __slots__ = ("_answers", "_open", "node")

    def __init__(self, node: str) -> None:
        self.node = node
        self._answers: dict[tuple[Topic, str], tuple[bool, bytes]] = {}
        self._open: dict[tuple[Topic, str], None] = {}

    def script(self) -> str:
        """The input for `sh` that answers the new questions; empty if there are none."""
        calls = "".join(f"ask {topic} {shlex.quote(subject)}\n" for topic, subject in self._open)
        return calls and _SCRIPT + calls

    def learn(self, output: str) -> None:
        """Take the output of `script`."""
        lines = [line.removeprefix(_MARK) for line in output.splitlines() if line.startswith(_MARK)]
        try:
            answers = [b64decode(line.strip(), validate=True).rpartition(b"\n") for line in lines]
        except ValueError:
            answers = []
        if len(answers) != len(self._open) or not all(code.isdigit() for _, _, code in answers):
            raise Unknown("its shell did not answer the questions")
        for question, (data, _, code) in zip(self._open, answers, strict=True):
            self._answers[question] = (code == b"0", data)
        self._open.clear()

    def data(self, topic: Topic, subject: str = "") -> bytes:
        """An answer as it came."""
        if "\0" in subject:
            raise Unmet(f"{subject!r} is not a name")
        if (topic, subject) not in self._answers:
            self._open[topic, subject] = None
            return b""
        is_known, data = self._answers[topic, subject]
        if not is_known:
            raise Unknown(data.decode(errors="replace").strip() or f"{subject} cannot be read")
        return data

    def lines(self, topic: Topic, subject: str = "") -> list[str]:
        """The lines of an answer that are not empty."""
        return [line for line in self.data(topic, subject).decode(errors="replace").split("\n") if line]

    def kind(self, path: str) -> str:
        """`file`, `folder`, `device` (a block device), `other` or `missing`; empty until the node has answered."""
        if not path.startswith("/"):
            raise Unmet(f"'{path}' is not an absolute path")
        return "".join(self.lines("kind", path))

    def require(self, path: str, kind: str) -> None:
        """Raise `Unmet` unless the path is of this kind."""
        found = self.kind(path)
        if found == "missing":
            raise Unmet(f"{path} does not exist")
        if found and found != kind:
            raise Unmet(f"{path} is not a {'block device' if kind == 'device' else kind}")

    def text(self, path: str) -> str:
        """The content of a configuration file, as a server reads it."""
        self.require(path, "file")
        data = self.data("content", path)
        if len(data) > BYTES_MAX:
            raise Unknown(f"{path} is longer than {BYTES_MAX} bytes")
        if data.startswith((b"\xef\xbb\xbf", b"\xff\xfe", b"\xfe\xff")) or b"\0" in data:
            raise Unmet(f"{path} has a byte order mark or is UTF-16; the server reads it only as UTF-8 without a mark")
        return data.decode(errors="replace")
