"""The session of a program: with the cluster that `hashell` would also choose, and without questions."""

from __future__ import annotations

import os
from collections.abc import Callable
from importlib import import_module
from pathlib import Path
from typing import TYPE_CHECKING, cast

from hashell.errors import Refused
from hashell.options import Options
from hashell.session import Session
from hashell.settings import AUTO, PACEMAKER, prefer, read


if TYPE_CHECKING:
    from hashell.client.port import Client


def session_here(options: Options | None = None, ask_user: Callable[[str], bool] | None = None) -> Session:
    """A session with the cluster of this machine, or with the CIB file that CIB_file names."""
    prefer(os.environ)
    return Session(_client(), options or Options(yes=True, wait=True), ask_user=ask_user)


def _client() -> Client:
    """A client; only its own module is imported."""
    if file := os.environ.get("CIB_file"):  # noqa: SIM112 - Pacemaker's own name
        if not Path(file).exists():
            raise Refused(f"CIB_file names {file}, which does not exist.")
        return cast("Client", import_module("hashell.client.offline").OfflineClient(file))
    settings = read(os.environ)
    kind = settings.cluster
    if kind == AUTO and not os.environ.get("HASHELL_SOCKET"):
        is_pacemaker = import_module("hashell.client.pacemaker.find").is_the_cluster(settings.socket)
        kind = PACEMAKER if is_pacemaker else AUTO
    if kind == PACEMAKER:
        return cast("Client", import_module("hashell.client.pacemaker.client").PacemakerClient())
    return cast("Client", import_module("hashell.client.one_shot").OneShotClient(settings.socket))
