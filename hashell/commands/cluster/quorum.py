"""`cluster quorum`: show the votes, and change votes and modes."""

from __future__ import annotations

import os
from typing import Annotated, Final

import msgspec

from hashell.cluster.arbiters.request import ARBITER, DISK, ArbiterRequest
from hashell.cluster.node_words import name_and_addresses
from hashell.errors import Incomplete, Usage
from hashell.grammar.kinds import Kind, choice, host_candidates, node_candidates
from hashell.grammar.registry import command
from hashell.grammar.scope import Scope
from hashell.outcomes import Candidate, Message, Outcome
from hashell.session.session import Session
from hashell.status.missing_votes import MAY_BE_AHEAD, missing_voters, way_to_quorum
from hashelld.model.duration import format_duration, parse_duration
from hashelld.model.ids import NodeId
from hashelld.model.number import is_number
from hashelld.model.wording import counted
from hashelld.wire.client import ChangeQuorum, Done, ForceStart, QuorumStatus, StatusIs, WatchdogStatus
from hashelld.wire.log import HIGHEST, LOWEST


def quorum_text(status: StatusIs) -> str:
    """Lines of a word and what it is."""
    return "\n".join(f"{name:<9}{text}" for name, text in quorum_rows(status))


def quorum_rows(status: StatusIs) -> tuple[tuple[str, str], ...]:
    """The same as pairs."""
    quorum = status.quorum
    verdict = quorum.verdict or quorum.reason
    if quorum.has_quorum and quorum.decision not in ("", "quorum"):
        verdict = f"{verdict}; but the DC is reachable and has quorum"
    elif not quorum.has_quorum and quorum.decision == "quorum":
        verdict = f"{verdict}; but no DC is elected"
    needed = f", {quorum.needed} needed" if quorum.needed else ""
    dc = f", the DC is {status.dc}" if status.dc else ""
    rows = [
        ("quorum", f"yes{dc}" if quorum.has_quorum else "NO"),
        ("verdict", verdict),
        ("votes", f"{quorum.votes} of {quorum.total} expected{needed}"),
        ("rule", quorum.rule),
        ("voters", ", ".join(_voter(quorum, name) for name in sorted(quorum.voters))),
        ("missing", ", ".join(missing_voters(status))),
        ("remote", f"{', '.join(sorted(quorum.remotes))} (no vote)" if quorum.remotes else ""),
        ("modes", ", ".join(quorum.modes)),
        ("ping", ", ".join(f"{name} {'answers' if is_heard else 'SILENT'}" for name, is_heard in quorum.pings.items())),
        ("disk", quorum.disk),
        ("changing", "the newest votes or modes are not yet known to be acknowledged" if quorum.changing else ""),
        *(("UNSAFE", text) for text in quorum.unsafe),
        ("watchdog", _watchdog_text(status.watchdog)),
        *(("except", why) for _, why in sorted(status.unpromised.items())),
        ("to do", way_to_quorum(status)),
    ]
    return tuple((name, text) for name, text in rows if text)


def _watchdog_text(watchdog: WatchdogStatus | None) -> str:
    if watchdog is None or not watchdog.timeout_ms:
        return "sbd owns it" if watchdog is not None and watchdog.mode == "sbd" else ""
    if watchdog.ended:
        return f"ENDS THIS NODE: {watchdog.ended}"
    spans = f"{format_duration(watchdog.timeout_ms)}, {format_duration(watchdog.stop_budget_ms)} to stop without quorum"
    after = watchdog.fenced_after_ms
    counted = "" if after is None else f"; a lost node counts as fenced after {after / 1000:g}s"
    if watchdog.has_nowayout:
        spans += ", cannot be stopped (nowayout)"
    return f"{watchdog.mode}, {'armed' if watchdog.is_armed else 'not armed yet'}, {spans}{counted}"


def _voter(quorum: QuorumStatus, name: NodeId) -> str:
    text = f"{name} {quorum.voters[name]}"
    return f"{text} (arbiter)" if name == quorum.arbiter else text


def quorum_data(status: StatusIs) -> dict[str, object]:
    """The same for programs; `verdict` is quorum, claim or none, by the votes that the answering node counts."""
    quorum = status.quorum
    return {
        "has_quorum": quorum.has_quorum,
        "dc": status.dc,
        "votes": quorum.votes,
        "expected": quorum.total,
        "needed": quorum.needed,
        "rule": quorum.rule,
        "verdict": quorum.decision,
        "reason": quorum.verdict or quorum.reason,
        "voters": dict(quorum.voters),
        "missing": missing_voters(status),
        "advice": way_to_quorum(status),
        "arbiter": quorum.arbiter,
        "remote_nodes": sorted(quorum.remotes),
        "modes": list(quorum.modes),
        "ping": dict(quorum.pings),
        "disk": quorum.disk,
        "changing": quorum.changing,
        "unsafe": list(quorum.unsafe),
        "watchdog": None if status.watchdog is None else msgspec.structs.asdict(status.watchdog),
    }


