"""The files that every node needs, hashelld.toml and the cluster key, and the join token that contains them.

All text of hashelld.toml is made here. tomlkit writes and edits it, and keeps the user's comments. It is slow to load,
so commands that only read the file use tomllib.
"""

from __future__ import annotations

import os
from base64 import b64decode, b64encode, urlsafe_b64decode, urlsafe_b64encode
from collections.abc import Collection, Iterable, Mapping
from pathlib import Path
from typing import TYPE_CHECKING, Any

import msgspec

from hashell.errors import Refused
from hashell.files import Writing, make_folder, write_file
from hashell.settings import SOCKET_DEFAULT
from hashell.views.layout import one_line
from hashelld.config.limits import SOCKET_PATH_LENGTH_MAX
from hashelld.config.timers import DEFAULT_TIMERS, TIMER_KEYS, TIMER_SETS, TimerSet
from hashelld.config.toml import read_toml
from hashelld.model.duration import format_duration
from hashelld.model.number import is_number
from hashelld.model.text import TextRefused
from hashelld.model.wording import by_count, listed
from hashelld.wire.log import Electorate
from hashelld.wire.undecodable import UNDECODABLE


if TYPE_CHECKING:
    from tomlkit import TOMLDocument
    from tomlkit.items import AoT, Comment, Table, Whitespace


CONFIG_NAME = "hashelld.toml"
KEY_NAME = "cluster.key"
RECORD_NAME = "reconfigure.json"
"""It is there while a change of hashelld.toml on all nodes is unfinished."""
SOCKET_NAME = "hashelld.sock"
STATE_NAME = "state"
KEY_BYTES = 32
DEFAULT_DIR = "/etc/hashell"
DEFAULT_PORT = 5409
TOKEN_PREFIX = "hashell1-"  # noqa: S105 - it says what the token is, and of which form
LONGEST_TOKEN = 200_000

Tables = Mapping[str, Mapping[str, object]]
"""Tables of hashelld.toml by name. A key whose value is None is left out, and so is a table without keys."""
Key = tuple[str, ...]
"""A key of hashelld.toml, after the names of its tables."""


class Member(msgspec.Struct, frozen=True):
    """A node and its addresses, one for each network."""

    name: str
    addresses: tuple[str, ...]
    is_arbiter: bool = False
    """An arbiter votes, but runs no resources."""
    votes: int = 1
    port: int | None = None
    """The port of its daemon, if that is not the port of the cluster."""
    is_remote: bool = False
    """A remote node runs resources, but has no vote and is never DC."""


class SharedDisks(msgspec.Struct, frozen=True, kw_only=True):
    """What a new node needs to know of SBD."""

    uuids: dict[str, str]
    """The path of each disk, and the UUID in its header; empty if that could not be read."""
    watchdog: str


class Token(msgspec.Struct, frozen=True, kw_only=True, omit_defaults=True):
    """What a new node needs: hashelld.toml without its table [node], and the cluster key. Keep it secret."""

    toml: str
    key: str
    sbd: SharedDisks | None = None
    secrets: tuple[str, ...] = ()
    """The names of the secrets that the node which made it has. Never their values."""


def config_text(
    *,
    cluster: str,
    members: tuple[Member, ...],
    port: int,
    folder: Path,
    own: str,
    settings: Tables | None = None,
    imported_from: str = "",
) -> str:
    """The text of hashelld.toml for one node; a cluster of two voters without an arbiter gets `two_node`.

    `settings` adds tables and keys, and replaces those that follow from the other arguments.
    """
    from tomlkit.items import Table

    is_pair = sum(not member.is_remote for member in members) == 2 and not any(member.is_arbiter for member in members)
    more = dict(settings or {})
    document = _new_document(
        {
            "node": {**_node_table(own, folder), **more.pop("node", {})},
            "cluster": {
                "name": cluster,
                "key": str(folder / KEY_NAME),
                "port": port,
                **more.pop("cluster", {}),
            },
            "nodes": [_member_table(member) for member in members],
            "quorum": {"two_node": is_pair or None, **more.pop("quorum", {})},
            **more,
        }
    )
    if not imported_from:
        return _text(document)
    node = document["node"]
    assert isinstance(node, Table)
    name = node["name"].comment("on the other nodes: their own name")
    name.trivia.comment_ws = "  "
    return f"# Imported from {one_line(imported_from)}.\n{_text(document)}"


