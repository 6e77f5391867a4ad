"""Failover domains of rgmanager, as scores for nodes."""

from __future__ import annotations

from typing import Final

import msgspec

from hashell.migration.tags import Tag


NEVER: Final = "-inf"
_PRIORITY_HIGHEST: Final = 100
_STEP: Final = 10
_HIGHEST: Final = 1_010
"""The score of priority 1 is 1000; each further priority is worth 10 less."""


class Domain(msgspec.Struct, frozen=True):
    """Where a service runs. Without scores: anywhere."""

    scores: dict[str, str] = {}
    returns: bool = False
    """Does it go back to a better node?"""

    @property
    def only_node(self) -> str:
        """The one node on which the service can run; empty if there are more."""
        allowed = [node for node, score in self.scores.items() if score != NEVER]
        return allowed[0] if len(allowed) == 1 and len(self.scores) > 1 else ""


def domain_of(service: Tag, rm: Tag, nodes: tuple[str, ...]) -> Domain:
    """The domain that a service names."""
    wanted = service.get("domain")
    found = next((one for one in rm.all("failoverdomains", "failoverdomain") if one.get("name") == wanted), None)
    if found is None or not wanted:
        service.notice("domain", f"there is no failoverdomain '{wanted}'; {service.get('name')} runs anywhere")
        return Domain()
    service.take("domain")
    found.take("name")
    is_fixed = len(found.all("failoverdomainnode")) == 1 and len(nodes) > 1 and found.take_switch("restricted")
    if is_fixed:
        found.ignore("the domain allows only one node", "ordered", "nofailback")
    is_ordered = not is_fixed and found.take_switch("ordered")
    scores = {}
    for member in found.all("failoverdomainnode"):
        if member.get("name") in nodes:
            scores[member.take("name")] = str(_HIGHEST - _STEP * _priority(member, is_ordered=is_ordered))
        else:
            member.entry.notice(f"'{member.get('name')}' is not a clusternode, and is left out", whole=True)
    found.ignore("the domain has all nodes", "restricted")
    if not scores and found.is_on("restricted"):
        service.notice("domain", f"DOES NOT RUN: {service.get('name')} is restricted to {wanted}, which has no node")
    if len(scores) < len(nodes) and found.take_switch("restricted"):
        scores = dict.fromkeys(nodes, NEVER) | scores
    found.ignore("an unordered domain prefers none of its nodes", "nofailback")
    in_order = {node: scores[node] for node in nodes if node in scores}
    return Domain(in_order, returns=is_ordered and not found.take_switch("nofailback"))


def ignore_unused(rm: Tag, services: list[Tag]) -> None:
    """Mark the domains that none of these services names."""
    used = {service.get("domain") for service in services}
    for one in rm.all("failoverdomains", "failoverdomain"):
        if one.get("name") not in used:
            one.entry.ignore("no service uses this domain", whole=True)


def _priority(member: Tag, *, is_ordered: bool) -> int:
    if not is_ordered:
        member.ignore("an unordered domain prefers none of its nodes", "priority")
        return 1
    priority = member.take_number("priority")
    if priority is not None and priority > _PRIORITY_HIGHEST:
        member.notice("priority", f"the lowest priority is {_PRIORITY_HIGHEST}, which is taken", warns=False)
    return min(1 if priority is None else priority, _PRIORITY_HIGHEST)
