"""What the rules of firewalld and ufw do with the first packet of a peer."""

from __future__ import annotations

import pytest
from msgspec.structs import replace

from hashell.cluster.deep_check.verdict import judge
from hashell.cluster.firewall.firewalld import Firewalld
from hashell.cluster.firewall.flows import Flow
from hashell.cluster.firewall.reports import FirewallReport
from hashell.cluster.firewall.rules import Closed, Packet
from hashell.cluster.firewall.ufw import Ufw
from hashell.cluster.firewall.verdict import permanent_flaws
from hashell.cluster.networks import networks_in
from hashell.outcomes.deep_check import DeepEffect


PACKET = Packet(protocol="tcp", source="10.0.0.1", address="10.0.0.2", port=5409, interface="eth1")
PORT = '<port port="5409" protocol="tcp"/>'
PUBLIC, DENIED = Closed(zone="public"), Closed(zone="public", is_denied=True)
UNKNOWN, MAC = '<rule><service name="unknown" /><accept /></rule>', '<source mac="02:00:00:00:00:01" />'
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


def direct(words: str, ipv: str = "ipv4", table: str = "filter", chain: str = "INPUT") -> dict[str, str]:
    rule = f'<rule ipv="{ipv}" table="{table}" chain="{chain}" priority="0">{words}</rule>'
    return {"/etc/firewalld/direct.xml": f"<direct>\n{rule}\n</direct>"}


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
        (zone("public", '<service name="unknown"/>'), replace(PUBLIC, doubt=UNKNOWN)),
        (zone("public", '<protocol value="tcp"/>'), None),
        (zone("public", PORT) | zone("work", '<interface name="eth+"/>'), Closed(zone="work")),
        (zone("public", PORT) | zone("work", '<source address="10.0.0.0/24"/>'), Closed(zone="work")),
        (zone("public", PORT) | zone("work", '<source address="10.0.1.0/24"/>'), None),
        (zone("trusted", '<source ipset="peers"/>', "ACCEPT"), None),
        (zone("public", f'<service name="unknown"/>{PORT}'), None),
        (zone("trusted", MAC, "ACCEPT"), replace(PUBLIC, doubt=MAC)),
        (zone("trusted", MAC, "ACCEPT") | zone("public", PORT), None),
        (zone("trusted", '<interface name="eth0"/>', "ACCEPT"), PUBLIC),
        ({"/etc/firewalld/firewalld.conf": "DefaultZone=trusted"}, None),
        (zone("public", f'<rule family="ipv4"><source address="10.0.0.1"/>{PORT}<accept/></rule>'), None),
        (zone("public", f'<rule family="ipv4"><source address="10.0.0.3"/>{PORT}<accept/></rule>'), PUBLIC),
        (zone("public", f'<rule family="ipv6">{PORT}<accept/></rule><rule>{PORT}<log/></rule>'), PUBLIC),
        (zone("public", f'{PORT}<rule><source address="10.0.0.3" invert="True"/><drop/></rule>'), DENIED),
        (zone("public", f'{PORT}<rule priority="9">{PORT}<drop/></rule>'), None),
        ({"/etc/firewalld/policies/p.xml": f'<policy target="CONTINUE">{TO_HOST}{PORT}</policy>'}, None),
        (zone("public", PORT) | {"/etc/firewalld/policies/p.xml": f'<policy target="DROP">{TO_HOST}</policy>'}, DENIED),
        (direct("-j ACCEPT", ipv="ipv6"), PUBLIC),
        (direct("-j ACCEPT", table="nat"), PUBLIC),
        (direct("-j ACCEPT", chain="OUTPUT"), PUBLIC),
        (direct("-j ACCEPT") | {"/etc/firewalld/firewalld.conf": "FirewallBackend=nftables"}, PUBLIC),
        (direct("-s 10.0.0.1 -j DROP") | zone("public", PORT), DENIED),
        (
            {"/etc/firewalld/direct.xml": '<direct><passthrough ipv="ipv4">-I INPUT -j ACCEPT</passthrough></direct>'},
            None,
        ),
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


