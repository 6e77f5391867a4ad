"""The files that every node needs, hashelld.toml and the cluster key, and the join token that contains them."""

from __future__ import annotations

import os
import tomllib
from base64 import b64decode, b64encode, urlsafe_b64decode, urlsafe_b64encode
from binascii import Error as NotBase64
from collections.abc import Mapping
from pathlib import Path

import msgspec

from hashell.errors import Refused
from hashell.settings import SOCKET_DEFAULT


CONFIG_NAME = "hashelld.toml"
KEY_NAME = "cluster.key"
SOCKET_NAME = "hashelld.sock"
SOCKET_PATH_LENGTH_MAX = 100
"""The longest path that hashelld accepts."""
STATE_NAME = "state"
KEY_BYTES = 32
DEFAULT_DIR = "/etc/hashell"
DEFAULT_PORT = 5409
TOKEN_PREFIX = "hashell1-"  # noqa: S105 - it says what the token is, and of which form
TOKEN_LENGTH_MAX = 200_000


class Member(msgspec.Struct, frozen=True):
    """A node and its addresses, one for each network."""

    name: str
    addresses: tuple[str, ...]
    is_arbiter: bool = False
    """An arbiter votes, but runs no resources."""


class Token(msgspec.Struct, frozen=True, kw_only=True):
    """What a new node needs: hashelld.toml without its table [node], and the cluster key. Keep it secret."""

    toml: str
    key: str


def config_text(*, cluster: str, members: tuple[Member, ...], port: int, folder: Path, own: str) -> str:
    """The text of hashelld.toml for one node; a cluster of two nodes without an arbiter gets `two_node`."""
    nodes = "\n".join(
        f"[[nodes]]\nname = {_quoted(m.name)}\naddresses = [{', '.join(map(_quoted, m.addresses))}]\n"
        + "arbiter = true\n" * m.is_arbiter
        for m in members
    )
    quorum = "\n[quorum]\ntwo_node = true\n" if len(members) == 2 and not any(m.is_arbiter for m in members) else ""
    return (
        f"{node_part(own, folder)}\n"
        f"[cluster]\nname = {_quoted(cluster)}\nkey = {_quoted(str(folder / KEY_NAME))}\nport = {port}\n\n"
        f"{nodes}{quorum}"
    )


def with_member(toml: str, member: Member) -> str:
    """Add a node to the text of hashelld.toml; `two_node` is removed, as it is only for two. `Refused` if it exists."""
    known = names_in(toml)
    if member.name.casefold() in (name.casefold() for name in known):
        raise Refused(f"{CONFIG_NAME} already names {member.name}.")
    if "[[nodes]]" not in toml:
        raise Refused(f"{CONFIG_NAME} does not use [[nodes]] tables: add the node by hand.")
    kept = [line for line in toml.splitlines() if len(known) < 2 or line.partition("=")[0].strip() != "two_node"]
    addresses = ", ".join(map(_quoted, member.addresses))
    entry = f"\n[[nodes]]\nname = {_quoted(member.name)}\naddresses = [{addresses}]\n"
    after = "\n".join(kept).rstrip("\n") + "\n" + entry
    assert names_in(after) == (*known, member.name)
    return after


def replace_config(path: Path, toml: str) -> None:
    """Replace hashelld.toml, and keep its file mode."""
    try:
        _write(path, toml.encode(), path.stat().st_mode & 0o777)
    except OSError as error:
        raise Refused(f"{error.filename or path}: {error.strerror}") from None


def node_part(own: str, folder: Path) -> str:
    """The table [node], which differs between nodes. In a folder of its own, a daemon also has its state and socket."""
    lines = ["[node]", f"name = {_quoted(own)}"]
    if folder != Path(DEFAULT_DIR):
        lines.append(f"state = {_quoted(str(folder / STATE_NAME))}")
    if socket_of(folder) != SOCKET_DEFAULT:
        lines.append(f"socket = {_quoted(socket_of(folder))}")
    return "\n".join([*lines, ""])


def socket_of(folder: Path) -> str:
    """The socket of a daemon with its files in this folder: there, unless the path would be too long for a socket."""
    socket = str(folder / SOCKET_NAME)
    is_usual = folder == Path(DEFAULT_DIR) or len(os.fsencode(socket)) > SOCKET_PATH_LENGTH_MAX
    return SOCKET_DEFAULT if is_usual else socket


def without_node_part(toml: str) -> str:
    """The text of hashelld.toml without the table [node]."""
    kept: list[str] = []
    is_inside = False
    for line in toml.splitlines(keepends=True):
        if line.lstrip().startswith("["):
            is_inside = line.strip().partition("#")[0].replace(" ", "").startswith("[node]")
        if not is_inside:
            kept.append(line)
    return "".join(kept).lstrip("\n")


