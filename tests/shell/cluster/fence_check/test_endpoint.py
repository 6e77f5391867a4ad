"""Where real agents log in. A wrong guess would give a wrong cause."""

from __future__ import annotations

import pytest

from hashell.client.agents import InstalledAgents, Places
from hashell.cluster.fence_check.endpoint import endpoint_of


pytestmark = pytest.mark.needs("fence_pve", "fence_brocade", "fence_ipmilan", "fence_ifmib")
AGENTS = InstalledAgents(Places())


@pytest.mark.parametrize(
    ("name", "parameters", "environment", "expected"),
    [
        ("fence_pve", {}, {}, (8006, "tls")),
        ("fence_pve", {"ssl_insecure": "1"}, {}, (8006, "tcp")),
        ("fence_pve", {}, {"https_proxy": "gate"}, None),
        ("fence_pve", {}, {"CURL_CA_BUNDLE": "/ca"}, None),
        ("fence_pve", {"ipport": "99999"}, {}, None),
        ("fence_pve", {"ip": "secret:address"}, {}, None),
        ("fence_brocade", {}, {}, (23, "tcp")),
        ("fence_brocade", {"ssh": "true"}, {}, (22, "ssh")),
        ("fence_brocade", {"ssh": "true", "ipport": "23"}, {}, (23, "ssh")),
        ("fence_brocade", {"ssh": "true", "ssh_options": "-J gate"}, {}, None),
        ("fence_ipmilan", {}, {}, (623, "ipmi")),
        ("fence_ifmib", {}, {}, None),
    ],
)
def test_the_port_and_the_transport_are_the_agents(name, parameters, environment, expected):
    found = endpoint_of(AGENTS.metadata(name), {"ip": "device"} | parameters, environment)
    assert (found and (found.port, found.transport.value)) == expected
