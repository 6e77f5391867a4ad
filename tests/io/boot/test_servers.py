"""A unit or script starts the server of a resource under any name; a second instance is something else."""

from __future__ import annotations

import shutil
from pathlib import Path

import pytest

from tests.io.boot.trees import OWN, PACKAGED, Tree


DATA = "/var/lib/pgsql/15/data"
PGSQL = f"pgsql pgctl=/usr/pgsql-15/bin/pg_ctl pgdata={DATA} config={DATA}/postgresql.conf pgport=5432"
PAF = "pgsqlms pgdata=/etc/postgresql/15/main datadir=/var/lib/postgresql/15/main"
RPM = (
    "Environment=PGDATA={}/\nExecStartPre=/usr/bin/check-db-dir\nExecStart=/usr/pgsql-15/bin/postmaster -D ${{PGDATA}}"
)
MYSQL = "mysql config=/etc/mysql/my.cnf datadir=/srv/shared/mysql"
APP = "Process 'command=/usr/bin/python3 /opt/app.py --port 8080'"

SAME = [
    (PGSQL, RPM.format(DATA)),
    (f"pgsqlms pgdata={DATA}", RPM.format(DATA)),
    ("pgsql", "Environment=PGPORT=5432 PGDATA=/var/lib/pgsql/data\nExecStart=/bin/pg_ctl start -D ${PGDATA} -p 5432"),
    (PGSQL, f"Environment=PGDATA={DATA}\nExecStart=/usr/pgsql-15/bin/postgres"),
    (PGSQL, f"ExecStart=/usr/bin/postgres \\\n# the data\n  -D{DATA} -p 5433"),
    (PGSQL, f"User=postgres\rExecStart=/usr/bin/postgres \\\r\n -D {DATA}\rType=notify"),
    (PGSQL, f"ExecStart=/bin/su - postgres -c 'pg_ctl --pgdata={DATA} start'"),
    (PGSQL, f"ExecStart=-/usr/bin/sudo -u postgres nice -n 5 postgres -c config_file={DATA}/postgresql.conf"),
    (PGSQL, f'ExecStart=/bin/sh -c "sleep 1; exec postgres -D {DATA} >/var/log/pg.log 2>&1"'),
    (PAF, "ExecStart=/usr/lib/postgresql/15/bin/postgres -D /var/lib/postgresql/15/main"),
    (PAF, "ExecStart=/usr/bin/pg_ctlcluster 15 main start"),
    (MYSQL, "ExecStart=/usr/libexec/mysqld --basedir=/usr $MYSQLD_OPTS"),
    (MYSQL, "ExecStart=/usr/bin/mysqld_safe --defaults-file=/srv/my.cnf --datadir=/srv/shared/mysql --port=3306"),
    (MYSQL, "ExecStart=/usr/local/mysql/bin/mysqld --basedir=/usr/local/mysql --socket=/run/mysqld/mysqld.sock"),
    ("mysql additional_parameters=--defaults-group-suffix=2", "ExecStart=mysqld --defaults-group-suffix=2"),
    ("galera", "ExecStart=/usr/sbin/mariadbd"),
    ("nginx", "ExecStart=/bin/sh -c 'nginx -t 2>/dev/null && nginx -q >/dev/null'"),
    ("nginx", "ExecStart=/bin/sh -c 'cd /srv; nginx > status'"),
    ("Process 'command=/usr/bin/memcached -M'", "ExecStart=/usr/bin/memcached -M"),
    ("mysql config=/etc/mysql/mariadb.conf.d/50-server.cnf datadir=/srv/mysql", "ExecStart=/usr/sbin/mariadbd"),
    ("mysql config=/etc/my.cnf.d/server.cnf datadir=/srv/mysql", "ExecStart=/usr/libexec/mysqld --basedir=/usr"),
    ("tomcat catalina_home=/opt/tomcat", "Environment=CATALINA_BASE=/opt/tomcat\nExecStart=/opt/tomcat/bin/tomcat.sh"),
    ("podman image=shop name=web", "ExecStart=/usr/bin/podman run --rm -d --name=web shop"),
    ("docker image=shop name=web", "ExecStart=/usr/bin/docker start -a web"),
    ("Process 'command=memcached -t 4'", "ExecStart=memcached -t 4"),
    ("Process 'command=/opt/app -v --port 80'", "ExecStart=/opt/app -v --port 80"),
    ("redis", "ExecStart=/usr/bin/redis-server /etc/redis.conf --supervised systemd"),
    ("redis config=/etc/valkey/valkey.conf port=6379", "ExecStart=/usr/bin/valkey-server /etc/valkey/valkey.conf"),
    ("redis config=/srv/cache.conf", "ExecStart=/opt/redis/redis-server /srv//cache.conf"),
    (
        "apache configfile=/etc/httpd/conf/httpd.conf",
        "Environment=LANG=C\nExecStart=/usr/sbin/httpd $OPTIONS -DFOREGROUND",
    ),
    ("apache configfile=/etc/www/apache2.conf", "Environment=APACHE_CONFDIR=/etc/www\nExecStart=/sbin/apachectl start"),
    ("nginx", "ExecStart=/usr/sbin/nginx -c /etc/nginx/nginx.conf -g 'daemon off;'"),
    ("nginx configfile=/srv/shop.conf", "ExecStart=/usr/sbin/nginx -c /srv/shop.conf"),
    ("heartbeat:apache 1=/etc/apache2/apache2.conf", "ExecStart=/usr/sbin/apachectl start"),
    ("named named_config=/etc/bind/named.conf", "ExecStart=/usr/sbin/named -f -u bind"),
    ("Squid squid_conf=/etc/squid/squid.conf", "ExecStart=/usr/sbin/squid --foreground -sYC"),
    ("shop binary=/opt/shop/till config=/srv/shop.ini", "ExecStart=/opt/shop/till --config /srv/shop.ini"),
    (APP, "Environment=PYTHONUNBUFFERED=1\nExecStart=/usr/bin/python3 -u /opt/app.py --port=8080"),
    (
        "anything binfile=/opt/app cmdline_options='-c /srv/a'",
        "ExecStart=/opt/app --no-fork -c /srv/a --pid /run/a.pid",
    ),
]
OTHER = [
    (PGSQL, RPM.format("/var/lib/pgsql/15/data2")),
    (PGSQL, RPM.format("/var/lib/pgsql/data")),
    ("pgsql", RPM.format(DATA)),
    (PAF, "ExecStart=/usr/bin/pg_ctlcluster 15-reports start"),
    (PGSQL, f"ExecStart=/usr/bin/pg_basebackup -D {DATA}"),
    (PGSQL, f"ExecStart=/usr/bin/pg_ctl -D {DATA} status"),
    (PGSQL, f"Environment=PGDATA={DATA}\nExecStart=/usr/bin/postgres_exporter"),
    (PGSQL, f"ExecStart=/bin/true\nExecStop=/usr/bin/pg_ctl -D {DATA} -m fast"),
    (MYSQL, "ExecStart=/usr/sbin/mariadbd --defaults-file=/etc/mysql/second.cnf"),
    (MYSQL, "ExecStart=/usr/sbin/mariadbd --datadir=/var/lib/mysql2"),
    (f"{MYSQL} additional_parameters=--port=3307", "ExecStart=/usr/sbin/mariadbd"),
    (MYSQL, "ExecStart=/usr/bin/mysql -e 'select 1'"),
    ("redis config=/etc/redis/redis.conf", "ExecStart=/usr/bin/redis-server /etc/redis/redis2.conf"),
    ("redis config=/etc/redis/redis.conf", "ExecStart=/usr/bin/redis-server /etc/redis/sentinel.conf --sentinel"),
    ("redis config=/etc/redis/redis-cluster.conf", "ExecStart=/usr/bin/redis-server /etc/redis/redis.conf"),
    ("redis config=/etc/redis/redis.conf", "ExecStart=/usr/bin/redis-server /etc/redis/redis.6380.conf"),
    ("nginx configfile=/etc/nginx-site/nginx.conf", "ExecStart=/usr/sbin/nginx"),
    ("mysql config=/etc/mysql/my-cluster.cnf datadir=/var/lib/mysql-cluster", "ExecStart=/usr/sbin/mariadbd"),
    (MYSQL, "ExecStart=/usr/sbin/mysqld --defaults-group-suffix=2"),
    ("redis port=6379", "ExecStart=/usr/bin/redis-server --port 6380"),
    ("redis config=/etc/redis/cluster.conf", "ExecStart=/usr/bin/redis-server /etc/redis/redis.conf"),
    ("nginx configfile=/srv/shared/nginx.conf", "ExecStart=/usr/sbin/nginx"),
    ("nginx", "ExecStart=/usr/sbin/nginx -p /srv/second"),
    ("nginx", "ExecStart=/usr/sbin/nginx -c /etc/nginx2/nginx.conf"),
    ("nginx", "ExecStart=/usr/sbin/nginx -s reload"),
    ("docker image=shop", "ExecStart=/usr/bin/dockerd -H fd://"),
    ("docker image=web name=web", "ExecStart=/usr/bin/docker run --name=test web"),
    ("docker image=web name=web", "ExecStart=/usr/bin/docker exec web start"),
    ("docker-compose dirpath=/srv/shop", "WorkingDirectory=/srv/wiki\nExecStart=/usr/bin/docker-compose up"),
    ("exportfs directory=/srv/a clientspec=*", "ExecStart=/usr/sbin/exportfs -ra"),
    ("tomcat catalina_home=/opt/t catalina_base=/srv/a", "Environment=CATALINA_BASE=/opt/t\nExecStart=/opt/tomcat.sh"),
    ("mysql config=/etc/my.cnf.d/a.cnf datadir=/srv/a", "ExecStart=mysqld --defaults-file=/etc/my.cnf.d/b.cnf"),
    ("nginx", "ExecStart=/usr/sbin/nginx -t -c /etc/nginx/nginx.conf"),
    ("nginx", "ExecStart=/usr/sbin/nginx -T"),
    ("nginx", "ExecStart=/bin/sh -c 'nginx -t 2>/dev/null && systemctl reload nginx'"),
    ("nginx", "ExecStart=/bin/sh -c 'nginx -T > /var/backups/nginx.txt'"),
    ("nginx", "ExecStart=/bin/sh -c 'nginx -v 2>&1'"),
    ("nginx", "ExecStart=/bin/sh -c 'nginx 2>/dev/null -s reload'"),
    ("nginx", "ExecStart=/bin/sh -c 'nginx > /dev/null -t'"),
    ("nginx", "ExecStart=/usr/sbin/nginx -qt"),
    ("nginx", "ExecStart=/usr/sbin/nginx -q -c /etc/nginx/nginx.conf -t"),
    ("nginx", "ExecStart=/usr/sbin/nginx -s quit"),
    ("apache", "ExecStart=/usr/sbin/apache2ctl -S"),
    ("apache", "ExecStart=/usr/sbin/httpd -M"),
    ("apache", "ExecStart=/usr/sbin/apachectl fullstatus"),
    ("mysql", "ExecStart=/usr/sbin/mysqld --print-defaults"),
    ("mysql", "ExecStart=/usr/sbin/mysqld --verbose --help"),
    (PGSQL, f"ExecStart=/usr/bin/pg_ctl -D {DATA} logrotate"),
    (PGSQL, f"ExecStart=/usr/bin/postgres -D {DATA} -C port"),
    ("ocf:hashell:Check command=/bin/true", "ExecStart=/usr/local/bin/check.sh"),
    ("iscsi portal=10.0.0.7:3260 target=iqn.2027-01.example:a", "ExecStart=/sbin/iscsid"),
    (APP, "ExecStart=/usr/bin/python3 /opt/app.py --port 8081"),
    (APP, "ExecStart=/usr/bin/python3 /opt/other.py --port 8080"),
    ("Process command=/opt/a/server", "ExecStart=/opt/b/server"),
    ("Process command=/opt/app", "Environment=PORT=81\nExecStart=/opt/app"),
    ("Process command=/opt/app directory=/srv/a", "WorkingDirectory=/srv/b\nExecStart=/opt/app"),
    ("Process 'command=sleep infinity'", "ExecStart=/bin/sleep infinity"),
]
INIT_SCRIPT = """#!/bin/sh
# Don't edit this; it isn't read.
. /lib/lsb/init-functions
DAEMON=/usr/bin/redis-server
CONFIG=/etc/redis/redis.conf
[ -r /etc/default/cache ] && . /etc/default/cache
case "$1" in
  start) $DAEMON --version
    start-stop-daemon --start --pidfile /run/cache.pid --chuid redis --exec $DAEMON -- "$CONFIG" ;;
  stop) start-stop-daemon --stop --exec $DAEMON ;;
esac
"""


