"""The search for what is away finds the same without the services that are surely at home."""

from __future__ import annotations

from textwrap import dedent

import pytest

from hashell.planning.failback.at_home import may_be_away, surely_at_home
from hashell.planning.failback.away import away_from_home
from hashell.planning.failback.failovers import Past
from hashell.planning.prospects import located
from tests.build import cluster


def test_only_what_runs_on_its_best_node_is_surely_at_home() -> None:
    view = cluster(
        dedent("""\
        cluster nodes=n1,n2
          primitive home ocf:hashell:Dummy
          primitive away ocf:hashell:Dummy meta resource-stickiness=500
          primitive anywhere ocf:hashell:Dummy
          location l1 home 100: n1
          location l2 away 100: n1
        active home on n1
        active away on n2
        active anywhere on n2""")
    )
    at_home = surely_at_home(located(view))
    assert list(at_home) == ["home"]
    assert [(one.resource, one.home) for one in away_from_home(view, Past(), at_home)] == [("away", "n1")]
    assert may_be_away(located(view), Past(), at_home)


@pytest.mark.parametrize("location", ["", "location l web 100: n1"])
def test_there_is_no_search_if_nothing_has_a_home_or_all_is_there(location: str) -> None:
    view = cluster(f"cluster nodes=n1,n2\n  primitive web ocf:hashell:Dummy\n  {location}\nactive web on n1")
    situation = located(view)
    assert not may_be_away(situation, Past(), surely_at_home(situation))
