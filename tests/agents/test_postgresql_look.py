"""Which processes count as a former primary of PostgreSQL. A script stands for the server."""

from __future__ import annotations

import shutil
import signal
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest

from hashelld.agents.postgresql_look import invocation
from hashelld.model.action import Action, ActionKind
from hashelld.model.history import OCF_NOT_RUNNING, OCF_OK, OCF_RUNNING_PROMOTED
from hashelld.model.resource import Agent


pytestmark = pytest.mark.gate


@pytest.fixture
def server(tmp_path: Path) -> Iterator[subprocess.Popen[bytes]]:
    program = tmp_path / "postgres"
    program.write_text("#!/bin/sh\necho\nread -r line\n")
    program.chmod(0o755)
    with subprocess.Popen([program], cwd=tmp_path, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
        assert process.stdout is not None
        process.stdout.readline()
        (tmp_path / "postmaster.pid").write_text(f"{process.pid}\n{tmp_path}\n1\n5432\n")
        yield process
        process.kill()


def call(operation: str, agent: str = "pgsql", **parameters: object) -> int:
    given = {name: str(value) for name, value in parameters.items()}
    action = Action(
        kind=ActionKind.RESOURCE,
        operation=operation,
        agent=Agent("ocf", "heartbeat", agent),
        parameters=given,
        timeout_ms=20_000,
    )
    called = invocation(action)
    return subprocess.run(called.argv, env=called.environment, check=False).returncode


def test_a_primary_is_found_and_stopped(server: subprocess.Popen[bytes], tmp_path: Path) -> None:
    assert call("monitor", pgdata=tmp_path) == OCF_RUNNING_PROMOTED
    assert call("monitor", "pgsqlms", pgdata="/etc", datadir=f"{tmp_path}/") == OCF_RUNNING_PROMOTED
    assert call("stop", pgdata=tmp_path) == OCF_OK
    assert (server.wait(), call("monitor", pgdata=tmp_path)) == (-signal.SIGINT, OCF_NOT_RUNNING)


@pytest.mark.parametrize(
    ("name", "text"),
    [
        ("standby.signal", ""),
        ("recovery.signal", ""),
        ("recovery.conf", ""),
        ("postmaster.pid", "{pid}\n/\n1\n5433\n"),
        ("postmaster.pid", "-{pid}\n/\n1\n5432\n"),
        ("postmaster.pid", "0\n/\n1\n5432\n"),
        ("postmaster.pid", "{pid}\n"),
        ("postmaster.pid", "\0\0\0"),
    ],
)
def test_other_servers_are_left_alone(server: subprocess.Popen[bytes], tmp_path: Path, name: str, text: str) -> None:
    (tmp_path / name).write_text(text.format(pid=server.pid))
    assert (call("monitor", pgdata=tmp_path), call("stop", pgdata=tmp_path)) == (OCF_NOT_RUNNING, OCF_OK)
    assert server.poll() is None


def test_another_instance_may_have_the_pid_of_a_crashed_server(server: subprocess.Popen[bytes], tmp_path: Path) -> None:
    crashed = tmp_path / "crashed"
    assert call("monitor", pgdata=crashed) == OCF_NOT_RUNNING
    crashed.mkdir()
    shutil.copy(tmp_path / "postmaster.pid", crashed)
    assert (call("monitor", pgdata=crashed), call("stop", pgdata=crashed)) == (OCF_NOT_RUNNING, OCF_OK)
    assert server.poll() is None