@pytest.mark.parametrize(("resource", "unit"), SAME)
def test_a_unit_of_any_name_starts_the_same_server(tree: Tree, resource: str, unit: str) -> None:
    tree.write(f"{PACKAGED}/any.service", f"[Service]\n{unit}\n")
    assert tree.mends(resource) == []
    tree.enable("any.service")
    assert tree.mends(resource) == ["run systemctl disable any.service"]


@pytest.mark.parametrize(("resource", "unit"), OTHER)
def test_another_instance_or_a_tool_of_the_server_raises_no_alarm(tree: Tree, resource: str, unit: str) -> None:
    tree.enable("any.service", f"[Service]\n{unit}\n")
    assert tree.mends(resource) == []


def test_a_drop_in_and_a_file_of_variables_decide_which_instance_it_is(tree: Tree) -> None:
    tree.enable("postgresql-15.service", RPM.format(DATA))
    tree.write(f"{OWN}/postgresql-15.service.d/data.conf", "[Service]\nEnvironment=PGDATA=/srv/reports\n")
    assert tree.mends(PGSQL) == []
    tree.write(f"{OWN}/postgresql-15.service.d/data.conf", "[Service]\nEnvironmentFile=-/etc/sysconfig/pg\n")
    tree.write("/etc/sysconfig/pg", "PGDATA='/srv/link'\n")
    assert tree.mends(PGSQL) == []
    tree.link("/srv/link", f"..{DATA}")
    assert tree.mends(PGSQL) == ["run systemctl disable postgresql-15.service"]
    tree.write(f"{OWN}/postgresql-15.service.d/off.conf", "[Service]\nExecStart=\nExecStart=/bin/true\n")
    assert tree.mends(PGSQL) == []


