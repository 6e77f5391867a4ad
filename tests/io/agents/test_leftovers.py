"""The stop after a failed start does not wait for what ignores it, and spares other people's sessions."""

from __future__ import annotations

import socket
import subprocess
from collections.abc import Iterator
from contextlib import ExitStack
from pathlib import Path

import pytest

from hashelld.core.effects import Proof
from hashelld.core.events import AgentEnded
from tests.io.agents.leftovers import DEAF, LIMIT_S, SERVER, WEB, Node, kill, lives
from tests.labs.waiting import wait_until


@pytest.fixture
def stack() -> Iterator[ExitStack]:
    with ExitStack() as made:
        yield made


@pytest.fixture
def node(tmp_path: Path, stack: ExitStack) -> Node:
    return Node(tmp_path / "n", stack)


def stop(node: Node, start_ms: int) -> AgentEnded:
    ended = node.run("stop", proof=Proof(start_ms=start_ms, may_signal=True, is_patient=True), timeout_ms=60_000)
    assert (ended.rc, ended.survivors) == (0, ())
    return ended


def pid_in(file: Path, stack: ExitStack) -> int:
    pid = int(wait_until(lambda: file.exists() and file.read_text(), LIMIT_S, f"{file.name} is written"))
    stack.callback(lambda: lives(pid) and kill(pid))
    return pid


@pytest.mark.gate
def test_a_leftover_that_ignores_sigterm_does_not_use_up_the_timeout(node: Node):
    now = node.clock.now()
    node.start(now, f"setsid sh -c '{DEAF}'")
    node.start(now, """setsid sh -c 'trap "" TERM; echo $$ >pid; for _ in $(seq 200); do date >>log; sleep 1; done'""")
    assert stop(node, now).duration_ms < 20_000


@pytest.mark.release
@pytest.mark.parametrize(
    "server",
    [
        """trap 'trap "" TERM; sleep 8; : >saved; exit' TERM; echo $$ >pid; sleep 1000 & wait""",
        "trap '' TERM; echo $$ >pid; for _ in $(seq 16); do head -c 1M /dev/zero >>data; sleep 0.5; done; : >saved",
    ],
    ids=["it handles the signal", "it writes"],
)
def test_a_leftover_that_is_shutting_down_keeps_its_time(node: Node, server: str):
    if "/dev/zero" in server and "tmpfs" in subprocess.check_output(["stat", "-fc", "%T", node.folder], text=True):
        pytest.skip("the folder is on no disk")
    (node.folder / "server").write_text(server)
    now = node.clock.now()
    node.start(now, "setsid sh server")
    stop(node, now)
    assert (node.folder / "saved").exists()


@pytest.mark.needs("tmux")
@pytest.mark.parametrize(
    ("agent", "person"), [("", ""), ("env -i", "SSH_CONNECTION=somewhere")], ids=["plain", "without variables"]
)
@pytest.mark.parametrize("server", [SERVER, f"exec env -i sh -c '{SERVER}'"], ids=["as it is", "it clears them"])
def test_in_tmux_only_the_sessions_of_the_start_end(node: Node, stack: ExitStack, agent: str, person: str, server: str):
    (node.folder / "server").write_text(server)
    tmux, now = "tmux -f /dev/null -S socket new-session -d", node.clock.now()
    pid = node.start(now, f"{agent} {tmux} sh server")
    theirs = f"{person} {tmux} 'echo $PPID >tmux; (sleep 1000 & echo $! >job); echo $$ >shell; exec sleep 1000'"
    subprocess.run(["sh", "-c", theirs], cwd=node.folder, check=True)
    others = [pid_in(node.folder / name, stack) for name in ("tmux", "job", "shell")]
    stop(node, now)
    assert (lives(pid), list(map(lives, others))) == (False, [True] * 3)


@pytest.mark.needs("tmux")
@pytest.mark.parametrize("is_running", [False, True], ids=["its own", "somebody else's"])
def test_a_server_in_tmux_ends_whoever_has_launched_that(node: Node, stack: ExitStack, is_running: bool):
    tmux, now = "tmux -f /dev/null -S socket new-session -d", node.clock.now()
    if is_running:
        subprocess.run(["sh", "-c", f"{tmux} 'sleep 1000'"], cwd=node.folder, check=True)
    pid = node.start(now, f"""{tmux} 'echo $PPID >tmux; trap "" HUP; {SERVER}'""")
    multiplexer = pid_in(node.folder / "tmux", stack)
    stop(node, now)
    assert (lives(pid), lives(multiplexer)) == (False, is_running)


def free_port() -> int:
    with socket.create_server(("127.0.0.1", 0)) as listener:
        return listener.getsockname()[1]


@pytest.fixture
def ssh(node: Node, stack: ExitStack) -> str:
    """The command that reaches a server on loopback, which answers each session as `cat` does."""
    key, port = node.folder / "key", free_port()
    subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", key], check=True)
    Path("/run/sshd").mkdir(exist_ok=True)
    settings = (f"ListenAddress=127.0.0.1:{port}", f"AuthorizedKeysFile={key}.pub", "StrictModes=no", "PidFile=none")
    line = ["/usr/sbin/sshd", "-De", "-f/dev/null", f"-h{key}", "-oForceCommand=cat", *(f"-o{x}" for x in settings)]
    server = stack.enter_context(subprocess.Popen(line, stderr=subprocess.PIPE))
    stack.callback(server.kill)
    assert b"listening" in server.stderr.readline()
    trusting = "-oStrictHostKeyChecking=no -oUserKnownHostsFile=/dev/null -oBatchMode=yes"
    return f"ssh -qT -F/dev/null {trusting} -i {key} -S master -p {port} 127.0.0.1"


@pytest.mark.release
@pytest.mark.needs("root", "ssh", "sshd")
@pytest.mark.parametrize(("is_used", "is_tunnel"), [(True, False), (False, False), (True, True)])
def test_a_master_of_ssh_stays_if_it_only_carries_the_sessions_of_others(
    node: Node, stack: ExitStack, ssh: str, is_used: bool, is_tunnel: bool
):
    now, tunnel = node.clock.now(), f"-L 127.0.0.1:{free_port()}:127.0.0.1:{free_port()}" if is_tunnel else ""
    start = f"{ssh} -MNf {tunnel} >/dev/null 2>&1; {ssh} -O check 2>&1 -v | grep -oP 'pid=\\K\\d+' >pid"
    node.run("start", f"{start}; exit 1", marked_as=WEB, start_ms=now)
    master = pid_in(node.folder / "pid", stack)
    if is_used:
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
        session = stack.enter_context(subprocess.Popen(ssh.split(), cwd=node.folder, bufsize=0, **pipes))
        session.stdin.write(b"here\n")
        assert session.stdout.readline() == b"here\n"
    stop(node, now)
    assert lives(master) is (is_used and not is_tunnel)
