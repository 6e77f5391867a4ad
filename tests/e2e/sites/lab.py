"""Two clusters and an arbitrator in namespaces, with the real boothd. Needs root.

Site A runs boothd as a resource, made by the recipe. Site B starts it at boot, with `crm_ticket` of `tools install`.
Both keep Pacemaker's own `crm_ticket` in /usr/sbin, if this machine has it, and both run boothd as hacluster.
"""

from __future__ import annotations

import json
import os
import shlex
import shutil
import signal
import sys
from pathlib import Path
from typing import Any

from hashelld.cib.view import TicketState
from tests.labs.hosts.netns import FLOATING, Host, command, file_of
from tests.labs.loopback import ROOT, Ran
from tests.labs.stacks.hashelld import FENCING, Hashelld
from tests.labs.stacks.stack import LIMIT_S, LOOK_S, Setup
from tests.labs.waiting import wait_until
from tests.needs import SYSTEM_PATH


NEEDS = (*Hashelld.needs, "boothd", "pacemaker:booth-site", "gcc", "ps", "group:haclient")
A, B, ARBITRATOR, SECOND = "node1", "node2", "node3", "node4"
"""`SECOND` is a second node of site A, if it has one."""
TOOLS = "/srv/tools"
WRAPPER = '#!/bin/bash\nLD_PRELOAD=/srv/booth/end_of_list.so exec -a "${0##*/}" /srv/booth/boothd "$@"\n'
AGENT = """\
#!/bin/sh
# Notes when it begins to take a role, and when it has given one up.
state=/run/$OCF_RESOURCE_INSTANCE
note() { echo "$(hostname) ${OCF_RESOURCE_INSTANCE%:*} $1" >>JOURNAL; }
case $1 in
meta-data)
    echo '<resource-agent name="Noted"><parameters/><actions>'
    for name in start stop monitor promote demote; do echo "<action name='$name' timeout='20s'/>"; done
    echo '</actions></resource-agent>' ;;
start) note start; echo 0 >"$state"; [ -z "$OCF_RESKEY_CRM_meta_clone_max" ] || crm_master -l reboot -v 5 ;;
promote) note promote; echo 8 >"$state" ;;
demote) echo 0 >"$state"; note demote ;;
stop) rm -f "$state"; note stop ;;
monitor) exit "$(cat "$state" 2>/dev/null || echo 7)" ;;
esac
"""


def opened_to_all(*paths: Path) -> str:
    """A script that lets every user of a host reach these folders, which may lie in the home of root.

    In the host's own mounts, an open folder covers the closed one, and has nothing in it but them.
    """
    below: dict[Path, list[Path]] = {}
    for path in sorted({*paths, *(path.resolve() for path in paths)}):
        closed = [folder for folder in path.parents if not folder.stat().st_mode & 0o001]
        if closed:
            below.setdefault(closed[-1], []).append(path)
    lines = []
    for number, (folder, wanted) in enumerate(below.items()):
        real = Path(f"/run/closed/{number}")
        lines += [("mkdir", "-p", real), ("mount", "--rbind", folder, real)]
        lines += [("mount", "-t", "tmpfs", "-o", "mode=755", "open", folder)]
        for path in wanted:
            lines += [("mkdir", "-p", path), ("mount", "--rbind", real / path.relative_to(folder), path)]
    return "".join(f"{shlex.join(map(str, line))}\n" for line in lines)


