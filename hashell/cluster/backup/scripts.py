"""The shell scripts that read and change a node, and the reading of what they print. Pure.

They need no hashell on the node, so its release does not matter. They go to `sh` as its input, because a command line
would show keys and secrets to every user of the node.
"""

from __future__ import annotations

from base64 import b64decode, b64encode
from collections.abc import Callable, Iterable, Mapping
from shlex import quote
from typing import Final

import msgspec

from hashell.client.port import Ended
from hashell.cluster.backup.contents import File
from hashell.cluster.reconfigure.nodes import RECORD_NAME
from hashell.cluster.service import PLAIN, Service
from hashell.cluster.ssh import error_of
from hashell.errors import Refused
from hashelld.config.limits import CONFIG_BYTES_MAX
from hashelld.wire.sector import PLACES_MAX, image_bytes


MARK_NAME: Final = "restoring"
"""In the state directory, while the store there is that of a restore which is not complete. It names the backup."""
_SAYS: Final = "hashell-says"
"""Begins each line of an answer. A login may print other lines."""
_BEGIN: Final = f"""\
PATH="$PATH":/usr/local/bin:/usr/sbin:/sbin
say() {{ printf '{_SAYS} %s\\n' "$*"; }}
fail() {{ printf '%s\\n' "$*" >&2; exit 1; }}
coded() {{ printf %s "$1" | base64 -w0; }}
"""
_READ: Final = f"""\
show() {{
    [ -f "$2" ] && [ -r "$2" ] || fail "$2 cannot be read"
    [ "$(stat -L -c %s "$2")" -le {CONFIG_BYTES_MAX} ] || {{ say other "$(coded "$1")"; return; }}
    content=$(base64 -w0 <"$2")
    say file "$(coded "$1")" "$(stat -L -c '%a %U %G' "$2" | sed 's/UNKNOWN/root/g')" "=$content"
}}
show_if_any() {{ [ ! -e "$2" ] || show "$1" "$2"; }}
show_all() {{
    [ -e "$2" ] || return 0
    [ -d "$2" ] && [ -r "$2" ] && [ -x "$2" ] || fail "$2 cannot be read"
    for path in "$2"/*; do
        if [ -f "$path" ]; then show "$1${{path##*/}}" "$path"
        elif [ -e "$path" ] || [ -L "$path" ]; then say other "$(coded "$1${{path##*/}}")"; fi
    done
}}
say host "$(uname -n)"
say boot "$(systemctl is-enabled "$unit" 2>/dev/null)"
"""
_IS_BUSY: Final = """\
is_busy() {
    case $(systemctl is-active "$unit" 2>/dev/null) in active | activating | deactivating | reloading) return 0 ;; esac
    [ -d "$1" ] && ! flock -n "$1" true
}
"""
"""A daemon locks its state directory, however it was started."""
_PUT: Final = """\
put() {
    (umask 022 && mkdir -p "${1%/*}/")
    new="${1%/*}/.${1##*/}.restoring"
    rm -f "$new"
    printf %s "$5" | base64 -d >"$new"
    chown "$3" "$new" 2>/dev/null || true
    chgrp "$4" "$new" 2>/dev/null || true
    chmod "$2" "$new"
    if [ -L "$1" ] || { [ -e "$1" ] && ! cmp -s "$1" "$new"; }; then
        mkdir -p "$aside/files${1%/*}"
        cp -a "$1" "$aside/files$1"
        sync -f "$aside"
        say kept "$aside"
    fi
    sync "$new"
    mv -fT "$new" "$1"
    sync "${1%/*}/"
}
"""


Read = Callable[[str, str], Ended]
"""Runs a script that only reads, on the machine of this name or address."""


class Answer:
    """What a script has said."""

    __slots__ = ("_lines",)

    def __init__(self, printed: str) -> None:
        lines = (line.split(" ") for line in printed.split("\n"))
        self._lines = [words[1:] for words in lines if words[0] == _SAYS and len(words) > 1]

    def all(self, what: str) -> list[str]:
        """The rest of each line that begins with this word."""
        return [" ".join(words[1:]) for words in self._lines if words[0] == what]

    def one(self, what: str) -> str:
        """The same of the first line; empty if there is none."""
        return next(iter(self.all(what)), "")

    def files(self) -> dict[str, File]:
        """The files that were shown, by their names. Raises `ValueError` if a line is damaged."""
        found = {}
        for line in self.all("file"):
            name, mode, *owners, content = line.split(" ")
            file = File(content=b64decode(content[1:], validate=True), mode=int(mode, 8) & 0o777)
            found[_name(name)] = _owned(file, owners)
        return found

    def others(self) -> list[str]:
        """The names of what was not shown, because it is no plain file or too large."""
        return [_name(name) for name in self.all("other")]


def answer_of(ended: Ended) -> Answer:
    """What a script has said; `Refused` unless it has run to its end."""
    answer = Answer(ended.out)
    if ended.code != 0:
        raise Refused((ended.err.strip() or error_of(Ended(code=ended.code))).splitlines()[-1])
    if not answer.all("end"):
        raise Refused("the login does not run commands")
    return answer


def _name(coded: str) -> str:
    return b64decode(coded, validate=True).decode(errors="replace")


