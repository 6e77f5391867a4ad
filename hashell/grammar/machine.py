"""Names that this machine knows, for completion: files, programs, network interfaces, hosts, users and groups."""

from __future__ import annotations

import os
import socket
from typing import Final

from hashell.outcomes import Candidate
from hashelld.config.reading import text_in


_INTERFACES: Final = "/sys/class/net"
_NOT_HOSTS: Final = ("127.", "0.", "::", "fe00:", "ff0")
_FIRST_PERSON: Final = 1000
"""Users and groups with lower numbers belong to services."""
_NOBODY: Final = 65_534


class Entry(Candidate, frozen=True):
    """A path. The menu shows only its last part."""


def entries(begun: str) -> list[Entry]:
    """The paths that begin with this text; a directory ends in a slash. Hidden ones only if a dot was typed."""
    folder, slash, name = begun.rpartition("/")
    found = [
        Entry(f"{folder}{slash}{one.name}{'/' if _is_folder(one) else ''}")
        for one in _listed(os.path.expanduser(folder + slash) or ".")
        if one.name.startswith(name) and (name or not one.name.startswith("."))
    ]
    return sorted(found, key=lambda one: one.text)


def programs() -> list[Candidate]:
    """The programs in the directories of PATH."""
    found = {one.name: folder for folder in reversed(os.get_exec_path()) for one in _listed(folder)}
    return [Candidate(name, found[name]) for name in sorted(found) if name[0].isalpha()]


def interfaces() -> list[Candidate]:
    """The network interfaces with their states; those that are up come first, and the loopback last."""
    try:
        names = [name for _number, name in socket.if_nameindex()]
    except OSError:
        return []
    states = {name: "loopback" if name == "lo" else _link_state(name) for name in names}
    ordered = sorted(names, key=lambda name: (name == "lo", states[name] != "up"))
    return [Candidate(name, f"{states[name]} on this machine".lstrip()) for name in ordered]


def users() -> list[Candidate]:
    """The users; root and people before services."""
    import pwd

    found = sorted(pwd.getpwall(), key=lambda one: _is_service(one.pw_uid))
    return [Candidate(one.pw_name, one.pw_gecos.partition(",")[0] or "user") for one in found]


def groups() -> list[Candidate]:
    """The groups of users; those of root and people before those of services."""
    import grp

    return [Candidate(one.gr_name, "group") for one in sorted(grp.getgrall(), key=lambda one: _is_service(one.gr_gid))]


def hosts() -> list[Candidate]:
    """This machine, and the others in /etc/hosts with their addresses."""
    lines = (line.partition("#")[0].split() for line in _text_of("/etc/hosts").splitlines())
    others = [Candidate(line[1], line[0]) for line in lines if line[1:] and not line[0].startswith(_NOT_HOSTS)]
    return [Candidate(os.uname().nodename, "this machine"), *others]


def _is_service(number: int) -> bool:
    return 0 < number < _FIRST_PERSON or number == _NOBODY


def _link_state(name: str) -> str:
    return _text_of(f"{_INTERFACES}/{name}/operstate").strip().replace("unknown", "")


def _text_of(path: str) -> str:
    try:
        return text_in(path)
    except OSError:
        return ""


def _listed(folder: str) -> list[os.DirEntry[str]]:
    try:
        with os.scandir(folder) as found:
            return [one for one in found if one.name.isprintable()]
    except (OSError, ValueError):
        return []


def _is_folder(entry: os.DirEntry[str]) -> bool:
    try:
        return entry.is_dir()
    except OSError:
        return False
