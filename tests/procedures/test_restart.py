"""`cluster restart` of all nodes, from a node whose own daemon is down."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from tests.procedures.clusters import Cluster, found
from tests.procedures.site import HERE, NEEDS, Site


pytestmark = [pytest.mark.slow, pytest.mark.needs(*NEEDS)]
DROP_IN = "/etc/systemd/system/hashelld.service.d/broken.conf"


@pytest.fixture(scope="module")
def site(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Site]:
    with Site(tmp_path_factory.mktemp("restart"), Cluster.TICKET.hosts, []) as made:
        found(made, Cluster.TICKET)
        yield made


def test_the_service_runs_on(site: Site) -> None:
    with site.undisturbed():
        site.give("cluster", "stop").ok()
        site.give("cluster", "restart", "node2", HERE).ok()


def test_its_repetition_on_the_node_that_has_failed_ends_the_maintenance(site: Site) -> None:
    site[HERE].write(DROP_IN, "[Service]\nExecStart=\nExecStart=/nonexistent\n")
    site.sh(HERE, "systemctl daemon-reload")
    with site.undisturbed():
        assert "The maintenance lasts" in site.give("cluster", "restart", "--all").err
        site.sh(HERE, f"rm {DROP_IN}; systemctl daemon-reload")
        site.give("cluster", "restart", "--all").ok()
    assert {one["kind"] for one in site.findings()}.isdisjoint({"procedure", "maintenance"})
