"""Real daemons with a service whose stop lasts until the test ends it, and shells that are interrupted meanwhile."""

from __future__ import annotations

import os
import subprocess
import sys
import termios
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

from tests.labs.loopback import LoopbackCluster, answer_at, environment, is_starting
from tests.labs.waiting import wait_until


LIMIT_S = 60.0
_AGENT = """#!/bin/sh
cd {folder} || exit 1
NODE=$OCF_RESKEY_CRM_meta_on_node
case $1 in
meta-data) echo '<resource-agent name="Held"><parameters/><actions/></resource-agent>' ;;
start) touch "runs-$NODE"; echo start >>calls ;;
stop) echo stop >>calls; while [ -e hold ]; do sleep 0.05; done; rm -f "runs-$NODE" ;;
monitor) [ -e "runs-$NODE" ] || exit 7 ;;
esac
"""
_TEXT = "property stonith-enabled=false\nprimitive web ocf:test:Held op stop timeout=300s\n"


class Shell:
    """A program on a terminal of its own."""

    def __init__(self, words: list[str], variables: dict[str, str]) -> None:
        ours, theirs = os.openpty()
        termios.tcsetwinsize(ours, (24, 200))
        os.set_blocking(ours, False)
        self.terminal = os.fdopen(ours, "r+b", buffering=0)
        self._text = ""
        leader = ["setsid", "--ctty", "env", "--default-signal"]  # The tests may run under nohup.
        self.process = subprocess.Popen([*leader, *words], stdin=theirs, stdout=theirs, stderr=theirs, env=variables)
        os.close(theirs)

    def text(self) -> str:
        """All that it has written."""
        with suppress(OSError):
            while not self.terminal.closed and (more := self.terminal.read(4096)):
                self._text += more.decode(errors="replace")
        return self._text

    def await_text(self, text: str) -> None:
        wait_until(lambda: text in self.text(), LIMIT_S, f"the shell shows {text}")

    def end(self) -> int:
        """Wait for its end, and return its exit status."""

        def has_ended() -> bool:
            self.text()
            return self.process.poll() is not None

        wait_until(has_ended, LIMIT_S, "the shell ends")
        return self.process.returncode


class Site:
    """Starts the cluster, with the service web."""

    def __init__(self, cluster: LoopbackCluster) -> None:
        self.cluster, folder = cluster, cluster.folder
        agent = folder / "resource.d" / "test" / "Held"
        agent.parent.mkdir(parents=True)
        agent.write_text(_AGENT.format(folder=folder))
        agent.chmod(0o755)
        for daemon in cluster.daemons.values():
            daemon.config.write_text(f'{daemon.config.read_text()}[agents]\nocf_root = "{folder}"\n')
        cluster.start()
        cluster["node1"].shell("--yes", "--force", "--wait", "configure", "load", "update", "-", text=_TEXT).ok()
        self._first = self.configuration()

    def configuration(self, seer: str = "node1") -> str:
        return answer_at(self.cluster[seer].socket, "configure show")["text"]

    def calls(self) -> list[str]:
        """The starts and stops since the last shell began."""
        return self._file("calls").read_text().split()

    @contextmanager
    def shell(self, *words: str, on: str = "node1", through: tuple[str, ...] = ()) -> Iterator[Shell]:
        """Run the shell. No stop ends before `release`, or before the end of the block."""
        self._file("calls").write_text("")
        self._file("hold").touch()
        folder = str(self.cluster.folder)
        variables = environment(HOME=folder, OCF_ROOT=folder, TERM="xterm", HASHELL_SOCKET=str(self.cluster[on].socket))
        shell = Shell([*through, sys.executable, "-m", *words], variables)
        try:
            yield shell
        finally:
            print(shell.text())
            shell.process.kill()
            shell.process.wait()
            shell.terminal.close()
            self.release()

    def await_stop(self) -> None:
        wait_until(self.calls, LIMIT_S, "web begins to stop")

    def release(self) -> None:
        self._file("hold").unlink(missing_ok=True)

    def is_as_at_first(self, seer: str = "node1") -> bool:
        return self.configuration(seer) == self._first

    def has_taken_back(self) -> bool:
        """Nothing is left but the pin of a restart, which the start needs."""
        lines = self.configuration().replace("\\\n", "").splitlines()
        return [line for line in lines if "-restart " not in line] == self._first.replace("\\\n", "").splitlines()

    def await_return(self, seer: str = "node1") -> None:
        """web runs again, and nothing is left in the configuration."""
        wait_until(lambda: "start" in self.calls(), LIMIT_S, "web starts again")
        wait_until(lambda: not is_starting(self.cluster[seer].status(), "web"), LIMIT_S, "the start ends")
        wait_until(lambda: self.is_as_at_first(seer), LIMIT_S, "nothing is left")

    def _file(self, name: str) -> Path:
        return self.cluster.folder / name
