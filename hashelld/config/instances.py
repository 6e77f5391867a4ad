"""Several arbiters on one host: the files of hashelld@NAME, and what its configuration must not share with others."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import Final

from hashelld.config.tables import SYSTEM_STATE, NodeTable
from hashelld.config.values import DaemonConfig
from hashelld.core.settings import SUPERVISOR


NAME_RULE: Final = "use up to 48 letters, digits, '_' and '-', begin with a letter or digit, and do not use 'hashelld'"
STATES: Final = f"{SYSTEM_STATE}/instances"
_NAME: Final = re.compile(r"[A-Za-z0-9][A-Za-z0-9_-]{0,47}")


def is_instance(name: str) -> bool:
    """Can an instance have this name? It is part of the names of a unit, of files and of a socket."""
    return _NAME.fullmatch(name) is not None and name != "hashelld"


def config_path(instance: str) -> str:
    """The configuration file."""
    return f"/etc/hashell/{instance}.toml"


def state_path(instance: str) -> str:
    """The usual state directory."""
    return f"{STATES}/{instance}"


def socket_path(instance: str) -> str:
    """The usual socket."""
    return f"/run/hashell/hashelld@{instance}.sock"


def collisions(config: DaemonConfig, instance: str) -> Iterator[str]:
    """What the daemon of this file would take from hashelld.service, or from the other instances."""
    usual = NodeTable()
    if config.state == usual.state:
        yield f'an instance needs a state directory of its own: set state = "{state_path(instance)}" in [node]'
    if config.socket == usual.socket:
        yield f'an instance needs a socket of its own: set socket = "{socket_path(instance)}" in [node]'
    if config.watchdog is not None and config.watchdog.mode != SUPERVISOR:
        yield f'an instance must not reset a host that other clusters use: set mode = "{SUPERVISOR}" in [watchdog]'
