"""Logins on this machine, without a server: `ssh` gives its line to a shell, after what a login may print."""

from __future__ import annotations

import os
from collections.abc import Mapping, Sequence
from pathlib import Path

import pytest

from hashell.client.port import Ended
from hashell.client.programs import LocalPrograms
from hashell.cluster.ssh.answer import Answer
from hashell.cluster.ssh.runner import Runner
from hashell.cluster.ssh.script import Script
from tests.shell.memory import Shell


ZSH = pytest.param("zsh", marks=pytest.mark.needs("zsh"))
FISH = pytest.param("fish", marks=pytest.mark.needs("fish"))
TCSH = pytest.param("tcsh", marks=pytest.mark.needs("tcsh"))
SSH = """\
printf '%s\\n' "$*" >>"$HOME/calls"
given=$*
while [ "$1" != -- ]; do shift; done
{before}
"$SHELL" -c "$3"
code=$?
{after}
exit $code
"""


class Login(LocalPrograms):
    """The programs of a machine whose home is `folder`. In `before` and `after`, $2 is the destination."""

    def __init__(self, folder: Path, *, shell: str = "/bin/sh", before: str = "", after: str = "") -> None:
        super().__init__()
        self.folder = folder
        self.install("ssh", SSH.format(before=before, after=after))
        path = f"{folder / 'bin'}:/usr/bin:/bin"
        self.environment = {"PATH": path, "HOME": str(folder), "SHELL": shell, "LC_ALL": "C.UTF-8"}
        self.environment["HASHELL_COPIES"] = str(folder / "copies")
        self.runner = Runner(own="node1", probes=self, programs=lambda: self)

    def install(self, name: str, text: str) -> None:
        """Put a program first on the PATH."""
        program = self.folder / "bin" / name
        program.parent.mkdir(exist_ok=True)
        program.write_text(f"#!/bin/sh\n{text}\n")
        program.chmod(0o755)

    def become_ops(self, *, has_sudo: bool) -> None:
        """Let `id` name another user than root, until `sudo` is called."""
        own = '[ -n "$SUDO_UID" ] && echo 0 || { [ "$1" = -u ] && echo 1000 || echo ops; }'
        self.install("id", f'[ "$2" != -- ] || exec /usr/bin/id "$@"\n{own}')
        allowed = '[ "$1" = -n ] && shift && SUDO_UID=1000 exec "$@"'
        refused = "echo 'sudo: a password is required' >&2; exit 1"
        self.install("sudo", f"echo 'sudo: unable to resolve host' >&2\n{allowed if has_sudo else refused}")

    def calls(self) -> list[str]:
        """The arguments of each call of ssh."""
        return (self.folder / "calls").read_text().splitlines()

    def sh(self, text: str, /, **values: str | bytes | os.PathLike[str] | Sequence[str]) -> Answer:
        """Run a script on node2."""
        return self.runner.run("node2", Script("test", text).given(**values))

    def start(self, command: Sequence[str]) -> None:
        """There is no server to keep a connection to."""

    def run(
        self,
        command: Sequence[str],
        *,
        text: str = "",
        environment: Mapping[str, str] | None = None,
        timeout_s: float = 60.0,
    ) -> Ended:
        return super().run(command, text=text, environment=environment or self.environment, timeout_s=timeout_s)


def shell_with(login: Login) -> Shell:
    shell = Shell()
    shell.programs.run = login.run  # type: ignore[method-assign]
    return shell
