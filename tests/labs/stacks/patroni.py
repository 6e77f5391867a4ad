"""Hosts that run Patroni and etcd. `Setup.prepare` has to add a file with the settings of PostgreSQL to `CONFIG`."""

from __future__ import annotations

import json
import os
import signal
from contextlib import closing
from http import HTTPStatus
from http.client import HTTPConnection, HTTPException
from pathlib import Path

from tests.labs.hosts.frameswitch import in_network
from tests.labs.hosts.netns import FLOATING, Host
from tests.labs.stacks.processes import programs
from tests.labs.stacks.stack import LIMIT_S, LOOK_S, Stack
from tests.labs.waiting import wait_until


CONFIG, LOG, CALLBACK = "/srv/patroni", "/srv/patroni.log", "/srv/move-address"
SEND_ARP = "/usr/libexec/heartbeat/send_arp"
API_PORT, ETCD_PORT = 8008, 2379
ANSWER_LIMIT_S = 60.0
TTL_MIN_S = 20
MOVE_ADDRESS = f"""\
#!/bin/sh
case $1:$2 in
on_stop:* | *:replica) ip address flush dev eth0 to {FLOATING}/32 ;;
*:master | *:primary)
    ip address replace {FLOATING}/24 dev eth0
    exec {SEND_ARP} -i 200 -r 5 -p /run/postgresql/send_arp.pid eth0 {FLOATING} auto not_used not_used ;;
esac
"""
START_ETCD = """\
setsid --fork etcd --name={name} --data-dir=/srv/etcd --initial-cluster={members} \\
    --listen-peer-urls=http://{address}:2380 --initial-advertise-peer-urls=http://{address}:2380 \\
    </dev/null >>/srv/etcd.log 2>&1
"""
START = f"""\
setsid --fork setpriv --reuid=postgres --regid=postgres --init-groups --reset-env \\
    --inh-caps=+net_admin,+net_raw --ambient-caps=+net_admin,+net_raw patroni {CONFIG} </dev/null >>{LOG} 2>&1
"""


