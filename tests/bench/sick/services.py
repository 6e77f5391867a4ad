"""The real services: how they are installed and configured, and how a client uses them."""

from __future__ import annotations

import re
import socket
import struct
from collections.abc import Callable

import msgspec

from hashell.cluster.recipes.defaults import META
from tests.databases.postgresql.postgresql import CONFIG, DATA, PROGRAMS, VERSION, Paf
from tests.labs.hosts.netns import FLOATING, NET
from tests.labs.loopback import ROOT


class Service(msgspec.Struct, frozen=True, kw_only=True):
    """In scripts, $SICK is the node that gets the fault, and $SHARED a folder of all hosts.

    $SECOND is the first of the other nodes, and $THIRD the last.
    """

    configuration: str
    """It may use the same variables."""
    install: str
    """A script for each host, the sick one first."""
    port: int
    use: Callable[[socket.socket], bool]
    """One request of a client. Was it served?"""
    processes: str
    """A pattern for the titles of all its processes."""
    active: str
    """A pattern for the title of a process that only an active copy has. Empty if all nodes may be active."""
    needs: tuple[str, ...]
    own: tuple[str, ...] = ()
    file_system: str = ""
    """The type of the file system on the shared disk, if it has one."""
    own_disk: str = ""
    """Where each host mounts an XFS disk of its own at boot, instead of a shared one."""
    ready: str = "true"
    """A script for the sick host. It succeeds when another node could take over."""


def get_page(server: socket.socket) -> bool:
    """Ask a web server for its page."""
    server.sendall(b"GET /page HTTP/1.0\r\n\r\n")
    return _read_all(server).endswith(b"\r\n\r\nserved\n")


def _set_key(server: socket.socket) -> bool:
    server.sendall(b"INCR written\r\nQUIT\r\n")
    return _read_all(server).startswith(b":")


class _Counter:
    """A client of Redis that counts as served only while nothing is lost that was acknowledged to it."""

    def __init__(self) -> None:
        self._acknowledged = 0

    def __call__(self, server: socket.socket) -> bool:
        server.sendall(b"INCR written\r\nQUIT\r\n")
        count = re.match(rb":(\d+)", _read_all(server))
        if count is None or int(count[1]) <= self._acknowledged:
            return False
        self._acknowledged = int(count[1])
        return True


def _insert_row(server: socket.socket) -> bool:
    return b"INSERT 0 1\0Z" in _query(server, b"INSERT INTO written VALUES (1)")


def _read_from_primary(server: socket.socket) -> bool:
    return b"SELECT 1\0Z" in _query(server, b"SELECT count(*) FROM written HAVING NOT pg_is_in_recovery()")


def _query(server: socket.socket, statement: bytes) -> bytes:
    """Log in, ask and leave. To start psql for each try would load the machine more than the cluster does."""
    messages = ((b"", b"\0\3\0\0user\0client\0database\0postgres\0\0"), (b"Q", statement + b"\0"), (b"X", b""))
    server.sendall(b"".join(kind + struct.pack("!I", len(body) + 4) + body for kind, body in messages))
    return _read_all(server)


def _read_all(server: socket.socket) -> bytes:
    with server.makefile("rb") as answer:
        return answer.read()


DEFAULTS = "rsc_defaults " + " ".join(map("=".join, META.items()))
ADDRESS = (
    f"primitive address ocf:heartbeat:IPaddr2 params ip={FLOATING} cidr_netmask=24 op monitor interval=10s timeout=20s"
)
DISK, LOG_DISK = "/dev/data", "/dev/logs"
PAGES, REDIS_DATA, REDIS_LOGS = "/srv/www", "/var/lib/redis", "/var/log/redis"
NGINX_AGENT, NGINX_CONFIG = "/usr/lib/ocf/resource.d/heartbeat/nginx", "/etc/nginx/nginx.conf"


def _group(server: str, folder: str = "", file_system: str = "") -> str:
    """A file system if there is a folder, the server, and the address; with the timeouts of the recipes."""
    mount = (
        f"primitive fs ocf:heartbeat:Filesystem params device={DISK} directory={folder} fstype={file_system} "
        "op start timeout=60s op stop timeout=60s op monitor interval=10s timeout=40s OCF_CHECK_LEVEL=20"
    )
    return f"""\
{mount if folder else ""}
primitive server {server}
{ADDRESS}
group service {"fs" if folder else ""} server address
{DEFAULTS}
location home service 50: $SICK
"""


def _on_the_disk(script: str) -> str:
    return f'if [ "$(hostname)" = "$SICK" ]; then mount {DISK} /mnt; (cd /mnt; {script}); umount /mnt; fi\n'


def _added_to(unit: str, lines: str) -> str:
    return (
        f"printf '[Service]\\n{lines}\\n' | install -Dm644 /dev/stdin /etc/systemd/system/{unit}.service.d/more.conf\n"
        "systemctl daemon-reload\n"
    )


_INSTALL_NGINX = f"""\
cat >{NGINX_CONFIG} <<END
pid /run/nginx.pid;
error_log /var/log/nginx/error.log;
events {{}}
http {{ access_log off; server {{ listen 80; root {PAGES}; }} }}
END
mkdir {PAGES}
"""
_NGINX_OPTIONS = (
    "params status10url=http://127.0.0.1/page status10regex=served "
    "op start timeout=40s op stop timeout=30s op monitor interval=10s timeout=20s OCF_CHECK_LEVEL=10"
)
NGINX = Service(
    configuration=_group(f"ocf:heartbeat:nginx {_NGINX_OPTIONS}"),
    install=f"{_INSTALL_NGINX}echo served >{PAGES}/page",
    port=80,
    use=get_page,
    processes="nginx: ",
    active="nginx: worker",
    needs=("nginx", "curl", "heartbeat:nginx"),
)
NGINX_UNIT = msgspec.structs.replace(NGINX, configuration=_group("systemd:nginx op monitor interval=10s"))

