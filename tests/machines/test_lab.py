"""The lab still works: an image is built, and a machine boots, is fenced, loses its page cache, and is reset."""

from __future__ import annotations

import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.install.debian import Debian, in_memory
from tests.labs.hosts.bmc import PASSWORD, USER
from tests.labs.loopback import environment
from tests.machines.controller import address_of
from tests.machines.images import Images, Kind
from tests.machines.lab import Lab, booted
from tests.machines.machine import Machine
from tests.machines.playing import NEEDS
from tests.machines.timeline import Power


pytestmark = [pytest.mark.slow, pytest.mark.needs(*NEEDS, "ipmitool")]

KEEP_IN_CACHE = "sysctl vm.dirty_writeback_centisecs=0; mount -o remount,commit=600 /"


@pytest.fixture
def lab(tmp_path: Path, debian: Debian) -> Iterator[Lab]:
    with in_memory(tmp_path / "images") as folder:
        image = Images(folder, folder, print, debian).get(Kind.BARE)
        with booted(image, 1, tmp_path) as made:
            yield made


def power(machine: Machine, what: str) -> str:
    """As `fence_ipmilan` calls it in the guide: without the choice of a cipher."""
    login = ["-I", "lanplus", "-H", address_of(machine), "-U", USER, "-P", PASSWORD]
    words = ["ipmitool", *login, "chassis", "power", what]
    done = subprocess.run(words, capture_output=True, text=True, check=True, env=environment())
    assert "Cipher Suites" not in done.stderr
    return done.stdout.strip()


def test_a_machine_is_fenced_and_reset_by_its_watchdog(lab: Lab):
    (machine,) = lab.machines
    machine.run(f"{KEEP_IN_CACHE}; echo row >synced; sync; echo row >cached; echo 1a2b3c4d started >/dev/ttyS1")
    power(machine, "off")
    assert power(machine, "status") == "Chassis Power is off"
    power(machine, "on")
    machine.wait_for_boot()
    assert machine.run("cat synced cached 2>/dev/null || true") == "row\n"
    machine.begin("wdctl --settimeout 2; echo >/dev/watchdog")
    lab.wait_for(machine, Power.RESET)
    events = (Power.ON, Power.FENCED, Power.ON, Power.WATCHDOG, Power.RESET)
    lab.assert_power(*((machine, what) for what in events))
    assert [copy.machine for copy in lab.timeline.copies()] == ["node1"]
