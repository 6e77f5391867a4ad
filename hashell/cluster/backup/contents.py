"""What a backup holds, and its file (hashelld-formats(5), BACKUP). Pure.

The file is plain ASCII, so it passes through pipes and ssh as it is. Its first and last lines are the same in every
format, so that a file of a later release can be told from a damaged one.
"""

from __future__ import annotations

import json
import re
from codecs import BOM_UTF16_BE, BOM_UTF16_LE
from collections.abc import Iterator
from hashlib import sha256
from typing import Annotated, Final

import msgspec
from msgspec.structs import replace

from hashell.cluster.config_files import CONFIG_NAME
from hashell.cluster.sbd.prepare import SavedSbd
from hashell.errors import Refused
from hashell.files import read_bytes
from hashelld.cib.digest import digest
from hashelld.cib.document import Cib
from hashelld.model.names import NODE
from hashelld.wire.log import Electorate
from hashelld.wire.undecodable import UNDECODABLE


FORMAT: Final = 1
KEYS, SECRETS, RECIPES = "keys/", "secrets/", "scripts/"
"""The beginnings of the names of files. A key file is named by its place in the list of hashelld.toml, from 1."""
WEB: Final = ("web.pem", "web.key")
_MAGIC: Final = "hashell-backup "
_FIRST_LINE: Final = re.compile(rf"{_MAGIC}([0-9]{{1,9}})")
_LAST_LINE: Final = re.compile(r"sha256 ([0-9a-f]{64})\n\Z")
_NAME: Final = re.compile(
    "|".join((*map(re.escape, (CONFIG_NAME, *WEB)), rf"{KEYS}[1-9][0-9]?", rf"({SECRETS}|{RECIPES})\w[\w.-]{{0,99}}"))
)
_Account = Annotated[str, msgspec.Meta(pattern=r"\A\w[\w.@-]{0,63}\Z")]


class File(msgspec.Struct, frozen=True, kw_only=True):
    """A file of a node. Its name says what it is; its path follows from hashelld.toml."""

    content: bytes
    mode: Annotated[int, msgspec.Meta(ge=0, le=0o777)] = 0o600
    user: _Account = "root"
    group: _Account = "root"


class SavedNode(msgspec.Struct, frozen=True, kw_only=True):
    """The files of a node, by their names."""

    files: dict[str, File]
    starts_at_boot: bool = True

    def named(self, kind: str) -> dict[str, File]:
        """The files whose names begin like this."""
        return {name: file for name, file in self.files.items() if name.startswith(kind)}


class Backup(msgspec.Struct, frozen=True, kw_only=True):
    """A cluster at one moment."""

    cluster: str
    made_ms: Annotated[int, msgspec.Meta(ge=0, lt=10**14)]
    made_on: str
    """The node whose daemon has answered. Its files are always there."""
    release: str
    version: str
    """Of the configuration, for people."""
    missing: tuple[str, ...] = ()
    """What the backup lacks or is not sure of, a sentence each."""
    electorate: Electorate
    """Names all full nodes of the cluster, also those that had no vote at that moment."""
    remotes: tuple[str, ...] = ()
    """The remote nodes."""
    folder: str
    """Where hashelld.toml is on every node."""
    nodes: dict[str, SavedNode]
    """Those that could be read."""
    by_agents: tuple[str, ...] = ()
    """The values of the configuration that agents have written, for people."""
    sbd: SavedSbd | None = None
    digest: str
    """Of the configuration. It differs if the reader has dropped a field that it does not know."""
    configuration: Cib

    @property
    def members(self) -> tuple[str, ...]:
        """All nodes, in the order of their names."""
        return tuple(sorted((*self.electorate.votes, *self.remotes)))

    @property
    def unread(self) -> tuple[str, ...]:
        """The nodes whose files and secrets it lacks."""
        return tuple(name for name in self.members if name not in self.nodes)


def may_replace(backup: Backup, file: str, *, has_quorum: bool) -> bool:
    """Would nothing be lost if the backup replaced this file? Without a quorum, its configuration may be older."""
    if has_quorum and not backup.unread:
        return True
    try:
        old = read_bytes(file)
        return not old or (has_quorum and set(backup.unread).isdisjoint(read_backup(old, file).nodes))
    except Refused:
        return False


