"""Services of rgmanager, with their failover domains and recovery, as groups with constraints."""

from __future__ import annotations

from collections.abc import Callable
from itertools import pairwise
from typing import Final

import msgspec

from hashell.migration import objects
from hashell.migration.account import Account
from hashell.migration.cman.agents import NFS_SERVER, Surroundings, Wanted, is_unlocked, wanted_for
from hashell.migration.cman.domains import NEVER, Domain, domain_of, ignore_unused
from hashell.migration.cman.operations import operations_of
from hashell.migration.cman.trees import Member, Service, Trees
from hashell.migration.names import Names, attributes
from hashell.migration.reasons import LOGS
from hashell.migration.tags import Tag
from hashelld.cib.document import Object
from hashelld.model.constraint import Colocation, Order
from hashelld.model.ids import ConstraintId, ResourceId
from hashelld.model.resource import Clone, Group, Primitive


_FORGETS: Final = "60s"
"""rgmanager forgot a failure at once; without a limit, the node stays barred until resource cleanup."""
_SUBTREE: Final = "__independent_subtree"
_PROMOTABLE: Final = {"promotable": "true", "promoted-max": "1", "clone-max": "2", "notify": "true"}

Meta = dict[str, str]
_Step = tuple[Tag | None, Primitive]
"""A primitive in the order of the start, with the root of its independent subtree."""


class _Part(msgspec.Struct, frozen=True, eq=False):
    """A resource of a service, and what it has become."""

    member: Member
    primitives: list[Primitive]
    is_lost: bool = False


def services_of(
    rm: Tag, nodes: tuple[str, ...], names: Names, exists: Callable[[str], bool], account: Account
) -> list[Object]:
    """Everything in <rm>, in the order of the file."""
    rm.ignore(LOGS, "log_level", "log_facility")
    rm.ignore("each monitor has its own timer", "status_poll_interval", "status_child_max", "transition_throttling")
    if rm.is_on("disabled"):
        rm.entry.notice("rgmanager is disabled, so its services are left out", whole=True)
        return []
    rm.ignore("it is switched off", "disabled")
    services = Trees(rm).services
    writer = _Writer(services, names, exists, account)
    writer.write({service: domain_of(service.tag, rm, nodes) for service in services})
    if writer.objects:
        text = "every operation gets a timeout, which rgmanager did not enforce; a stop that takes longer gets the node"
        account.notice(rm.entry.where, f"{text} fenced, so raise the timeouts of slow resources")
    ignore_unused(rm, [service.tag for service in services])
    return writer.objects


