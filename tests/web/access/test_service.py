"""The web service with a real daemon: links, access tokens, passwords, and a renewed certificate."""

from __future__ import annotations

import os
import pwd
import re
import signal
import ssl
import subprocess
import sys
from collections.abc import Iterator
from contextlib import closing, contextmanager
from http.client import HTTPResponse, HTTPSConnection
from pathlib import Path
from socket import AF_UNIX, SOCK_STREAM, socket
from threading import Thread
from urllib.parse import urlencode, urlsplit

import pytest

from hashell.client.zmq import ZmqClient
from hashell.errors import Refused
from hashell.session.session import Session
from hashell.web.access.passwords import Passwords, token_from
from hashell.web.access.tokens import link
from hashell.web.server.token_sign_in import TokenSignIn
from hashelld.wire.client import GetStatus, StatusIs
from tests.e2e.rights.own_files import with_files
from tests.labs.loopback import Daemon, LoopbackCluster, environment, run_program
from tests.labs.waiting import wait_until
from tests.web.access.certificates import make_certificate


pytestmark = [pytest.mark.slow, pytest.mark.needs("openssl")]
LIMIT_S = 60.0
ME = pwd.getpwuid(os.geteuid()).pw_name


class Service:
    """`hashell web service` on a free port, and a browser without pictures."""

    def __init__(self, node: Daemon, folder: Path) -> None:
        self.node = node
        self.folder = folder
        self.files = make_certificate(folder)
        self.log = folder / "log"

    @property
    def address(self) -> Path:
        return self.folder / "address"

    @contextmanager
    def running(self, *prefix: str) -> Iterator[None]:
        words = ("web", "service", "--listen", "127.0.0.1:0", "--certificate", self.files[0], "--key", self.files[1])
        with self.log.open("wb") as log:
            self.process = subprocess.Popen(
                [*prefix, sys.executable, "-m", "hashell", "--socket", str(self.node.socket), *words],
                env=environment(RUNTIME_DIRECTORY=str(self.folder)),
                stdout=log,
                stderr=log,
            )
        try:
            wait_until(lambda: self.address.exists() and self.address.read_text(), LIMIT_S, "the service listens")
            yield
        finally:
            self.process.send_signal(signal.SIGTERM)
            code = self.process.wait(LIMIT_S)
            print(self.log.read_text())
        assert code == 0
        assert not self.address.exists()

    def ask(
        self, path: str, cookie: str = "", token: str = "", form: dict[str, str] | None = None, host: str = ""
    ) -> Answered:
        place = urlsplit(self.address.read_text().strip())
        context = ssl.create_default_context(cafile=self.files[0])
        context.check_hostname = False
        connection = HTTPSConnection(place.hostname or "", place.port, context=context, timeout=LIMIT_S)
        headers = {"Cookie": cookie} if cookie else {}
        if host:
            headers["Host"] = f"{host}:{place.port}"
        if token:
            headers["Authorization"] = f"Bearer {token}"
        if form is not None:
            headers |= {"Origin": f"https://{place.netloc}", "Content-Type": "application/x-www-form-urlencoded"}
        method, body = ("GET", None) if form is None else ("POST", urlencode(form))
        connection.request(method, path, body, headers)
        answer = Answered(connection.getresponse())
        connection.close()
        return answer

    def link(self) -> str:
        """The path of what `hashell web link` prints."""
        session = Session(ZmqClient(str(self.node.socket)))
        printed = link(session, "", 0, self.address)
        session.client.close()
        return str(printed.data["link"]).partition(self.address.read_text().strip())[2]

    def token(self, *words: str) -> str:
        """Run `hashell web token`, and return the token."""
        return self.node.shell("web", "token", *words).ok().out.splitlines()[0]

    def tokens(self) -> list[str]:
        """What the valid tokens are for."""
        return re.findall(r"^\w+ +\w+ +(\w+)", self.node.shell("web", "tokens").ok().out, re.MULTILINE)[1:]


class Answered:
    def __init__(self, response: HTTPResponse) -> None:
        self.status = response.status
        self.cookie = (response.getheader("Set-Cookie") or "").partition(";")[0]
        self.text = response.read().decode()


@pytest.fixture
def service(tmp_path: Path) -> Iterator[Service]:
    folder = tmp_path / "web"
    folder.mkdir()
    with LoopbackCluster(tmp_path, names=("node1",)) as cluster:
        cluster.start()
        made = Service(cluster["node1"], folder)
        with made.running():
            yield made


def test_links_tokens_and_a_renewed_certificate(service: Service) -> None:
    first = service.ask(service.link())
    path = service.link()
    opened = service.ask(path, first.cookie)
    assert (opened.status, opened.cookie.partition("=")[0]) == (303, "__Host-hashell")
    assert service.ask("/", first.cookie).status == 401, "the new link has replaced the session"
    assert "used already" in service.ask(path).text, "a link works once"
    assert [service.ask("/sign-in").status, service.ask("/api/v1/status", token=" ").status] == [401, 401]
    page = service.ask("/", opened.cookie)
    assert page.status == 200
    assert f'class="who">{ME}<' in page.text

    make_certificate(service.folder)
    service.process.send_signal(signal.SIGHUP)
    wait_until(lambda: "loaded again" in service.log.read_text(), LIMIT_S, "the new certificate is in use")
    assert service.ask("/", opened.cookie).status == 200, "the client trusts only the new certificate"

    token = service.token("backup", "--for", "90d")
    assert service.ask("/api/v1/status", token=token).status == 200
    assert service.ask(f"/sign-in?key={token}").status == 401, "tokens for scripts do not belong into addresses"
    assert service.tokens() == ["browser", "backup"]
    form = re.search(r'name="_xsrf" value="(\w+)"', page.text)
    assert form is not None
    assert service.ask("/sign-out", opened.cookie, form={"_xsrf": form[1]}).status == 303
    assert service.ask("/", opened.cookie).status == 401
    assert service.tokens() == ["backup"], "the token of the session has ended, too"
    revoked = service.node.shell("--json", "web", "tokens").ok().out
    service.node.shell("web", "revoke", re.findall(r'"id":"(\w{8})"', revoked)[0]).ok()
    assert service.ask("/api/v1/status", token=token).status == 401


