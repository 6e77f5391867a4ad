"""Pacemaker's plan cannot be changed, so the shell warns of a rename that may lose a service."""

from __future__ import annotations

import pytest

from hashell.planning.forecast.consequences import forecast
from hashell.planning.forecast.renames import dangers_of_renames
from hashell.session.intent import Intent
from hashelld.cib.edit import Delete, Put
from tests.build import cluster, configuration


@pytest.mark.parametrize(
    ("options", "state", "new", "is_warned"),
    [
        ("pacemaker=yes", "active vip on n1", "IPaddr2 params ip=10.0.0.9", True),
        ("pacemaker=yes", "active vip on n1", "IPaddr params ip=10.0.0.9 nic=eth0", True),
        ("pacemaker=yes", "active vip on n1", "apache", False),
        ("pacemaker=yes", "", "IPaddr2 params ip=10.0.0.9", False),
        ("", "active vip on n1", "IPaddr2 params ip=10.0.0.9", False),
    ],
)
def test_the_warning(options: str, state: str, new: str, is_warned: bool):
    view = cluster(f"cluster nodes=n1,n2 {options}\n  primitive vip IPaddr2 params ip=10.0.0.9\n{state}")
    edits = (Delete("vip"), *map(Put, configuration(f"primitive address {new}").objects))
    told = " ".join(dangers_of_renames(forecast(view, Intent(edits=edits))))
    assert ("Pacemaker may end it and still show address as started" in told) == is_warned
