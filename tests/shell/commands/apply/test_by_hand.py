"""What an administrator did by hand stays, unless the files name it."""

from __future__ import annotations

from pathlib import Path

import pytest

from hashell.errors import Refused
from hashell.run import run_line
from hashell.session.session import Session
from hashelld.wire import client as wire
from tests.shell.commands.apply.steps import CLUSTER, applied, runs, stored, written
from tests.shell.memory import MemoryClient, Shell


BY_HAND = {
    "resource stop web": "web: target-role=Stopped",
    "resource start web": "web: target-role=Started",
    "resource stop apps": "apps: target-role=Stopped",
    "resource stop queue": "queue: target-role=Stopped",
    "resource stop dbs": "dbs: target-role=Stopped",
    "resource demote dbs --force": "dbs: target-role=Unpromoted",
    "resource unmanage db": "db: is-managed=false",
    "resource maintenance apps": "apps: maintenance=true",
    "resource ban web node1": "web: cli-ban-web-on-node1",
    "resource ban apps node3 for 1h": "apps: cli-ban-apps-on-node3",
    "resource move web node3 --keep": "web: cli-prefer-web",
    "resource trace web": "web: op start trace_ra=1",
    "resource failback web auto --between 02:00 04:00": "web: resource-stickiness=0 with a rule",
    "node standby node1": "node1: standby=on",
    "node standby node1 for 1h": "node1: standby=on until 2027-01-15T09:00:00Z",
    "node maintenance node2": "node2: maintenance=true",
    "maintenance on": "cib-bootstrap-options: maintenance-mode=true",
    "configure property stop-all-resources=true": "cib-bootstrap-options: stop-all-resources=true",
    "configure rsc_defaults is-managed=false": "rsc-options: is-managed=false",
    "pcs resource unmanage web --monitor": "web: op monitor enabled=false",
    "resource param web set page secret:web-page": "web: page=secret:web-page",
}


@pytest.mark.gate
@pytest.mark.parametrize("prune", ["", "--prune", "--prune '*'"])
@pytest.mark.parametrize("line", BY_HAND)
def test_it_stays_and_is_no_change(line: str, prune: str, tmp_path: Path) -> None:
    shell = Shell(CLUSTER)
    run_line(shell.session, line)
    before = shell.client.cib, shell.client.serial
    same = applied(shell, written(tmp_path, CLUSTER), prune)
    assert (same["changed"], shell.client.cib, shell.client.serial) == (False, *before)
    assert BY_HAND[line] in same["kept"]

    other = CLUSTER.replace("port=80", "port=81").replace("rack=1", "rack=2").replace("=10\n", "=11\n")
    other = other.replace("Dummy\n", "Dummy meta priority=1\n").replace("queue\n", "queue meta priority=1\n")
    other = other.replace("=false", "=false batch-limit=9").replace("clone-max=2", "clone-max=3")
    file = written(tmp_path, other)
    assert applied(shell, file, prune)["kept"] == same["kept"]
    again = applied(shell, file, prune)
    assert (again["changed"], again["kept"], shell.client.serial) == (False, same["kept"], before[1] + 1)


@pytest.mark.parametrize(
    ("line", "text", "result"),
    [
        ("resource stop db", "primitive db ocf:test:Dummy meta target-role=Started", "target-role=Started"),
        ("node standby node2 for 1h", "node node2 attributes standby=off", "node node2 attributes standby=off node"),
        ("maintenance on", "property maintenance-mode=false", "maintenance-mode=false"),
        ("resource ban web node1", "location cli-ban-web-on-node1 web -5: node1", "web -5: node1"),
    ],
)
def test_files_decide_about_what_they_name(line: str, text: str, result: str, tmp_path: Path) -> None:
    shell = Shell(CLUSTER)
    shell.run(line)
    data = applied(shell, written(tmp_path, text))
    assert (data["changed"], data["kept"]) == (True, [])
    assert result in stored(shell)


