"""Choose the back end of a command, and connect to it."""

from __future__ import annotations

import os
from collections.abc import Callable, Mapping, MutableMapping
from typing import TYPE_CHECKING, Final

import msgspec

from hashell.client.demo_client import DemoClient
from hashell.client.demo_folder import demo_of
from hashell.client.zmq import ZmqClient
from hashell.errors import Usage
from hashell.settings import AUTO, CLUSTERS, DEMO_FOLDER, HASHELLD, PACEMAKER, read


if TYPE_CHECKING:
    from hashell.client.port import Client, Programs


FILE: Final = "file"


class BackEnd(msgspec.Struct, frozen=True):
    """A CIB file, a hashelld or Pacemaker."""

    kind: str
    """`FILE`, `HASHELLD` or `PACEMAKER`."""
    path: str = ""
    """Of the file or the socket, as it was given."""

    @property
    def identity(self) -> str:
        """The name under which drafts and shadows are stored: the path of the file or socket, or `pacemaker`."""
        if self.kind == FILE:
            return os.path.realpath(self.path)
        if self.kind == PACEMAKER:
            return PACEMAKER
        return demo_of(self.path) or self.path


def choose(
    environment: Mapping[str, str], *, cib: str | None = None, socket: str | None = None, cluster: str | None = None
) -> BackEnd:
    """The back end that an option names; else the one that the environment names; else what runs on this machine."""
    if cib is not None:
        return BackEnd(FILE, cib)
    if socket is not None:
        return BackEnd(HASHELLD, socket)
    settings = read(environment)
    if cluster is not None and cluster not in CLUSTERS:
        raise Usage(f"--cluster is {' or '.join(CLUSTERS)}, not '{cluster}'")
    kind = cluster or settings.cluster
    if kind == AUTO and not environment.get("HASHELL_SOCKET"):
        from hashell.client.pacemaker.find import is_the_cluster

        kind = PACEMAKER if is_the_cluster(settings.socket) else HASHELLD
    return BackEnd(PACEMAKER) if kind == PACEMAKER else BackEnd(HASHELLD, settings.socket)


def connect(back_end: BackEnd, warn: Callable[[tuple[str, ...]], None] | None = None) -> Client:
    """A client, which connects at its first request. `warn` is told what a CIB file holds that hashell leaves out."""
    if back_end.kind == FILE:
        from hashell.client.offline import OfflineClient

        return OfflineClient(back_end.path, warn)
    if back_end.kind == PACEMAKER:
        from hashell.client.pacemaker.client import PacemakerClient

        return PacemakerClient()
    return (DemoClient if demo_of(back_end.path) else ZmqClient)(back_end.path)


def programs_for(client: Client) -> Programs:
    """What runs agents and keeps secrets for the cluster of a client."""
    if demo := demo_of(client.socket):
        from hashell.client.demo_programs import DemoPrograms

        return DemoPrograms(demo, client)
    from hashell.client.programs import LocalPrograms
    from hashell.client.secret_files import secrets_dir

    beside = f"{client.socket.rpartition('/')[0] or '.'}/hashelld.toml"  # Where cluster init --dir puts it.
    is_own = bool(client.socket) and os.path.exists(beside)
    return LocalPrograms(secrets_dir(os.path.realpath(beside)) if is_own else None)


def keep_files_in_demo(environment: MutableMapping[str, str], back_end: BackEnd) -> None:
    """A shell that talks to a demo has its history, drafts, caches and saved preferences in the demo's folder."""
    environment.pop(DEMO_FOLDER, None)
    if back_end.kind == HASHELLD and (demo := demo_of(back_end.path)):
        environment[DEMO_FOLDER] = demo


def keep_going(client: Client, tell: Callable[[str], None]) -> None:
    """Let a shell that runs many commands outlive the node of a demo that it talks to."""
    if isinstance(client, DemoClient):
        client.tell = tell
