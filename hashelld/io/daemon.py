"""Starts the daemon: connects the core's node to its log, watchdog and loop."""

from __future__ import annotations

import os
import stat
from functools import partial
from typing import Final

from msgspec.structs import replace

from hashelld.config.values import DaemonConfig
from hashelld.core.effects import Level
from hashelld.core.node import Node
from hashelld.core.settings import DEVICE
from hashelld.io import preload  # noqa: F401 - see there
from hashelld.io.agents.files import AgentFiles
from hashelld.io.calls import file_wait_ms
from hashelld.io.clients.clients import SocketTaken
from hashelld.io.clock import Clock
from hashelld.io.logs.file import LogFile
from hashelld.io.logs.journald import Journald, leads_to_journal
from hashelld.io.logs.logs import Form, Log
from hashelld.io.loop import run
from hashelld.io.plans.child import BoundedPlanning, patience_for
from hashelld.io.store import StoreUnusable
from hashelld.io.supervisor import supervised
from hashelld.io.upgrade import check_upgrade
from hashelld.io.watchdog import NO_WATCHDOG, DeviceWatchdog, Watchdog, has_nowayout
from hashelld.io.world import StartFailed


STDERR: Final = 2
CANNOT_START: Final = (SocketTaken, StartFailed, StoreUnusable)


def run_node(
    config: DaemonConfig, *, form: str, level: str, planning: BoundedPlanning | None = None, instance: str = ""
) -> int:
    """Run until the node leaves, and return the exit code. For the exceptions see `loop.run`."""
    clock, found = Clock(), config.watchdog
    check_upgrade(config, clock)
    planning = planning or BoundedPlanning(patience_ms=patience_for(config.deadtime_ms), deadtime_ms=config.deadtime_ms)
    if found is not None and found.mode == DEVICE and has_nowayout(found.device):
        found = replace(found, has_nowayout=True)
        config = replace(config, watchdog=found)
    journald = Journald(instance=instance) if leads_to_journal(STDERR, os.environ.get("JOURNAL_STREAM", "")) else None

    def begin(watchdog: Watchdog) -> int:
        file = LogFile(config.log_file) if config.log_file else None
        stream = LogFile("stderr", STDERR) if _is_file(STDERR) else None
        read = AgentFiles(file_wait_ms(config.deadtime_ms)).read
        log = Log(
            clock.wall_ms,
            form=Form(form),
            least=Level(level),
            journald=journald,
            file=file,
            node=config.node,
            stream=stream,
        )
        try:
            return run(config, partial(Node, read=read, planning=planning), log, watchdog, planning.report_to)
        finally:
            for opened in filter(None, (stream, file)):
                opened.close()

    if found is None:
        return begin(NO_WATCHDOG)
    if found.mode == DEVICE:
        return begin(DeviceWatchdog(found.device, found.timeout_ms, has_nowayout=found.has_nowayout))
    return supervised(found.timeout_ms, clock, config.state, begin, realtime=config.realtime)


def _is_file(handle: int) -> bool:
    try:
        return stat.S_ISREG(os.fstat(handle).st_mode)
    except OSError:
        return False
