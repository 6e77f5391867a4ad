"""The looks at real files, interfaces and disks."""

from __future__ import annotations

import os
import subprocess
from contextlib import closing
from itertools import product
from pathlib import Path

import pytest
from msgspec.structs import replace

from hashelld.agents.needs import Need, interface_need
from hashelld.core.effects import CheckMachine
from hashelld.core.events import MachineChecked
from hashelld.io.addresses.operations import Failed, place
from hashelld.io.clock import Clock
from hashelld.io.self_check.checker import Checker
from hashelld.io.self_check.disks import DiskReader
from hashelld.io.self_check.files import Files
from hashelld.io.self_check.interfaces import Interfaces
from hashelld.io.self_check.repeated import HANGS_MS
from hashelld.model.addresses.floating import ADDRESS, IPADDR2, floating_of
from hashelld.model.resource import Agent
from hashelld.wire.self_check import AGENT, SECRET, UNIT, SbdDisk
from tests.e2e.sbd.lab import MSGWAIT_S, WATCHDOG_S, sbd_disk
from tests.io.network import in_own_network, ip
from tests.labs.hosts.netns import command
from tests.labs.waiting import wait_until
from tests.needs import SYSTEM_PATH


def flaw(folder: Path, need: Need) -> str | None:
    return Files(str(folder), (f"{folder}/etc", f"{folder}/lib")).flaws([need]).get(need)


def test_an_agent_must_be_there_and_executable(tmp_path: Path) -> None:
    path = tmp_path / "agent"
    need = Need(kind=AGENT, name="a", programs=(f"{tmp_path}/first", str(path)))
    assert flaw(tmp_path, need) == ""
    path.touch(0o644)
    assert flaw(tmp_path, need) == f"{path} is not executable"
    assert flaw(tmp_path, replace(need, is_executed=False)) is None
    path.chmod(0o755)
    assert flaw(tmp_path, need) is None


def test_a_link_into_a_file_system_of_the_cluster_is_not_missed(tmp_path: Path) -> None:
    (tmp_path / "agent").symlink_to("shared/bin/agent")
    need = Need(kind=AGENT, name="a", programs=(f"{tmp_path}/agent",))
    assert flaw(tmp_path, replace(need, provided=(f"{tmp_path}/shared",))) is None
    assert flaw(tmp_path, replace(need, provided=(f"{tmp_path}/share",))) == ""


def test_a_file_is_unmounted_only_while_the_mount_or_link_that_brings_it_is_away(tmp_path: Path) -> None:
    (tmp_path / "agent").symlink_to("shared/agent")
    need = Need(kind=AGENT, name="a", programs=(f"{tmp_path}/agent",), provided=(f"{tmp_path}/shared",))
    others = [replace(need, provided=provided) for provided in ((), (f"{tmp_path}/other",))]
    others.append(replace(need, programs=("/proc/agent",), provided=("/proc",)))
    assert Files("").unmounted([need, *others]) == (need,)
    (tmp_path / "shared").mkdir()
    assert Files("").unmounted([need]) == (need,)
    (tmp_path / "shared").rename(tmp_path / "disk")
    (tmp_path / "shared").symlink_to("disk")
    assert not Files("").unmounted([need])


def test_units_are_found_as_systemd_finds_them(tmp_path: Path) -> None:
    for folder in ("etc", "lib"):
        (tmp_path / folder).mkdir()
    for name in ("plain", "masked", "many@"):
        (tmp_path / f"lib/{name}.service").write_text("[Service]\n")
    for name, target in {"masked": os.devnull, "many@off": os.devnull, "alias": "plain.service"}.items():
        (tmp_path / f"etc/{name}.service").symlink_to(target)
    masked = "it is masked"
    expected = {"plain": None, "alias": None, "many@on": None, "many@off": masked, "masked": masked, "gone": ""}
    assert {name: flaw(tmp_path, Need(kind=UNIT, name=f"{name}.service")) for name in expected} == expected


def test_a_unit_that_runs_is_also_found_by_its_alias(tmp_path: Path) -> None:
    (tmp_path / "alias.service").symlink_to("app.service")
    (tmp_path / "invocation:app.service").symlink_to("1f")
    needs = [Need(kind=UNIT, name=f"{name}.service") for name in ("alias", "app", "db")]
    assert list(Files("", [str(tmp_path)]).running(needs, str(tmp_path))) == needs[:2]


