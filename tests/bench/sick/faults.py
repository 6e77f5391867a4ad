"""The table of faults. A fault stays, unless its text says when it ends."""

from __future__ import annotations

import sys

import msgspec
from msgspec.structs import replace

from tests.bench.sick import steps, toy
from tests.bench.sick.services import (
    DISK,
    LOG_DISK,
    NGINX,
    NGINX_AGENT,
    NGINX_CONFIG,
    NGINX_ON_A_DISK,
    NGINX_UNIT,
    PAGES,
    POSTGRESQL,
    POSTGRESQL_DATA,
    PSQL,
    QUIET_POSTGRESQL,
    REDIS,
    REDIS_DATA,
    REDIS_LOGS,
    SLOW_NGINX_UNIT,
    SLOW_REDIS,
    Service,
)
from tests.bench.sick.steps import Step, configure, kill_server, on_all, on_other, on_second, on_sick
from tests.bench.sick.toy import TOY, TOY_CLONE, misbehave
from tests.databases.postgresql.postgresql import CONFIG, DATA
from tests.labs.hosts.netns import FLOATING
from tests.stacks.sbd import lab as sbd


class Fault(msgspec.Struct, frozen=True):
    """What goes wrong, and on which cluster."""

    text: str
    service: Service
    steps: tuple[Step, ...]
    before_start: tuple[Step, ...] = ()
    after_start: tuple[Step, ...] = ()
    watch_s: int = 0
    """The least time to watch after the last step. For a cluster that may do harm while the client is still served."""
    limit_s: int = 120
    """The longest time to watch after the last step."""
    root_disk: str = ""
    """The type of the hosts' root file system, if the fault needs a real one."""
    is_pair: bool = False
    has_sbd: bool = False
    reboots: bool = False
    """A fenced host comes back."""

    @property
    def needs(self) -> tuple[str, ...]:
        return ("losetup", "mkfs.xfs", "mkfs.ext4", *self.service.needs, *(sbd.NEEDS if self.has_sbd else ()))


_TYPO = on_sick(f"echo 'work_mem = 64mb' >>{CONFIG}/postgresql.conf")
_LAST_WRITE_S = 16
"""Up to 15 s after a change, PostgreSQL writes one more record for its standbys."""
_BAD_SETTING = f"echo 'worker_procesess 2;' >>{NGINX_CONFIG}"
_SMALL_WAL_DISK = f"""\
mv {DATA}/pg_wal /srv/old
mkdir /srv/wal
mount -t tmpfs -o size=66m wal /srv/wal
cp -a /srv/old/. /srv/wal
ln -s /srv/wal {DATA}/pg_wal
"""
_FILL_WAL_DISK = f"""\
for _ in $(seq 10); do {PSQL} -c 'INSERT INTO written VALUES (2)' -c 'SELECT pg_switch_wal()' || exit 0; done
exit 1
"""
_TAKE_CONNECTIONS = rf"""
systemd-run -p RuntimeMaxSec=20 {sys.executable} -ISc '
import socket, time
login, held = b"\0\3\0\0user\0root\0database\0postgres\0\0", []
while True:
    server = socket.socket(socket.AF_UNIX)
    server.connect("/run/postgresql/.s.PGSQL.5432")
    server.sendall((len(login) + 4).to_bytes(4, "big") + login)
    if server.recv(1) == b"R":
        held.append(server)
    else:
        time.sleep(0.1)'
"""
_TAKE_PORT = f"""\
systemd-run -p Type=forking {sys.executable} -ISc '
import os, signal, socket, time
taken = socket.socket()
taken.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
if os.fork():
    raise SystemExit
while True:
    try:
        taken.bind(("127.0.0.2", 80))
        taken.listen()
        signal.pause()
    except OSError:
        time.sleep(0.002)'
"""
_INSTALL_ENGINE = r"""
printf '[Service]\nExecStart=/bin/sleep infinity\n' >/etc/systemd/system/docker.service
install /dev/stdin /usr/bin/docker <<'END'
#!/bin/sh
systemctl -q is-active docker || exit 1
case $1 in
run) touch /run/box ;;
stop | kill | rm) rm -f /run/box ;;
images) echo web latest ;;
inspect) if [ -e /run/box ]; then echo true; else echo No such container >&2; exit 1; fi ;;
esac
END
"""
"""Stands in for Docker, whose command fails while its unit is down. The agent is the real one."""
_CONTAINER = """\
primitive engine systemd:docker op monitor interval=20s
primitive box ocf:heartbeat:docker params image=web op monitor interval=30s timeout=30s \
    op start timeout=90s op stop timeout=90s
group app engine box"""
_NEIGHBOUR = "location beside app 50: $SICK\nprimitive app ocf:heartbeat:Delay params mondelay=0"
_STASH = """\
if pidof pacemakerd; then cibsecret stash server status10regex
else hashell --yes resource secret server stash status10regex; fi
"""
_SECRETS = "/etc/hashell/secrets /var/lib/pacemaker/lrm/secrets"
_UNIT_THAT_KILLS_NOTHING = r"""
mkdir /etc/systemd/system/nginx.service.d
printf '[Service]\nKillMode=none\nExecStop=\nExecStop=/bin/true\n' >/etc/systemd/system/nginx.service.d/stop.conf
systemctl daemon-reload
"""
_SHORT_STOP = "primitive server systemd:nginx op monitor interval=5s op stop timeout=8s"
_STOP_AND_START = (
    on_other("hashell --yes resource stop server"),
    steps.pause(25),
    on_other("hashell --yes --force resource start server"),
)
_DELAYED_DEVICE = configure("primitive power stonith:fence_dummy params pcmk_delay_base=15s")
_UNRELATED = configure("primitive other ocf:heartbeat:Dummy op monitor interval=10s\nlocation beside other 50: $SICK")
_MOVE = on_other("hashell --yes resource move service $SECOND")
_STOP_FAILS = misbehave("server", "stop", "exit 1")
_ADDRESS_BY_HAND = (
    f"OCF_ROOT=/usr/lib/ocf OCF_RESOURCE_INSTANCE=address OCF_RESKEY_ip={FLOATING} OCF_RESKEY_cidr_netmask=24 "
    "/usr/lib/ocf/resource.d/heartbeat/IPaddr2"
)
_PROBE_AGAIN = "if pidof pacemakerd; then crm_resource --refresh; fi"
"""hashelld does that by itself when a maintenance ends."""

