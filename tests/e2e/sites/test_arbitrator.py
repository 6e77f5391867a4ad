"""The manual's commands for booth's arbitrator, with the units of the package and a real systemd."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from tests.labs.hosts.server import UNITS
from tests.labs.stacks.servers import HashelldLab
from tests.labs.stacks.stack import LIMIT_S, Setup
from tests.labs.waiting import wait_until
from tests.tidy.sources import ROOT


pytestmark = [pytest.mark.slow, pytest.mark.needs(*HashelldLab.needs, "boothd", "gcc")]
PRELOAD = "[Service]\nEnvironment=LD_PRELOAD=/usr/lib/end_of_list.so\n"
"""Debian's booth needs this library on a new kernel."""


def test_the_arbitrator_starts_as_the_manual_says_and_after_a_boot(tmp_path: Path) -> None:
    step = (ROOT / "man/hashell-sites.7.md").read_text().partition("4. On the arbitrator")[2].partition("\n5. ")[0]
    with HashelldLab(tmp_path, Setup(names=("node1", "node2"), deadtime_s=30)) as lab:
        host = lab.laptop

        def is_listening() -> bool:
            return ":9929" in lab.run(host.name, "ss", "-Hltn").out

        source = Path(__file__).with_name("end_of_list.c").read_text()
        lab.run(host.name, "gcc", "-shared", "-fPIC", "-o", "/usr/lib/end_of_list.so", "-xc", "-", text=source).ok()
        lab.run(host.name, "install", "-Dm644", "/dev/stdin", f"{UNITS}/booth@.service.d/a.conf", text=PRELOAD).ok()
        sites = "".join(f"site = {lab[name].address}\n" for name in lab.names)
        text = f"{sites}arbitrator = {host.address}\nticket = shop\n"
        lab.run(host.name, "tee", "/etc/booth/booth.conf", text=text).ok()
        for line in re.findall(r"`(systemctl [^`]+)`", step):
            lab.run(host.name, *line.split()).ok()
        wait_until(is_listening, LIMIT_S, "boothd listens", 0.5)
        host.kill()
        lab.boot(host.name, with_daemon=False)
        wait_until(is_listening, LIMIT_S, "boothd listens after the boot", 0.5)