class Sites(Hashelld):
    """A context manager. `tickets` is the end of booth.conf; `configuration` is loaded at both sites."""

    def __init__(self, folder: Path, tickets: str, configuration: str, *, has_second: bool = False) -> None:
        self._clusters = ((A, SECOND) if has_second else (A,), (B,))
        self._tickets, self._configuration = tickets, configuration
        self._journal = folder / "journal"
        setup = Setup(
            names=(A, B, ARBITRATOR, *self._clusters[0][1:]),
            own=("/etc/booth", "/var/lib/heartbeat/cores/hacluster"),
            prepare=self._prepare,
            at_boot="umask 022\n" + opened_to_all(ROOT, Path(sys.prefix), Path(sys.base_prefix)),
        )
        super().__init__(folder, setup)

    def run(self, node: str, *words: str, text: str = "", limit_s: float = LIMIT_S) -> Ran:
        """Run a program on a host, with the host's own agents."""
        return super().run(node, "env", "-u", "OCF_ROOT", *words, text=text, limit_s=limit_s)

    def address(self, node: str) -> str:
        """The address of a node's site in booth.conf."""
        return FLOATING if node in (A, SECOND) else self[node].address

    def booth(self, node: str, action: str, *words: str) -> Ran:
        """Run booth's client on a node, for that node's site."""
        return self.run(node, "booth", action, "-s", self.address(node), *words)

    def json(self, site: str, *words: str) -> Any:
        """The answer of `hashell --json WORDS…`."""
        return json.loads(self.shell(site, "--json", *words).ok().out)

    def ticket(self, site: str, name: str) -> TicketState:
        """A ticket according to a site's daemon."""
        status = wait_until(lambda: self.status(site), LIMIT_S, f"hashelld answers on {site}", LOOK_S)
        return (status.view.tickets if status.view else {}).get(name, TicketState())

    def signal_booth(self, site: str, number: signal.Signals) -> None:
        """Send a signal to the boothd of a host."""
        pids = self[site].pids_of("boothd")
        assert pids
        for pid in pids:
            os.kill(pid, number)

    def switch_off(self, name: str) -> None:
        """Cut the power of a host, which ends its resources."""
        self.cut_power(name)
        with self._journal.open("a") as journal:
            journal.write(f"{name} - off\n")

    def history(self, resource: str) -> list[dict[str, str]]:
        """Where a resource was active, and with which last operation, after each change since the beginning."""
        places: list[dict[str, str]] = [{}]
        for node, name, what in map(str.split, self._journal.read_text().splitlines()):
            if name in (resource, "-"):
                now = {one: last for one, last in (places[-1] | {node: what}).items() if last not in ("stop", "off")}
                places += [now] if now != places[-1] else []
        return places

    def await_places(self, resource: str, *nodes: str) -> None:
        """Wait until a resource is active on these nodes and no others."""
        wait_until(lambda: set(self.history(resource)[-1]) == set(nodes), 120, f"{resource} runs on {nodes}", LOOK_S)

    def await_idle(self, *names: str, limit_s: float = LIMIT_S) -> None:
        """Wait until the clusters of these nodes are idle."""
        for cluster in self._clusters:
            if nodes := [name for name in cluster if name in names]:
                super().await_idle(*nodes, limit_s=limit_s)

    def _install(self) -> None:
        library = self.folder / "end_of_list.so"
        command("gcc", "-shared", "-fPIC", "-Wall", "-o", str(library), str(Path(__file__).with_name("end_of_list.c")))
        self._journal.touch()
        for cluster in self._clusters:
            hosts = {name: self[name] for name in cluster}
            self.network.share_key(*cluster)
            for host in hosts.values():
                quorum = "two_node = true" if len(hosts) == 2 else ""
                host.write("/etc/hashell/hashelld.toml", file_of(host, hosts, quorum, self._timers()))

    def _prepare(self, host: Host) -> None:
        members = f"site = {self.address(A)}\nsite = {self.address(B)}\narbitrator = {self.address(ARBITRATOR)}\n"
        host.write("/etc/booth/booth.conf", f"{members}{self._tickets}")
        host.write("/usr/lib/ocf/resource.d/test/Noted", AGENT.replace("JOURNAL", str(self._journal)), 0o755)
        host.path("/srv/booth").mkdir()
        shutil.copy(self.folder / "end_of_list.so", host.path("/srv/booth"))
        shutil.copy(shutil.which("boothd", path=SYSTEM_PATH) or "boothd", host.path("/srv/booth"))
        for name in ("boothd", "booth", "geostore"):
            host.write(f"/usr/sbin/{name}", WRAPPER, 0o755)
        shutil.chown(host.path("/var/lib/heartbeat/cores/hacluster"), "hacluster")  # boothd works in this folder.

    def _start(self, host: Host) -> None:
        if host.name != ARBITRATOR:
            super()._start(host)
        if host.name == B:
            self.await_idle(B)
            self.shell(B, "tools", "install", TOOLS, "crm_ticket").ok()
        if host.name in (B, ARBITRATOR):
            self.run(host.name, "sh", "-c", f"PATH={TOOLS}:$PATH boothd daemon </dev/null >/dev/null 2>&1").ok()

    def _found(self) -> None:
        self.await_idle(*self.names)
        for cluster in self._clusters:
            fencing = FENCING if len(cluster) > 1 else "property stonith-enabled=false\n"
            self.configure(fencing + self._configuration, cluster[0])
        self.shell(A, "--wait", "script", "run", "booth-site", f"ip={FLOATING}").ok()
