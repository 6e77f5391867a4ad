"""The folder in which agents note what they run."""

from __future__ import annotations

import os
from pathlib import Path

import msgspec

from hashelld.config.file import to_settings
from hashelld.io.agents.state_folder import (
    inherit_attributes,
    inherit_leases,
    keep_attributes,
    keep_devices,
    keep_leases,
    life_of_machine,
    open_state_folder,
    started_devices,
    write_private,
)
from hashelld.model.ids import NO_VERSION, ResourceId
from hashelld.wire.attributes import KeptAttributes
from hashelld.wire.peer import Lease
from tests.io.build import configs


def test_an_own_folder_is_emptied_by_a_reboot_only(tmp_path: Path):
    folder = tmp_path / "run"
    open_state_folder(tmp_path, folder, boot="1")
    noted = folder / "Dummy-a.state"
    noted.touch()
    (folder / "deeper").mkdir()
    open_state_folder(tmp_path, folder, boot="1")
    assert noted.exists()
    open_state_folder(tmp_path, folder, boot="2")
    assert [path.name for path in folder.iterdir()] == [".boot"]


def test_attributes_go_to_the_next_daemon_only_and_not_over_a_reboot(tmp_path: Path):
    folder = tmp_path / "run"
    kept = KeptAttributes(since=3, effective={"büro": "a\nb"}, private={"lsn": "7"}, delayed={"pingd": (9, None)})
    open_state_folder(tmp_path, folder, boot="1")
    assert inherit_attributes(folder, 0, 4) is None
    keep_attributes(folder, 4, kept)
    assert (folder / "hashelld.attributes").stat().st_mode & 0o777 == 0o600
    assert [inherit_attributes(folder, *counters) for counters in ((4, 9), (9, 10), (11, 12))] == [kept, kept, None]
    open_state_folder(tmp_path, folder, boot="2")
    assert inherit_attributes(folder, 10, 13) is None


def test_leases_go_to_the_next_daemon_only_and_not_over_a_boot_that_keeps_the_folder(tmp_path: Path):
    leases, life = (Lease(NO_VERSION, 9), Lease(NO_VERSION, None)), life_of_machine()
    assert life == life_of_machine()
    keep_leases(tmp_path, 4, leases, life)
    assert inherit_leases(tmp_path, 4, 5, life) == leases
    assert inherit_leases(tmp_path, 4, 6, life) == ()
    assert inherit_leases(tmp_path, 5, 6, "the next life") == ()


def test_a_damaged_file_of_attributes_counts_as_none(tmp_path: Path):
    for content in (b"", b"[4,", b'[4,{"since":"x"}]', b"\xff"):
        (tmp_path / "hashelld.attributes").write_bytes(content)
        assert inherit_attributes(tmp_path, 4, 5) is None


def test_started_fencing_devices_are_noted_until_a_reboot(tmp_path: Path):
    folder, both = tmp_path / "run", frozenset(map(ResourceId, ("power", "büro")))
    open_state_folder(tmp_path, folder, boot="1")
    for started in (both, frozenset(), both):
        keep_devices(folder, started)
        open_state_folder(tmp_path, folder, boot="1")
        assert started_devices(folder) == started
    open_state_folder(tmp_path, folder, boot="2")
    assert started_devices(folder) == frozenset()


def test_the_systems_folder_is_created_and_left_as_it_is(tmp_path: Path):
    state, folder = tmp_path / "state", tmp_path / "run" / "resource-agents"
    state.mkdir()
    open_state_folder(state, folder, boot="1")
    (folder / "Dummy-a.state").touch()
    open_state_folder(state, folder, boot="2")
    assert (folder / "Dummy-a.state").exists()


def test_what_agents_noted_for_an_earlier_version_is_kept_until_a_reboot(tmp_path: Path):
    """Earlier versions gave agents the state directory itself."""
    for name in ("Dummy-new.state", "Dummy-old.state", "hashelld.sqlite", "log"):
        (tmp_path / name).write_text(name)
    os.utime(tmp_path / "Dummy-old.state", (1, 1))
    os.utime(tmp_path / "log", (1, 1))
    open_state_folder(tmp_path, tmp_path / "run", boot="1")
    assert (tmp_path / "run" / "Dummy-new.state").read_text() == "Dummy-new.state"
    assert {path.name for path in tmp_path.iterdir()} == {"run", "hashelld.sqlite", "log"}


def test_only_the_systems_daemon_uses_the_systems_folder(tmp_path: Path):
    (own,) = configs(tmp_path, ("n1",))
    assert to_settings(own).state_dir == f"{own.state}/run"
    assert to_settings(own, uid=1000).environment["HA_VARRUN"] == f"{own.state}/run"
    system = msgspec.structs.replace(own, state="/var/lib/hashell")
    assert to_settings(system).state_dir == ""
    assert "HA_VARRUN" not in to_settings(system, uid=0).environment


def test_a_private_file_is_not_written_through_what_was_left_behind(tmp_path: Path):
    file, other = tmp_path / "kept", tmp_path / "other"
    other.write_text("old")
    (tmp_path / "kept.new").symlink_to(other)
    write_private(file, [1])
    assert (file.read_text(), file.stat().st_mode & 0o777, other.read_text()) == ("[1]", 0o600, "old")
