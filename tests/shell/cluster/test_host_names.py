"""Host names are looked up as the system does it."""

from __future__ import annotations

from hashell.cluster.host_names import address_of, reachable_address_of


def test_an_address_of_loopback_is_of_no_use_to_other_nodes() -> None:
    assert address_of("localhost") in ("127.0.0.1", "::1")
    assert reachable_address_of("localhost") == ""


def test_an_address_is_its_own_name() -> None:
    assert reachable_address_of("10.0.0.1") == "10.0.0.1"


def test_what_cannot_be_a_name_has_no_address() -> None:
    assert address_of("a" * 300 + ".example") == ""
