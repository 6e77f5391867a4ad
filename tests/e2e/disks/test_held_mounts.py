"""The stop of a `Filesystem` counts only when the kernel has released the disk, and its holders lose little."""

from __future__ import annotations

import os
import signal
from collections.abc import Iterator
from pathlib import Path

import msgspec
import pytest

from hashelld.io.agents.mounts.superblocks import is_kept
from hashelld.wire.started import StartRecord
from tests.e2e.disks.mounting import LIMIT_S, Host, is_in_use, make_image, mounting_host
from tests.labs.waiting import wait_until


pytestmark = [
    pytest.mark.slow,
    pytest.mark.needs("root", "heartbeat:Filesystem", "mkfs.ext4", "mkfs.xfs", "losetup"),
]
WAIT = "echo; exec sleep 300"
COPY = f"exec unshare -m sh -c '{WAIT}'"
AS_VOLUME = "mount --bind data other; umount data"
VOLUME = f"exec unshare -m sh -ec '{AS_VOLUME}; {WAIT}'"
CAN_COVER = tuple(map(int, os.uname().release.split("-")[0].split(".")[:2])) >= (6, 5)


@pytest.fixture
def host(tmp_path: Path, request: pytest.FixtureRequest) -> Iterator[Host]:
    with mounting_host(tmp_path, getattr(request, "param", "ext4")) as found:
        yield found


def assert_freed(host: Host, name: str = "data") -> None:
    assert (host.stop(name), is_in_use(host.device)) == ("done", False)


def assert_ended(host: Host, holder, by: int = signal.SIGTERM) -> None:
    assert holder.wait(LIMIT_S) == -by
    assert host.lines("event=mount.freed", f"ending process {holder.pid} (")


def assert_nothing_done(host: Host) -> None:
    assert host.lines("event=mount.freed") + host.lines("event=agent.failed") == []


@pytest.mark.parametrize("host", [pytest.param("ext4", marks=pytest.mark.gate), "xfs"], indirect=True)
def test_a_container_with_the_disk_as_volume_is_ended(host: Host):
    host.start()
    holder = host.hold(VOLUME)
    assert_freed(host)
    assert_ended(host, holder)


@pytest.mark.parametrize("name", ["link", "label", "image"])
def test_it_does_not_matter_how_device_and_directory_are_named(host: Host, name: str):
    label = f"held{os.getpid()}"
    host.run(f"e2label $DISK {label}; ln -s $DISK link; mv data real; ln -s real data")
    image = make_image(host.folder / "second", "ext4")
    device = {"link": f"{host.folder}/link", "label": f"-L {label}", "image": str(image)}[name]
    host.start(host.filesystem(device=device, more="options=loop" if name == "image" else ""))
    holder = host.hold(VOLUME)
    assert_freed(host)
    assert_ended(host, holder)
    assert host.run("losetup --associated second") == ""


@pytest.mark.skipif(not CAN_COVER, reason="needs Linux 6.5")
def test_a_process_that_has_only_inherited_the_mount_lives_on_and_cannot_write_to_the_bare_directory(host: Host):
    host.start()
    holder = host.hold("exec unshare -m sh -c 'echo; read -r _; touch data/lost 2>&1'")
    assert_freed(host)
    assert host.lines("event=mount.freed", f"namespace of process {holder.pid} (sh)")
    assert "Read-only file system" in holder.communicate("\n", LIMIT_S)[0]
    assert host.run("ls data; findmnt data || :") == ""


@pytest.mark.skipif(not CAN_COVER, reason="needs Linux 6.5")
def test_in_an_inherited_copy_only_the_user_of_a_file_is_ended_and_may_save_first(host: Host):
    host.start()
    saver = 'exec 3>data/open; trap "echo saved >data/state; exit" TERM; echo; while :; do sleep 0.1 3>&-; done'
    (host.folder / "saver").write_text(saver)
    holder = host.hold("exec unshare -m sh -c 'sh saver; exec sleep 300'")
    assert_freed(host)
    assert (holder.poll(), host.run("mount $DISK other; cat other/state")) == (None, "saved\n")


