"""Runs the agents that keep node attributes, without a daemon."""

from __future__ import annotations

import os
import subprocess
from pathlib import Path

import hashelld


AGENTS = Path(hashelld.__file__).parent / "agents" / "ocf" / "hashell"
_UPDATER = """#!/bin/sh
cd "$HA_RSCTMP/attributes"
case "$*" in
"-n $2 -U $4") echo "$4" >"./$2" ;;
"-n $2 -D") rm -f "./$2" ;;
"-Q -n $3") [ -e "$3" ] && echo "name=\\"$3\\" host=\\"n1\\" value=\\"$(cat "$3")\\"" ;;
"-Q -A -n $4") for file in "$4"@*; do echo "name=\\"$4\\" host=\\"${file#*@}\\" value=\\"$(cat "$file")\\""; done ;;
*) exit 64 ;;
esac
"""


class Node:
    """The resource `up` on a node. Its attributes are files; those of other nodes are called NAME@NODE."""

    def __init__(self, agent: str, folder: Path, **parameters: str) -> None:
        self._agent, self._folder, self._parameters = AGENTS / agent, folder, parameters
        self.attributes = folder / "attributes"
        self.attributes.mkdir(exist_ok=True)
        (folder / "attrd_updater").write_text(_UPDATER)
        (folder / "attrd_updater").chmod(0o755)

    def run(self, operation: str, **parameters: str) -> subprocess.CompletedProcess[str]:
        with self.begin(operation, **parameters) as agent:
            out, err = agent.communicate()
        return subprocess.CompletedProcess(agent.args, agent.returncode, out, err)

    def begin(self, operation: str, **parameters: str) -> subprocess.Popen[str]:
        """The agent leads a process group, as it does under the daemon."""
        given = {"CRM_meta_interval": "1000" if operation == "monitor" else "0", **self._parameters, **parameters}
        environment = {
            "PATH": f"{self._folder}:{os.defpath}:/usr/sbin",
            "HA_RSCTMP": str(self._folder),
            "OCF_RESOURCE_INSTANCE": "up:0",
            **{f"OCF_RESKEY_{name}": value for name, value in given.items()},
        }
        outputs = {"stdout": subprocess.PIPE, "stderr": subprocess.PIPE}
        return subprocess.Popen([self._agent, operation], env=environment, text=True, process_group=0, **outputs)

    def value(self, name: str = "check-up") -> str | None:
        path = self.attributes / name
        return path.read_text().strip() if path.exists() else None

    def after(self, operation: str, **parameters: str) -> str | None:
        """The attribute after an operation, which must succeed."""
        ran = self.run(operation, **parameters)
        assert ran.returncode == 0, ran.stderr
        return self.value()


def is_running(pid: str) -> bool:
    try:
        return "zombie" not in Path(f"/proc/{pid}/status").read_text()
    except OSError:
        return False
