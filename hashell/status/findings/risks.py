"""Findings that only a thorough search makes: what works today but may hurt later, and the secrets of this machine."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Final

from hashell.configuration.secret_references import flaws
from hashell.outcomes import NOTE, WARNING, Finding
from hashell.planning.readiness.voters import electorate_of
from hashell.status.findings.facts import Facts
from hashell.status.findings.fencing import counts_on_watchdogs
from hashell.views.incident_text import span_text
from hashell.views.times import local_time
from hashelld.cib.properties import properties
from hashelld.config.timers import OFFERED_TIMERS
from hashelld.model.duration import format_duration
from hashelld.model.ids import without_number
from hashelld.model.score import INFINITY
from hashelld.model.wording import times
from hashelld.takeover.votes import NOBODY, Decision, arbiter_of, judge, needed, votes_of
from hashelld.wire.client import StatusIs
from hashelld.wire.drops import DROPS, ROUTINE
from hashelld.wire.log import Electorate


CLOCKS_APART_MS: Final = 1_000
"""What beats need to arrive is far less."""
_PROCESSES_ONLY: Final = "supervisor"
_STRAYS: Final = {"unheard_datagrams": 100, "broken_handshakes": 100}
"""Fewer are not worth a note: trials of the port, restarts and changes of the key each leave some."""
_LOCAL: Final = frozenset({"broken_clients", "malformed_requests", "refused_users", "refused_requests"})
"""The kinds of dropped messages that come from this machine, not over the network."""


def secrets(facts: Facts) -> Iterator[Finding]:
    """Secrets whose files cannot be used on this machine, unless its daemon tells that to all nodes."""
    if facts.status.node in facts.status.checks or facts.secret_flaw is None:
        return
    for one, why in flaws(facts.cib, facts.secret_flaw):
        text = f"the secret of {one.object}'s {one.parameter} cannot be used on this machine: {why}"
        advice = "create the file on every node (one line, mode 0600): the agent fails without it"
        yield Finding(WARNING, "secret", "SECRET", text, one.object, advice=advice)


def risks(facts: Facts) -> Iterator[Finding]:
    """Notes on votes, fencing, clocks, silences, earlier failures and dropped messages."""
    status = facts.status
    for text, advice in (
        *_votes(status),
        *_fencing(facts),
        *_clocks(status),
        *_silences(status),
        *_fail_counts(status),
    ):
        yield Finding(NOTE, "risk", "RISK", text, advice=advice)
    for one in (one for one in status.drops if one.kind not in ROUTINE):
        if one.count < _STRAYS.get(one.kind, 0):
            continue
        what = DROPS.get(one.kind, "of a kind that this shell does not know")
        advice = "find the sender (io.dropped in the log of hashelld), and restrict access to the cluster's port"
        if one.kind in _LOCAL:
            advice = f"a user or program on {status.node} sends these; the log of hashelld shows when"
        text = f"{one.count} {one.kind} dropped by {status.node}: {what}"
        yield Finding(NOTE, "risk", "RISK", text, advice=advice)


def without_address(names: Sequence[str]) -> Iterator[Finding]:
    """The finding for nodes whose names this machine cannot look up."""
    if names:
        text = f"no address is known on this machine for the names of {', '.join(names)}"
        advice = "the cluster does not need them, but agents and users may: add them to /etc/hosts"
        yield Finding(NOTE, "risk", "RISK", text, advice=advice)


def _votes(status: StatusIs) -> Iterator[tuple[str, str]]:
    """What the electorate itself will do when nodes are lost."""
    quorum = status.quorum
    if quorum.total == 1 and not status.links:
        yield "the cluster has one node: nothing can take over", "add a node; see: cluster add --help"
    if quorum.remotes and len(quorum.voters) == 1:
        text = f"{next(iter(quorum.voters))} is the only full node: without it, the remote nodes have no quorum"
        yield text, "add a full node; see: cluster add --help"
    electorate = electorate_of(status)
    if quorum.total and _can_tie(electorate):
        yield (
            f"{quorum.total} votes: if the cluster splits into equal halves, both stop their resources",
            "add a node or an arbiter, or: cluster quorum set auto_tie_breaker lowest",
        )
    for node, votes in quorum.voters.items():
        if votes >= needed(electorate, NOBODY) and len(quorum.voters) > 1:
            yield (
                f"{node} has {votes} of {quorum.total} votes: without this node there is no quorum",
                "change the votes so that no node has more than half",
            )


def _can_tie(electorate: Electorate) -> bool:
    """Could the voters split so that neither side goes on? One side is tried for each number of votes."""
    voters = frozenset(filter(None, (*electorate.votes, arbiter_of(electorate))))
    sides = {0: NOBODY}
    for name in voters:
        sides |= {votes_of(electorate, side | {name}): side | {name} for side in sides.values()}
    splits = ((side, voters - side) for side in sides.values() if side)
    return any(all(judge(electorate, side).decision is Decision.NONE for side in split) for split in splits)


def _fencing(facts: Facts) -> Iterator[tuple[str, str]]:
    status, watchdog = facts.status, facts.status.watchdog
    if not properties(facts.cib).has_fencing and not status.quorum.unsafe:
        yield (
            "fencing is disabled: a disconnected node may still run resources that are started elsewhere",
            "add a device: stonith create NAME AGENT; then: configure property stonith-enabled=true",
        )
    if watchdog is not None and watchdog.mode == _PROCESSES_ONLY and counts_on_watchdogs(status):
        yield (
            (
                "lost nodes count as fenced by their watchdogs, and mode=supervisor only kills processes: addresses, "
                "mounts and systemd units remain"
            ),
            'use a kernel watchdog device: [watchdog] mode = "device"',
        )


def _clocks(status: StatusIs) -> Iterator[tuple[str, str]]:
    advice = (
        "synchronize both with chrony or ntpd: logs cannot be compared, "
        "and dates and failure-timeouts are judged by the clock of whichever node is DC"
    )
    for link in status.links:
        if abs(link.clock_ahead_ms) >= CLOCKS_APART_MS:
            side = "ahead of" if link.clock_ahead_ms > 0 else "behind"
            span = format_duration(abs(link.clock_ahead_ms))
            yield f"the clock of {link.node} is {span} {side} that of {status.node}", advice


def _silences(status: StatusIs) -> Iterator[tuple[str, str]]:
    """The longest silence that came near deadtime, and the quickest timers that tolerate twice as much."""
    seen = [(node, check.silence) for node, check in sorted(status.checks.items()) if check.silence is not None]
    if not seen or status.setup is None:
        return
    node, silence = max(seen, key=lambda one: one[1].length_ms)
    text = (
        f"{node} did not hear {silence.peer} for {span_text(silence.length_ms)} at {local_time(silence.ended_ms)}, "
        f"and a node is lost after deadtime, {format_duration(status.setup.timers.deadtime_ms)}"
    )
    longer = (name for name, one in OFFERED_TIMERS.items() if one.deadtime_ms > 2 * silence.length_ms)
    ways = [f"--timers {name}" for name in longer] or ["FILE"]
    yield text, f"find out what paused the machine or the network, or raise deadtime: cluster reconfigure {ways[0]}"


def _fail_counts(status: StatusIs) -> Iterator[tuple[str, str]]:
    """Failures that count towards a limit. Those that count as INFINITY have reached it, which is told elsewhere."""
    for view in status.nodes:
        for one in view.status.failures:
            if 0 < one.count < INFINITY:
                name = without_number(one.resource)
                text = f"{name}: {one.operation} failed {times(one.count)} on {view.node}"
                yield text, f"fix the cause, then: resource cleanup {name}"
