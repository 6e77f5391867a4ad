"""The new hashelld.toml of each node, and how it differs from the old one. Pure."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Final

import msgspec

from hashell.cluster.config_files import Key, tables_in, timer_set_in, with_values
from hashell.errors import Refused
from hashelld.config.file import to_settings
from hashelld.config.timers import RESTART_GRACE_MS, TIMER_KEYS, TIMER_SETS
from hashelld.config.values import DaemonConfig
from hashelld.model.duration import format_duration, parse_duration
from hashelld.model.wording import listed
from hashelld.wire.log import Electorate


_NAME: Final = ("node", "name")
_FIXED: Final = (("node", "state"), ("node", "socket"), ("cluster", "key"), ("quorum", "disk", "path"))
"""A file that leaves these out does not change them."""
_LOCAL: Final = (
    ("node", "realtime"),
    ("watchdog", "mode"),
    ("watchdog", "device"),
    ("quorum", "ping"),
    *(("agents", key) for key in ("environment", "ocf_root", "secrets", "stand_in")),
    ("log", "file"),
)
"""These may differ from node to node."""
_OPTIONAL: Final = (("watchdog",), ("quorum", "disk"))
"""These tables switch something on, so none is made just for a key."""
_GRACE: Final = ("cluster", "restart_grace")
_TIMEOUT: Final = ("watchdog", "timeout")
_NONE: Final = "none"


class Difference(msgspec.Struct, frozen=True, kw_only=True):
    """A setting that gets another value on some nodes."""

    setting: str
    old: str
    new: str
    nodes: tuple[str, ...]


def for_nodes(given: str, present: Mapping[str, str]) -> tuple[dict[str, str], list[str]]:
    """The text for each node: `given`, with what is the node's own in its present file. Also notes on what was kept."""
    wanted, tables = tables_in(given), {node: tables_in(text) for node, text in present.items()}
    kept: dict[str, dict[Key, object]] = {node: {_NAME: _at(tables[node], _NAME)} for node in present}
    notes = []
    for key in (*_FIXED, *_LOCAL):
        values = _own_values(key, wanted, tables)
        others = [node for node, value in values.items() if value != _at(wanted, key)]
        for node in others:
            kept[node][key] = values[node]
        if others and key in _LOCAL:
            notes.append(f"{'.'.join(key)} stays as it is on {listed(others)}.")
    return {node: with_values(given, values) for node, values in kept.items()}, notes


def _own_values(key: Key, wanted: dict[str, object], tables: Mapping[str, dict[str, object]]) -> dict[str, object]:
    """The nodes that keep their value of a key, with these values."""
    is_optional = key[:-1] in _OPTIONAL
    if is_optional and _at(wanted, key[:-1]) is None:
        return {}
    values = {node: _at(own, key) for node, own in tables.items() if not is_optional or _at(own, key[:-1]) is not None}
    value, found = _at(wanted, key), list(values.values())
    is_new = value is not None and value not in found
    if key in _FIXED:
        return {} if is_new else values  # The checks refuse a new value.
    if all(one == found[0] for one in found):
        return values if key[0] == "node" and "node" not in wanted else {}
    if is_new:
        raise Refused(
            f"{'.'.join(key)} differs from node to node, and the file has yet another value. To change it, edit"
            " hashelld.toml on the node that is meant, and then run this command with that file."
        )
    return values


def with_timers(text: str, name: str) -> str:
    """The text with a set of timers. Keys that would override the set get its values, so that their comments stay.

    `restart_grace` and the watchdog's timeout are replaced if they are too short, or only followed the old `deadtime`.
    """
    chosen, tables = TIMER_SETS[name], tables_in(text)
    values: dict[Key, object] = {("cluster", "timers"): name}
    values |= {("cluster", key): getattr(chosen, key) for key in TIMER_KEYS if _at(tables, ("cluster", key))}
    old_ms, new_ms = timer_set_in(text).deadtime_ms, chosen.deadtime_ms
    grace = format_duration(max(RESTART_GRACE_MS, new_ms))
    for key, factor, usual in ((_GRACE, 1, grace), (_TIMEOUT, 2, chosen.watchdog_timeout)):
        own_ms = _ms(_at(tables, key))
        if own_ms and (own_ms < factor * new_ms or own_ms == factor * old_ms):
            values[key] = usual
    return with_values(text, values)


