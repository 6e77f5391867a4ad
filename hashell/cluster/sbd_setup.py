"""Set SBD up in a running cluster. The order keeps a pill from counting before it is read:

1. The disks get their headers and slots, and the nodes sbd's file. Nothing uses them yet.
2. `cluster reconfigure` restarts the daemons in maintenance with `mode = "sbd"`, and each starts its sbd first.
3. Only then does the configuration get the fencing device.

Where a device or a running sbd changes its disks, the user keeps the cluster in maintenance for all three steps.
"""

from __future__ import annotations

import os
from contextlib import suppress
from pathlib import Path
from typing import Final

from hashell.cluster.config_files import DEFAULT_DIR, command_of, make_token, names_in, read_token
from hashell.cluster.machines import machines_of
from hashell.cluster.procedures.recording import Recording, recorded
from hashell.cluster.reconfigure import plan as reconfiguring
from hashell.cluster.reconfigure.run import is_unfinished, reconfigure
from hashell.cluster.sbd.device import fencing_edits, pill_devices
from hashell.cluster.sbd.examine import examine, hosts_of, nodes_of
from hashell.cluster.sbd.one_node import shared_disks
from hashell.cluster.sbd.prepare import Preparation, SbdRequest
from hashell.cluster.sbd.service import TIE, has_mode
from hashell.cluster.service import service_script
from hashell.errors import Failed, HashellError, Refused, TimedOut
from hashell.grammar.words import join
from hashell.outcomes import CRITICAL, Message
from hashell.planning.waiting.wait import settle
from hashell.session.retry import Clock, NotYet, wait_until
from hashell.session.session import Session
from hashell.settings import HASHELLD
from hashelld.cib.document import Cib
from hashelld.cib.procedures import Procedure
from hashelld.cib.properties import properties
from hashelld.config.file import DEFAULT_PATH, load
from hashelld.config.problems import ConfigError
from hashelld.config.values import DaemonConfig
from hashelld.model.wording import listed, stated
from hashelld.takeover.pills import disks_of
from hashelld.takeover.topology import chosen_levels
from hashelld.wire.client import StatusIs


FORM_S: Final = 120.0
HEAD_START_S: Final = 15
"""In a pair that is split, both nodes write a pill. The second must have read its own before it writes, or both reset.

On busy machines, the fence agent can take more than 5 seconds longer on one node than on the other.
"""
_AGAIN: Final = "SBD is not set up yet. Fix the cause, and run: hashell cluster sbd setup"


def set_up_sbd(session: Session, request: SbdRequest, *, is_agreed_to: bool = False) -> Message:
    """Check all nodes, and do what is missing. `is_agreed_to`: the user was asked about the disks already."""
    machines = machines_of(session)
    machines.require_system("cluster sbd setup")
    if session.client.software != HASHELLD:
        session.status()  # If Pacemaker is merely installed, that error is the answer.
        raise Refused(
            "cluster sbd setup is for hashelld. On Pacemaker, use its crm cluster init sbd or pcs stonith sbd."
        )
    with recorded(session, Procedure.SBD, again=_command_of(request)) as run:
        return _set_up(session, request, run, is_agreed_to=is_agreed_to)


def _command_of(request: SbdRequest) -> str:
    watchdog = ("--watchdog", request.watchdog) if request.watchdog else ()
    timeout = ("--watchdog-timeout", f"{request.watchdog_s}s") if request.watchdog_s else ()
    return join(["cluster", "sbd", "setup", *request.disks, *watchdog, *timeout])


def _set_up(session: Session, request: SbdRequest, run: Recording, *, is_agreed_to: bool) -> Message:
    toml, status, cib = machines_of(session).toml(), None, Cib()
    is_resumed = bool(toml) and is_unfinished(session)  # Daemons may be down then, in the maintenance of step 2.
    try:
        status, cib = session.status(), session.applied().cib
    except HashellError:
        if not (is_resumed or has_mode(toml)):  # With this mode, the daemons may be down for lack of sbd.
            raise
    config = _config()
    workers = [name for name in names_in(toml) if command_of(toml, name) != "arbiter"]
    hosts = hosts_of(session, (status and nodes_of(status)) or workers)
    work = Preparation(session, hosts, request, cib, config.deadtime_ms)
    restarts = is_resumed or bool(work.outdated) or not has_mode(toml)
    _refuse_risks(work, config, status if restarts and not is_resumed else None)
    needs_maintenance = _require_maintenance(work, cib) if status or not is_resumed else False
    starting = (
        'restart the daemons in maintenance, with mode = "sbd" and after sbd' if restarts else "start sbd and hashelld"
    )
    session.options.tells_effects = False
    deeds = (*work.deeds(), starting, "configure the fencing device and its timeout, and enable fencing")
    session.intend(*deeds, question="" if is_agreed_to else work.question)
    if restarts or needs_maintenance or not pill_devices(cib):  # Else it only fixes, and the history gets no entry.
        run.turn(holds_maintenance=needs_maintenance or None)
    try:
        work.carry_out()
        warnings: tuple[str, ...] = ()
        if restarts:
            warnings = reconfigure(session, reconfiguring.ReconfigureRequest(sets_up_sbd=True), FORM_S).warnings
        else:
            hosts.run("starting sbd", dict.fromkeys(work.machines, TIE + service_script("start")))
        _await_nodes(session, tuple(work.machines))
        _configure(session, work, config)
    except HashellError as error:
        raise (TimedOut if isinstance(error, TimedOut) else Failed)(
            f"{error}\n{_AGAIN} {' '.join(work.paths)}"
        ) from None
    return _result(session, work, warnings)


