"""The forms of a user with a role, on a real daemon."""

from __future__ import annotations

import subprocess
import sys
from collections.abc import Iterator
from contextlib import closing, contextmanager
from pathlib import Path
from urllib.parse import urlsplit

import pytest

from hashell.client.zmq import ZmqClient
from hashelld.wire.access_tokens import MakeToken
from tests.e2e.rights.own_files import with_files
from tests.labs.loopback import Daemon, LoopbackCluster, environment
from tests.labs.waiting import wait_until
from tests.web.forms.filling import Filling
from tests.web.server.site import Browser


pytestmark = [pytest.mark.slow, pytest.mark.needs("root")]

FILES = {"passwd": "root:x:0:0::/:/bin/sh\ndaemon:x:1:61000::/:/bin/sh\n", "group": "haclient:x:61000:\n"}
CONFIGURATION = """\
primitive mine ocf:hashell:Dummy meta priority=4711
primitive theirs ocf:hashell:Dummy
primitive payroll ocf:hashell:Dummy
role owner read cib write ref:mine deny ref:payroll deny meta:mine:priority
acl_target daemon owner
property stonith-enabled=false enable-acl=true
"""


@contextmanager
def signed_in(node: Daemon, user: str) -> Iterator[Browser]:
    """The web service, and a browser that has opened the link of a user."""
    words = ["--socket", str(node.socket), "web", "service", "--listen", "127.0.0.1:0"]
    address, variables = node.folder / "address", environment(RUNTIME_DIRECTORY=str(node.folder))
    with subprocess.Popen([sys.executable, "-m", "hashell", *words], env=variables) as service:
        try:
            wait_until(lambda: address.exists() and address.read_text(), 120, "the service listens")
            browser = Browser(urlsplit(address.read_text().strip()).port)
            with closing(ZmqClient(str(node.socket))) as client:
                assert browser.sign_in(client.ask(MakeToken(user=user, is_link=True)).token).status == 303
            yield browser
        finally:
            service.terminate()


def test_a_form_shows_and_changes_only_what_the_role_permits(tmp_path: Path) -> None:
    with LoopbackCluster(tmp_path, names=("node1",)) as cluster:
        node = cluster["node1"]
        node.prefix = with_files(tmp_path / "etc", FILES)
        cluster.start()
        node.shell("--force", "apply", "-", text=CONFIGURATION).ok()
        with signed_in(node, "daemon") as browser:
            assert browser.get("/edit/payroll").status == 404
            assert Filling(browser, "/add/clone").options["child"] == ["", "mine", "theirs"]
            own = Filling(browser, "/edit/mine", {"description": "permitted", "option.migration-threshold": "2"})
            assert own.fields["option.priority"] == ""
            own.save()
            for address in ("/edit/theirs", "/add/resource/ocf:hashell:Dummy", "/settings/property"):
                answers = {"id": "new", "description": "forbidden", "option.batch-limit": "3"}
                form = Filling(browser, address, answers)
                assert "not permitted" in form.run(), address
            # A preview can only tell if nothing is hidden from the user.
            node.shell("configure", "update", "role", "owner", "read", "cib", "write", "ref:mine").ok()
            assert "not permitted" in Filling(browser, "/edit/theirs", {"description": "forbidden"}).preview()
            assert "The cluster would" in Filling(browser, "/edit/mine", {"description": "other"}).preview()
        text = node.shell("configure", "show").ok().out
        assert ("permitted" in text, "priority=4711" in text, "forbidden" in text) == (True, True, False)