class _Writer:
    def __init__(self, services: list[Service], names: Names, exists: Callable[[str], bool], account: Account) -> None:
        self.objects: list[Object] = []
        self._services, self._names, self._exists, self._account = services, names, exists, account
        tags = [member.tag for service in services for member in service.members]
        self._fsids = {tag.get("mountpoint"): tag.get("fsid") for tag in tags if tag.get("fsid")}
        self._groups = {service: names.new(service.name) for service in services if not service.is_single}
        """Services get their names first: clusvcadm and its users know these, and a resource is often called alike."""
        self._ids: dict[Service, str] = {}
        self._clones: dict[str, str] = {}
        """What several services share, by the id that it would like to have."""
        self._first_users: dict[tuple[object, ...], Service] = {}

    def write(self, domains: dict[Service, Domain]) -> None:
        for service in self._services:
            if service not in self._ids:
                self._service(service, domains)
        for service in self._ids:
            self._exclusive(service)
            self._depend(service)

    def _service(self, service: Service, domains: dict[Service, Domain]) -> None:
        parts = [self._part(member, service) for member in service.members]
        lost = [part.member.tag for part in parts if part.is_lost]
        copies = _copies(service, domains)
        recovery = _recovery(service.tag)
        meta = recovery | _start(service, domains[service], is_whole=not lost)
        if any(part.primitives for part in parts):
            self._ids[service] = self._arranged(
                service, parts, meta if len(copies) == 1 else recovery, domains[service]
            )
            self._place(service, copies, domains, meta)
        elif not lost:
            service.tag.entry.notice(
                f"{service.tag.name} {service.name} has no resource, and is left out", whole=True, warns=False
            )
        for tag in lost:
            stays = f"; the rest of {service.name} stays stopped" if service in self._ids else ""
            text = f"no agent is known that does the same{stays}. Add an agent or a systemd unit for it by hand"
            tag.entry.lose(f"{tag.name} {tag.get('name') or tag.get('vmid')}: {text}")
            for attribute in tag.attributes.values():
                attribute.entry.ignore("its resource is lost")

    def _part(self, member: Member, service: Service) -> _Part:
        tags = tuple(one.tag for one in service.members)
        around = Surroundings(above=member.above, service=tags, exists=self._exists, fsids=self._fsids)
        wanted = wanted_for(member.tag, around)
        if wanted is None:
            return _Part(member, [], is_lost=True)
        member.tag.ignore("every operation has a timeout", "__enforce_timeouts")
        return _Part(member, [self._primitive(one, member.tag, service) for one in wanted])

    def _primitive(self, wanted: Wanted, tag: Tag | None, service: Service) -> Primitive:
        params = tuple((key, value) for key, value in wanted.params.items() if value)
        first = self._first_users.setdefault((wanted.agent, params), service)
        if first is not service and tag is not None and (tag.name != "clusterfs" or is_unlocked(tag)):
            text = f"{first.name} has it, too; each service gets its own resource. If both can run on one node, a stop"
            self._account.notice(tag.entry.where, f"{tag.name} {wanted.name}: {text} of one hits both: use a clone")
        stays_stopped = service.tag.get("recovery") in ("disable", "restart-disable")
        return Primitive(
            id=ResourceId(wanted.name),
            agent=wanted.agent,
            params=attributes(params),
            meta=attributes(tuple(wanted.meta.items())),
            operations=operations_of(tag, wanted.agent, stays_stopped=stays_stopped, migrates=bool(wanted.meta)),
        )

    def _arranged(self, service: Service, parts: list[_Part], meta: Meta, domain: Domain) -> str:
        """Add the primitives as a group, with the clones that it needs and its independent subtrees. Returns its id."""
        parts = [part for part in parts if part.primitives]
        clones = [part for part in parts if _is_clone(part, parts)]
        needed = {self._clone(part.primitives[0]): part.member.tag.name == "drbd" for part in clones}
        for clone in (clone for clone, is_promoted in needed.items() if is_promoted):
            self._locate(clone, {node: score for node, score in domain.scores.items() if score == NEVER})
        rest = [part for part in parts if part not in clones]
        if not rest:
            service.tag.entry.notice(
                f"{service.name} has only resources that become clones on all nodes", whole=True, warns=False
            )
            for key in ("autostart", "recovery", "max_restarts"):
                service.tag.notice(key, "it does not apply to clones: they are started, and restarted after a failure")
            return next(reversed(needed))
        steps = [(_subtree_of(part.member), self._named(one)) for part in rest for one in part.primitives]
        roots = dict.fromkeys(root for root, _ in steps)
        main = None if None in roots else steps[0][0]
        steps = [*((main, server) for server in self._nfs_server(service, needed)), *steps]
        members = [one for root, one in steps if root is main]
        group = self._groups.get(service) or (self._names.new(service.name) if len(members) > 1 else "")
        name = self._grouped(members, group, meta)
        service.tag.take("name")
        subtrees = [self._subtree(root, steps, name, meta) for root in roots if root is not None and root is not main]
        self._keep_order(steps, main)
        for clone, is_promoted in needed.items():
            self._colocate(name, clone, is_promoted=is_promoted)
            action = "promote" if is_promoted else None
            self.objects += [self._order(clone, one, first_action=action) for one in (name, *subtrees)]
        return name

    def _named(self, primitive: Primitive) -> Primitive:
        return msgspec.structs.replace(primitive, id=ResourceId(self._names.new(primitive.id)))

    def _grouped(self, members: list[Primitive], name: str, meta: Meta) -> str:
        """Add a group with this id or, without an id, the one primitive."""
        if not name:
            self.objects.append(objects.with_meta(members[0], meta))
            return members[0].id
        group, ids = ResourceId(name), tuple(member.id for member in members)
        self.objects += [*members, Group(id=group, members=ids, meta=attributes(tuple(meta.items())))]
        return group

    def _subtree(self, root: Tag, steps: list[_Step], service: str, meta: Meta) -> str:
        """It is restarted alone. With the value 2, it stays stopped rather than move its service."""
        members = [one for tag, one in steps if tag is root]
        own = _restarts(root, "__max_restarts", "__restart_expire_time")
        own = own if root.take(_SUBTREE) == "1" else {"critical": "false", "migration-threshold": "1"} | own
        own |= {key: value for key, value in meta.items() if key == "target-role"}
        name = self._grouped(members, self._names.new(f"{service}-{members[0].id}") if len(members) > 1 else "", own)
        self._colocate(name, service)
        return name

    def _keep_order(self, steps: list[_Step], main: Tag | None) -> None:
        """A subtree needs what starts before it in the service. What comes after it only waits for it."""
        needed = ""
        for (before_root, before), (root, one) in pairwise(steps):
            needed = before.id if before_root is main else needed
            if root is not before_root and root is not main and needed:
                self.objects.append(self._order(needed, one.id))
            if root is not before_root and before_root is not main:
                self.objects.append(msgspec.structs.replace(self._order(before.id, one.id), kind="Optional"))

    def _colocate(self, name: str, other: str, *, score: str = "inf", is_promoted: bool = False) -> None:
        self.objects.append(
            Colocation(
                id=ConstraintId(self._names.new(f"{name}-{'without' if score == NEVER else 'with'}-{other}")),
                score=score,
                resource=ResourceId(name),
                with_resource=ResourceId(other),
                with_role="Promoted" if is_promoted else None,
            )
        )

    def _locate(self, name: str, scores: dict[str, str]) -> None:
        self.objects += [objects.prefers(name, node, score, self._names) for node, score in scores.items()]

    def _order(self, first: str, then: str, *, first_action: str | None = None, is_soft: bool = False) -> Order:
        return Order(
            id=ConstraintId(self._names.new(f"{first}-before-{then}")),
            first=ResourceId(first),
            then=ResourceId(then),
            first_action=first_action,
            then_action="start" if first_action else None,
            symmetrical=False if is_soft else None,
        )

    def _clone(self, primitive: Primitive) -> str:
        """The clone of a primitive, which all services share."""
        if primitive.id not in self._clones:
            is_promotable = primitive.agent is not None and primitive.agent.type == "drbd"
            child = self._grouped([self._named(primitive)], "", {})
            self._clones[primitive.id] = self._cloned(child, _PROMOTABLE if is_promotable else {})
        return self._clones[primitive.id]

    def _cloned(self, child: str, meta: Meta) -> str:
        name = ResourceId(self._names.new(f"{child}-clone"))
        pairs = tuple(({"interleave": "true"} | meta).items())
        self.objects.append(Clone(id=name, child=ResourceId(child), meta=attributes(pairs)))
        return name

    def _nfs_server(self, service: Service, needed: dict[str, bool]) -> list[Primitive]:
        """Exports need the server. A node has only one, so it is a clone if several services export."""
        service.tag.ignore("exportfs needs no cache", "nfs_client_cache")
        service.tag.ignore("it is switched off", "nfslock")
        if service.tag.is_on("nfslock"):
            service.tag.notice(
                "nfslock", "locks move along only if nfsserver has nfs_shared_infodir on the shared disk"
            )
        if not _needs_nfs(service):
            return []
        server = self._primitive(Wanted("nfsserver", NFS_SERVER), None, service)
        if sum(map(_needs_nfs, self._services)) == 1:
            return [self._named(server)]
        needed[self._clone(server)] = False
        return []

    def _place(self, service: Service, copies: list[Service], domains: dict[Service, Domain], meta: Meta) -> None:
        """Add the locations. Equal services that are each bound to another node become one clone."""
        scores = domains[service].scores
        if len(copies) > 1:
            clone = self._cloned(self._ids[service], {key: meta[key] for key in meta.keys() & {"target-role"}})
            self._ids |= dict.fromkeys(copies, clone)
            allowed = {domains[copy].only_node for copy in copies}
            scores = {node: NEVER for node in scores if node not in allowed}
            for copy in copies:
                text = f"{copy.tag.name} {copy.name} becomes the instance of {clone} on {domains[copy].only_node}"
                copy.tag.entry.notice(text, whole=copy is not service, warns=False)
        self._locate(self._ids[service], scores)

    def _exclusive(self, service: Service) -> None:
        name = self._ids[service]
        others = [other for other in dict.fromkeys(self._ids.values()) if other != name]
        service.tag.ignore("there is no other service", "exclusive")
        if not others or not service.tag.take_switch("exclusive"):
            return
        text = f"{name} and the other services never share a node; if too few nodes are left, one of them stops"
        service.tag.notice("exclusive", text, warns=False)
        for other in others:
            self._colocate(name, other, score=NEVER)

    def _depend(self, service: Service) -> None:
        tag = service.tag
        wanted = tag.get("depend").rpartition(":")[2]
        first = next((found for other, found in self._ids.items() if other.name == wanted), self._ids[service])
        if first == self._ids[service]:
            tag.notice("depend", f"there is no other service '{wanted}' on which {service.name} could depend")
            tag.ignore("it depends on no service", "depend_mode")
            return
        tag.take("depend")
        self.objects.append(self._order(first, self._ids[service], is_soft=tag.take("depend_mode") == "soft"))