def is_file_name(name: str) -> bool:
    """Can a file of a node have this name in a backup? No such name leads out of its folder."""
    return _NAME.fullmatch(name) is not None


def backup_text(backup: Backup) -> str:
    """The content of the file."""
    text = f"{_MAGIC}{FORMAT}\n{json.dumps(msgspec.to_builtins(backup), separators=(',', ':'))}\n"
    return f"{text}sha256 {_sum_of(text)}\n"


def read_backup(data: bytes, name: str) -> Backup:
    """Check all of a file, and return what it holds. `Refused` says what is wrong with the file of this name."""
    body = _checked_body(data, name)
    try:
        backup = msgspec.json.decode(body, type=Backup)
    except UNDECODABLE as error:
        raise Refused(
            f"{name} has content that this hashell cannot read: {error}. Use the release that made it."
        ) from None
    for flaw in _flaws(backup):
        raise Refused(f"{name} cannot be used: {flaw}.")
    return replace(backup, nodes={node: _converted(saved) for node, saved in backup.nodes.items()})


def _converted(saved: SavedNode) -> SavedNode:
    """The files of a node in UTF-8. Up to 0.5.0 a node could have them in UTF-16, with which it would not start now."""
    files = {name: replace(file, content=_as_utf8(file.content)) for name, file in saved.files.items()}
    return replace(saved, files=files)


def _as_utf8(data: bytes) -> bytes:
    """Convert text in UTF-16, which has a byte order mark or a zero in its first letter. Anything else stays."""
    if data.startswith((BOM_UTF16_LE, BOM_UTF16_BE)):
        encoding = "utf-16"
    elif b"\0" in data[:2]:
        encoding = "utf-16-be" if data[0] == 0 else "utf-16-le"
    else:
        return data
    try:
        return data.decode(encoding).encode()
    except UnicodeDecodeError:
        return data


def _checked_body(data: bytes, name: str) -> str:
    """What is between the first line and the last. A file may have come through Windows, in another encoding."""
    text = _as_utf8(data).decode("utf-8-sig", "replace").replace("\r\n", "\n")
    last = _LAST_LINE.search(text[-80:])
    if last is None and not (text.startswith(_MAGIC) or _MAGIC.startswith(text)):
        raise Refused(f"{name} is not a file of cluster backup. A saved configuration is read by configure load.")
    if last is None:
        raise Refused(f"{name} is truncated or damaged: it does not end with its checksum. Use another copy.")
    summed = text.removesuffix(last[0])
    first, _, body = summed.partition("\n")
    form = _FIRST_LINE.fullmatch(first)
    if form is None or _sum_of(summed) != last[1]:
        raise Refused(f"{name} is damaged: its checksum is wrong. Use another copy.")
    if int(form[1]) != FORMAT:
        raise Refused(f"{name} has format {form[1]}, and this hashell reads format {FORMAT}. Install a newer hashell.")
    return body


def _sum_of(text: str) -> str:
    return sha256(text.encode(errors="replace")).hexdigest()


def _flaws(backup: Backup) -> Iterator[str]:
    """What a checksum does not find: a file that was made by something else, or by a later release."""
    yield from filter(None, map(NODE.flaw, backup.members))
    yield from (f"it has files of {name!r}, which is not a node" for name in backup.nodes.keys() - backup.members)
    if backup.made_on not in backup.nodes:
        yield f"the files of {backup.made_on!r} are missing"
    if not (backup.folder.startswith("/") and backup.folder.isprintable()) or ".." in backup.folder.split("/"):
        yield f"{backup.folder!r} is not a directory for {CONFIG_NAME}"
    for node, saved in backup.nodes.items():
        yield from (f"{name!r} of {node} is not a valid file name" for name in saved.files if not is_file_name(name))
        if CONFIG_NAME not in saved.files:
            yield f"{CONFIG_NAME} of {node} is missing"
    if digest(backup.configuration) != backup.digest:
        yield f"its configuration has settings that this hashell does not know; hashell {backup.release} made it"
