"""Which copies of an address count beside a VRF. Not every kernel has VRFs, so these interfaces are values."""

from __future__ import annotations

import pytest

from hashelld.io.addresses.netlink import Link
from hashelld.io.addresses.places import Network, counts


UP, NO_ARP = 0x10001, 0x80
ETH0 = Link(2, "eth0", 1, UP, bytes(6))
PORT = Link(3, "eth1", 1, UP, bytes(6), master_driver="vrf")
VRF = Link(4, "blue", 1, UP | NO_ARP, bytes(6), driver="vrf")


@pytest.mark.parametrize("networks", [[], [Network(24, ETH0)]])
def test_a_copy_in_a_vrf_does_not_count_even_if_the_main_table_has_lost_the_network(networks: list[Network]):
    assert [one for one in (ETH0, PORT, VRF) if counts(one, networks, has_record=False)] == [ETH0]
