"""Which scripts exist. That decides whether `service:NAME` means an init script or a systemd unit."""

from __future__ import annotations

from hashelld.agents.kinds import Read
from hashelld.core.lrm.started import Started


class Scripts:
    """A script that vanishes still counts while its resource is active: systemd would call that service stopped."""

    def __init__(self, read: Read, started: Started) -> None:
        self._read, self._started = read, started
        self._seen: set[str] = set()

    def exists(self, path: str) -> bool:
        """Is this the script to call?"""
        agents = (action.agent for action in self._started.active.values())
        if self._read(path) is not None:
            self._seen.add(path)
        elif path in self._seen and not any(agent and path.endswith(f"/{agent.type}") for agent in agents):
            self._seen.remove(path)
        return path in self._seen
