"""What `hashelld check` calls valid also runs: every key of hashelld.toml at its extremes, with a real daemon."""

from __future__ import annotations

import re
import signal
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path

import pytest
import tomlkit

from hashell.client.zmq import ZmqClient
from hashell.errors import HashellError
from hashelld.cli import main
from hashelld.config import arbiters, quorum_disk, tables
from hashelld.config.limits import (
    CLUSTER_NAME_BYTES_MAX,
    DURATION_MS_MAX,
    ENVIRONMENT_BYTES_MAX,
    KEYS_MAX,
    LINKS_MAX,
    NODE_NAME_LENGTH_MAX,
    NODES_MAX,
    PATH_BYTES_MAX,
    SOCKET_PATH_LENGTH_MAX,
)
from hashelld.wire import client as wire
from tests.io.build import free_port
from tests.labs.waiting import wait_until


LIMIT_S = 120.0
LONGEST, TOO_LONG = f"{DURATION_MS_MAX}ms", f"{DURATION_MS_MAX + 1_000}ms"
HALF, QUARTER = f"{DURATION_MS_MAX // 2}ms", f"{DURATION_MS_MAX // 4 - 1}ms"
FOLDER_BYTES = 40
"""The length of the folder of a test. Relative paths begin there."""
DEEP = "/".join(["d" * 200] * 20)[: PATH_BYTES_MAX - FOLDER_BYTES - 2]
PATHS = ("node.state", "node.socket", "cluster.key", "watchdog.device", "quorum.disk.path", "log.file")
PATHS += ("agents.ocf_root", "agents.secrets", "agents.stand_in")
DURATIONS = tuple(f"cluster.{key}" for key in ("keepalive", "warntime", "deadtime", "initdead", "restart_grace"))
DURATIONS += ("quorum.last_man_standing_window", "quorum.takeover_delay", "watchdog.timeout", "watchdog.stop_budget")
DURATIONS += ("quorum.ping.interval", "quorum.ping.timeout", "quorum.disk.interval")
TABLES = {
    "node": tables.NodeTable.__struct_fields__,
    "cluster": tables.ClusterTable.__struct_fields__,
    "nodes": tables.MemberTable.__struct_fields__,
    "quorum": tuple(key for key in tables.QuorumTable.__struct_fields__ if key != "ping"),
    "quorum.ping": arbiters.PingTable.__struct_fields__,
    "quorum.disk": quorum_disk.KEYS,
    "watchdog": tables.WatchdogTable.__struct_fields__,
    "agents": tables.AgentsTable.__struct_fields__,
    "log": tables.LogTable.__struct_fields__,
}
NEEDED = {"quorum.ping": {"addresses": ["127.0.9.1"]}, "quorum.disk": {"path": "disk"}}


def nodes(count: int, links: int = 1, **keys: object) -> list[dict[str, object]]:
    return [
        {"name": f"n{at}", "addresses": [f"127.0.{link}.{at + 1}" for link in range(links)], **keys}
        for at in range(count)
    ]


def timers(*spans: str) -> dict[str, str]:
    return dict(zip(DURATIONS, spans, strict=False))


