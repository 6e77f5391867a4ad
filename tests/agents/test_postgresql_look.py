"""Which processes count as a former primary of PostgreSQL. A script stands for the server."""

from __future__ import annotations

import os
import shutil
import signal
import subprocess
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

from hashelld.agents.postgresql_look import invocation
from hashelld.model.action import Action, ActionKind
from hashelld.model.history import OCF_NOT_RUNNING, OCF_OK, OCF_RUNNING_PROMOTED
from hashelld.model.resource import Agent


pytestmark = pytest.mark.gate


@pytest.fixture
def server(tmp_path: Path) -> Iterator[subprocess.Popen[bytes]]:
    with serving(tmp_path) as process:
        yield process


@contextmanager
def serving(data: Path, user: int | None = None) -> Iterator[subprocess.Popen[bytes]]:
    program, pipe = data / "postgres", subprocess.PIPE
    program.write_text("#!/bin/sh\necho\nread -r line\n")
    program.chmod(0o755)
    with subprocess.Popen([program], cwd=data, stdin=pipe, stdout=pipe, user=user, group=user) as process:
        assert process.stdout is not None
        process.stdout.readline()
        (data / "postmaster.pid").write_text(f"{process.pid}\n{data}\n1\n5432\n")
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


@pytest.mark.needs("root")
@pytest.mark.parametrize(
    ("owner", "expected"),
    [((4242, 4242), OCF_RUNNING_PROMOTED), ((4242, 0), OCF_RUNNING_PROMOTED), ((4343, 4242), OCF_NOT_RUNNING)],
)
def test_a_server_has_the_user_of_its_data_but_any_group(owner: tuple[int, int], expected: int) -> None:
    with tempfile.TemporaryDirectory(dir="/tmp") as name:
        data = Path(name)
        data.chmod(0o755)
        os.chown(data, *owner)
        with serving(data, 4242):
            assert call("monitor", pgdata=data) == expected
