"""`cluster init --ssh` mentions a network that all nodes share. tests/e2e/imports/test_links.py follows its advice."""

from __future__ import annotations

import pytest

from hashell.cluster.config_files import Member
from hashell.cluster.init.second_network import second_network_text
from hashell.cluster.networks import networks_in


PAIR = (Member("n1", ("10.0.0.1",)), Member("n2", ("10.0.0.2",)))
MACHINE = """\
1: lo    inet 127.0.0.1/8 scope host lo\\       valid_lft forever preferred_lft forever
2: eth0    inet 10.0.0.{at}/24 brd 10.0.0.255 scope global eth0\\       valid_lft forever preferred_lft forever
2: eth0    inet6 fd00::{at}/64 scope global \\       valid_lft forever preferred_lft forever
3: eth1    inet6 fe80::{at}/64 scope link \\       valid_lft forever preferred_lft forever
4: docker0    inet 172.17.0.1/16 brd 172.17.255.255 scope global docker0\\       valid_lft forever
5: cni0    inet 10.244.{at}.1/24 brd 10.244.{at}.255 scope global cni0\\       valid_lft forever
"""
SECOND = "3: eth1    inet 10.1.0.{at}/24 scope global eth1\\       valid_lft forever preferred_lft forever\n"


def text(members: tuple[Member, ...], *more: str) -> str:
    machines = {f"n{at}": networks_in((MACHINE + lines).format(at=at)) for at, lines in enumerate(more, start=1)}
    return second_network_text(members, machines)


def test_a_shared_network_is_named_with_each_nodes_address() -> None:
    told = text((*PAIR, Member("n3", ("10.9.0.3",), is_arbiter=True)), SECOND, SECOND)
    assert "10.1.0.0/24 (eth1 on n1)" in told
    assert told.endswith("reconfigure --address n1=10.0.0.1,10.1.0.1 --address n2=10.0.0.2,10.1.0.2")


@pytest.mark.parametrize("more", [("", ""), (SECOND, ""), (SECOND,)], ids=["bridges", "on one node", "one not reached"])
def test_no_other_network_is(more: tuple[str, ...]) -> None:
    assert text(PAIR, *more) == ""


def test_nor_one_that_is_a_link() -> None:
    assert text(tuple(Member(f"n{at}", (f"10.0.0.{at}", f"10.1.0.{at}")) for at in (1, 2)), SECOND, SECOND) == ""
