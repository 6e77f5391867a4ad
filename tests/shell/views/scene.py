"""The status of a cluster in trouble."""

from __future__ import annotations

from hashell.outcomes import WARNING, Finding, StatusReport
from hashell.outcomes.status import Instance, Leftover, NodeLine
from hashelld.model.ids import Epoch, Version
from hashelld.wire.client import LinkStatus, QuorumStatus, StatusIs


EPOCH = Epoch(3, "node1")
UNSAFE = "stonith-enabled=false: the resources of a lost node start elsewhere although it is not fenced"
TROUBLE = StatusReport(
    status=StatusIs(
        cluster="web",
        node="node1",
        dc="node1",
        epoch=EPOCH,
        phase="executing",
        version=Version(EPOCH, 17),
        quorum=QuorumStatus(
            has_quorum=True,
            votes=2,
            total=3,
            reason="2 of 3 votes",
            unsafe=(UNSAFE,),
        ),
        links=(
            LinkStatus(node="node2", presence="alive", silence_ms=40),
            LinkStatus(node="node3", presence="lost", silence_ms=4000),
        ),
        nodes=(),
        in_flight=("web_start_0@node1",),
        pending=2,
        blocked=("db: no node can run it",),
    ),
    nodes=(
        NodeLine(node="node1", state="online", is_dc=True, resources=2),
        NodeLine(node="node2", state="standby", resources=1),
        NodeLine(node="node3", state="offline"),
    ),
    instances=(
        Instance(resource="web", agent="ocf:hashell:WebServer", role="Started", nodes=("node1",)),
        Instance(resource="cache", agent="ocf:hashell:Dummy", role="Stopped", note="to be stopped", is_to_stop=True),
        Instance(
            resource="fs",
            agent="ocf:heartbeat:Filesystem",
            role="Started",
            nodes=("node1",),
            group="apps",
            container="group",
        ),
        Instance(
            resource="db",
            agent="ocf:heartbeat:pgsql",
            role="Stopped",
            group="apps",
            container="group",
            failures=("start failed: not installed (psql is missing) on node1",),
            fail_counts=(("node1", 3),),
        ),
        Instance(
            resource="dlm",
            agent="ocf:pacemaker:controld",
            role="Started",
            nodes=("node1", "node2"),
            group="dlm-clone",
            container="clone",
            is_managed=False,
        ),
    ),
    leftovers=(Leftover(constraint="cli-ban-web-on-node2", resource="web", node="node2", is_ban=True),),
    findings=(
        Finding(
            WARNING,
            "failure",
            "FAILED",
            "db: start failed: not installed (psql is missing) on node1",
            command="resource cleanup db",
        ),
        Finding(WARNING, "blocked", "BLOCKED", "db: no node can run it"),
        Finding(WARNING, "leftover", "MOVED", "web is banned from node2", command="resource clear web"),
        Finding(WARNING, "unsafe", "UNSAFE", UNSAFE),
    ),
)
