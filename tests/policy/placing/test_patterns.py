"""A location with a pattern applies to the resources to which Pacemaker applies it."""

from __future__ import annotations

import pytest

from hashell.views.plans.action_text import phrase
from hashelld.cib.view import ClusterView, Stack
from hashelld.cib.xml.status import read_view
from hashelld.cib.xml.tree import text_of
from hashelld.cib.xml.write_status import written_view
from hashelld.model.regex.matching import TooManySteps
from hashelld.policy.plan import plan
from tests.build import NOW_MS, cluster
from tests.properties.pacemaker import ask


NAMES = ("web1", "webd", "my-web2", "myweb", "postgresql_production_database_primary", "db_ip")


def banned(pattern: str, *more: str) -> ClusterView:
    lines = (*(f"primitive {name} ocf:pacemaker:Dummy" for name in NAMES), f"location l '/{pattern}/' -inf: n1", *more)
    return cluster("cluster nodes=n1 fencing=no\n" + "".join(f"  {line}\n" for line in lines))


def started(view: ClusterView) -> set[str]:
    return {str(action.resource) for action in plan(view).actions if phrase(action).startswith("start ")}


@pytest.mark.needs("crm_simulate")
@pytest.mark.parametrize(
    "pattern",
    ["^web[[:digit:]]+$", r"\<web", r"web\d", "^([a-z]+_?)+_ip$", r"!web[0-9]\>", r"^[\w]", "(?i)WEB", "b+?1"],
)
def test_on_pacemaker_the_plan_is_that_of_its_scheduler(pattern: str):
    text = text_of(written_view(banned(pattern, "property cluster-infrastructure=corosync")))
    verdict = ask(text)
    assert verdict is not None
    assert started(read_view(text, NOW_MS)) == {name for name, _, _ in verdict.placement}


def test_on_hashelld_a_pattern_of_python_keeps_its_meaning():
    """Also in a configuration that came from Pacemaker."""
    view = banned(r"web\d", "property cluster-infrastructure=corosync").under(Stack.HASHELLD)
    assert set(NAMES) - started(view) == {"web1", "my-web2"}


@pytest.mark.gate
def test_there_is_no_plan_if_it_stays_unknown_whether_a_ban_applies():
    with pytest.raises(TooManySteps):
        plan(banned(r"(.*)(.*)(.*)(.*)(.*)(.*)\1\2\3\4\5\6-"))
