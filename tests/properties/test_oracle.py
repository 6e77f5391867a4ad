"""Pacemaker's own scheduler decides the same for generated clusters (`crm_simulate`, as Debian 12 ships it: 2.1.5).

`EXAMPLES=2000 pytest tests/properties/test_oracle.py -k groups` uses so many new clusters instead of the same few.
`clusters` lists what is not generated because release 2.1.5 is wrong there or later releases differ.
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterable

import pytest
from hypothesis import assume, given

from hashell.planning.simulation import simulated
from hashelld.cib.xml.status import read_view
from tests.properties.cib_xml import NOW_S, cib_xml
from tests.properties.clusters import Theme, clusters
from tests.properties.effort import few
from tests.properties.pacemaker import Placement, ask
from tests.properties.shapes import Cluster


pytestmark = [pytest.mark.needs("crm_simulate"), pytest.mark.gate]

FEW = few(75)
DEED = re.compile(r"(?<!_notify)_(start|stop|promote|demote|migrate_to|migrate_from)_0@|\Astonith-")
"""Labels of actions that change something, so without probes, recurring monitors and notifications."""
LOOK = re.compile(rf"{DEED.pattern}|_monitor_0@")
"""Probes as well. 2.1.5 does not probe all members of a cloned group with surplus instances everywhere."""


def chosen(labels: Iterable[str], what: re.Pattern[str]) -> list[str]:
    return sorted(filter(what.search, labels))


def seen(placement: Placement, unclean: frozenset[str]) -> Placement:
    """The placement without nodes that stay lost, since Pacemaker does not always report what may be active there."""
    return Counter({place: count for place, count in placement.items() if place[1] not in unclean})


def agree(cluster: Cluster, what: re.Pattern[str] = LOOK) -> None:
    """Both schedulers choose the same actions, and the same resources are active afterwards."""
    text = cib_xml(cluster)
    theirs = ask(text)
    assume(theirs is not None)
    assert theirs is not None
    ours = simulated("cib.xml", read_view(text, NOW_S * 1000))
    assert seen(Counter(ours.placement), theirs.unclean) == seen(theirs.placement, theirs.unclean)
    assert chosen(ours.actions, what) == chosen(theirs.actions.elements(), what)


@FEW
@given(clusters(Theme.PRIMITIVES))
def test_primitives(cluster: Cluster):
    agree(cluster)


@FEW
@given(clusters(Theme.PRIMITIVES, Theme.GROUPS))
def test_groups(cluster: Cluster):
    agree(cluster)


@FEW
@given(clusters(Theme.PRIMITIVES, Theme.CLONES))
def test_clones(cluster: Cluster):
    agree(cluster)


@FEW
@given(clusters(Theme.PRIMITIVES, Theme.PROMOTABLE))
def test_promotable_clones(cluster: Cluster):
    agree(cluster)


@FEW
@given(clusters(*Theme))
def test_all_kinds_together(cluster: Cluster):
    agree(cluster, DEED)
