"""`pcs cluster node add-remote`, `add-guest`, `remove-remote` and `remove-guest`: their part in the configuration.

pcs also has pcsd copy a key to the node, and start or stop pacemaker_remote there. hashell cannot do that. On
hashelld, a remote node is no resource: `cluster add --remote` and `cluster remove` do the whole work.
"""

from __future__ import annotations

from typing import Final

from msgspec.structs import replace

from hashell.cluster.host_names import reachable_address_of
from hashell.compat.pcs.job import Changed, Job, Own, Reply, own
from hashell.compat.pcs.line import joined, pairs, parts
from hashell.compat.pcs.refusal import PcsRefused, PcsUsage
from hashell.compat.pcs.resources import agents
from hashell.compat.pcs.resources.actions import unknown_options
from hashell.compat.pcs.resources.creating import FIRST, primitive
from hashell.compat.pcs.resources.removing import without, without_nodes_of
from hashell.compat.pcs.resources.values import put, with_values
from hashell.settings import HASHELLD
from hashelld.cib.document import Cib
from hashelld.cib.verify.verifier import REMOTE
from hashelld.model.addresses.hosts import is_address
from hashelld.model.ids import NodeId
from hashelld.model.resource import Primitive, value_of


_NAME: Final = "remote-node"
_ADDRESS: Final = "remote-addr"
_GUEST_OPTIONS: Final = (_ADDRESS, "remote-connect-timeout", "remote-port")


def _added(job: Job, cib: Cib, node: str, resource: str) -> Changed:
    steps = f"copy /etc/pacemaker/authkey to {node}, and enable and start pacemaker_remote there"
    is_agreed = job.is_forced or job.has("--skip-offline")
    if job.software not in ("", HASHELLD) and not is_agreed:
        raise PcsRefused(f"hashell cannot set up the node: {steps}, then use --skip-offline")
    return Changed(cib, (f"Only the configuration was changed: {steps}.",), expected={resource: True})


def _primitives(cib: Cib) -> list[Primitive]:
    return [one for one in cib.resources if isinstance(one, Primitive)]


def _names(resource: Primitive) -> set[str | None]:
    """The name and the address of the node that a resource makes."""
    if resource.agent == REMOTE:
        return {resource.id, value_of(resource.params, "server")}
    return {value_of(resource.meta, _NAME), value_of(resource.meta, _ADDRESS)}


def _check_new(cib: Cib, node: str, address: str) -> None:
    for name in (node, address):
        if cib.node(NodeId(name)) is not None or any(name in _names(one) for one in _primitives(cib)):
            raise PcsRefused(f"'{name}' already exists")


def add_remote(job: Job) -> Reply:
    """`cluster node add-remote NAME [ADDRESS] NAME=VALUE… op … meta …`."""
    if not job.words:
        raise PcsUsage
    node, *rest = job.words
    address = rest.pop(0) if rest and "=" not in rest[0] and rest[0] not in ("op", "meta") else node
    given = parts(rest, ("op", "meta"), FIRST)
    if "server" in pairs(joined(given, FIRST)):
        raise PcsRefused("invalid resource option 'server': give the address after the name of the node")
    _check_new(job.cib, node, address)
    if job.software == HASHELLD:
        if rest:
            raise PcsRefused(f"hashelld has no connection resource, so leave out: {' '.join(rest)}")
        found = address if is_address(address) else reachable_address_of(address)
        if not found:
            raise PcsRefused(f"Unable to resolve addresses: '{address}'")
        return own("cluster", "add", "--remote", f"{node}={found}")
    given[FIRST].append((f"server={address}",))
    made = primitive(job, node, REMOTE, agents.described(job, REMOTE)[0], given, "resource")
    return _added(job, put(job.cib, made), node, node)


def add_guest(job: Job) -> Changed:
    """`cluster node add-guest NAME RESOURCE [remote-addr=…] [remote-port=…] [remote-connect-timeout=…]`."""
    if len(job.words) < 2:
        raise PcsUsage
    node, name, *rest = job.words
    values = {_ADDRESS: node} | pairs(rest)
    if unknown := sorted(values.keys() - _GUEST_OPTIONS):
        raise PcsRefused(unknown_options("guest", unknown, _GUEST_OPTIONS))
    found = job.cib.find(name)
    if not isinstance(found, Primitive):
        raise PcsRefused(f"resource '{name}' does not exist")
    if value_of(found.meta, _NAME):
        raise PcsRefused(f"the resource '{name}' is already a guest node")
    if job.cib.find(node) is not None:
        raise PcsRefused(f"'{node}' already exists")
    _check_new(job.cib, node, values[_ADDRESS])
    meta = with_values(found.meta, dict(sorted({**values, _NAME: node}.items())))
    return _added(job, put(job.cib, replace(found, meta=meta)), node, name)


def _find(job: Job, *, is_remote: bool) -> Primitive:
    """The resource of a node, by its id, or by the node's name or address."""
    if not job.words:
        raise PcsUsage
    name, kind = job.words[0], "remote" if is_remote else "guest"
    makers = (one for one in _primitives(job.cib) if (one.agent == REMOTE if is_remote else value_of(one.meta, _NAME)))
    found = [one for one in makers if name in {one.id, *_names(one)}]
    if not found:
        raise PcsRefused(f"{kind} node '{name}' does not appear to exist in configuration")
    if found[1:]:
        raise PcsRefused(f"more than one resource found for '{name}': {', '.join(repr(one.id) for one in found)}")
    return found[0]


def _removed(job: Job, cib: Cib) -> Changed:
    return Changed(cib, (f"Only the configuration was changed: stop and disable pacemaker_remote on {job.words[0]}.",))


def remove_remote(job: Job) -> Reply:
    """`cluster node remove-remote NAME`. On hashelld its daemon is stopped first, so that its resources move away."""
    status = job.status() if job.software == HASHELLD and job.words else None
    if status is not None and (node := job.words[0]) in status.quorum.remotes:
        is_online = any(view.node == node and view.online for view in status.nodes)
        stop = (("cluster", "stop", node, "--yes"), ("cluster", "disable", node)) if is_online else ()
        return Own((*stop, ("cluster", "remove", node, "--cascade", "--yes")))
    gone = frozenset({_find(job, is_remote=True).id})
    return _removed(job, without(without_nodes_of(job.cib, gone), gone))


def remove_guest(job: Job) -> Changed:
    """`cluster node remove-guest NAME`: the resource stays."""
    found = _find(job, is_remote=False)
    meta = with_values(found.meta, dict.fromkeys((_NAME, *_GUEST_OPTIONS), ""))
    return _removed(job, put(job.cib, replace(found, meta=meta)))
