"""One real daemon with the installed programs, for the scripts of administrators and their tools."""

from __future__ import annotations

import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from tests.labs.loopback import LoopbackCluster, Ran, environment


LIMIT_S = 300.0


class Machine:
    """The only node of a cluster."""

    def __init__(self, cluster: LoopbackCluster) -> None:
        self.daemon = cluster["node1"]
        self.folder = cluster.folder / "scripts"
        programs = self.folder / "bin"
        self.daemon.shell("tools", "install", str(programs)).ok()
        own = programs / "hashell"
        own.write_text((programs / "pcs").read_text().replace(" pcs ", " "))
        own.chmod(0o755)
        (programs / "crm_master").symlink_to(self.daemon.folder / "state" / "shims" / "crm_master")
        self._variables = {
            "PATH": f"{programs}:/usr/bin:/bin",
            "HOME": str(self.folder),
            "HASHELL_SOCKET": str(self.daemon.socket),
            "CIB_shadow_dir": str(self.folder / "shadows"),
            "TZ": "",
        }

    def sh(self, script: str, text: str = "", **variables: str) -> Ran:
        """Run a script up to its first error, with `text` as its standard input."""
        done = subprocess.run(
            ["/bin/sh", "-ec", script],
            input=text,
            cwd=self.folder,
            env=environment() | self._variables | variables,
            capture_output=True,
            text=True,
            timeout=LIMIT_S,
            check=False,
        )
        return Ran(done.returncode, done.stdout, done.stderr)

    def begin_with(self, configuration: str) -> None:
        """Replace the configuration."""
        text = f"node node1\n{configuration}"
        self.daemon.shell("--force", "--yes", "configure", "load", "replace", "-", text=text).ok()

    def stored(self) -> str:
        """The configuration as the daemon has it."""
        return self.daemon.shell("configure", "show").ok().out


@contextmanager
def machine_in(folder: Path) -> Iterator[Machine]:
    """A running node."""
    with LoopbackCluster(folder, ("node1",)) as cluster:
        cluster.start()
        yield Machine(cluster)
