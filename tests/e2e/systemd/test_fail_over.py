"""A unit that cannot run on one node moves to the other."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from tests.labs.hosts.netns import FLOATING, Host
from tests.labs.hosts.server import UNITS
from tests.labs.stacks.servers import HashelldLab
from tests.labs.stacks.stack import LIMIT_S, LOOK_S, Setup
from tests.labs.waiting import wait_until
from tests.services.address import await_address


pytestmark = [pytest.mark.slow, pytest.mark.needs(*HashelldLab.needs)]

DIES = '[Service]\nExecStart=/bin/sh -c "cat /etc/app.conf || exit 1; exec sleep 10000"\n'
CONDITIONAL = "[Unit]\nConditionPathExists=/etc/app.conf\n[Service]\nExecStart=/bin/sleep 10000\n"
SICK = """\
import http.server
class Sick(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        print("pool exhausted", flush=True)
        self.send_response(500)
        self.end_headers()
http.server.HTTPServer(("127.0.0.1", 8080), Sick).serve_forever()
"""


def prepare(host: Host) -> None:
    host.write(f"{UNITS}/app.service", DIES)
    host.write(f"{UNITS}/shop@.service", CONDITIONAL)
    host.write("/etc/sick.py", SICK)
    host.write(f"{UNITS}/sick.service", "[Service]\nExecStart=/usr/bin/python3 /etc/sick.py\n")
    if host.name == "node2":
        host.write("/etc/app.conf", "")


@pytest.fixture(scope="module")
def lab(tmp_path_factory: pytest.TempPathFactory) -> Iterator[HashelldLab]:
    setup = Setup(names=("node1", "node2"), deadtime_s=20, prepare=prepare)
    with HashelldLab(tmp_path_factory.mktemp("lab"), setup) as made:
        yield made


def await_on_node2(lab: HashelldLab, unit: str) -> None:
    wait_until(lambda: lab.run("node2", "systemctl", "is-active", unit).code == 0, LIMIT_S, f"{unit} has moved", LOOK_S)
    lab.await_idle()


def test_a_unit_that_dies_at_its_start_moves(lab: HashelldLab):
    lab.configure("primitive app systemd:app op monitor interval=20s\nlocation l app 100: node1\n")
    await_on_node2(lab, "app")
    assert "exited with status 1" in lab.shell("node1", "status", "full").out
    line = "/etc/app.conf: No such file"
    wait_until(lambda: line in lab.shell("node2", "resource", "why", "app").out, LIMIT_S, "the journal is read", LOOK_S)
    for command in ("status", "describe app", "history resource app", "history failures"):
        assert line in lab.shell("node2", *command.split()).out, command
    assert lab.shell("node2", "describe", "app").out.count("  start of app on node1, ") == 1
    lab.shell("node1", "report", "/root/report.tar").ok()
    lab.run("node1", "grep", "-q", line, "/root/report.tar").ok()


def test_the_address_of_the_recipe_follows_a_unit_whose_condition_is_not_met(lab: HashelldLab):
    lab.shell("node1", "node", "standby", "node2").ok()
    lab.shell("node1", "script", "run", "service", "id=shop", "unit=shop@1", f"ip={FLOATING}")
    wait_until(lambda: "a condition is not met" in lab.shell("node1", "status").out, LIMIT_S, "a failed start", LOOK_S)
    lab.shell("node1", "node", "online", "node2").ok()
    await_on_node2(lab, "shop@1")
    assert await_address(lab, not_on="node1") == "node2"


@pytest.mark.needs("curl")
def test_a_url_that_fails_has_the_words_of_its_unit(lab: HashelldLab):
    url = "primitive url ocf:hashell:Url params url=http://127.0.0.1:8080/ op start timeout=6s"
    lab.configure(f"primitive sick systemd:sick\n{url}\ngroup site sick url\n")
    wait_until(lambda: "pool exhausted" in lab.shell("node1", "status").out, LIMIT_S, "the cause is told", LOOK_S)
