"""The resources of each service of rgmanager, with references resolved, in the order of their start."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

import msgspec

from hashell.migration.tags import Tag


_BELOW_FS: Final = ("fs", "clusterfs", "nfsexport")
_ORDERS: Final = {
    "service": ("lvm", "fs", "clusterfs", "netfs", "nfsexport", "nfsclient", "ip", "smb", "script"),
    "fs": _BELOW_FS,
    "clusterfs": _BELOW_FS,
    "nfsserver": ("nfsclient", "ip"),
}
"""Below these, rgmanager starts the children by type, and then all others as they are written."""
_ONCE_ONLY: Final = frozenset({"ip", "fs", "lvm", "drbd", "nfsserver", "oracledb", "vm", "service"})
"""rgmanager refuses a second reference to these. Two resources for one file system would mount it on two nodes."""
_KEYS: Final = {"ip": "address", "SAPInstance": "InstanceName", "SAPDatabase": "SID", "db2": "instance"}
"""What a reference names, if it is not `name`."""
_SERVICES: Final = ("service", "group", "resourcegroup")
_NO_SERVICES: Final = ("resources", "failoverdomains", "events", "resource-defaults", "dependencies")
"""Whatever else stands in <rm> was kept running, also if it is of a kind that a vendor added."""


class Member(msgspec.Struct, frozen=True):
    """A resource of a service."""

    tag: Tag
    above: tuple[Tag, ...]
    """Its parents, the nearest first; the service is the last. Empty for a resource that is a service itself."""


class Service(msgspec.Struct, frozen=True, eq=False):
    """A service, or a virtual machine outside of any."""

    tag: Tag
    members: tuple[Member, ...]

    @property
    def name(self) -> str:
        """Its name in the file."""
        return self.tag.get("name") or self.tag.name

    @property
    def is_single(self) -> bool:
        """Is it one resource, and no group?"""
        return self.tag.name not in _SERVICES


class Trees:
    """Reads the services of <rm>."""

    def __init__(self, rm: Tag) -> None:
        self._defined = [one for block in rm.all("resources") for one in block.children]
        self._users: dict[Tag, str] = {}
        tops = (self._resolved(one, "") for one in rm.children if one.name not in _NO_SERVICES)
        self.services = [self._service(top) for top in tops if top is not None]
        for unused in (one for one in self._defined if one not in self._users):
            unused.entry.ignore("no service uses this resource", whole=True)

    def _service(self, top: Tag) -> Service:
        name = top.get("name")
        if top.name in _SERVICES:
            return Service(top, tuple(self._below((top,), _ORDERS["service"], name)))
        return Service(top, (Member(top, ()), *self._below((top,), (), name)))

    def _below(self, above: tuple[Tag, ...], order: tuple[str, ...], service: str) -> Iterator[Member]:
        found = (self._resolved(one, service) for one in above[0].children if one.name != "action")
        children = [one for one in found if one is not None]
        for one in sorted(children, key=lambda one: order.index(one.name) if one.name in order else len(order)):
            yield Member(one, above)
            yield from self._below((one, *above), _ORDERS.get(one.name, ()), service)

    def _resolved(self, one: Tag, service: str) -> Tag | None:
        """What a reference means, with the children that stand here; None if rgmanager left it out, too."""
        ref = one.get("ref")
        if not ref:
            return one
        alike = [tag for tag in self._defined if tag.name == one.name]
        key = _KEYS.get(one.name, "name")
        found = next((tag for tag in alike if tag.get(key) == ref), None)
        found = found or next(
            (tag for tag in alike if key == "address" and tag.get(key).partition("/")[0] == ref), None
        )
        if found is None:
            text = f"there is no {one.name} '{ref}' in <resources>: it is left out with all that is in it"
            one.entry.notice(text, whole=True)
            return None
        if found in self._users and one.name in _ONCE_ONLY:
            text = (
                f"{one.name} {ref} belongs to {self._users[found]}, and rgmanager allows only one use: it is left out"
            )
            one.entry.notice(f"{text} here, with all that is in it", whole=True)
            return None
        self._users[found] = service
        one.take("ref")
        found.take(key)
        found.ignore("the reference has another value", *one.attributes)
        own = {name: value for name, value in one.attributes.items() if name != "ref"}
        return Tag(one.name, one.entry, found.attributes | own, (*found.all("action"), *one.children))