def tables_text(tables: Tables) -> str:
    """Some tables of hashelld.toml, for the user to add."""
    return _text(_new_document(tables))


def with_member(toml: str, member: Member) -> str:
    """Add a node to the text of hashelld.toml; with a third voter, `two_node` is removed. `Refused` if it exists."""
    from tomlkit.items import AoT

    known = names_in(toml)
    if member.name.casefold() in (name.casefold() for name in known):
        raise Refused(f"{CONFIG_NAME} already names {member.name}.")
    document = _parsed(toml if toml.endswith("\n") else f"{toml}\n")
    nodes = document.get("nodes")
    if not isinstance(nodes, AoT):
        raise Refused(f"{CONFIG_NAME} does not use [[nodes]] tables: add the node by hand.")
    quorum = document.get("quorum")
    is_third = not member.is_remote and len(known) - len(remotes_in(toml)) >= 2
    if is_third and isinstance(quorum, dict) and "two_node" in quorum:
        del quorum["two_node"]
    _append_node(nodes, member)
    after = _text(document)
    assert names_in(after) == (*known, member.name)
    return after


def with_third_vote(toml: str, arbiter: Member | None = None, disk: Mapping[str, object] | None = None) -> str:
    """The text of hashelld.toml with this arbiter, or this table [quorum.disk], or neither, in place of what it has.

    The modes that exclude them are removed. A text that says all this already is not changed.
    """
    present = arbiter_in(toml)
    if present is not None and present != arbiter:
        document = _parsed(toml)
        _delete_node(document["nodes"], names_in(toml).index(present.name))
        toml = _text(document)
    if arbiter is not None and present != arbiter:
        toml = with_member(toml, arbiter)
    values: dict[Key, object] = {("quorum", "disk", key): value for key, value in (disk or {}).items()}
    if disk is None:
        values["quorum", "disk"] = None
    if arbiter is not None or disk is not None:
        values |= {("quorum", "two_node"): None, ("quorum", "auto_tie_breaker"): None}
    return with_values(toml, values)


def with_node(toml: str, member: Member) -> str:
    """The text of hashelld.toml with this node. If the file names it already as that kind, it gets these addresses."""
    alike = (one.name for one in members_in(toml) if one.is_remote == member.is_remote and not one.is_arbiter)
    if member.name not in alike:
        return with_member(toml, member)
    return with_addresses(toml, {member.name: member.addresses})


def with_addresses(toml: str, addresses: Mapping[str, Iterable[str]]) -> str:
    """The text of hashelld.toml with other addresses for those of these nodes that it names."""
    document = _parsed(toml)
    for entry in (one for one in document.get("nodes", []) if one.get("name") in addresses):
        _set(entry, {"addresses": list(addresses[entry["name"]])})
    return _text(document)


def with_values(toml: str, values: Mapping[Key, object]) -> str:
    """The text of hashelld.toml with these values, and with its comments. None removes a key."""
    import tomlkit

    document = _parsed(toml if toml.endswith("\n") else f"{toml}\n")
    for (*names, key), value in values.items():
        table: Any = document
        for name in names:
            if name not in table and value is not None:
                table[name] = tomlkit.table()
            table = table.get(name, {})
        _set(table, {key: value})
    return _text(document)


def with_electorate(toml: str, electorate: Electorate, remotes: Collection[str] = ()) -> str:
    """The text of hashelld.toml with these votes and quorum modes, and with no nodes but the voters and `remotes`."""
    document = _parsed(toml)
    nodes, votes = document.get("nodes", []), {str(name): count for name, count in electorate.votes.items()}
    for at in reversed(range(len(nodes))):
        name = str(nodes[at]["name"])
        if name in remotes:
            continue
        if name not in votes:
            del nodes[at]
            continue
        is_arbiter = name == electorate.network_arbiter
        _set(
            nodes[at], {"votes": None if is_arbiter or votes[name] == 1 else votes[name], "arbiter": is_arbiter or None}
        )
    order, window_ms = electorate.tie_order, electorate.last_man_standing_ms
    modes = {
        "two_node": electorate.two_node or None,
        "wait_for_all": electorate.wait_for_all or None,
        "auto_tie_breaker": order[0] if len(order) == 1 else list(order) or None,
        "last_man_standing": window_ms is not None or None,
        "last_man_standing_window": None if window_ms is None else format_duration(window_ms),
        **({"disk": None} if electorate.arbiter is None else {}),
    }
    if "quorum" in document:
        _set(document["quorum"], modes)
    else:
        document.update(_pruned({"quorum": modes}))
    return _text(document)


