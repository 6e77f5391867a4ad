"""Secrets: read when an agent starts, passed only to that agent, and refused if other users could read them."""

from __future__ import annotations

import os
import subprocess
from collections.abc import Callable
from pathlib import Path

import pytest

from hashelld.agents.classes import invocation
from hashelld.agents.fence import fencing
from hashelld.core.effects import RunAgent
from hashelld.core.events import AgentEnded
from hashelld.io.agents.journal import Journal
from hashelld.io.agents.secrets import Secrets
from hashelld.io.process import Processes
from hashelld.model.ids import NodeId
from hashelld.model.secrecy.references import SECRET_BYTES_MAX, Parameters, SecretRefused
from tests.agents.build import NODE, Around, action, agent
from tests.io.build import CLOCK, script, until


VALUE = "s3cret-of-the-bmc"
P = Parameters(variables=frozenset({"p"}))


@pytest.fixture
def folder(tmp_path: Path) -> Path:
    made = tmp_path / "secrets"
    made.mkdir()
    put(made, "bmc", VALUE + "\n")
    return made


def put(folder: Path, name: str, text: str, mode: int = 0o600) -> None:
    (folder / name).write_text(text)
    (folder / name).chmod(mode)


def effect(**fields: object) -> RunAgent:
    return RunAgent(**{"run": 1, "argv": ("/bin/true",), "timeout_ms": 20_000, **fields})  # type: ignore[arg-type]


def execute(tmp_path: Path, folder: Path, what: RunAgent) -> AgentEnded:
    """Run an agent with these secrets and return its result."""
    (tmp_path / "state").mkdir(exist_ok=True)
    journal = Journal(str(tmp_path / "state"), CLOCK)
    processes = Processes(journal, Secrets(str(folder)))
    found: list[AgentEnded] = []
    try:
        failed = processes.spawn(CLOCK.now(), what)
        if failed is not None:
            return failed
        until(lambda: found.extend(processes.on_ready(CLOCK.now())) or bool(found))
    finally:
        processes.close()
        journal.close()
    return found[0]


def test_an_ocf_agent_gets_a_secret_in_its_environment_and_its_output_is_masked(tmp_path: Path, folder: Path) -> None:
    called = invocation(action("ocf:x:A", "start", password="secret:bmc", user="eve"), NODE, Around())
    assert called.environment["OCF_RESKEY_password"] == "secret:bmc"
    program = script(tmp_path, 'cat >/dev/null; echo "got $OCF_RESKEY_password of $OCF_RESKEY_user"; echo "$1" >&2')
    ended = execute(
        tmp_path, folder, effect(argv=(program,), environment=called.environment, parameters=called.parameters)
    )
    assert (ended.rc, ended.stdout) == (0, "got ****** of eve\n")
    count = script(tmp_path, 'test "$OCF_RESKEY_password" = "' + VALUE + '"')
    assert (
        execute(
            tmp_path, folder, effect(argv=(count,), environment=called.environment, parameters=called.parameters)
        ).rc
        == 0
    )


def test_a_fence_agent_gets_a_secret_on_standard_input(tmp_path: Path, folder: Path) -> None:
    parameters = {"ip": "192.0.2.1", "username": "hafence", "password": "secret:bmc"}
    called = fencing(agent("stonith:fence_x"), parameters, "off", NodeId("n2"), "n2", NODE, Around(), 20_000)
    assert VALUE not in called.stdin
    program = script(tmp_path, f'read="$(cat)"; case "$read" in *password={VALUE}*) exit 0;; *) exit 4;; esac')
    assert execute(tmp_path, folder, effect(argv=(program,), stdin=called.stdin, parameters=called.parameters)).rc == 0
    loud = script(tmp_path, "cat >&2; exit 1")
    ended = execute(tmp_path, folder, effect(argv=(loud,), stdin=called.stdin, parameters=called.parameters))
    assert "password=******\n" in ended.stderr
    assert "username=hafence\n" in ended.stderr
    assert VALUE not in repr(ended)


def test_an_external_plugin_gets_a_secret_in_its_environment(folder: Path) -> None:
    parameters = {"hostname": "n2", "password": "secret:bmc"}
    called = fencing(agent("stonith:external/x"), parameters, "off", NodeId("n2"), "n2", NODE, Around(), 20_000)
    told = Secrets(str(folder)).resolve(effect(environment=called.environment, parameters=called.parameters))
    assert told.environment["password"] == VALUE
    assert told.secrets == (VALUE,)


