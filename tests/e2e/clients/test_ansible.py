"""The modules of Ansible's community.general, as they come from PyPI, on real daemons with the installed `pcs`."""

from __future__ import annotations

import json
import sys
from pathlib import Path

import pytest

from tests.e2e.agents.scripts import Machine
from tests.labs.loopback import LoopbackCluster
from tests.needs import EXTRA_PROGRAMS


pytestmark = [pytest.mark.release, pytest.mark.slow, pytest.mark.needs("ansible-playbook", "fence_dummy")]

PLAYBOOK = Path(__file__).with_name("playbook.yml")
TIMERS = {"warntime": "10s", "deadtime": "20s", "initdead": "30s", "restart_grace": "30s"}
BEFORE = """node node2
property stonith-enabled=false
primitive single ocf:hashell:Dummy
primitive idle ocf:hashell:Dummy meta target-role=Stopped
primitive busy ocf:hashell:Dummy
primitive old ocf:hashell:Dummy
primitive spare stonith:fence_dummy params status_file={folder}/spare
"""


def play(machine: Machine, tag: str) -> dict[str, dict]:
    """The result of each task, by its name."""
    variables = json.dumps({"folder": str(machine.folder), "ansible_python_interpreter": sys.executable})
    ran = machine.sh(
        '"$PROGRAM" --inventory localhost, --connection local --tags "$TAG" --extra-vars "$VARIABLES" "$PLAYBOOK"',
        PROGRAM=str(EXTRA_PROGRAMS / "ansible-playbook"),
        TAG=tag,
        VARIABLES=variables,
        PLAYBOOK=str(PLAYBOOK),
        ANSIBLE_STDOUT_CALLBACK="ansible.posix.json",
        ANSIBLE_PIPELINING="true",
    ).ok()
    tasks = (task for one in json.loads(ran.out)["plays"] for task in one["tasks"])
    return {task["task"]["name"]: task["hosts"]["localhost"] for task in tasks}


def play_twice(machine: Machine, tag: str) -> dict[str, dict]:
    """The first run changes what it should, and the second nothing."""
    first = play(machine, tag)
    wanted = [name for name in first if name.startswith("change")]
    assert wanted
    assert [name for name in first if first[name]["changed"]] == wanted
    stored = machine.stored()
    second = play(machine, tag)
    assert {name: result for name, result in second.items() if result["changed"]} == {}
    assert machine.stored() == stored
    return second


def test_a_playbook_changes_the_cluster_once(tmp_path: Path):
    with LoopbackCluster(tmp_path, ("node1", "node2"), timers=TIMERS) as cluster:
        cluster.start()
        machine = Machine(cluster)
        machine.begin_with(BEFORE.format(folder=machine.folder))
        machine.sh("pcs status wait 120").ok()

        read = play_twice(machine, "resources")["read"]
        running = {
            name: len(cluster.places(name, "node2")) for name in ("power", "web", "db", "single", "idle", "busy")
        }
        assert running == {"power": 1, "web": 1, "db": 2, "single": 2, "idle": 1, "busy": 0}
        machine.sh("pcs status query resource db is-state promoted").ok()
        check_facts(read, cluster)

        play_twice(machine, "maintenance")
        assert "maintenance-mode=true" in machine.stored()
        play_twice(machine, "online")
        assert "maintenance-mode=false" in machine.stored()


def values(sets: list[dict]) -> dict[str, str]:
    return {pair["name"]: pair["value"] for one in sets for pair in one["nvpairs"]}


def check_facts(read: dict, cluster: LoopbackCluster) -> None:
    """What `pacemaker_info` has found."""
    resources = {one["id"]: one for found in read["resource_info"].values() for one in found}
    assert sorted(resources) == ["busy", "db", "db-clone", "idle", "several", "single", "site", "web"]
    assert resources["site"]["member_ids"] == ["web"]
    assert values(resources["web"]["meta_attributes"]) == {"resource-stickiness": "5", "priority": "2"}
    assert values(resources["several"]["meta_attributes"]) == {"interleave": "true", "clone-max": "2"}
    assert [one["id"] for one in read["stonith_info"]["primitives"]] == ["power"]
    assert read["constraint_info"]["location"] == []
    assert {"dc-version", "stonith-enabled"} <= values(read["property_info"]["nvsets"]).keys()
    assert (read["version"], read["cluster_info"]["cluster_name"]) == ("0.11.5", "test")
    addresses = {node["name"]: node["addrs"][0]["addr"] for node in read["cluster_info"]["nodes"]}
    assert addresses == cluster.addresses
