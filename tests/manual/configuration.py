"""Checks statements of the configure language with the product's parser and verifier."""

from __future__ import annotations

from collections.abc import Iterable

from hashell.client.agents import InstalledAgents
from hashell.editing.checks.agents import verify_agents
from hashell.language.lower import Mode, lower
from hashell.language.parse import parse_text
from hashelld.cib.diagnostic import Diagnostic
from hashelld.cib.document import Cib
from hashelld.cib.edit import apply
from hashelld.cib.references import children_of
from hashelld.cib.verify.configuration import verify
from hashelld.model.resource import Primitive
from tests.manual.pages import Wrong
from tests.shell.grammar.scene import cib_of


NODES = ("node1", "node2", "node3")
REFERENCES = ("unknown-resource", "unknown-template", "unknown-device", "unknown-acl-role", "unknown-object")
"""The codes for a name that the configuration does not define."""


class Configuration:
    """Remembers the ids that the examples of one page have defined."""

    def __init__(self, agents: InstalledAgents) -> None:
        self._agents = agents
        self._ids: set[str] = set()

    def check(self, text: str, known: Iterable[str] = ()) -> None:
        """Raise `Wrong` for errors, objections and unknown names.

        Examples are often alternatives, so each is verified alone. One that defines primitives can use only its own
        ids and those of earlier examples. Any other, such as a single constraint, is about the reader's resources.
        """
        statements, found = parse_text(text)
        _refuse(found)
        defined = [one for statement in statements for one in statement.objects]
        self._ids.update(known, (one.id for one in defined))
        is_closed = len(statements) > 1 and any(isinstance(one, Primitive) for one in defined)
        members = {child for one in defined for child in children_of(one)} - {one.id for one in defined}
        base = _cluster_with(members & self._ids if is_closed else members)
        edits, found = lower(statements, base, Mode.UPDATE)
        cib = apply(base, edits)
        _refuse(
            one
            for one in (*found, *verify(cib), *self._of_agents(cib))
            if one.code not in REFERENCES or (is_closed and one.word not in self._ids)
        )

    def _of_agents(self, cib: Cib) -> list[Diagnostic]:
        """An agent may be missing only if its whole provider is."""
        providers = self._agents.providers()
        primitives = (one for one in cib.resources if isinstance(one, Primitive))
        needed = {one.id for one in primitives if one.agent and one.agent.provider in providers}
        found = verify_agents(cib, self._agents.metadata)
        return [one for one in found if one.code != "unknown-agent" or one.object in needed]


def _cluster_with(primitives: Iterable[str]) -> Cib:
    """The reader's cluster: it has three nodes, fencing, and these resources."""
    lines = [f"node {name}" for name in NODES]
    lines += [f"primitive {name} ocf:hashell:Stateful" for name in sorted(primitives)]
    return cib_of("\n".join((*lines, "primitive any-device stonith:fence_any")))


def _refuse(found: Iterable[Diagnostic]) -> None:
    if wrong := [one for one in found if not one.is_warning or one.code.startswith("unknown-")]:
        raise Wrong("; ".join(f"[{one.code}] {one.message}" for one in wrong))
