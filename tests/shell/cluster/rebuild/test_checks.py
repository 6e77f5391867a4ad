"""What `resource rebuild` refuses before it changes anything."""

from __future__ import annotations

import pytest

from hashell.cluster.rebuild.checks import bans_of, defects, in_standby, is_other_database, layout_on
from hashell.cluster.ssh.answer import Answer
from hashell.errors import Refused
from hashelld.cib.agents_values import keeping
from hashelld.cib.view import ClusterView
from hashelld.model.ids import NodeId, ResourceId
from tests.build import cluster


N2 = NodeId("n2")


def view_with(*lines: str) -> ClusterView:
    database = ("primitive db ocf:heartbeat:pgsql params pgdata=/data", "clone db-ha db meta promotable=true")
    return cluster("cluster nodes=n1,n2\n" + "".join(f"  {line}\n" for line in (*database, *lines)))


def told(**facts: str) -> Answer:
    usual = {"identifier": "7", "source": "7", "version": "17", "size_kib": "1024000", "free_kib": "2048000"}
    return Answer(code=0, facts=tuple((name, (value.encode(),)) for name, value in (usual | facts).items()))


@pytest.mark.parametrize(
    ("line", "why"),
    [
        ("node n2 attributes maintenance=on", "node ready n2"),
        ("property maintenance-mode=true", "not managed"),
        ("rsc_defaults target-role=Stopped", "is stopped"),
        ("location away db-ha rule -inf: #uname ne n1", "A constraint keeps"),
    ],
)
def test_the_cluster_must_be_able_to_start_the_standby(line: str, why: str) -> None:
    with pytest.raises(Refused, match=why):
        layout_on(view_with(line), "db-ha", N2, is_target=True)


def test_holds_and_bans_are_no_obstacle_and_a_ban_of_the_promoted_role_stays() -> None:
    view = view_with(
        "location hashell-held-db-on-n2 db-ha -inf: n2",
        "location rebuild-db-ha-on-n2 db-ha -inf: n2",
        "location cli-ban-db-on-n2 db -inf: n2",
        "location cli-ban-db-ha-on-n2 db-ha role=Promoted -inf: n2",
    )
    assert layout_on(view, "db", N2, is_target=True).datadir == "/data"
    assert bans_of(view.cib, ResourceId("db-ha"), N2) == ["cli-ban-db-on-n2", "rebuild-db-ha-on-n2"]


@pytest.mark.parametrize(
    ("facts", "why"),
    [
        ({"version": "15"}, "has PostgreSQL 15, but the primary has 17"),
        ({"source": "8"}, "from another database"),
        ({"free_kib": "1024000"}, "needs 1164 MiB"),
    ],
)
def test_the_machine_must_fit_the_primary(facts: dict[str, str], why: str) -> None:
    (found,) = defects("n2", told(), told(**facts), is_active=False)
    assert why in found


def test_the_room_of_an_interrupted_copy_counts_as_free() -> None:
    assert not list(defects("n2", told(), told(free_kib="1024000", leftover_kib="500000"), is_active=False))


def test_missing_data_is_no_other_database() -> None:
    assert [is_other_database(told(), told(identifier=one)) for one in ("7", "", "8")] == [False, False, True]


def test_a_rollback_neither_begins_nor_ends_a_rebuild() -> None:
    during, after = view_with("location rebuild-db-ha-on-n2 db-ha -inf: n2").cib, view_with().cib
    assert keeping(after, during, {}, is_earlier=True).cib == after
    assert keeping(during, after, {}, is_earlier=True).cib == during


def test_a_node_in_standby_gets_a_copy() -> None:
    view = view_with("node n2 attributes standby=on")
    assert layout_on(view, "db-ha", N2, is_target=True).datadir == "/data"
    assert in_standby(view) == {N2}
