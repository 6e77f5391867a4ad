"""Findings about nodes that wait for `resource rebuild`."""

from __future__ import annotations

from collections.abc import Iterator

from hashell.outcomes import WARNING, Finding
from hashell.status.findings.facts import Facts
from hashelld.cib.moves import is_rebuild_ban, placed_as
from hashelld.model.history import Role
from hashelld.model.ids import without_number


def unfinished(facts: Facts) -> Iterator[Finding]:
    """The recipe or a rebuild has taken a node out, and it has no new copy yet."""
    for one in filter(is_rebuild_ban, facts.cib.constraints):
        clone, node = one.resource or "", one.node or ""
        text = f"{clone} stays stopped on {node} until its rebuild has ended"
        command, advice = f"resource rebuild {clone} {node}", f"to abort: configure delete {one.id}"
        yield Finding(WARNING, "procedure", "ONGOING", text, clone, node, command=command, advice=advice)


def locked(facts: Facts) -> Iterator[Finding]:
    """The agent pgsql does not start a former primary, not even after a switchover. No cleanup changes that."""
    for view in (one for one in facts.status.nodes if one.online):
        for result in (one for one in view.status.operations if "PGSQL.lock" in one.reason):
            name = without_number(result.resource)
            roles = {node: one.role for one in facts.instances if one.resource == name for node in one.nodes}
            if Role.PROMOTED.value in roles.values() and view.node not in roles:
                clone = placed_as(facts.cib, name)
                text = f"{clone} does not start on {view.node}, which was its primary and needs a new copy of the data"
                command = f"resource rebuild {clone} {view.node}"
                yield Finding(WARNING, "copy", "BEHIND", text, clone, view.node, command=command)
