"""`resource logs` on real daemons, with programs under Process."""

from __future__ import annotations

import os
import re
import signal
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

import hashell
from hashell.errors import Usage
from tests.labs.loopback import Daemon, LoopbackCluster, end_agents, environment
from tests.labs.waiting import wait_until
from tests.shell.api.host.laptop import Laptop
from tests.shell.data.schema import check_schema


pytestmark = pytest.mark.slow

LIMIT_S = 120.0
COUNTER = 'n=0; while :; do n=$((n + 1)); echo "$HA_CURHOST $$ $n"; sleep 0.05; done\n'
ODD = r"""printf 'knows Zq9hush-hush and Kept7apart\n\033[31mred\033]0;title\007 \377\000 {0}\n'
printf '%01995d Zq9hush-hush\n' 0; exec sleep 9999
"""
PICKY = "if [ $HA_CURHOST = node1 ]; then echo no disk; exit 1; fi; echo fine; exec sleep 9999\n"


@pytest.fixture(scope="module")
def cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[LoopbackCluster]:
    with LoopbackCluster(tmp_path_factory.mktemp("logs")) as made:
        secrets = made.folder / "secrets"
        secrets.mkdir()
        (secrets / "kept").touch(0o600)
        (secrets / "kept").write_text("Kept7apart\n")
        for daemon in made.daemons.values():
            daemon.config.write_text(f'{daemon.config.read_text()}[agents]\nsecrets = "{secrets}"\n')
        made.start()
        configure(made, "property stonith-enabled=false")
        yield made


def configure(cluster: LoopbackCluster, *lines: str) -> None:
    cluster["node3"].shell("--force", "-f", "-", text="\n".join(("configure", *lines, "commit"))).ok()


def program(cluster: LoopbackCluster, name: str, script: str, more: str = "") -> str:
    (cluster.folder / name).write_text(script)
    return f'primitive {name} ocf:hashell:Process command="sh {cluster.folder / name}" {more} op monitor interval=5s'


def words_of(daemon: Daemon, *words: str) -> list[str]:
    return [sys.executable, "-m", "hashell", "--socket", str(daemon.socket), "resource", "logs", *words]


@contextmanager
def following(daemon: Daemon, name: str, file: Path) -> Iterator[None]:
    with (
        file.open("w") as out,
        subprocess.Popen(
            words_of(daemon, name, "-f", "-n", "2000"), stdout=out, stderr=out, env=environment()
        ) as child,
    ):
        try:
            yield
        finally:
            child.send_signal(signal.SIGINT)
        assert child.wait(LIMIT_S) == 0


def await_text(file: Path, text: str) -> None:
    wait_until(lambda: text in file.read_text(), LIMIT_S, f"{text} is printed")


def test_secrets_escapes_and_bad_bytes_do_not_leave_the_node(cluster: LoopbackCluster):
    configure(
        cluster,
        program(cluster, "odd", ODD, "password=Zq9hush-hush extra=secret:kept"),
        "location l-odd odd inf: node2",
    )
    cluster.await_place("odd", "node2")
    for state in ("start", "stop"):
        cluster["node1"].shell("--wait", "resource", state, "odd").ok()
        ran = cluster["node1"].shell("resource", "logs", "odd").ok()
        assert "knows ****** and ******\nred \ufffd {0}\n" in ran.out
        assert "0 **** ...\n" in ran.out
        assert ran.err == ("odd does not run on any node.\n" if state == "stop" else "") + "On node2:\n"
    with hashell.connect(socket=cluster["node1"].socket) as api:
        answer = api.run("resource logs odd")
        assert {"node": "node2", "resource": "odd", "text": "knows ****** and ******"} in answer["rows"]
        check_schema(answer)
        with pytest.raises(Usage, match="does not end"):
            api.run("resource logs odd -f")


def test_a_failure_on_another_node_is_pointed_out(cluster: LoopbackCluster):
    configure(
        cluster,
        program(cluster, "picky", PICKY, "start_wait=1"),
        "location l1 picky 9: node1",
        "location l2 picky 5: node2",
    )
    cluster.await_place("picky", "node2")
    ran = cluster["node3"].shell("resource", "logs", "picky").ok()
    assert ("fine\n" in ran.out, "no disk" in ran.out) == (True, False)
    assert "picky has failed on node1; to see why: resource logs picky node1" in ran.err
    assert "no disk\n" in cluster["node3"].shell("resource", "logs", "picky", "node1").ok().out


