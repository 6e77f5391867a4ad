"""The choice of the address from which a node speaks to a peer."""

from __future__ import annotations

import pytest

from hashelld.model.addresses.sources import fixed_source, routed_source


TWO = ("10.0.0.1", "192.168.1.1")


@pytest.mark.parametrize(
    ("own", "peer", "sources"),
    [
        pytest.param("10.0.0.1", "10.0.0.2", ["10.0.0.1"], id="one link"),
        pytest.param("10.0.0.1", "203.0.113.2", ["10.0.0.1"], id="a peer behind NAT"),
        pytest.param("10.0.0.1 10.0.1.1", "10.0.0.2 10.0.1.2", ["10.0.0.1", "10.0.1.1"], id="two links"),
        pytest.param("10.0.0.1 10.0.0.11", "10.0.0.2 10.0.0.3", ["10.0.0.1", "10.0.0.11"], id="in one network"),
        pytest.param("10.1.0.1 10.1.1.1", "10.2.0.2 10.2.1.2", ["10.1.0.1", "10.1.1.1"], id="through routers"),
        pytest.param("127.0.0.1 127.0.0.2", "127.0.0.1 127.0.0.2", ["127.0.0.1", "127.0.0.2"], id="loopback"),
        pytest.param("10.0.0.1 fd00::1", "fd00::2 10.0.0.2", ["fd00::1", "10.0.0.1"], id="families in another order"),
        pytest.param("10.0.0.1", "10.0.0.2 10.0.1.2", ["10.0.0.1", "10.0.0.1"], id="a peer with more addresses"),
        pytest.param("10.0.0.1", "10.0.0.2 fd00::2", ["10.0.0.1", ""], id="no address of the family"),
        pytest.param("0.0.0.0 ::", "10.0.0.2 fd00::2", ["", ""], id="listening everywhere"),
        pytest.param("127.0.0.1", "10.0.0.2", [""], id="behind a forwarded port"),
        pytest.param("::ffff:10.0.0.1", "fd00::2", [""], id="IPv4 written as IPv6"),
        pytest.param("10.0.0.1 10.0.1.1", "10.0.1.2", [None], id="a peer with fewer addresses"),
        pytest.param("10.0.0.1 10.0.1.1", "10.0.1.2 10.0.0.2", [None, None], id="networks in another order"),
    ],
)
def test_the_file_gives_the_source_of_each_link(own: str, peer: str, sources: list[str | None]):
    assert [fixed_source(own.split(), peer.split(), link) for link in range(len(sources))] == sources


@pytest.mark.parametrize(
    ("routed", "source"),
    [
        pytest.param("192.168.1.1", "192.168.1.1", id="an address of the file"),
        pytest.param("192.168.1.24", "192.168.1.1", id="a floating address beside it"),
        pytest.param("", "10.0.0.1", id="no route"),
    ],
)
def test_otherwise_the_route_tells_the_network(routed: str, source: str):
    assert routed_source(TWO, "10.9.0.5", routed) == source