class Patroni(Stack):
    """Patroni with its default timers: `ttl` 30, `loop_wait` 10, `retry_timeout` 10, `primary_start_timeout` 300.

    Replication is strictly synchronous, so that a commit always waits for a standby, as with PAF. A former primary
    returns by `pg_rewind`, as in Debian's configuration. A callback moves the floating address at the promotion, which
    is quicker than the checks of a proxy. Each Patroni asks the etcd of its own host, and so never waits for a dead
    one. It uses version 3 of the API, because with version 2 it does not watch the leader's key for under a second.
    """

    name = "patroni"
    needs = (*Stack.needs, "patroni", "etcd", "/usr/lib/python3/dist-packages/etcd/client.py", SEND_ARP)
    is_fencing = False

    def start(self, *names: str) -> None:
        members = ",".join(f"{name}=http://{self[name].address}:2380" for name in self.names)
        for name in names:
            self.run(name, "sh", "-ec", START_ETCD.format(name=name, address=self[name].address, members=members)).ok()
        super().start(*names)

    def is_running(self, name: str) -> bool:
        return "patroni" in programs(self[name])

    def kill(self, name: str) -> None:
        self._signal(self[name], "patroni", signal.SIGKILL)

    def dc(self) -> str:
        return next((name for name, role in self.roles().items() if role == "leader"), "")

    def log(self, name: str) -> Path:
        return self[name].path(LOG)

    def roles(self) -> dict[str, str]:
        """`leader`, `sync_standby` or `replica` for each member whose server runs; empty without an answer."""
        status, text = self._ask("GET", "/cluster")
        members = json.loads(text)["members"] if status == HTTPStatus.OK else ()
        return {one["name"]: one["role"] for one in members if one["state"] in ("running", "streaming")}

    def switch_over(self, candidate: str) -> None:
        """Send the request of `patronictl switchover`."""
        status, text = self._ask("POST", "/switchover", json.dumps({"leader": self.dc(), "candidate": candidate}))
        assert status == HTTPStatus.OK, text

    def _ask(self, method: str, path: str, body: str | None = None) -> tuple[int, str]:
        running = self.running()
        assert running, "Patroni runs nowhere"
        return _request(self[running[0]], API_PORT, method, path, body)

    def _tuning(self) -> dict[str, object]:
        return {}

    def _install(self) -> None:
        shared = {"synchronous_mode": True, "synchronous_mode_strict": True, "postgresql": {"use_pg_rewind": True}}
        for host in self.network.hosts.values():
            settings = {
                "scope": "db",
                "name": host.name,
                "restapi": {"listen": f"0.0.0.0:{API_PORT}", "connect_address": f"{host.address}:{API_PORT}"},
                "etcd3": {"hosts": f"127.0.0.1:{ETCD_PORT}", "use_proxies": True},
                "watchdog": {"mode": "off"},  # It would be that of the real machine.
                "bootstrap": {"dcs": shared},
                "postgresql": {"callbacks": dict.fromkeys(("on_start", "on_stop", "on_role_change"), CALLBACK)},
            }
            host.write(f"{CONFIG}/cluster.yml", json.dumps(settings))
            host.write(f"{CONFIG}/tuning.yml", json.dumps({"bootstrap": {"dcs": self._tuning()}}))
            host.write(CALLBACK, MOVE_ADDRESS, 0o755)

    def _found(self) -> None:
        """Patroni creates the database by itself."""

    def _start(self, host: Host) -> None:
        wait_until(lambda: _is_etcd_ready(host), LIMIT_S, f"etcd is ready on {host.name}", LOOK_S)
        self.run(host.name, "sh", "-ec", START).ok()
        wait_until(lambda: self.is_running(host.name), LIMIT_S, f"Patroni runs on {host.name}")

    def _ask_to_end(self, host: Host) -> None:
        self._signal(host, "patroni", signal.SIGTERM)

    def _clear_up(self, host: Host) -> None:
        self._signal(host, "etcd", signal.SIGKILL)

    def _signal(self, host: Host, program: str, number: int) -> None:
        if not host.pid:
            return
        for pid in host.pids_of(program):
            os.kill(pid, number)

    def _is_idle(self, online: tuple[str, ...]) -> bool:
        roles = self.roles()
        return set(roles) == set(online) and {"leader", "sync_standby"} <= set(roles.values())

    def _is_notable(self, line: str) -> bool:
        return "no action" not in line


class TunedPatroni(Patroni):
    """As quick as "Dynamic Configuration Settings" in Patroni's manual allows.

    The manual of 3.2.2 and later gives the least values: `loop_wait` 1, `retry_timeout` 3 and `ttl` 20, and the rule
    `loop_wait + 2 * retry_timeout <= ttl`. Debian's 3.0.2 enforces none of them, so `ttl` can be chosen.

    With `primary_start_timeout` 0, a standby takes over as soon as a crash is noticed. The client then waits half as
    long as for a restart in place. Without slots, a standby need not wait until the new primary has made one for it.
    """

    name = "patroni-tuned"

    def _tuning(self) -> dict[str, object]:
        return {
            "ttl": self.setup.deadtime_s,
            "loop_wait": 1,
            "retry_timeout": 3,
            "primary_start_timeout": 0,
            "postgresql": {"use_slots": False},
        }


def _is_etcd_ready(host: Host) -> bool:
    """Patroni ends if it is started before the members of etcd have agreed on their version."""
    status, text = _request(host, ETCD_PORT, "GET", "/version")
    return status == HTTPStatus.OK and json.loads(text)["etcdcluster"] not in ("not_decided", "3.0.0")


def _request(host: Host, port: int, method: str, path: str, body: str | None = None) -> tuple[int, str]:
    """The status and the text of the answer of a server on this host; 0 and the reason if there is none."""
    with in_network(host.namespace), closing(HTTPConnection("127.0.0.1", port, ANSWER_LIMIT_S)) as server:
        try:
            server.request(method, path, body)
            answer = server.getresponse()
            return answer.status, answer.read().decode()
        except (OSError, HTTPException) as failure:
            return 0, str(failure)
