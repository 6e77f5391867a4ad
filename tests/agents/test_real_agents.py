"""Runs Debian's agents with the invocations that this package creates."""

from __future__ import annotations

import os
import subprocess
from pathlib import Path

import msgspec
import pytest

from hashell.client.agents import InstalledAgents, Places
from hashelld.agents.classes import interpret, invocation
from hashelld.agents.fence import can_do, describing, fencing, listing
from hashelld.agents.kinds import Invocation
from hashelld.agents.outlet import listed_in
from hashelld.model.agents.abilities import abilities_of
from hashelld.model.agents.metadata import parse_metadata
from hashelld.model.ids import NodeId
from tests.agents.build import NODE, Around, action, agent


PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"


def execute(called: Invocation) -> subprocess.CompletedProcess[str]:
    return subprocess.run(
        called.argv,
        env={"PATH": PATH, "LC_ALL": "C"} | called.environment,
        input=called.stdin,
        capture_output=True,
        text=True,
        timeout=called.timeout_ms / 1000,
        check=False,
    )


@pytest.mark.needs("heartbeat:Dummy")
def test_dummy_starts_and_stops(tmp_path: Path):
    around = Around(state_dir=str(tmp_path))
    seen = []
    for operation in ("monitor", "start", "monitor", "stop", "monitor"):
        wanted = action("ocf:heartbeat:Dummy", operation, state=str(tmp_path / "state"))
        ended = execute(invocation(wanted, NODE, around))
        seen.append(interpret(wanted, ended.returncode, ended.stdout, ended.stderr)[0])
    assert seen == [7, 0, 0, 0, 7]


@pytest.mark.needs("heartbeat:IPaddr2")
def test_the_metadata_of_ipaddr2_is_read():
    metadata = InstalledAgents(Places()).metadata("IPaddr2")
    assert metadata is not None
    ip = metadata.parameter("ip")
    assert ip is not None
    assert ip.required
    assert ip.unique
    assert {"start", "stop", "monitor"} <= {a.name for a in metadata.actions}


@pytest.mark.needs("heartbeat:IPaddr2")
def test_the_reason_of_a_failure_of_ipaddr2_is_found():
    wanted = action("ocf:heartbeat:IPaddr2", "validate-all", ip="nonsense")
    ended = execute(invocation(wanted, NODE, Around(state_dir=os.devnull)))
    rc, reason = interpret(wanted, ended.returncode, ended.stdout, ended.stderr)
    assert rc != 0
    assert reason


@pytest.mark.needs("fence_dummy")
def test_fence_dummy_switches_off_and_on(tmp_path: Path):
    power = tmp_path / "power"
    power.write_text("on")
    parameters = {"status_file": str(power), "action": "status", "pcmk_host_list": "node3"}
    for operation, state in (("off", "off"), ("on", "on"), ("reboot", "on")):
        called = fencing(
            agent("stonith:fence_dummy"), parameters, operation, NodeId("node3"), "node3", NODE, Around(), 20_000
        )
        assert execute(called).returncode == 0
        assert power.read_text().strip() == state
    watch = action("stonith:fence_dummy", "monitor", status_file=str(power))
    assert execute(invocation(watch, NODE, Around())).returncode == 0


@pytest.mark.needs("fence_dummy")
def test_the_reason_of_a_failure_of_fence_dummy_is_found():
    called = fencing(
        agent("stonith:fence_dummy"),
        {"type": "fail", "power_timeout": "1"},
        "off",
        NodeId("node3"),
        "node3",
        NODE,
        Around(),
        20_000,
    )
    ended = execute(called)
    rc, reason = interpret(action("stonith:fence_dummy"), ended.returncode, ended.stdout, ended.stderr)
    assert rc == 1
    assert "power" in reason.lower()


@pytest.mark.parametrize(
    ("name", "actions"),
    [
        ("fence_ipmilan", ["on", "off", "reboot", "status"]),
        ("fence_ifmib", ["on", "off", "status", "list"]),
        ("fence_kdump", ["off"]),
        ("fence_rcd_serial", ["reboot"]),
    ],
)
@pytest.mark.needs("fence_ipmilan")
def test_what_a_fencing_agent_can_do_is_in_its_metadata(name: str, actions: list[str]):
    shown = execute(describing(agent(f"stonith:{name}"), NODE, Around(), 20_000)).stdout
    abilities = abilities_of(parse_metadata(shown))
    assert [verb for verb in ("on", "off", "reboot", "status", "list") if can_do(abilities, {}, verb)] == actions


@pytest.mark.parametrize("name", ["external/ssh", "meatware"])
@pytest.mark.needs("/usr/lib/stonith/plugins/external/ssh", "stonith")
def test_plugins_of_cluster_glue_tell_their_parameters_and_nodes(name: str):
    plugin = agent(f"stonith:{name}")
    metadata = InstalledAgents(Places()).metadata(str(plugin))
    assert metadata is not None
    assert metadata.parameter("hostlist") is not None
    ended = execute(listing(plugin, {"hostlist": "node1 node2"}, NODE, Around(), 20_000))
    assert listed_in(ended.stdout) == {"node1", "node2"}


@pytest.mark.needs("root", "nginx")
def test_an_init_script_that_finds_a_dead_process_is_stopped(tmp_path: Path):
    """Debian's scripts return 1 if the process of a pid file is gone, and 3 without a pid file."""
    wanted = action("lsb:nginx", "monitor", expected_rc=7)
    called = invocation(wanted, NODE, Around())
    call = InstalledAgents(Places()).call(wanted.agent or agent(""), "monitor", "web", {})
    assert call is not None
    assert call.command == called.argv
    alone = ("unshare", "--mount", "sh", "-c", f'mount --bind "{tmp_path}" /run && exec "$@"', "sh", *called.argv)
    seen = []
    for _ in range(2):
        ended = execute(msgspec.structs.replace(called, argv=alone))
        seen.append((ended.returncode, interpret(wanted, ended.returncode, ended.stdout, ended.stderr)[0]))
        (tmp_path / "nginx.pid").write_text("4194303\n")
    assert seen == [(3, 7), (1, 7)]


LIMITS = """import sys
sys.path.append("/usr/share/fence")
from fencing import check_input, process_input
names = ["no_password"]
options = check_input(names, process_input(names))
print(*(options[f"--{name}-timeout"] for name in ("login", "shell", "power")))
"""


@pytest.mark.needs("fence_dummy")
@pytest.mark.parametrize(
    ("name", "parameters", "limits"),
    [
        ("fence_pve", {}, "0 0 0"),
        ("fence_pve", {"power_timeout": "40"}, "0 0 40"),
        ("fence_pve", {"login-timeout": "9", "shell_timeout": "8"}, "9 8 0"),
        ("fence_pve", {"disable_timeout": "false"}, "5 3 20"),
        ("fence_pve", {"disable_timeout": "false", "power_timeout": "40"}, "5 3 40"),
        ("fence_pve", {"disable_timeout": "true", "power_timeout": "40"}, "0 0 0"),
        ("fence_sbd", {}, "0 0 0"),
        ("fence_sbd", {"power_timeout": "5"}, "0 0 0"),
    ],
)
def test_the_library_of_fence_agents_keeps_only_configured_timeouts(name, parameters, limits):
    called = listing(agent(f"stonith:{name}"), parameters | {"pcmk_list_action": "monitor"}, NODE, Around(), 60_000)
    assert execute(msgspec.structs.replace(called, argv=("/usr/bin/python3", "-c", LIMITS))).stdout.strip() == limits
