"""What a move has to remember, so that it can go on after a failure."""

from __future__ import annotations

from pathlib import Path
from typing import Final, TypeVar

import msgspec

from hashell.cluster.config_files import Member, write_all
from hashell.errors import Refused
from hashell.files import usual_umask
from hashelld.config.reading import content_of
from hashelld.wire.undecodable import UNDECODABLE


FILE: Final = Path("/etc/hashell/move.json")

R = TypeVar("R", bound=msgspec.Struct)


class MoveRecord(msgspec.Struct, kw_only=True):
    """One move. It is written before each step that depends on it."""

    to: str
    """The stack to which the cluster moves."""
    own: str
    members: tuple[Member, ...]
    original: str = ""
    """The configuration as XML, as it is to be in the end."""
    frozen: str = ""
    """The same, but nobody may start, stop or fence anything."""
    places: dict[str, list[str]] = {}
    """Where each resource runs: `RESOURCE ROLE`, and its nodes."""
    attributes: dict[str, dict[str, str]] = {}
    """The transient attributes of each node."""
    tickets: list[tuple[str, str]] = []
    """What `cluster ticket` has to do in the new cluster: `standby` or `grant`, and the ticket."""
    done: list[str] = []
    """The names of the steps that are complete."""


def load(path: Path, kind: type[R]) -> R | None:
    """The move that has begun on this node, if any."""
    try:
        return msgspec.json.decode(content_of(path), type=kind)
    except FileNotFoundError:
        return None
    except (OSError, *UNDECODABLE) as error:
        raise Refused(f"{path}: {error}. It records the progress of a move: see hashell-migration(7)") from None


def save(record: msgspec.Struct, path: Path = FILE) -> None:
    """Write it; only root can read it, because it contains the configuration with its passwords."""
    with usual_umask():  # It may be the first file in the folder of hashelld.toml.
        write_all({path: (msgspec.json.encode(record), 0o600)}, replaces=True)


def forget(path: Path = FILE) -> None:
    """The move is complete."""
    path.unlink(missing_ok=True)
