"""Asks systemd about units, and about those that they start. Nothing is started or changed."""

from __future__ import annotations

import re
import time
from collections.abc import Iterable, Iterator
from typing import Final

import msgspec

from hashell.client.output import output_of


_BOOT_TARGETS: Final = """
    default graphical multi-user basic sysinit sockets timers paths swap slices local-fs remote-fs cryptsetup
    remote-cryptsetup getty machines network network-online resource-agents-deps
"""
_OTHER_TARGETS: Final = """
    network-pre local-fs-pre remote-fs-pre cryptsetup-pre nss-lookup nss-user-lookup rpcbind time-set time-sync
    boot-complete
"""
AT_BOOT: Final = frozenset(
    (*(f"{name}.target" for name in _BOOT_TARGETS.split()), "hashelld.service", "pacemaker.service", "corosync.service")
)
"""What these units start runs on every node."""
_OF_SYSTEM: Final = frozenset(
    (
        *(f"{name}.target" for name in _OTHER_TARGETS.split()),
        *("-.mount", "tmp.mount", "dbus.service", "dbus.socket", "syslog.socket"),
    )
)
"""With `AT_BOOT`, systemd's special units that services name, and the one that PrivateTmp= adds."""
_OWN_HELPER: Final = re.compile(r"systemd-(?!nspawn@|cryptsetup@)|blockdev@|(proc|sys|dev)-.*\.(auto)?mount$")
"""Programs of systemd, and file systems of the kernel. A container or an open disk belongs to a service."""
_NAME: Final = re.compile(r"[\w:.\\-]+(@[\w:.\\@-]+)?\.[a-z]+", re.ASCII)
"""systemctl gives up at a template or another invalid name, and expands wildcards."""
_PULLS: Final = ("Wants", "Requires", "BindsTo", "Upholds")
_PULLED_BY: Final = ("WantedBy", "RequiredBy", "BoundBy", "UpheldBy")
_STOPS_WITH: Final = ("PartOf", "BindsTo", "Requires", "Requisite", "StopPropagatedFrom")
_PROPERTIES: Final = (
    *_PULLS, *_PULLED_BY, *_STOPS_WITH, "Id", "Names", "LoadState", "FragmentPath", "SourcePath",
    "Triggers", "TriggeredBy", "StopWhenUnneeded", "Type", "RemainAfterExit", "ExecStart", "ExecStop", "ExecStopPost",
    "TasksCurrent", "Persistent", "TimersCalendar", "Where",
)  # fmt: skip


class UnitFacts(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True):
    """A unit as systemd has loaded it, with its drop-ins. Nodes send this to shells of other releases."""

    name: str
    aliases: tuple[str, ...] = ()
    can_start: bool = True
    """Not if it is missing or masked, or if it is only a mount that another program has made."""
    is_init_script: bool = False
    pulls: tuple[str, ...] = ()
    """The units that its start also starts."""
    pulled_by: tuple[str, ...] = ()
    triggers: tuple[str, ...] = ()
    triggered_by: tuple[str, ...] = ()
    stops_with: tuple[str, ...] = ()
    """The units whose stop also stops it."""
    binds_to: tuple[str, ...] = ()
    """Those of them whose death does so, too."""
    upholds: tuple[str, ...] = ()
    stops_unneeded: bool = False
    is_oneshot: bool = False
    remains: bool = False
    """It stays active after its program has exited."""
    does_nothing: bool = False
    """Its program is `true`: it only starts other units."""
    has_work_at_stop: bool = False
    """It has a command for its stop, or processes."""
    catches_up: bool = False
    """A timer that makes up for the times at which it was stopped."""
    mount_point: str = ""

    @property
    def kind(self) -> str:
        """`service`, `mount` and so on."""
        return self.name.rpartition(".")[2]


def is_of_system(name: str) -> bool:
    """Does every machine have this unit for its own sake, whichever service names it?"""
    if name in AT_BOOT or name in _OF_SYSTEM:
        return True
    return name.endswith((".slice", ".device", ".scope")) or _OWN_HELPER.match(name) is not None


