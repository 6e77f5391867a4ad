"""Work on several nodes at the same time."""

from hashell.cluster.ssh.at_once import on_each


__all__ = ["on_each"]
