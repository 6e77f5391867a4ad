"""Pacemaker's commands, called as installed agents call them, on a cluster of three nodes."""

from __future__ import annotations

import os
import re
import shutil
import signal
import subprocess
from collections.abc import Iterator
from pathlib import Path
from urllib.request import urlopen

import pytest

from tests.labs.loopback import LoopbackCluster, Ran
from tests.labs.waiting import wait_until
from tests.needs import SYSTEM_PATH
from tests.shell.compat.pacemaker.forms import FORMS, OF_OTHER_PACKAGES, Call


pytestmark = pytest.mark.slow

LIMIT_S = 300.0


@pytest.fixture(scope="module")
def cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[LoopbackCluster]:
    """`db` is promoted on node1, and node1 has the attribute `seen`."""
    with LoopbackCluster(tmp_path_factory.mktemp("calls")) as made:
        made.start()
        lines = ["configure", "property stonith-enabled=false", "node node1 attributes seen=yes", "node node2"]
        lines += ["primitive vip ocf:hashell:Dummy", "primitive db ocf:hashell:Stateful", "location l db 100: node1"]
        lines += ["clone dbs db meta promotable=true", "commit", ""]
        made["node1"].shell("-f", "-", text="\n".join(lines)).ok()
        tool(made, "attrd_updater", "-n", "seen", "-U", "yes").ok()
        wait_until(
            lambda: "node1 Promoted" in tool(made, "crm_resource", "-W", "-r", "db").out,
            LIMIT_S,
            "db is promoted on node1",
            0.2,
        )
        yield made


def tool(cluster: LoopbackCluster, *words: str, node: str = "node1", **more: str) -> Ran:
    """Run a command as an agent of this node does."""
    shims = cluster[node].folder / "state" / "shims"
    done = subprocess.run(
        [shims / words[0], *words[1:]],
        env={"PATH": f"{shims}:/usr/sbin:/usr/bin:/sbin:/bin", **more},
        capture_output=True,
        text=True,
        timeout=LIMIT_S,
        check=False,
    )
    return Ran(done.returncode, done.stdout, done.stderr)


@pytest.mark.parametrize("call", [*FORMS.values(), *OF_OTHER_PACKAGES], ids=lambda call: call.words)
def test_a_call_of_an_agent(cluster: LoopbackCluster, call: Call, tmp_path: Path):
    ran = tool(cluster, *call.words.format(folder=tmp_path).split(" "), OCF_RESOURCE_INSTANCE=call.of)
    for pid in tmp_path.glob("pid*"):
        os.kill(int(pid.read_text()), signal.SIGTERM)
    assert ran.code == call.code, ran
    assert re.fullmatch(call.out, ran.out), ran


def test_a_page_in_the_background_has_the_interval_and_the_sections(cluster: LoopbackCluster, tmp_path: Path):
    page, pid = tmp_path / "page", tmp_path / "pid"
    tool(cluster, "crm_mon", "-d", "-i", "7", "-p", str(pid), "-h", str(page), "--exclude=nodes").ok()
    try:
        wait_until(page.exists, LIMIT_S, "the page is written", 0.1)
    finally:
        os.kill(int(pid.read_text()), signal.SIGTERM)
    assert 'content="7"' in page.read_text()
    assert "Node List" not in page.read_text()


@pytest.mark.parametrize("variable", ["CIB_server", "CIB_port", "CIB_user", "CIB_shadow", "CIB_file"])
def test_a_variable_for_another_cib_keeps_the_quick_way_off_the_cluster(cluster: LoopbackCluster, variable: str):
    for line in ("crm_attribute -n astray -v 1", "crm_resource -B -r vip -N node1", "crm_mon -1", "crm_standby -v on"):
        assert tool(cluster, *line.split(), **{variable: "nowhere"}).code, line
    assert tool(cluster, "crm_attribute", "-n", "astray", "-G").code == 105


INSTALLED = (
    Call("crm_node -l", r"(?:\d+ node\d member\n){3}"),
    Call("crm_mon -1 --include=none,nodes", r"Node List:\n  \* Online: \[ node1 node2 node3 \]\n"),
    Call("crm_resource -W -r vip", r"resource vip is running on: node\d\n"),
    Call("cibadmin -Q -o nodes", r"(?s)<nodes>.*</nodes>\n"),
    Call("crm_attribute -G -t crm_config -n stonith-enabled -q", r"false\n"),
    Call("crm_resource --move -r vip -N node3"),
    Call("cibadmin -Q --xpath //rsc_location[@id='cli-prefer-vip']", r"<rsc_location .*node=\"node3\".*/>\n"),
    Call("crm_resource --wait"),
    Call("crm_resource -U -r vip", r"Removing constraint: cli-prefer-vip\n"),
    Call("crm_resource -M -r vip -H nobody", code=105),
    Call("crm_standby -G -N node2", r"scope=status  name=standby value=off\n"),
    Call("crm_standby -v on -N node2"),
    Call("crm_standby -G -q -N node2", r"on\n"),
    Call("crm_standby -D -N node2"),
    Call("crm_standby -G -q -N node2", r"off\n"),
    Call("crm_failcount -G -r vip", r"scope=status  name=fail-count-vip value=0\n"),
    Call("crm_failcount -D -r vip"),
    Call("crm_verify -L"),
    Call("crm resource status db", r"(?s).*resource db is running on: node1 Promoted\n.*"),
    Call("crm configure show type:clone", r"clone dbs db \\\n\tmeta promotable=true\n"),
    Call("corosync-quorumtool -l -i", r"(?s).* 1 127\.[\d.]+ \(local\)\n.*"),
    Call("corosync-quorumtool -l -a", r"(?s).* 1 127\.[\d.]+ \(local\)\n.*"),
    Call("clustat -Q"),
    Call("clustat -s dbs", r"(?s).* service:dbs +node1 +started +\n"),
    Call("cman_tool status", r"(?s).*\nNodes: 3\n.*\nNode name: node1\n.*"),
    Call("cl_status hbstatus", r"Heartbeat is running on this machine\.\n"),
    Call("hb_standby", code=1),
)
"""What administrators and their scripts call, on the same cluster."""


