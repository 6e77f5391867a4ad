"""What needs a resource, and what it needs, while it cannot stop."""

from __future__ import annotations

import pytest

from hashell.planning.explain import explain
from hashelld.policy.plan import plan
from tests.build import cluster


LINES = """
cluster nodes=n1,n2,n3 fencing=no
  primitive disk ocf:pacemaker:Dummy
  primitive pool ocf:pacemaker:Dummy
  primitive web ocf:pacemaker:Dummy
  primitive log ocf:pacemaker:Dummy
  group apps web log
{lines}
active disk on n1
active web on n2
active log on n2
node n1 standby
"""
PRIMITIVE = "  order o Mandatory: disk apps"
GROUP = "  group storage disk pool\n  order o Mandatory: storage apps\nactive pool on n1"


@pytest.mark.parametrize("lines", [PRIMITIVE, GROUP], ids=["primitive", "group"])
@pytest.mark.parametrize("failed", ["web", "log"])
def test_what_a_stuck_group_needs_keeps_running(lines: str, failed: str) -> None:
    transition = plan(cluster(LINES.format(lines=lines) + f"failed {failed} stop on n2 rc=1\n"))
    assert not [action.label for action in transition.actions if action.operation == "stop" and action.node == "n1"]
    reasons = {blocked.resource: blocked.reason for blocked in transition.blocked if blocked.node == "n1"}
    assert f"{failed}: stop failed on n2" in reasons["disk"]


@pytest.mark.parametrize("lines", [PRIMITIVE, GROUP], ids=["primitive", "group"])
def test_without_a_failure_it_moves(lines: str) -> None:
    transition = plan(cluster(LINES.format(lines=lines)))
    assert "disk_stop_0@n1" in [action.label for action in transition.actions]


WATCHED = """
cluster nodes=n1,n2,n3 fencing=no
  primitive disk ocf:pacemaker:Dummy op monitor interval=5s meta target-role={role}
  primitive web ocf:pacemaker:Dummy
  {then}
  order o Mandatory: disk {name}
active disk on n3
failed disk stop on n3 rc=1
"""


@pytest.mark.parametrize("role", ["Started", "Stopped"])
@pytest.mark.parametrize(("then", "name"), [("", "web"), ("clone webs web", "webs")])
def test_nothing_starts_after_what_could_not_stop(role: str, then: str, name: str) -> None:
    transition = plan(cluster(WATCHED.format(role=role, then=then, name=name)))
    labels = [action.label for action in transition.actions]
    assert not [label for label in labels if label.startswith("web_start")]
    assert "disk_monitor_5000@n3" in labels, "it still runs, so it is monitored"
    assert (
        "cannot start: waits for disk: stop failed on n3" in {b.resource: b.reason for b in transition.blocked}["web"]
    )


CHAIN = """
cluster nodes=n1,n2 fencing=no
  primitive disk ocf:pacemaker:Dummy
  {disks}
  primitive pool ocf:pacemaker:Dummy
  primitive web ocf:pacemaker:Dummy
  order o1 Mandatory: {name} pool
  order o2 Mandatory: pool web
active disk on n1
active pool on n1
active web on n1
node n1 standby
failed web stop on n1 rc=1
"""


@pytest.mark.parametrize(("disks", "name"), [("", "disk"), ("clone disks disk", "disks")])
def test_everything_below_a_stuck_resource_keeps_running(disks: str, name: str) -> None:
    """Pacemaker's plan is invalid here: it would wait for ever, and would not say why."""
    transition = plan(cluster(CHAIN.format(disks=disks, name=name)))
    assert not [action.label for action in transition.actions if "_stop_" in action.label]
    assert "web: stop failed on n1" in {b.resource: b.reason for b in transition.blocked}["disk"]


COPIES = """
cluster nodes=n1,n2 fencing=no
  primitive disk ocf:pacemaker:Dummy
  clone disks disk
  primitive pool ocf:pacemaker:Dummy
  primitive web ocf:pacemaker:Dummy
  group store pool web
  primitive log ocf:pacemaker:Dummy
  clone logs log
  order o1 Mandatory: disks store
  order o2 Mandatory: store logs
active disk on n1
active pool on n1
active web on n1
active log on n1
node n1 standby
failed log stop on n1 rc=1
"""


def test_nobody_waits_for_an_instance_that_cannot_stop() -> None:
    labels = [action.label for action in plan(cluster(COPIES)).actions if action.operation == "stop"]
    assert labels == ["web_stop_0@n1", "pool_stop_0@n1", "disk_stop_0@n1"]


def changes(description: str) -> list[str]:
    return [a.label for a in plan(cluster(description)).actions if a.node is not None and not a.interval_ms]


MIRROR = """
cluster nodes=n1,n2 fencing=no
  primitive disk ocf:pacemaker:Stateful
  clone mirror disk meta promotable=true
  location able mirror rule $role=Promoted 5: defined #uname
  primitive fs ocf:pacemaker:Dummy
  primitive web ocf:pacemaker:Dummy
  group apps fs web
  order o Mandatory: mirror:promote apps:start
active disk on n2
"""