def test_a_volume_whose_path_only_ends_like_that_of_the_node_is_no_inherited_copy(host: Host):
    host.start()
    volume = "mkdir -p other$PWD/data; mount --bind data other$PWD/data; umount data"
    holder = host.hold(f"exec unshare -m sh -ec '{volume}; {WAIT}'")
    assert_freed(host)
    assert host.lines("event=mount.freed", f"ending process {holder.pid} (")


@pytest.mark.skipif(not CAN_COVER, reason="needs Linux 6.5")
def test_a_container_that_has_all_mounts_of_the_node_below_a_directory_lives_on(host: Host):
    host.start()
    holder = host.hold(f"exec unshare -m sh -ec 'mount --rbind / other; umount data; {WAIT}'")
    assert_freed(host)
    assert host.lines("event=mount.freed", f"unmounted it at {host.folder}/other{host.folder}/data")
    assert holder.poll() is None


def test_a_copy_that_cannot_be_detached_costs_its_processes(host: Host):
    host.start()
    holder = host.hold(f"exec unshare --user --map-root-user -m sh -c '{WAIT}'")  # The kernel locks its mounts.
    assert_freed(host)
    assert_ended(host, holder)


def test_holders_that_ignore_sigterm_are_killed_long_before_the_timeout(host: Host):
    host.start(host.filesystem(stop_s=300))
    holder = host.hold(f"trap '' TERM; exec unshare -m sh -ec '{AS_VOLUME}; sleep 300 & sleep 300 & {WAIT}'")
    assert_freed(host)
    assert_ended(host, holder, signal.SIGKILL)


@pytest.mark.parametrize("is_supervised", [False, True])
@pytest.mark.parametrize("is_mounted", [False, True], ids=["open file", "mount"])
def test_a_namespace_that_needs_no_process_gives_the_disk_up(host: Host, is_mounted: bool, is_supervised: bool):
    host.start()
    first = host.hold(f"exec unshare -m sh -ec '{AS_VOLUME}; echo; read -r _'")
    # The kernel refuses to mount a namespace in one with a higher number, and each processor counts for itself.
    if is_mounted and host.run(f"touch own/ns; mount --bind /proc/{first.pid}/ns/mnt own/ns || echo no"):
        pytest.skip("the kernel takes the namespace for an older one")
    opening, path = (":", "own/ns") if is_mounted else (f"exec 3</proc/{first.pid}/ns/mnt", "/proc/$$/fd/3")
    restarts = f"for _ in $(seq 300); do nsenter --mount={path} sleep 300 || :; done"
    keeper = host.hold(f"{opening}; echo; {restarts if is_supervised else 'exec sleep 300'}")
    first.communicate("\n", LIMIT_S)
    assert_freed(host)
    assert keeper.poll() is None


@pytest.mark.parametrize("host", ["ext4", "xfs"], indirect=True)
@pytest.mark.parametrize("use", ["exec 3>data/open", "cd data", "cp /bin/sleep data; PATH=$PWD/data"])
def test_after_a_lazy_unmount_the_user_of_a_file_is_ended(host: Host, use: str):
    host.start()
    holder, bystander = host.hold(f"{use}; {WAIT}"), host.hold(WAIT)
    wait_until(lambda: Path(f"/proc/{holder.pid}/comm").read_text() == "sleep\n", LIMIT_S, "it has its program")
    host.run("umount --lazy data")
    assert_freed(host)
    assert_ended(host, holder)
    assert bystander.poll() is None


@pytest.mark.parametrize("host", ["ext4", "xfs"], indirect=True)
def test_a_dead_disk_is_freed_like_any_other(host: Host):
    host.start()
    holder = host.hold(f"cd data; {WAIT}")
    host.run(
        "xfs_io -x -c shutdown data"
        if host.run("findmnt -no FSTYPE data") == "xfs\n"
        else "mount -o remount,abort data"
    )
    host.run("umount --lazy --no-canonicalize $PWD/data")
    assert_freed(host)
    assert_ended(host, holder)


