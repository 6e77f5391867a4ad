"""Appends the log to a file. A thread does the writing, because the loop never waits for a disk."""

from __future__ import annotations

import os
import queue
import threading
from typing import Final

from hashelld.config.limits import LINES_KEPT


MODE: Final = 0o640
CLOSE_S: Final = 2.0
"""How long an ending daemon waits for its last lines to be written. A disk that hangs must not keep it."""
_FLAGS: Final = os.O_WRONLY | os.O_APPEND | os.O_CREAT | os.O_CLOEXEC | os.O_NONBLOCK | os.O_NOCTTY


class LogFile:
    """The file is opened anew for each batch of lines, so that logrotate may rename it without telling the daemon."""

    def __init__(self, path: str, handle: int | None = None) -> None:
        """With a handle, that file is written instead, and stays open."""
        self.path, self._handle = path, handle
        self._dropped = self._unwritten = 0
        self.failure = ""
        """Why the newest lines were lost; empty if they were written."""
        self._lines: queue.Queue[bytes | None] = queue.Queue(LINES_KEPT)
        self._thread = threading.Thread(target=self._run, name="log file", daemon=True)
        self._write(b"")  # So that a wrong path is told with the daemon's first line.
        self._thread.start()

    @property
    def lost(self) -> int:
        """The number of all lines that were not written."""
        return self._dropped + self._unwritten

    def add(self, line: bytes) -> None:
        """Have a line written. It is lost if too many others are still waiting for the disk."""
        try:
            self._lines.put_nowait(line)
        except queue.Full:
            self.failure = "the disk is too slow"
            self._dropped += 1

    def flush(self, span_ms: int) -> None:
        """Wait at most so long until the lines are written."""
        with self._lines.all_tasks_done:
            self._lines.all_tasks_done.wait_for(lambda: not self._lines.unfinished_tasks, span_ms / 1000)

    def close(self) -> None:
        """Write the remaining lines, unless the disk hangs."""
        try:
            self._lines.put(None, timeout=CLOSE_S)
        except queue.Full:
            return
        self._thread.join(CLOSE_S)

    def _run(self) -> None:
        while True:
            batch = [self._lines.get(), *(self._lines.get() for _ in range(self._lines.qsize()))]
            self._write(b"".join(line for line in batch if line is not None))
            if None in batch:
                return
            for _ in batch:
                self._lines.task_done()

    def _write(self, data: bytes) -> None:
        try:
            handle = os.open(self.path, _FLAGS, MODE) if self._handle is None else os.dup(self._handle)
            try:
                while data:
                    data = data[os.write(handle, data) :]
            finally:
                os.close(handle)
        except OSError as failure:
            self.failure = str(failure.strerror)
            self._unwritten += data.count(b"\n")
        else:
            self.failure = ""
