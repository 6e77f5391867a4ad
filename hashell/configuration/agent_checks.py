"""Checks resources against the metadata of their agents."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from functools import cache

from hashell.client.demo_agents import pretended_metadata
from hashell.client.demo_folder import demo_of
from hashell.configuration.agents import agents_of
from hashell.session.session import Session
from hashelld.cib.document import Cib
from hashelld.cib.lang.diagnostic import Diagnostic
from hashelld.cib.resources import effective_agent, members_of
from hashelld.cib.verify.agents import verify_agents
from hashelld.model.metadata import Metadata
from hashelld.model.resource import Agent, Primitive, Template
from hashelld.model.units import is_listed


DESCRIBED = ("ocf", "stonith")
"""The classes of agents that have metadata."""


def diagnostics(session: Session, cib: Cib, concerned: set[str], clones: set[str]) -> list[Diagnostic]:
    """The diagnostics from the metadata of agents: of the primitives concerned, and of those inside clones."""
    wanted = concerned | {inner for name in clones for inner in members_of(cib, name)}
    asked = {effective_agent(cib, p) for p in cib.resources if isinstance(p, Primitive | Template) and p.id in wanted}

    @cache
    def types_of(standard: str) -> frozenset[str]:
        return frozenset(one.type for one in agents_of(session, standard))

    def metadata_of(agent: Agent) -> Metadata | None:
        if agent not in asked:
            return None  # No primitive of this agent has changed, so its diagnostics are not reported.
        return session.agents.metadata(agent) or _pretended(session, agent) or _without_metadata(agent, types_of)

    def installed() -> Iterator[str]:
        yield from (name for name, _title in session.agents.offered() if name.partition(":")[0] in DESCRIBED)

    return verify_agents(cib, metadata_of, installed(), concerned | clones)


def _pretended(session: Session, agent: Agent) -> Metadata | None:
    """The metadata of an agent that a demo runs without its being installed."""
    if not demo_of(session.client.socket):
        return None
    return pretended_metadata(agent)


def _without_metadata(agent: Agent, types_of: Callable[[str], frozenset[str]]) -> Metadata | None:
    """Empty metadata for a systemd unit or init script if it is installed, or if no list of them is available."""
    if agent.standard in DESCRIBED:
        return None
    listed = types_of(agent.standard)
    is_unit = agent.standard in ("systemd", "service")
    is_there = not listed or (is_listed(agent.type, listed) if is_unit else agent.type in listed)
    return Metadata(agent=agent.type) if is_there else None