def new_key() -> str:
    """The text of a new key file: 32 random bytes in base64."""
    return b64encode(os.urandom(KEY_BYTES)).decode() + "\n"


def make_token(toml: str, key: str) -> str:
    """The join token of a cluster, as one word."""
    body = msgspec.json.encode(Token(toml=without_node_part(toml), key=key))
    return TOKEN_PREFIX + urlsafe_b64encode(body).decode().rstrip("=")


def read_token(text: str) -> Token:
    """Decode a join token; `Refused` if it is not valid."""
    word = "".join(text.split())
    if not word.startswith(TOKEN_PREFIX) or len(word) > TOKEN_LENGTH_MAX:
        raise Refused(f"This is not a join token. A token starts with {TOKEN_PREFIX} and is printed by cluster init.")
    body = word.removeprefix(TOKEN_PREFIX)
    try:
        token = msgspec.json.decode(urlsafe_b64decode(body + "=" * (-len(body) % 4)), type=Token)
    except (NotBase64, msgspec.MsgspecError, UnicodeDecodeError):
        raise Refused("The join token is damaged. Copy all of it.") from None
    check_key(token.key)
    return token


def check_key(text: str) -> None:
    """Raise `Refused` unless every line is a valid key."""
    lines = [line for line in text.split() if not line.startswith("#")]
    for line in lines:
        try:
            secret = b64decode(line, validate=True)
        except NotBase64:
            secret = b""
        if len(secret) != KEY_BYTES:
            raise Refused("The token's cluster key is damaged.")
    if not lines:
        raise Refused("The token has no cluster key.")


def names_in(toml: str) -> tuple[str, ...]:
    """The names of the nodes in hashelld.toml; `Refused` if it is not TOML."""
    try:
        nodes = tomllib.loads(toml).get("nodes", [])
    except tomllib.TOMLDecodeError as error:
        raise Refused(f"{CONFIG_NAME} is not TOML: {error}") from None
    return tuple(str(node["name"]) for node in nodes if isinstance(node, dict) and "name" in node)


def addresses_in(toml: str) -> dict[str, tuple[str, ...]]:
    """The addresses of the nodes in hashelld.toml, by name; `Refused` if it is not TOML."""
    names_in(toml)
    nodes = tomllib.loads(toml).get("nodes", [])
    named = [one for one in nodes if isinstance(one, dict) and "name" in one]
    return {str(one["name"]): tuple(map(str, one.get("addresses", ()))) for one in named}


def command_of(toml: str, own: str) -> str:
    """The hashelld command for this node: `run`, or `arbiter`."""
    nodes = tomllib.loads(toml).get("nodes", [])
    return "arbiter" if any(node.get("name") == own and node.get("arbiter") is True for node in nodes) else "run"


def own_name_in(toml: str) -> str:
    """The name of this node from hashelld.toml; empty if it is not set."""
    try:
        node = tomllib.loads(toml).get("node", {})
    except tomllib.TOMLDecodeError:
        return ""
    return str(node.get("name", "")) if isinstance(node, dict) else ""


def moved_key(toml: str, folder: Path) -> str:
    """The text of hashelld.toml with the key file in another folder."""
    lines = [
        f"key = {_quoted(str(folder / KEY_NAME))}\n" if line.replace(" ", "").startswith("key=") else line
        for line in toml.splitlines(keepends=True)
    ]
    return "".join(lines)


def write_files(folder: Path, toml: str, key: str, *, replaces: bool) -> None:
    """Write both files, the key readable only by its owner. With `replaces`, existing files are replaced."""
    write_all(
        {folder / KEY_NAME: (key.encode(), 0o600), folder / CONFIG_NAME: (toml.encode(), 0o644)}, replaces=replaces
    )


def write_all(files: Mapping[Path, tuple[bytes, int]], *, replaces: bool) -> list[str]:
    """Write files with their contents and modes, or none if one of them exists and is not to be replaced.

    Returns those that were there before.
    """
    there = [str(path) for path in files if path.exists()]
    if there and not replaces:
        raise Refused(f"{' and '.join(there)} already exists. Nothing was written; --force replaces it.")
    try:
        for path, (content, mode) in files.items():
            path.parent.mkdir(parents=True, exist_ok=True)
            _write(path, content, mode)
    except OSError as error:
        raise Refused(f"{error.filename or next(iter(files))}: {error.strerror}") from None
    return there


def _write(path: Path, content: bytes, mode: int) -> None:
    part = path.with_name(f".{path.name}.{os.getpid()}")
    handle = os.open(part, os.O_WRONLY | os.O_CREAT | os.O_EXCL | os.O_CLOEXEC, mode)
    with os.fdopen(handle, "wb") as file:
        file.write(content)
        file.flush()
        os.fsync(file.fileno())
    part.replace(path)


def _quoted(text: str) -> str:
    """A quoted TOML string. JSON has the same escapes."""
    return msgspec.json.encode(text).decode()