FAULTS = {
    "typo-after-maintenance": Fault(
        "In maintenance, the primary's postgresql.conf gets a typo",
        POSTGRESQL,
        (
            on_other("hashell --yes maintenance on"),
            steps.await_idle,
            _TYPO,
            on_other("hashell --yes --force maintenance off"),
        ),
        watch_s=30,
    ),
    "root-disk-dies": Fault(
        "The root disk returns errors, and nginx dies", NGINX, (steps.lose_root_disk, kill_server), root_disk="xfs"
    ),
    "root-disk-stutters": Fault(
        "The root disk returns errors to reads for 1.5 s",
        NGINX,
        (steps.interrupt_root_disk(1.5),),
        watch_s=25,
        root_disk="xfs",
    ),
    "no-fork": Fault("No process can be forked, and nginx dies", NGINX, (steps.use_up_processes, kill_server)),
    "agent-unreadable": Fault(
        "The agent gets mode 000, and nginx dies", NGINX, (on_sick(f"chmod 000 {NGINX_AGENT}"), kill_server)
    ),
    "secret-unusable": Fault(
        "A secret gets mode 640, and nginx dies",
        NGINX,
        (on_sick(f"find {_SECRETS} -type f | xargs chmod 640"), kill_server),
        after_start=(on_other(_STASH),),
    ),
    "check-binary": Fault(
        "The disk dies on which the agent of nginx looks for a program", NGINX_ON_A_DISK, (steps.lose_data_disk(PAGES),)
    ),
    "redis-disk-dies": Fault(
        "The disk under systemd:redis-server dies", REDIS, (steps.lose_data_disk(REDIS_DATA),), watch_s=30, limit_s=180
    ),
    "postgresql-disk-dies": Fault(
        "The disk of a primary dies while nothing writes",
        QUIET_POSTGRESQL,
        # A monitor that is under way would fail, where the next one refuses and so begins a hold.
        (steps.await_end_of_monitor("pgsqlms"), steps.lose_data_disk(POSTGRESQL_DATA)),
        after_start=(steps.await_idle, on_sick(f"{PSQL} -c CHECKPOINT"), steps.pause(_LAST_WRITE_S)),
        limit_s=90,
    ),
    "storage-stutters": Fault(
        "The shared disk returns errors for 12 s, and the unit on it needs 20 s to stop",
        SLOW_NGINX_UNIT,
        (steps.interrupt_data_disk(PAGES, 12),),
    ),
    "log-disk-dies": Fault(
        "The disk for the logs of Redis dies, and its node goes into standby; Redis needs 20 s to save",
        SLOW_REDIS,
        (steps.lose_data_disk(REDIS_LOGS, LOG_DISK), on_other("hashell --yes --force node standby $SICK")),
        before_start=(on_sick(f"mkfs.xfs -q {LOG_DISK}; mount {LOG_DISK} {REDIS_LOGS}; chown redis: {REDIS_LOGS}"),),
        after_start=(on_sick("redis-cli INCRBY written 1000000"),),  # After a loss, the client cannot catch up.
        watch_s=30,
        limit_s=75,
    ),
    "state-d": Fault(
        "The monitor and the stop hang in state D, and nginx dies",
        NGINX,
        (steps.hang("/etc/nginx"), kill_server),
        limit_s=180,
    ),
    "stop-in-state-d": Fault(
        "nginx dies, and only its stop hangs in state D",
        NGINX,
        (steps.hang("/mnt"), kill_server),
        before_start=(on_all(f"sed -i '/^stop_nginx()/a test -e /mnt/lock' {NGINX_AGENT}"),),
        limit_s=180,
    ),
    "slow-stop": Fault(
        "Beside nginx, a resource without timeouts takes 25 s to stop; its agent recommends more",
        NGINX,
        (on_other("hashell --yes resource stop app"),),
        after_start=(configure(f"{_NEIGHBOUR} startdelay=0 stopdelay=25 op monitor interval=30s"),),
        watch_s=35,
    ),
    "new-container": Fault(
        "Beside nginx on a pair, a new container fails its probe and its stop",
        NGINX,
        (configure(_CONTAINER),),
        before_start=(on_all(_INSTALL_ENGINE),),
        watch_s=45,
        limit_s=75,
        is_pair=True,
        reboots=True,
    ),
    "setting-lowered": Fault(
        "All nodes get a lower max_connections, and PostgreSQL is restarted",
        POSTGRESQL,
        (
            on_all(f"echo 'max_connections = 80' >{CONFIG}/conf.d/lower.conf"),
            on_other("systemd-run hashell --yes --force resource restart db-ha"),
        ),
        watch_s=30,
        limit_s=90,
        reboots=True,
    ),
    "superusers": Fault(
        "Superusers take all connections of the primary for 20 s", POSTGRESQL, (on_sick(_TAKE_CONNECTIONS),), watch_s=30
    ),
    "wal-disk-full": Fault(
        "The primary's pg_wal fills up",
        POSTGRESQL,
        (on_sick(_FILL_WAL_DISK),),
        before_start=(on_sick(_SMALL_WAL_DISK),),
        limit_s=450,
    ),
    "out-of-memory": Fault(
        "Memory runs out, and Redis is killed", REDIS, (steps.use_up_memory, kill_server), watch_s=30
    ),
    "root-disk-full": Fault(
        "The root disk is full, and nginx dies", NGINX, (steps.fill_root_disk, kill_server), root_disk="ext4"
    ),
    "root-disk-read-only": Fault(
        "The root disk turns read-only, and nginx dies", NGINX, (steps.abort_root_disk, kill_server), root_disk="ext4"
    ),
    "run-full": Fault(
        "nginx dies, and /run is full",
        NGINX_UNIT,
        (on_sick("ln /run/nginx.pid /run/kept; mount -o remount,size=32m /run"), steps.fill("/run"), kill_server),
    ),
    "data-read-only": Fault(
        "The file system of Redis turns read-only until it is mounted again",
        REDIS,
        (on_sick(f"mount -o remount,abort {DISK} {REDIS_DATA}"),),
        watch_s=30,
        limit_s=180,
    ),
    "data-full": Fault(
        "The shared disk of nginx is full", NGINX_ON_A_DISK, (steps.fill(PAGES),), watch_s=30, limit_s=60
    ),
    "data-hangs": Fault("The mount with the pages of nginx hangs", NGINX_ON_A_DISK, (steps.hang(PAGES),), limit_s=180),
    "systemd-hangs": Fault(
        "systemd hangs, and the unit of nginx serves on", NGINX_UNIT, (steps.suspend_systemd,), watch_s=75, limit_s=180
    ),
    "systemd-hangs-unit-dies": Fault(
        "systemd hangs, and the unit of nginx dies", NGINX_UNIT, (steps.suspend_systemd, kill_server), limit_s=240
    ),
    "unit-masked": Fault(
        "The unit of nginx is masked, and dies", NGINX_UNIT, (on_sick("systemctl mask nginx"), kill_server)
    ),
    "executor-hangs": Fault(
        "hashelld or pacemaker-execd gets SIGSTOP, and nginx dies", NGINX, (steps.suspend_executor, kill_server)
    ),
    "nginx-hangs": Fault(
        "nginx gets SIGSTOP; the stop of its agent leaves the worker behind", NGINX, (steps.suspend_server,)
    ),
    "port-taken": Fault("nginx dies, and another program takes its port", NGINX, (on_sick(_TAKE_PORT), kill_server)),
    "bad-setting-on-one": Fault(
        "One node has a typo in nginx.conf, and nginx dies", NGINX, (on_sick(_BAD_SETTING), kill_server)
    ),
    "bad-setting-on-all": Fault(
        "All nodes have a typo in nginx.conf for 20 s, and the unit dies",
        NGINX_UNIT,
        (on_all(_BAD_SETTING), kill_server, steps.pause(20), on_all(f"sed -i '$d' {NGINX_CONFIG}")),
        limit_s=60,
    ),
    "typo-primary-dies": Fault("The primary has a typo in postgresql.conf, and dies", POSTGRESQL, (_TYPO, kill_server)),
    "neighbour-hangs": Fault(
        "nginx dies while an unrelated resource takes 40 s to start",
        NGINX,
        (configure(f"{_NEIGHBOUR} startdelay=40 stopdelay=0 op start timeout=60s"), steps.pause(3), kill_server),
    ),
    "stop-forgets-unit": Fault(
        "A unit with KillMode=none is stopped, its nginx lives on, and it is started 25 s later",
        NGINX_UNIT,
        _STOP_AND_START,
        before_start=(on_sick(_UNIT_THAT_KILLS_NOTHING),),
        after_start=(configure(_SHORT_STOP),),
        limit_s=60,
    ),
    "stop-forgets-pid-file": Fault(
        "A server is stopped, removes its pid file and lives on, and is started 25 s later",
        TOY,
        (on_sick(toy.ENDS_SLOWLY), *_STOP_AND_START),
        limit_s=60,
    ),
    "move-forgets-pid-file": Fault(
        "A server is moved, removes its pid file and lives on; the fencing device waits 15 s",
        TOY,
        (on_sick(toy.ENDS_SLOWLY), _MOVE),
        after_start=(_DELAYED_DEVICE,),
        watch_s=35,
        limit_s=75,
    ),
    "stop-fails-once": Fault(
        "A server is moved away from another service, and its stop fails once; the fencing device waits 15 s",
        TOY,
        (on_sick(misbehave("server", "stop", "exit 1", once=True)), _MOVE),
        after_start=(_DELAYED_DEVICE, _UNRELATED),
        watch_s=35,
        limit_s=75,
    ),
    "server-outlives-start": Fault(
        "A server dies, and its next start through su takes longer than it may",
        TOY,
        (on_sick(toy.STARTS_SLOWLY), kill_server),
        watch_s=toy.SLOW_START_S + 15,
        limit_s=75,
    ),
    "instance-cannot-stop": Fault(
        "The instance of a clone dies on the node with the address, and its stop times out",
        TOY_CLONE,
        (on_sick(misbehave("server", "stop", "sleep 60")), kill_server),
        limit_s=75,
    ),
    "stuck-after-a-fencing": Fault(
        "A node is fenced for a group's first member, and boots; the server dies on the other, and cannot stop",
        toy.on_a_base(),
        (
            on_sick(f"{misbehave('base', 'stop', 'exit 1')}; rm {toy.FOLDER}/base.pid"),
            steps.boot_when_fenced,
            steps.pause(40),
            on_second(_STOP_FAILS),
            steps.kill_moved_server,
        ),
        limit_s=60,
    ),
    "stuck-after-a-probe": Fault(
        "The probe of a group's first member once timed out on the other node; now the server dies and cannot stop",
        toy.on_a_base("meta failure-timeout=0 resource-stickiness=0"),
        (on_sick(_STOP_FAILS), kill_server),
        before_start=(on_second(misbehave("base", "monitor", "sleep 60", once=True)),),
        after_start=(steps.pause(40),),
        limit_s=60,
    ),
    "moved-by-hand": Fault(
        "In maintenance, a server is moved by hand and its program removed from the old node; later it dies",
        TOY,
        (
            on_other("hashell --yes maintenance on"),
            steps.await_idle,
            on_sick(f"{_ADDRESS_BY_HAND} stop; {toy.by_hand('stop')}; rm {toy.PROGRAM}"),
            on_second(f"{toy.by_hand('start')}; {_ADDRESS_BY_HAND} start >/dev/null 2>&1; {_PROBE_AGAIN}"),
            steps.await_idle,
            on_other("hashell --yes --force maintenance off"),
            steps.pause(20),
            steps.kill_moved_server,
        ),
        limit_s=60,
    ),
}
FAULTS |= {
    f"pair-{name}": replace(FAULTS[name], text=f"{FAULTS[name].text}, on a pair", is_pair=True)
    for name in ("root-disk-dies", "no-fork")
}
FAULTS |= {
    f"sbd-{name}": replace(FAULTS[name], text=f"{FAULTS[name].text}, on a pair with SBD", is_pair=True, has_sbd=True)
    for name in ("root-disk-dies", "data-hangs")
}
