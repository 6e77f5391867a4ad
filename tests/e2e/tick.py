"""A resource that signs a file while it runs, so that a test sees where it ran and when it restarted."""

from __future__ import annotations

from pathlib import Path

from tests.labs.loopback import LoopbackCluster


def add_tick(cluster: LoopbackCluster, home: str = "node1", name: str = "tick") -> Path:
    """Add a Tick that prefers the node `home`. It signs ten times a second in the returned file."""
    file = cluster.folder / "ticks"
    script = f"""\
configure
property stonith-enabled=false
primitive {name} ocf:hashell:Tick params file={file} op monitor interval=1s timeout=10s
location prefer-home {name} 100: {home}
commit
"""
    cluster[home].shell("-f", "-", text=script).ok()
    cluster.await_place(name, home)
    return file


def signatures(file: Path) -> list[str]:
    """`NODE INCARNATION` of the processes that signed, in order, without repeats."""
    found: list[str] = []
    for line in file.read_text().splitlines():
        node, _, incarnation = line.split()
        if [f"{node} {incarnation}"] != found[-1:]:
            found.append(f"{node} {incarnation}")
    return found
