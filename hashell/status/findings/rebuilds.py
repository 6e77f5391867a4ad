"""Findings about nodes that wait for `resource rebuild`."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Iterator

from msgspec.structs import replace

from hashell.outcomes import WARNING, Finding
from hashell.status.findings.facts import Facts
from hashelld.cib.document import Cib
from hashelld.cib.holds import last_primaries
from hashelld.cib.moves import is_rebuild_ban, placed_as
from hashelld.model.history import Role
from hashelld.model.ids import without_number
from hashelld.model.resource import value_of


def unfinished(facts: Facts) -> Iterator[Finding]:
    """The recipe or a rebuild has taken a node out, and it has no new copy yet."""
    for one in filter(is_rebuild_ban, facts.cib.constraints):
        clone, node = one.resource or "", one.node or ""
        text = f"{clone} stays stopped on {node} until its rebuild has ended"
        command, advice = f"resource rebuild {clone} {node}", f"to abort: constraint delete {one.id}"
        yield Finding(WARNING, "procedure", "ONGOING", text, clone, node, command=command, advice=advice)


def with_locked(facts: Facts, found: list[Finding]) -> list[Finding]:
    """Add the former primaries of pgsql. The findings about their failures get the command that helps."""
    locked = list(former_primaries(facts))

    def helpful(one: Finding) -> Finding:
        if one.label not in ("FAILED", "LIMIT"):
            return one
        nodes = [one.node] if one.node else re.split("[ ,:]", one.text)
        return replace(one, command=unlocking(facts.cib, locked, one.resource, nodes) or one.command)

    return [*map(helpful, found), *locked]


def unlocking(cib: Cib, locked: Iterable[Finding], primitive: str, nodes: Collection[str]) -> str:
    """The command that helps if one of these nodes is among the `former_primaries`; otherwise empty."""
    return next((one.command for one in locked if one.resource == placed_as(cib, primitive) and one.node in nodes), "")


def former_primaries(facts: Facts) -> Iterator[Finding]:
    """The agent pgsql does not start a former primary, not even after a switchover. No cleanup changes that."""
    for view in (one for one in facts.status.nodes if one.online):
        for result in (one for one in view.status.operations if "PGSQL.lock" in one.reason):
            name = without_number(result.resource)
            roles = {node: one.role for one in facts.instances if one.resource == name for node in one.nodes}
            if view.node in roles:
                continue
            clone, lock = placed_as(facts.cib, name), re.search(r" (/[\w./-]+/PGSQL\.lock) ", result.reason)
            if Role.PROMOTED.value in roles.values():
                text = f"{clone} does not start on {view.node}, which was its primary and needs a new copy of the data"
                command = f"resource rebuild {clone} {view.node}"
                yield Finding(WARNING, "copy", "BEHIND", text, clone, view.node, command=command)
            elif lock and _has_only_copy(facts.cib, name, view.node, roles):
                text = f"only {view.node} has the latest data of {clone}, but the agent's lock file keeps it stopped"
                command = f"cluster run 'rm -f {lock[1]} && hashell resource cleanup {name} {view.node}' {view.node}"
                yield Finding(WARNING, "blocked", "BLOCKED", text, clone, view.node, command=command)


def _has_only_copy(cib: Cib, name: str, node: str, running: Collection[str]) -> bool:
    """Was it the last primary, and does no standby run that the agent would promote?"""
    states: dict[str, str | None] = {one.id: value_of(one.attributes, f"{name}-data-status") for one in cib.nodes}
    last = last_primaries(cib, name) or tuple(one.id for one in cib.nodes if states[one.id] == "LATEST")
    return last == (node,) and all(states.get(one) != "STREAMING|SYNC" for one in running)
