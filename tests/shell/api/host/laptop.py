"""A laptop whose ssh is a script: it runs the command on this machine, in the folder of the host with that name.

`tests/e2e/clients/test_other_hosts.py` has the real ssh, which needs root.
"""

from __future__ import annotations

import os
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from tests.labs.loopback import Ran, environment


LIMIT_S = 120.0
SSH = """\
#!/bin/sh
[ "$3" != -V ] || exit 0
echo "$*" >>{folder}/calls
while [ "$1" != -- ]; do shift; done
cd {folder}/hosts/"$2" 2>/dev/null || {{ echo "ssh: connect to host $2 port 22: No route to host" >&2; exit 255; }}
echo $$ >../"$2".pid
echo "Welcome to $2"
exec env -i HOME="$PWD" PATH="$PWD/../$2.bin:/usr/bin:/bin" sh -c "exec $3"
"""
HASHELL = """\
#!/bin/sh
export HASHELL_SOCKET="${{HASHELL_SOCKET:-{socket}}}" PYTHONPATH={root} PYTHONPYCACHEPREFIX={compiled}
exec {python} -m hashell "$@"
"""


class Laptop:
    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.home = folder / "home"
        self.home.mkdir()
        _install(folder / "bin/ssh", SSH.format(folder=folder))
        self.path = f"{folder / 'bin'}{os.pathsep}{os.environ['PATH']}"

    def add_host(self, name: str, socket: Path, root: Path | None = None) -> None:
        """A host whose hashell is that of this tree, or of another."""
        ours = environment()
        places = {"root": root or ours["PYTHONPATH"], "compiled": ours["PYTHONPYCACHEPREFIX"]}
        self.add_program(name, HASHELL.format(socket=socket, python=sys.executable, **places))

    def add_program(self, name: str, script: str) -> None:
        """A host that has this in the place of hashell."""
        (self.folder / "hosts" / name).mkdir(parents=True)
        _install(self.folder / f"hosts/{name}.bin/hashell", script)

    def pid_on(self, name: str) -> int:
        """The process that serves the latest call on a host."""
        return int((self.folder / f"hosts/{name}.pid").read_text())

    def calls(self) -> list[str]:
        """The arguments of each call of ssh."""
        log = self.folder / "calls"
        return log.read_text().splitlines() if log.exists() else []

    def start(self, *words: str, **more: str) -> subprocess.Popen[str]:
        return subprocess.Popen(
            [sys.executable, "-m", "hashell", *words],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            text=True,
            cwd=self.home,
            env=environment(PATH=self.path, HOME=str(self.home), **more),
            start_new_session=True,
        )

    def run(self, *words: str, text: str = "", **more: str) -> Ran:
        return ended(self.start(*words, **more), text)


def ended(process: subprocess.Popen[str], text: str = "") -> Ran:
    with process:
        try:
            out, err = process.communicate(text, timeout=LIMIT_S)
        finally:
            process.kill()
    return Ran(process.returncode, out, err)


@contextmanager
def variable(name: str, value: str) -> Iterator[None]:
    """Give a variable of this process another value."""
    before, os.environ[name] = os.environ[name], value
    try:
        yield
    finally:
        os.environ[name] = before


def _install(path: Path, script: str) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(script)
    path.chmod(0o755)
