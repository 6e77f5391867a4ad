"""The shell scripts that have the names of Pacemaker's commands.

The daemon writes them for its agents, `hashell tools install` for administrators and their programs.
"""

from __future__ import annotations

import shlex
from typing import Final

import msgspec

from hashelld.agents import shims
from hashelld.agents.shims import paf
from hashelld.agents.shims.parse import VERSION


MARK: Final = "# Written by: hashell tools install"
"""The second line of each script of `tools install`, by which it is recognized; also by the Debian package's postrm."""
_LOGGER: Final = """while getopts t:D: option; do
	:
done
shift $((OPTIND - 1))
printf '%s%s\\n' {prefix} "$*" >&2
"""
_OWN_NAME: Final = """case "$*" in -n | --name) printf '%s\\n' {}; exit ;; esac\n"""
_DAEMON: Final = """case "$*" in
'-$' | --version | -F | --features) printf '%s' {} ;;
*) echo "pacemakerd: only --version is offered: use hashell cluster start or stop" >&2; exit 64 ;;
esac
"""


class Installed(msgspec.Struct, frozen=True):
    """The interpreter, and the folder that contains the packages hashell and hashelld."""

    python: str
    packages: str


def body_of(name: str, installed: Installed, socket: str) -> str:
    """The script behind its first line. `socket` is a word for the shell: a quoted path, or a variable."""
    if name in (*shims.ASKED, *shims.QUERIED):
        ask = f"{installed.packages}/hashelld/agents/shims/ask"
        return f'exec {shlex.quote(installed.python)} -I -S {shlex.quote(ask)} {socket} {name} "$@"\n'
    if name in shims.SHOWN:
        return module_call("hashell.compat.pacemaker", f"{socket} {name}", installed)
    return _LOGGER.format(prefix=shims.LOG_PREFIX) if name == "ha_logger" else _DAEMON.format(shlex.quote(VERSION))


def first_lines(name: str, node: str) -> str:
    """What an agent's script does before it asks the daemon. Databases ask for the node's name in every operation."""
    return {"crm_node": _OWN_NAME.format(shlex.quote(node)), "crm_master": paf.CHECK}.get(name, "")


def module_call(module: str, words: str, installed: Installed) -> str:
    """The line that runs a module with these words for the shell, and with the script's own arguments."""
    packages, python = shlex.quote(installed.packages), shlex.quote(installed.python)
    return f'PYTHONPATH={packages} exec {python} -P -X utf8 -m {module} {words} "$@"\n'
