"""The pure parts of a set-up: sbd's file, the checks of the disks, and the fencing device."""

from __future__ import annotations

from pathlib import Path

import pytest

from hashell.client.programs import LocalPrograms
from hashell.cluster.sbd import checks
from hashell.cluster.sbd.device import fencing_edits
from hashell.cluster.sbd.disks import Disk, Slot, Timeouts
from hashell.cluster.sbd.service import writing
from hashell.cluster.sbd.settings import for_hashelld, for_pacemaker, settings_of
from hashell.cluster.sbd.survey import Machine, asking_disks, with_disks
from hashell.cluster.ssh.answer import Answer
from hashell.cluster.ssh.frame import Rights
from hashell.cluster.ssh.runner import Runner
from hashell.cluster.ssh.script import Script
from hashell.errors import Refused, Usage
from hashell.language.format import format_cib
from hashell.migration.membership import Membership
from hashell.migration.sbd import keep_sbd
from hashell.migration.sources import COROSYNC, Order, convert
from hashell.outcomes import Message
from hashelld.cib.edit import apply
from hashelld.config.file import parse
from tests.shell.cluster.sbd.machines import DEVICE, PATHS, TIMEOUTS, cib_of, disk, disks_with, machine
from tests.shell.memory import Shell
from tests.stacks.sbd.lab import loop_devices


FILE = '# mine\n#SBD_DEVICE=""\nSBD_PACEMAKER=yes\n\nSBD_DELAY_START=no\nSBD_OPTS="-v"\n'
CONF = """\
totem { token: 4000 }
nodelist {
  node { name: node1 \n ring0_addr: 10.0.0.1 }
  node { name: node2 \n ring0_addr: 10.0.0.2 }
}
""".replace("{ ", "{\n").replace(" }", "\n}")


def sh(script: Script | str) -> Answer:
    runner = Runner(own="here", probes=LocalPrograms(), programs=LocalPrograms)
    answer = runner.run(None, script if isinstance(script, Script) else Script("test", script), rights=Rights.LOGIN)
    assert answer.code == 0, answer
    return answer


@pytest.mark.needs("root", "sbd", "losetup")
def test_what_the_real_sbd_prints_is_read(tmp_path: Path):
    with loop_devices(tmp_path, 3) as paths:
        sbd = f"sbd -d {paths[0]}"
        sh(f"{sbd} -1 7 -2 0 -4 0 create && {sbd} allocate node1 && {sbd} allocate Node2")
        sh(f"{sbd} -n node1 message node2 off && printf x | dd of={paths[1]} bs=1 seek=900000 conv=fsync")
        found, written, blank = with_disks(Machine(), paths, sh(asking_disks(paths, ""))).disks.values()
    assert (written.content, written.header, blank.content, blank.size) == ("data", None, "", 8 << 20)
    assert found.header is not None
    assert (found.header.timeouts, len(found.header.uuid)) == (Timeouts(watchdog=7, msgwait=0, allocate=0), 36)
    assert found.slot_of("node1") == Slot(number=0, name="node1", message="clear")
    assert found.slot_of("node2") == Slot(number=1, name="Node2", message="off", sender="node1")


@pytest.mark.needs("root", "losetup")
def test_a_disk_is_read_with_a_dd_that_cannot_read_directly(tmp_path: Path):
    (tmp_path / "dd").write_text('#!/bin/sh\ncase "$*" in *iflag=direct*) exit 1 ;; esac\nexec /bin/dd "$@"\n')
    (tmp_path / "dd").chmod(0o755)
    with loop_devices(tmp_path, 2) as paths:
        sh(f"printf x | dd of={paths[0]} bs=1 seek=900000 conv=fsync")
        answer = sh(Script("path", f"PATH={tmp_path}:$PATH\n") + asking_disks(paths, ""))
    found = with_disks(Machine(), paths, answer).disks.values()
    assert [(one.flaw, one.content) for one in found] == [("", "data"), ("", "")]


