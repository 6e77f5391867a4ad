"""Routes of keepalived that meet another route with the same destination."""

from __future__ import annotations

import re
import subprocess
from pathlib import Path

import pytest

from tests.shell.migration.keepalived.files import block, imported, instance, params, told


OWN = "192.0.2.0/24 dev eth0 src 192.0.2.10"
BEHIND = "198.51.100.0/24 via 192.0.2.254 dev eth0 src 192.0.2.10"
HALVES = ["192.0.2.0/25", "192.0.2.128/25"]


@pytest.mark.parametrize(
    ("address", "route", "destinations"),
    [
        ("192.0.2.10/24", OWN, HALVES),
        ("192.0.2.10", OWN, HALVES),
        ("192.0.2.10/24", "192.0.2.0/24 dev eth0 table main", HALVES),
        ("192.0.2.10/24", "192.0.2.0/24 via 192.0.2.254", HALVES),
        ("192.0.2.10/24", "10.0.0.0/24 dev eth1 src 192.0.2.10", ["10.0.0.0/25", "10.0.0.128/25"]),
        ("2001:db8::10/64", "2001:db8::/64 dev eth0", ["2001:db8::/65", "2001:db8:0:0:8000::/65"]),
        ("2001:db8::10/64", "2001:db8::/64 dev eth0 src 2001:db8::10", ["2001:db8::/64"]),
        ("192.0.2.10/24", f"{OWN} table 7", ["192.0.2.0/24"]),
        ("192.0.2.10/24", "192.0.0.0/16 via 192.0.2.254 src 192.0.2.10", ["192.0.0.0/16"]),
        ("192.0.2.10/24", "192.0.2.10/32 dev eth0", ["192.0.2.10/32"]),
        ("192.0.2.10/24", "0.0.0.0/0 dev eth0", ["0.0.0.0/0"]),
    ],
)
def test_a_route_to_a_network_of_the_node_becomes_two(address: str, route: str, destinations: list[str]):
    made = imported(instance(block("virtual_routes", route), addresses=address))
    assert re.findall(r'destination="(.*?)"', made.configuration) == destinations
    assert ("beside the kernel's own" in told(made)) is (len(destinations) == 2)


def test_a_second_route_to_the_same_destination_is_told():
    made = imported(instance(block("virtual_routes", f"{BEHIND}; 198.51.100.0/24 via 192.0.2.253")))
    assert "cannot start beside the earlier route to 198.51.100.0/24" in told(made)


@pytest.mark.needs("heartbeat:Route", "ip", "root")
def test_the_agent_starts_all_routes_and_leaves_that_of_the_kernel(tmp_path: Path):
    made = imported(instance(block("virtual_routes", f"{OWN}; {BEHIND}")))
    calls = [
        " ".join(f"OCF_RESKEY_{key}={value}" for key, value in params(made, name).items())
        + f" OCF_RESOURCE_INSTANCE={name} /usr/lib/ocf/resource.d/heartbeat/Route"
        for name in re.findall(r"primitive (route-\S+)", made.configuration)
    ]
    script = (
        f"export OCF_ROOT=/usr/lib/ocf HA_RSCTMP={tmp_path} PATH=$PATH:/usr/sbin",
        "ip link add eth0 type veth peer name far; ip link set eth0 up; ip link set far up",
        "ip address add 192.0.2.1/24 dev eth0; ip address add 192.0.2.10/24 dev eth0",
        *(f"{call} start" for call in calls),
        "for to in 192.0.2.7 192.0.2.200 198.51.100.7; do ip route get $to; done",
        *(f"{call} stop" for call in reversed(calls)),
        "ip route get 192.0.2.7",
    )
    command = ["unshare", "--net", "sh", "-ec", "\n".join(script)]
    ran = subprocess.run(command, capture_output=True, text=True, timeout=60, check=False)
    assert re.findall(r" src (\S+) uid", ran.stdout) == [*["192.0.2.10"] * 3, "192.0.2.1"], ran.stderr
