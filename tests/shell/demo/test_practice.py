"""Daily work can be practised on the demo, whatever is installed on the machine."""

from __future__ import annotations

import json
import signal
import subprocess
from pathlib import Path

import pytest

from hashell.demo.cluster import Watcher
from hashell.demo.hosts import PRETENDED
from hashell.demo.nodes import DemoCluster, program
from hashell.web import actions


pytestmark = pytest.mark.slow


def test_recipes_run_with_stand_ins(demo: DemoCluster) -> None:
    with Watcher(demo, demo.nodes[0]) as watcher:
        for words in (
            "virtual-ip id=v ip=192.0.2.99",
            "service id=shop unit=no-such-unit ip=192.0.2.98",
            "ipmi-fencing node=node1 ip=127.0.0.1 user=ha password=hunter2",
        ):
            lines = [f"script run {words} --wait"]
            assert "the demo" in "".join(actions.preview(watcher.session.client, lines).warnings)
            done = actions.run(watcher.session.client, lines, confirmed="").result
            assert done.is_done, done.text
        results = [one for view in watcher.wait_idle().nodes for one in view.status.operations]
    assert not [one for one in results if one.is_failed]
    started = {one.resource for one in results if one.operation == "start"}
    assert started >= {"v", "shop-ip", "shop-unit", "fence-node1"}


@pytest.mark.release
def test_a_rolling_run_is_interrupted_and_continued_and_runs_nothing(demo: DemoCluster, tmp_path: Path) -> None:
    rolling = program("hashell", "--socket", demo.nodes[0].socket, "cluster", "rolling")
    patch, touched = ("--reboot", f": >{tmp_path}/touched"), tmp_path / "touched"
    for name in ("ssh", "systemctl", "reboot", "sudo", "sh"):
        (tmp_path / name).write_text(f"#!/bin/sh\n: >{touched}\n")
        (tmp_path / name).chmod(0o755)
    environment = {"PATH": str(tmp_path), "HOME": str(tmp_path)}
    daemons = [node.process for node in demo.nodes]

    def answer(*words: str) -> dict:
        done = subprocess.run(
            [*rolling, *words, "--json"], env=environment, capture_output=True, text=True, timeout=600, check=False
        )
        assert done.returncode == 0, done.stdout + done.stderr
        said = json.loads(done.stdout)
        assert PRETENDED in said["text"]
        return said["data"]

    def interrupt(at: str, number: signal.Signals) -> None:
        with subprocess.Popen(
            [*rolling, *patch], env=environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True
        ) as shell:
            assert any(at in line for line in shell.stdout or ())
            shell.send_signal(number)
            shell.communicate()

    assert len(answer(*patch, "--dry-run")["turns"]) == 3
    interrupt("pretended: the demo runs nothing", signal.SIGKILL)
    interrupt("rebooting node", signal.SIGTERM)
    ended = answer(*patch)
    assert (ended["state"], sorted(ended["done"])) == ("finished", ["node1", "node2", "node3"])
    assert (ended["in_standby"], ended["fenced"], ended["pretended"]) == ([], [], True)
    assert [one and one.poll() for one in daemons] == [0, 0, 0]
    assert answer("--continue")["began_ms"] == ended["began_ms"]
    assert not touched.exists()
