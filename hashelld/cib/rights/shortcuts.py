"""Shortcuts for XPaths in access rights. For example, meta:vip stands for the meta attributes of vip."""

from __future__ import annotations

import re
from typing import Final

import msgspec


class _Shortcut(msgspec.Struct, frozen=True):
    """The XPath of a shortcut. `{}` is replaced by the names after the colons."""

    path: str
    """The XPath. If it contains `{}`, a name is required."""
    more: str = ""
    """Appended to the XPath if a further name is given."""


SHORTCUTS: Final = {
    "meta": _Shortcut("//primitive[@id='{}']/meta_attributes", "/nvpair[@name='{}']"),
    "params": _Shortcut("//primitive[@id='{}']/instance_attributes", "/nvpair[@name='{}']"),
    "utilization": _Shortcut("//primitive[@id='{}']/utilization"),
    "location": _Shortcut("//rsc_location[@id='cli-prefer-{0}' and @rsc='{0}']"),
    "property": _Shortcut("//crm_config/cluster_property_set", "/nvpair[@name='{}']"),
    "nodeattr": _Shortcut("//nodes/node/instance_attributes", "/nvpair[@name='{}']"),
    "nodeutil": _Shortcut("//nodes/node/utilization", "[@uname='{}']"),
    "node": _Shortcut("//nodes/node", "[@uname='{}']"),
    "status": _Shortcut("/cib/status"),
    "cib": _Shortcut("/cib"),
}
_NAME: Final = r"[^'\"]+"
_OF_RESOURCES: Final = frozenset({"meta", "params", "utilization", "location"})


def xpath_of(kind: str, names: list[str]) -> str | None:
    """The XPath of a shortcut; None if there is no such shortcut or the number of names is wrong."""
    shortcut = SHORTCUTS.get(kind)
    if shortcut is None or any(not re.fullmatch(_NAME, name) for name in names):
        return None
    own = 1 if "{" in shortcut.path else 0
    if len(names) < own or len(names) > own + bool(shortcut.more):
        return None
    return shortcut.path.format(*names) + (shortcut.more.format(names[own]) if len(names) > own else "")


def shortcut_of(xpath: str) -> str | None:
    """The shortcut for an XPath; None if there is none."""
    for kind, shortcut in SHORTCUTS.items():
        match = _pattern(shortcut).fullmatch(xpath)
        if match is None:
            continue
        names = [name for name in match.groups() if name is not None]
        if ":" not in "".join(names):
            return ":".join((kind, *names))
    return None


def _pattern(shortcut: _Shortcut) -> re.Pattern[str]:
    path = re.escape(shortcut.path).replace(r"\{\}", f"({_NAME})").replace(r"\{0\}", f"({_NAME})", 1)
    path = path.replace(r"\{0\}", r"\1")
    more = re.escape(shortcut.more).replace(r"\{\}", f"({_NAME})")
    return re.compile(f"{path}(?:{more})?" if more else path)


def xpath_of_id(name: str) -> str:
    """The XPath that selects the same as a reference to this id, but needs no such object."""
    return f"//*[@id='{name}']"


def renamed_xpath(xpath: str, old: str, new: str) -> str:
    """The XPath with a resource's new id. Only XPaths that have a shortcut, or stand for a reference, are changed."""
    if xpath == xpath_of_id(old):
        return xpath_of_id(new)
    kind, *names = (shortcut_of(xpath) or "").split(":")
    if kind in _OF_RESOURCES and names[0] == old:
        return xpath_of(kind, [new, *names[1:]]) or xpath
    return xpath
