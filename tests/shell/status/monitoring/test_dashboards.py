"""Dashboards have data: our own, and those that were made for ha_cluster_exporter."""

from __future__ import annotations

import json
from collections.abc import Iterator
from contextlib import ExitStack
from typing import Any

import pytest

from hashell.outcomes import Listing
from tests.labs.waiting import wait_until
from tests.shell.memory import Shell
from tests.shell.status.monitoring.prometheus import LIMIT_S, Prometheus
from tests.shell.status.monitoring.troubled import DISK, JOB, OTHER_JOB, Troubled


pytestmark = [pytest.mark.slow, pytest.mark.needs("prometheus", "fence_dummy")]

SUM, COUNT, PLAIN = "sum by ({by}) ({metric})", "count by ({by}) ({metric} == 1)", "{metric}"
ASKED = (
    ("pacemaker_nodes", 'status="online"', COUNT, "job, node", 2),
    ("pacemaker_nodes", 'status="unclean"', SUM, "node", 3),
    ("pacemaker_nodes", "", SUM, "type", 1),
    ("pacemaker_nodes", "", SUM, "status", 9),
    ("pacemaker_resources", 'status="active"', COUNT, "job, node, resource", 5),
    ("pacemaker_resources", "", SUM, "agent, node, resource, role, status", 30),
    ("pacemaker_resources", "", SUM, "status", 5),
    ("pacemaker_migration_threshold", "", SUM, "node, resource", 12),
    ("pacemaker_fail_count", "", SUM, "node, resource", 12),
    ("pacemaker_node_attributes", 'name="colour"', PLAIN, "", 1),
    ("pacemaker_location_constraints", "", "clamp({metric}, -1000000, 1000000)", "", 6),
    ("pacemaker_config_last_change", "", "1000 * {metric}", "", 1),
    ("corosync_quorate", "", SUM, "job", 1),
    ("corosync_ring_errors", "", PLAIN, "", 1),
    *(
        ("corosync_quorum_votes", f'type="{kind}"', PLAIN, "", 1)
        for kind in ("expected_votes", "highest_expected", "total_votes", "quorum")
    ),
)
"""What dashboards for ha_cluster_exporter ask: metric, labels, what is computed by which labels; the number of rows."""
DC_MACHINE = """
label_replace(ha_cluster_pacemaker_nodes{status="dc"} == 1, "ip", "$1", "instance", "(.*):.*")
* on (node, ip) group_left ()
label_replace(label_replace(node_uname_info, "node", "$1", "nodename", "(.*)"), "ip", "$1", "instance", "(.*):.*")
"""
"""They show the metrics of the DC. They find it by its name, which has to be that of the machine, and its address."""


@pytest.fixture(scope="module")
def cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Troubled]:
    with ExitStack() as stack:
        yield Troubled(tmp_path_factory.mktemp("troubled"), stack)


def test_dashboards_of_other_clusters_find_their_data(cluster: Troubled) -> None:
    found = cluster.prometheus.query(DC_MACHINE)
    assert len(found) == 1
    where = f'instance="{found[0][0]["instance"]}"'
    rows = {}
    for name, labels, shape, by, _ in ASKED:
        metric = f"ha_cluster_{name}{{{', '.join(filter(None, (where, labels)))}}}"
        rows[name, labels, by] = len(cluster.prometheus.query(shape.format(metric=metric, by=by)))
    assert rows == {(name, labels, by): count for name, labels, _, by, count in ASKED}
    disks = cluster.prometheus.query(f'count by (device, status) (ha_cluster_sbd_devices{{job="{OTHER_JOB}"}})')
    assert disks == [({"device": DISK, "status": "healthy"}, 1)]


def dashboard() -> dict[str, Any]:
    printed = Shell().run("metrics --dashboard")
    assert isinstance(printed, Listing)
    found: dict[str, Any] = json.loads(printed.text)
    return found


def silent(prometheus: Prometheus) -> set[tuple[str, str]]:
    """The queries of our dashboard without data."""
    ours = f'job="{JOB}", instance=~".*"'
    return {
        (panel["title"], target["refId"])
        for panel in dashboard()["panels"]
        for target in panel["targets"]
        if not prometheus.query(target["expr"].replace('instance=~"$instance"', ours))
    }


def test_every_query_of_our_dashboard_has_data_when_something_is_wrong(cluster: Troubled) -> None:
    before = silent(cluster.prometheus)
    assert {title for title, _ in before} <= {"What is wrong now"}
    cluster.lose_quorum()
    wait_until(lambda: not before & silent(cluster.prometheus), LIMIT_S, "the other queries have data, too", 0.5)
