"""Reads sbd's own file, which systemd takes as variables for sbd, and which plug-ins read as a shell script."""

from __future__ import annotations

import re
from collections.abc import Sequence
from typing import Final

import msgspec

from hashelld.config.limits import CONFIG_BYTES_MAX
from hashelld.config.reading import content_of
from hashelld.model.agents.device import SBD_DEVICE, disks_in, disks_text
from hashelld.model.text import LINES, TextRefused, text_of


SBD_FILES: Final = ("/etc/default/sbd", "/etc/sysconfig/sbd")
"""Where Debian has it, and where SUSE and Red Hat do."""

_PART: Final = r"""'[^']*'|"(?:\\[\s\S]|[^"\\])*"|\\[\s\S]|[^'"\\\s]+|[ \t]+(?=[^#\n \t])"""
_ASSIGNMENT: Final = re.compile(rf"^[ \t]*(?:export[ \t]+)?(\w+)[ \t]*=[ \t]*+(?:#|((?:{_PART})*))", re.MULTILINE)
_REPLACED: Final = re.compile(r"\\([\s\S])|\$(\w+)|\$\{(\w+)\}")
_VALUE_LENGTH: Final = 1 << 14
_OPTION: Final = re.compile(r"(?<!\S)-[czDPRTWZv]*([CwdnptIFSsr1-5])\s*(\S+)")
"""An option of sbd that has a value, perhaps after some that have none."""


class SbdFile(msgspec.Struct, frozen=True):
    """The variables of the file."""

    path: str
    values: dict[str, str]

    def option(self, letter: str) -> tuple[str, ...]:
        """The values that SBD_OPTS gives an option, such as `n` for the name of the node's slot."""
        return tuple(value for name, value in _OPTION.findall(self.values.get("SBD_OPTS", "")) if name == letter)

    @property
    def disks(self) -> tuple[str, ...]:
        """The disks that sbd watches: it reads SBD_DEVICE only if no option names a disk."""
        return self.option("d") or disks_in(self.values.get(SBD_DEVICE, ""))


def read_sbd_file(paths: Sequence[str] = SBD_FILES) -> SbdFile | None:
    """The first of these files that names disks, or else that exists; raises `OSError` or `TextRefused`."""
    found = []
    for path in paths:
        try:
            found.append(parse_sbd_file(content_of(path, CONFIG_BYTES_MAX), path))
        except (FileNotFoundError, NotADirectoryError):
            continue
        if found[-1].disks:
            return found[-1]
    return found[0] if found else None


def default_disks() -> tuple[str, ...]:
    """The disks of this machine's file; none if it cannot be read."""
    try:
        found = read_sbd_file()
    except (OSError, TextRefused):
        return ()
    return () if found is None else tuple(filter(str.isprintable, found.disks))


def given_disks(environment: dict[str, str]) -> tuple[str, ...]:
    """The disks for a device that names none: those of the agents' environment, or else of this machine's file."""
    return disks_in(environment.get(SBD_DEVICE, "")) or default_disks()


def told_disks(parameter: str | None, environment: dict[str, str], stdin: str) -> tuple[dict[str, str], str]:
    """A fencing agent's environment and input, with SBD_DEVICE, and with the disks in the parameter that lacks them.

    fence_sbd reads the variable only in newer releases, and the plug-in reads only the file of its own distribution.
    """
    disks = () if parameter is None else given_disks(environment)
    if not disks:
        return environment, stdin
    environment = environment | {SBD_DEVICE: ";".join(disks)}
    if not parameter:
        return environment, stdin
    if stdin:
        return environment, f"{stdin}{parameter}={disks_text(parameter, disks)}\n"
    return environment | {parameter: disks_text(parameter, disks)}, stdin


def parse_sbd_file(data: bytes, path: str = "") -> SbdFile:
    """The assignments in the content of a file; raises `TextRefused`. Other lines are ignored, and nothing is run.

    As for systemd, a value without quotes goes on after a blank or a `;`.
    """
    values: dict[str, str] = {}
    for name, written in _ASSIGNMENT.findall(text_of(data, LINES)):
        value = ""
        for part in re.findall(_PART, written):
            value = (value + _unquoted(part, values))[:_VALUE_LENGTH]
        values[name] = value
    return SbdFile(path, values)


def _unquoted(part: str, values: dict[str, str]) -> str:
    if part.startswith("'"):
        return part[1:-1]
    text = (part[1:-1] if part.startswith('"') else part)[:_VALUE_LENGTH]
    return _REPLACED.sub(lambda one: one[1].strip("\n") if one[1] else values.get(one[2] or one[3], ""), text)