CHANGE_MS: Final = 20_000
FORCE_MS: Final = 60_000
_THIRD: Final = ("arbiter", "disk")
_BY_ID: Final = "/dev/disk/by-id"
_ON_OFF: Final = (Candidate("on"), Candidate("off"))
_OPTIONS: Final[dict[str, tuple[Candidate, ...]]] = {
    "two_node": _ON_OFF,
    "wait_for_all": _ON_OFF,
    "auto_tie_breaker": (Candidate("off"), Candidate(LOWEST), Candidate(HIGHEST)),
    "last_man_standing": _ON_OFF,
    "last_man_standing_window": (Candidate("10s"), Candidate("30s")),
    "arbiter": (Candidate("off", "remove the arbiter"),),
    "disk": (Candidate("off", "remove the quorum disk"),),
}
"""The keys of [quorum] that a running cluster can change, and what each may be."""
_HELP: Final = {
    "two_node": "both nodes are the quorum; one continues alone once its peer is powered off",
    "wait_for_all": "after its start, a node does not become DC before it has seen all others",
    "auto_tie_breaker": "if the votes are tied, the half with this node continues",
    "last_man_standing": "a node that is lost and confirmed off does not vote until it returns",
    "last_man_standing_window": "how long after the loss last_man_standing removes the vote",
    "arbiter": "a further host that votes, but runs no resources",
    "disk": "a shared block device or file that has a vote",
}


def _subjects(scope: Scope, before: tuple[str, ...]) -> list[Candidate]:
    if before[:1] == ("set",):
        return [Candidate(name, _HELP[name]) for name in _OPTIONS]
    return node_candidates(scope) if before[:1] == ("votes",) else []


def _values(scope: Scope, before: tuple[str, ...]) -> list[Candidate]:
    if before[:1] == ("votes",):
        nodes = node_candidates(scope, before)
        return nodes if len(before) % 2 else [Candidate("1"), Candidate("0"), Candidate("2")]
    if before[:1] != ("set",) or len(before) < 2:
        return []
    if before[1] in _THIRD and len(before) > 2:
        rest = {("off",): [Candidate("two_node", _HELP["two_node"])], ("off", "two_node"): [Candidate("on")]}
        return rest.get(before[2:], [])
    if before[1] in _THIRD:
        return [*_OPTIONS[before[1]], *(_other_hosts(scope) if before[1] == "arbiter" else _disks())]
    nodes = node_candidates(scope) if before[1] == "auto_tie_breaker" else []
    return [*_OPTIONS.get(before[1], ()), *nodes]


def _other_hosts(scope: Scope) -> list[Candidate]:
    nodes = scope.node_names()
    return [one for one in host_candidates(scope) if one.text.rstrip("=") not in nodes]


def _disks() -> list[Candidate]:
    """These names are the same on all nodes that share a disk."""
    try:
        return [Candidate(f"{_BY_ID}/{name}", "block device") for name in sorted(os.listdir(_BY_ID))]  # noqa: PTH208
    except OSError:
        return []


QuorumAction = Annotated[
    str,
    choice(
        "votes:change how many votes nodes have",
        "set:change a mode, the arbiter or the quorum disk",
        "force-start:continue without a quorum, and accept data loss",
    ),
]
Subject = Annotated[str, Kind(name="option", help="a node, or a key of [quorum]", offer=_subjects)]
Value = Annotated[str, Kind(name="value", help="a number of votes, or the value of the option", offer=_values)]


@command(
    "cluster",
    "quorum",
    examples=(
        "cluster quorum",
        "cluster quorum votes node1 2",
        "cluster quorum set two_node on",
        "cluster quorum set auto_tie_breaker lowest",
        "cluster quorum set last_man_standing_window 30s",
        "cluster quorum set arbiter third=10.0.9.3",
        "cluster quorum set arbiter off two_node on",
        "cluster quorum set disk /dev/disk/by-id/wwn-0x5000c500a1b2c3d4",
        "cluster quorum force-start",
    ),
    in_web=True,
)
def cluster_quorum(
    session: Session, action: QuorumAction | None = None, option: Subject | None = None, *values: Value
) -> Outcome:
    """Show the quorum, or change votes and modes.

    Without arguments, the command shows the votes of this node and of the nodes that it can reach. The cluster has
    quorum once enough voters have elected a DC.

    `votes` changes the votes of nodes, and `set` changes an option of [quorum]; that table of hashelld.toml applies
    only when the cluster is created. A change needs quorum under both the old and the new votes. auto_tie_breaker is
    off, lowest, highest, or a list of nodes, in which the first voting node decides.

    `set arbiter NODE[=ADDRESS]` and `set disk PATH` add or replace the arbiter or the quorum disk, and `off` removes
    it. Run them as root on a node. They update all nodes over ssh while the resources keep running.

    `force-start` is for a cluster that has permanently lost quorum. First power off every node that is not connected.
    Changes that only those nodes had stored are lost. See hashell-quorum(7).
    """
    match action:
        case None:
            status = session.status()
            return Message(text=quorum_text(status), data=quorum_data(status))
        case "force-start":
            if option is not None:
                raise Usage("cluster quorum force-start takes no arguments")
            return _force_start(session)
        case "votes":
            votes = _votes((option or "", *values))
            told = (f"give {node} {counted(count, 'vote')}" for node, count in votes.items())
            return _changed(session, ChangeQuorum(votes=votes), *told)
        case _ if option in _THIRD or (option == "two_node" and len(values) > 1 and values[1] in _THIRD):
            return change_third_vote(session, _third_vote((option or "", *values)))
        case _:
            return _changed(session, _read_change(option, values), f"set {option} to {' '.join(values)}")