def after_init(session: Session, made: Message, request: SbdRequest) -> Message:
    """Set SBD up in the cluster that was just created. Its token changes with its files."""
    session.progress.heading("Set up SBD")
    session.forget()
    done = set_up_sbd(session, request, is_agreed_to=True)
    toml, folder = machines_of(session).toml(), Path(DEFAULT_DIR)
    token = make_token(toml, read_token(str(made.data["token"])).key, shared_disks(session, toml, folder))
    data = {**made.data, "token": token, "dc": session.status().dc, "sbd": done.data}
    return Message(text=f"\n{done.text.splitlines()[0]}\n{made.text}", data=data, warnings=done.warnings)


def _config() -> DaemonConfig:
    try:
        return load(DEFAULT_PATH)
    except ConfigError as error:
        raise Refused(f"cluster sbd setup has to run on a node, as root: {error}") from None


def _refuse_risks(work: Preparation, config: DaemonConfig, status: StatusIs | None) -> None:
    """`status` is given if the daemons have to restart."""
    taken = config.disk and os.path.realpath(config.disk.path)
    if shared := [path for path in work.paths if os.path.realpath(path) == taken]:
        raise Refused(f"{shared[0]} is the quorum disk: give sbd another disk or partition. Nothing was changed.")
    online = () if status is None else [one.node for one in status.nodes if one.online]
    if status is not None and (away := [node for node in work.machines if node not in online]):
        raise Refused(f"{stated(away, 'is not online')}: use cluster start first. Nothing was changed.")


def _require_maintenance(work: Preparation, cib: Cib) -> bool:
    """Does all the work need the user's maintenance? Raises `Refused` if so, and it is not on."""
    moved = [one.id for one in pill_devices(cib) if disks_of(one) and set(disks_of(one)) != set(work.paths)]
    if (moved or work.outdated) and not properties(cib).is_in_maintenance:
        what = (
            f"sbd has to restart on {listed(work.outdated)}" if work.outdated else f"{listed(moved)} gets other disks"
        )
        raise Refused(
            f"{what}, and meanwhile a pill might not be read. Nothing was changed. "
            "Use maintenance on, then this command, then maintenance off."
        )
    return bool(moved or work.outdated)


def _await_nodes(session: Session, nodes: tuple[str, ...]) -> None:
    def look() -> NotYet | None:
        session.forget()
        with suppress(HashellError):
            status = session.status()
            away = set(nodes) - {one.node for one in status.nodes if one.online}
            if status.quorum.has_quorum:
                return NotYet(stated(sorted(away), "is not online")) if away else None
        return NotYet("there is no DC")

    with session.progress.waiting("waiting until all nodes are online"):
        if lacking := wait_until(look, FORM_S, Clock()):
            raise TimedOut(f"After {FORM_S:g} s, {lacking.reason}. See: journalctl -u sbd -u hashelld")


def _configure(session: Session, work: Preparation, config: DaemonConfig) -> None:
    """The nodes notice a split up to one keepalive apart."""
    quorum = session.status().quorum
    head_start = f"{min(quorum.voters)}:{HEAD_START_S + config.keepalive_ms // 1000}s" if quorum.two_node else ""
    edits = fencing_edits(session.applied().cib, work.agent, work.paths, work.timeouts, head_start)
    settle(session, session.commit(edits).version)
    session.forget()


def _result(session: Session, work: Preparation, warnings: tuple[str, ...]) -> Message:
    """Check SBD on all nodes, and report the setup. Raises `Failed` if something keeps it from fencing."""
    found, cib = examine(session).findings, session.applied().cib
    devices = [one.id for one in pill_devices(cib)]
    failed = {
        one.resource for view in session.status().nodes for one in view.status.failures if one.operation == "start"
    }
    wrong = [
        *(one.text for one in found if one.state is CRITICAL),
        *(f"{one} does not start" for one in devices if one in failed),
    ]
    if wrong:
        raise Failed("\n  ".join(("SBD is configured, but does not work (see cluster sbd, and status):", *wrong)))
    levels = {node: chosen_levels(cib, node) for node in nodes_of(session.status())}
    left_out = [node for node, own in levels.items() if own is not None and not any({*one} & {*devices} for one in own)]
    more = []
    if left_out:
        more.append(f"fencing_topology does not use {devices[0]} for {listed(left_out)}: add a level with it.")
    text = (
        f"sbd runs on {listed(work.machines)}, and {listed(devices)} fences through {listed(work.paths)}.\n"
        f"Try it, which resets a node: hashell cluster crash-test fence {list(work.machines)[-1]}"
    )
    timeouts = {"watchdog_s": work.timeouts.watchdog, "msgwait_s": work.timeouts.msgwait}
    data: dict[str, object] = {"disks": list(work.paths), "nodes": list(work.machines), "devices": devices, **timeouts}
    told = (f"{one.text}; {one.advice or one.command}" for one in found)
    return Message(text=text, data=data, warnings=(*warnings, *work.cautions, *more, *told))
