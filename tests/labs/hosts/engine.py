"""A container engine as `fence_docker` sees it. Its containers are nodes of a cluster on loopback."""

from __future__ import annotations

import json
import signal
import ssl
import threading
from collections.abc import Mapping
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from types import TracebackType

from tests.labs.loopback import Daemon, end_agents
from tests.web.access.certificates import make_certificate


class Engine:
    """Answers on an address of its own; a context manager."""

    def __init__(self, folder: Path, address: str, containers: Mapping[str, Daemon]) -> None:
        self.address = address
        self.containers = containers
        self.calls: list[str] = []
        """What it was told to do, such as `kill node3`."""
        self.is_lying = False
        """Does it only say that containers are stopped?"""
        self.is_broken = False
        """Does it refuse to stop and start containers?"""
        self._stopped: set[str] = set()
        engine = self

        class Handler(BaseHTTPRequestHandler):
            def do_GET(self) -> None:
                name = self.path.split("/")[3]
                if name.startswith("json"):
                    shown = [
                        {"Id": f"c0ffee{at}", "Names": [f"/{n}"], "Status": "Up"} for at, n in enumerate(containers)
                    ]
                    self._answer(200, shown)
                elif name in containers:
                    self._answer(200, {"State": {"Running": name not in engine._stopped}})
                else:
                    self._answer(404, {"message": f"No such container: {name}"})

            def do_POST(self) -> None:
                _, _, _, name, does = self.path.split("/")
                engine.calls.append(f"{does} {name}")
                if not engine.is_broken:
                    engine.switch(name, does)
                self._answer(500 if engine.is_broken else 204, None)

            def _answer(self, code: int, value: object) -> None:
                data = b"" if value is None else json.dumps(value).encode()
                self.send_response(code)
                self.send_header("Content-Length", str(len(data)))
                self.end_headers()
                self.wfile.write(data)

            def log_message(self, *_: object) -> None:
                pass

        self._server = ThreadingHTTPServer((address, 0), Handler)
        secured = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        secured.load_cert_chain(*make_certificate(folder, address))
        self._server.socket = secured.wrap_socket(self._server.socket, server_side=True)
        self.port = self._server.server_port

    def __enter__(self) -> Engine:
        threading.Thread(target=self._server.serve_forever, args=(0.05,), daemon=True).start()
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        self._server.shutdown()
        self._server.server_close()

    def switch(self, name: str, does: str) -> None:
        """Kill a node with everything that runs on it, or start it."""
        daemon = self.containers[name]
        if does == "start":
            self._stopped.discard(name)
            if not self.is_lying:
                daemon.start()
            return
        self._stopped.add(name)
        if not self.is_lying:
            if daemon.is_running():
                daemon.end(signal.SIGKILL)
            end_agents(daemon.folder)