@pytest.mark.parametrize(
    ("ours", "other", "is_same"),
    [
        ("ExecStart=/opt/app --db /srv/a", "ExecStart=/opt/app --db /srv/a --verbose", True),
        ("ExecStart=/usr/sbin/nginx -g 'daemon on;'", "ExecStart=/usr/sbin/nginx -g 'daemon off;'", True),
        (
            "ExecStart=/bin/sh -c 'while :; do date >/srv/a; done'",
            "ExecStart=sh -c 'while :; do date >/srv/a; done'",
            True,
        ),
        ("ExecStart=/opt/app -c /srv/a web", "ExecStart=/opt/app -c /srv/a worker", False),
        ("Environment=QUEUE=mail\nExecStart=/opt/app", "Environment=QUEUE=sms\nExecStart=/opt/app", False),
        (
            "ExecStart=/bin/sh -c 'mkdir -p /srv; exec /opt/a'",
            "ExecStart=/bin/sh -c 'mkdir -p /srv; exec /opt/b'",
            False,
        ),
        ("ExecStart=/opt/app --socket /run/a.sock", "ExecStart=/opt/app --socket /run/b.sock", False),
        ("ExecStart=/opt/app --socket /run/a.sock", "ExecStart=/opt/app", True),
        ("ExecStart=/opt/app --pid /run/a.pid", "ExecStart=/opt/app --pid /run/b.pid", True),
        ("ExecStart=/opt/app /dev/ttyS0", "ExecStart=/opt/app /dev/ttyS1", False),
        ("User=ann\nExecStart=/opt/app", "User=bob\nExecStart=/opt/app", False),
        ("ExecStart=/bin/mkdir /srv\nExecStart=/opt/a", "ExecStart=/bin/mkdir /srv\nExecStart=/opt/b", False),
        ("ExecStart=/opt/app --web", "ExecStart=/opt/app --worker", False),
        ("ExecStart=/bin/true", "ExecStart=/bin/true", False),
    ],
)
def test_the_unit_of_a_resource_is_compared_with_the_others(tree: Tree, ours: str, other: str, is_same: bool) -> None:
    tree.write(f"{OWN}/app.service", ours)
    tree.enable("old.service", other)
    assert tree.mends("systemd:app") == (["run systemctl disable old.service"] if is_same else [])


