"""Real agents take a changed parameter while their resource runs on."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from tests.labs.loopback import Daemon, LoopbackCluster
from tests.labs.waiting import wait_until


pytestmark = pytest.mark.slow

LIMIT_S = 30.0
INSTALLED = Path("/usr/lib/ocf")


def agents_in(root: Path) -> None:
    """The installed agents, and `older:Dummy`: Debian's agent for OCF 1.0, which marks what it can reload."""
    (root / "resource.d" / "older").mkdir(parents=True)
    for part in ("lib", "resource.d/heartbeat", "resource.d/pacemaker"):
        (root / part).symlink_to(INSTALLED / part)
    text = (INSTALLED / "resource.d" / "heartbeat" / "Dummy").read_text()
    marked = text.replace('name="fake" unique="0"', 'name="fake" reloadable="1"')
    assert marked != text
    older = root / "resource.d" / "older" / "Dummy"
    older.write_text(marked)
    older.chmod(0o755)


def ran(node: Daemon, resource: str) -> list[str]:
    """The actions that succeeded."""
    return re.findall(rf"event=agent\.done action={resource}_([a-z-]+)_0@node1 rc=[07]", node.log.read_text())


@pytest.mark.needs("pacemaker:Dummy", "heartbeat:Dummy")
def test_only_a_parameter_that_cannot_be_reloaded_restarts_the_resource(tmp_path: Path):
    agents_in(tmp_path / "ocf")
    with LoopbackCluster(tmp_path, ("node1",), f'[agents]\nocf_root = "{tmp_path / "ocf"}"') as cluster:
        cluster.start()
        node, actions = cluster["node1"], ["monitor", "start"]

        def configure(state: str, fake: int, *more: str) -> None:
            """Both resources get these parameters, and run these actions."""
            file = tmp_path / "wanted"
            file.write_text(
                "property stonith-enabled=false\n"
                f"primitive pacemaker ocf:pacemaker:Dummy params state={tmp_path}/{state}1 fake={fake}\n"
                f"primitive older ocf:older:Dummy params state={tmp_path}/{state}2 fake={fake}\n"
            )
            node.shell("--force", "configure", "load", "update", str(file)).ok()
            actions.extend(more)
            for agent in ("pacemaker", "older"):
                wait_until(lambda name=agent: ran(node, name) == actions, LIMIT_S, f"{agent}: {actions}", 0.1)

        configure("a", 1)
        configure("a", 2, "reload-agent")
        said = (
            'event=agent.said resource=pacemaker node=node1 operation=reload-agent text="Reloading pacemaker (agent)"'
        )
        assert said in node.log.read_text()
        configure("b", 2, "stop", "start")
