"""Each word of the vocabulary, with real files and the real script."""

from __future__ import annotations

import os
import tempfile
from pathlib import Path

import pytest

from hashell.cluster.recipes.catalog import BUILT_IN
from hashell.cluster.recipes.recipe import read_recipe
from hashell.errors import Refused
from tests.shell.cluster.recipes.nodes import EACH, Nodes
from tests.shell.memory import WEB


ONE = ("node1",)
FENCED = WEB.replace("stonith-enabled=false", "stonith-enabled=true") + "primitive power stonith:fence_ipmilan "
NETWORK = "echo '2: eth0    inet 10.0.0.1/24 brd 10.0.0.255 scope global eth0'"
UNIT = "[Service]\nExecStart=/bin/true\n[Install]\nWantedBy=multi-user.target\n"
REJECT = "host replication all 10.0.0.9/32 reject\n"
ALLOW = "host replication all 10.0.0.0/24 scram-sha-256\n"


@pytest.mark.parametrize(
    ("cib", "expected"),
    [
        (WEB, ["fencing is disabled, so two nodes could write the data at the same time"]),
        (FENCED + "params pcmk_host_list=node1", ["nothing can fence node2 and node3: it is in no host list"]),
        (FENCED + "params pcmk_host_list='node1 node2 node3'", []),
    ],
)
def test_every_node_must_be_fenced(nodes: Nodes, cib: str, expected: list[str]) -> None:
    assert nodes.findings("needs fencing", cib=cib) == expected
    assert nodes.logins == []


@pytest.mark.needs("root", "group:haclient")
@pytest.mark.parametrize(
    ("tool", "expected"),
    [
        ('[ "$(id -un)" = hacluster ]', []),
        (
            "echo python3: Permission denied >&2; exit 126",
            ["on node1: hacluster cannot run crm_ticket: python3: Permission denied"],
        ),
    ],
)
def test_the_user_of_booth_must_be_able_to_call_crm_ticket(nodes: Nodes, tool: str, expected: list[str]) -> None:
    with tempfile.TemporaryDirectory() as name:
        program = Path(name) / "crm_ticket"
        program.write_text(f"#!/bin/sh\n{tool}\n")
        for path in (program, program.parent):
            path.chmod(0o755)
        nodes.profile = f"PATH={name}:$PATH\n"
        assert nodes.findings("needs booth-user", nodes=ONE) == expected


@pytest.mark.needs("systemctl")
@pytest.mark.parametrize(
    ("unit", "is_there"),
    [("systemd-journald.socket", True), ("getty@a.b:c", True), ("getty@", False), ("getty@a.timer", False)],
)
def test_units_of_any_type_and_instances_are_agents(nodes: Nodes, unit: str, is_there: bool) -> None:
    assert (nodes.findings(f"needs agent systemd:{unit}", nodes=ONE) == []) is is_there


def test_nodes_are_counted(nodes: Nodes) -> None:
    assert nodes.findings("needs nodes 3", "needs nodes 4") == ["the cluster has 3 nodes, not 4 or more"]


@pytest.mark.parametrize(
    ("words", "expected"),
    [
        ("10.0.0.9 24", ""),
        ("10.0.0.9 32", ""),
        ("10.0.0.9", ""),
        ("10.0.0.9 ''", ""),
        ("10.0.1.9", "on node1: no interface is in the network of 10.0.1.9"),
        ("10.0.0.8 24", "taken has the address 10.0.0.8 already"),
        ("10.0.0.1 24", "on node1: an interface has the address 10.0.0.1 already"),
        ("10.0.1.9 24", "on node1: no interface is in the network of 10.0.1.9"),
        ("10.0.0.9 16", "on node1: the network of 10.0.0.9 is 10.0.0.0/24, which is smaller than /16"),
        ("10.0.0.9/24 24", "'10.0.0.9/24' is not an IP address"),
        ("10.0.0.9 255.255.255.0", "'255.255.255.0' is not the length of a netmask, from 1 to 32"),
    ],
)
def test_the_address_must_be_free_and_in_a_network_of_the_node(nodes: Nodes, words: str, expected: str) -> None:
    nodes.install("ip", NETWORK)
    cib = WEB + "primitive taken ocf:heartbeat:IPaddr2 params ip=10.0.0.8"
    assert "".join(nodes.findings(f"needs address {words}", cib=cib, nodes=ONE)) == expected