@pytest.mark.parametrize("start", ["/opt/app", "/opt/app -c /etc/app/common.yml --id %i", "/usr/sbin/mariadbd"])
def test_the_instances_of_a_template_are_different(tree: Tree, start: str) -> None:
    tree.enable("app@b.service", f"ExecStart={start}")
    assert tree.mends("systemd:app@a") == tree.mends("mysql") == []
    assert tree.mends("systemd:app@b") == ["run systemctl disable app@b.service"]


def test_an_instance_of_a_template_starts_the_resource_that_it_is_named_after(tree: Tree) -> None:
    tree.enable("drbd@r0.service", "ExecStart=/lib/drbd/scripts/drbd-service-shim.sh adjust %I")
    assert tree.mends("drbd drbd_resource=r0") == ["run systemctl disable drbd@r0.service"]
    assert tree.mends("drbd drbd_resource=r1") == []


@pytest.mark.parametrize("end", ["\r\n", " \n"])
def test_the_end_of_a_line_is_no_part_of_a_variable(tree: Tree, end: str) -> None:
    tree.enable("db.service", "EnvironmentFile=/etc/default/db\nExecStart=/usr/bin/postgres")
    tree.write("/etc/default/db", f"PGDATA={DATA}{end}")
    assert tree.starters(PGSQL)