def with_node_part(toml: str, other: str, own: str) -> str:
    """The text of hashelld.toml for the node `own`, with the table [node] of another text."""
    document, table = _parsed(toml), {**tables_in(other).get("node", {}), "name": own}
    if "node" in document:
        _set(document["node"], dict.fromkeys(tables_in(toml)["node"]) | table)
    else:
        document["node"] = table
    return _text(document)


def _set(table: object, values: Mapping[str, object]) -> None:
    """Change keys of a table; None removes one."""
    assert isinstance(table, dict)
    for key, value in values.items():
        if value is None:
            table.pop(key, None)
        elif table.get(key) != value:
            table[key] = value


def node_part(own: str, folder: Path) -> str:
    """The text of the table [node], which differs between nodes."""
    return tables_text({"node": _node_table(own, folder)})


def joined_config(token: Token, own: str, folder: Path) -> str:
    """The text of hashelld.toml for a node that joins with a token, and has its files in this folder."""
    return f"{node_part(own, folder)}\n{moved_key(token.toml, folder)}"


def socket_of(folder: Path) -> str:
    """The socket of a daemon with its files in this folder: there, unless the path would be too long for a socket."""
    socket = str(folder / SOCKET_NAME)
    is_usual = folder == Path(DEFAULT_DIR) or len(os.fsencode(socket)) > SOCKET_PATH_LENGTH_MAX
    return SOCKET_DEFAULT if is_usual else socket


def without_node_part(toml: str) -> str:
    """The text of hashelld.toml without the table [node]."""
    document = _parsed(toml)
    document.pop("node", None)
    return _text(document).lstrip("\n")


def new_key() -> str:
    """The text of a new key file: 32 random bytes in base64."""
    return b64encode(os.urandom(KEY_BYTES)).decode() + "\n"


def make_token(toml: str, key: str, sbd: SharedDisks | None = None, secrets: Iterable[str] = ()) -> str:
    """The join token of a cluster, as one word."""
    body = msgspec.json.encode(Token(toml=without_node_part(toml), key=key, sbd=sbd, secrets=tuple(secrets)))
    return TOKEN_PREFIX + urlsafe_b64encode(body).decode().rstrip("=")


def read_token(text: str) -> Token:
    """Decode a join token; `Refused` if it is not valid."""
    word = "".join(text.split())
    if not word.startswith(TOKEN_PREFIX) or len(word) > LONGEST_TOKEN:
        raise Refused(f"This is not a join token. A token starts with {TOKEN_PREFIX} and is printed by cluster init.")
    body = word.removeprefix(TOKEN_PREFIX)
    try:
        token = msgspec.json.decode(urlsafe_b64decode(body + "=" * (-len(body) % 4)), type=Token)
    except UNDECODABLE:
        raise Refused("The join token is damaged. Copy all of it.") from None
    check_key(token.key)
    return token


def check_key(text: str, holder: str = "The token") -> None:
    """Raise `Refused` unless every line is a valid key. `holder` names where the text is from."""
    lines = [line for line in text.split() if not line.startswith("#")]
    for line in lines:
        try:
            secret = b64decode(line, validate=True)
        except ValueError:
            secret = b""
        if len(secret) != KEY_BYTES:
            raise Refused(f"{holder}'s cluster key is damaged.")
    if not lines:
        raise Refused(f"{holder} has no cluster key.")


def names_in(toml: str) -> tuple[str, ...]:
    """The names of the nodes in hashelld.toml; `Refused` if it is not TOML."""
    return tuple(str(node["name"]) for node in _nodes_in(toml))


def addresses_in(toml: str) -> dict[str, tuple[str, ...]]:
    """The addresses of the nodes in hashelld.toml, by name; `Refused` if it is not TOML."""
    return {str(one["name"]): tuple(map(str, _list_in(one, "addresses"))) for one in _nodes_in(toml)}


