"""The limits of hashelld.toml."""

from __future__ import annotations

from base64 import b64encode
from pathlib import Path

from hashelld.config.file import load
from hashelld.config.problems import ConfigError
from hashelld.io.peers import keys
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


@trial("hashelld.config.limits.NODE_NAME_LENGTH_MAX", place="hashelld.toml:")
def node_name(amount: int, folder: Path) -> str:
    return checked(CLUSTER + node(1) + node(2) + node(3).replace("n3", "n" * amount), folder)


@trial("hashelld.config.limits.LINKS_MAX", place="hashelld.toml:6")
def links(amount: int, folder: Path) -> str:
    return checked(f'{CLUSTER}[[nodes]]\nname = "n1"\naddresses = {addresses(amount)}\n', folder)


@trial("hashelld.takeover.electorate.VOTES_MAX", place="hashelld.toml:7")
def votes(amount: int, folder: Path) -> str:
    return checked(f"{CLUSTER}{node(1)}votes = {amount}\n", folder)


@trial("hashelld.config.arbiters.TARGETS_MAX", place="hashelld.toml:")
def ping_nodes(amount: int, folder: Path) -> str:
    return checked(f"{CLUSTER}{node(1)}{node(2)}[quorum.ping]\naddresses = {addresses(amount)}\n", folder)


@trial("hashelld.config.limits.SOCKET_PATH_LENGTH_MAX", place="hashelld.toml:2")
def socket_path(amount: int, folder: Path) -> str:
    return checked(f'[node]\nsocket = "{"/".ljust(amount, "s")}"\n{CLUSTER}{node(1)}', folder)


def addresses(count: int) -> list[str]:
    return [f"10.1.{at}.1" for at in range(count)]


def loaded(count: int, length: int, folder: Path) -> str:
    """A key file with so many keys and bytes."""
    path = folder / "cluster.key"
    path.touch(0o600)
    path.write_bytes(b"".join(b64encode(bytes([at + 1] * 32)) + b"\n" for at in range(count)).ljust(length, b"#"))
    try:
        keys.load((str(path),))
    except keys.KeyFileError as refusal:
        return str(refusal)
    return ""


@trial("hashelld.config.limits.KEYS_MAX", place="cluster.key")
def key_count(amount: int, folder: Path) -> str:
    return loaded(amount, 0, folder)


@trial("hashelld.io.peers.keys._FILE_BYTES_MAX", place="cluster.key")
def key_file(amount: int, folder: Path) -> str:
    return loaded(1, amount, folder)
