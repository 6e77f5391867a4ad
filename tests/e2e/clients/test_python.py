"""`hashell.connect()` and the data for programs, on a running daemon."""

from __future__ import annotations

import json
import subprocess
import sys
from collections.abc import Iterator

import pytest

import hashell
from hashell.errors import Failed, Refused
from tests.labs.loopback import LoopbackCluster, environment
from tests.shell.api.host.laptop import Laptop
from tests.shell.data.manual import check_printed, programs
from tests.shell.data.schema import check_schema


pytestmark = pytest.mark.slow
LIMIT_S = 240
ON_HOSTS = """
import pathlib, hashell
pathlib.Path("local.crm").write_text("primitiv")
cluster = hashell.connect()
print(cluster.status()["type"], hashell.connect(host="empty").run("check")["state"])
for call in (
    lambda: cluster.run("resource stop nosuch"),
    lambda: cluster.run("apply local.crm"),
    hashell.connect(host="down").status,
    hashell.connect(host="empty").events,
    lambda: hashell.connect(host="near", cib="a.xml"),
):
    try:
        call()
    except hashell.errors.HashellError as error:
        print(type(error).__name__, *(f"{one.code} {one.object} {one.file}" for one in error.problems))
left_open_at_exit = cluster.events()
"""


@pytest.fixture(scope="module")
def daemons(tmp_path_factory) -> Iterator[LoopbackCluster]:
    timers = {"keepalive": "500ms", "warntime": "10s", "deadtime": "20s", "initdead": "20s", "restart_grace": "20s"}
    with LoopbackCluster(tmp_path_factory.mktemp("python"), ("node1",), timers=timers) as made:
        made.start()
        made["node1"].shell("configure", "property", "stonith-enabled=false").ok()
        yield made


@pytest.fixture
def cluster(daemons) -> Iterator[hashell.Cluster]:
    with hashell.connect(socket=daemons["node1"].socket) as made:
        yield made


def test_the_programs_of_the_manual(daemons):
    variables = environment(HASHELL_SOCKET=str(daemons["node1"].socket))
    printed = []
    for program in programs():
        command = [sys.executable, "-W", "error", "-c", program]
        done = subprocess.run(command, capture_output=True, text=True, env=variables, timeout=LIMIT_S)
        assert (done.returncode, done.stderr) == (0, "")
        printed.append(done.stdout)
    check_printed(*printed)


def test_answers_and_events_fit_the_schema(cluster):
    events = cluster.events(timeout=LIMIT_S)
    check_schema(cluster.apply("primitive seen ocf:hashell:Dummy op monitor interval=10s", wait=LIMIT_S))
    for line in ("status full", "check", "resource why seen", "events", "history outages", "cluster readiness"):
        check_schema(cluster.run(line))
    for event in events:
        check_schema(event)
        if event["what"] == "commit":
            break
    else:
        pytest.fail("the commit has no event")
    events.close()


def test_a_resource_that_does_not_start_is_named(cluster, daemons):
    with pytest.raises(Failed) as failed:
        cluster.apply(f"primitive bad ocf:hashell:Tick params file={daemons.folder}/none/ticks", wait=LIMIT_S)
    cluster.run("configure delete bad --force")
    assert [(one.code, one.object) for one in failed.value.problems] == [("failed", "bad"), ("obstacle", "bad")]


def test_a_refusal_of_the_daemon_has_code_object_and_line(cluster, daemons):
    """With `load`, only the daemon checks the length of an agent's environment."""
    text = f"primitive good ocf:hashell:Dummy\nprimitive odd ocf:hashell:Dummy params state={'x' * 200_000}\n"
    ran = daemons["node1"].shell("--json", "configure", "load", "update", "-", text=text)
    with pytest.raises(Refused) as refused:
        cluster.apply(text)
    for problems in (refused.value.problems, [hashell.Problem(**one) for one in json.loads(ran.err)["problems"]]):
        found = [(one.code, one.object, one.file, one.line) for one in problems]
        assert found == [("too-long", "odd", "standard input", 2)]


def test_another_host(daemons, tmp_path):
    """With a script in the place of ssh. `tests/e2e/clients/test_other_hosts.py` has the real one."""
    laptop = Laptop(tmp_path)
    laptop.add_host("near", daemons["node1"].socket)
    laptop.add_host("empty", tmp_path / "none")
    command = [sys.executable, "-c", ON_HOSTS]
    variables = environment(PATH=laptop.path, HASHELL_HOST="down,empty,near")
    done = subprocess.run(command, cwd=laptop.home, capture_output=True, text=True, env=variables, timeout=LIMIT_S)
    assert done.stderr == ""
    assert done.stdout.splitlines() == [
        "status unknown",
        "Usage not-found nosuch ",
        "Refused unknown-statement  local.crm",
        *["Unreachable unreachable  "] * 2,
        "Usage usage  ",
    ]
