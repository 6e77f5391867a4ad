"""A second service beside the database: nginx stores a client's uploads on a shared disk."""

from __future__ import annotations

import itertools
from contextlib import closing, suppress
from http import HTTPStatus
from http.client import HTTPConnection, HTTPException
from pathlib import Path
from time import monotonic

from tests.databases.client import ANSWER_LIMIT_S, SERVED_S
from tests.databases.judge import Write
from tests.labs.hosts.frameswitch import in_network
from tests.labs.stacks.processes import titles
from tests.labs.stacks.stack import Stack
from tests.services.disk import Exclusive


GROUP, SERVER = "site", "site-server"
NEEDS = ("nginx", "heartbeat:nginx", "heartbeat:Filesystem", "mkfs.ext4", "losetup")
FOLDER = "/srv/shared"
PID_FILE = "/run/site.pid"
PAUSE_S = 0.2
SETTINGS = f"""\
user root;
pid {PID_FILE};
error_log /srv/site.log;
events {{}}
http {{
    access_log off;
    client_body_temp_path {FOLDER}/partial;
    server {{ listen 80; root {FOLDER}; dav_methods PUT; }}
}}
"""


class Site(Exclusive):
    """Sets the service up, uploads the files 1, 2, 3 …, and notes two servers; a context manager."""

    def __init__(self, stack: Stack, device: str) -> None:
        super().__init__(stack)
        self.writes: list[Write] = []
        world = stack.network.world
        self._address = world.address(world.floating_at + 1)
        self._set_up(device)

    def is_served(self) -> bool:
        """Has an upload been acknowledged just now?"""
        return bool(self.writes) and self.writes[-1].at > monotonic() - 2 * SERVED_S

    def rows(self, node: str) -> set[int]:
        """The uploads that a host has."""
        folder = Path(f"/proc/{self._stack[node].pid}/root{FOLDER}")
        return {int(file.name) for file in folder.iterdir() if file.name.isdecimal()}

    def _set_up(self, device: str) -> None:
        stack, first = self._stack, self._stack.names[0]
        for node in stack.names:
            stack.run(node, "sh", "-ec", "cat >/srv/site.conf", text=SETTINGS).ok()
        values = (f"id={GROUP}", f"device={device}", f"directory={FOLDER}", f"ip={self._address}")
        stack.shell(first, "script", "run", "shared-disk", *values).ok()
        server = f"primitive {SERVER} ocf:heartbeat:nginx params configfile=/srv/site.conf op monitor interval=10s"
        stack.shell(first, "-f", "-", text=f"configure\n{server}\nmodgroup {GROUP} add {SERVER}\ncommit\n").ok()

    def _holds(self, name: str) -> bool:
        return any(title.startswith("nginx: ") for title in titles(self._stack[name]))

    def _work(self) -> None:
        with in_network(self._stack.network.client):
            for row in itertools.count(1):
                self._upload(row)
                self.holders()
                if self._has_ended.wait(PAUSE_S):
                    break

    def _upload(self, row: int) -> None:
        with suppress(OSError, HTTPException), closing(HTTPConnection(self._address, timeout=ANSWER_LIMIT_S)) as server:
            server.request("PUT", f"/{row}", b"")
            if server.getresponse().status == HTTPStatus.CREATED:
                self.writes.append(Write(row, monotonic()))