def test_values_that_are_not_references_are_left_alone(folder: Path) -> None:
    plain = effect(environment={"A": "my secret:bmc", "B": ""}, stdin="action=off\npassword=x\nno line")
    same = Secrets(str(folder)).resolve(plain)
    assert (same.environment, same.stdin, same.secrets) == (plain.environment, plain.stdin, ())
    assert Secrets("/nosuch").resolve(plain).secrets == ()


@pytest.mark.parametrize("name", ["fence_x", "external/x", "apcmaster"])
def test_the_target_and_the_action_of_a_device_are_no_references(folder: Path, name: str) -> None:
    parameters = {"plug": "dynamic", "pcmk_on_action": "off" if name == "apcmaster" else "secret:bmc"}
    node = NodeId("secret:bmc")
    called = fencing(agent(f"stonith:{name}"), parameters, "on", node, node, node, Around(), 20_000)
    run = effect(environment=called.environment, stdin=called.stdin, parameters=called.parameters)
    assert Secrets(str(folder)).resolve(run).secrets == ()


def spoil_mode(folder: Path) -> None:
    (folder / "bmc").chmod(0o640)


def spoil_link(folder: Path) -> None:
    (folder / "bmc").rename(folder / "real")
    (folder / "bmc").symlink_to(folder / "real")


def spoil_fifo(folder: Path) -> None:
    (folder / "bmc").unlink()
    os.mkfifo(folder / "bmc", 0o600)


SPOILT: tuple[tuple[str, Callable[[Path], object], str], ...] = (
    ("secret:nosuch", lambda _folder: None, "No such file"),
    ("secret:../key", lambda _folder: None, "is not valid"),
    ("secret:", lambda _folder: None, "is not valid"),
    ("secret:bmc", spoil_mode, "mode 0640): run chmod 0600"),
    ("secret:bmc", spoil_link, "symbolic links"),
    ("secret:bmc", spoil_fifo, "not a regular file"),
    ("secret:bmc", lambda folder: put(folder, "bmc", "x" * (SECRET_BYTES_MAX + 1)), "more than"),
    ("secret:bmc", lambda folder: put(folder, "bmc", "one\ntwo\n"), "one line"),
    ("secret:bmc", lambda folder: put(folder, "bmc", "\n"), "one line"),
    ("secret:bmc", lambda folder: (folder / "bmc").write_bytes(b"\xff\xff"), "not UTF-8"),
    ("secret:bmc", lambda folder: (folder / "bmc").write_bytes("word".encode("utf-16")), "iconv -f UTF-16"),
    ("secret:bmc", lambda folder: (folder / "bmc").write_bytes("word".encode("utf-16-le")), "iconv -f UTF-16"),
)


@pytest.mark.parametrize(("reference", "spoil", "expected"), SPOILT)
def test_an_unsafe_secret_file_fails_the_action_with_a_clear_message(
    tmp_path: Path, folder: Path, reference: str, spoil: Callable[[Path], object], expected: str
) -> None:
    spoil(folder)
    ended = execute(tmp_path, folder, effect(environment={"p": reference}, parameters=P))
    assert ended.rc is None
    assert expected in ended.error
    assert VALUE not in ended.error


@pytest.mark.needs("root")
def test_a_secret_file_of_another_user_is_refused(folder: Path) -> None:
    os.chown(folder / "bmc", 65534, 65534)
    with pytest.raises(SecretRefused, match="belong to root"):
        Secrets(str(folder)).resolve(effect(environment={"p": "secret:bmc"}, parameters=P))


def test_secrets_on_a_command_line_are_refused(folder: Path) -> None:
    with pytest.raises(SecretRefused, match="command line"):
        Secrets(str(folder)).resolve(effect(argv=("/bin/true", "secret:bmc")))


@pytest.mark.needs("fence_dummy")
def test_a_real_fence_agent(tmp_path: Path, folder: Path) -> None:
    """fence_dummy refuses unknown options, so if it succeeds, it has received the whole line."""
    status = tmp_path / "power"
    put(folder, "place", str(status) + "\n")
    parameters = {"status_file": "secret:place", "type": "file"}
    for operation in ("off", "on"):
        called = fencing(
            agent("stonith:fence_dummy"), parameters, operation, NodeId("n2"), "n2", NODE, Around(), 20_000
        )
        told = Secrets(str(folder)).resolve(effect(argv=called.argv, stdin=called.stdin, parameters=called.parameters))
        ended = subprocess.run(called.argv, input=told.stdin, capture_output=True, text=True, check=False)
        assert ended.returncode == 0, ended.stderr
    assert "on" in status.read_text()
