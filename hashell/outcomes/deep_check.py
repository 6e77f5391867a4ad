"""What `cluster readiness --deep` has found on the nodes."""

from __future__ import annotations

import enum

import msgspec


class DeepKind(enum.Enum):
    """What a finding is about."""

    NODE = "node"
    VALIDATION = "validation"
    MISSING = "missing"
    EXTRA = "extra"
    CONTENT = "content"
    RIGHTS = "rights"
    """The mode or the owner."""
    FILE = "file"
    """A file that was not compared."""
    UNIT = "unit"
    """What a systemd unit would leave behind or repeat after a move, or that its death would not be noticed."""
    ADDRESS = "address"
    """Another machine has a floating address."""
    FIREWALL = "firewall"
    """The cluster's port will be closed after a reboot."""


class DeepEffect(enum.Enum):
    """What a finding means for a takeover, the worst first."""

    FAILS = "fails"
    """The resources would not start on the node."""
    UNKNOWN = "unknown"
    """It is not known whether they would work there as they do now."""
    NOT_CHECKED = "not-checked"
    """A sound cluster has this, too, so it does not count."""


class Fix(msgspec.Struct, frozen=True):
    """A command for root's shell on a node."""

    node: str
    command: str


class DeepFinding(msgspec.Struct, frozen=True, kw_only=True):
    """One difference, failure or gap of the check. It never has the content or the digest of a file."""

    kind: DeepKind
    effect: DeepEffect
    text: str
    node: str = ""
    resources: tuple[str, ...] = ()
    path: str = ""
    advice: str = ""
    fixes: tuple[Fix, ...] = ()


class DeepCheck(msgspec.Struct, frozen=True, kw_only=True):
    """The nodes that have answered, how many validations they ran, and how many files were compared."""

    nodes: tuple[str, ...]
    validations: int
    files: int
    findings: tuple[DeepFinding, ...]
