"""Writes the key and hashelld.toml of this machine. The rules for every command that does:

- A file that has the wanted content already is no obstacle, so that a command can be given again.
- Any other file is replaced only with --force.
- While a daemon runs with the files, the user is asked, too: --force may have been given for something else.
- What is replaced or edited is copied first, and no copy replaces an earlier one.

Other machines get their files by `cluster join` there, so the same rules hold for them.
"""

from __future__ import annotations

import fcntl
import glob
import os
import time
from itertools import count
from pathlib import Path
from typing import Final

from hashell.client.demo_folder import demo_of
from hashell.cluster import config_files
from hashell.cluster.config_files import DEFAULT_DIR
from hashell.errors import Refused
from hashell.files import Writing, make_folder, read_bytes, usual_umask, write_file
from hashell.session.session import Session
from hashelld.config.tables import SYSTEM_STATE
from hashelld.model.wording import listed


COPIES: Final = "/var/backups/hashell"
"""The same folder as in ssh/put.sh."""


def write_node_files(
    session: Session, config: Path, toml: str, key: str, key_path: Path | None = None
) -> tuple[str, ...]:
    """Write both files; by default the key is beside the other. Returns notes that say where the old ones are."""
    key_path = key_path or config.with_name(config_files.KEY_NAME)
    files = {key_path: (key.encode(), 0o600), config: (toml.encode(), 0o644)}
    differing = [path for path, (content, _mode) in files.items() if _content(path) != content]
    replaced = config_files.existing(differing, replaces=session.options.force)
    if replaced and _is_in_use(config):
        session.confirm(
            f"hashelld runs here with {listed(replaced)}. With other files, it may not find its cluster again. "
            "(To set up another machine for this cluster, use cluster replace NODE.) Replace them?"
        )
    notes = tuple(note for path in replaced for note in _keep(session, Path(path)))
    with usual_umask():
        config_files.write_all(files, replaces=True)
    return notes


def edit_config(session: Session, path: Path, toml: str) -> None:
    """Give hashelld.toml the text that a command has made of it. It keeps its mode."""
    if not has_text(path, toml):
        _keep(session, path)
        write_file(path, toml, Writing.REPLACE, mode=0o644)


def key_to_keep(config: Path, toml: str) -> str:
    """The key of an earlier `cluster init` that has written this file, or ended before it; else empty."""
    key = (_content(config.with_name(config_files.KEY_NAME)) or b"").decode(errors="replace")
    try:
        config_files.check_key(key)
    except Refused:
        return ""
    return key if _content(config) in (None, toml.encode()) else ""


def has_text(path: Path, text: str) -> bool:
    """Does the file exist with exactly this content?"""
    return _content(path) == text.encode()


def _content(path: Path) -> bytes | None:
    try:
        return read_bytes(str(path)) if os.path.isfile(path) else None  # noqa: PTH113 - Path.is_file may raise
    except Refused:
        return None


def _is_in_use(config: Path) -> bool:
    """A daemon locks its state directory, however it was started."""
    named = config_files.state_in((_content(config) or b"").decode(errors="replace"))
    if not named and config.parent != Path(DEFAULT_DIR):
        return False
    try:
        handle = os.open(config.parent / (named or SYSTEM_STATE), os.O_RDONLY | os.O_DIRECTORY | os.O_CLOEXEC)
    except (OSError, ValueError):
        return False
    try:
        fcntl.flock(handle, fcntl.LOCK_SH | fcntl.LOCK_NB)
    except OSError:
        return True
    finally:
        os.close(handle)
    return False


def _keep(session: Session, path: Path) -> tuple[str, ...]:
    if session.options.dry_run or not os.path.isfile(path):  # noqa: PTH113 - Path.is_file may raise
        return ()
    usual = COPIES if os.geteuid() == 0 else f"{os.environ.get('HOME', '')}/.hashell-backups"
    copies = os.environ.get("HASHELL_COPIES") or usual
    if demo_of(session.client.socket):  # It writes only into the folder that the user has named.
        copies = str(path.parent / ".hashell-backups")
    place = Path(f"{copies}{path.resolve()}")
    first = f"{place}.{time.strftime('%Y%m%d-%H%M%S')}"
    names = (first if number == 1 else f"{first}-{number}" for number in count(1))
    try:
        content = read_bytes(str(path))
        make_folder(copies, 0o700)
        make_folder(place.parent, 0o700)
        earlier = (
            str(one) for one in place.parent.glob(f"{glob.escape(place.name)}.[0-9]*") if _content(one) == content
        )
        copy = next(earlier, "") or next(name for name in names if write_file(name, content, Writing.CREATE))
    except Refused as refusal:
        raise Refused(
            f"{path} was not changed, because no copy of it could be kept: {refusal}. "
            "The variable HASHELL_COPIES names another directory for copies."
        ) from None
    return (f"the old {path.name} is kept as {copy}",)
