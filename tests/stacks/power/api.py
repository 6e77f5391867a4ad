"""What the stand-ins share: an HTTPS server on the lab's switch, its CA, and the power of the hosts."""

from __future__ import annotations

import base64
import json
import shlex
import ssl
import threading
from abc import ABC, abstractmethod
from collections.abc import Iterator, Mapping
from contextlib import contextmanager, suppress
from email.message import Message
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import ClassVar, NamedTuple, Self
from urllib.parse import parse_qs, urlsplit

from hashell.web.access.tls import making
from tests.labs.hosts.frameswitch import in_network
from tests.labs.hosts.netns import NET, command, ip
from tests.labs.stacks.servers import Lab
from tests.labs.waiting import let_pass
from tests.web.access.certificates import make_certificate


ADDRESS = f"{NET}.210"
PASSWORD = "PASSWORD"
Answer = tuple[int, object]
"""The status and the value of the body."""


class Request(NamedTuple):
    method: str
    path: list[str]
    query: dict[str, list[str]]
    headers: Message
    body: str

    @property
    def login(self) -> str:
        """USER:PASSWORD of basic authentication."""
        return base64.b64decode(self.headers.get("Authorization", "").removeprefix("Basic ")).decode()


class Api(ABC):
    """A context manager. The nodes can resolve its names, but trust it only after `trust`."""

    needs: ClassVar[tuple[str, ...]] = ("openssl", "update-ca-certificates")
    user: ClassVar[str]
    port: ClassVar[int] = 443
    host_name: ClassVar[str]
    """Its name in DNS. As in `plug`, {} stands for the number of a node."""
    plug: ClassVar[str] = "vm{}"
    """What it calls the machine of a node."""

    def __init__(self, lab: Lab, machines: Mapping[str, str] | None = None) -> None:
        self.lab = lab
        self.machines = dict(machines or {self.plug.format(at): name for at, name in enumerate(lab.names, start=1)})
        """The node of each plug."""
        self.password = PASSWORD
        self.login_s = 0.0
        """How long a login takes."""
        self.switched: list[str] = []
        """What it was told to do, such as `off node2`."""
        self.address, self._namespace = ADDRESS, lab.network.switch
        self._switching = threading.Lock()
        self._has_ended = False

    def __enter__(self) -> Self:
        ca, ca_key = make_certificate(self.lab.folder, "test-ca", "ca")
        self.ca = Path(ca).read_text()
        self._files = str(self.lab.folder / "api.pem"), str(self.lab.folder / "api.key")
        command(*shlex.split(making(*self._files, "*.example.com")), "-CA", ca, "-CAkey", ca_key)
        self._secured = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self._secured.load_cert_chain(*self._files)
        ip(self.lab.network.switch, f"address add {ADDRESS}/24 dev br0")
        with in_network(self.lab.network.switch):
            self._server = _Server(self, self._secured)
        threading.Thread(target=self._server.serve_forever, args=(0.05,), daemon=True).start()
        names = {self.host_name.format(at + 1) for at in range(len(self.lab.names))}
        self.append_on_nodes("/etc/hosts", f"{self.address} {' '.join(names)}\n")
        return self

    def __exit__(self, *_: object) -> None:
        with self._switching:  # A late request must not boot a host of a lab that has ended.
            self._has_ended = True
        self._server.shutdown()
        self._server.server_close()
        ip(self.lab.network.switch, f"address delete {ADDRESS}/24 dev br0")

    def trust(self) -> None:
        """Let all nodes accept its identity."""
        self.append_on_nodes("/etc/ssl/certs/ca-certificates.crt", self.ca)

    @contextmanager
    def untrusted(self) -> Iterator[None]:
        """The nodes do not know its identity for the time."""
        self._secured.load_cert_chain(*make_certificate(self.lab.folder, "*.example.com", "impostor"))
        try:
            yield
        finally:
            self._secured.load_cert_chain(*self._files)

    @contextmanager
    def refusing(self) -> Iterator[None]:
        """The nodes' password or key is wrong for the time."""
        self.password = "changed"
        try:
            yield
        finally:
            self.password = PASSWORD

    @contextmanager
    def away(self) -> Iterator[None]:
        """It answers no packet for the time."""
        ip(self._namespace, f"rule add from {self.address} blackhole")
        try:
            yield
        finally:
            ip(self._namespace, f"rule delete from {self.address} blackhole")

    @abstractmethod
    def answer(self, request: Request) -> Answer:
        """Do what the product does. Called from a thread."""

    def log_in(self, login: str) -> bool:
        """Take the time of a login, and say whether USER:PASSWORD is right."""
        let_pass(self.login_s)
        return login == f"{self.user}:{self.password}"

    def is_on(self, plug: str) -> bool:
        return bool(self.lab[self.machines[plug]].pid)

    def switch(self, plug: str, *, to_on: bool) -> None:
        """Cut the power of a host, or boot it."""
        node = self.machines[plug]
        with self._switching:
            self.switched.append(f"{'on' if to_on else 'off'} {node}")
            if not to_on:
                self.lab.cut_power(node)
            elif not (self.is_on(plug) or self._has_ended):
                self.lab[node].boot()

    def append_on_nodes(self, path: str, text: str) -> None:
        for name in self.lab.names:
            self.lab.run(name, "tee", "-a", path, text=text).ok()


class _Server(ThreadingHTTPServer):
    def __init__(self, api: Api, secured: ssl.SSLContext) -> None:
        super().__init__((ADDRESS, api.port), _Handler)
        self.api = api
        self.socket = secured.wrap_socket(self.socket, server_side=True, do_handshake_on_connect=False)


class _Handler(BaseHTTPRequestHandler):
    server: _Server

    def handle(self) -> None:
        with suppress(OSError):  # The agent has refused the certificate, or has given up.
            super().handle()

    def do_GET(self) -> None:
        url = urlsplit(self.path)
        body = self.rfile.read(int(self.headers.get("Content-Length", 0))).decode()
        request = Request(self.command, url.path.strip("/").split("/"), parse_qs(url.query), self.headers, body)
        status, value = self.server.api.answer(request)
        data = (value if isinstance(value, str) else json.dumps(value)).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(data)))
        self.end_headers()
        self.wfile.write(data)

    do_POST = do_DELETE = do_GET  # noqa: N815

    def log_message(self, *_: object) -> None:
        pass
