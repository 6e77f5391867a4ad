"""The service of a node, hashelld or hashelld@NAME: the script that creates, starts and enables it."""

from __future__ import annotations

from typing import Final

import msgspec

from hashell.cluster.ssh.script import Script
from hashelld.config.instances import state_path
from hashelld.config.tables import SYSTEM_STATE


UNIT: Final = "hashelld.service"
TEMPLATE: Final = "hashelld@.service"
_UNITS: Final = "/etc/systemd/system"
_SERVICE: Final = Script.beside(__file__, "service.sh")


class Service(msgspec.Struct, frozen=True):
    """Which daemon of a machine is meant. Only an arbiter can be an instance."""

    instance: str = ""
    """Empty for hashelld.service."""

    @property
    def name(self) -> str:
        """As people give it to systemctl and journalctl."""
        return f"hashelld@{self.instance}" if self.instance else "hashelld"

    @property
    def unit(self) -> str:
        """The same with its suffix."""
        return f"{self.name}.service"

    @property
    def config(self) -> str:
        """The file that the daemon reads."""
        return f"/etc/hashell/{self.instance or 'hashelld'}.toml"

    @property
    def state(self) -> str:
        """The usual directory of its store."""
        return state_path(self.instance) if self.instance else SYSTEM_STATE

    def own_file(self, name: str) -> str:
        """The path of a file or folder that each daemon has for itself in /etc/hashell, such as cluster.key."""
        return f"/etc/hashell/{self.instance}.{name}" if self.instance else f"/etc/hashell/{name}"


PLAIN: Final = Service()


def service_script(verb: str, service: Service = PLAIN) -> Script:
    """Runs `systemctl VERB`; to start or enable the service, it is created first if it is missing."""
    is_made = verb in ("start", "--no-block start", "enable", "enable --now")
    file = f"{_UNITS}/{TEMPLATE if service.instance else UNIT}" if is_made else ""
    return _SERVICE.given(verbs=verb.split(), unit=service.unit, unit_file=file, is_template=bool(service.instance))
