"""Kills and restarts one of two real daemons, and finds what went wrong in their logs."""

from __future__ import annotations

import signal
import time

from hashell.client.zmq import ZmqClient
from hashell.errors import TimedOut, Unreachable
from hashelld.wire.client import GetStatus, StatusIs
from tests.labs.loopback import START_LIMIT_S, LoopbackCluster
from tests.labs.waiting import let_pass, wait_until


HEARTBEAT = {"keepalive": "2s", "warntime": "10s", "deadtime": "30s", "initdead": "60s", "restart_grace": "30s"}
"""As they are imported from an ha.cf."""
TROUBLES = ("quorum.lost", "peer.lost", "fence.", "agent.failed", "action.failed")
BACK_S = 0.5


def troubles(cluster: LoopbackCluster) -> list[str]:
    """Lines of the daemons' logs that tell of a lost quorum, a node that was given up or fenced, or a failed action."""
    lines = (line for daemon in cluster.daemons.values() for line in daemon.log.read_text().splitlines())
    return [line for line in lines if any(f"event={name}" in line for name in TROUBLES)]


def kill_and_restart(cluster: LoopbackCluster, name: str) -> float:
    """The seconds from the restart until both nodes follow one DC again."""
    cluster[name].end(signal.SIGKILL)
    let_pass(BACK_S)
    began = time.monotonic()
    cluster[name].start()
    wait_until(
        lambda: is_one([dc_of(cluster, one) for one in cluster.daemons]),
        START_LIMIT_S,
        f"a DC after a restart of {name}",
        0.05,
    )
    return time.monotonic() - began


def is_one(dcs: list[str | None]) -> bool:
    return len(set(dcs)) == 1 and None not in dcs


def dc_of(cluster: LoopbackCluster, name: str) -> str | None:
    """Which DC with a quorum this node follows."""
    client = ZmqClient(str(cluster[name].socket))
    try:
        told = client.ask(GetStatus(), timeout_ms=500)
    except (TimedOut, Unreachable):
        return None
    finally:
        client.close()
    return told.dc if isinstance(told, StatusIs) and told.quorum.has_quorum else None
