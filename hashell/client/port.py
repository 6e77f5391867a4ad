"""The interfaces between the shell and the outside: cluster or CIB file, saved drafts, shadows, other programs."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from enum import Enum
from typing import TYPE_CHECKING, Protocol

import msgspec

from hashelld.cib.document import Cib
from hashelld.model.action import Action
from hashelld.model.ids import Version
from hashelld.model.resource import Agent
from hashelld.model.secrecy.references import Parameters
from hashelld.wire.client import Answer, Changed, Request


if TYPE_CHECKING:
    from subprocess import Popen  # noqa: TID251 - only the type


class Client(Protocol):
    """One back end. `ask` raises `errors.Unreachable` (exit 3) or `errors.TimedOut` (exit 4)."""

    @property
    def name(self) -> str:
        """The name for the prompt: `live`, `pacemaker`, or the file's name."""

    @property
    def has_cluster(self) -> bool:
        """Does a cluster carry out what is committed? Not for a file or a shadow: there is nothing to wait for."""

    @property
    def software(self) -> str:
        """The cluster software that answers: `hashelld` or `Pacemaker`; empty for a file."""

    @property
    def socket(self) -> str:
        """The path of the socket of the hashelld that answers, also behind a shadow; empty for other back ends."""

    def refusal(self, level: str, command: str) -> str:
        """Why a command cannot work with this back end, and what to do instead; empty if it can."""

    def daemon_pid(self) -> int | None:
        """The id of the process that listens on the daemon's socket, from the kernel; None if there is none."""

    def another(self) -> Client:
        """A second connection to the same back end, for another thread: threads do not share clients."""

    def ask(self, request: Request, timeout_ms: int = 10_000) -> Answer:
        """Send a request and wait for its answer."""

    def events(self, timeout_ms: int) -> Iterator[Changed | None]:
        """Subscribe, and yield each change; None after each `timeout_ms` without one."""

    def close(self) -> None:
        """Close the connections."""


class SavedDraft(msgspec.Struct, frozen=True, kw_only=True):
    """A saved draft or shadow: the configuration that it started from, and its present content."""

    base: Version
    original: Cib
    cib: Cib
    at_ms: int
    """Time of the last change, wall clock."""
    serial: int = 0
    """For a shadow: the number of commits to it."""


class DraftStore(Protocol):
    """Saves the uncommitted draft for one cluster. Its methods never raise."""

    def save(self, base: Version, original: Cib, cib: Cib) -> None:
        """Save the draft; it replaces the one before."""

    def load(self) -> SavedDraft | None:
        """The saved draft."""

    def drop(self) -> None:
        """Delete the saved draft."""


class Shadows(Protocol):
    """Shadow configurations by name. A file that cannot be read or written raises `errors.Refused`."""

    def names(self) -> tuple[str, ...]:
        """The names of all shadows, sorted."""

    def find(self, name: str) -> SavedDraft | None:
        """The shadow with this name."""

    def file_of(self, name: str) -> str:
        """The path of a shadow that is a CIB file, and so does not know what it started from; else empty."""

    def put(self, name: str, saved: SavedDraft) -> None:
        """Write a shadow; it replaces the one before."""

    def put_file(self, name: str, text: str) -> None:
        """Write a shadow that is a CIB file; it replaces the one before."""

    def remove(self, name: str) -> None:
        """Delete a shadow."""

    def client(self, name: str, live: Client) -> Client:
        """A client of the shadow: commits change the shadow, and never the cluster."""


class Ended(msgspec.Struct, frozen=True, kw_only=True):
    """The result of a program. `code` is None if it did not start, took too long or printed too much; see `err`."""

    code: int | None
    out: str = ""
    err: str = ""
    is_late: bool = False
    """It was killed because it took too long."""


class AgentCall(msgspec.Struct, frozen=True, kw_only=True):
    """How to run an agent by hand: its program, environment, and standard input."""

    command: tuple[str, ...]
    environment: dict[str, str]
    text: str = ""
    parameters: Parameters = Parameters()
    action: Action | None = None
    """For classes with answers of their own: what to do, from which the OCF code is made."""
    timeout_s: float = 60.0


class Transport(Enum):
    """How a device is reached. TLS includes the check of its certificate."""

    TCP = "tcp"
    TLS = "tls"
    SSH = "ssh"
    IPMI = "ipmi"


class Endpoint(msgspec.Struct, frozen=True):
    """Where a fencing agent logs in."""

    host: str
    port: int
    transport: Transport

    def __str__(self) -> str:
        return f"{self.host} port {self.port}"


class Programs(Protocol):
    """Runs other programs as the user of the shell, and kills processes. Its methods never raise."""

    def run_agent(self, call: AgentCall) -> Ended:
        """Run an agent with the secrets that it needs; they are removed from its output."""

    def unresolved(self, names: Sequence[str]) -> tuple[str, ...]:
        """Which of these host names have no address on this machine."""

    def endpoint_flaw(self, endpoint: Endpoint) -> str:
        """Why no login can begin at a device; empty if one can."""

    def secret_flaw(self, name: str) -> str:
        """Why the file of a secret cannot be used here; empty if it can, or if this user may not read it."""

    def secret(self, name: str) -> tuple[str, str]:
        """The value of a secret on this machine, and why it cannot be read; one of them is empty."""

    def keep_secret(self, name: str, value: str) -> tuple[str, str]:
        """Write the file of a secret on this machine. Returns its path, and why that failed; one of them is empty."""

    def kill(self, pid: int, is_meant: Callable[[], bool]) -> str:
        """Kill a process (SIGKILL) if `is_meant` confirms it while its id cannot be reused; else returns why not."""

    def processes_of(self, resource: str, node: str, daemon: int | None) -> tuple[int, ...]:
        """The processes that agents of a resource started on a node and left running, without agents still at work."""

    def run(
        self,
        command: Sequence[str],
        *,
        text: str = "",
        environment: Mapping[str, str] | None = None,
        timeout_s: float = 60.0,
    ) -> Ended:
        """Run a program with `text` as its standard input, and wait until it ends."""

    def start(self, command: Sequence[str]) -> Popen[bytes] | None:
        """Start a program that changes nothing, with three pipes, and do not wait. None if that is not possible."""

    def agent_call(
        self, agent: Agent, operation: str, resource: str, parameters: Mapping[str, str]
    ) -> AgentCall | None:
        """How to run an operation of an agent here; None if the agent is not installed, or is a systemd unit."""