LARGEST = [{**one, "name": one["name"].ljust(NODE_NAME_LENGTH_MAX, "x")} for one in nodes(NODES_MAX, LINKS_MAX)]
VALID: dict[str, dict[str, object]] = {
    "a deadtime of minutes": {"nodes": nodes(2), "cluster.deadtime": "15min", "cluster.initdead": "30min"},
    "the fast timers": {"cluster.timers": "fast"},
    "the shortest times": {
        **timers("10ms", "21ms", "22ms", "22ms", "22ms", "0s", "0s", "44ms", "1ms", "100ms", "0s"),
        "cluster.initdead": "1min",  # A disk that is silent for so long counts as broken.
        "watchdog.mode": "off",
        "nodes": nodes(3),
    },
    "the longest times": {
        **timers(QUARTER, HALF, *[LONGEST] * 10),
        "quorum.takeover_delay": "auto",
        "watchdog.mode": "off",
        "quorum.disk.tko": quorum_disk.TKO_HIGHEST,
        "quorum.last_man_standing": True,
        "nodes": nodes(3),
    },
    "the longest times of a node that is alone": {
        **timers("1s", "1h", HALF, LONGEST, LONGEST, LONGEST, LONGEST, LONGEST, LONGEST),
        "watchdog.mode": "supervisor",
    },
    "the most of everything": {
        "nodes": [{**one, "votes": 100} for one in LARGEST],
        "node.name": LARGEST[0]["name"].upper(),
        "cluster.name": "ü" * (CLUSTER_NAME_BYTES_MAX // 2),
        "cluster.key": [f"key{at or ''}" for at in range(KEYS_MAX)],
        "quorum.auto_tie_breaker": [one["name"] for one in LARGEST],
        "quorum.wait_for_all": True,
        "quorum.ping.addresses": [f"127.0.9.{at + 1}" for at in range(arbiters.TARGETS_MAX - 1)],
        "quorum.ping.groups": {"g" * 1_000: ["127.0.8.1"]},
        "quorum.ping.require": arbiters.TARGETS_MAX,
    },
    "the longest texts": {
        "node.state": f"{DEEP}s",
        "node.socket": "s" * (SOCKET_PATH_LENGTH_MAX - FOLDER_BYTES - 1),
        "cluster.name": "c" * CLUSTER_NAME_BYTES_MAX,
        "log.file": f"{DEEP}l",
        "agents.ocf_root": f"/{DEEP}",
        "agents.secrets": DEEP,
        "agents.environment": {"A": "a" * (ENVIRONMENT_BYTES_MAX - 3)},
    },
    "odd texts": {
        "node.state": "a b'\"$%?#ü\n",
        "node.socket": "* ?#ü'",
        "node.realtime": True,
        "cluster.name": "a b'\"<\n",
        "log.file": "no/such/folder",
        "agents.stand_in": "missing",
        "agents.environment": {"a b": "\n", "PATH": ""},
    },
    "two nodes": {"nodes": nodes(2), "quorum.two_node": True},
    "an arbiter": {"nodes": [*nodes(1, arbiter=True), *nodes(3)[1:]]},
    "a remote node": {"nodes": [*nodes(1, remote=True), *nodes(3)[1:]], "quorum.two_node": True},
    "no vote of its own": {"nodes": [*nodes(1, votes=0), *nodes(2)[1:]], "quorum.auto_tie_breaker": "highest"},
}
"""The daemon is that of the first node."""
INVALID: list[dict[str, object]] = [
    *({key: value} for key in DURATIONS for value in (TOO_LONG, "9" * 60, "-1s")),
    *({key: value} for key in PATHS for value in ("/a\0b", f"/{DEEP}/{'e' * (FOLDER_BYTES + 1)}", f"/{'d' * 256}")),
    *({"cluster.name": value} for value in ("", "a\0b", "c" * (CLUSTER_NAME_BYTES_MAX + 1))),
    *({"cluster.timers": value} for value in ("", "quick", 1)),
    *({"cluster.port": value} for value in (-1, 0, 65_536)),
    *({"nodes": nodes(1, port=value)} for value in (-1, 65_536)),
    *({"nodes": nodes(1, votes=value)} for value in (-1, 0, 101)),
    {"nodes": nodes(NODES_MAX + 1)},
    {"nodes": nodes(1, LINKS_MAX + 1)},
    {"agents.environment": {"A": "a" * (ENVIRONMENT_BYTES_MAX - 2)}},
]


@pytest.fixture
def folder() -> Iterator[Path]:
    with tempfile.TemporaryDirectory(dir="/tmp") as made:
        found = Path(f"{made}/".ljust(FOLDER_BYTES, "f"))
        found.mkdir()
        for at in range(KEYS_MAX):
            main(["keygen", str(found / f"key{at or ''}")])
        yield found


def write(folder: Path, keys: dict[str, object]) -> str:
    node = {"name": "n0", "state": "state", "socket": "socket", "realtime": False}
    document = {"node": node, "cluster": {"key": "key", "port": free_port()}, "nodes": nodes(1)}
    for key, value in keys.items():
        *names, last = key.split(".")
        table = document
        for depth, name in enumerate(names, 1):
            table = table.setdefault(name, dict(NEEDED.get(".".join(names[:depth]), {})))
        table[last] = value
    (folder / "hashelld.toml").write_text(tomlkit.dumps(document), encoding="utf-8")
    return str(folder / "hashelld.toml")


def test_the_walk_has_every_key() -> None:
    cases = [*VALID.values(), *INVALID]
    walked = {key for case in cases for key in case}
    walked |= {f"nodes.{key}" for case in cases for node in case.get("nodes", ()) for key in node}
    assert {f"{table}.{key}" for table, keys in TABLES.items() for key in keys} - walked == set()


def test_what_cannot_run_is_refused_with_its_line(folder: Path, capsys: pytest.CaptureFixture[str]) -> None:
    taken = []
    for case in INVALID:
        path = write(folder, case)
        if main(["check", path]) != 1 or not re.match(rf"hashelld: {path}:\d+: ", capsys.readouterr().err):
            taken.append(str(case)[:60])
    assert taken == []


@pytest.mark.slow
@pytest.mark.parametrize("name", VALID)
def test_what_is_valid_runs(folder: Path, name: str) -> None:
    case = VALID[name]
    path, log = write(folder, case), folder / "log"
    assert main(["check", path]) == 0
    client = ZmqClient(str(folder / case.get("node.socket", "socket")))

    def is_ready() -> bool:
        assert daemon.poll() is None, log.read_text()
        try:
            status = client.ask(wire.GetStatus())
        except HashellError:
            return False
        return isinstance(status, wire.StatusIs) and ("nodes" in case or status.dc is not None)

    with log.open("w") as errors:
        daemon = subprocess.Popen([sys.executable, "-m", "hashelld", "run", "--config", path], stderr=errors)
    try:
        wait_until(is_ready, LIMIT_S, "the daemon answers")
        daemon.send_signal(signal.SIGTERM)
        assert daemon.wait(LIMIT_S) == 0, log.read_text()
    finally:
        daemon.kill()
        daemon.wait()
        client.close()
    assert "Traceback" not in log.read_text()
