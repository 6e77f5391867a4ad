"""Three nodes whose files lie in folders, and a shell that looks at them with the real script."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from pathlib import Path

from hashell.client.port import Ended
from hashell.client.programs import LocalPrograms
from hashell.cluster.recipes.cluster_checks import Cluster
from hashell.cluster.recipes.recipe import read_recipe
from hashell.cluster.recipes.survey import Survey, survey
from hashell.cluster.ssh.runner import Runner
from hashelld.wire.client import GetStatus, StatusIs
from tests.shell.memory import NODES, WEB, MemoryClient


EACH = "/on-each-node"
"""Stands for the folder of the node that is asked."""
NO_SUDO = "sudo() { echo 'sudo: a password is required'; return 1; }\n"


class Nodes(LocalPrograms):
    """Runs what is meant for a node here, with that node's folder in the place of `EACH`. The shell is on node1."""

    def __init__(self, folder: Path) -> None:
        super().__init__()
        self.folder = folder
        self.unreachable: set[str] = set()
        self.logins: list[str] = []
        self.shell: tuple[str, ...] = ("sh",)
        self.profile = ""
        """Runs in the shell of the login, on every node."""

    def write(self, files: Mapping[str, str | bytes], *, on: Sequence[str] = NODES) -> None:
        for node in on:
            for name, content in files.items():
                path = self.folder / node / name
                path.parent.mkdir(parents=True, exist_ok=True)
                path.write_bytes(content if isinstance(content, bytes) else content.replace("@NODE@", node).encode())

    def install(self, program: str, body: str) -> None:
        """Every login finds this program first."""
        path = self.folder / "bin" / program
        path.parent.mkdir(exist_ok=True)
        path.write_text(f"#!/bin/sh\n{body}\n")
        path.chmod(0o755)
        self.profile += f"PATH={path.parent}:$PATH\n"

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
        node = command[-2] if command[0] == "ssh" else NODES[0]
        self.logins.append(node)
        if node in self.unreachable:
            return Ended(code=255, err="Permission denied (publickey).\n")
        return super().run(self.shell, text=(NO_SUDO + self.profile + text).replace(EACH, str(self.folder / node)))

    def survey(self, *header: str, cib: str = WEB, nodes: tuple[str, ...] = NODES) -> Survey:
        """Check these lines of a header."""
        recipe = read_recipe("ours", "".join(f"#: {line}\n" for line in ("Ours", *header)))
        client = MemoryClient(cib)
        status = client.ask(GetStatus())
        assert isinstance(status, StatusIs)
        cluster = Cluster(before=client.cib, after=client.cib, status=status, nodes=nodes)
        runner = Runner(own=NODES[0], probes=self, programs=lambda: self)
        return survey(recipe.preconditions, recipe.values({}, nodes), cluster, runner.read)

    def findings(self, *header: str, cib: str = WEB, nodes: tuple[str, ...] = NODES) -> list[str]:
        """What is unmet or was not checked, without the folder of the nodes."""
        found = self.survey(*header, cib=cib, nodes=nodes).diagnostics()
        return [one.message.replace(f"{EACH}/", "").replace(f"{self.folder}/", "") for one in found]