@pytest.mark.parametrize("by_hand", ["mount --bind data other; umount data", "umount data; mount $DISK other"])
def test_a_mount_made_by_hand_is_removed(host: Host, by_hand: str):
    host.start()
    bystander = host.hold(WAIT)
    host.run(by_hand)
    assert_freed(host)
    assert bystander.poll() is None


@pytest.mark.parametrize("is_restarted", [False, True])
def test_a_probe_does_not_call_a_disk_stopped_that_somebody_has_unmounted(host: Host, is_restarted: bool):
    host.start()
    holder = host.hold(VOLUME)
    host.run("umount data")
    if is_restarted:
        host.daemon.end(signal.SIGKILL)
        host.daemon.start()
    else:
        host.daemon.shell("resource", "refresh", "data")
    assert host.result_of("data_stop_0") == "done"
    assert host.lines("event=agent.failed action=data_monitor_0", f"process {holder.pid} (sleep)")
    assert_ended(host, holder)


def test_the_recovery_of_a_disk_that_somebody_has_unmounted_frees_it(host: Host):
    host.start(f"{host.filesystem()} op monitor interval=1s")
    holder = host.hold(VOLUME)
    host.run("umount --lazy data")
    assert host.result_of("data_stop_0") == "done"
    assert_ended(host, holder)


def test_of_a_file_system_without_an_entry_in_sysfs_the_device_is_asked(host: Host):
    host.start()
    (file,) = host.folder.glob("**/hashelld.started/*.json")
    seen = wait_until(lambda: msgspec.json.decode(file.read_bytes(), type=StartRecord).mount, LIMIT_S, "it is noted")
    seen = msgspec.structs.replace(seen, superblock=0)
    assert is_kept(seen)
    host.run("umount data")
    assert not is_kept(seen)


def test_without_force_unmount_the_stop_fails_and_names_the_holder_until_that_has_gone(host: Host):
    host.start(host.filesystem(more="force_unmount=false", stop_s=4))
    holder = host.hold(VOLUME)
    why = f"is mounted at {host.folder}/other in the mount namespace of process {holder.pid} (sleep)"
    assert f"{host.device} is still in use after the unmount: it {why}" in host.stop()
    assert why in " ".join(host.daemon.shell("status").out.split())
    host.daemon.shell("resource", "cleanup", "data")
    wait_until(lambda: len(host.lines("event=agent.failed action=data_stop_0")) == 2, LIMIT_S, "it fails again")
    assert (holder.poll(), host.lines("event=agent.done action=data_stop_0")) == (None, [])
    holder.kill()
    wait_until(lambda: host.lines("event=agent.done action=data_stop_0"), LIMIT_S, "the stop counts")


def test_a_holder_in_the_kernel_fails_the_stop(host: Host):
    host.start(host.filesystem(stop_s=4))
    inner = host.run("truncate -s 1M data/image; losetup --find --show data/image; umount --lazy data").strip()
    try:
        assert "no process was found" in host.stop()
    finally:
        host.run(f"losetup --detach {inner}")


def test_a_holder_that_lasts_a_moment_costs_nothing(host: Host):
    host.start()
    until_unmounted = f"while grep -q {host.folder}/data /proc/{host.daemon.pid}/mounts; do sleep 0.1; done"
    holder = host.hold(f"exec unshare -m sh -ec '{AS_VOLUME}; echo; {until_unmounted}; sleep 1'")
    assert_freed(host)
    assert holder.wait(LIMIT_S) == 0
    assert_nothing_done(host)


def test_a_copy_that_follows_the_host_costs_nothing(host: Host):
    host.run("mount --make-rshared /")
    host.start()
    holder = host.hold(f"exec unshare -m --propagation slave sh -c '{WAIT}'")
    assert_freed(host)
    assert holder.poll() is None
    assert_nothing_done(host)


def with_bind_mount(host: Host) -> None:
    bind = host.filesystem("other", device=f"{host.folder}/data", more="fstype=none options=bind")
    host.start(f"{host.filesystem()}\n{bind}\norder first Optional: data other symmetrical=false", last="other")


