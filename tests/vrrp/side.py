"""What both sides have in common: their hosts, the service that is checked, and what can be seen from outside."""

from __future__ import annotations

import json
import os
import shutil
import signal
from abc import abstractmethod
from enum import StrEnum
from pathlib import Path

from tests.labs.hosts.netns import Host, ip
from tests.labs.stacks.processes import programs
from tests.labs.stacks.stack import LIMIT_S, LOOK_S, Setup, Stack
from tests.labs.waiting import wait_until
from tests.vrrp.habit import Habit


CONF = "/etc/keepalived/keepalived.conf"
SECOND_NET = "10.211.56"
SERVICE = "haproxy"
LOOKERS = ("/usr/bin/killall", "/usr/bin/pgrep")
"""These programs hang with the service. Else they do their work."""
RECORD = """\
#!/bin/sh
line="${{0##*/}} as $(id -un):$(id -gn)"
for word; do line="$line [$word]"; done
echo "$$ $line" >>/srv/{book}
"""
CHECK = (
    RECORD.format(book="checks")
    + """\
read -r condition </srv/condition
[ "$condition" != hanging ] || sleep 600
"""
)
SERVE = f"setsid /srv/bin/{SERVICE} infinity </dev/null >/dev/null 2>&1 &"


class Condition(StrEnum):
    """How the service of a node is."""

    HEALTHY = "healthy"
    FAILING = "failing"
    HANGING = "hanging"


SIGNALS = {Condition.HEALTHY: signal.SIGCONT, Condition.FAILING: signal.SIGKILL, Condition.HANGING: signal.SIGSTOP}


class Side(Stack):
    """The hosts of one set-up. Their scripts are stand-ins, which record how they are called."""

    needs = (*Stack.needs, "keepalived", "killall", "ps", "heartbeat:IPaddr2")

    def __init__(self, folder: Path, habit: Habit) -> None:
        self.habit = habit
        self.conditions = dict.fromkeys(habit.nodes, Condition.HEALTHY)
        own = ("/etc/keepalived", *LOOKERS)
        super().__init__(folder, Setup(names=habit.nodes, deadtime_s=5, prepare=lambda host: self._equip(host, own)))

    def boot(self, name: str, *, with_daemon: bool = True) -> None:
        """Switch a host on, with its second network and a healthy service."""
        super().boot(name, with_daemon=False)
        host, switch = self[name], self.network.switch
        ip(switch, "link add second up type bridge forward_delay 0 mcast_snooping 0", check=False)
        ip(switch, f"link add second-{host.port} up master second type veth peer eth1 netns {host.namespace}")
        ip(host.namespace, f"address add {_second_address(host)}/24 dev eth1")
        ip(host.namespace, "link set eth1 up")
        self.make(name, Condition.HEALTHY)
        if with_daemon:
            self.start(name)

    def cut_power(self, name: str) -> None:
        super().cut_power(name)
        ip(self.network.switch, f"link delete second-{self[name].port}")
        self.take_calls(name, "notifies")  # The cable goes first, and the host may have had the time to notice.

    def make(self, name: str, condition: Condition) -> None:
        """Let the service of a node fail, hang or recover."""
        host = self[name]
        self.conditions[name] = condition
        is_failing = condition is Condition.FAILING
        if self.habit.fails_by_cable:
            ip(self.network.switch, f"link set second-{host.port} {'down' if is_failing else 'up'}")
            wait_until(lambda: is_failing != ("state UP" in ip(host.namespace, "link show eth1")), LIMIT_S, "the link")
            return
        host.write("/srv/condition.new", f"{condition}\n")
        host.path("/srv/condition.new").rename(host.path("/srv/condition"))
        host.write("/srv/down", f"{is_failing:d}\n")
        pids = host.pids_of(SERVICE)
        for pid in pids:
            os.kill(pid, SIGNALS[condition])
        if not pids and not is_failing:
            self.run(name, "sh", "-c", SERVE).ok()
        wait_until(lambda: programs(host).count(SERVICE) == (not is_failing), LIMIT_S, f"{SERVICE} is {condition}")

    def settle(self) -> None:
        """Wait until all that follows from the events so far has happened."""
        self._await_reaction()
        told = {Path(path).name[:15] for path in self.habit.scripts if not _is_check(path)}
        hosts = [self[name] for name in self.names if self[name].pid]
        wait_until(lambda: all(told.isdisjoint(programs(host)) for host in hosts), LIMIT_S, "scripts end", LOOK_S)

    def holders(self) -> dict[str, tuple[str, ...]]:
        """The hosts that have each address or route, beside their own."""
        found: dict[str, tuple[str, ...]] = {}
        for name in self.names:
            if not self[name].pid:
                continue
            for held in _held(self[name]):
                found[held] = (*found.get(held, ()), name)
        return found

    def take_calls(self, name: str, book: str) -> list[str]:
        """The calls of "checks" or "notifies" on a host since the last look, in the order in which they began."""
        path = self[name].path(f"/srv/{book}")
        with path.open("r+") as file:
            lines = [line.partition(" ") for line in file.read().splitlines()]
            file.truncate(0)
        return [call for _, _, call in sorted(lines, key=lambda line: int(line[0]))]

    @abstractmethod
    def _await_reaction(self) -> None:
        """Wait until the cluster has noticed all events, and has nothing left to do."""

    def _equip(self, host: Host, own: tuple[str, ...]) -> None:
        host.write(CONF, self.habit.file_of(host.name))
        host.write("/srv/condition", f"{Condition.HEALTHY}\n")
        for book in ("checks", "notifies"):
            host.write(f"/srv/{book}", "", 0o666)
        for path in self.habit.scripts:
            text = f'{CHECK}[ "$condition" = healthy ]\n' if _is_check(path) else RECORD.format(book="notifies")
            host.write(path, text, 0o755)
        host.path("/srv/bin").mkdir()
        shutil.copy("/bin/sleep", host.path(f"/srv/bin/{SERVICE}"))
        for path in map(Path, LOOKERS):
            shutil.copy(path, host.path(f"/srv/bin/{path.name}"))
            host.write(str(path), f'{CHECK}exec /srv/bin/{path.name} "$@"\n', 0o755)
        host.own(*own)


def _is_check(path: str) -> bool:
    return Path(path).name.startswith("check")


def _second_address(host: Host) -> str:
    return f"{SECOND_NET}.{host.address.rpartition('.')[2]}"


def _held(host: Host) -> list[str]:
    own = (host.address, _second_address(host))
    addresses = [
        f"{address['local']}/{address['prefixlen']} on {address.get('label', link['ifname'])}"
        for link in json.loads(ip(host.namespace, "-json address show"))
        for address in link["addr_info"]
        if address["scope"] == "global" and address["local"] not in own
    ]
    routes = json.loads(ip(host.namespace, "-json route show"))
    return addresses + [
        f"{one['dst']} via {one['gateway']}" for one in routes if "gateway" in one and one["dst"] != "default"
    ]
