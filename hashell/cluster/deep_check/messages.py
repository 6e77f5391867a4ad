"""What a node is asked to check, and what it answers. The two shells may be of different releases."""

from __future__ import annotations

import enum

import msgspec

from hashell.client.units import UnitFacts
from hashelld.agents.needs import Service
from hashelld.model.action import Action
from hashelld.model.ids import NodeId
from hashelld.model.resource import Agent
from hashelld.wire.self_check import Lack


class Task(msgspec.Struct, frozen=True, kw_only=True):
    """A primitive on a node that may get it."""

    resource: str
    action: Action
    """Its validation, with the parameters for this node."""
    is_validated: bool = True
    is_active: bool = False
    listed: tuple[str, ...] = ()
    exempt: tuple[str, ...] = ()
    """The entries of compare-files, and those of compare-files-except."""
    awaited: str = ""
    """A resource that provides its disk or interface, and does not do so on this node now."""

    @property
    def agent(self) -> Agent:
        """Its agent."""
        assert self.action.agent is not None
        return self.action.agent


class AddressTask(msgspec.Struct, frozen=True, kw_only=True):
    """A floating address for which the node asks its network."""

    resource: str
    ip: str
    nic: str = ""
    prefix: int | None = None
    is_active: bool = False


class NodeRequest(msgspec.Struct, frozen=True, kw_only=True):
    """All that one node has to check."""

    node: NodeId
    is_pacemaker: bool
    key: bytes
    """For the digests. It is new in each run, so an answer alone does not help to guess a secret."""
    tasks: tuple[Task, ...]
    absent: dict[str, str] = {}
    """Mount points, links and addresses that the cluster does not provide on this node now, with their resources."""
    addresses: tuple[AddressTask, ...] = ()
    services: dict[str, Service] = {}
    """By resource, what a boot must not start. A request without a node asks only that, of any machine."""
    expects_guard: bool = False
    """The services are not committed yet. What hashelld will then guard does not count."""


class FileState(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True):
    """A file or folder that exists. Symbolic links are followed."""

    is_folder: bool = False
    mode: int = 0
    owner: str = ""
    """USER:GROUP, by names if they have some: their numbers may differ between nodes."""
    changed_s: int = 0
    digest: str = ""
    """Empty if the content was not read."""
    is_compiled: bool = False
    link: str = ""
    error: str = ""


class Origin(enum.Enum):
    """How a resource names a file."""

    PARAMETER = "parameter"
    DEFAULT = "default"
    AGENT = "agent"
    UNIT = "unit"
    SECRET = "secret"  # noqa: S105 - it names a kind
    LIST = "list"


class Named(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True):
    """A path that a resource names."""

    origin: Origin
    path: str
    parameter: str = ""
    is_required: bool = False
    """The resource does not start without it."""
    is_tree: bool = False
    """It may have wildcards, and a folder stands for all that is in it."""
    may_be_data: bool = False
    """Nothing says that it is configuration, so it counts only if it is a program."""
    is_per_node: bool = False
    """Each node has a content of its own."""
    found: tuple[str, ...] = ()
    """The files and folders that it stands for on this node."""


class Validation(enum.Enum):
    """How an agent's validation has ended."""

    PASSED = "passed"
    FAILED = "failed"
    UNUSABLE = "unusable"
    """The agent or a secret cannot be used, so nothing was run."""
    UNFINISHED = "unfinished"
    UNIMPLEMENTED = "unimplemented"


class TaskResult(msgspec.Struct, frozen=True, kw_only=True):
    """What a node has found for a task."""

    validation: Validation
    reason: str = ""
    needed: str = ""
    """The entry of `NodeRequest.absent` that explains a failed validation."""
    named: tuple[Named, ...] = ()


class NodeReport(msgspec.Struct, frozen=True, kw_only=True):
    """The answer of a node."""

    results: dict[str, TaskResult]
    files: dict[str, FileState]
    """The files that were found, and the folders above all that was named."""
    real_paths: dict[str, str] = {}
    """Where symbolic links lead, also if nothing is there."""
    units: tuple[UnitFacts, ...] | None = None
    """The units of the tasks with their relatives. None if systemd has not answered."""
    holders: dict[str, tuple[str, ...]] | None = None
    """By resource, the other machines that have its address. None if the node cannot ask."""
    hardware: tuple[str, ...] = ()
    """The node's own Ethernet addresses."""
    enabled: tuple[Lack, ...] = ()
    """As `SelfCheck.enabled_units`."""
