"""What stays of agents' values when another configuration is wanted, if only their names tell, as with Pacemaker."""

from __future__ import annotations

import pytest

from hashelld.cib.agents_values import keeping, usual_agent
from hashelld.cib.diff import difference, rebase
from hashelld.cib.edit import apply
from tests.build import configuration


DB = "primitive db ocf:x:A\n"
BAN = "location drbd-fence-by-handler-r0-db db rule -inf: #uname ne n2\n"


@pytest.mark.parametrize(
    ("now", "wanted", "is_earlier", "result"),
    [
        ("node n1 attributes master-db=9", "node n1 attributes master-db=1 rack=7", False, "master-db=9 rack=7"),
        ("node n1 attributes db-data-status=LATEST rack=7", "node n1", True, "db-data-status=LATEST"),
        ("node n1 attributes rack=1", "node n1 attributes rack=7 master-db=1", True, "rack=7"),
        ("node n1 attributes rack=1", "node n1 attributes rack=7 master-db=1", False, "rack=7 master-db=1"),
        ("", "node n1 attributes rack=7 master-db=1", True, "rack=7"),
    ],
)
def test_attributes_of_a_node(now: str, wanted: str, is_earlier: bool, result: str) -> None:
    kept = keeping(configuration(now), configuration(wanted), {}, is_earlier=is_earlier)
    assert kept.cib == configuration(f"node n1 attributes {result}")


def test_sets_of_properties_and_bans_of_drbd_stay_in_their_places() -> None:
    now = configuration(f"property redis_replication: db_REPL_INFO=n2\n{DB}{BAN}primitive web ocf:x:A")
    kept = keeping(now, configuration(f"{DB}primitive web ocf:x:A"), {}, is_earlier=True)
    assert (kept.cib, kept.names) == (now, ("db_REPL_INFO", "drbd-fence-by-handler-r0-db"))


def test_the_ban_of_a_resource_goes_with_it() -> None:
    assert keeping(configuration(DB + BAN), configuration(""), {}, is_earlier=True).names == ()


@pytest.mark.parametrize(("values", "agent"), [("master-db=1", "db"), ("master-db=1 standby=on", ""), ("rack=7", "")])
def test_a_commit_is_an_agent_s_if_it_changes_only_its_values(values: str, agent: str) -> None:
    before = configuration("node n1")
    assert usual_agent(before, difference(before, configuration(f"node n1 attributes {values}"))) == agent


def test_changes_of_different_attributes_of_a_node_are_merged() -> None:
    base, theirs, ours = (configuration(f"node n1 attributes {values}") for values in ("a=1 b=1", "a=2 b=1", "a=1 c=3"))
    edits, conflicts = rebase(base, theirs, difference(base, ours))
    assert (apply(theirs, edits), conflicts) == (configuration("node n1 attributes a=2 c=3"), ())
    assert rebase(base, theirs, difference(base, configuration("node n1 attributes a=3 b=1")))[1]
