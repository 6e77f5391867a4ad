"""Every part of the shell takes a clone for promotable exactly when the policy engine does."""

from __future__ import annotations

from pathlib import Path

import pytest

from hashell.errors import Refused
from hashell.outcomes import Checked, CheckState, StatusReport
from hashell.status.monitoring.cluster_metrics import cluster_metrics
from hashelld.cib.view import ClusterView
from hashelld.core.dc.services import nature_of
from hashelld.policy.state.expand import expand
from tests.shell.conftest import Run
from tests.shell.memory import Shell
from tests.web.pages.scene import ADMIN, read


CLUSTER = """
node node1
node node2
node node3
property stonith-enabled=false
primitive db ocf:test:Stateful op monitor interval=10s role=Promoted op monitor interval=11s role=Unpromoted
"""
CLONES = {
    "ms dbs db": True,
    "ms dbs db meta promotable=false": True,
    "promotable dbs db": True,
    **{f"clone dbs db meta promotable={word}": True for word in ("true", "yes", "1", "on", "Y", "TRUE")},
    "clone dbs db\nrsc_defaults promotable=true": True,
    "clone dbs db meta 1: promotable=false meta 2: promotable=true": True,
    "primitive other ocf:hashell:Dummy meta $roles:x=true\nclone dbs db meta @roles:promotable": True,
    "group inner db\nms dbs inner": True,
    "clone dbs db": False,
    "clone dbs db meta promotable=no": False,
    "clone dbs db meta promotable=false\nrsc_defaults promotable=true": False,
    "clone dbs db meta 1: promotable=true meta 2: promotable=false": False,
}


def summary(shell: Shell) -> str:
    checked = shell.run("check")
    assert isinstance(checked, Checked)
    return "" if checked.state is CheckState.OK else checked.summary.partition(":")[0]


@pytest.mark.parametrize(("text", "is_promotable"), CLONES.items())
def test_all_agree_on_whether_a_clone_is_promotable(text: str, is_promotable: bool) -> None:
    shell = Shell(CLUSTER + text)  # No agent has given a node a promotion score.
    cib, inner = shell.client.cib, "inner" if "group" in text else ""
    assert expand(ClusterView(cib=cib)).by_id["dbs"].is_promotable is is_promotable
    assert nature_of(cib, "db").is_promotable is is_promotable

    assert summary(shell) == ("dbs has no promoted instance" if is_promotable else "")
    report = shell.run("status")
    assert isinstance(report, StatusReport)
    (shown,) = {instance.container for instance in report.instances if instance.resource == "db"}
    assert shown == ("promotable clone" if is_promotable else "clone") + (" of group inner" if inner else "")
    assert ("dbs has no promoted instance" in read(shell, "/", ADMIN).text) is is_promotable
    resources = next(m for m in cluster_metrics(report, cib, 0) if m.name.endswith("_resources"))
    assert {(at["clone"], at["group"]) for at, _ in resources.samples if at["resource"] == "db"} == {("dbs", inner)}

    if is_promotable:
        shell.run("resource demote dbs")
        assert summary(shell) == ""
    else:
        with pytest.raises(Refused, match="not a promotable clone"):
            shell.run("resource demote dbs")


@pytest.mark.parametrize(
    "text",
    [
        " meta target-role=Slave\nms dbs db",
        "\nms dbs db meta master-max=0",
        "\nclone dbs db meta promotable=true promoted-max=0",
        "\nms dbs db\nrsc_defaults target-role=Unpromoted",
    ],
)
def test_no_promoted_instance_is_missed_where_none_is_wanted(text: str) -> None:
    assert summary(Shell(CLUSTER.rstrip() + text)) == ""


@pytest.mark.parametrize("line", ["pcs resource config", "pcs resource move db node1", "resource why dbs", "status"])
def test_an_ms_is_shown_and_treated_like_a_promotable_clone(run: Run, tmp_path: Path, line: str) -> None:
    answers = []
    for text in ("ms dbs db", "clone dbs db meta promotable=true"):
        (tmp_path / "cib.crm").write_text(CLUSTER + text)
        answers.append(run(*line.split()))
    assert answers[0] == answers[1]