def read_units(systemctl: str, names: Iterable[str], limit_s: float) -> tuple[UnitFacts, ...] | None:
    """These units, what they start, and what else starts that. Empty where no systemd runs.

    None if the answers are incomplete: a unit that starts at boot would then be taken for one that is left behind.
    """
    end_s = time.monotonic() + limit_s
    roots = {name for name in names if _NAME.fullmatch(name)}
    found: dict[str, UnitFacts] = {}
    asked: set[str] = set()
    wanted = roots
    while wanted:
        command = (systemctl, "show", "-p", ",".join(_PROPERTIES), "--", *sorted(wanted))
        try:
            ended = output_of(command, timeout_s=max(0.0, end_s - time.monotonic()))
        except OSError:
            return None if found else ()
        if ended.code != 0:
            return None if ended.is_late or ended.out or found else ()
        asked |= wanted
        found |= {name: unit for unit in units_in(ended.out) for name in (unit.name, *unit.aliases)}
        wanted = _related(roots, found) - asked - found.keys()
    return tuple(dict.fromkeys(found.values()))


def _related(roots: set[str], found: dict[str, UnitFacts]) -> set[str]:
    """First down to all that the roots start, then up towards the boot. Both end at a unit that the boot starts."""
    names = set(roots)
    for is_upwards in (False, True):
        left = list(names)
        while left:
            name = left.pop()
            unit = found.get(name)
            if unit is None or (name not in roots and not AT_BOOT.isdisjoint(unit.pulled_by)):
                continue
            if not is_upwards:
                others = (*unit.pulls, *unit.triggers)
            else:
                others = () if name in roots else (*unit.pulled_by, *unit.triggered_by)
            new = {one for one in others if one not in names and (is_upwards or not is_of_system(one))} - AT_BOOT
            names |= new
            left += new
    return names


def units_in(text: str) -> Iterator[UnitFacts]:
    """The units in the output of `systemctl show`."""
    for block in text.split("\n\n"):
        shown: dict[str, list[str]] = {}
        for line in block.split("\n"):
            key, _, value = line.partition("=")
            shown.setdefault(key, []).extend([value] if value else ())
        if shown.get("Id"):
            yield _unit_of(shown)


def _unit_of(shown: dict[str, list[str]]) -> UnitFacts:
    def value(key: str) -> str:
        return "\n".join(shown.get(key, ()))

    def units(*keys: str) -> tuple[str, ...]:
        return tuple(sorted({name for key in keys for name in _names_in(value(key))}))

    name, commands, tasks = value("Id"), shown.get("ExecStart", []), value("TasksCurrent")
    has_processes = tasks.isdecimal() and 0 < int(tasks[:20]) < (1 << 64) - 1
    return UnitFacts(
        name=name,
        aliases=tuple(one for one in units("Names") if one != name),
        can_start=value("LoadState") == "loaded" and bool(value("FragmentPath")),
        is_init_script="/init.d/" in value("SourcePath"),
        pulls=units(*_PULLS),
        pulled_by=units(*_PULLED_BY),
        triggers=units("Triggers"),
        triggered_by=units("TriggeredBy"),
        stops_with=units(*_STOPS_WITH),
        binds_to=units("BindsTo"),
        upholds=units("Upholds"),
        stops_unneeded=value("StopWhenUnneeded") == "yes",
        is_oneshot=value("Type") == "oneshot",
        remains=value("RemainAfterExit") == "yes",
        does_nothing=all(re.match(r"\{ path=(\S*/)?true ;", one) for one in commands) and bool(commands),
        has_work_at_stop=bool(value("ExecStop") or value("ExecStopPost")) or has_processes,
        catches_up=value("Persistent") == "yes" and bool(value("TimersCalendar")),
        mount_point=value("Where"),
    )


def _names_in(text: str) -> list[str]:
    """systemctl may put a name with a backslash into quotes, as for a shell."""
    return [word[1:-1].replace("\\\\", "\\") if word.startswith('"') else word for word in text.split()]