def members_in(toml: str) -> tuple[Member, ...]:
    """The nodes in hashelld.toml, with their addresses, their ports and their kinds."""
    return tuple(
        Member(
            str(one["name"]),
            tuple(map(str, _list_in(one, "addresses"))),
            is_arbiter=one.get("arbiter") is True,
            port=port if isinstance(port := one.get("port"), int) else None,
            is_remote=one.get("remote") is True,
        )
        for one in _nodes_in(toml)
    )


def arbiter_in(toml: str) -> Member | None:
    """The arbiter in hashelld.toml; `Refused` if it is not TOML."""
    return next((member for member in members_in(toml) if member.is_arbiter), None)


def disk_in(toml: str, folder: Path = Path(DEFAULT_DIR)) -> str:
    """The path of the quorum disk from a hashelld.toml in this folder; empty if it names none."""
    disk = tables_in(toml).get("quorum")
    for key in ("disk", "path"):
        disk = disk.get(key) if isinstance(disk, dict) else None
    return os.path.normpath(folder.absolute() / disk) if isinstance(disk, str) else ""


def port_in(toml: str) -> int:
    """The port of the cluster from hashelld.toml."""
    port = _setting(toml, "cluster", "port")
    return int(port) if is_number(port) else DEFAULT_PORT


def remotes_in(toml: str) -> tuple[str, ...]:
    """The names of the remote nodes in hashelld.toml; `Refused` if it is not TOML."""
    return tuple(str(node["name"]) for node in _nodes_in(toml) if node.get("remote") is True)


def command_of(toml: str, own: str) -> str:
    """The hashelld command for this node: `run`, or `arbiter`."""
    nodes = _nodes_in(toml)
    return "arbiter" if any(node.get("name") == own and node.get("arbiter") is True for node in nodes) else "run"


def own_name_in(toml: str) -> str:
    """The name of this node from hashelld.toml; empty if it is not set."""
    return _setting(toml, "node", "name")


def own_socket_in(toml: str) -> str:
    """The socket of this node's daemon from hashelld.toml; empty if it is not set."""
    return _setting(toml, "node", "socket")


def state_in(toml: str) -> str:
    """The state directory of this node from hashelld.toml; empty if it is not set."""
    return _setting(toml, "node", "state")


def cluster_name_in(toml: str) -> str:
    """The name of the cluster from hashelld.toml; empty if it is not set."""
    return _setting(toml, "cluster", "name")


def timers_in(toml: str) -> str:
    """The name of the set of timers from hashelld.toml; empty if it is not set."""
    return _setting(toml, "cluster", "timers")


def timer_set_in(toml: str) -> TimerSet:
    """The timers that apply: those of the named set, unless hashelld.toml has keys for them."""
    named = TIMER_SETS.get(timers_in(toml), TIMER_SETS[DEFAULT_TIMERS])
    return msgspec.structs.replace(named, **{key: own for key in TIMER_KEYS if (own := _setting(toml, "cluster", key))})


def tables_in(toml: str) -> dict[str, Any]:
    """The content of hashelld.toml, with values of any type; `Refused` if it is not TOML."""
    try:
        return read_toml(toml)
    except TextRefused as refused:
        place = f":{refused.line}:{refused.column}" if refused.line else ""
        raise Refused(f"{CONFIG_NAME}{place}: {refused.reason}") from None


def _nodes_in(toml: str) -> list[dict[str, Any]]:
    return [node for node in _list_in(tables_in(toml), "nodes") if isinstance(node, dict) and "name" in node]


def _list_in(table: Mapping[str, object], key: str) -> list[object]:
    found = table.get(key)
    return found if isinstance(found, list) else []


def _setting(toml: str, table: str, key: str) -> str:
    try:
        found = read_toml(toml).get(table)
    except TextRefused:
        return ""
    return str(found.get(key, "")) if isinstance(found, dict) else ""


def moved_key(toml: str, folder: Path) -> str:
    """The text of hashelld.toml with the key file in another folder."""
    document = _parsed(toml)
    cluster = document.get("cluster")
    if isinstance(cluster, dict) and "key" in cluster:
        cluster["key"] = str(folder / KEY_NAME)
    return _text(document)


