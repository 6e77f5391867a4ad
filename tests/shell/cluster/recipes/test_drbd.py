"""The preconditions on DRBD, with the manual's file and the real drbdadm."""

from __future__ import annotations

import re
import subprocess
from collections.abc import Iterator
from pathlib import Path
from textwrap import indent

import pytest

from hashell.cluster.recipes.catalog import BUILT_IN
from hashell.cluster.recipes.drbd import SHIMS
from hashell.cluster.recipes.recipe import read_recipe
from hashelld.model.history import Role
from hashelld.policy.plan import plan
from tests.build import cluster
from tests.labs.loopback import run_program
from tests.shell.cluster.recipes.nodes import EACH, Nodes
from tests.shell.memory import NODES, WEB
from tests.tidy.sources import ROOT


pytestmark = [
    pytest.mark.needs("root", "linbit:drbd"),
    pytest.mark.skipif(Path("/proc/drbd").exists(), reason="the tests choose the version of the module"),
]

TWO = ("node1", "node2")
MANUAL = (ROOT / "man/hashell-drbd.7.md").read_text(encoding="utf-8")
FILE = re.findall(r"r0.res <<'END'\n(.*?)END\n", MANUAL, flags=re.DOTALL)[0]
LINE = re.findall(r"^hashell --wait (script run drbd .*)", MANUAL, flags=re.MULTILINE)[0]
FOR_9 = (
    re.sub(r"(  }\n  disk {\n)(    fencing .*\n)", r"\2\1", FILE)
    .replace("after-resync-target", "unfence-peer")
    .replace("peer.sh", "peer.9.sh")
)
FENCING = "needs drbd-fencing r0 hashelld"
ALL = ("needs drbd-module", "needs drbd-resource r0", "needs drbd-synchronous r0", FENCING)


def configure(nodes: Nodes, text: str = FILE, *, module: str = "8.4.11", on: tuple[str, ...] = TWO) -> None:
    """Give the nodes this drbd.conf and this module. Their fstab is a file in their folder."""
    nodes.write({"shims/cibadmin": "exec python3 hashelld/agents/shims/ask"})
    nodes.write(
        {"drbd.conf": "global { usage-count no; }\n" + text.replace(SHIMS, f"{nodes.folder}/node1/shims")}, on=on
    )
    nodes.profile = f"export NODE={EACH} DRBD_DRIVER_VERSION_OVERRIDE={module}\n"
    nodes.install("uname", 'basename "$NODE"')
    nodes.install("modinfo", f"echo {module}")
    nodes.install("findmnt", 'exec /usr/bin/findmnt --tab-file "$NODE/fstab" "$@"')
    named = """hostname "${NODE##*/}"; exec /usr/sbin/drbdadm -c "$NODE/drbd.conf" "$@" """
    nodes.install("drbdadm", f"exec unshare --uts sh -c '{named}' drbdadm \"$@\"")


@pytest.mark.parametrize(("text", "module"), [(FILE, "8.4.11"), (FOR_9, "9.2.1")], ids=["8.4", "9"])
def test_the_file_of_the_manual_is_accepted(nodes: Nodes, text: str, module: str) -> None:
    configure(nodes, text, module=module)
    assert nodes.findings(*ALL, "needs drbd-device r0 /dev/drbd0 /srv/data", nodes=TWO) == []


@pytest.mark.parametrize(
    ("old", "new", "expected"),
    [
        ("protocol C;", "protocol A;", "r0 uses protocol A, so a failover loses"),
        ("protocol C;", "allow-two-primaries;", "r0 has allow-two-primaries"),
        ("resource-and-stonith", "resource-only", "r0 lacks 'fencing resource-and-stonith;' in its section disk"),
        ("crm-fence-peer.sh", "crm-fence-peer.9.sh", "fence-peer of r0 does not call crm-fence-peer.sh; DRBD 8 needs"),
        ("after-resync-target", "unfence-peer", "after-resync-target of r0 is not set"),
        (f'fence-peer "PATH={SHIMS}:$PATH ', 'fence-peer "', "does not have hashelld's cibadmin first in its PATH"),
        (f"{SHIMS}:$PATH", f"$PATH:{SHIMS}", "does not have hashelld's cibadmin first in its PATH"),
        (f"{SHIMS}:$PATH", SHIMS, "does not have the system's programs in its PATH"),
        ("/usr/lib/drbd/", "/opt/none/", "calls /opt/none/crm-fence-peer.sh, which does not exist"),
        ("resource r0", "resource r1", "'r0' not defined"),
        ("meta-disk", "metadisk", "Parse error"),
    ],
)
def test_what_loses_data_or_prevents_a_failover_is_found(nodes: Nodes, old: str, new: str, expected: str) -> None:
    configure(nodes, FILE.replace(old, new))
    found = nodes.findings(*ALL, nodes=TWO)
    assert found
    assert all(expected in one for one in found), found


def test_the_section_common_counts(nodes: Nodes) -> None:
    configure(nodes, "common { net { protocol B; } }\n" + FILE.replace("protocol C;", ""))
    assert "protocol B" in nodes.findings(*ALL, nodes=TWO)[0]


def test_the_handlers_must_fit_the_module(nodes: Nodes) -> None:
    configure(nodes, FOR_9.replace(".9.sh", ".sh"), module="9.2.1")
    assert "does not call crm-fence-peer.9.sh; DRBD 9 needs" in nodes.findings(FENCING, nodes=TWO)[0]
    configure(nodes, module="")
    assert nodes.findings("needs drbd-module", nodes=TWO) == [
        "on node1 and node2: the kernel has no DRBD, and no module for it"
    ]