@pytest.mark.parametrize(
    "change",
    [
        "node n1 standby",
        "  location move mirror role=Promoted inf: n2",
        "  location ban mirror -inf: n1",
        "failed disk monitor on n1 rc=9 interval=10s",
    ],
)
def test_a_promoted_instance_stays_for_a_stuck_group(change: str) -> None:
    """It is not stopped without a demote, and no second one is promoted."""
    healthy = f"{MIRROR}promoted disk on n1\nactive fs on n1\n{change}\n"
    stuck = f"{healthy}failed fs stop on n1 rc=1\n"
    assert "disk_demote_0@n1" in changes(healthy)
    assert changes(stuck) == []
    reasons = [notice.reason for notice in plan(cluster(stuck)).blocked if notice.resource == "disk"]
    assert any(reason.startswith("cannot demote") and "fs: stop failed on n1" in reason for reason in reasons), reasons
    why = explain(cluster(stuck), "mirror")
    assert [(part.node, part.role) for part in why.parts] == [("n1", "Promoted"), ("n2", "Unpromoted")]
    assert "promoted on n1" in why.summary
    assert "fs: stop failed on n1" in why.parts[0].summary


def test_nothing_is_promoted_beside_a_stuck_instance_whose_role_is_unknown() -> None:
    unknown = f"{MIRROR}failed disk monitor on n1 rc=1 interval=0 count=0\nnode n1 standby\n"
    assert changes(unknown)[:2] == ["disk_stop_0@n1", "disk_promote_0@n2"]
    assert changes(f"{unknown}failed disk stop on n1 rc=1\n") == []


def test_a_promoted_instance_goes_on_beside_one_whose_role_is_unknown() -> None:
    unknown = "failed disk monitor on n1 rc=1 interval=0 count=0\nfailed disk stop on n1 rc=1\n"
    assert changes(f"{MIRROR}promoted disk on n2\ngroup apps on n2\n{unknown}") == []


LAYERS = """
cluster nodes=n1,n2 fencing=no
  primitive disk ocf:pacemaker:Dummy
  {base} base disk meta target-role=Stopped
  primitive pool ocf:pacemaker:Dummy
  clone pools pool
  primitive web ocf:pacemaker:Dummy
  clone webs web meta interleave=true
  order o1 Mandatory: base pools
  order o2 Mandatory: pools webs
active disk on {nodes}
active pool on n1 n2
active web on n1
failed web stop on n1 rc=1
"""


@pytest.mark.parametrize(("base", "nodes", "stops"), [("group", "n2", []), ("clone", "n1 n2", ["disk_stop_0@n2"])])
def test_an_instance_that_has_to_stay_keeps_what_it_needs(base: str, nodes: str, stops: list[str]) -> None:
    assert [label for label in changes(LAYERS.format(base=base, nodes=nodes)) if label.startswith("disk")] == stops


def test_what_was_told_to_stop_names_the_stuck_resource_that_needs_it() -> None:
    blocked = plan(cluster(LAYERS.format(base="group", nodes="n2"))).blocked
    (reason,) = (notice.reason for notice in blocked if notice.resource == "disk")
    assert reason.startswith("cannot stop: waits for pool")
    assert "web: stop failed on n1" in reason


UNRECOVERED = """
cluster nodes=n1 fencing=no
  primitive disk ocf:pacemaker:Dummy op monitor interval=5s
  primitive web ocf:pacemaker:Dummy
  primitive log ocf:pacemaker:Dummy
  order o1 Mandatory: disk web
  order o2 Mandatory: disk log
active disk on n1
active web on n1
failed web stop on n1 rc=1
"""


def test_nothing_starts_after_a_failed_resource_that_has_to_stay() -> None:
    assert changes(UNRECOVERED) == ["log_start_0@n1"]
    assert changes(f"{UNRECOVERED}failed disk monitor on n1 rc=7\n") == []


GAP = """
cluster nodes=n1 fencing=no
  primitive disk ocf:pacemaker:Dummy
  primitive fs ocf:pacemaker:Dummy
  primitive web ocf:pacemaker:Dummy
  group apps disk fs web meta target-role=Stopped
active disk on n1
active web on n1
"""


def test_a_stuck_member_keeps_the_earlier_ones_although_one_in_between_is_stopped() -> None:
    assert changes(GAP) == ["web_stop_0@n1", "disk_stop_0@n1"]
    assert changes(f"{GAP}failed web stop on n1 rc=1\n") == []


PAIRED = """
cluster nodes=n1,n2 fencing=no
  primitive lock ocf:pacemaker:Dummy
  clone locks lock
  primitive disk ocf:pacemaker:Stateful
  clone mirror disk meta promotable=true interleave=true
  location able mirror rule $role=Promoted 5: defined #uname
  colocation with inf: mirror locks
active lock on n1 n2
promoted disk on n1
active disk on n2
failed lock stop on n1 rc=1
"""


def test_an_unmanaged_promoted_instance_counts_although_it_has_lost_its_partner() -> None:
    assert "disk_promote_0@n2" in changes(PAIRED)
    assert changes(f"{PAIRED}node n1 maintenance\n") == []
