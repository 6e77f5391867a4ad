"""The real servers that `tests.bench.noticing` kills, each under its usual agent, alone on a host with systemd."""

from __future__ import annotations

import msgspec

from tests.databases.postgresql.postgresql import PROGRAMS


class Server(msgspec.Struct, frozen=True):
    """A server, and the script that sets it up."""

    label: str
    resource: str
    pid_file: str
    needs: tuple[str, ...]
    setup: str = ""
    promotable: str = ""
    """The meta attributes of its promotable clone, if it needs one."""
    leaves_workers: bool = False
    """Its workers would keep the port, and the next start would fail. They are killed right after it."""


INITDB = f"""\
install -d -o postgres /run/postgresql {{data}}
runuser -u postgres -- {PROGRAMS}/initdb --no-sync --locale=C {{data}}
echo "primary_conninfo = 'host=192.0.2.1 port=1 application_name=node1'" >>{{data}}/postgresql.conf
"""
INSTALL_DB = """\
install -d -o mysql /run/mysqld /var/log/mysql {data}
printf '%s\\n' [mysqld] innodb_log_file_size=8M skip-name-resolve {settings} >{data}.cnf
mariadb-install-db --defaults-file={data}.cnf --datadir={data} --user=mysql --wsrep-on=OFF --skip-test-db
"""
WSREP = (
    "binlog_format=ROW wsrep_on=ON wsrep_provider=/usr/lib/galera/libgalera_smm.so wsrep_node_address=127.0.0.1 "
    "wsrep_provider_options=gcache.size=16M wsrep_cluster_address=gcomm://node1"
)
MARIADB_PID = "/run/mysqld/mysqld.pid"

SERVERS = {
    "pgsqlms": Server(
        "PostgreSQL (pgsqlms)",
        f"ocf:heartbeat:pgsqlms params bindir={PROGRAMS} pgdata=/tmp/paf",
        "/tmp/paf/postmaster.pid",
        ("pg_createcluster", "heartbeat:pgsqlms"),
        INITDB.format(data="/tmp/paf"),
        promotable="promotable=true notify=true",
    ),
    "pgsql": Server(
        "PostgreSQL (pgsql)",
        f"ocf:heartbeat:pgsql params pgctl={PROGRAMS}/pg_ctl psql={PROGRAMS}/psql pgdata=/tmp/pgsql",
        "/tmp/pgsql/postmaster.pid",
        ("pg_createcluster", "heartbeat:pgsql"),
        INITDB.format(data="/tmp/pgsql"),
    ),
    "galera": Server(
        "MariaDB (galera)",
        "ocf:heartbeat:galera params wsrep_cluster_address=gcomm://node1 config=/tmp/galera.cnf datadir=/tmp/galera",
        MARIADB_PID,
        ("mariadbd", "/usr/lib/galera/libgalera_smm.so", "heartbeat:galera"),
        INSTALL_DB.format(data="/tmp/galera", settings=WSREP),
        promotable="promotable=true",
    ),
    "mysql": Server(
        "MariaDB (mysql)",
        "ocf:heartbeat:mysql params binary=/usr/sbin/mariadbd config=/tmp/mysql.cnf datadir=/tmp/mysql",
        MARIADB_PID,
        ("mariadbd", "heartbeat:mysql"),
        INSTALL_DB.format(data="/tmp/mysql", settings=""),
    ),
    "redis": Server("Redis", "ocf:heartbeat:redis", "/run/redis/redis-server.pid", ("redis-server", "heartbeat:redis")),
    "nginx": Server(
        "nginx", "ocf:heartbeat:nginx", "/run/nginx.pid", ("nginx", "heartbeat:nginx"), leaves_workers=True
    ),
    "apache": Server(
        "Apache",
        "ocf:heartbeat:apache",
        "/run/apache2/apache2.pid",
        ("apache2", "heartbeat:apache"),
        leaves_workers=True,
    ),
    "haproxy": Server(
        "HAProxy (init script)",
        "lsb:balancer",
        "/run/haproxy.pid",
        ("haproxy",),
        # Otherwise the script would hand the work over to systemd.
        "sed '1a SYSTEMCTL_SKIP_REDIRECT=true' /etc/init.d/haproxy | install /dev/stdin /etc/init.d/balancer",
    ),
}
