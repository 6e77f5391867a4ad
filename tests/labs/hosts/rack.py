"""A power switch for hosts in namespaces, and the fencing agent that uses it. A fenced host stays off."""

from __future__ import annotations

import threading
from pathlib import Path

from tests.labs.hosts.netns import Host, Network


DEVICE = "/usr/sbin/fence_dummy"
"""An installed agent, which the hosts replace by one that cuts the power of the tests' hosts."""
AGENT = """\
#!/bin/sh
# Asks the test to cut a host's power, and waits until that is done.
[ "$*" = "-o metadata" ] && action=metadata
while [ "$action" != metadata ] && IFS='=' read -r name value; do
    case $name in action) action=$value ;; plug | port | nodename) node=$value ;; esac
done
case $action in
metadata)
    echo '<resource-agent name="fence_dummy" shortdesc="Cuts power"><parameters>'
    echo '<parameter name="action" required="1"><content type="string" default="reboot"/></parameter>'
    echo '<parameter name="plug" required="0"><content type="string"/></parameter></parameters>'
    echo '<actions><action name="off"/><action name="reboot"/><action name="monitor"/><action name="list"/>'
    echo '<action name="metadata"/></actions></resource-agent>' ;;
list) cat "{folder}/nodes" ;;
off | reboot)
    : >"{folder}/ask/$node"
    while [ -e "{folder}/ask/$node" ]; do sleep 0.05; done ;;
esac
"""


class Rack:
    """Cuts the power of the hosts that the fencing agent names; a context manager."""

    def __init__(self, folder: Path, network: Network) -> None:
        self.fenced: list[str] = []
        """The hosts that the agent has switched off, the latest last."""
        self._folder = folder
        self._network = network
        self._has_ended = threading.Event()
        self._switching = threading.Lock()
        self._server = threading.Thread(target=self._serve, daemon=True)

    def __enter__(self) -> Rack:
        (self._folder / "ask").mkdir(parents=True)
        (self._folder / "nodes").write_text("".join(f"{name}\n" for name in self._network.hosts))
        for host in self._network.hosts.values():
            self._install(host)
        self._server.start()
        return self

    def __exit__(self, *_: object) -> None:
        self._has_ended.set()
        if self._server.is_alive():
            self._server.join()

    def cut_power(self, name: str) -> None:
        """Switch a host off. A test and the fencing agent may ask for that at the same time."""
        with self._switching:
            self._network[name].cut_power()

    def _install(self, host: Host) -> None:
        host.write(DEVICE, AGENT.replace("{folder}", str(self._folder)), 0o755)
        host.own(DEVICE)

    def _serve(self) -> None:
        while not self._has_ended.wait(0.05):
            for wish in (self._folder / "ask").iterdir():
                if wish.name in self._network.hosts:
                    self.cut_power(wish.name)
                    self.fenced.append(wish.name)
                wish.unlink()
