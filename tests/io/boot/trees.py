"""The files of a machine, in a folder."""

from __future__ import annotations

import shlex
from pathlib import Path

from hashelld.agents.needs import Guarding, Service, Starter, guard_key
from hashelld.io.boot.guarded import Guard
from hashelld.io.boot.starters import BootWatch
from hashelld.model.resource import Agent


OWN, PACKAGED = "/etc/systemd/system", "/usr/lib/systemd/system"


class Tree:
    """A machine on which systemd runs. One watch sees all its changes, as in a daemon."""

    def __init__(self, root: Path) -> None:
        self.root, self.watch = root, BootWatch(str(root))
        self.path("/run/systemd/system").mkdir()
        self.link("/lib", "usr/lib")

    def path(self, path: str) -> Path:
        found = self.root / path.lstrip("/")
        found.parent.mkdir(parents=True, exist_ok=True)
        return found

    def write(self, path: str, text: str | bytes = "") -> None:
        self.path(path).write_bytes(text.encode() if isinstance(text, str) else text)
        self.path(path).chmod(0o755)

    def link(self, path: str, target: str) -> None:
        self.path(path).symlink_to(target)

    def enable(self, unit: str, text: str | None = None, by: str = "multi-user.target") -> None:
        """With `text`, this also writes the unit, or its template."""
        prefix, at, rest = unit.partition("@")
        file = f"{PACKAGED}/{prefix}@.{rest.rpartition('.')[2]}" if at else f"{PACKAGED}/{unit}"
        if text is not None:
            self.write(file, text)
        self.link(f"{OWN}/{by}.wants/{unit}", file)

    def starters(self, resource: str) -> tuple[Starter, ...]:
        one = service(resource)
        return self.watch.starters((one,)).get(one, ())

    def guards(self, *resources: str, are_clones: bool = False, are_together: bool = False) -> dict[str, Guard]:
        keys = {one: (guard_key("resource", one.agent),) for one in map(service, resources)}
        together = {key: "group" for (key,) in keys.values() if are_together}
        return self.watch.guards(tuple(keys), Guarding(keys, frozenset(keys if are_clones else ()), together=together))

    def unguarded(self, resource: str) -> list[str]:
        """What a boot starts in spite of the guard."""
        one, guarded = service(resource), frozenset(unit for unit, guard in self.guards(resource).items() if guard.keys)
        return [starter.name for starter in self.watch.starters((one,), guarded).get(one, ())]

    def mends(self, resource: str) -> list[str]:
        return [one.mend for one in self.starters(resource)]


def service(resource: str) -> Service:
    """`pgsql pgdata=/data` or `systemd:app`."""
    name, *pairs = shlex.split(resource)
    standard, *provider, type_ = name.split(":") if ":" in name else ("ocf", "heartbeat", name)
    agent = Agent(standard, "".join(provider), type_)
    return Service(agent, tuple((key, value) for key, _, value in (pair.partition("=") for pair in pairs)))
