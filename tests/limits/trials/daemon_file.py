"""The limits of hashelld.toml."""

from __future__ import annotations

from pathlib import Path

from hashelld.config.file import load
from hashelld.config.problems import ConfigError
from tests.limits.trial import trial


CLUSTER = '[cluster]\nname = "web"\nkey = "cluster.key"\n'


def node(number: int) -> str:
    return f'[[nodes]]\nname = "n{number}"\naddresses = ["10.0.0.{number}"]\n'


def checked(text: str, folder: Path) -> str:
    path = folder / "hashelld.toml"
    path.write_text(text)
    try:
        load(str(path), "n1")
    except ConfigError as refusal:
        return str(refusal)
    return ""


@trial("hashelld.config.limits.NODES_MAX", place="hashelld.toml:")
def nodes(amount: int, folder: Path) -> str:
    return checked(CLUSTER + "".join(map(node, range(1, amount + 1))), folder)


@trial("hashelld.config.limits.CONFIG_BYTES_MAX", place="hashelld.toml")
def length(amount: int, folder: Path) -> str:
    return checked((CLUSTER + node(1)).ljust(amount, "#"), folder)
