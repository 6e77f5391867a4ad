"""The session of a program: with the cluster that `hashell` would also choose, and without questions."""

from __future__ import annotations

import os
from collections.abc import Callable
from pathlib import Path
from typing import TYPE_CHECKING

from hashell.errors import Refused
from hashell.options import Options
from hashell.session import Session
from hashell.settings import AUTO, PACEMAKER, prefer, read


if TYPE_CHECKING:
    from hashell.client.port import Client


def session_here(options: Options | None = None, ask_user: Callable[[str], bool] | None = None) -> Session:
    """A session with the cluster of this machine, or with the CIB file that CIB_file names."""
    prefer(os.environ)
    return Session(_client(), options or Options(yes=True, wait=True), ask_user=ask_user, shows_waits=True)


def _client() -> Client:
    """A client; only its own module is imported."""
    if file := os.environ.get("CIB_file"):  # noqa: SIM112 - Pacemaker's own name
        from hashell.client.offline import OfflineClient

        if not Path(file).exists():
            raise Refused(f"CIB_file names {file}, which does not exist.")
        return OfflineClient(file)
    settings = read(os.environ)
    kind = settings.cluster
    if kind == AUTO and not os.environ.get("HASHELL_SOCKET"):
        from hashell.client.pacemaker.find import is_the_cluster

        is_pacemaker = is_the_cluster(settings.socket)
        kind = PACEMAKER if is_pacemaker else AUTO
    if kind == PACEMAKER:
        from hashell.client.pacemaker.client import PacemakerClient

        return PacemakerClient()
    from hashell.client.one_shot import OneShotClient

    return OneShotClient(settings.socket)