@pytest.mark.needs("root")
def test_the_service_answers_to_the_names_and_addresses_of_its_machine(tmp_path: Path) -> None:
    hosts = "127.0.0.1 localhost\n127.0.1.1 web1.example.com web1 admin\n"
    service = Service(Daemon("node1", tmp_path), tmp_path)
    with service.running(*with_files(tmp_path / "etc", {"hosts": hosts})):
        for host in ("web1", "web1.example.com", "WEB1.example.com", "admin", "127.0.1.1", "127.0.0.77"):
            assert service.ask("/api/v1/openapi.json", host=host).status == 200, host
        for host in ("web1.example.net", "127.0.0.1.example.net", "224.0.0.1"):
            refused = service.ask("/", host=host)
            assert (refused.status, "--server-name" in refused.text) == (421, True), host
        assert service.ask("/api/v1/status", token="any").status == 503, "no daemon is there to check it"
    assert "Traceback" not in service.log.read_text()


@pytest.mark.needs("root")
def test_a_token_ends_at_once_with_the_rights_of_its_owner(tmp_path: Path) -> None:
    files = {
        "passwd": "root:x:0:0::/:/bin/sh\nanna:x:61001:61001::/:/bin/sh\n",
        "group": "root:x:0:\nhaclient:x:61000:anna\n",
        "shadow": "anna:!:20000:0:99999:7:::\n",
    }
    endings = (
        ("group", "root:x:0:\nhaclient:x:61000:\n"),
        ("passwd", "root:x:0:0::/:/bin/sh\n"),
        ("shadow", "anna:!$6$salt$hash:20000:0:99999:7:::\n"),
        ("shadow", "anna:$6$salt$hash:20000:0:99999:7::1:\n"),
        ("shadow", "anna:$6$salt$hash:100:0:30:7:7::\n"),
    )
    with LoopbackCluster(tmp_path, names=("node1",)) as cluster:
        cluster["node1"].prefix = with_files(tmp_path / "etc", files)
        cluster.start()
        service = Service(cluster["node1"], tmp_path)
        with service.running():
            for name, text in endings:
                used, unused = (token_from(str(cluster["node1"].socket), "anna") for _ in range(2))
                assert service.ask("/api/v1/status", token=used).status == 200
                (tmp_path / "etc" / name).write_text(text)
                assert [service.ask("/api/v1/status", token=one).status for one in (used, unused)] == [401, 401], text
                (tmp_path / "etc" / name).write_text(files[name])
    assert "Traceback" not in service.log.read_text()


@pytest.mark.needs("root")
def test_the_pages_follow_the_cluster_through_somebody_who_may_read_it(tmp_path: Path) -> None:
    files = {"passwd": "root:x:0:0::/:/bin/sh\nanna:x:61001:61000::/:/bin/sh\n", "group": "haclient:x:61000:\n"}
    with LoopbackCluster(tmp_path, names=("node1",)) as cluster:
        node = cluster["node1"]
        node.prefix = with_files(tmp_path / "etc", files)
        cluster.start()
        node.shell("--force", "configure", "property", "enable-acl=true").ok()
        sign_in_method = TokenSignIn(str(node.socket))
        for user in ("root", "anna"):
            assert sign_in_method.bearer(token_from(str(node.socket), user)) is not None
        with closing(sign_in_method.connect()) as client:
            assert isinstance(client.ask(GetStatus()), StatusIs)


def test_a_name_and_a_password(tmp_path: Path) -> None:
    path = str(tmp_path / "passwords")
    with LoopbackCluster(tmp_path, names=("node1",)) as cluster, socket(AF_UNIX, SOCK_STREAM) as listener:
        cluster.start()
        daemon = str(cluster["node1"].socket)
        listener.bind(path)
        listener.listen()

        def check(user: str, password: str, _address: str) -> str | None:
            return user if password == "right" else None

        passwords = Passwords(check, lambda user: token_from(daemon, user))
        Thread(target=passwords.serve, args=(listener,), daemon=True).start()
        sign_in_method = TokenSignIn(daemon, path)
        person = sign_in_method.with_password(ME, "right", "::1")
        client = person.connect()
        assert isinstance(client.ask(GetStatus()), StatusIs)
        client.close()
        with pytest.raises(Refused, match="wrong"):
            sign_in_method.with_password(ME, "wrong", "::1")
        if os.geteuid() == 0:
            with pytest.raises(Refused, match="user daemon may not talk to hashelld"):
                sign_in_method.with_password("daemon", "right", "::1")


def test_the_service_says_how_to_make_a_certificate(tmp_path: Path) -> None:
    refused = run_program("hashell", "--socket", str(tmp_path / "s"), "web", "service")
    assert refused.code == 1
    assert "openssl req -x509" in refused.err