def _is_clone(part: _Part, parts: list[_Part]) -> bool:
    """DRBD always is. A cluster file system is, unless it needs something that runs on one node."""
    tags = [one.member.tag for one in parts[: parts.index(part) + 1]]
    return part.member.tag.name == "drbd" or all(tag.name == "clusterfs" and not is_unlocked(tag) for tag in tags)


def _subtree_of(member: Member) -> Tag | None:
    """The outermost independent subtree in which a resource is."""
    tags = (member.tag, *member.above[:-1])
    if member.tag.get(_SUBTREE) == "0":
        member.tag.ignore("it is switched off", _SUBTREE)
    return next((tag for tag in reversed(tags) if tag.get(_SUBTREE) in ("1", "2")), None)


def _needs_nfs(service: Service) -> bool:
    tags = [member.tag for member in service.members]
    has_own = any(tag.name in ("nfsserver", "nfslock") or tag.get("file").endswith("/nfs") for tag in tags)
    return not has_own and (service.tag.is_on("nfslock") or any(tag.name == "nfsclient" for tag in tags))


def _copies(service: Service, domains: dict[Service, Domain]) -> list[Service]:
    """The services that differ from this one only in their name and in the one node to which they are bound."""

    def content(one: Service) -> object:
        own = {key: one.tag.get(key) for key in one.tag.attributes if key not in ("name", "domain")}
        inner = [(m.tag.name, len(m.above), {key: m.tag.get(key) for key in m.tag.attributes}) for m in one.members]
        return own, inner

    is_plain = all(m.tag.name not in ("drbd", "clusterfs") and not m.tag.get(_SUBTREE) for m in service.members)
    if not domains[service].only_node or not is_plain:
        return [service]
    return [other for other, domain in domains.items() if domain.only_node and content(other) == content(service)]


