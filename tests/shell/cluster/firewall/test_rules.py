"""What the rules of firewalld and ufw do with the first packet of a peer."""

from __future__ import annotations

import pytest
from msgspec.structs import replace

from hashell.cluster.firewall.firewalld import Firewalld
from hashell.cluster.firewall.rules import Closed, Packet
from hashell.cluster.firewall.ufw import Ufw


PACKET = Packet(protocol="tcp", source="10.0.0.1", address="10.0.0.2", port=5409, interface="eth1")
PORT = '<port port="5409" protocol="tcp"/>'
PUBLIC, DENIED = Closed(zone="public"), Closed(zone="public", is_denied=True)
SHIPPED = {
    "/usr/lib/firewalld/zones/public.xml": '<zone><service name="ssh"/></zone>',
    "/usr/lib/firewalld/zones/trusted.xml": '<zone target="ACCEPT"/>',
    "/usr/lib/firewalld/services/ssh.xml": '<service><port protocol="tcp" port="22"/></service>',
    "/usr/lib/firewalld/services/ha.xml": '<service><port protocol="udp" port="5405-5412"/></service>',
    "/etc/firewalld/services/own.xml": f"<service>{PORT}</service>",
    "/etc/firewalld/services/outer.xml": '<service><include service="own"/></service>',
    "/etc/firewalld/ipsets/peers.xml": '<ipset type="hash:ip"><entry>10.0.0.1</entry></ipset>',
}
TO_HOST = '<ingress-zone name="ANY"/><egress-zone name="HOST"/>'


def zone(name: str, content: str, target: str = "default") -> dict[str, str]:
    return {f"/etc/firewalld/zones/{name}.xml": f'<zone target="{target}">{content}</zone>'}


def firewalld(files: dict[str, str], listed: str = "", **bound: str) -> Firewalld:
    return Firewalld(SHIPPED | files, listed, bound, is_running=bool(listed), is_enabled=True)


@pytest.mark.parametrize(
    ("files", "closed"),
    [
        ({}, PUBLIC),
        (zone("public", PORT), None),
        (zone("public", '<port port="5400-5410" protocol="tcp"/>'), None),
        (zone("public", '<port port="54090" protocol="tcp"/><service name="ha"/>'), PUBLIC),
        (zone("public", '<service name="outer"/>'), None),
        (zone("public", '<service name="unknown"/>'), None),
        (zone("public", '<protocol value="tcp"/>'), None),
        (zone("public", PORT) | zone("work", '<interface name="eth+"/>'), Closed(zone="work")),
        (zone("public", PORT) | zone("work", '<source address="10.0.0.0/24"/>'), Closed(zone="work")),
        (zone("public", PORT) | zone("work", '<source address="10.0.1.0/24"/>'), None),
        (zone("trusted", '<source ipset="peers"/>', "ACCEPT"), None),
        (zone("trusted", '<source mac="02:00:00:00:00:01"/>', "ACCEPT"), None),
        (zone("trusted", '<interface name="eth0"/>', "ACCEPT"), PUBLIC),
        ({"/etc/firewalld/firewalld.conf": "DefaultZone=trusted"}, None),
        (zone("public", f'<rule family="ipv4"><source address="10.0.0.1"/>{PORT}<accept/></rule>'), None),
        (zone("public", f'<rule family="ipv4"><source address="10.0.0.3"/>{PORT}<accept/></rule>'), PUBLIC),
        (zone("public", f'<rule family="ipv6">{PORT}<accept/></rule><rule>{PORT}<log/></rule>'), PUBLIC),
        (zone("public", f'{PORT}<rule><source address="10.0.0.3" invert="True"/><drop/></rule>'), DENIED),
        (zone("public", f'{PORT}<rule priority="9">{PORT}<drop/></rule>'), None),
        ({"/etc/firewalld/policies/p.xml": f'<policy target="CONTINUE">{TO_HOST}{PORT}</policy>'}, None),
        (zone("public", PORT) | {"/etc/firewalld/policies/p.xml": f'<policy target="DROP">{TO_HOST}</policy>'}, DENIED),
        ({"/etc/firewalld/direct.xml": "<rule>-p tcp --dport 5409 -j ACCEPT</rule>"}, None),
        ({"/etc/firewalld/direct.xml": "<rule>-p tcp --dport 80 -j ACCEPT</rule>"}, PUBLIC),
        ({"/etc/firewalld/zones/broken.xml": "<zone"}, PUBLIC),
    ],
)
def test_the_permanent_rules_of_firewalld(files: dict[str, str], closed: Closed | None) -> None:
    assert firewalld(files).closed(PACKET, is_permanent=True) == closed