def test_other_changes_by_hand_are_drift(tmp_path: Path) -> None:
    shell = Shell(CLUSTER)
    before = shell.client.cib
    for line in ("resource param web set page x", "resource meta db set priority 3", "node attribute node2 set a b"):
        shell.run(line)
    assert applied(shell, written(tmp_path, CLUSTER))["changed"]
    assert shell.client.cib == before


def test_without_keep_a_stop_is_undone(tmp_path: Path) -> None:
    shell, file = Shell(CLUSTER), written(tmp_path, CLUSTER)
    shell.run("resource stop web")
    shell.run(f"configure apply {file} --keep")
    assert not runs(shell, "web")
    shell.run(f"configure apply {file}")
    assert runs(shell, "web")


@pytest.mark.parametrize("now", ["group all cache queue", "group apps cache", ""])
def test_a_member_that_leaves_a_stopped_group_stays_stopped(now: str, tmp_path: Path) -> None:
    shell, file = Shell(CLUSTER), written(tmp_path, CLUSTER.replace("group apps cache queue", now))
    shell.run("resource stop apps")
    data = applied(shell, file, "--prune")
    assert "queue: target-role=Stopped" in data["kept"]
    assert (data["actions"], runs(shell, "cache"), runs(shell, "queue")) == ([], False, False)
    assert not applied(shell, file, "--prune")["changed"]


def test_maintenance_stays_if_the_files_have_no_properties(tmp_path: Path) -> None:
    shell, file = Shell("node node1\nproperty batch-limit=3\n"), written(tmp_path, "node node1\n")
    shell.run("maintenance on")
    assert applied(shell, file, "--prune")["changed"]
    assert stored(shell) == "node node1 property cib-bootstrap-options: maintenance-mode=true"
    assert not applied(shell, file, "--prune")["changed"]


def test_a_restart_that_maintenance_puts_off_is_told(tmp_path: Path) -> None:
    shell = Shell(CLUSTER)
    shell.run("maintenance on")
    told = shell.run(f"apply {written(tmp_path, CLUSTER.replace('port=80', 'port=81'))}")
    assert "a restart may come when that ends: web." in repr(told)


def test_the_stop_of_another_teams_resource_is_not_listed(tmp_path: Path) -> None:
    shell = Shell(CLUSTER)
    shell.run("resource stop web apps")
    assert applied(shell, written(tmp_path, "primitive cache ocf:test:Dummy"))["kept"] == ["apps: target-role=Stopped"]


class Overtaken(MemoryClient):
    """Somebody else runs a line just before the first commit arrives."""

    line = ""

    def ask(self, request: wire.Request, timeout_ms: int = 10_000) -> wire.Answer:
        if isinstance(request, wire.MakeCommit) and self.line:
            line, self.line = self.line, ""
            run_line(Session(self), line)
        return super().ask(request, timeout_ms)


def overtaken(line: str) -> Shell:
    shell = Shell()
    shell.client = Overtaken(CLUSTER)
    shell.client.line = line
    shell.session.talk_to(shell.client)
    return shell


def test_a_stop_between_reading_and_commit_is_kept(tmp_path: Path) -> None:
    shell = overtaken("resource stop web")
    data = applied(shell, written(tmp_path, CLUSTER.replace("port=80", "port=81")))
    assert (data["kept"], data["actions"], data["outage"]) == (["web: target-role=Stopped"], [], False)
    assert "port=81 meta target-role=Stopped" in stored(shell, "web")


def test_with_a_version_such_a_stop_is_a_conflict(tmp_path: Path) -> None:
    shell = overtaken("resource stop web")
    with pytest.raises(Refused, match=r"web was changed after version 3\.node1:1"):
        applied(shell, written(tmp_path, CLUSTER.replace("port=80", "port=81")), "--if-version 3.node1:1")
    assert "port=80 meta target-role=Stopped" in stored(shell, "web")


def test_the_record_of_a_rolling_run_is_not_pruned(tmp_path: Path) -> None:
    shell = Shell(f"{CLUSTER}property hashell-rolling: node=node1\n")
    assert not applied(shell, written(tmp_path, CLUSTER), "--prune")["changed"]
