"""The caller's side of files: it reads and writes for a command on another host.

The host gets only what the user has named, and only in the way of that argument. Whoever has taken over a node must
not be able to fetch the keys of the laptop from which it is managed, or to plant a file there.
"""

from __future__ import annotations

import os
from collections.abc import Iterable
from contextlib import nullcontext
from pathlib import Path, PurePath
from typing import Final

from hashell import files
from hashell.api.host.frames import Answer, AskFile, as_bytes, as_text
from hashell.api.host.needs import Needs
from hashell.errors import Refused
from hashell.files import Writing, read_bytes
from hashell.grammar.kinds import Use
from hashelld.utf8 import as_path


_OWN_NAMES: Final = "hashell-"
"""The beginning of the names that commands choose for new files."""
_IN_FOLDERS: Final = ".crm"
"""The files that commands read in a folder."""
_YES: Final = b"1"


def is_among(path: str, named: Iterable[PurePath], *, names_file: bool) -> bool:
    """Is this one of the caller's paths, a configuration in such a folder, or a name that the command has chosen?"""
    meant = PurePath(path)
    is_inside = path.endswith(_IN_FOLDERS) and meant.parent in named
    return meant in named or is_inside or (names_file and _is_chosen(path))


def _is_chosen(path: str) -> bool:
    return path.startswith(_OWN_NAMES) and "/" not in path


def answer(needs: Needs, ask: AskFile) -> Answer:
    """Do what the host asks for, if the user has named that file for it."""
    try:
        with files.unwritten() if ask.is_dry else nullcontext():
            return Answer(ask.number, _done(needs, ask, as_path(as_text(ask.path))))
    except files.NotWritten as failure:
        return Answer(ask.number, refusal=as_bytes(failure.reason), is_unwritten=True)
    except Refused as refusal:
        return Answer(ask.number, refusal=as_bytes(str(refusal)))


def _done(needs: Needs, ask: AskFile, path: str) -> bytes:
    use = Use.READ if ask.verb in ("read", "list") else Use.WRITE
    named = {PurePath(one) for one, its_use in needs.files if its_use is use}
    if use is Use.READ and is_among(path, named, names_file=False):
        return _listed(path) if ask.verb == "list" else _read(needs, path)
    if ask.verb == "is_stream":
        is_stream = PurePath(path) in named and files.is_pipe_or_terminal(path)
        return _YES if is_stream else b""
    if use is Use.WRITE and PurePath(path) in named:
        needs.contents = {name: data for name, data in needs.contents.items() if PurePath(name) != PurePath(path)}
        return _written(ask, path)
    if use is Use.WRITE and needs.names_file and _is_chosen(path):
        is_created = files.write_file(path, ask.content, Writing.CREATE)
        if not is_created and ask.verb not in ("create", "publish"):
            raise files.NotWritten(path, "it exists already")
        return _YES if is_created else b""
    if use is Use.WRITE:
        raise files.NotWritten(path, "the command does not name it as a file to write on this machine")
    raise Refused(f"{path}: the command does not name it as a file to read on this machine")


def _read(needs: Needs, path: str) -> bytes:
    if path not in needs.contents:
        needs.contents[path] = read_bytes(path)
    return needs.contents.pop(path) if path == "-" else needs.contents[path]


def _listed(path: str) -> bytes:
    """A slash after each name, and one more: an empty folder differs from something that is no folder."""
    names = files.names_in_folder(path)
    return b"" if names is None else as_bytes("".join(f"{one}/" for one in names if one.endswith(_IN_FOLDERS)) + "/")


def _written(ask: AskFile, path: str) -> bytes:
    how = Writing.CREATE if ask.verb == "create" else Writing(ask.verb)
    if how in (Writing.REDIRECT, Writing.APPEND):
        path = os.path.expanduser(path)
    if how is Writing.INSTALL and Path(path).is_block_device():
        raise files.NotWritten(path, "it is a disk")
    mode = ask.mode & 0o666 if how in (Writing.REPLACE, Writing.INSTALL) else None
    return _YES if files.write_file(path, ask.content, how, mode=mode) else b""