def test_network_manager_may_name_the_zone() -> None:
    assert firewalld({}, eth1="trusted").closed(PACKET, is_permanent=True) is None
    assert firewalld({}, eth1="").closed(PACKET, is_permanent=True) == PUBLIC


@pytest.mark.parametrize(
    ("line", "closed"),
    [
        ("  ports: 80/tcp 5409/tcp", None),
        ("  ports: 5409/udp", PUBLIC),
        ("  services: ssh own", None),
        ('\trule family="ipv4" source address="10.0.0.0/8" port port="5409" protocol="tcp" accept', None),
        ('\trule family="ipv4" source NOT address="10.0.0.0/8" port port="5409" protocol="tcp" accept', PUBLIC),
        ('\trule service name="own" log prefix="accept it" level="info" reject', DENIED),
    ],
)
def test_the_present_rules_of_firewalld(line: str, closed: Closed | None) -> None:
    listed = f"work\n  ports: 5409/tcp\n\npublic (default, active)\n  target: default\n  rich rules: \n{line}\n"
    assert firewalld({}, listed).closed(PACKET, is_permanent=False) == closed


def test_the_present_and_the_permanent_zone_may_differ() -> None:
    ports = "--add-port=5409/tcp --add-port=5409/udp"
    assert firewalld({}, "work (active)\n  interfaces: eth1\n").mend(PACKET) == (
        f"firewall-cmd --zone=work {ports} && firewall-cmd --permanent --zone=public {ports}"
    )


def ufw(*rules: str, policy: str = "DROP", before: str = "") -> Ufw:
    files = {
        "/etc/default/ufw": f'IPV6=yes\nDEFAULT_INPUT_POLICY="{policy}"\nDEFAULT_OUTPUT_POLICY="ACCEPT"',
        "/etc/ufw/user.rules": "\n".join(f"### tuple ### {rule}" for rule in rules),
        "/etc/ufw/before.rules": f"-A ufw-before-input -i lo -j ACCEPT\n{before}",
    }
    return Ufw(files, is_running=True, is_enabled=True)


@pytest.mark.parametrize(
    ("rule", "closed"),
    [
        ("allow any 5409 0.0.0.0/0 any 0.0.0.0/0 in", None),
        ("allow_log tcp 22,5400:5410 0.0.0.0/0 any 0.0.0.0/0 in comment=6861", None),
        ("allow tcp 5409 0.0.0.0/0 any 0.0.0.0/0 Cluster - in", None),
        ("allow any any 0.0.0.0/0 any 10.0.0.0/24 in", None),
        ("allow any any 0.0.0.0/0 any 0.0.0.0/0 in_eth1", None),
        ("allow any any 0.0.0.0/0 any 0.0.0.0/0 in_eth0", Closed()),
        ("allow udp 5409 0.0.0.0/0 any 0.0.0.0/0 in", Closed()),
        ("allow any 5409 0.0.0.0/0 any 10.0.0.3 in", Closed()),
        ("allow any 5409 0.0.0.0/0 any 0.0.0.0/0 out", Closed()),
        ("route:allow any 5409 0.0.0.0/0 any 0.0.0.0/0 in", Closed()),
        ("deny any 5409 0.0.0.0/0 any 0.0.0.0/0 in", Closed(is_denied=True)),
    ],
)
def test_the_rules_of_ufw(rule: str, closed: Closed | None) -> None:
    assert ufw(rule).closed(PACKET, is_permanent=False) == closed


def test_what_ufw_does_without_a_rule() -> None:
    assert ufw(policy="ACCEPT").closed(PACKET, is_permanent=True) is None
    assert ufw(before="-A ufw-before-input -s 10.0.0.1 -j ACCEPT").closed(PACKET, is_permanent=True) is None
    assert ufw().closed(replace(PACKET, is_outgoing=True), is_permanent=True) is None
    assert ufw().closed(replace(PACKET, source="fd00::1", address="fd00::2"), is_permanent=True) == Closed()
