"""A running cluster with sbd moves from Pacemaker to hashelld and back, and no node is reset."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.labs.stacks.servers import PacemakerLab
from tests.stacks.sbd.lab import (
    APP,
    FILE,
    NEEDS,
    OWN_LINES,
    PAIR,
    answer,
    await_app,
    loop_devices,
    problems,
    setup_with,
    sh,
    started,
)


pytestmark = [pytest.mark.slow, pytest.mark.needs(*PacemakerLab.needs, *NEEDS, "stonith")]
TEXT = f"""\
SBD_DEVICE="/dev/disk0"
SBD_PACEMAKER=yes
SBD_SYNC_RESOURCE_STARTUP=yes
SBD_WATCHDOG_DEV=/dev/null
{OWN_LINES}"""
WATCHERS = "ps -C sbd -o args="
TIES = "systemctl show --value -p PartOf -p RequiredBy sbd"


class WithSbd(PacemakerLab):
    """sbd is enabled before corosync starts for the first time."""

    def start(self, *names: str) -> None:
        sh(self, "node1", "sbd -d /dev/disk0 -1 10 -2 1 -4 20 create")
        for name in names:
            sh(self, "node1", f"sbd -d /dev/disk0 allocate {name}")
            sh(self, name, "systemctl enable sbd")
        super().start(*names)


def test_to_hashelld_and_back(tmp_path: Path):
    with loop_devices(tmp_path, 1) as devices, WithSbd(tmp_path, setup_with(devices, TEXT)) as lab:
        lab.configure(f"{APP}primitive pill stonith:external/sbd\n")
        lab.shell("node1", "--yes", "--force", "--wait", "configure", "delete", "power").ok()
        await_app(lab, "node2")
        before = started(lab, "node2")
        assert "watcher: Pacemaker" in sh(lab, "node2", WATCHERS)

        ran = lab.shell("node1", "--yes", "cluster", "import", "pacemaker").ok()
        print(ran.out, ran.err)
        assert "a node that loses its only disk resets itself" in ran.err
        assert answer(lab, "node2", "version")["data"]["cluster"] == "hashelld"
        assert "watcher: Pacemaker" not in sh(lab, "node2", WATCHERS)
        assert sh(lab, "node2", TIES) == "hashelld.service"
        assert problems(lab) == []
        status = answer(lab, "node1", "status")
        assert (status["status"]["pills"], status["status"]["quorum"].get("unsafe", [])) == (
            dict.fromkeys(PAIR, ""),
            [],
        )
        assert [bool(one["nodes"]) for one in status["instances"]] == [True, True]
        for node in answer(lab, "node1", "cluster", "sbd")["data"]["nodes"].values():
            assert (node["is_running"], "hashelld.service" in node["starts_before"]) == (True, True)

        lab.shell("node1", "--yes", "cluster", "export", "pacemaker").ok()
        for name in PAIR:
            assert "watcher: Pacemaker" in sh(lab, name, WATCHERS)
            assert lab[name].path(FILE).read_text() == TEXT
            assert sorted(sh(lab, name, TIES).split()) == ["corosync.service", "corosync.service", "pacemaker.service"]
        assert problems(lab) == []
        assert (started(lab, "node2"), [lab[name].boots for name in PAIR]) == (before, [1, 1])