@pytest.mark.parametrize("is_at_once", [False, True])
def test_of_two_mounts_of_one_disk_the_last_gets_the_proof(host: Host, is_at_once: bool):
    with_bind_mount(host)
    holder = host.hold(f"mkdir third; exec unshare -m sh -ec 'mount --bind data third; {WAIT}'")
    if is_at_once:
        host.daemon.shell("--force", "node", "standby", "node1")
        assert (host.result_of("other_stop_0"), host.result_of("data_stop_0")) == ("done", "done")
        assert not is_in_use(host.device)
    else:
        assert (host.stop("other"), holder.poll()) == ("done", None)
        assert_nothing_done(host)
        assert_freed(host)
    assert_ended(host, holder)


@pytest.mark.parametrize("source", ["other", "other/lost+found"])
def test_a_bind_mount_of_what_the_node_has_itself_costs_nothing(host: Host, source: str):
    host.run("mount $DISK other")
    host.start(host.filesystem(device=str(host.folder / source), more="fstype=none options=bind"))
    holder = host.hold(VOLUME)
    assert (host.stop(), holder.poll(), host.run("findmnt -no SOURCE other")) == ("done", None, f"{host.device}\n")
    assert_nothing_done(host)


@pytest.mark.parametrize(("device", "more"), [("none", "fstype=tmpfs"), ("", "options=ro")])
def test_a_file_system_that_writes_to_no_disk_costs_nothing(host: Host, device: str, more: str):
    host.start(host.filesystem(device=device, more=more))
    holder = host.hold(VOLUME)
    assert (host.stop(), holder.poll()) == ("done", None)
    assert_nothing_done(host)


def test_a_claim_of_the_device_is_no_mount(host: Host):
    host.start()
    host.run("umount data")
    with os.fdopen(os.open(host.device, os.O_RDONLY | os.O_EXCL), "rb"):
        assert host.stop() == "done"
    assert_nothing_done(host)


def test_another_disk_that_has_got_the_name_of_the_device_is_left_alone(host: Host):
    host.start()
    host.run("umount data; losetup --detach $DISK; losetup $DISK image; mount $DISK other")
    assert (host.stop(), is_in_use(host.device)) == ("done", True)
    assert_nothing_done(host)


def test_a_node_whose_start_has_failed_has_nothing_to_prove(host: Host):
    holder = host.hold(f"exec unshare -m sh -ec 'mount $DISK other; {WAIT}'")
    text = f"property stonith-enabled=false\n{host.filesystem(more='options=nonsense')}\n"
    host.daemon.shell("--force", "configure", "load", "update", "-", text=text)
    assert (host.result_of("data_stop_0"), holder.poll()) == ("done", None)


def with_agent_that_compares_devices(host: Host, start: str) -> None:
    """Since resource-agents 4.15, `Filesystem` calls itself stopped unless exactly its device is at the directory."""
    cases = f"meta-data) exec {host.folder}/real meta-data ;; start) {start} ;; monitor) exit 7 ;;"
    (host.folder / "agent").write_text(f"#!/bin/sh\ncase $1 in {cases} esac\n")
    agent = "/usr/lib/ocf/resource.d/heartbeat/Filesystem"
    host.run(f"cp {agent} real; chmod +x agent; mount --bind agent {agent}")


def test_another_disk_that_the_agent_leaves_at_the_directory_stays(host: Host):
    with_agent_that_compares_devices(host, start="exit 1")
    host.run("mount $DISK data")
    user = host.hold(f"cd data; {WAIT}")
    text = f"property stonith-enabled=false\n{host.filesystem(device='/dev/missing')}\n"
    host.daemon.shell("--force", "configure", "load", "update", "-", text=text)
    assert (host.result_of("data_stop_0"), user.poll(), is_in_use(host.device)) == ("done", None, True)


def test_the_disk_that_the_start_has_mounted_is_freed_although_the_agent_leaves_it(host: Host):
    with_agent_that_compares_devices(host, start=f"mount {host.device} {host.folder}/data")
    host.start()
    assert_freed(host)
