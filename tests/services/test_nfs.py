"""The recipe `nfs` with the real agents, as far as that needs no NFS server: a kernel need not have one."""

from __future__ import annotations

import json
import re
from pathlib import Path

import pytest

from hashell.client.programs import LocalPrograms
from hashell.language.lower import read_cib
from hashelld.model.resource import pairs_of
from tests.labs.loopback import run_program


pytestmark = pytest.mark.needs("root", "heartbeat:nfsserver", "heartbeat:exportfs", "exportfs")
CLUSTER = "node a\nnode b\nprimitive power stonith:fence_dummy params pcmk_host_list='a b'\n"


def test_the_agents_accept_the_recipe_and_the_address_comes_last(tmp_path: Path) -> None:
    cib = tmp_path / "cib.crm"
    cib.write_text(CLUSTER)
    (tmp_path / "export").mkdir()
    values = ("device=/dev/disk/by-id/ours", f"directory={tmp_path}", "ip=10.0.0.9", "clients=10.0.0.0/24")
    said = json.loads(run_program("hashell", "--cib", str(cib), "--json", "script", "run", "nfs", *values).ok().out)
    assert [one for one in said["warnings"] if not one.startswith("[not-checked]")] == []

    configured, programs = read_cib(cib.read_text())[0], LocalPrograms()
    for item in map(configured.find, ("nfs-server", "nfs-export")):
        call = programs.agent_call(
            item.agent, "validate-all", item.id, {p.name: p.value for p in pairs_of(item.params)}
        )
        ended = programs.run_agent(call)
        assert ended.code == 0, ended

    plan = run_program("hashell", "--cib", str(cib), "simulate").ok().out
    assert re.findall(r"(\d) +start +nfs-(\w+) +[ab] ", plan) == [
        ("2", "fs"),
        ("3", "server"),
        ("4", "export"),
        ("5", "ip"),
    ]
