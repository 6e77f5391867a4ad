"""What a daemon hands to the next one about an instance that it runs."""

from __future__ import annotations

import msgspec

from hashelld.model.history import StopTerms
from hashelld.model.ids import Millis, ResourceId
from hashelld.model.resource import Agent


class SeenProcess(msgspec.Struct, frozen=True):
    """The process that had this pid at this time since the boot."""

    pid: int
    seen_ms: Millis


class SeenMount(msgspec.Struct, frozen=True, kw_only=True):
    """The file system on a disk that was mounted at a resource's directory."""

    directory: str
    id: int
    """The kernel's number of that mount."""
    number: str
    """Major and minor number of the file system."""
    kind: str
    source: str
    device: str
    """The kernel's name of the block device."""
    medium: str
    """This changes when another disk gets that name."""
    superblock: int
    """This changes when the disk was released and is mounted again; 0 if the kernel does not tell."""
    origin: str = ""
    """For a bind mount or a subvolume, where the file system was mounted first. That mount is not the resource's."""


class StartRecord(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True):
    """How an instance was started or found."""

    resource: ResourceId
    agent: Agent
    parameters: dict[str, str] = {}
    hidden: dict[str, str] = {}
    """The parameters that are left out because they have a secret in clear text, each with a digest of its value."""
    meta: dict[str, str] = {}
    """What the agent was told about its clone."""
    digest: str = ""
    terms: StopTerms = StopTerms()
    is_promoted: bool = False
    is_doubtful: bool = False
    """The start, the first probe or a stop has failed, so a parameter may be wrong."""
    has_worked: bool = True
    """False: no operation has shown it running."""
    sign_gone: str = ""
    """What has happened to its main process or address, if the agent has not answered since."""
    unproven_start_ms: Millis | None = None
    """When its start began, until that start or a monitor has succeeded."""
    has_failed_stop: bool = False
    """This outlasts a cleanup. It ends with the record, or when a recurring monitor succeeds after the cleanup."""
    is_stopping: bool = False
    """A stop is under way. For the next daemon it has failed, because nobody has seen its end."""
    server: SeenProcess | None = None
    """The process that a stop was to end, if systemd, the agent or a pid file has named it."""
    mount: SeenMount | None = None
    """The disk that it has mounted. The kernel may keep that after any unmount, also after one by hand."""
