"""The limits of single values in hashelld.toml."""

from __future__ import annotations

from pathlib import Path

from tests.limits.trial import trial
from tests.limits.trials.daemon_file import checked, node


@trial("hashelld.config.limits.PATH_BYTES_MAX", place="hashelld.toml:2")
def path(amount: int, folder: Path) -> str:
    return checked(f'[node]\nstate = "{("/abcdef" * amount)[:amount]}"\n{node(1)}', folder)


@trial("hashelld.config.limits.DURATION_MS_MAX", place="hashelld.toml:2")
def duration(amount: int, folder: Path) -> str:
    return checked(f'[cluster]\ninitdead = "{amount}ms"\n{node(1)}', folder)


@trial("hashelld.config.limits.CLUSTER_NAME_BYTES_MAX", place="hashelld.toml:2")
def name(amount: int, folder: Path) -> str:
    return checked(f'[cluster]\nname = "{"c" * amount}"\n{node(1)}', folder)


@trial("hashelld.config.limits.ENVIRONMENT_BYTES_MAX", place="hashelld.toml:2")
def environment(amount: int, folder: Path) -> str:
    """Each variable also takes an equals sign and a NUL."""
    return checked(f'[agents]\nenvironment = {{ A = "{"a" * (amount - 3)}" }}\n{node(1)}', folder)
