"""Writes shell scripts that replace the Pacemaker commands that agents call. They talk to this daemon."""

from __future__ import annotations

import os
import shlex
import stat
import sys
from pathlib import Path
from typing import Final

from hashelld.agents import shims
from hashelld.agents.shims.scripts import Installed, body_of, first_lines
from hashelld.config.reading import content_of


_PACKAGES: Final = str(Path(shims.__file__).parents[3])


def write_shims(folder: Path, socket: str, node: str) -> None:
    """Write the scripts into a folder that is used for nothing else. `OSError` if that is not possible.

    They contain the paths of this interpreter and this daemon's socket, and do not depend on the environment.

    On a file system mounted with noexec, a search of the PATH would pass over them, and find Pacemaker's commands. But
    the kernel only asks where a link leads: so there each command is a link to a script of this package.
    """
    folder.mkdir(mode=0o755, exist_ok=True)
    installed = Installed(sys.executable, _PACKAGES)
    is_noexec = bool(os.statvfs(folder).f_flag & os.ST_NOEXEC)
    for name in shims.NAMES:
        body = first_lines(name, node) + body_of(name, installed, shlex.quote(socket))
        _write(folder / (f".{name}.sh" if is_noexec else name), body)
        if is_noexec:
            _link(folder / name, Path(shims.__file__).with_name("launch").resolve())
    _write(folder / shims.BY_PATH, "".join(_function(folder, name) for name in shims.NAMES))


def _write(path: Path, body: str) -> None:
    text = f"#!/bin/sh\n# Written by hashelld when it starts.\n\n{body}".encode()
    if path.is_symlink() or not path.is_file() or path.stat().st_size != len(text) or content_of(path) != text:
        fresh = path.with_name(f".{path.name}.new")  # On a full disk, the old script stays: agents need it to stop.
        fresh.unlink(missing_ok=True)
        fresh.write_bytes(text)
        fresh.chmod(0o755)
        fresh.replace(path)
    elif stat.S_IMODE(path.stat().st_mode) != 0o755:
        path.chmod(0o755)


def _link(path: Path, target: Path) -> None:
    if not path.is_symlink() or path.readlink() != target:
        fresh = path.with_name(f".{path.name}.new")
        fresh.unlink(missing_ok=True)
        fresh.symlink_to(target)
        fresh.replace(path)


def _function(folder: Path, name: str) -> str:
    """A function whose name is the path under which Pacemaker installs the command. Only bash allows that."""
    return f'/usr/sbin/{name}() {{ {shlex.quote(str(folder / name))} "$@"; }}\n'