READERS = {
    "firewalld": lambda words: firewalld(direct(words)),
    "ufw": lambda words: ufw(before=f"-A ufw-before-input {words}"),
}
OPENING = (
    *("", "-p tcp -m tcp --dport 5409 --syn", "-p 6", "-p ALL", "! -p udp", "-p tcp ! --dport 22", "-s ! 10.0.0.3"),
    *("-i eth+", "! -i lo", "-s 10.0.0.3,10.0.0.0/255.255.255.0 -d 10.0.0.2", "--protocol=tcp --sport 1024:65535"),
    *("-m state --state NEW,ESTABLISHED", "-p tcp -m multiport --dports 22,5400:5410", "--src-range 10.0.0.1-10.0.0.3"),
    '-m comment --comment "not -p icmp, nor forward"',
)
FOR_OTHERS = (
    "--in-interface eth1 --destination 224.0.0.18 --protocol vrrp",
    *("-p vrrp", "-p 112", "-p esp", "-p udp --dport 5409", "! -p tcp", "-p tcp --dport 80", "-p tcp ! --dport 5409"),
    *("-d 224.0.0.0/8", "-d 10.0.0.100", "-s 10.0.1.0/24", "! -s 10.0.0.0/8", "-i eth0", "-i docker+", "-i lo"),
    *("-p tcp --sport 53", "-m conntrack --ctstate RELATED", "-m pkttype --pkt-type multicast", "-t nat"),
    *("-m addrtype --dst-type BROADCAST", "-p gre -m set --match-set peers src", '-p ah --comment "-p tcp"'),
)
NOT_UNDERSTOOD = ("-m set --match-set peers src", "-s node1.example.org", "! --mark 1", "-p tcp --dport hashell")


@pytest.mark.parametrize("reader", READERS)
def test_a_rule_by_hand_opens_the_port_only_if_the_packet_fits_it(reader: str) -> None:
    def outcome(words: str) -> str:
        closed = READERS[reader](f"{words} -j ACCEPT").closed(PACKET, is_permanent=True)
        if closed is None:
            return "open"
        return "doubtful" if closed.doubt.endswith(f"{words} -j ACCEPT") else "closed"

    kinds = {"open": OPENING, "closed": FOR_OTHERS, "doubtful": NOT_UNDERSTOOD}
    expected = {words: kind for kind, rules in kinds.items() for words in rules}
    assert {words: outcome(words) for words in expected} == expected


@pytest.mark.parametrize(
    ("before", "closed"),
    [
        ("-A ufw-before-input -j own\n-A own -j own\n-A own -j ACCEPT", None),
        ("-A ufw-before-input -p vrrp -j own\n-A own -j ACCEPT", Closed()),
        ("-A ufw-before-input -j own\n-A own -j RETURN\n-A own -j ACCEPT", Closed()),
        ("-A ufw-before-input -j DROP\n-A ufw-before-input -j ACCEPT", Closed(is_denied=True)),
        ("-A ufw-before-input -j DROP\n-I ufw-before-input 1 -j ACCEPT", None),
        ("-A ufw-before-input --match-set bad src -j DROP\n-A ufw-before-input -j ACCEPT", None),
        ("-A INPUT --mark 1 -j own\n-A own -j ACCEPT", Closed(doubt="-A INPUT --mark 1 -j own")),
        ("# -A ufw-before-input -j ACCEPT\n-A ufw-before-forward -j ACCEPT\n*nat\n-A INPUT -j ACCEPT", Closed()),
    ],
)
def test_chains_are_followed_in_order(before: str, closed: Closed | None) -> None:
    assert ufw(before=before).closed(PACKET, is_permanent=True) == closed


def test_a_rule_that_is_not_understood_is_named_but_is_no_problem() -> None:
    flow = Flow(number=0, sender="a", receiver="b", sources=("10.0.0.1",), address="10.0.0.2", port=5409, is_vital=True)
    rule = "-A ufw-before-input -m set --match-set peers src -j ACCEPT"
    report = FirewallReport(
        firewalls=(ufw(before=rule),), networks=networks_in("2: eth1    inet 10.0.0.2/24 scope global eth1")
    )
    (finding,) = judge({}, {}, closed=permanent_flaws([flow], {"b": report})).findings
    assert (finding.effect, finding.fixes) == (DeepEffect.NOT_CHECKED, ())
    assert finding.text == (
        "b: the permanent rules of ufw open port 5409 (TCP and UDP) from a only if this does, "
        f"which is not understood: {rule}"
    )
