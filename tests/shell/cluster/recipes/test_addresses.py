"""What the built-in recipes ask of a floating address, and of the server behind it."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from hashell.cluster.recipes.catalog import BUILT_IN
from hashell.errors import Refused
from hashell.session.session import Session
from tests.shell.cluster.recipes.nodes import EACH, Nodes
from tests.shell.memory import WEB, Shell


RECIPES = {path.stem: path.read_text() for path in sorted(Path(BUILT_IN).glob("*.crm"))}
IP = """\
case $* in
*-4*route*) printf '%s\\n' 'default via 192.0.2.254 dev eth0' '198.51.100.0/24 dev eth0 scope link' \\
    '203.0.113.0/25 via 192.0.2.254 dev eth0' 'unreachable 203.0.113.128/25 dev lo' ;;
*-6*route*) echo '2001:db8::/64 dev eth0 proto ra metric 100' ;;
*) echo '2: eth0    inet 192.0.2.1/24 scope global eth0' ;;
esac"""
TAKEN = "primitive taken ocf:heartbeat:IPaddr2 params ip=192.0.2.8\n"


@pytest.fixture
def shell(nodes: Nodes) -> Shell:
    nodes.install("ip", IP)
    shell = Shell(WEB + TAKEN)
    shell.session = Session(shell.client, programs=nodes)
    return shell


def test_every_recipe_checks_its_floating_address() -> None:
    floating = [name for name, text in RECIPES.items() if "{cluster.address-agent}" in text]
    assert [name for name in floating if "#: needs address {ip} {netmask}\n" not in RECIPES[name]] == []


@pytest.mark.parametrize(
    ("ip", "why"),
    [
        ("192.0.2.1", "an interface has the address"),
        ("192.0.2.8", "taken has the address"),
        ("203.0.113.9", "no interface is in the network"),
        ("203.0.113.200", "no interface is in the network"),
    ],
)
def test_an_address_that_cannot_float_is_refused(shell: Shell, ip: str, why: str) -> None:
    with pytest.raises(Refused, match=why):
        shell.run(f"script run virtual-ip id=v ip={ip}")


@pytest.mark.parametrize("ip", ["192.0.2.9", "198.51.100.9", "2001:db8::9"])
def test_a_free_address_on_the_link_is_taken_and_is_not_in_its_own_way(shell: Shell, ip: str) -> None:
    shell.run(line := f"script run virtual-ip id=v ip={ip}")
    with pytest.raises(Refused, match="'v' already exists") as refusal:
        shell.run(line)
    assert "has the address" not in str(refusal.value)


def test_an_address_from_a_template_is_in_use_unless_the_resource_has_another(nodes: Nodes) -> None:
    cib = WEB + "rsc_template t ocf:heartbeat:IPaddr2 params ip=192.0.2.8\nprimitive a @t"
    assert nodes.findings("needs address 192.0.2.8", cib=cib, nodes=()) == ["a has the address 192.0.2.8 already"]
    assert nodes.findings("needs address 192.0.2.8", cib=f"{cib} params ip=192.0.2.7", nodes=()) == []


@pytest.mark.parametrize(
    ("name", "setting", "versions"),
    [
        ("postgresql", "listen_addresses = '0.0.0.0'", [4]),
        ("postgresql", "listen_addresses = '::'", [6]),
        ("postgresql", "listen_addresses = '0.0.0.0, ::'", [4, 6]),
        ("postgresql", "", []),
        ("postgresql-pgsql", "listen_addresses = '0.0.0.0'", [4]),
        ("postgresql-pgsql", "listen_addresses = '*'", [4, 6]),
        ("galera", "[mysqld]\nbind-address = 0.0.0.0", [4]),
        ("galera", "[mysqld]\nbind-address = *", [4, 6]),
        ("galera", "", [4, 6]),
        ("redis", "bind 0.0.0.0", [4]),
        ("redis", "bind * -::1", [4]),
        ("redis", "bind * -::*", [4, 6]),
        ("redis", "", [4, 6]),
    ],
)
def test_a_server_must_listen_in_the_ip_version_of_its_address(
    nodes: Nodes, name: str, setting: str, versions: list[int]
) -> None:
    lines = re.findall(r"(?m)^#: (needs setting .* (?:listen_addresses|bind).*)", RECIPES[name])
    header = (f"confdir={EACH}: x", f"config={EACH}/conf: x", *lines)
    nodes.write({"conf": setting, "postgresql.conf": setting})
    for version, ip in ((4, "192.0.2.9"), (6, "2001:db8::9")):
        found = nodes.findings(*(line.replace("{ip}", ip) for line in header), nodes=("node1",))
        assert len(found) == (version not in versions), ip
