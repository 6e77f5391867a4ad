"""Two nodes with PostgreSQL as its own RPMs lay it out: the configuration is in the data directory."""

from __future__ import annotations

from tests.labs.waiting import wait_until
from tests.machines.images import Kind
from tests.machines.lab import LIMIT_S, Lab
from tests.machines.machine import Machine
from tests.machines.stories import steps
from tests.machines.stories.setting import Setting
from tests.machines.timeline import Power


PROGRAMS = "/usr/lib/postgresql/15/bin"
HOME = "/var/lib/pgsql/15"
PG_CTL = f"runuser -u postgres -- {PROGRAMS}/pg_ctl -D {HOME}/data"
INSTALL = f"""
install -d -o postgres -g postgres {HOME}; cd /
runuser -u postgres -- {PROGRAMS}/initdb --no-sync --locale=C --auth=trust {HOME}/data
printf '%s\\n' "listen_addresses = '*'" 'logging_collector = on' 'wal_keep_size = 64MB' >>{HOME}/data/postgresql.conf
echo 'host replication postgres 10.0.0.0/24 trust' >>{HOME}/data/pg_hba.conf
sync"""
RECIPE = f"""
hashell script run postgresql-pgsql ip=10.0.0.100 primary=node1 version=15 monitor=10s standby-monitor=11s \\
    datadir={HOME}/data confdir={HOME}/data tmpdir={HOME}/tmp
hashell resource rebuild db-ha node2 --yes"""
IS_PRIMARY = f"cd /; runuser -u postgres -- {PROGRAMS}/psql -XAtc 'SELECT NOT pg_is_in_recovery()'"
SERVER = f"head -n 1 {HOME}/data/postmaster.pid"


def prepare(lab: Lab) -> None:
    """A fenced machine stays off. If it were back before the promotion, it would rightly remain the primary."""
    steps.create_cluster(lab)
    steps.configure(lab.machines[0], f"{steps.ipmi(lab)}\nproperty stonith-action=off")
    lab.on_all(lambda machine: machine.run(INSTALL))
    lab.machines[0].run(RECIPE)
    wait_until(lambda: lab.machines[0].ask("hashell cluster readiness").code == 0, LIMIT_S, "node2 can take over", 5.0)


def started_by_rc_local(lab: Lab) -> None:
    """rc.local starts the server, despite the warning. After a power cut, the second primary is found and stopped."""
    old, new = lab.machines
    steps.write_rc_local(old, f"{PG_CTL} start")
    steps.assert_enabled(new, "rc.local", old)
    old.switch_off()
    wait_until(lambda: _is_primary(new), LIMIT_S, f"{new.name} is promoted", 2.0)
    server = new.run(SERVER)
    old.switch_on()
    old.wait_for_boot()
    steps.wait_until_said(new, "hashell history splits", f"for an unknown time; the cluster stopped it on {old.name}")
    steps.wait_until_said(old, f"cd /; {PG_CTL} status", "no server running")
    shown = new.run("hashell status")
    assert all(label in shown for label in ("DOUBLE", "HELD")), shown
    assert (_is_primary(old), _is_primary(new), new.run(SERVER)) == (False, True, server)
    lab.assert_power((old, Power.CUT), (old, Power.ON))


def _is_primary(machine: Machine) -> bool:
    return machine.ask(IS_PRIMARY).out.strip() == "t"


SETTING = Setting("postgresql", Kind.DATABASE, 2, prepare, (started_by_rc_local,))