def write_all(files: Mapping[Path, tuple[bytes, int]], *, replaces: bool) -> list[str]:
    """Write files with their contents and modes, or none if one of them exists and is not to be replaced.

    Returns those that were there before. A file of mode 0644 is the user's; any other is a secret or a program.
    """
    there = existing(files, replaces=replaces)
    for path, (content, mode) in files.items():
        make_folder(path.parent)
        if mode == 0o644:
            write_file(path, content, Writing.REPLACE, mode=mode)
        else:
            write_file(path, content, Writing.INSTALL, mode=mode)
    return there


def existing(paths: Iterable[Path], *, replaces: bool) -> list[str]:
    """Those that are there. Raises `Refused` if there are any, and they are not to be replaced."""
    there = [str(path) for path in paths if os.path.exists(path)]
    if there and not replaces:
        exist, them = by_count(len(there), "exists", "exist"), by_count(len(there), "it", "them")
        raise Refused(f"{listed(there)} already {exist}. Nothing was written; --force replaces {them}.")
    return there


def _node_table(own: str, folder: Path) -> dict[str, object]:
    """In a folder of its own, a daemon also has its state and socket."""
    return {
        "name": own,
        "state": None if folder == Path(DEFAULT_DIR) else str(folder / STATE_NAME),
        "socket": None if socket_of(folder) == SOCKET_DEFAULT else socket_of(folder),
    }


def _member_table(member: Member) -> dict[str, object]:
    return {
        "name": member.name,
        "addresses": member.addresses,
        "port": member.port,
        "votes": None if member.votes == 1 else member.votes,
        "arbiter": member.is_arbiter or None,
        "remote": member.is_remote or None,
    }


def _append_node(nodes: AoT, member: Member) -> None:
    """Add a table after the last [[nodes]].

    To tomlkit, a comment above the next table is the end of the last node. So it moves to the end of the new node.
    """
    import tomlkit

    table = tomlkit.table()
    table.update(_pruned(_member_table(member)))
    for item in _take_end(nodes[-1]):
        table.add(item)
    nodes.append(table)
    table.trivia.indent = "\n"


def _delete_node(nodes: Any, at: int) -> None:  # noqa: ANN401 - tomlkit has several kinds of arrays
    """Delete a table of [[nodes]], but not the comment above the next table."""
    from tomlkit.items import AoT

    if isinstance(nodes, AoT) and at > 0:
        _take_end(nodes[at - 1])
        for item in _take_end(nodes[at]):
            nodes[at - 1].add(item)
    del nodes[at]


def _take_end(table: Table) -> list[Comment | Whitespace]:
    """Take from a table what follows the first blank line after its keys."""
    from tomlkit.items import Comment, Whitespace

    body = table.value.body
    end = max((at + 1 for at, (key, _item) in enumerate(body) if key is not None), default=0)
    blank = next((at for at in range(end, len(body)) if isinstance(body[at][1], Whitespace)), len(body))
    taken = [item for _key, item in body[blank:] if isinstance(item, Comment | Whitespace)]
    del body[blank:]
    return taken


def _new_document(tables: Mapping[str, object]) -> TOMLDocument:
    import tomlkit

    document = tomlkit.document()
    document.update(_pruned(tables))
    return document


def _pruned(table: Mapping[str, object]) -> dict[str, object]:
    """The table without None and without empty tables, at every depth, and with lists for tuples."""
    kept: dict[str, object] = {}
    for key, value in table.items():
        if isinstance(value, Mapping):
            if inner := _pruned(value):
                kept[key] = inner
        elif isinstance(value, list | tuple):
            kept[key] = [_pruned(item) if isinstance(item, Mapping) else item for item in value]
        elif value is not None:
            kept[key] = value
    return kept


def _parsed(toml: str) -> TOMLDocument:
    import tomlkit
    from tomlkit.exceptions import TOMLKitError

    tables_in(toml)
    try:
        return tomlkit.parse(toml)
    except (TOMLKitError, RecursionError) as error:
        raise Refused(f"{CONFIG_NAME} is not TOML: {error}") from None


def _text(document: TOMLDocument) -> str:
    """The text, if the daemon's parser can read it. A path with bytes that are not UTF-8 has no form in TOML."""
    text = document.as_string()
    try:
        read_toml(text.encode().decode())
    except (UnicodeError, TextRefused) as error:
        raise Refused(f"{CONFIG_NAME} cannot be written as TOML: {error}") from None
    return text