@pytest.mark.parametrize(
    "text",
    [
        "SERVICES=(nginx postgres)",
        "SERVICES=(\n  nginx\n  postgres\n)",
        'case $1 in\n  nginx) tar c /etc/nginx ;;\n  "postgres" | pg) pg_dumpall ;;\nesac',
        'echo "a) first" >"/tmp/a"\necho "nginx"',
        "nginx() { tar c /etc/nginx; }",
        "cat <<-'EOF' | mail root\n\tnginx is saved\n\tPostgreSQL isn't\n\tEOF",
        "su postgres <<EOF\npg_dumpall\nEOF",
    ],
)
def test_a_script_that_only_mentions_a_server_does_not_start_it(tree: Tree, text: str) -> None:
    tree.enable("backup.service", "ExecStart=/opt/backup")
    tree.write("/opt/backup", f"#!/bin/bash\n{text}\n(redis-server)\n")
    assert [bool(tree.starters(agent)) for agent in ("nginx", "pgsql", "redis")] == [False, False, True]


def test_a_unit_that_starts_its_server_through_a_helper_is_known_by_its_name(tree: Tree) -> None:
    tree.enable("mariadb.service", "ExecStart=/usr/libexec/mysql/mysql-systemd-helper start")
    assert tree.mends(MYSQL) == ["run systemctl disable mariadb.service"]


def test_a_container_is_not_the_server_that_its_unit_is_named_after(tree: Tree) -> None:
    tree.enable("mysql.service", "ExecStart=/usr/bin/docker run --name db mysql")
    assert tree.mends(MYSQL) == []


@pytest.mark.parametrize("folder", ["data", "second"])
def test_suse_names_the_data_by_the_home_of_its_user(tree: Tree, folder: str) -> None:
    tree.write("/etc/passwd", "root:x:0:0::/root:/bin/sh\npostgres:x:26:26:PostgreSQL:/var/lib/pgsql:/bin/bash\n")
    tree.write("/etc/sysconfig/postgresql", f'POSTGRES_DATADIR="~postgres/{folder}"\n')
    start = "ExecStart=/usr/share/postgresql/postgresql-script start"
    tree.enable("postgresql.service", f"EnvironmentFile=-/etc/sysconfig/postgresql\n{start}")
    assert [one for one in ("data", "second") if tree.starters(f"pgsql pgdata=/var/lib/pgsql/{one}")] == [folder]


def test_the_configuration_of_postgresql_may_name_another_folder_for_the_data(tree: Tree) -> None:
    tree.enable("postgresql-15.service", RPM.format(DATA))
    tree.write(f"{DATA}/postgresql.conf", "#data_directory = '/srv/pg'\n")
    assert not tree.starters("pgsql pgdata=/srv/pg")
    tree.write(f"{DATA}/postgresql.conf", "data_directory = '/srv/pg'\n")
    assert tree.starters("pgsql pgdata=/srv/pg")


def test_an_init_script_counts_unless_systemd_has_a_unit_of_its_name(tree: Tree) -> None:
    tree.write("/etc/init.d/cache", INIT_SCRIPT)
    tree.link("/etc/rc3.d/S01cache", "../init.d/cache")
    assert tree.mends("redis") == tree.mends("lsb:cache") == ["run systemctl disable cache"]
    tree.write("/etc/default/cache", "CONFIG=/etc/redis/6380.conf\n")
    assert tree.mends("redis") == []
    tree.write(f"{PACKAGED}/cache.service", "ExecStart=/usr/bin/redis-server")
    assert tree.mends("lsb:cache") == []
    tree.enable("cache.service")
    assert tree.mends("lsb:cache") == tree.mends("heartbeat:cache") == ["run systemctl disable cache.service"]


