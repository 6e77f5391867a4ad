"""Finds out from systemd's folders which units it starts at boot, and which it runs."""

from __future__ import annotations

import os
from collections.abc import Mapping
from contextlib import suppress
from pathlib import Path
from typing import Final


RUN_FOLDER: Final = "/run/systemd/units"
"""systemd keeps a link `invocation:UNIT` here from a unit's first process until the unit is inactive or has failed."""
_BOOT_TARGETS: Final = (
    "default", "graphical", "multi-user", "basic", "sysinit", "sockets", "timers", "paths", "swap", "local-fs",
    "remote-fs", "network", "network-online",
)  # fmt: skip
_DEPENDENCIES: Final = ("wants", "requires", "upholds")


def started_at_boot(listings: Mapping[str, frozenset[str]]) -> dict[str, str]:
    """The units that links lead to from the targets of a boot, each with its link. `listings`: the folders of units."""
    lasting = [one for one in listings.items() if one[0] != "/run/systemd/system"]
    links: dict[str, str] = {}
    units = [f"{name}.target" for name in _BOOT_TARGETS]
    for unit in units:
        names = [f"{unit}.{kind}" for kind in _DEPENDENCIES]
        for path in (f"{folder}/{name}" for folder, listed in lasting for name in names if name in listed):
            with suppress(OSError):
                new = sorted(set(os.listdir(path)) - links.keys())  # noqa: PTH208 - names, not paths
                links.update((name, f"{path}/{name}") for name in new)
                units += new
    return links


def real_name(unit: str, listings: Mapping[str, frozenset[str]]) -> str:
    """The unit that an alias stands for; otherwise the unit itself."""
    paths = (f"{folder}/{unit}" for folder, listed in listings.items() if unit in listed)
    return unit if "@" in unit else next((Path(os.path.realpath(path)).name for path in paths), unit)
