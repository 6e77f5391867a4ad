"""The service of all days: how it is installed and configured, and how it is seen from outside."""

from __future__ import annotations

from contextlib import suppress
from pathlib import Path

import msgspec

from tests.bench.ordinary.results import Copy
from tests.bench.pairs import IPADDR2
from tests.bench.sick.outside import note
from tests.bench.sick.services import DEFAULTS, DISK, NGINX, NGINX_CONFIG, POSTGRESQL, REDIS
from tests.databases.postgresql.postgresql import PROGRAMS
from tests.e2e.background import Background
from tests.labs.hosts.netns import FLOATING, NET
from tests.labs.stacks.servers import Lab


DATA = "/srv/data"
SECOND_ADDRESS = f"{NET}.25"
PID_FILES = {"postgres": "/run/postgresql/main.pid", "redis": "/run/redis/redis-server.pid", "nginx": "/run/nginx.pid"}
"""None is on the shared disk, where a reader would be in the way of an unmount."""
LOOK_S = 0.25
_CONFIGURATION = f"""\
primitive address $ADDRESS_AGENT params ip={FLOATING} cidr_netmask=24 op monitor interval=10s timeout=20s
primitive second {IPADDR2} params ip={SECOND_ADDRESS} cidr_netmask=24 op monitor interval=10s timeout=20s
primitive fs ocf:heartbeat:Filesystem params device={DISK} directory={DATA} fstype=ext4 \
op start timeout=60s op stop timeout=60s op monitor interval=10s timeout=40s OCF_CHECK_LEVEL=20
primitive postgres ocf:heartbeat:pgsql params pgctl={PROGRAMS}/pg_ctl psql={PROGRAMS}/psql pgdata={DATA}/postgres \
logfile=/var/log/postgresql/main.log op start timeout=120s op stop timeout=120s op monitor interval=10s timeout=30s
primitive redis systemd:redis-server op start timeout=100s op stop timeout=100s op monitor interval=10s timeout=100s
primitive nginx systemd:nginx op start timeout=100s op stop timeout=100s op monitor interval=10s timeout=100s
group service address second fs postgres redis nginx
{DEFAULTS}
location home service 50: $SICK
"""
"""nginx is last, so that a restart of any member shows as a new main process."""
_INSTALL = f"""\
cat >{NGINX_CONFIG} <<END
user www-data;
pid {PID_FILES["nginx"]};
error_log /var/log/nginx/error.log;
worker_rlimit_nofile 8192;
events {{ worker_connections 4096; }}
http {{
    client_max_body_size 0;
    access_log /var/log/nginx/access.log;
    server {{ listen 80 backlog=4096; root {DATA}/www; location /upload {{ dav_methods PUT; }} }}
}}
END
printf 'bind *\\nprotected-mode no\\ndir {DATA}/redis\\n' >>/etc/redis/redis.conf
mkdir -p {DATA} /etc/systemd/system/redis-server.service.d
printf '[Service]\\nReadWritePaths={DATA}/redis\\n' >/etc/systemd/system/redis-server.service.d/data.conf
systemctl daemon-reload
[ "$(hostname)" = "$SICK" ] || exit 0
mount {DISK} {DATA}
cd {DATA}
install -d -o www-data www
install -d -o redis redis
install -d -o postgres -m 700 postgres
echo served >www/page
head -c 8M /dev/urandom >www/film
runuser -u postgres -- {PROGRAMS}/initdb --no-sync --locale=C --auth=trust postgres
echo "host postgres client {NET}.0/24 trust" >>postgres/pg_hba.conf
printf "listen_addresses = '*'\\nexternal_pid_file = '{PID_FILES["postgres"]}'\\n" >>postgres/postgresql.conf
runuser -u postgres -- {PROGRAMS}/postgres --single -D postgres postgres <<END
CREATE ROLE client LOGIN; CREATE TABLE written AS SELECT generate_series(1, 100000) n; GRANT ALL ON written TO client
END
cd /
umount {DATA}
"""
SERVICE = msgspec.structs.replace(
    NGINX,
    configuration=_CONFIGURATION,
    install=_INSTALL,
    file_system="ext4",
    needs=("nginx", "redis-server", "pg_createcluster", "heartbeat:pgsql", "curl", "rsync", "nft", "ping"),
)
SERVERS = (NGINX, REDIS, POSTGRESQL)
"""Each has a client, which takes the port and the request from here."""


class Watch(Background):
    """Looks for the addresses and the servers' main processes on all hosts; a context manager."""

    def __init__(self, lab: Lab) -> None:
        super().__init__()
        self._lab = lab
        self._now = self._look()
        self.copies = {part: list(found) for part, found in self._now.items()}
        """Those that each part has had, the latest last."""

    @property
    def is_whole(self) -> bool:
        """Is each part on some host?"""
        return all(self._now.values())

    def _work(self) -> None:
        while not self._has_ended.wait(LOOK_S):
            before, self._now = self._now, self._look()
            for part, found in self._now.items():
                if found != before[part]:
                    note(f"{part} is on {', '.join(f'{host} ({pid})' for host, pid in found) or 'no host'}")
                known = {*before[part], *self.copies[part][-1:]}
                self.copies[part] += [copy for copy in found if copy not in known]

    def _look(self) -> dict[str, list[Copy]]:
        found: dict[str, list[Copy]] = {part: [] for part in (FLOATING, SECOND_ADDRESS, *PID_FILES)}
        for name in self._lab.names:
            host = f"/proc/{self._lab[name].pid}"
            with suppress(OSError):  # The host is off.
                routes = Path(f"{host}/net/fib_trie").read_text()
                for address in (FLOATING, SECOND_ADDRESS):
                    if f" {address}\n" in routes:
                        found[address].append(Copy(name))
            for server, file in PID_FILES.items():
                with suppress(OSError, ValueError):
                    pid = int(Path(f"{host}/root{file}").read_text())
                    if Path(f"{host}/root/proc/{pid}").exists():
                        found[server].append(Copy(name, pid))
        return found
