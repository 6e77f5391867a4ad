"""`crm_mon`: the state of the cluster once, or again and again into a file while it runs in the background."""

from __future__ import annotations

import os
import signal
import sys
import time
from html import escape
from pathlib import Path
from typing import Final

from hashell.compat.pacemaker.cluster import Cluster
from hashell.compat.run import ERROR, NOT_CONNECTED, USAGE, Answer, ToolFailed
from hashell.files import NotWritten, Writing, write_file
from hashelld.agents.shims.options import Options, read_options
from hashelld.answers.crm_mon import MON, form_of, rendered, shows_fencing
from hashelld.answers.fence_history import fence_history
from hashelld.model.duration import parse_duration
from hashelld.policy.active import observed


OPTIONS: Final = MON
INTERVAL_MS: Final = 5_000


def answer(cluster: Cluster, options: Options) -> Answer:
    """Print the state, write it into a file, or begin to do so in the background."""
    if "daemonize" in options:
        return _in_background(cluster, options)
    text = _rendered(cluster, options)
    path = _path(options)
    if path is None:
        return Answer(text)
    _write(path, text)
    return Answer()


def _path(options: Options) -> Path | None:
    given = options.value("html") or options.value("output")
    return None if given in (None, "-") else Path(given or "")


def _write(path: Path, text: str) -> None:
    """Readers find a whole page at any time."""
    try:
        write_file(path, text, Writing.REPLACE, mode=0o666)
    except NotWritten as failure:
        raise ToolFailed(USAGE, f"{path}: {failure.reason}") from None


def xml_of(cluster: Cluster) -> str:
    """What `crm_mon --as-xml` prints."""
    return _rendered(cluster, read_options(("--as-xml",), OPTIONS))


def _rendered(cluster: Cluster, options: Options) -> str:
    text = rendered(observed(cluster.view()), options, cluster.last_change, fencing=fence_history(cluster.status()))
    return _page(text, options) if form_of(options) == "html" else text


def _page(text: str, options: Options) -> str:
    seconds = max(_interval_ms(options) // 1000, 1)
    head = f'<meta charset="utf-8"><meta http-equiv="refresh" content="{seconds}">'
    head += f"<title>{escape(options.value('title') or 'Cluster Status')}</title>"
    if sheet := options.value("stylesheet"):
        head += f'<link rel="stylesheet" href="{escape(sheet)}">'
    return f"<!DOCTYPE html>\n<html><head>{head}</head><body><pre>\n{escape(text)}</pre></body></html>\n"


def _interval_ms(options: Options) -> int:
    text = options.value("interval")
    interval_ms = INTERVAL_MS if text is None else parse_duration(text)
    if not interval_ms:
        raise ToolFailed(USAGE, f"'{text}' is not an interval")
    return interval_ms


def _in_background(cluster: Cluster, options: Options) -> Answer:
    """Write the file again and again, in a process of its own that ends with SIGTERM."""
    path, interval_ms = _path(options), _interval_ms(options)
    if path is None:
        raise ToolFailed(USAGE, "--daemonize requires --output-to or --as-html")
    form_of(options), shows_fencing(options)  # Nobody would see a refusal of the other process.
    child = os.fork()
    if child:
        if pid := options.value("pid"):
            _write_pid(pid, child)
        return Answer()
    os.setsid()
    null = os.open(os.devnull, os.O_RDWR)
    for handle in (0, 1, 2):
        os.dup2(null, handle)
    while True:
        try:
            _write(path, _rendered(cluster, options))
        except ToolFailed as failure:
            if failure.code != NOT_CONNECTED:
                sys.exit(failure.code)
            _write(path, _page(f"Not connected: {failure}", options))
        cluster.forget()
        time.sleep(interval_ms / 1000)


def _write_pid(path: str, child: int) -> None:
    """Without this file nobody would find the process, so a failure ends it."""
    try:
        write_file(path, f"{child}\n")
    except NotWritten as failure:
        os.kill(child, signal.SIGTERM)
        raise ToolFailed(ERROR, f"{path}: {failure.reason}") from None