def test_a_secret_must_be_usable_and_is_never_quoted(tmp_path: Path) -> None:
    files, need, path = Files(str(tmp_path)), Need(kind=SECRET, name="db"), tmp_path / "db"
    assert files.flaws([need]) == {need: ""}
    path.touch(0o600)
    path.write_text("hush\n")
    assert not files.flaws([need])
    path.write_text("hush\nhush\n")
    assert files.flaws([need]) == {need: f"{path}: it must contain exactly one line, which must not be empty"}
    path.chmod(0o644)
    assert "chmod 0600" in files.flaws([need])[need]


def would_start(agent: Agent, values: dict[str, str], folder: Path) -> bool:
    """What the agent itself says."""
    if agent == IPADDR2:
        given = {f"OCF_RESKEY_{name}": value for name, value in values.items()}
        given |= {"OCF_ROOT": "/usr/lib/ocf", "PATH": SYSTEM_PATH, "HA_RSCTMP": str(folder), "HA_LOGFACILITY": "none"}
        argv = ("/usr/lib/ocf/resource.d/heartbeat/IPaddr2", "validate-all")
        return not subprocess.run(argv, env=given, capture_output=True, check=False).returncode
    try:
        place(floating_of(values), needs_link=True)
    except Failed:
        return False
    return True


@pytest.mark.needs("root", "ip", "heartbeat:IPaddr2")
@pytest.mark.parametrize("agent", [ADDRESS, IPADDR2], ids=str)
def test_interfaces_are_judged_as_the_agent_does(agent: Agent, tmp_path: Path) -> None:
    combined = product(("10.0.5.9", "fd00:5::9"), ("", "v5"), ("", "16", "24"))
    cases = [{"ip": address, "nic": nic, "cidr_netmask": mask} for address, nic, mask in combined]
    needs = [need for values in cases if (need := interface_need(agent, values))]
    changes = (
        "link add v5 type veth peer name far",
        "link set v5 up; address add 10.0.5.1/24 dev v5; address add fd00:5::1/24 dev v5 nodad",
        "link set far up",
        "route delete 10.0.5.0/24",
        "link delete v5",
    )

    def check() -> None:
        with closing(Interfaces()) as interfaces:
            for change in changes:
                for words in change.split("; "):
                    ip(words)
                fine = [would_start(agent, values, tmp_path) for values in cases]
                wait_until(lambda fine=fine: [one not in interfaces.flaws(needs) for one in needs] == fine, 10, change)

    in_own_network(check)


@pytest.mark.needs("root", "losetup", "sbd")
def test_a_disk_is_read_past_the_cache(tmp_path: Path) -> None:
    image = tmp_path / "image"
    with sbd_disk(image) as device, closing(DiskReader(device)) as reader, Path(device).open("rb") as cached:
        cached.read(4096)
        seen = reader.read()
        assert (seen.is_readable, seen.watchdog_ms, seen.msgwait_ms) == (True, WATCHDOG_S * 1000, MSGWAIT_S * 1000)
        assert seen.uuid in command("env", f"PATH={SYSTEM_PATH}", "sbd", "-d", device, "dump").split()
        content = image.read_bytes()
        image.write_bytes(b"")
        assert reader.read() == replace(seen, is_readable=False)
        image.write_bytes(content)
        assert reader.read() == seen


def test_a_disk_that_hangs_is_unreadable_and_holds_nothing_up(tmp_path: Path) -> None:
    hanging, missing = f"{tmp_path}/hanging", f"{tmp_path}/missing"
    os.mkfifo(hanging)
    clock, need = Clock(), Need(kind=SECRET, name="db")
    began_ms = clock.now()
    with closing(Checker(clock, Files(str(tmp_path)), lambda: None)) as checker:
        checker.begin(CheckMachine(1, (need,), (hanging, missing)))
        early = MachineChecked(1, {need: ""}, (SbdDisk(path=missing),), is_complete=False)
        wait_until(lambda: checker.news(began_ms) == early, 30, "all else is checked")
        late = replace(early, disks=(SbdDisk(path=hanging), *early.disks), is_complete=True)
        wait_until(lambda: checker.news(clock.now() + HANGS_MS + 1) == late, 30, "the disk counts as lost")
    Path(hanging).write_bytes(b"")  # This lets the reader end.