def test_only_a_block_device_is_a_disk(tmp_path: Path):
    paths = (str(tmp_path), f"{tmp_path}/$(no such)")
    found = with_disks(Machine(), paths, sh(asking_disks(paths, "/dev/null")))
    assert [one.flaw for one in found.disks.values()] == ["is not a block device", "does not exist"]
    assert found.has_watchdog


def test_the_file_keeps_the_users_lines_and_goes_back():
    edited = for_hashelld(FILE)
    assert not settings_of(edited).watches_pacemaker
    assert settings_of(edited).delays_start
    assert "\nSBD_SYNC_RESOURCE_STARTUP=no\n" in edited
    assert for_hashelld(edited) == edited
    assert for_pacemaker(edited) == FILE


def test_the_file_gets_disks_a_watchdog_and_a_name():
    edited = for_hashelld(f"{FILE}SBD_DELAY_START=216", disks=PATHS, watchdog="/dev/watchdog1", name="one")
    found = settings_of(for_hashelld(edited, name="two"))
    assert (found.disks, found.watchdog, found.name) == (PATHS, "/dev/watchdog1", "two")
    assert {"# mine", 'SBD_OPTS="-v -n one"', "SBD_DELAY_START=216"} <= set(edited.splitlines())


def test_options_that_would_overrule_the_disks_are_refused():
    with pytest.raises(Refused, match="SBD_OPTS"):
        for_hashelld('SBD_OPTS="-d /dev/old"\n', disks=PATHS)


def test_a_file_is_written_through_its_link_with_its_mode_and_its_bytes(tmp_path: Path):
    real, link = tmp_path / "real", tmp_path / "link"
    real.write_bytes(b"# gr\xfc\xdfe\n")
    real.chmod(0o640)
    link.symlink_to(real)
    written = sh(writing(str(link), for_hashelld(real.read_text(errors="surrogateescape"))))
    assert Path(written.text("kept")).read_bytes() == b"# gr\xfc\xdfe\n"
    assert real.read_bytes().startswith(b"# gr\xfc\xdfe\n# Before")
    assert (link.is_symlink(), real.stat().st_mode & 0o777) == (True, 0o640)


@pytest.mark.parametrize(
    "words", ["setup sda", "setup '/dev/a b'", "setup /dev/a,/dev/b", "setup /dev/a /dev/a", "setup ''",
              "setup /a /b /c /d", "setup /a --watchdog-timeout 2s", "setup /a --watchdog softdog", "--watchdog /a"]
)  # fmt: skip
def test_wrong_words_are_refused(words: str):
    with pytest.raises(Usage):
        Shell().run(f"cluster sbd {words}")


def test_a_machine_that_cannot_run_sbd():
    disks = disks_with(b=disk("/dev/b", number="/dev/a"), c=Disk(is_in_use=True, number="c"))
    lacking = machine("node1", is_installed=False, has_watchdog=False, is_service=False, disks=disks)
    told = "\n".join(checks.of_machine("node1", lacking, "/dev/watchdog"))
    for part in ("not installed", "no watchdog", "not as sbd.service", "are the same disk", "/dev/c is mounted"):
        assert part in told
    assert not list(checks.of_machine("node1", machine("node1"), "/dev/watchdog"))


def test_what_may_belong_to_others_needs_force():
    disks = disks_with(a=Disk(content="LVM2_member"), b=disk("/dev/b", slots=()))
    first, second = checks.of_content(disks, ())
    assert first.startswith("/dev/a is not blank (LVM2_member)")
    assert second.startswith("/dev/c has slots of node1 and node2")
    assert list(checks.of_content(disks, PATHS)) == [first]


def test_a_header_is_never_written_anew():
    assert not list(checks.of_timeouts(disks_with(a=Disk()), 5))
    assert "leave out --watchdog-timeout" in next(checks.of_timeouts(disks_with(), 60))
    assert "other timeouts" in next(checks.of_timeouts(disks_with(b=disk("b", Timeouts(watchdog=6, msgwait=12))), None))