@pytest.mark.parametrize(
    ("line", "expected"),
    [
        (f"file {EACH}/a/file", ""),
        (f"file {EACH}/a", "a is not a file"),
        (f"file {EACH}/a/file/below", "a/file/below does not exist"),
        (f"file {EACH}/pipe", "pipe is not a file"),
        ("file a/file", "'a/file' is not an absolute path"),
        (f"folder {EACH}/a", ""),
        (f"folder {EACH}/b", "b does not exist"),
        (f"no-file {EACH}/b", ""),
        (f"no-file {EACH}/a/file", "a/file exists"),
        ("program sh /bin/sh", ""),
        (f"program sh no-such {EACH}/a/file", "no-such and a/file are not installed"),
        ("agent ocf:hashell:Dummy", ""),
        ("agent ocf:nobody:nothing", "the agent ocf:nobody:nothing is not installed"),
        ("agent lsb:no-such", "the agent lsb:no-such is not installed"),
        ("agent systemd:no-such", "the agent systemd:no-such is not installed"),
        ("driver proc", ""),
        (f"disk {EACH}/pipe ext4", "pipe is not a block device"),
        (f"setting redis {EACH}/pipe port set", "pipe is not a file"),
    ],
)
def test_files_programs_and_agents_are_looked_for(nodes: Nodes, line: str, expected: str) -> None:
    nodes.write({"a/file": ""})
    os.mkfifo(nodes.folder / "node1" / "pipe")
    assert "".join(nodes.findings(f"needs {line}", nodes=ONE)).removeprefix("on node1: ") == expected


def test_a_disk_of_another_resource_is_refused(nodes: Nodes) -> None:
    cib = WEB + "primitive fs ocf:heartbeat:Filesystem params device=/dev/sdb"
    assert nodes.findings("needs disk /dev/sdb ext4", cib=cib) == ["fs uses /dev/sdb already"]


def test_a_finding_names_its_nodes_once(nodes: Nodes) -> None:
    nodes.write({"conf": "port 1\n"}, on=("node2",))
    header = (f"needs file {EACH}/conf", f"needs setting redis {EACH}/conf port set")
    assert nodes.findings(*header) == ["on node1 and node3: conf does not exist"]


@pytest.mark.parametrize(
    ("standbys", "unreachable", "expected"),
    [
        (("node2", "node3"), (), []),
        (("node3",), (), ["signal is missing on node1 and node2, but only one node may be without it"]),
        (("node1", "node2", "node3"), (), ["signal exists on every node, but one must be without it"]),
        (("node1", "node2"), ("node3",), ["nothing was checked on node3: Permission denied (publickey)."]),
    ],
)
def test_one_node_is_without_the_file(
    nodes: Nodes, standbys: tuple[str, ...], unreachable: tuple[str, ...], expected: list[str]
) -> None:
    nodes.write({"signal": ""}, on=standbys)
    nodes.unreachable.update(unreachable)
    assert nodes.findings(f"needs file-on-all-but-one {EACH}/signal") == expected


def test_standbys_must_be_copies_of_the_primary(nodes: Nodes) -> None:
    nodes.write({"data/global/pg_control": b"\x01\0\n\xff\0\0\0\0 in production"})
    nodes.write({"data/global/pg_control": b"\x01\0\n\xff\0\0\0\0 in recovery"}, on=("node2",))
    assert nodes.findings(f"needs postgresql-copies {EACH}/data") == []
    nodes.write({"data/global/pg_control": b"\x02\0\n\xff\0\0\0\0"}, on=("node3",))
    expected = ["data is not a copy of the same database on node1 and node3"]
    assert nodes.findings(f"needs postgresql-copies {EACH}/data") == expected


@pytest.mark.parametrize(
    ("rules", "expected"),
    [
        (f"{REJECT}host replication all 10.0.0.1/32 reject\n{ALLOW}", ""),
        (f"{REJECT}host replication all node1.example.org reject # itself\n{ALLOW}", ""),
        (f"host replication all 10.0.0.0 \\\n 255.255.255.240 reject\r\n{ALLOW}", ""),
        ("host all all all trust\nhostssl db, replication all 10.0.0.2/32 md5\n", ""),
        (f"{REJECT}{ALLOW}", "pg_hba.conf:2 lets the node replicate from itself, as 10.0.0.1"),
        (f"{ALLOW}{REJECT}", "pg_hba.conf:1 lets the node replicate from itself, as 10.0.0.9"),
        ("host replication all samenet trust\n", "pg_hba.conf:1 lets the node replicate from itself, as 10.0.0.9"),
        (f"host replication all 127.0.0.1/32 trust\n#{ALLOW}", "pg_hba.conf lets no other node replicate"),
        ("include more.conf\n", "pg_hba.conf:1 refers to another file"),
    ],
)
def test_a_node_may_not_replicate_from_itself(nodes: Nodes, rules: str, expected: str) -> None:
    nodes.install("ip", NETWORK)
    nodes.write({"postgresql.conf": "", "pg_hba.conf": rules})
    file = f"{EACH}/postgresql.conf"
    header = (f"needs postgresql-replication {file}", f"needs postgresql-not-from-itself {file} 10.0.0.9")
    assert "".join(nodes.findings(*header, nodes=ONE)).removeprefix("on node1: ") == expected


