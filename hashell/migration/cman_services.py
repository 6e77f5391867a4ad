"""Services of rgmanager, with their failover domains and recovery, as groups with constraints."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

import msgspec

from hashell.migration import objects
from hashell.migration.cman_agents import primitive_of
from hashell.migration.findings import Findings
from hashell.migration.heartbeat.primitives import Names, attributes
from hashelld.cib.document import Object
from hashelld.cib.xml.tree import Element
from hashelld.model.constraint import Colocation, Order
from hashelld.model.ids import ConstraintId, ResourceId
from hashelld.model.resource import Group, Primitive


_ORDER: Final = ("lvm", "fs", "clusterfs", "netfs", "nfsexport", "nfsclient", "ip", "smb", "script")
"""rgmanager starts the children of a service by type, and then all others as they are written."""
_STEP: Final = 10
_HIGHEST: Final = 1_010
"""The score of priority 1 is 1000; each further priority is worth 10 less."""
_FORGETS: Final = "60s"
"""rgmanager forgot a failure at once; without a limit, the node stays barred until resource cleanup."""


class Domain(msgspec.Struct, frozen=True, kw_only=True):
    """A failover domain."""

    priorities: dict[str, int]
    is_ordered: bool
    is_restricted: bool
    returns: bool


class _Service(msgspec.Struct, frozen=True):
    element: Element
    id: str


def services_of(rm: Element, nodes: tuple[str, ...], source: str, names: Names, findings: Findings) -> list[Object]:
    """Everything in <rm>, in the order of the file."""
    made = _Services(rm, nodes, source, names, findings)
    return made.objects


class _Services:
    def __init__(self, rm: Element, nodes: tuple[str, ...], source: str, names: Names, findings: Findings) -> None:
        self.objects: list[Object] = []
        self._nodes, self._source, self._names, self._findings = nodes, source, names, findings
        self._shared = {(one.tag, _key(one)): one for block in rm.all("resources") for one in block.children}
        self._domains = {
            one.get("name") or "": _domain(one)
            for block in rm.all("failoverdomains")
            for one in block.all("failoverdomain")
        }
        services = [self._service(one) for one in rm.children if one.tag in ("service", "group", "vm")]
        found = [service for service in services if service is not None]
        for service in found:
            self._relations(service, found)

    def _at(self, element: Element) -> str:
        return f"{self._source}:{element.line}"

    def _service(self, element: Element) -> _Service | None:
        """A service and its constraints."""
        name = element.get("name") or element.tag
        inner = [element] if element.tag == "vm" else list(self._resources(element, is_top=True))
        members = [
            made for one in inner if (made := primitive_of(one, self._at(one), self._names, self._findings)) is not None
        ]
        if not members:
            self._findings.notice(self._at(element), f"{element.tag} {name}: nothing in it can be taken over")
            return None
        domain = self._domain_of(element, name)
        meta = {**self._recovery(element), "resource-stickiness": "0" if domain and domain.returns else "INFINITY"}
        if element.get("autostart") == "0":
            meta["target-role"] = "Stopped"
        if element.get("recovery") in ("disable", "restart-disable"):
            self._findings.notice(self._at(element), f"{name}: after a failure it stays stopped (on-fail=stop)")
            members = [_stopping(member) for member in members]
        service = members[0].id if element.tag == "vm" else ResourceId(self._names.new(name))
        self.objects += [objects.with_meta(members[0], meta)] if element.tag == "vm" else members
        if element.tag != "vm":
            ids = tuple(member.id for member in members)
            self.objects.append(Group(id=service, members=ids, meta=attributes(tuple(meta.items()))))
        self._places(service, domain)
        return _Service(element, service)

    def _resources(self, parent: Element, *, is_top: bool = False) -> Iterator[Element]:
        """Parents before children; those of a service by type."""
        children = [self._resolved(one) for one in parent.children if one.tag != "action"]
        if is_top:
            children.sort(key=lambda one: _ORDER.index(one.tag) if one.tag in _ORDER else len(_ORDER))
        for one in children:
            yield one
            yield from self._resources(one)

    def _resolved(self, one: Element) -> Element:
        """What a reference means, with the children that stand here."""
        ref = one.get("ref")
        if ref is None:
            return one
        found = self._shared.get((one.tag, ref))
        if found is None:
            self._findings.notice(self._at(one), f"there is no {one.tag} '{ref}' in <resources>")
            return one
        own = {key: value for key, value in one.attributes.items() if key != "ref"}
        children = [*found.children, *one.children]
        return Element(found.tag, {**found.attributes, **own}, one.line, children)

    def _domain_of(self, element: Element, name: str) -> Domain | None:
        wanted = element.get("domain")
        if wanted and wanted not in self._domains:
            self._findings.notice(self._at(element), f"{name}: there is no failoverdomain '{wanted}'; it runs anywhere")
        return self._domains.get(wanted or "")

    def _places(self, resource: str, domain: Domain | None) -> None:
        if domain is None:
            return
        for node in self._nodes:
            priority = domain.priorities.get(node)
            if priority is not None:
                score = str(_HIGHEST - _STEP * (priority if domain.is_ordered else 1))
                self.objects.append(objects.prefers(resource, node, score, self._names))
            elif domain.is_restricted:
                self.objects.append(objects.prefers(resource, node, "-inf", self._names))

    def _recovery(self, element: Element) -> dict[str, str]:
        if element.get("recovery") == "relocate":
            return {"migration-threshold": "1", "failure-timeout": _FORGETS}
        restarts = element.get("max_restarts") or "0"
        if not restarts.isdigit() or restarts == "0":
            return {}
        return {
            "migration-threshold": str(int(restarts) + 1),
            "failure-timeout": f"{element.get('restart_expire_time') or '0'}s",
        }

    def _relations(self, service: _Service, services: list[_Service]) -> None:
        """What a service demands of others."""
        element, name = service.element, service.id
        if element.get("exclusive") == "1":
            others = [other.id for other in services if other.id != name]
            text = f"{name}: exclusive keeps all other services away from its node, also those that run there now"
            self._findings.notice(self._at(element), text)
            self.objects += [self._apart(name, other) for other in others]
        depend = (element.get("depend") or "").partition(":")[2]
        first = next((other.id for other in services if other.element.get("name") == depend), None)
        if depend and first is None:
            self._findings.notice(self._at(element), f"{name}: there is no service '{depend}' on which it could depend")
        elif first is not None:
            is_soft = element.get("depend_mode") == "soft"
            self.objects.append(
                Order(
                    id=ConstraintId(self._names.new(f"{first}-before-{name}")),
                    first=ResourceId(first),
                    then=ResourceId(name),
                    symmetrical=False if is_soft else None,
                )
            )

    def _apart(self, name: str, other: str) -> Colocation:
        return Colocation(
            id=ConstraintId(self._names.new(f"{name}-without-{other}")),
            score="-inf",
            resource=ResourceId(name),
            with_resource=ResourceId(other),
        )


def _key(one: Element) -> str:
    """What a `ref` names: the address of an ip, the name of all others."""
    return one.get("address") or "" if one.tag == "ip" else one.get("name") or ""


def _domain(one: Element) -> Domain:
    nodes = {node.get("name") or "": node.get("priority") or "1" for node in one.all("failoverdomainnode")}
    is_ordered = one.get("ordered") == "1"
    return Domain(
        priorities={node: int(priority) if priority.isdigit() else 1 for node, priority in nodes.items()},
        is_ordered=is_ordered,
        is_restricted=one.get("restricted") == "1",
        returns=is_ordered and one.get("nofailback") != "1",
    )


def _stopping(member: Primitive) -> Primitive:
    """The primitive, stopped for good when its monitor fails."""
    operations = tuple(
        objects.operation("monitor", **{p.name.replace("-", "_"): p.value or "" for p in one.options}, on_fail="stop")
        if one.name == "monitor"
        else one
        for one in member.operations
    )
    return msgspec.structs.replace(member, operations=operations)