def test_without_systemd_only_init_scripts_count_and_in_a_container_nothing_does(tree: Tree) -> None:
    tree.write("/etc/init.d/cache", INIT_SCRIPT)
    tree.link("/etc/rc3.d/S01cache", "../init.d/cache")
    tree.enable("redis.service", "ExecStart=/usr/bin/redis-server")
    tree.path("/run/systemd/system").rmdir()
    assert tree.mends("redis") == []
    tree.write("/etc/inittab")
    assert tree.mends("redis") == ["run rm /etc/rc3.d/S01cache"]


@pytest.mark.parametrize(
    "line",
    [f"su postgres -c 'pg_ctl -D {DATA} start' &", "timeout 300 /opt/up", "/opt/up"],
)
def test_rc_local_starts_a_server_in_many_ways(tree: Tree, line: str) -> None:
    tree.write("/opt/up", f'#!/usr/bin/env bash\nexport PGDATA={DATA}\n/opt/up\nnohup postgres -D "$PGDATA"\n')
    tree.write("/etc/rc.local", f"#!/bin/sh -e\n{line}\nexit 0\n")
    assert tree.mends(PGSQL) == ["remove its start from /etc/rc.local"]
    tree.path("/etc/rc.local").chmod(0o644)
    assert tree.mends(PGSQL) == []


def test_libvirt_starts_a_guest(tree: Tree) -> None:
    tree.write("/etc/guests/a.xml", "<domain><name>mail</name></domain>")
    tree.write("/etc/libvirt/qemu/mail.xml")
    assert tree.mends("VirtualDomain config=/etc/guests/a.xml") == []
    tree.link("/etc/libvirt/qemu/autostart/mail.xml", "/etc/libvirt/qemu/mail.xml")
    assert tree.mends("VirtualDomain config=/etc/guests/a.xml") == ["run virsh autostart --disable mail"]
    tree.link("/etc/libvirt/libxl/autostart/b.xml", "/etc/libvirt/qemu/mail.xml")
    assert tree.mends("VirtualDomain config=/etc/guests/b.xml") == ["run virsh -c xen:///system autostart --disable b"]


@pytest.fixture
def debian(tree: Tree) -> Tree:
    """With this machine's own units."""
    shutil.copytree("/lib/systemd/system", tree.path(PACKAGED), symlinks=True)
    return tree


@pytest.mark.needs("pg_createcluster")
def test_debian_starts_the_servers_whose_start_conf_says_so_whatever_its_generator_has_left(debian: Tree) -> None:
    for name in ("main", "reports"):
        debian.write(f"/etc/postgresql/15/{name}/postgresql.conf", f"data_directory = '/var/lib/postgresql/15/{name}'")
    debian.link("/run/systemd/generator/postgresql.service.wants/postgresql@15-main.service", "gone")
    resources = (PAF, "pgsql pgdata=/var/lib/postgresql/15/main", "systemd:postgresql@15-main")
    assert not any(map(debian.mends, resources))
    debian.enable("postgresql.service")
    for resource in resources:
        assert debian.mends(resource) == ["run echo manual >/etc/postgresql/15/main/start.conf"]
    debian.write("/etc/postgresql/15/main/start.conf", "# auto, or\nmanual\n")
    assert not any(map(debian.mends, resources))


@pytest.mark.needs("nginx", "apache2", "mariadbd", "redis-server", "exportfs", "heartbeat:nginx")
def test_each_agent_of_debian_is_started_only_by_the_units_of_its_server(debian: Tree) -> None:
    for unit in Path("/lib/systemd/system").glob("*.service"):
        debian.enable(unit.name.replace("@", "@second"))
    agents = [path.name for path in Path("/usr/lib/ocf/resource.d").glob("*/[!.]*")]
    found = {agent: {one.name.removesuffix(".service") for one in debian.starters(agent)} for agent in agents}
    expected = {"nginx": {"nginx"}, "apache": {"apache2"}, "redis": {"redis-server"}, "nfsserver": {"nfs-server"}}
    assert {agent: found[agent] for agent in expected} == expected
    assert "mariadb" in found["galera"]
    assert not any(found[agent] for agent in ("exportfs", "pgsql", "LVM", "Dummy", "ping", "nfsnotify", "symlink"))