def differences(old: Mapping[str, DaemonConfig], new: Mapping[str, DaemonConfig]) -> tuple[Difference, ...]:
    """The settings that change, including those that follow from others."""
    found: dict[tuple[str, str, str], list[str]] = {}
    for node, config in new.items():
        before, after = _settings(old[node]), _settings(config)
        if old[node].environment != config.environment:  # The values may be secrets.
            after["agents.environment"] += " (changed)"
        for name in {**before, **after}:
            if before.get(name) != after.get(name):
                found.setdefault((name, before.get(name, _NONE), after.get(name, _NONE)), []).append(node)
    return tuple(
        Difference(setting=name, old=was, new=value, nodes=tuple(nodes)) for (name, was, value), nodes in found.items()
    )


def modes_of(electorate: Electorate) -> dict[str, str]:
    """The options of [quorum] that count only when a cluster is founded, as `cluster quorum set` takes them."""
    window_ms = electorate.last_man_standing_ms
    return {
        "two_node": "on" if electorate.two_node else "off",
        "wait_for_all": "on" if electorate.wait_for_all else "off",
        "auto_tie_breaker": " ".join(electorate.tie_order) or "off",
        "last_man_standing": "off" if window_ms is None else "on",
        **({} if window_ms is None else {"last_man_standing_window": format_duration(window_ms)}),
    }


def _settings(config: DaemonConfig) -> dict[str, str]:
    found = {f"cluster.{key}": format_duration(getattr(config, f"{key}_ms")) for key in (*TIMER_KEYS, _GRACE[1])}
    found["nodes"] = ", ".join(entry.name for entry in config.nodes)
    for entry in config.nodes:
        found[f"nodes.{entry.name}.addresses"] = ", ".join(entry.addresses)
        found[f"nodes.{entry.name}.port"] = str(entry.port)
        found[f"nodes.{entry.name}.votes"] = "none (remote)" if entry.is_remote else str(entry.votes)
    found |= {f"quorum.{mode}": value for mode, value in modes_of(config.founding).items()}
    delay = format_duration(to_settings(config).takeover_ms)
    found["quorum.takeover_delay"] = f"auto ({delay})" if config.takeover_delay_ms is None else delay
    if (ping := config.ping) is not None:
        found["quorum.ping"] = "; ".join(", ".join(group) for group in ping.targets.values())
        found["quorum.ping.require"] = str(ping.require)
        found["quorum.ping.interval"] = format_duration(ping.interval_ms)
        found["quorum.ping.timeout"] = format_duration(ping.timeout_ms)
    if (disk := config.disk) is not None:
        found |= {"quorum.disk.interval": format_duration(disk.interval_ms), "quorum.disk.tko": str(disk.tko)}
    if config.uses_sbd:
        found["watchdog.mode"] = "sbd"
    if (watchdog := config.watchdog) is not None:
        found |= {"watchdog.mode": watchdog.mode, "watchdog.device": watchdog.device}
        found["watchdog.timeout"] = format_duration(watchdog.timeout_ms)
        found["watchdog.stop_budget"] = format_duration(watchdog.stop_budget_ms)
    return found | {
        "node.realtime": str(config.realtime).lower(),
        "agents.environment": ", ".join(config.environment) or _NONE,
        "agents.ocf_root": config.ocf_root,
        "agents.secrets": config.secrets,
        "agents.stand_in": config.stand_in or _NONE,
        "log.file": config.log_file or _NONE,
    }


def _at(tables: object, key: Key) -> object:
    for part in key:
        tables = tables.get(part) if isinstance(tables, dict) else None
    return tables


def _ms(value: object) -> int:
    return (parse_duration(value) or 0) if isinstance(value, str) else 0
