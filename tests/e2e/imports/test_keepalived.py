"""The checks and scripts of an imported keepalived.conf on real daemons. Only scripts show where the address is."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

from tests.labs.loopback import LoopbackCluster
from tests.labs.waiting import wait_until
from tests.shell.migration.keepalived.files import block, imported


pytestmark = pytest.mark.slow
TIMERS = {"keepalive": "500ms", "warntime": "3s", "deadtime": "10s", "initdead": "20s", "restart_grace": "30s"}
LIMIT_S = 90


@contextmanager
def running(folder: Path, weight: int, first: str = "") -> Iterator[LoopbackCluster]:
    """The check of a node runs the file FOLDER/NODE.check; its script writes to FOLDER/NODE.calls."""
    (folder / "tell").write_text(f'echo "$4 $5" >>{folder}/$1.calls\n')
    texts = [
        block("vrrp_script up", f'script "sh {folder}/{node}.check"; interval 0.5; timeout 4; weight {weight}')
        + block("vrrp_instance one", f'{lines}; track_script {{ up }}; notify "sh {folder}/tell {node}"')
        for node, lines in (("n1", f"priority 110; {first}"), ("n2", "priority 100"))
    ]
    (folder / "n1.check").write_text("sleep 1")  # The other node has its first result sooner, and must not win by that.
    (folder / "n2.check").write_text("")
    text = imported(*texts).configuration.replace(" default_user=keepalived_script", "")
    with LoopbackCluster(folder, ("n1", "n2"), "two_node = true", TIMERS) as cluster:
        cluster.start()
        cluster["n1"].shell("configure", "load", "update", "-", text=text).ok()
        yield cluster


def await_calls(folder: Path, first: str, second: str) -> None:
    """Wait until the scripts of both nodes have been told exactly these states."""

    def seen() -> list[str]:
        files = [folder / f"{node}.calls" for node in ("n1", "n2")]
        return [", ".join(file.read_text().splitlines()) if file.exists() else "" for file in files]

    wait_until(lambda: all(len(a) >= len(b) for a, b in zip(seen(), (first, second), strict=True)), LIMIT_S, first, 0.1)
    assert seen() == [first, second]


def test_a_check_that_hangs_is_a_fault_until_it_answers_again(tmp_path: Path):
    with running(tmp_path, 0) as cluster:
        first, second = "BACKUP 110, MASTER 110", "BACKUP 100"
        await_calls(tmp_path, first, second)
        (tmp_path / "n1.check").write_text("sleep 600")
        await_calls(tmp_path, first := f"{first}, FAULT 110", second := f"{second}, MASTER 100")
        (tmp_path / "n1.check").write_text("")
        await_calls(tmp_path, first := f"{first}, BACKUP 110, MASTER 110", second := f"{second}, BACKUP 100")
        cluster["n2"].shell("node", "standby", "n1").ok()
        await_calls(tmp_path, f"{first}, STOP 110", f"{second}, MASTER 100")


def test_a_weight_moves_the_address_and_the_better_node_takes_it_back_after_its_delay(tmp_path: Path):
    with running(tmp_path, -20, "preempt_delay 3") as cluster:
        await_calls(tmp_path, "BACKUP 110, MASTER 110", "BACKUP 100")
        (tmp_path / "n1.check").write_text("false")
        await_calls(tmp_path, "BACKUP 110, MASTER 110, BACKUP 90", "BACKUP 100, MASTER 100")
        assert cluster.places("one", "n1") == ["n2"]
        (tmp_path / "n1.check").write_text("")
        await_calls(tmp_path, "BACKUP 110, MASTER 110, BACKUP 90, MASTER 110", "BACKUP 100, MASTER 100, BACKUP 100")
