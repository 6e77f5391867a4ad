"""No earlier configuration changes or brings back the ban that DRBD's handler writes."""

from __future__ import annotations

from pathlib import Path

import pytest

from hashell.compat.pacemaker.cluster import LiveCluster
from hashell.compat.pacemaker.run import answered
from hashelld.cib.moves import node_of
from hashelld.model.constraint import Location
from tests.shell.memory import WEB, Shell


pytestmark = pytest.mark.gate

BAN = "drbd-fence-by-handler-r0-data"


def allow_only(shell: Shell, node: str | None) -> None:
    if shell.client.cib.find(BAN):
        shell.run(f"configure delete {BAN}")
    if node:
        shell.run(f"configure location {BAN} data rule role=Promoted -inf: '#uname' ne {node}")


def allowed(shell: Shell) -> str | None:
    ban = shell.client.cib.find(BAN)
    return node_of(ban) if isinstance(ban, Location) else None


@pytest.fixture
def shell() -> Shell:
    """Version 2 has a ban."""
    made = Shell(f"{WEB}primitive disk ocf:test:Dummy\nclone data disk meta promotable=true")
    allow_only(made, "node1")
    return made


@pytest.mark.parametrize("now", [None, "node2"])
@pytest.mark.parametrize(
    "line",
    [
        "configure rollback 2",
        "configure revert -1",
        "configure load replace {}.crm",
        "configure load update {}.crm",
        "configure apply {}.crm",
        "apply {}.crm",
        "pcs cluster cib-push {}.xml",
    ],
)
def test_the_present_ban_stays(shell: Shell, line: str, now: str | None, tmp_path: Path) -> None:
    shell.run(f"configure save {tmp_path}/old.crm")
    shell.run(f"pcs cluster cib {tmp_path}/old.xml")
    allow_only(shell, now)
    shell.run(line.format(tmp_path / "old"))
    assert allowed(shell) == now


def test_it_follows_a_clone_that_gets_its_old_name_back(shell: Shell, tmp_path: Path) -> None:
    shell.run(f"configure save {tmp_path}/old.crm")
    allow_only(shell, "node2")
    shell.run("configure rename data mirror --force")
    shell.run(f"configure load replace {tmp_path}/old.crm --force")
    assert allowed(shell) == "node2"


@pytest.mark.parametrize("is_lifted", [False, True])
def test_a_deleted_resource_comes_back_only_with_a_ban_that_still_held(shell: Shell, is_lifted: bool) -> None:
    shell.run("configure set disk.meta.priority 1")
    shell.run("configure set data.meta.priority 1 --force")
    if is_lifted:
        allow_only(shell, None)
    shell.run("configure delete data disk --cascade")
    shell.run("configure rollback 4 --force")
    assert allowed(shell) == (None if is_lifted else "node1")


def test_the_handler_changes_it_with_a_patch(shell: Shell) -> None:
    cluster = LiveCluster(shell.session)
    old = answered(cluster, "cibadmin", ("-Q",)).out
    patch = answered(cluster, "crm_diff", ("-O", old, "-N", old.replace('value="node1"', 'value="node2"'))).out
    assert answered(cluster, "cibadmin", ("--patch", "-X", patch)).code == 0
    assert answered(cluster, "cibadmin", ("--replace", "-X", old)).code == 0
    assert allowed(shell) == "node2"
