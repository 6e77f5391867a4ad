"""The days with a peak of load. Each checks that its load has come about."""

from __future__ import annotations

import json
import resource
import socket
import subprocess
import sys
from contextlib import ExitStack
from pathlib import Path

from tests.bench.ordinary.service import DATA
from tests.bench.ordinary.shares import slow_disks, small_memory, small_processor
from tests.bench.sick.outside import note
from tests.bench.sick.services import DISK, NGINX, REDIS
from tests.bench.sick.steps import Scene
from tests.databases.postgresql.postgresql import PROGRAMS
from tests.labs.hosts.faulty import slow_down
from tests.labs.hosts.frameswitch import in_network
from tests.labs.hosts.netns import FLOATING, GATEWAY, command
from tests.labs.loopback import environment


PEAK_S = 22
"""Each monitor is due twice in this time."""
UPLOADS_S, DOWNLOADS_S = 60, 40
PROCESSOR_PERCENT = 40
FULL_SHARE = 0.8
TIMED_OUT = 124
"""The exit code of `timeout`."""
CURL = (
    *("curl", "--silent", "--no-progress-meter", "--noproxy", "*", "--output", "/dev/null"),
    *("--parallel", "--parallel-immediate", "--retry", "99", "--retry-all-errors", "--retry-delay", "1"),
)
"""Its transfers follow a service that moves."""
_HOLD_MEMORY = "import signal; held = b'x' * (140 << 20); signal.pause()"
_BACKUP = f"""\
cd /var/backups
while :; do
    runuser -u postgres -- {PROGRAMS}/pg_dump --format=custom postgres >postgres.dump
    redis-cli save
    tar -czf data.tar.gz -C {DATA} . || [ $? = 1 ]
    rsync --whole-file postgres.dump data.tar.gz $THIRD:/var/backups/
done"""


def uploads(scene: Scene) -> None:
    """The queue is at the switch's port. It loses nearly half of the small packets, too; a faster one only a third."""
    file = scene.lab.shared / "upload"
    file.write_bytes(bytes(10_000_000))
    ports = [(scene.lab.network.switch, scene.lab[name].port) for name in scene.lab.names]
    crowd = (*CURL, "--parallel-max", "300", "--upload-file", str(file), f"http://{FLOATING}/upload?[1-9999]")
    _fill(scene, ports, crowd, mbit_per_s=2, packets=50, span_s=UPLOADS_S)


def downloads(scene: Scene) -> None:
    """The queue is at the host's interface."""
    ports = [(scene.lab[name].namespace, scene.lab.network.world.interface) for name in scene.lab.names]
    crowd = (*CURL, "--parallel-max", "30", f"http://{FLOATING}/film?[1-9999]")
    _fill(scene, ports, crowd, mbit_per_s=10, packets=1000, span_s=DOWNLOADS_S)


def processor(scene: Scene) -> None:
    _work(scene, "for n in $(seq 16); do while :; do :; done & done; wait")


def memory(scene: Scene) -> None:
    """The file has no blocks, so that it fills the page cache without a disk."""
    with small_memory(scene.sick, 200):
        reading = "truncate -s 1G /var/tmp/large; while :; do cat /var/tmp/large >/dev/null; done"
        _work(scene, f'{sys.executable} -IS -c "{_HOLD_MEMORY}" & {reading}')


def disk_writes(scene: Scene) -> None:
    """Each write of the cluster or of a server waits for about a second."""
    shared = Path(f"/proc/{scene.sick.pid}/root{DISK}").stat().st_rdev
    writer = "while :; do dd if=/dev/zero of=$folder/written$n bs=512k count=8 oflag=direct conv=fsync; done"
    with slow_disks(scene.sick, {shared: 4, (scene.sick.disk / "disk").stat().st_dev: 4}):
        _work(scene, f"for folder in {DATA} /var/tmp; do for n in $(seq 8); do {writer} & done; done; wait")
    scene.run(scene.sick.name, f"rm /var/tmp/written? {DATA}/written?").ok()


def backup(scene: Scene) -> None:
    _work(scene, _BACKUP)
    scene.run(scene.others[-1], "rm /var/backups/data.tar.gz").ok()


def connections(scene: Scene) -> None:
    """PostgreSQL allows 97, and the client that measures needs some."""
    most = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
    script = scene.lab.shared / "query"
    script.write_text("SELECT 1;\n")
    sessions = f"{PROGRAMS}/pgbench -n -c 90 -R 50 -T {PEAK_S} -f {script} -h {FLOATING} -U client postgres"
    visits = f"timeout {PEAK_S} curl -s --noproxy '*' -0 --rate 100/s -o /dev/null 'http://{FLOATING}/page?[1-9999]'"
    with small_processor(scene.sick, PROCESSOR_PERCENT), in_network(scene.lab.network.client), ExitStack() as held:
        for port in (NGINX.port, NGINX.port, REDIS.port) * 1000:
            held.enter_context(socket.create_connection((FLOATING, port), PEAK_S))
        note(command("sh", "-ec", f"{visits} & {sessions}; wait"))


def _work(scene: Scene, script: str) -> None:
    """The active host runs a script for the time of a peak, on a small processor. It must not end by itself."""
    scene.sick.write("/run/peak", script)
    with small_processor(scene.sick, PROCESSOR_PERCENT):
        job = f"systemd-run --wait --collect --setenv=THIRD timeout {PEAK_S} sh -e /run/peak"
        ran = scene.run(scene.sick.name, job)
    assert ran.code == TIMED_OUT, ran


def _fill(
    scene: Scene, ports: list[tuple[str, str]], crowd: tuple[str, ...], *, mbit_per_s: int, packets: int, span_s: int
) -> None:
    """Run the crowd at the client, while these devices are slow."""
    with ExitStack() as exits:
        for namespace, device in ports:
            exits.callback(slow_down(namespace, device, mbit_per_s=mbit_per_s, packets=packets))
        words = ["ip", "netns", "exec", scene.lab.network.client, "timeout", str(span_s), *crowd]
        with subprocess.Popen(words, env=environment()) as clients:
            note(scene.run(scene.sick.name, f"ping -q -w {span_s // 2} -i 0.2 {GATEWAY}").out)
        assert clients.returncode == TIMED_OUT
        shown = (command("tc", "-n", space, "-s", "-j", "qdisc", "show", "dev", one, "root") for space, one in ports)
        queues = [json.loads(text)[0] for text in shown]
    sent, dropped = (sum(queue[key] for queue in queues) for key in ("bytes", "drops"))
    sent_mbit_per_s = sent * 8 / span_s / 1e6
    note(f"the ports have sent {sent_mbit_per_s:.1f} Mbit/s, and dropped {dropped} packets")
    assert sent_mbit_per_s > FULL_SHARE * mbit_per_s, "no port was full"
