"""Two nodes on which systemd would start all that the cluster runs: a unit, two databases, and the shared disk."""

from __future__ import annotations

from tests.machines.images import Kind
from tests.machines.lab import Lab
from tests.machines.machine import Machine
from tests.machines.stories import steps
from tests.machines.stories.postgresql import HOME, PROGRAMS
from tests.machines.stories.setting import Setting
from tests.machines.timeline import Power


GUARDED = ("nginx.service", "postgresql@15-main.service", "postgresql-15.service", "srv-data.mount")
UNITS = (*GUARDED, "index.service")
"""The last is no resource, but would run on the bare directory."""
INSTALL = f"""
cd /; install -d -o postgres -g postgres {HOME}; mkdir /srv/data
runuser -u postgres -- {PROGRAMS}/initdb --no-sync --locale=C --auth=trust {HOME}/data
install -d -o postgres -g postgres /var/lib/postgresql/15; cp -a {HOME}/data /var/lib/postgresql/15/main
pg_createcluster --port 5433 --start-conf auto 15 main
cat >/etc/systemd/system/postgresql-15.service <<'END'
[Unit]
After=network-online.target
[Service]
Type=notify
User=postgres
Environment=PGDATA={HOME}/data/
ExecStart={PROGRAMS}/postgres -D ${{PGDATA}}
KillMode=mixed
KillSignal=SIGINT
TimeoutSec=0
[Install]
WantedBy=multi-user.target
END
cat >/etc/systemd/system/index.service <<'END'
[Unit]
RequiresMountsFor=/srv/data
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/usr/bin/touch /srv/data/index
[Install]
WantedBy=multi-user.target
END
SYSTEMCTL_SKIP_SYSV=1 systemctl enable nginx postgresql postgresql-15 index
echo '{steps.SHARED} /srv/data ext4 defaults 0 2' >>/etc/fstab"""
"""Each node has its own databases. On the shared disk, the missing mount would hide a start."""
PGSQL = f"ocf:heartbeat:pgsql params pgctl={PROGRAMS}/pg_ctl psql={PROGRAMS}/psql socketdir=/var/run/postgresql"
OPERATIONS = "op start timeout=180s op stop timeout=180s op monitor interval=5min timeout=180s"
SERVERS = f"""
primitive web systemd:nginx {OPERATIONS}
primitive debian {PGSQL} pgport=5433 \\
    pgdata=/var/lib/postgresql/15/main config=/etc/postgresql/15/main/postgresql.conf {OPERATIONS}
primitive redhat {PGSQL} pgdata={HOME}/data {OPERATIONS}
group servers web debian redhat
colocation together inf: servers store
"""
IN_USE = "ps -o comm= -C nginx,postgres | sort -u; ss -Hltn | grep -Eo ':(80|543[23]) ' | sort -u; ls -A /srv/data"
WRITES = f"awk '{{print $5}}' /sys/block/$(basename $(realpath {steps.SHARED}))/stat"


def prepare(lab: Lab) -> None:
    steps.create_cluster(lab)
    lab.on_all(lambda machine: machine.run(INSTALL))
    steps.start_service(lab, steps.ipmi(lab))
    steps.configure(lab.machines[0], SERVERS)


def fenced_standby(lab: Lab) -> None:
    """The fenced standby boots, starts and mounts nothing, and takes over. Without hashell, its boot starts all."""
    server = lab.served()
    standby = lab.other_than(server)
    for unit in GUARDED:
        steps.wait_until_said(standby, f"systemctl cat {unit}", "hashell-guard")
    standby.run("sync")
    server.run(f"hashell --yes node fence {standby.name}")
    lab.wait_for(standby, Power.ON)
    steps.wait_until_whole(lab)
    _assert_boot_started_nothing(standby)
    assert "ENABLED" not in standby.attempt("hashell check; hashell status").out
    lab.assert_undisturbed()

    steps.move(lab, "store", standby)
    _assert_serves(standby)
    assert not server.run(IN_USE)
    lab.judge()

    lab.writer.close()
    server.begin("poweroff")
    lab.wait_for(server, Power.HALTED)
    standby.run("apt-get purge -y hashell")
    assert not standby.run("grep -rl hashell /etc/systemd || true")
    standby.begin("reboot")
    lab.wait_for(standby, Power.RESET)
    standby.wait_for_boot()
    assert standby.attempt(f"systemctl is-active {' '.join(UNITS)}").out.split() == ["active"] * len(UNITS)
    assert standby.run("journalctl -b -q -t systemd-fsck")
    _assert_serves(standby)
    lab.assert_power((standby, Power.FENCED), (standby, Power.ON), (server, Power.HALTED), (standby, Power.RESET))


def _assert_boot_started_nothing(machine: Machine) -> None:
    """The cluster would soon stop a second copy, so this also asks what has ever begun since the boot."""
    machine.run("systemctl is-active local-fs.target; systemctl is-active multi-user.target")
    began = machine.run(f"systemctl show -P InactiveExitTimestampMonotonic {' '.join(UNITS)}").split()
    assert dict(zip(UNITS, began, strict=True)) == dict.fromkeys(UNITS, "0"), f"the boot has started: {began}"
    assert not machine.run("journalctl -b -q -t systemd-fsck"), "the boot has checked the shared disk"
    assert machine.run(WRITES).strip() == "0", "the boot has written to the shared disk"
    assert not machine.run(IN_USE)


def _assert_serves(machine: Machine) -> None:
    machine.run(
        f"""
        findmnt /srv/data; busybox wget -q -O /dev/null http://127.0.0.1/
        {PROGRAMS}/pg_isready -t 60 -p 5432; {PROGRAMS}/pg_isready -t 60 -p 5433"""
    )


SETTING = Setting("guard", Kind.DATABASE, 2, prepare, (fenced_standby,))
