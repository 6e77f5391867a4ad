"""The defaults that all recipes share."""

from __future__ import annotations

import glob
from typing import Final


META: Final = {
    "resource-stickiness": "100",
    "migration-threshold": "3",
    "failure-timeout": "10min",
    "keep-trying": "true",
}
"""`keep-trying` is safe for databases, too: it sets aside only fail counts, never a promotion score or a ban."""
NOT_FOR_PACEMAKER: Final = ("keep-trying=true", "fence-hung-primary=true")
"""It would ignore these. Settings that protect data are not left out, so that the user is warned."""


def has_path(pattern: str, root: str = "") -> bool:
    """Does this machine have such a path?"""
    return bool(_paths(pattern, root))


def postgresql_versions(root: str = "") -> list[str]:
    """The installed major versions. If some have a configured server, as after an upgrade, only those."""

    def having(pattern: str) -> set[str]:
        return {path.split("/")[-3].removeprefix("pgsql-") for path in _paths(pattern, root)}

    installed = having("/usr/lib/postgresql/*/bin/pg_ctl") or having("/usr/pgsql-*/bin/pg_ctl")
    configured = having("/etc/postgresql/*/*/postgresql.conf") | having("/var/lib/pgsql/*/data/postgresql.conf")
    return sorted(installed & configured or installed)


def _paths(pattern: str, root: str) -> list[str]:
    return glob.glob(root + pattern)  # noqa: PTH207 - pathlib is slow to load
