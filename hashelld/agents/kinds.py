"""What all agent classes share: how an agent is invoked, checks of names and environment, reasons of failures."""

from __future__ import annotations

import re
import shlex
from collections.abc import Callable, Mapping
from typing import Final, Protocol

import msgspec

from hashelld.agents.shims import BY_PATH, LOG_PREFIX
from hashelld.model.action import Action
from hashelld.model.history import OCF_ERR_CONFIGURED
from hashelld.model.ids import Millis, NodeId
from hashelld.model.names import FILE
from hashelld.model.secrecy.references import Parameters


SYSTEM_PATH: Final = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
BASE_ENVIRONMENT: Final = {"PATH": SYSTEM_PATH, "LC_ALL": "C"}
REASON_SHOWN_MAX: Final = 400
_CONTROL: Final = re.compile(r"[\x00-\x1f\x7f-\x9f]+")

Exists = Callable[[str], bool]
"""Does this path exist? Callers that may read the disk pass such a function."""


Read = Callable[[str], str | None]
"""The text of a small file of this machine, such as an agent; None if there is no such file."""


class Surroundings(Protocol):
    """The node's settings that an invocation needs (`core.settings.Settings` has them all)."""

    @property
    def ocf_root(self) -> str:
        """Where OCF agents are installed."""

    @property
    def own_ocf_root(self) -> str:
        """The folder with this package's own agents, `hashell/TYPE`."""

    @property
    def external_dir(self) -> str:
        """The folder with the fencing plug-ins `external/NAME`."""

    @property
    def shims_dir(self) -> str:
        """The folder with replacements for Pacemaker's commands; empty if there are none."""

    @property
    def state_dir(self) -> str:
        """Where agents keep state files; empty for the system's default."""

    @property
    def environment(self) -> dict[str, str]:
        """Variables that are added to every agent's environment."""


class Invocation(msgspec.Struct, frozen=True, kw_only=True):
    """How to execute an agent: the program (run without a shell), its complete environment, and its standard input."""

    argv: tuple[str, ...]
    environment: dict[str, str] = {}
    stdin: str = ""
    parameters: Parameters = Parameters()
    timeout_ms: Millis
    disks_parameter: str | None = None
    """For fencing agents, which are told the disks of sbd's file: the parameter that lacks them, or empty."""


class AgentRefused(Exception):
    """The agent must not or cannot be executed. `rc` is the matching OCF return code."""

    def __init__(self, reason: str, rc: int = OCF_ERR_CONFIGURED) -> None:
        super().__init__(reason)
        self.rc = rc


def exists_nowhere(path: str) -> bool:
    """An `Exists` for callers that must not read the disk: it always says no, so defaults are used."""
    assert path
    return False


def read_nothing(path: str) -> None:
    """A `Read` for callers that must not read the disk."""
    assert path


def file_name(text: str, what: str) -> str:
    """Return the text if it is a plain file name; raise AgentRefused for a path, `..` or control characters."""
    if not FILE.accepts(text):
        raise AgentRefused(f"{what} {text!r} is not a plain file name: leave out the path")
    return text


def checked_environment(parts: Mapping[str, str]) -> dict[str, str]:
    """Return the environment if the kernel accepts it; raise AgentRefused for NUL, or `=` in a name."""
    for name, value in parts.items():
        if not name or "=" in name or "\0" in name or "\0" in value:
            raise AgentRefused(f"parameter {name!r} cannot be passed to the agent: remove NUL and '=' from it")
    return dict(parts)


def agent_type(action: Action) -> str:
    """The type of the action's agent. Every action for the lrm has an agent."""
    assert action.agent is not None, action.label
    return action.agent.type


def base_environment(node: NodeId, around: Surroundings) -> dict[str, str]:
    """Variables for agents of all classes."""
    state_dir = around.state_dir or "/run/resource-agents"
    return {
        "HA_CURHOST": node,
        "HA_RSCTMP": state_dir,
        "HA_LOGFACILITY": "none",
        "HA_DEBUGLOG": "/dev/null",
        "HA_debug": "0",
        **around.environment,
    }


def shim_environment(around: Surroundings) -> dict[str, str]:
    """Variables that make agents call hashell's replacements, even if Pacemaker's own commands are installed."""
    if not around.shims_dir:
        return {}
    path = around.environment.get("PATH", SYSTEM_PATH)
    # Bash reads this file first, if it may: agents also run programs as other users.
    functions = shlex.quote(f"{around.shims_dir}/{BY_PATH}")
    by_path = around.environment.get("BASH_ENV", f"$(test ! -r {functions} || echo {functions})")
    return {
        "PATH": f"{around.shims_dir}:{path}",
        "HA_SBIN_DIR": around.shims_dir,
        "BASH_ENV": by_path,
        "HA_LOGD": "yes",
    }


def tail(text: str) -> str:
    """The last line that is not blank, without control characters, cut to REASON_SHOWN_MAX characters."""
    for line in reversed(text.splitlines()):
        clean = _CONTROL.sub(" ", line.removeprefix(LOG_PREFIX)).strip()
        if clean:
            return clean[:REASON_SHOWN_MAX]
    return ""
