"""The language of keepalived.conf, and what is told of lines that are not carried over."""

from __future__ import annotations

import re

import pytest

from hashell.migration.account import Fate
from tests.shell.migration.keepalived.files import ADDRESS, block, imported, instance, params, script, told


def addresses(text: str) -> list[str]:
    return re.findall(r'params ip="?([\w.:]+)', imported(text).configuration)


@pytest.mark.parametrize(
    ("before", "lines", "expected"),
    [
        ("$NET=10.${SUB}\n$SUB=2.0\n", "${NET}.7", ["10.2.0.7"]),
        ("$TWO=10.0.0.7 \\\n  10.0.0.8\n", "$TWO", ["10.0.0.7", "10.0.0.8"]),
        ("", "~SEQ(I, 7, 2, 11) 10.0.0.${I}", ["10.0.0.7", "10.0.0.9", "10.0.0.11"]),
        ("", "~SEQx(I, 15, 16) 2001:db8::${I}", ["2001:db8::f", "2001:db8::10"]),
        ("", "~LST({A, B}, {1,2},{3,4}) 10.0.${A}.${B}", ["10.0.1.2", "10.0.3.4"]),
        ("", "10.0.0.7! one; #10.0.0.8; @elsewhere 10.0.0.9", ["10.0.0.7"]),
    ],
)
def test_definitions_loops_and_comments(before: str, lines: str, expected: list[str]):
    assert addresses(before + instance(addresses=lines)) == expected


def test_a_definition_may_differ_between_the_nodes():
    text = imported("@n1 $P=120\n@n2 $P=80\n" + instance("priority $P")).configuration
    assert re.findall(r"(\d+): (n\d)", text) == [("120", "n1"), ("80", "n2")]


@pytest.mark.parametrize("text", ["$A=$A $A\n$A\n", "include n1.conf\n", "~SEQ(I, 1, 99999999) x\n", "~SEQ(I) x\n"])
def test_what_has_no_end_is_refused(text: str):
    assert imported(text + instance()).errors


def test_the_options_of_an_address():
    line = "192.0.2.10/255.255.255.0 brd 192.0.2.255 dev eth1 label eth1:a noprefixroute scope link"
    made = imported(instance(addresses=line))
    assert params(made, ADDRESS) == {
        "ip": "192.0.2.10",
        "cidr_netmask": "24",
        "nic": "eth1",
        "broadcast": "192.0.2.255",
        "iflabel": "a",
        "noprefixroute": "true",
    }
    assert "n1.conf:5: scope" in told(made)


def test_excluded_addresses_and_routes_join_the_group():
    routes = block("virtual_routes", "src 10.0.0.1 to 10.9.0.0/24 via 10.0.0.9; blackhole 10.8.0.0/24; via 10.0.0.9")
    made = imported(instance(f"{routes}; virtual_ipaddress_excluded {{ 2001:db8::1 }}"))
    assert "group one ip-2001-db8--1 ip-192.0.2.10 route-10.9.0.0 " in made.configuration
    assert params(made, "route-10.9.0.0") == {"source": "10.0.0.1", "destination": "10.9.0.0/24", "gateway": "10.0.0.9"}
    assert told(made).count("is left out") == 2


def test_each_network_may_have_the_same_link_local_address():
    made = imported(instance(addresses="fe80::1/64") + instance(name="two", addresses="fe80::1/64 dev eth1"))
    assert [params(made, name)["nic"] for name in ("ip-fe80--1", "ip-fe80--1-2")] == ["eth0", "eth1"]


def test_instances_are_the_same_by_their_addresses_whatever_they_are_called():
    first = instance("priority 150", "a") + instance("priority 50", "b", "192.0.2.20")
    second = instance("priority 140", "a", "192.0.2.20") + instance("priority 60", "b")
    found = re.findall(r"ip-192.0.2.(\d+) (\d+): (n\d)", imported(first, second).configuration)
    assert found == [("10", "150", "n1"), ("10", "60", "n2"), ("20", "50", "n1"), ("20", "140", "n2")]


