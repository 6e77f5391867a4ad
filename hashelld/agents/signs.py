"""Signs of life: what the daemon can watch between two monitors, to learn at once that a resource may have failed."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Final, TypeAlias

import msgspec

from hashelld.model.addresses.floating import RESTORED
from hashelld.model.addresses.hosts import is_address
from hashelld.model.number import is_number
from hashelld.model.pattern import pattern


_PID: Final = pattern(r"[1-9][0-9]{0,6}\Z")
_PID_PARAMETERS: Final = ("pid", "pidfile", "pid_file")


class ProcessSign(msgspec.Struct, frozen=True):
    """This process lives."""

    pid: int


class MarkedSign(msgspec.Struct, frozen=True):
    """The main processes that the resource's agent has left behind live. There may be none."""

    pid_files: tuple[str, ...] = ()
    """These may name a server without the mark, such as one that was started by hand."""


class AddressSign(msgspec.Struct, frozen=True):
    """The interface with this index has the address."""

    ip: str
    prefix: int
    index: int
    needs_link: bool
    """And it is up, with a carrier."""

    @property
    def line(self) -> str:
        """The sign in the output of the agent."""
        return f"{self.ip} {self.prefix} {self.index} {int(self.needs_link)}\n"


def address_sign(output: str) -> AddressSign | None:
    """The sign in the output of ocf:hashell:Address."""
    match output.removeprefix(RESTORED).split():
        case [ip, prefix, index, link] if is_address(ip) and is_number(prefix) and is_number(index):
            return AddressSign(ip, int(prefix), int(index), link == "1")
        case _:
            return None


Sign: TypeAlias = AddressSign | MarkedSign | ProcessSign


def pid_files(parameters: Mapping[str, str]) -> tuple[str, ...]:
    """The pid files that the parameters of a resource name."""
    paths = [parameters[name] for name in _PID_PARAMETERS if name in parameters]
    if "pgdata" in parameters:
        paths.append(f"{parameters.get('datadir', parameters['pgdata'])}/postmaster.pid")
    return tuple(path for path in paths if path.startswith("/"))


def process_sign(output: str, prefix: str) -> ProcessSign | None:
    """The process that an agent names in a line of its output, behind the prefix."""
    named = (line.removeprefix(prefix) for line in output.splitlines() if line.startswith(prefix))
    return next((ProcessSign(int(text)) for text in named if _PID.match(text)), None)