def test_a_clone_of_a_group_stands_for_its_programs(cluster: LoopbackCluster):
    members = (program(cluster, name, f"echo I am {name}; exec sleep 9999") for name in "ab")
    configure(cluster, *members, "primitive mute ocf:hashell:Dummy", "group g a mute b", "clone all g")
    wanted = {f"{node}: {name}: I am {name}" for node in cluster.daemons for name in "ab"}
    wait_until(
        lambda: wanted <= set(cluster["node1"].shell("resource", "logs", "all").out.splitlines()), LIMIT_S, "all print"
    )
    assert "last words" in cluster["node1"].shell("resource", "logs", "mute").ok().err
    cluster["node1"].shell("resource", "stop", "all").ok()


@pytest.mark.release
def test_another_machine_follows_a_logfile_that_nobody_keeps_open(cluster: LoopbackCluster, tmp_path: Path):
    file, laptop = tmp_path / "log", Laptop(tmp_path)
    file.write_text("first\n")
    configure(cluster, program(cluster, "quiet", "", f"logfile={file} meta target-role=Stopped"))
    laptop.add_host("up", cluster["node1"].socket)
    assert laptop.run("--host", "up", "resource", "logs", "quiet", "node2").ok().out == "first\n"
    assert file not in {Path(os.path.realpath(one)) for one in Path(f"/proc/{cluster['node2'].pid}/fd").iterdir()}
    with laptop.start("--host", "up", "resource", "logs", "quiet", "node2", "-f") as child:
        assert child.stdout is not None
        assert child.stdout.readline() == "first\n"
        with file.open("a") as log:
            log.write("second\n")
        assert child.stdout.readline() == "second\n"
        child.send_signal(signal.SIGINT)
        assert "Traceback" not in child.communicate(timeout=LIMIT_S)[1]


@pytest.mark.release
def test_a_closed_pipe_ends_it_quietly(cluster: LoopbackCluster):
    configure(cluster, program(cluster, "flood", "while :; do seq 30000; sleep 0.2; done"))
    with subprocess.Popen(
        words_of(cluster["node1"], "flood", "-f"), stdout=subprocess.PIPE, stderr=subprocess.PIPE, env=environment()
    ) as child:
        assert child.stdout is not None
        assert child.stderr is not None
        assert len(child.stdout.read(50_000)) == 50_000
        child.stdout.close()
        told = child.stderr.read()
    assert (b"were skipped" in told, b"Traceback" in told) == (True, False)
    cluster["node1"].shell("resource", "stop", "flood").ok()


@pytest.mark.parametrize("is_shared", [pytest.param(True, marks=pytest.mark.release), False])
def test_following_goes_on_across_a_restart_a_move_and_a_death(
    cluster: LoopbackCluster, tmp_path: Path, is_shared: bool
):
    name, file, own = f"counter{is_shared:d}", tmp_path / "out", cluster["node3"]
    logfile = f"logfile={tmp_path / 'shared'}" if is_shared else ""
    configure(cluster, program(cluster, name, COUNTER, logfile), f"location l-{name} {name} 9: node1")
    cluster.await_place(name, "node1")
    with following(own, name, file):
        await_text(file, "On node1:\n")
        own.shell("resource", "restart", name).ok()
        own.shell("--wait", "resource", "move", name, "node2").ok()
        await_text(file, "On node2:\n")  # In a shared file, node1 may read the first lines of node2.
        await_text(file, "\nnode2 ")
        if not is_shared:
            cluster["node2"].end(signal.SIGKILL)
            end_agents(cluster["node2"].folder)
            wait_until(lambda: re.search(r"\nnode2 .*\nnode[13] ", file.read_text(), re.DOTALL), LIMIT_S, "it goes on")
            await_text(file, f"{name} on node2 cannot be read")
    own.shell("resource", "stop", name).ok()
    runs: dict[str, list[int]] = {}
    for run, count in re.findall(r"^(node\d \d+) (\d+)$", file.read_text(), re.MULTILINE):
        runs.setdefault(run, []).append(int(count))
    assert len(runs) == (3 if is_shared else 4)
    assert all(counts == list(range(1, len(counts) + 1)) for counts in runs.values())
    assert "skipped" not in file.read_text()