@pytest.mark.parametrize(
    "line",
    [
        "priority high",
        "state SLAVE",
        "smtp_alert",
        "use_vmac",
        "use_ipvlan",
        "no_accept",
        "lvs_sync_daemon_interface eth0",
        "virtual_rules { from 192.0.2.10 table 7 }",
        "notify_master_rx_lower_pri /bin/x",
        "track_script { missing }",
        "unicast_src_ip 10.9.9.9",
        "never_heard_of 7",
    ],
)
def test_a_line_of_an_instance_that_is_not_carried_over_is_named(line: str):
    assert f"n1.conf:3: {line.split()[0]}" in told(imported(instance(line)))


@pytest.mark.parametrize(
    "text",
    [
        "global_defs { smtp_server 192.0.2.25 }",
        "global_defs { notification_email { a@example.org } }",
        "global_defs { lvs_sync_daemon eth0 one }",
        "global_defs { vrrp_notify_fifo /run/fifo }",
        "net_namespace front",
        "static_routes { 10.0.0.0/8 dev eth0 }",
        "static_ipaddress { 10.0.0.5 dev eth0 }",
        "virtual_server_group web { 192.0.2.99 80 }",
        "vrrp_script unused { script /bin/x }",
    ],
)
def test_other_lines_that_are_not_carried_over_are_named(text: str):
    made = imported(f"{text}\n{instance()}")
    assert f"n1.conf:1: {text.removeprefix('global_defs { ').split()[0]}" in told(made)
    assert made.configuration == imported(instance()).configuration


@pytest.mark.parametrize("line", ["garp_lower_prio_delay 1", "virtual_router_id 7", "version 3"])
def test_what_only_concerns_vrrp_has_no_effect(line: str):
    assert [one.fate for one in imported(instance(line)).lines if one.line == 3] == [Fate.NO_EFFECT]


@pytest.mark.parametrize(
    ("text", "loss"),
    [
        (instance(addresses=""), "n1.conf:1: vrrp_instance one: it has no address and no notify script"),
        (instance(addresses="192.0.2.10; 192.0.2.300"), "n1.conf:6: virtual_ipaddress 192.0.2.300: this is not"),
        (instance(addresses="192.0.2.10 192.0.2.11"), "n1.conf:5: 192.0.2.11: keepalived reads one address"),
        (instance("track_bfd { peer }"), "n1.conf:3: track_bfd: "),
        (instance() + instance(addresses="192.0.2.20"), "vrrp_instance one: there is one of this name already"),
        (instance() + instance(name="two"), "vrrp_instance two: one at n1.conf:1 has one of its addresses"),
        (instance().removesuffix("}\n") + "authentication {\n" + instance(name="two"), "look at the braces"),
        (instance("}; track_script { a }"), "n1.conf:4: track_script: it is not read in this place"),
        (script("a") + script("b") + instance("track_script { a b }"), "give each check a line of its own"),
        (block("vrrp_script a", 'script "/bin/a') + instance("track_script { a }"), "a quote is not closed"),
        (instance("notify_master /bin/x a b c"), "put it in quotes"),
        ("include other.conf\n" + instance(), "n1.conf:1: include other.conf: there is no such file"),
    ],
)
def test_what_would_be_lost_is_a_loss(text: str, loss: str):
    assert loss in "\n".join(imported(text).losses)


@pytest.mark.parametrize(
    "lines",
    [
        "authentication {; auth_type PASS; auth_pass s3cret}{ s3cret; }",
        "authentication {; auth_pass; s3cret; }",
        "authentication { auth_type PASS auth_pass s3cret }",
        "auth_pass s3cret",
        "auth_pass=s3cret",
        "priority 100 auth_pass s3cret",
        "$PASS=s3cret",
    ],
)
def test_a_password_never_shows(lines: str):
    made = imported(instance(lines))
    assert ADDRESS in made.configuration
    assert "s3cret" not in repr(made)


def test_a_warning_is_not_repeated_for_the_file_of_each_node():
    made = imported(instance("priority 150; use_vmac"), instance("priority 100; use_vmac; made_up 1"))
    assert [sum("use_vmac" in one for one in texts) for texts in (made.warnings, made.notices)] == [1, 2]
    assert any("made_up" in one for one in made.warnings)
