"""Hosts with ssh and systemctl, on which one cluster software can be stopped and another started. Needs root.

Both programs are small stand-ins: ssh asks the test to run a line on the other host, systemctl starts and stops the
daemons as their units do.
"""

from __future__ import annotations

import os
import subprocess
import sys
import threading
from contextlib import suppress
from pathlib import Path

from tests.labs.hosts.netns import Host
from tests.labs.loopback import Ran, environment
from tests.labs.pacemaker import START, STOP, PacemakerCluster


SSH = """\
#!/bin/sh
# ssh [-o OPTION]… -- HOST LINE: the test runs the line on that host.
while [ "$1" != -- ]; do shift; done
shift
call=$(mktemp -d "{folder}/calls/new.XXXXXX")
cat >"$call/in"
printf %s "$1" >"$call/host"
printf %s "$2" >"$call/line"
asked="{folder}/calls/asked.${call##*.}"
mv "$call" "$asked"
while [ ! -e "$asked/code" ]; do sleep 0.02; done
cat "$asked/out"
cat "$asked/err" >&2
exit "$(cat "$asked/code")"
"""
SYSTEMCTL = f"""\
#!/bin/sh
# systemctl VERB [--now] [--quiet] UNIT…
verb=$1
shift
running() {{ pidof "$1" >/dev/null; }}
start() {{
    [ ! -e "{{folder}}/broken-$(hostname)" ] || {{ echo "$1: out of order" >&2; exit 1; }}
    case $1 in
    corosync) ;; # pacemaker starts it.
    pacemaker) running pacemakerd || {{ {START.replace(chr(10), "; ")}; }} ;;
    hashelld.service)
        kill -0 "$(cat /run/hashelld.pid 2>/dev/null)" 2>/dev/null && return
        setsid "{sys.executable}" -m hashelld run </dev/null >>/var/lib/hashell/log 2>&1 &
        echo $! >/run/hashelld.pid ;;
    esac
}}
stop() {{
    case $1 in
    pacemaker) {STOP.replace(chr(10), " ").replace("pid=$(pidof $name) &&     kill", "pid=$(pidof $name) && kill")} ;;
    hashelld.service)
        pid=$(cat /run/hashelld.pid 2>/dev/null) && kill "$pid" 2>/dev/null
        while kill -0 "$pid" 2>/dev/null; do sleep 0.05; done ;;
    esac
}}
status=0
for unit; do
    case $verb:$unit in
    *:--*) ;;
    enable:* | start:*) start "$unit" ;;
    disable:* | stop:*) stop "$unit" ;;
    is-active:pacemaker) running pacemakerd && echo active || status=3 ;;
    is-active:corosync) running corosync && echo active || status=3 ;;
    is-active:hashelld.service) kill -0 "$(cat /run/hashelld.pid 2>/dev/null)" 2>/dev/null && echo active || status=3 ;;
    esac
done
exit $status
"""
MOVE_LIMIT_S = 300.0
POLL_S = 0.02
HASHELLD = ["-m", "hashelld", "run"]


class Machines(PacemakerCluster):
    """Hosts that run Pacemaker at first."""

    def __init__(self, folder: Path, names: tuple[str, ...]) -> None:
        super().__init__(folder, names)
        self._has_ended = threading.Event()
        self._line = threading.Thread(target=self._carry, daemon=True)

    def __enter__(self) -> Machines:
        for name, text in (("ssh", SSH), ("systemctl", SYSTEMCTL)):
            program = self.folder / "bin" / name
            program.parent.mkdir(parents=True, exist_ok=True)
            program.write_text(text.replace("{folder}", str(self.folder)))
            program.chmod(0o755)
        (self.folder / "calls").mkdir()
        super().__enter__()
        self._line.start()
        return self

    def __exit__(self, *error: object) -> None:
        self._has_ended.set()
        super().__exit__(*error)
        if self._line.is_alive():
            self._line.join()

    def _install(self) -> None:
        super()._install()
        for host in self.network.hosts.values():
            self._format(host)

    def _format(self, host: Host) -> None:
        """Names are only looked up in /etc/hosts: there is no name server to wait for."""
        host.write("/etc/nsswitch.conf", "passwd: files\ngroup: files\nhosts: files\n")
        host.own("/etc/nsswitch.conf")

    @property
    def _path(self) -> str:
        """For programs that need ssh and systemctl."""
        return f"PATH={self.folder}/bin:{Path(sys.executable).parent}:{environment().get('PATH', os.defpath)}"

    def move(self, *words: str) -> Ran:
        """Run `hashell --yes cluster WORDS…` on the first host. Its errors are in the output, too."""
        program = self.begin(
            self.names[0], "env", self._path, sys.executable, "-m", "hashell", "--yes", "cluster", *words
        )
        out, _ = program.communicate(timeout=MOVE_LIMIT_S)
        return Ran(program.returncode, out, "")

    def _carry(self) -> None:
        """Run what ssh was asked for."""
        while not self._has_ended.wait(POLL_S):
            for call in (self.folder / "calls").glob("asked.*"):
                if (call / "code").exists():
                    continue
                name = self._named((call / "host").read_text())
                line, text = (call / "line").read_text(), (call / "in").read_text()
                try:
                    ran = self.run(name, "env", self._path, "sh", "-c", line, text=text)
                except subprocess.TimeoutExpired as late:
                    ran = Ran(255, "", f"{late}\n")
                (call / "out").write_text(ran.out)
                (call / "err").write_text(ran.err)
                (call / "new").write_text(str(ran.code))
                (call / "new").rename(call / "code")

    def _named(self, destination: str) -> str:
        """The host with this name or address."""
        where = destination.rpartition("@")[2]
        return next(name for name in self.names if where in (name, self.network[name].address))

    def programs(self) -> set[str]:
        """Which of the two cluster managers run on any host."""
        spaces = {Path(f"/proc/{host.pid}/ns/pid").stat().st_ino for host in self.network.hosts.values()}
        found = set()
        for process in Path("/proc").glob("[0-9]*"):
            with suppress(OSError):
                words = (process / "cmdline").read_text().split("\0")
                names = {"pacemakerd"} & {Path(words[0]).name} | ({"hashelld"} if words[1:4] == HASHELLD else set())
                if names and (process / "ns/pid").stat().st_ino in spaces:
                    found |= names
        return found

    def break_start(self, node: str, *, is_broken: bool) -> None:
        """Let systemctl fail to start anything on a host, or no longer."""
        mark = self.folder / f"broken-{node}"
        mark.touch() if is_broken else mark.unlink()