def test_on_pacemaker_the_handlers_must_not_reach_hashelld(nodes: Nodes) -> None:
    configure(nodes)
    assert "but the cluster runs Pacemaker" in nodes.findings("needs drbd-fencing r0 Pacemaker", nodes=TWO)[0]
    configure(nodes, FILE.replace(f"PATH={SHIMS}:$PATH ", ""))
    assert nodes.findings("needs drbd-fencing r0 Pacemaker", nodes=TWO) == []


def test_the_resource_is_the_same_on_exactly_the_two_nodes(nodes: Nodes) -> None:
    needs = "needs drbd-resource r0"
    configure(nodes)
    assert nodes.findings(needs, nodes=NODES) == ["the cluster has 3 nodes, but this recipe is for exactly two"]
    managed = WEB + "primitive old ocf:linbit:drbd params drbd_resource=r0\n"
    assert nodes.findings(needs, cib=managed, nodes=TWO) == ["old manages the DRBD resource r0 already"]
    configure(nodes, FILE.replace("7789", "7790"), on=("node2",))
    assert nodes.findings(needs, nodes=TWO) == ["r0 is configured differently on node1 and node2"]
    nodes.install("uname", "echo node1")
    assert "on node2: uname -n says node1" in nodes.findings(needs, nodes=TWO)[0]


@pytest.mark.parametrize(
    ("device", "fstab", "expected"),
    [
        ("/dev/drbd/by-res/r0/0", "/dev/drbd0 /srv/data ext4 noauto", ""),
        ("/dev/vdb", "", "/dev/vdb is not a device of r0, which has /dev/drbd0"),
        ("/dev/drbd0", "/dev/drbd/by-res/r0/0 /mnt ext4 defaults", "/etc/fstab mounts /dev/drbd/by-res/r0/0"),
        ("/dev/drbd0", "/dev/vdb /mnt ext4 defaults", "/etc/fstab mounts /dev/vdb"),
        ("/dev/drbd0", "UUID=1234 /srv/data ext4 defaults", "/etc/fstab mounts /srv/data"),
    ],
)
def test_only_the_cluster_mounts_the_device(nodes: Nodes, device: str, fstab: str, expected: str) -> None:
    configure(nodes)
    nodes.write({"fstab": f"{fstab}\n"})
    found = nodes.findings(f"needs drbd-device r0 {device} /srv/data", nodes=("node1",))
    assert found == ([f"on node1: {expected}"] if expected else [])


@pytest.fixture
def disk(tmp_path: Path) -> Iterator[str]:
    with (tmp_path / "disk").open("wb") as image:
        image.truncate(8 << 20)
    device = subprocess.check_output(["/usr/sbin/losetup", "--find", "--show", image.name], text=True).strip()
    yield device
    subprocess.run(["/usr/sbin/losetup", "--detach", device], check=True)


@pytest.mark.needs("losetup")
def test_the_disk_needs_metadata_and_one_good_copy(nodes: Nodes, disk: str) -> None:
    minor = str(1000 + int(disk.removeprefix("/dev/loop")))  # drbdmeta locks a file with this number.

    def after(*command: str) -> list[str]:
        meta = ["/usr/sbin/drbdmeta", "--force", minor, "v08", disk, "internal", *command]
        subprocess.run(meta, check=True, capture_output=True)
        return nodes.findings("needs drbd-data r0", nodes=("node1",))

    configure(nodes, FILE.replace("/dev/vdb", disk).replace("drbd0", f"drbd{minor}"))
    assert nodes.findings("needs drbd-data r0", nodes=("node1",)) == ["on node1: the disk of r0 has no DRBD metadata"]
    assert after("create-md") == ["no copy of r0 is up to date: it is Inconsistent on node1"]
    assert after("set-gi", "10:0:0:0:1:1") == []
    assert after("outdate") == ["no copy of r0 is up to date: it is Outdated on node1"]


@pytest.mark.needs("heartbeat:Filesystem", "fence_dummy", "haproxy")
def test_the_real_agents_accept_the_line_of_the_manual(tmp_path: Path) -> None:
    (tmp_path / "cib.crm").write_text(
        "node node1\nnode node2\nprimitive power stonith:fence_dummy params pcmk_host_list='node1 node2'\n"
    )
    ran = run_program("hashell", "--cib", str(tmp_path / "cib.crm"), *LINE.replace("=app", "=haproxy").split()).ok()
    assert set(re.findall(r"^warning: \[(.*?)\]", ran.err, flags=re.MULTILINE)) == {"not-checked"}, ran.err


@pytest.mark.parametrize(("score", "expected"), [("attribute n2 master-data-drbd=1000", {"n2"}), ("", set())])
def test_the_group_runs_only_on_a_promoted_copy(score: str, expected: set[str]) -> None:
    recipe = read_recipe("drbd", (Path(BUILT_IN) / "drbd.crm").read_text())
    values = recipe.values(dict(word.partition("=")[::2] for word in LINE.split()[3:]), ("n1", "n2"))
    statements = indent(recipe.statements(values).replace("\\\n", " "), "  ")
    state = f"active data-drbd on n1\nactive data-drbd on n2\n{score}"
    placement = plan(cluster(f"cluster nodes=n1,n2\n{statements}{state}")).placement
    assert {placed.node for placed in placement if placed.role is Role.PROMOTED} == expected
    assert {placed.node for placed in placement if placed.resource == "data-unit" and placed.node} == expected