def _changed(session: Session, request: ChangeQuorum, *deeds: str) -> Outcome:
    session.intend(*deeds, requests=(request,))
    with session.progress.waiting("waiting until the nodes have stored the change"):
        done = session.expect(request, Done, CHANGE_MS)
    return _told(session, done.text)


def _told(session: Session, done: str, warnings: tuple[str, ...] = ()) -> Message:
    session.forget()
    status = session.status()
    return Message(
        text=f"{done}.\n{quorum_text(status)}", data={"done": done, **quorum_data(status)}, warnings=warnings
    )


def change_third_vote(session: Session, request: ArbiterRequest) -> Message:
    """Add, replace or remove the arbiter or the quorum disk, and show the votes."""
    from hashell.cluster.arbiters.change import change

    result = change(session, request)
    return _told(session, result.done, result.warnings)


def arbiter_request(word: str, port: int | None = None) -> ArbiterRequest:
    """The arbiter that NAME or NAME=ADDRESS[,ADDRESS…] names."""
    name, addresses = name_and_addresses(word, needs_address=False)
    if name in ("on", "off"):
        raise Usage(f"'{word}' is not an arbiter: write NAME or NAME=ADDRESS[,ADDRESS…]")
    if port is not None and not 1 <= port <= 65_535:
        raise Usage(f"{port} is not a port")
    return ArbiterRequest(kind=ARBITER, name=name, addresses=addresses, port=port)


def _third_vote(words: tuple[str, ...]) -> ArbiterRequest:
    given = dict(zip(words[::2], words[1::2], strict=False))
    kind = next(word for word in words[::2] if word in _THIRD)
    if 2 * len(given) != len(words) or given.keys() - {kind, "two_node"} or not given[kind]:
        what = "NODE" if kind == "arbiter" else "PATH"
        raise Incomplete(f"cluster quorum set {kind}", f"a {what.lower()}, or off", f"{what} | off [two_node on]")
    two_node = _switch("two_node", given["two_node"]) if "two_node" in given else None
    if given[kind] == "off":
        return ArbiterRequest(kind=kind, two_node=two_node)
    if two_node:
        raise Usage(f"two_node and {'an arbiter' if kind == 'arbiter' else 'a quorum disk'} exclude each other")
    if kind != DISK:
        return arbiter_request(given[kind])
    if not given[kind].startswith("/") or not given[kind].isprintable():
        raise Usage(f"'{given[kind]}' is not an absolute path, which all nodes need for the disk; off removes the disk")
    return ArbiterRequest(kind=DISK, name=os.path.normpath(given[kind]))


def _force_start(session: Session) -> Outcome:
    lost = session.expect(ForceStart(is_question=True), Done).text
    lost += f"\nThe missing nodes {MAY_BE_AHEAD}: services start with what is here."
    question = f"{lost}\nDo you confirm that they are off, and accept losing changes that only they stored?"
    session.intend(f"continue without a quorum: {lost}", requests=(ForceStart(),), question=question)
    with session.progress.waiting("waiting for the forced start"):
        done = session.expect(ForceStart(), Done, FORCE_MS)
    return Message(text=done.text, data={"done": done.text})


def _votes(words: tuple[str, ...]) -> dict[NodeId, int]:
    numbers = words[1::2]
    if not words[0] or len(words) % 2 or not all(is_number(word) for word in numbers):
        raise Incomplete("cluster quorum votes", "a number for each node", "NODE NUMBER [NODE NUMBER …]")
    return dict(zip(map(NodeId, words[::2]), map(int, numbers), strict=True))


def _read_change(option: str | None, values: tuple[str, ...]) -> ChangeQuorum:
    if option not in _OPTIONS or not values or (len(values) > 1 and option != "auto_tie_breaker"):
        raise Incomplete("cluster quorum set", f"one of {', '.join(_OPTIONS)}, and its value", "OPTION VALUE")
    if option == "auto_tie_breaker":
        return ChangeQuorum(tie_order=() if values == ("off",) else tuple(values))
    if option == "last_man_standing_window":
        window_ms = parse_duration(values[0])
        if window_ms is None:
            raise Usage(f"'{values[0]}' is not a duration (write 500ms, 10s, 2min)")
        return ChangeQuorum(last_man_standing_window_ms=window_ms)
    is_on = _switch(option, values[0])
    if option == "two_node":
        return ChangeQuorum(two_node=is_on)
    return ChangeQuorum(wait_for_all=is_on) if option == "wait_for_all" else ChangeQuorum(last_man_standing=is_on)


def _switch(option: str, word: str) -> bool:
    if word not in ("on", "off"):
        raise Usage(f"{option} is on or off, not '{word}'")
    return word == "on"
