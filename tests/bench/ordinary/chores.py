"""The days on which an operator or a tool works on the nodes. Each leaves them as it found them."""

from __future__ import annotations

import fcntl
import os
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager

from tests.bench.ordinary.links import private_port
from tests.bench.ordinary.service import DATA
from tests.bench.sick.outside import note
from tests.bench.sick.steps import Scene, await_idle, on_all, on_other, on_sick
from tests.databases.postgresql.postgresql import PROGRAMS
from tests.labs.hosts.netns import GATEWAY, command
from tests.labs.waiting import let_pass


FIRST_S, NEXT_S = 20, 5
"""How long a change stays on the active node alone, and how long it then takes from node to node."""
FROZEN_S, PAUSED_S = 12, 2
FIFREEZE, FITHAW = 0xC0045877, 0xC0045878
_TABLE = "table inet hardening {{\nchain input {{\ntype filter hook input priority 0\n{}\n}}\n}}\n"
_NO_RULES = "nft delete table inet hardening"
_FIREWALL = """\
iif lo accept
ct state established,related accept
ct state invalid drop
tcp dport { 22, 80, 5409, 5432, 6379 } accept
udp dport { 5405, 5409 } accept
drop"""
_SYSCTLS = (
    "net.ipv4.conf.all.rp_filter=1 net.ipv4.conf.all.accept_redirects=0 net.ipv4.conf.all.send_redirects=0 "
    "net.ipv4.conf.all.arp_ignore=1 net.ipv4.conf.all.arp_announce=2 net.ipv4.icmp_echo_ignore_all=1 "
    "net.ipv4.tcp_timestamps=0 net.ipv6.conf.all.disable_ipv6=1"
)
"""Each belongs to the host's network namespace."""
_PING_LIMIT = "icmp type echo-request meter hosts { ip saddr limit rate over 1/second burst 1 packets } drop"
_ROTATE = f"""\
for round in 1 2 3 4 5 6; do
    for log in /var/log/nginx/*.log /var/log/redis/*.log; do
        mv $log $log.1
        cp -p --attributes-only $log.1 $log
    done
    for log in /var/log/postgresql/main.log /var/log/pacemaker/pacemaker.log; do
        if [ -f $log ]; then cat $log >>$log.1; truncate -s 0 $log; fi
    done
    systemctl reload nginx
    runuser -u postgres -- {PROGRAMS}/pg_ctl reload -D {DATA}/postgres
    sleep 2
    gzip -f /var/log/nginx/*.log.1 /var/log/redis/*.log.1
done"""
_UPGRADE = f"""\
files="$(cd /usr/lib/ocf; realpath resource.d/heartbeat/IPaddr2 resource.d/heartbeat/Filesystem \
resource.d/heartbeat/pgsql lib/heartbeat/ocf-shellfuncs /usr/sbin/nginx /usr/bin/redis-server {PROGRAMS}/psql \
{PROGRAMS}/pg_ctl /lib/systemd/system/nginx.service /lib/systemd/system/redis-server.service)"
for file in $files; do cp -p $file $file.dpkg-new; done
rm $files
sleep 2
for file in $files; do mv $file.dpkg-new $file; done
systemctl daemon-reload
systemctl daemon-reexec
systemctl restart systemd-journald ssh
sleep 4"""
_CONTAINERS = """\
ip link add docker0 up type bridge
ip address add 172.17.0.1/16 dev docker0
sysctl net.ipv4.ip_forward=1
nft 'add table ip docker; add chain ip docker out { type nat hook postrouting priority 100; }'
nft 'add rule ip docker out ip saddr 172.17.0.0/16 oifname != docker0 masquerade'
for n in $(seq 2 11); do
    unshare --mount --net --uts --ipc sleep $((3 + n % 3 * 3)) &
    while [ "$(readlink /proc/$!/ns/net)" = "$(readlink /proc/self/ns/net)" ]; do sleep 0.05; done
    ip link add veth$n up master docker0 type veth peer eth0 netns $!
    nsenter --target $! --net sh -ec "ip link set eth0 up; ip address add 172.17.0.$n/16 dev eth0"
    sleep 2
done
wait
nft delete table ip docker
sysctl net.ipv4.ip_forward=0
ip link delete docker0"""


