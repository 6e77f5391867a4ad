"""Checks resources against the metadata of their agents."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator
from contextlib import suppress
from functools import cache

from hashell.client.demo_agents import pretended_metadata
from hashell.client.demo_folder import demo_of
from hashell.configuration.agents import agents_of
from hashell.editing.checks.agents import MetadataOf, short_stop_hint, verify_agents
from hashell.session.session import Session
from hashell.settings import HASHELLD
from hashelld.cib.diagnostic import Diagnostic, Severity
from hashelld.cib.document import Cib
from hashelld.cib.resources import effective_agent, members_of
from hashelld.model.agents.metadata import Metadata, advised_timeouts
from hashelld.model.agents.units import is_listed
from hashelld.model.resource import Agent, Primitive, Template
from hashelld.model.unplannable import Unplannable
from hashelld.policy.attributes import Attributes
from hashelld.policy.state.operations import implicit_operation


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
        yield from (name for name in session.agents.offered() if name.partition(":")[0] in DESCRIBED)

    software = session.client.software
    found = verify_agents(cib, metadata_of, installed(), concerned | clones, is_own=software == HASHELLD)
    if software:
        with suppress(Unplannable):  # The check of the rules reports that.
            found += short_stops(cib, concerned, metadata_of, is_own=software == HASHELLD)
    return found


def short_stops(cib: Cib, concerned: set[str], metadata_of: MetadataOf, *, is_own: bool) -> Iterator[Diagnostic]:
    """Warn of stops that are not written, and whose default is shorter than the agent recommends."""
    attributes = Attributes(cib, time.time_ns() // 1_000_000, is_own=is_own)
    for primitive in (one for one in cib.resources if isinstance(one, Primitive) and one.id in concerned):
        agent = effective_agent(cib, primitive)
        if agent is None or agent.standard != "ocf" or (metadata := metadata_of(agent)) is None:
            continue
        if any(one.name == "stop" for one in attributes.operations(primitive)):
            continue
        stop, advised_ms = (
            implicit_operation(attributes, agent, "stop", 0, {}),
            advised_timeouts(metadata).get("stop", 0),
        )
        if stop.timeout_ms < advised_ms and not stop.has_default_timeout:
            what = f"the timeout {stop.timeout_ms / 1000:g}s (the default) of stop"
            message = f"{primitive.id}: {what} is shorter than the recommended {advised_ms / 1000:g}s"
            hint = short_stop_hint(primitive)
            yield Diagnostic(Severity.WARNING, "short-timeout", message, hint=hint, object=primitive.id)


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