def boot_with_systemd(nodes: Nodes, *, enabled: str) -> None:
    """The script sees a machine on which systemd has started, and one unit is enabled."""
    nodes.write({f"units/{unit}.service": UNIT for unit in ("postgresql", "ours")})
    wanted = nodes.folder / "node1/units/multi-user.target.wants"
    wanted.mkdir()
    (wanted / f"{enabled}.service").symlink_to(f"/etc/systemd/system/{enabled}.service")
    nodes.shell = ("unshare", "--mount", "--propagation=private", "sh")
    nodes.profile = (
        f"mount -t tmpfs run /run && mkdir -p /run/systemd/system && mount --bind {EACH}/units /etc/systemd/system "
        "|| exit\n"
    )


@pytest.mark.needs("root", "systemctl")
@pytest.mark.parametrize(
    ("enabled", "start", "expected"),
    [
        ("ours", "auto", "systemd starts ours.service at boot"),
        ("postgresql", "# manual\nauto\n", "postgresql.service starts the server of main at boot"),
        ("postgresql", "# auto\n manual\n", ""),
    ],
)
def test_systemd_may_not_start_the_server(nodes: Nodes, enabled: str, start: str, expected: str) -> None:
    boot_with_systemd(nodes, enabled=enabled)
    nodes.write({"main/start.conf": start})
    found = nodes.findings("needs unit-off ours.service", f"needs postgresql-off {EACH}/main", nodes=ONE)
    assert "".join(found).removeprefix("on node1: ") == expected


@pytest.mark.needs("root")
def test_what_the_user_may_not_see_is_not_checked(nodes: Nodes) -> None:
    nodes.write({"lock": ""})
    nodes.folder.chmod(0o700)
    nodes.shell = ("setpriv", "--reuid=nobody", "--clear-groups", "sh")
    for point in nodes.survey(f"needs no-file {EACH}/lock", f"needs file {EACH}/lock", nodes=ONE).points:
        assert [(one.state, one.why.partition(" /")[0]) for one in point.results] == [
            ("unchecked", "nobody may not look into")
        ]


def test_what_a_login_prints_does_not_matter(nodes: Nodes) -> None:
    nodes.profile = "printf 'Welcome!\\nno line end'\n"
    assert nodes.findings("needs folder /") == []


@pytest.mark.parametrize("is_damaged", [False, True])
def test_a_node_that_does_not_answer_passes_nothing(nodes: Nodes, *, is_damaged: bool) -> None:
    if is_damaged:
        nodes.install("base64", "echo '?'")
    else:
        nodes.profile = "exit 0\n"
    (point,) = nodes.survey("needs no-file /no/such/file").points
    assert {result.state for result in point.results} == {"unchecked"}


@pytest.mark.parametrize(
    ("line", "message"),
    [
        ("needs fenncing", "did you mean 'fencing'"),
        ("needs run rm -rf /", "there is no precondition 'run'"),
        ("needs file", "must have the form 'file PATH'"),
        ("needs file '/a", "must have the form"),
        ("needs file {path}", "uses path without a line"),
        ("needs setting nginx /a b set", "must have the form"),
        ("needs setting redis /a b is", "must have the form"),
        ("needs setting redis /a b set or", "must have the form"),
        ("else nothing", "is neither"),
    ],
)
def test_a_wrong_precondition_is_refused(line: str, message: str) -> None:
    with pytest.raises(Refused, match=message):
        read_recipe("ours", f"#: Ours\n#: {line}\n")


@pytest.mark.parametrize(
    ("text", "hasty"),
    [
        ('ticket = "shop"\n    expire = 120\n', "shop"),
        ("ticket = shop\nacquire-after = 0\nticket=mail\nacquire-after=000ms\n", "shop and mail"),
        ("ticket = __defaults__\nacquire-after = 60\nticket = shop\n# acquire-after = 60\n", "shop"),
        ("ticket = shop\r\n\tacquire-after = 100\r\nticket = mail\r\n", "mail"),
        ('ticket = shop\nacquire-after = "60" # seconds\nticket = mail\nmode = MANUAL\n', ""),
        ("ticket = __defaults__\nmode = manual\nticket = shop\nticket = mail\nmode = automatic\n", "mail"),
    ],
)
def test_booth_must_wait_until_the_other_site_has_stopped(nodes: Nodes, text: str, hasty: str) -> None:
    recipe = (Path(BUILT_IN) / "booth-site.crm").read_text()
    lines = [line.removeprefix("#: ") for line in recipe.splitlines() if "needs" in line and "{config}" in line]
    nodes.write({"booth.conf": text})
    found = nodes.findings(f"config={EACH}/booth.conf: x", *lines, nodes=ONE)
    harm = f"on node1: booth.conf has no acquire-after for {hasty}, so a failover would run a service at both sites"
    assert found == ([harm] if hasty else [])
