"""What stands in the way of a new cluster on a machine, with the command that fixes it. Pure."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

import msgspec

from hashell.cluster.config_files import (
    CONFIG_NAME,
    DEFAULT_DIR,
    addresses_in,
    cluster_name_in,
    own_name_in,
    timer_set_in,
    timers_in,
)
from hashell.cluster.init.facts import Facts
from hashell.errors import Refused
from hashelld.model.addresses.hosts import without_domain


CLOCKS_APART_MS: Final = 1_000
ALLOW_SUDO: Final = "Allow that user sudo without a password there, or name another one in HASHELL_SSH_USER."
UNDO_COPY: Final = f"systemctl disable --now hashelld; mv {DEFAULT_DIR}/{CONFIG_NAME} /root"
"""Makes a fresh machine of the copy of a node."""


class Defect(msgspec.Struct, frozen=True, kw_only=True):
    """One problem on one node."""

    node: str
    text: str
    mend: str
    """The command that fixes it, to be run on the node."""
    is_blocking: bool = False
    """The cluster cannot be set up before this is fixed."""


class Wanted(msgspec.Struct, frozen=True, kw_only=True):
    """What the new cluster is to be."""

    toml: str
    """The text of hashelld.toml; the table [node] does not matter."""
    port: int
    addresses: dict[str, str]
    """The first address of each node, by its name."""
    replaces: bool = False
    """Replace the files of another cluster (--force)."""
    checks_files: bool = True
    service: str = "hashelld"


def defects(node: str, facts: Facts, wanted: Wanted, span_ms: tuple[int, int]) -> Iterator[Defect]:
    """The problems of a node. `span_ms` is this machine's time before and after the node was asked."""
    if facts.user != "0":
        why = f": {facts.no_root}" if facts.no_root else ""
        yield Defect(
            node=node,
            text=f"the login has no root rights{why}",
            mend="allow it sudo without a password, or export HASHELL_SSH_USER=root (here, not on the node)",
            is_blocking=True,
        )
    if not facts.has_systemd:
        yield Defect(node=node, text="systemd is missing", mend="install it, and boot with it", is_blocking=True)
    yield from _unusable(node, facts, wanted)
    yield from _other_program(node, facts, wanted)
    if wanted.checks_files:
        yield from _other_name(node, facts, wanted)
        yield from _other_files(node, facts, wanted)
        yield from _other_timers(node, facts, wanted)
    apart_ms = max(span_ms[0] - facts.time_ms, facts.time_ms - span_ms[1])
    if apart_ms >= CLOCKS_APART_MS:
        text = f"the clock differs by {apart_ms / 1000:.0f} s from the one here"
        yield Defect(node=node, text=text, mend="timedatectl set-ntp true")


def _unusable(node: str, facts: Facts, wanted: Wanted) -> Iterator[Defect]:
    if facts.is_masked:
        text = f"the service {wanted.service} is masked"
        yield Defect(node=node, text=text, mend=f"systemctl unmask {wanted.service}", is_blocking=True)
    if facts.user != "0":
        return
    for folder in facts.unwritable:
        mend = "make room there, or mount it for writing"
        yield Defect(node=node, text=f"{folder} is read-only or full", mend=mend, is_blocking=True)


def _other_program(node: str, facts: Facts, wanted: Wanted) -> Iterator[Defect]:
    if facts.is_running:
        return
    program = facts.listener.partition('users:(("')[2].partition('"')[0] or "another program"
    if facts.is_busy and not facts.is_unsettled and facts.user == "0":
        text = "a hashelld runs that systemd has not started"
        yield Defect(node=node, text=text, mend="stop that process", is_blocking=True)
    elif facts.listener and not (facts.is_unsettled and program.startswith(("hashelld", "python"))):
        text = f"port {wanted.port} is used by {program}"
        yield Defect(node=node, text=text, mend="cluster init --port NUMBER (here)", is_blocking=True)


def _other_name(node: str, facts: Facts, wanted: Wanted) -> Iterator[Defect]:
    """Agents and DRBD go by the host name."""
    others = {name.casefold() for name in wanted.addresses}
    names = {facts.host.casefold(), without_domain(facts.host).casefold()}
    if node.casefold() not in names and names & others:
        text = f"its host name is {facts.host}, which is the name of another node"
        yield Defect(node=node, text=text, mend=f"hostnamectl set-hostname {node}", is_blocking=not wanted.replaces)


def _other_files(node: str, facts: Facts, wanted: Wanted) -> Iterator[Defect]:
    path, original = f"{DEFAULT_DIR}/{CONFIG_NAME}", original_of(node, facts)
    text = f"{path} is that of another cluster, or names other nodes"
    if original:
        text = f"{path} is that of {original}, so the machine seems to be a copy of {original}"
    if _has_address(facts, address := wanted.addresses.get(original, "")):  # --force would take a node's store away.
        text = f"it has the files of {original} and its address {address}, so it is {original} itself"
        mend = f"check the address that you have given for {node}; take {address} from a copy of {original}"
        yield Defect(node=node, text=text, mend=mend, is_blocking=True)
    elif original and node == own_name_in(wanted.toml) and is_same_cluster(facts.config, wanted.toml):
        mend = f"{UNDO_COPY}; then, on a running node: cluster replace {node}"
        yield Defect(node=node, text=text, mend=mend, is_blocking=True)
    elif facts.config and not has_own_files(node, facts, wanted.toml) and not wanted.replaces:
        mend = "--force (here) replaces it"
        if facts.is_unsettled:
            mend += ", and stops the daemon that keeps failing"
        yield Defect(node=node, text=text, mend=mend, is_blocking=True)


def _has_address(facts: Facts, address: str) -> bool:
    return bool(facts.networks.interfaces_of(address))


def original_of(node: str, facts: Facts) -> str:
    """The other node whose hashelld.toml and store a machine has; empty if it has none."""
    named = own_name_in(facts.config)
    return "" if named.casefold() == node.casefold() else named


def has_own_files(node: str, facts: Facts, toml: str) -> bool:
    """Has a machine the hashelld.toml of this node in this cluster?"""
    return is_same_cluster(facts.config, toml) and not original_of(node, facts)


def _other_timers(node: str, facts: Facts, wanted: Wanted) -> Iterator[Defect]:
    """The files of this cluster are kept, so --timers would have no effect."""
    timers = timers_in(wanted.toml)
    is_kept = timers and is_same_cluster(facts.config, wanted.toml)
    if is_kept and timer_set_in(facts.config).written_out != timer_set_in(wanted.toml).written_out:
        yield Defect(
            node=node,
            text=f"{DEFAULT_DIR}/{CONFIG_NAME} exists, and has other timers",
            mend=f"cluster reconfigure --timers {timers} (here, while the cluster runs)",
            is_blocking=True,
        )


def is_same_cluster(one: str, other: str) -> bool:
    """Do two files of nodes name the same cluster and nodes? Their timers and other settings may differ."""
    return _identity(one) == _identity(other) is not None


def _identity(toml: str) -> tuple[object, dict[str, tuple[str, ...]]] | None:
    try:
        addresses = addresses_in(toml)
    except Refused:
        return None
    return cluster_name_in(toml), addresses
