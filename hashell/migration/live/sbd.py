"""sbd during a move. It is a part of corosync.service and ends with it; fencing is off until it runs again."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from contextlib import suppress
from pathlib import Path

from hashell.cluster.sbd import checks
from hashell.cluster.sbd.device import pill_devices
from hashell.cluster.sbd.examine import survey_of
from hashell.cluster.sbd.health import findings
from hashell.cluster.sbd.hosts import Hosts
from hashell.cluster.sbd.service import SBD_UNIT, TIE, UNTIE, has_mode, writing
from hashell.cluster.sbd.settings import NO_WATCHDOG, for_hashelld, for_pacemaker
from hashell.cluster.sbd.survey import Machine
from hashell.editing.setting import set_property
from hashell.files import read_file
from hashell.migration.live.nodes import Nodes
from hashell.migration.live.stacks import systemctl
from hashell.outcomes import CRITICAL
from hashell.session.session import Session
from hashelld.cib.document import Cib
from hashelld.cib.edit import apply
from hashelld.cib.properties import WATCHDOG_TIMEOUT, properties
from hashelld.config.file import DEFAULT_PATH, parse
from hashelld.config.problems import ConfigError
from hashelld.model.duration import format_duration
from hashelld.model.text import TOML
from hashelld.model.wording import listed
from hashelld.takeover.watchdog import STOPPING


def own_machine(session: Session) -> Machine:
    """sbd on this machine; none, if that cannot be looked at."""
    return Hosts(session, {"": ()}).survey()[0].get("", Machine(is_installed=False))


def own_toml() -> str:
    """This node's hashelld.toml, or nothing. It tells how the cluster uses sbd when no sbd runs."""
    return read_file(DEFAULT_PATH, TOML) if Path(DEFAULT_PATH).exists() else ""


def _hosts(session: Session, nodes: Nodes) -> Hosts:
    workers = (one for one in nodes.members if one.name in nodes.workers)
    return Hosts(session, {one.name: () if one.name == nodes.own else one.addresses[:1] for one in workers})


def _survey(session: Session, nodes: Nodes, cib: Cib) -> tuple[dict[str, Machine], list[str]]:
    machines, silent = survey_of(_hosts(session, nodes), cib)
    return machines, [f"{node}: its sbd cannot be examined: {why}" for node, why in silent.items()]


def obstacles_for_hashelld(session: Session, nodes: Nodes, cib: Cib, own: Machine, *, is_pair: bool) -> Iterator[str]:
    """Why hashelld would fence less than Pacemaker does with sbd."""
    found = properties(cib)
    if has_mode(own_toml()) and not (own.is_running and own.settings.disks):
        yield f'{DEFAULT_PATH} has mode = "sbd" from an earlier time, but no sbd with disks runs: take that line out'
    if not (own.is_running or pill_devices(cib) or found.watchdog_timeout_ms):
        return
    machines, silent = _survey(session, nodes, cib)
    yield from silent
    if pill_devices(cib) or own.settings.disks:
        yield from (
            one.text for one in findings(cib, machines, nodes.workers, "corosync.service") if one.state is CRITICAL
        )
        if own.is_running and (bare := [node for node, one in machines.items() if not one.settings.disks]):
            yield f"hashelld needs sbd on all nodes or on none, but it has no disks on {listed(bare)}"
        if found.watchdog_timeout_ms and not pill_devices(cib):
            yield f"sbd has disks, so hashelld would not count on {WATCHDOG_TIMEOUT}: add a fence_sbd device first"
    elif found.watchdog_timeout_ms:
        yield from _without_disks(machines, own, found.no_quorum_policy, is_pair=is_pair)


def _without_disks(machines: Mapping[str, Machine], own: Machine, policy: str, *, is_pair: bool) -> Iterator[str]:
    device = own.settings.watchdog
    if odd := [node for node, one in machines.items() if one.settings.watchdog != device or one.settings.disks]:
        yield f"sbd on {listed(odd)} has another watchdog device or other disks than here: make their files alike"
    if device == NO_WATCHDOG or not own.is_running:
        yield f"{WATCHDOG_TIMEOUT} is set, but no sbd with a watchdog device runs here: hashelld could fence nobody"
    if is_pair:
        yield "in a pair, hashelld does not count on a watchdog: add a disk for sbd, or a quorum device"
    if policy not in STOPPING:
        yield f"with no-quorum-policy={policy}, hashelld does not count on a watchdog: set it to stop"


def tie_to_hashelld(session: Session, nodes: Nodes) -> None:
    """Corosync has ended, and sbd with it. From now on it starts with hashelld."""
    if has_mode(own_toml()):
        hosts = _hosts(session, nodes)
        scripts = {node: writing(one.file, for_hashelld(one.text)) + TIE for node, one in hosts.survey_all().items()}
        hosts.run("having hashelld start sbd", scripts)


def fitted(cib: Cib, own: Machine) -> Cib:
    """The configuration with a `stonith-watchdog-timeout` that hashelld counts on."""
    with suppress(ConfigError):
        watchdog = parse(own_toml(), DEFAULT_PATH, own.host).watchdog
        if watchdog is not None and 0 < properties(cib).watchdog_timeout_ms < 2 * watchdog.timeout_ms:
            return apply(cib, set_property(cib, WATCHDOG_TIMEOUT, f"{2 * watchdog.timeout_ms // 1000}s"))
    return cib


def _needs_sbd(cib: Cib) -> bool:
    return bool(has_mode(own_toml()) or pill_devices(cib) or properties(cib).watchdog_timeout_ms)


def obstacles_for_pacemaker(session: Session, nodes: Nodes, cib: Cib) -> Iterator[str]:
    """Pacemaker has no watchdog of its own, and ends if `stonith-watchdog-timeout` is set without an sbd."""
    if not _needs_sbd(cib):
        return
    machines, silent = _survey(session, nodes, cib)
    yield from silent
    wanted_ms = properties(cib).watchdog_timeout_ms
    for node, one in machines.items():
        yield from checks.of_machine(node, one, one.settings.watchdog)
        if pill_devices(cib) and not one.settings.disks:
            yield f"{node}: {one.file} names no disks: use cluster sbd setup first"
        least_ms = 2 * one.settings.watchdog_timeout_ms
        if not one.settings.disks and 0 < wanted_ms < least_ms:
            yield f"{node}: sbd needs {WATCHDOG_TIMEOUT}={format_duration(least_ms)}, twice its SBD_WATCHDOG_TIMEOUT"


def tie_to_pacemaker(session: Session, nodes: Nodes, cib: Cib) -> None:
    """hashelld has ended. sbd ends, too, and starts with corosync from now on: then it watches Pacemaker again."""
    if _needs_sbd(cib):
        hosts = _hosts(session, nodes)
        scripts = {}
        for node, one in hosts.survey_all().items():
            unit = "sbd_remote.service" if node in nodes.remotes else SBD_UNIT
            scripts[node] = UNTIE + writing(one.file, for_pacemaker(one.text)) + systemctl("enable", "--quiet", unit)
        hosts.run("having corosync start sbd", scripts)