def test_a_new_device_gets_time_for_msgwait():
    cib = cib_of("primitive stonith-sbd Dummy\nproperty stonith-enabled=false stonith-watchdog-timeout=-1")
    long = Timeouts(watchdog=60, msgwait=120)
    after = apply(cib, fencing_edits(cib, "fence_sbd", PATHS, long, "node1:5s"))
    text = format_cib(after).replace('"', "")
    for part in ("stonith-sbd-2 stonith:fence_sbd", "devices=/dev/a,/dev/b,/dev/c", "pcmk_delay_base=node1:5s",
                 "stonith-timeout=154s", "stonith-enabled=true"):  # fmt: skip
        assert part in text
    assert "watchdog" not in text
    assert fencing_edits(after, "fence_sbd", PATHS, long, "node1:5s") == ()


@pytest.mark.parametrize("text", [DEVICE, "primitive pill stonith:external/sbd params pcmk_delay_max=30"])
def test_a_device_that_fits_is_left_alone(text: str):
    assert fencing_edits(cib_of(text), "fence_sbd", PATHS, TIMEOUTS, "node1:5s") == ()


@pytest.mark.parametrize(
    ("text", "runs", "expected"),
    [
        ('SBD_DEVICE="/dev/a"', False, (True, None)),
        ("SBD_WATCHDOG_DEV=/dev/watchdog1", True, (False, ("device", "/dev/watchdog1", 19_000))),
        ("SBD_WATCHDOG_TIMEOUT=30", True, (False, ("device", "/dev/watchdog", 30_000))),
        ("SBD_WATCHDOG_TIMEOUT=30", False, (False, None)),
    ],
)
def test_an_import_reads_sbds_file_of_the_same_etc(tmp_path: Path, text: str, runs: bool, expected: object):
    files = {"etc/corosync/corosync.conf": CONF, "etc/sysconfig/sbd": text} | ({"run/sbd.pid": "7"} if runs else {})
    for name, content in files.items():
        (tmp_path / name).parent.mkdir(parents=True)
        (tmp_path / name).write_text(content)
    made = convert(COROSYNC, Order(path=str(tmp_path / "etc/corosync"), own="node1"))
    config = parse(made.toml, "/etc/hashell/hashelld.toml", "node1")
    watchdog = config.watchdog and (config.watchdog.mode, config.watchdog.device, config.watchdog.timeout_ms)
    assert (config.uses_sbd, watchdog) == expected
    assert any("loses its only disk" in notice for notice in made.notices) is config.uses_sbd


@pytest.mark.parametrize(
    ("text", "lost"),
    [
        ("SBD_DELAY_START=no\nSBD_TIMEOUT_ACTION=flush,reboot", []),
        ("SBD_DELAY_START=30", ["SBD_DELAY_START"]),
        ("SBD_TIMEOUT_ACTION=noflush,off", ["SBD_TIMEOUT_ACTION"]),
        ('SBD_OPTS="-r crashdump"', ["SBD_TIMEOUT_ACTION"]),
        ("SBD_DEVICE=/dev/a\nSBD_DELAY_START=30\nSBD_TIMEOUT_ACTION=off", []),
    ],
)
def test_an_import_names_the_settings_that_end_with_sbd(text: str, lost: list[str]):
    notices = keep_sbd(Membership(source=""), settings_of(text))
    assert [notice.split()[0] for notice in notices if notice.startswith("SBD_")] == lost


def test_a_cluster_without_sbd_says_so_and_asks_no_machine():
    shell = Shell()
    said = shell.run("cluster sbd")
    assert isinstance(said, Message)
    assert (said.data["is_used"], said.is_bad) == (False, False)
    shell.run("cluster health")
    assert not shell.programs.ran


def test_the_new_device_takes_the_level_of_the_watchdog():
    cib = cib_of("primitive a stonith:fence_x\nfencing_topology n1: a watchdog\nproperty stonith-watchdog-timeout=-1")
    after = apply(cib, fencing_edits(cib, "fence_sbd", PATHS, Timeouts(watchdog=5, msgwait=10), ""))
    assert "n1: a stonith-sbd" in format_cib(after)
