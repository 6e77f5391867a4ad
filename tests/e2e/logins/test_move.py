"""Three nodes whose logins are not root's on a fresh Debian move from Pacemaker to hashelld, and back."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.e2e.logins.lab import APP, NAMES, NEEDS, Walk
from tests.e2e.logins.table import OF_THE_MOVE
from tests.labs.stacks.servers import PacemakerLab
from tests.labs.stacks.stack import LIMIT_S, LOOK_S
from tests.labs.waiting import wait_until


pytestmark = [pytest.mark.slow, pytest.mark.needs(*PacemakerLab.needs, *NEEDS)]
SERVICES = "for unit in pacemaker hashelld; do echo $(systemctl is-active $unit) $(systemctl is-enabled $unit); done"
ON, OFF = "active enabled", "inactive disabled"


def test_to_hashelld_and_back(tmp_path: Path) -> None:
    with PacemakerLab(tmp_path) as lab:
        walk = Walk(lab, OF_THE_MOVE)
        walk.install(*NAMES)
        lab.configure(f"{APP}location home app 100: node3\n")
        running = wait_until(walk.started, LIMIT_S, "app runs", LOOK_S)
        lab.await_idle(*NAMES)

        walk.text("cluster", "import", "pacemaker")
        assert walk.on_others(SERVICES) == [f"{OFF}\n{ON}"] * 2
        assert [node["state"] for node in walk.json("status", on="node3")["nodes"]] == ["online"] * 3

        walk.text("cluster", "export", "pacemaker")
        assert walk.on_others(SERVICES) == [f"{ON}\n{OFF}"] * 2
        assert walk.sh("node2", "crm_resource --locate --quiet -r app") == "node3"
        assert (walk.started(), lab.fenced, walk.unmet()) == (running, [], [])
