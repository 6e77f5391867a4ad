"""Reads the votes and quorum modes of the cluster from corosync.conf."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

import msgspec

from hashelld.config.reading import text_in
from hashelld.model.ids import NodeId
from hashelld.model.number import is_number


CONFIGURATION: Final = "/etc/corosync/corosync.conf"
TOKEN_MS: Final = 3_000
TOKEN_COEFFICIENT_MS: Final = 650
COROSYNC_LINKS: Final = 8
_MODES: Final = ("two_node", "wait_for_all", "auto_tie_breaker", "last_man_standing")

_LEVELS: Final = 8
"""No setting that is read here has so many sections around it."""


class Votes(msgspec.Struct, frozen=True, kw_only=True):
    """The voters and their votes, and the modes that are on."""

    cluster: str = ""
    voters: dict[NodeId, int] = {}
    modes: tuple[str, ...] = ()
    device: str = ""
    """The quorum device that also votes (`qdevice`), with its model. Empty if there is none."""
    device_votes: int = 0
    tie_breaker: NodeId | None = None
    numbers: dict[NodeId, int] = {}
    """The `nodeid` of each node."""
    addresses: dict[NodeId, dict[int, str]] = {}
    """The addresses of each node, by link."""
    token_ms: int = 0
    """After so long without the token, a node counts as lost; `consensus_ms` later the others have agreed on it."""
    consensus_ms: int = 0


def read_votes(text: str) -> Votes:
    """Read the text of a corosync.conf. What is not known is ignored."""
    found = list(_settings(text))
    first = dict(reversed([(path, value) for path, _number, value in found]))
    nodes: dict[int, dict[str, str]] = {}
    for path, number, value in found:
        if path.startswith("nodelist.node."):
            nodes.setdefault(number, {})[path.removeprefix("nodelist.node.")] = value
    named = {NodeId(name): node for node in nodes.values() if (name := node.get("name") or node.get("ring0_addr"))}
    voters = {name: _number(node.get("quorum_votes"), 1) for name, node in named.items()}
    numbers = {name: _number(node.get("nodeid"), 0) for name, node in named.items()}
    coefficient_ms = _number(first.get("totem.token_coefficient"), TOKEN_COEFFICIENT_MS)
    token_ms = _number(first.get("totem.token"), TOKEN_MS) + max(len(named) - 2, 0) * coefficient_ms
    is_pair = first.get("quorum.two_node") == "1"
    on = [name for name in _MODES if first.get(f"quorum.{name}", str(int(name == "wait_for_all" and is_pair))) == "1"]
    device = first.get("quorum.device.model", "")
    is_last_man, all_but_one = first.get("quorum.device.net.algorithm") == "lms", max(len(named) - 1, 1)
    return Votes(
        cluster=first.get("totem.cluster_name", ""),
        voters=voters,
        modes=tuple(on),
        device=device,
        device_votes=_number(first.get("quorum.device.votes"), all_but_one if is_last_man else 1) if device else 0,
        tie_breaker=_tie_breaker(first, numbers) if "auto_tie_breaker" in on else None,
        numbers=numbers,
        addresses={
            name: {link: node[key] for link in range(COROSYNC_LINKS) if (key := f"ring{link}_addr") in node}
            for name, node in named.items()
        },
        token_ms=token_ms,
        consensus_ms=_number(first.get("totem.consensus"), token_ms * 6 // 5),
    )


def _tie_breaker(settings: dict[str, str], numbers: dict[NodeId, int]) -> NodeId | None:
    """The node that auto_tie_breaker_node names: `lowest`, `highest`, or the first of a list of ids."""
    word = (settings.get("quorum.auto_tie_breaker_node", "").split() or ["lowest"])[0]
    ranked = sorted(numbers, key=numbers.__getitem__, reverse=word == "highest")
    return next((name for name in ranked if not is_number(word) or numbers[name] == int(word)), None)


def votes_here(path: str = CONFIGURATION) -> Votes:
    """The votes according to this machine's corosync.conf; none if it cannot be read."""
    try:
        return read_votes(text_in(path))
    except OSError:
        return Votes()


def _settings(text: str) -> Iterator[tuple[str, int, str]]:
    """Each setting: its name with its sections, the number of its section, and its value."""
    sections: list[str] = []
    number = 0
    for line in text.splitlines():
        word = line.strip()
        if not word or word.startswith("#"):
            continue
        if word.endswith("{"):
            sections.append(word[:-1].strip())
            number += 1
        elif word == "}":
            del sections[-1:]
        else:
            name, _, value = word.partition(":")
            yield ".".join((*sections[:_LEVELS], name.strip())), number, value.strip()


def _number(text: str | None, default: int) -> int:
    return int(text) if text is not None and is_number(text) else default
