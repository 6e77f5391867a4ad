"""sbd's file, /etc/default/sbd or /etc/sysconfig/sbd: what it says, and its text for hashelld or Pacemaker. Pure."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from typing import Final

import msgspec

from hashell.errors import Refused
from hashelld.config.sbd_file import SbdFile, parse_sbd_file
from hashelld.model.duration import parse_duration
from hashelld.model.option import parse_boolean
from hashelld.model.text import TextRefused


WATCHDOG: Final = "/dev/watchdog"
NO_WATCHDOG: Final = "/dev/null"
_BEFORE: Final = "# Before hashelld: "
"""Begins a comment with the line that the way back to Pacemaker restores. `-KEY` stands for a line that was missing."""
_ASSIGNMENT: Final = re.compile(r"\s*+(?:export ++)?(\w++) *+=")
_FLAGS: Final = re.compile(r"(?<!\S)-([czDPRTWZv]+)")
"""The options of sbd that have no value."""


class Settings(msgspec.Struct, frozen=True, kw_only=True):
    """What sbd does at its next start."""

    disks: tuple[str, ...] = ()
    watchdog: str = WATCHDOG
    """`NO_WATCHDOG` if it uses none."""
    watchdog_timeout_ms: int = 5_000
    """It counts only without disks."""
    name: str = ""
    """The name of its slot, if that is not the name of the machine."""
    watches_pacemaker: bool = True
    delays_start: bool = False
    timeout_action: str = ""
    """What it does to its node if it times out, such as `flush,reboot`."""
    clears_pill: bool = True
    """False with the start mode `clean`, in which it does not start while a pill waits."""
    resets: bool = True
    """False in the debug mode in which it only ends."""


def settings_of(text: str) -> Settings:
    """Read the file. Options in SBD_OPTS beat the variables."""
    file = _parsed(text)
    found = file.values
    flags = "".join(_FLAGS.findall(found.get("SBD_OPTS", "")))

    def value(letter: str, key: str = "") -> str:
        return (found.get(key, ""), *file.option(letter))[-1]

    def is_on(letter: str, key: str) -> bool:
        return bool(flags.count(letter) % 2 if letter in flags else parse_boolean(found.get(key) or "yes"))

    delay = found.get("SBD_DELAY_START", "")
    start_mode = value("S") or ("1" if found.get("SBD_STARTMODE") == "clean" else "0")
    return Settings(
        disks=file.disks,
        watchdog=(value("w", "SBD_WATCHDOG_DEV") or WATCHDOG) if is_on("W", "SBD_WATCHDOG") else NO_WATCHDOG,
        watchdog_timeout_ms=parse_duration(value("1", "SBD_WATCHDOG_TIMEOUT")) or 5_000,
        name=value("n"),
        watches_pacemaker=is_on("P", "SBD_PACEMAKER"),
        delays_start=bool(parse_boolean(delay) or parse_duration(delay)),
        timeout_action=value("r", "SBD_TIMEOUT_ACTION"),
        clears_pill=start_mode == "0",
        resets=flags.count("Z") != 2,
    )


def _parsed(text: str) -> SbdFile:
    """A comment in another encoding does not matter."""
    try:
        return parse_sbd_file(text.encode(errors="replace"))
    except TextRefused:
        return SbdFile("", {})


def for_hashelld(text: str, *, disks: Sequence[str] = (), watchdog: str = "", name: str = "") -> str:
    """The file for an sbd that does not look for Pacemaker; with these disks, watchdog and name, if they are given.

    It sets SBD_PACEMAKER=no, SBD_SYNC_RESOURCE_STARTUP=no, and SBD_DELAY_START=yes unless that is a time. A node whose
    host name differs from its name gets `-n NODE` in SBD_OPTS.

    All other lines stay. `Refused` if they would overrule what is wanted.
    """
    before, found = settings_of(text), _parsed(text).values
    values = {"SBD_PACEMAKER": "no", "SBD_SYNC_RESOURCE_STARTUP": "no"}
    values |= {} if before.delays_start else {"SBD_DELAY_START": "yes"}
    for key, value in values.items():
        if found.get(key) != value:
            text = _with_line(text, key, f"{key}={value}", is_noted=not _notes(text, key))
    if disks and tuple(disks) != before.disks:
        text = _with_line(text, "SBD_DEVICE", f'SBD_DEVICE="{";".join(disks)}"')
    if watchdog and watchdog != before.watchdog:
        text = _with_line(text, "SBD_WATCHDOG_DEV", f"SBD_WATCHDOG_DEV={watchdog}")
    if name and name.lower() != before.name.lower():
        others = re.sub(r"(^|\s)-n\s*\S+", "", found.get("SBD_OPTS", "")).split()
        text = _with_line(text, "SBD_OPTS", f'SBD_OPTS="{" ".join((*others, "-n", name))}"')
    after = settings_of(text)
    if (disks and after.disks != tuple(disks)) or (watchdog and after.watchdog != watchdog):
        raise Refused("SBD_OPTS or SBD_WATCHDOG chooses other disks or another watchdog: take that out")
    if not _has(text, values) or (name and after.name.lower() != name.lower()):
        raise Refused("it has lines that hashell cannot edit: give each variable one line")
    return text


def for_pacemaker(text: str) -> str:
    """The file with the lines that `for_hashelld` has replaced."""
    for key in ("SBD_PACEMAKER", "SBD_SYNC_RESOURCE_STARTUP", "SBD_DELAY_START"):
        for note in _notes(text, key)[:1]:
            line = note.removeprefix(_BEFORE)
            text = _with_line(text.replace(f"{note}\n", "", 1), key, "" if line == f"-{key}" else line)
    return text


def _has(text: str, values: Mapping[str, str]) -> bool:
    return _parsed(text).values.items() >= values.items()


def _notes(text: str, key: str) -> list[str]:
    noted = ((line, line.removeprefix(_BEFORE)) for line in text.split("\n") if line.startswith(_BEFORE))
    return [line for line, old in noted if old == f"-{key}" or _sets(old, key)]


def _sets(line: str, key: str) -> bool:
    found = _ASSIGNMENT.match(line)
    return found is not None and found[1] == key


def _with_line(text: str, key: str, line: str, *, is_noted: bool = False) -> str:
    """Replace the line that counts for a variable, which is its last one; or add one. An empty line removes it."""
    lines = text.removesuffix("\n").split("\n") if text else []
    places = [at for at, one in enumerate(lines) if _sets(one, key)]
    at = places[-1] if places else len(lines)
    new = []
    if is_noted:
        old = lines[at].strip() if places else f"-{key}"
        new.append(f"{_BEFORE}{old}")
    if line:
        new.append(line)
    lines[at : at + 1] = new
    return "".join(f"{one}\n" for one in lines)