def _owned(file: File, owners: list[str]) -> File:
    """The file with its user and group. It stays root's if a backup cannot hold their names."""
    try:
        user, group = owners
        return msgspec.convert({**msgspec.structs.asdict(file), "user": user, "group": group}, File)
    except (ValueError, msgspec.ValidationError):
        return file


def _script(*lines: str) -> str:
    """In braces, nothing runs before all has arrived, and no command takes the rest of the script as its input."""
    return "\n".join(("{", "set -eu", "umask 077", _BEGIN, *lines, "say end", "} </dev/null", ""))


def _call(function: str, *words: str) -> str:
    return " ".join((function, *map(quote, words)))


def reading(
    files: Mapping[str, str], optional: Mapping[str, str], folders: Mapping[str, str], service: Service = PLAIN
) -> str:
    """Show files, files that need not exist, and all files of folders. Each is given as its name and its path."""
    kinds = (("show", files), ("show_if_any", optional), ("show_all", folders))
    calls = (_call(function, *item) for function, items in kinds for item in items.items())
    return _script(f"unit={service.unit}", _READ, *calls)


def addresses() -> str:
    """Say the addresses of the machine."""
    return _script(
        "found=$(ip -o address show)",
        'echo "$found" | while read -r _ _ _ address _; do say address "${address%/*}"; done',
    )


def looking(states: Iterable[str], service: Service = PLAIN) -> str:
    """Say whether a daemon runs, and what these state directories hold. The first is that of the new cluster."""
    first, *others = map(quote, states)
    return _script(
        f"unit={service.unit}",
        _IS_BUSY,
        "command -v flock >/dev/null || fail 'the program flock is missing (package util-linux)'",
        f"for state in {' '.join((first, *others))}; do",
        '    if is_busy "$state"; then say daemon runs; fi',
        '    if [ -e "$state/hashelld.sqlite" ]; then say store "$state"; fi',
        "done",
        f'[ ! -f {first}/{MARK_NAME} ] || say mark "$(head -c 100 {first}/{MARK_NAME})"',
        "for rival in pacemaker corosync; do if systemctl is-active --quiet $rival; then say rival $rival; fi; done",
    )


def setting_aside(states: Iterable[str], aside: str, service: Service = PLAIN) -> str:
    """Keep the daemon from starting at boot, and move the stores into a folder of this name beside them.

    The lock is held meanwhile, so no daemon has the store open, or opens a half of it.
    """
    return _script(
        f"unit={service.unit}",
        _IS_BUSY,
        'if systemctl is-enabled --quiet "$unit" 2>/dev/null; then systemctl disable --quiet "$unit"; fi',
        f"for state in {' '.join(map(quote, states))}; do",
        "    if is_busy \"$state\"; then fail 'hashelld runs'; fi",
        '    [ -d "$state" ] || continue',
        f'    rm -f "$state/{MARK_NAME}"',
        '    set -- "$state"/hashelld.sqlite*',
        '    [ -e "$1" ] || continue',
        f'    mkdir -p "$state"/{quote(aside)}',
        f'    flock -n "$state" mv -t "$state"/{quote(aside)} "$@" || fail "the store in $state cannot be moved"',
        '    sync -f "$state"',
        f'    say kept "$state"/{quote(aside)}',
        "done",
    )


def writing(state: str, aside: str, private: str, files: Mapping[str, File], service: Service = PLAIN) -> str:
    """Write files by their paths, and keep those that they replace. `private` is a folder for root alone.

    The record of an unfinished `cluster reconfigure` is set aside: the next one would go on with the old files.
    """
    record = service.own_file(RECORD_NAME)
    puts = (
        _call("put", path, f"{file.mode:o}", file.user, file.group, b64encode(file.content).decode())
        for path, file in files.items()
    )
    return _script(
        _PUT,
        f"(umask 022 && mkdir -p -m 0711 {quote(state)})",
        *((f"(umask 022 && mkdir -p -m 0700 {quote(private)})",) if private else ()),
        f"aside={quote(f'{state}/{aside}')}",
        f'if [ -e {record} ]; then mkdir -p "$aside"; mv -t "$aside" {record}; say kept "$aside"; fi',
        *puts,
    )


def marking(state: str, mark: str) -> str:
    """Write the mark of a restore; remove it if `mark` is empty."""
    path = quote(f"{state}/{MARK_NAME}")
    return _script(f"echo {quote(mark)} >{path}" if mark else f"rm -f {path}", f"sync {quote(state)}")


def reading_disk(path: str) -> str:
    """Show a quorum disk as it is now: other nodes write to it, so this machine's cache is not asked if possible."""
    folder = quote(path.rpartition("/")[0] or "/")
    read = f"dd if={quote(path)} bs={image_bytes(PLACES_MAX)} count=1 status=none"
    return _script(
        f"if [ ! -e {quote(path)} ]; then [ ! -d {folder} ] || say absent yes; say end; exit; fi",
        f"[ -b {quote(path)} ] || [ -f {quote(path)} ] || fail 'it is neither a file nor a block device'",
        f"if {read} iflag=direct of=/dev/null 2>/dev/null; then how=direct; else how=nocache; fi",
        f"{read} iflag=$how of=/dev/null",
        f'say disk "=$({read} iflag=$how | base64 -w0)"',
        f'[ -b {quote(path)} ] || say size "$(stat -L -c %s {quote(path)})"',
    )