def no_icmp(scene: Scene) -> None:
    _roll_out(scene, _loading("meta l4proto { icmp, ipv6-icmp } drop"), _NO_RULES)


def firewall(scene: Scene) -> None:
    saving = f"sysctl {' '.join(setting.partition('=')[0] for setting in _SYSCTLS.split())} >/run/sysctls"
    _roll_out(scene, f"{saving}\nsysctl {_SYSCTLS}\n{_loading(_FIREWALL)}", f"{_NO_RULES}; sysctl -p /run/sysctls")


def ping_limit(scene: Scene) -> None:
    """The switch is the gateway."""
    at_gateway = ("ip", "netns", "exec", scene.lab.network.switch, "sh", "-ec")
    command(*at_gateway, _loading(_PING_LIMIT))
    said = scene.run(scene.sick.name, f"ping -q -i 0.2 -w 30 {GATEWAY}").ok().out
    command(*at_gateway, _NO_RULES)
    note(said)
    assert " 0% packet loss" not in said


def log_rotation(scene: Scene) -> None:
    on_all("journalctl --rotate")(scene)
    on_sick(_ROTATE)(scene)


def snapshot(scene: Scene) -> None:
    """The disk is frozen from outside, so that it thaws even if its host is fenced."""
    with ExitStack() as exits:
        disk = os.open(f"/proc/{scene.sick.pid}/root{DATA}/www", os.O_RDONLY)  # It exists only on the shared disk.
        exits.callback(os.close, disk)
        fcntl.ioctl(disk, FIFREEZE)
        exits.callback(fcntl.ioctl, disk, FITHAW)
        let_pass(1)
        with _paused(scene):
            let_pass(PAUSED_S)
        let_pass(FROZEN_S - PAUSED_S - 1)


def upgrade(scene: Scene) -> None:
    on_all(_UPGRADE)(scene)


def containers(scene: Scene) -> None:
    on_sick(_CONTAINERS)(scene)


def cluster_upgrade(scene: Scene) -> None:
    """As in hashell-upgrading(7). Outside a maintenance, a daemon that is stopped hands its services over."""
    on_other("hashell --yes --wait maintenance on")(scene)
    for name in (scene.sick.name, *scene.others):
        scene.lab.stop(name)
        scene.run(name, "systemctl daemon-reload").ok()
        scene.lab.start(name)
        await_idle(scene)
    on_other("hashell --yes --wait maintenance off")(scene)


def _loading(rules: str) -> str:
    return f"nft --file - <<END\n{_TABLE.format(rules)}END"


def _roll_out(scene: Scene, script: str, undo: str) -> None:
    for name, span_s in zip((scene.sick.name, *scene.others), (FIRST_S, NEXT_S, 2 * NEXT_S), strict=True):
        note(f"it reaches {name}")
        scene.run(name, script).ok()
        let_pass(span_s)
    note("it is taken back")
    on_all(undo)(scene)


@contextmanager
def _paused(scene: Scene) -> Iterator[None]:
    """No process of the active host runs. Nothing reaches it either, or its kernel would answer."""
    tc = ("tc", "-n", scene.lab.network.switch, "qdisc")
    freezer = scene.sick.group() / "cgroup.freeze"
    with ExitStack() as exits:
        for port in (scene.sick.port, private_port(scene.sick)):
            command(*tc, "add", "dev", port, "root", "pfifo", "limit", "0")
            exits.callback(command, *tc, "delete", "dev", port, "root")
        freezer.write_text("1")
        exits.callback(freezer.write_text, "0")
        yield
