"""`hashell demo --script failover`: a service moves by command and after a failure; a client measures interruptions."""

from __future__ import annotations

import time
from typing import Final

import msgspec

from hashell.configuration.objects import with_attribute
from hashell.demo.cluster import SETTLE_S, Watcher, configuration
from hashell.demo.nodes import ADDRESS, NAMES, DemoCluster
from hashell.demo.polling import Move, Poller
from hashell.errors import TimedOut
from hashell.status.overview import report
from hashell.views.progress import Progress
from hashelld.model.ids import NodeId


FIRST, SECOND, THIRD = NAMES
OTHERS: Final = frozenset({SECOND, THIRD})


class Measured(msgspec.Struct, frozen=True, kw_only=True):
    """The results of the script, in milliseconds, as measured by the client."""

    founded_ms: int
    started_ms: int
    standby_gap_ms: int
    online_gap_ms: int
    failover_gap_ms: int
    requests: int
    total_ms: int


def run_failover(cluster: DemoCluster, progress: Progress) -> Measured:
    """Run the script. Raises `TimedOut` or `Refused` if a step fails."""
    begun = time.monotonic()
    founded_ms = _form_cluster(cluster, progress)
    with Watcher(cluster, cluster.nodes[1], progress) as watcher, Poller(ADDRESS, cluster.web_port) as poller:
        started_ms = _configure(cluster, watcher, poller, progress)
        standby = _standby(watcher, poller, progress, value="on")
        online = _standby(watcher, poller, progress, value=None)
        failover = _kill(cluster, watcher, poller, progress)
        asked = poller.asked
    measured = Measured(
        founded_ms=founded_ms,
        started_ms=started_ms,
        standby_gap_ms=standby.gap_ms,
        online_gap_ms=online.gap_ms,
        failover_gap_ms=failover.gap_ms,
        requests=asked,
        total_ms=_since(begun),
    )
    progress.heading("Interruptions measured by the client")
    progress.text(
        f"node standby  {measured.standby_gap_ms:>5} ms\n"
        f"node online   {measured.online_gap_ms:>5} ms\n"
        f"node killed   {measured.failover_gap_ms:>5} ms, including 600 ms until the node counts as lost\n"
        f"The client sent {asked} requests.\n"
        "The demo has no fencing, and sets takeover_delay to 0: a real cluster first makes sure that the node is off.",
        indent="  ",
    )
    return measured


def _since(begun: float) -> int:
    return round((time.monotonic() - begun) * 1000)


def _form_cluster(cluster: DemoCluster, progress: Progress) -> int:
    begun = time.monotonic()
    progress.heading("Three daemons on this machine")
    cluster.start()
    progress.event(f"hashelld started for {', '.join(NAMES)}; all files are in {cluster.folder}")
    with Watcher(cluster, cluster.nodes[1], progress) as watcher:
        status = watcher.wait_founded()
    took = _since(begun)
    progress.event(f"they form a cluster: {status.quorum.reason}, DC is {status.dc}", f"{took} ms")
    return took


def _configure(cluster: DemoCluster, watcher: Watcher, poller: Poller, progress: Progress) -> int:
    progress.heading("A web server and a group, in crmsh's language")
    text = configuration(cluster.web_port)
    progress.text(text.removesuffix("\n"), indent="    ")
    begun = time.monotonic()
    watcher.configure(text)
    progress.event("committed, and stored by a quorum of nodes", f"{_since(begun)} ms")
    with progress.waiting(f"waiting until web answers from {FIRST}"):
        seen = poller.wait_for(frozenset({FIRST}), SETTLE_S)
    if seen is None:
        raise TimedOut(f"The web server did not answer from {FIRST} within {SETTLE_S:g} s.")
    took = round((seen.at - begun) * 1000)
    progress.event(
        f"{cluster.url} answers from {seen.node}, its preferred node", f"{took} ms after the commit was sent"
    )
    watcher.wait_idle()
    return took


def _standby(watcher: Watcher, poller: Poller, progress: Progress, *, value: str | None) -> Move:
    verb = "online" if value is None else "standby"
    progress.heading(f"hashell node {verb} {FIRST}")
    applied = watcher.session.applied()
    watcher.session.commit(with_attribute(applied.cib, FIRST, "standby", value))
    move = _moved(poller, frozenset({FIRST}) if value is None else OTHERS, f"node {verb}", progress)
    moved = "moved back to" if value is None else "moved to"
    progress.event(f"web {moved} {move.after.node}; interruption", f"{move.gap_ms} ms")
    watcher.wait_idle()
    return move


def _kill(cluster: DemoCluster, watcher: Watcher, poller: Poller, progress: Progress) -> Move:
    status = watcher.session.status()
    role = ", which is the DC" if status.dc == FIRST else ""
    progress.heading(f"kill -9 of all processes of {FIRST}{role}")
    count = cluster.kill(cluster.nodes[0])
    progress.event(f"{count} processes killed, including the daemon and the web server")
    move = _moved(poller, OTHERS, "the failover", progress)
    progress.event(f"web moved to {move.after.node}; interruption", f"{move.gap_ms} ms")
    watcher.wait_idle()
    progress.heading("hashell status")
    watcher.session.forget()
    progress.outcome(report(watcher.session))
    return move


def _moved(poller: Poller, to: frozenset[NodeId], what: str, progress: Progress) -> Move:
    with progress.waiting(f"waiting until web answers from {' or '.join(sorted(to))}"):
        seen = poller.wait_for(to, SETTLE_S)
    move = poller.last_move()
    if seen is None or move is None:
        raise TimedOut(f"After {what}, the web server did not answer within {SETTLE_S:g} s.")
    return move