def _start(service: Service, domain: Domain, *, is_whole: bool) -> Meta:
    """A service of which something is lost must not start: that may be its storage."""
    tag = service.tag
    is_stopped = not is_whole or (bool(tag.get("autostart")) and not tag.take_switch("autostart"))
    tag.ignore("the service stays stopped", "autostart")
    stickiness = {"resource-stickiness": "0" if domain.returns else "INFINITY"}
    return stickiness | ({"target-role": "Stopped"} if is_stopped else {})


def _recovery(service: Tag) -> Meta:
    recovery = service.get("recovery") or "restart"
    if recovery in ("restart", "relocate"):
        service.take("recovery")
    elif recovery in ("disable", "restart-disable"):
        service.notice(
            "recovery", f"after a failure, {service.get('name')} stays stopped (on-fail=stop), not restarted"
        )
    if recovery == "restart":
        return _restarts(service, "max_restarts", "restart_expire_time")
    service.ignore("the service is not restarted where it has failed", "max_restarts", "restart_expire_time")
    return {"migration-threshold": "1", "failure-timeout": _FORGETS} if recovery == "relocate" else {}


def _restarts(tag: Tag, most: str, expiry: str) -> Meta:
    restarts = tag.take_number(most)
    if not restarts:
        tag.ignore("restarts are not counted", expiry)
        return {}
    return {"migration-threshold": str(restarts + 1), "failure-timeout": f"{tag.take_number(expiry) or 0}s"}