@pytest.fixture(scope="module")
def installed(cluster: LoopbackCluster) -> Path:
    folder = cluster.folder / "installed"
    cluster["node1"].shell("tools", "install", str(folder)).ok()
    return folder


@pytest.mark.parametrize("call", INSTALLED, ids=lambda call: call.words)
def test_an_installed_program(cluster: LoopbackCluster, installed: Path, call: Call):
    name, *words = call.words.split()
    environment = {"PATH": f"{installed}:/usr/bin:/bin", "HASHELL_SOCKET": str(cluster["node1"].socket)}
    done = subprocess.run(
        [installed / name, *words], env=environment, capture_output=True, text=True, timeout=LIMIT_S, check=False
    )
    assert done.returncode == call.code, done
    assert re.fullmatch(call.out, done.stdout), done


PLUGINS = {
    "crm_mon -1rf | awk '/Current DC:/ && /partition with quorum/ { print $4 }'": r"node\d\n",
    "crm_mon -1 | sed -n 's/^ *[*] Online: \\[ \\(.*\\) \\]$/\\1/p'": r"node1 node2 node3\n",
    "crm_mon -1rf | grep -ciE 'offline|failed resource actions|unclean'": r"0\n",
    'crm_mon -X | grep -o \'<node name="node2"[^>]* online="[a-z]*"\'': r".* online=\"true\"\n",
    "crm_resource -L | awk '$2 == \"vip\" { print $4 }'": r"Started\n",
    "crm resource status vip | awk '{ print $NF }'": r"node\d\n",
    "crm configure show | awk '$1 == \"primitive\" { print $2 }'": r"db\nvip\n",
    "clustat | awk '$1 ~ /^service:/ && $3 != \"started\"'": "",
    'clustat -x | sed -n \'s/.*<group name="service:vip".* state_str="\\([a-z]*\\)".*/\\1/p\'': r"started\n",
    "cman_tool nodes | awk 'NR > 1 && $2 != \"M\"'": "",
    "cl_status listnodes -n | xargs -n 1 cl_status nodestatus": r"(?:active\n){3}",
}
"""How monitoring plug-ins read the programs."""


@pytest.mark.parametrize("script", PLUGINS)
def test_what_plugins_read(cluster: LoopbackCluster, installed: Path, script: str):
    environment = {"PATH": f"{installed}:/usr/bin:/bin", "HASHELL_SOCKET": str(cluster["node1"].socket)}
    done = subprocess.run(
        ["sh", "-c", script], env=environment, capture_output=True, text=True, timeout=LIMIT_S, check=False
    )
    assert re.fullmatch(PLUGINS[script], done.stdout), done


@pytest.mark.needs("ha_cluster_exporter")
def test_the_exporter_for_pacemaker_clusters_reads_the_programs(cluster: LoopbackCluster, installed: Path):
    address = f"{cluster.addresses['node1']}:9664"
    paths = {"crm-mon": "crm_mon", "cibadmin": "cibadmin", "corosync-quorumtool": "corosync-quorumtool"}
    options = [f"--{option}-path={installed / name}" for option, name in paths.items()]
    options += [f"--corosync-cfgtoolpath-path={installed / 'corosync-cfgtool'}", f"--web.listen-address={address}"]
    environment = {"PATH": "/usr/bin:/bin", "HASHELL_SOCKET": str(cluster["node1"].socket)}
    program = shutil.which("ha_cluster_exporter", path=SYSTEM_PATH) or ""
    with subprocess.Popen([program, *options], env=environment, stderr=subprocess.DEVNULL) as exporter:
        try:
            wait_until(lambda: 'scrape_success{collector="pacemaker"} 1' in page(address), LIMIT_S, "it scrapes", 0.5)
            text = page(address)
        finally:
            exporter.terminate()
    assert 'ha_cluster_pacemaker_nodes{node="node3",status="online",type="member"} 1' in text
    assert 'ha_cluster_corosync_quorum_votes{type="total_votes"} 3' in text
    assert "ha_cluster_corosync_quorate 1" in text
    assert 'resource="db",role="promoted",status="active"} 1' in text


def page(address: str) -> str:
    """The metrics; empty while nobody listens."""
    try:
        with urlopen(f"http://{address}/metrics", timeout=LIMIT_S) as answer:
            found: bytes = answer.read()
    except OSError:
        return ""
    return found.decode()
