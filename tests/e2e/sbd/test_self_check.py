"""Real daemons notice what is taken from their machines and put back, and tell each other."""

from __future__ import annotations

import os
import signal
from contextlib import suppress
from pathlib import Path

import pytest

from tests.e2e.sbd.lab import NEEDS, sbd_lab
from tests.labs.hosts.netns import Host


pytestmark = [pytest.mark.slow, pytest.mark.needs(*NEEDS)]

SECRET = "/etc/hashell/secrets/token"


def readers(host: Host, disk: str) -> list[int]:
    found = []
    for folder in host.processes():
        with suppress(OSError):
            line = (folder / "cmdline").read_text()
            if "reads the header" in line and line.endswith(f"{disk}\0"):
                found.append(int(folder.name))
    return found


def test_a_peer_learns_of_a_lost_secret_and_of_a_disk_that_does_not_answer(tmp_path: Path) -> None:
    with sbd_lab(tmp_path, disks=3) as lab:
        node1, node2 = lab.hosts
        for host in lab.hosts:
            host.write(SECRET, "hush\n", 0o600)
        lab.start(
            'primitive pill stonith:fence_sbd params pcmk_delay_base="node1:0s;node2:15s"\n'
            "primitive app ocf:heartbeat:Dummy params fake=secret:token\nlocation app-home app 100: node1"
        )

        def told() -> list[bool]:
            texts = [one["text"] for one in lab.status(node1).get("findings", ()) if "node2" in one["text"]]
            return [any(word in text for text in texts) for word in ("token", lab.disks[1])]

        lab.wait(lambda: readers(node2, lab.disks[1]), "node2 reads its disks")
        assert not any(told())
        (reader,) = readers(node2, lab.disks[1])
        os.kill(reader, signal.SIGSTOP)
        node2.path(SECRET).unlink()
        lab.wait(lambda: all(told()), "node1 tells what node2 lacks")
        os.kill(reader, signal.SIGKILL)
        node2.write(SECRET, "hush\n", 0o600)
        lab.wait(lambda: not any(told()), "node2 lacks nothing")
        assert lab.online(node1) == ["node1", "node2"]
