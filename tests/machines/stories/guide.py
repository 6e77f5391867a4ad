"""hashell-guide(7) on two fresh machines, typed as it is printed: with its addresses and the default timers."""

from __future__ import annotations

import subprocess

from tests.install.guide import BLOCKS, ON_DEBIAN_12, script
from tests.machines.images import Kind
from tests.machines.lab import Lab
from tests.machines.stories.setting import Setting
from tests.machines.timeline import Power


def as_printed(lab: Lab) -> None:
    """From the installation to the tested failover."""
    first, second = lab.machines
    _build, *blocks, failover = (script(block, ON_DEBIAN_12) for block in BLOCKS)
    for block in blocks:
        if "curl" in block:
            assert _on_client(block) in (first.name, second.name)
            fetch = block
        else:
            first.run(block)
    lab.assert_power()
    assert "crash-test fence: passed" in first.run(failover)
    lab.assert_power((second, Power.FENCED), (second, Power.ON))
    assert _on_client(fetch) in (first.name, second.name)
    holders = lab.on_all(
        lambda machine: machine.run("ip -o address | grep -c 10.0.0.100/ || true; pgrep -oc nginx || true")
    )
    assert sorted(each.split() for each in holders) == [["0", "0"], ["1", "1"]]


def _on_client(block: str) -> str:
    plain = {"PATH": "/usr/bin:/bin"}  # No proxy.
    return subprocess.run(["bash", "-c", block], capture_output=True, text=True, check=True, env=plain).stdout.strip()


SETTING = Setting("guide", Kind.FRESH, 2, None, (as_printed,), processors=2)
"""Emulated, a fence agent needs 5 s of a processor. On one that the shell and a move share, it exceeds its 20 s."""
