"""The addresses that a node announces again when a lost peer is back."""

from __future__ import annotations

from hashelld.core.requests.status import addresses_of
from tests.build import configuration


TEXT = """\
rsc_template floating IPaddr2 params nic=eth1
primitive plain IPaddr2 params ip=10.0.0.1
primitive derived @floating params ip=10.0.0.2
primitive elsewhere @floating params ip=10.0.0.3
primitive other Dummy params ip=10.0.0.4
"""


def test_each_active_address_is_announced_also_if_it_has_a_template():
    found = addresses_of(configuration(TEXT), {"plain", "derived", "other"})
    assert set(found) == {("10.0.0.1", ""), ("10.0.0.2", "eth1")}