_INSTALL_AGENT = f"""\
install -D /dev/stdin /usr/lib/ocf/resource.d/local/site <<'END'
#!/bin/sh
. "$OCF_ROOT/lib/heartbeat/ocf-shellfuncs"
[ "$1" = meta-data ] || ocf_is_probe || check_binary {PAGES}/program
exec {NGINX_AGENT} "$@"
END
"""
NGINX_ON_A_DISK = msgspec.structs.replace(
    NGINX,
    configuration=_group(f"ocf:local:site {_NGINX_OPTIONS}", PAGES, "xfs"),
    install=_INSTALL_NGINX + _INSTALL_AGENT + _on_the_disk("echo served >page; cp /bin/true program"),
    file_system="xfs",
)
"""Its agent looks for a program on the shared disk before each operation."""
_SLOW_STOP_S = 20
SLOW_NGINX_UNIT = msgspec.structs.replace(
    NGINX,
    configuration=_group("systemd:nginx op monitor interval=10s", PAGES, "xfs"),
    install=_INSTALL_NGINX
    + _on_the_disk("echo served >page")
    + _added_to("nginx", rf"WorkingDirectory={PAGES}\nTimeoutStopSec=90\nExecStop=\nExecStop=sleep {_SLOW_STOP_S}"),
    file_system="xfs",
)
"""It works on the shared disk, and its stop takes long."""

REDIS = Service(
    configuration=_group("systemd:redis-server op monitor interval=10s", REDIS_DATA, "ext4"),
    install=_on_the_disk("chown redis: .") + r"printf 'bind *\nprotected-mode no\n' >>/etc/redis/redis.conf",
    port=6379,
    use=_set_key,
    processes=r"\S*redis-server ",
    active=r"\S*redis-server ",
    needs=("redis-server",),
    file_system="ext4",
)
SLOW_REDIS = msgspec.structs.replace(
    REDIS,
    install=f"{REDIS.install}\necho rdb-key-save-delay {_SLOW_STOP_S}000000 >>/etc/redis/redis.conf\n"
    + _added_to("redis-server", "LogsDirectory=redis"),
    use=_Counter(),
)
"""It takes long to save. If that is cut short, it never counts as back."""


def _recipe_for_paf() -> str:
    """The recipe with its defaults. `script run` would give each stack another agent for the address."""
    recipe = (ROOT / "hashell/cluster/recipes/built_in/postgresql.crm").read_text()
    values = dict(re.findall(r"(?m)^#: ([a-z-]+)=([^:]*):", recipe))
    values |= {"ip": FLOATING, "bindir": PROGRAMS, "datadir": DATA, "confdir": CONFIG}
    values |= {"cluster.defaults": "", "cluster.address-agent": "ocf:heartbeat:IPaddr2"}
    lines = "".join(line for line in recipe.splitlines(keepends=True) if not line.startswith(("#", "{if primary}")))
    return re.sub(r"\{(.+?)\}", lambda place: values[place[1]], lines.replace("{if netmask} ", "")) + DEFAULTS


PSQL = f"{PROGRAMS}/psql -XqAt --username=root --dbname=postgres"
_INSTALL_POSTGRESQL = f"""\
chown postgres: {" ".join(Paf.own)}
if [ "$(hostname)" = "$SICK" ]; then
    pg_createcluster {VERSION} main --port=5432 --locale=C --start-conf=manual --pgoption ssl=off -- --no-sync
    runuser -u postgres -- {PROGRAMS}/postgres --single -D {CONFIG} postgres <<END
CREATE ROLE root SUPERUSER LOGIN; CREATE ROLE client LOGIN; CREATE TABLE written (n int); GRANT ALL ON written TO client
END
    cat >>{CONFIG}/pg_hba.conf <<END
host postgres client {NET}.0/24 trust
host replication postgres samehost reject
host replication postgres {NET}.0/24 trust
END
    tar -cPf "$SHARED/primary.tar" {" ".join(Paf.own)}
else
    tar -xPf "$SHARED/primary.tar"
    runuser -u postgres touch {DATA}/standby.signal
fi
cat >{CONFIG}/conf.d/cluster.conf <<END
listen_addresses = '*'
wal_keep_size = 1GB
wal_receiver_timeout = 6s
logging_collector = on
log_directory = '/var/log/postgresql'
log_filename = 'postgresql-{VERSION}-main.log'
wal_retrieve_retry_interval = 200ms
primary_conninfo = 'host={FLOATING} application_name=$(hostname) keepalives_idle=1 keepalives_interval=1 \
tcp_user_timeout=2000 options=--wal_sender_timeout=6s'
synchronous_standby_names = 'ANY 1 (*)'
END
"""
"""The settings are those of hashell-databases(7)."""
POSTGRESQL = Service(
    configuration=f"{_recipe_for_paf()}\nnode $SICK attributes master-db=1001",
    install=_INSTALL_POSTGRESQL,
    port=Paf.port,
    use=_insert_row,
    processes=f"postgres: |{PROGRAMS}/postgres",
    active="postgres: .*walwriter",
    needs=Paf.needs,
    own=Paf.own,
    ready="""[ "$(hashell configure show | grep -cE 'master-db=(990|1000|1001)')" = 3 ]""",
)
POSTGRESQL_DATA = "/var/lib/postgresql"
QUIET_POSTGRESQL = msgspec.structs.replace(POSTGRESQL, use=_read_from_primary, own_disk=POSTGRESQL_DATA)
"""Its client only reads. A server that writes to a dead disk ends by itself."""
