"""The folder of a demo: how a shell knows that a daemon belongs to one, and what is where in it."""

from __future__ import annotations

import os
from typing import Final


PREFIX: Final = "hashell-demo-"
SOCKET: Final = "hashelld.sock"
"""In the folder of each node, which has the node's name."""
CONTROL: Final = "demo.sock"
"""Where the demo itself listens: it switches its nodes on and off."""
STAND_IN: Final = "stand-in"
"""The script through which all agents are run."""
FENCE_AGENTS: Final = "sbin"
SECRETS: Final = "secrets"
AGENTS_STATE: Final = "state/run"
"""In the folder of each node: where agents note what they run."""
BOOT: Final = "boot"
"""In the folder of a node that has been switched off: when that was last, by the monotonic clock. It names the boot."""
MARK: Final = "HASHELL_DEMO_NODE"
"""Every process of a node has this environment variable, with the node's folder."""


def demo_of(socket: str) -> str:
    """The folder of the demo to which a daemon's socket belongs; empty if it belongs to none.

    This holds also after the demo has ended: a shell that is still open must not turn to the machine then.
    Another user's demo is not trusted, like that user's daemons: the shell would run the scripts in its folder.
    """
    *above, _node, name = os.path.realpath(socket or "/").split("/")
    if name != SOCKET or not above or not above[-1].startswith(PREFIX):
        return ""
    folder = "/".join(above)
    try:
        owner = os.stat(folder).st_uid  # noqa: PTH116 - pathlib would cost every command 4 ms
    except OSError:
        return folder
    return folder if owner in (0, os.getuid()) and os.path.exists(f"{folder}/{STAND_IN}") else ""


def node_of(socket: str) -> str:
    """The name of the demo's node that has this socket."""
    return os.path.realpath(socket).split("/")[-2]


def sockets_of(demo: str) -> dict[str, str]:
    """The sockets of all nodes of a demo, by name; none if it has ended."""
    try:
        names = sorted(os.listdir(demo))  # noqa: PTH208 - pathlib would cost every command 4 ms
    except OSError:
        return {}
    return {name: f"{demo}/{name}/{SOCKET}" for name in names if os.path.exists(f"{demo}/{name}/hashelld.toml")}
