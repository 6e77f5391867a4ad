"""The data that parsing and completion use: configuration, status, nodes and agents."""

from __future__ import annotations

from collections.abc import Iterable
from typing import TYPE_CHECKING, Protocol

from hashelld.cib.document import Cib
from hashelld.model.resource import Agent
from hashelld.wire.client import CibIs, HistoryEntry, StatusIs


if TYPE_CHECKING:
    # This module imports an XML parser, which most commands do not need.
    from hashelld.model.agents.metadata import Metadata


class AgentSource(Protocol):
    """The installed agents; implemented by `hashell.client.agents.InstalledAgents`. Its methods never raise."""

    def offered(self) -> Iterable[str]:
        """The full names, such as `ocf:heartbeat:IPaddr2`."""

    def title(self, name: str) -> str:
        """What an agent is for; it may be empty. This reads the agent's file, so ask only for titles that are shown."""

    def resolve(self, text: str) -> Agent | None:
        """The agent for a full or short name; None if it is not installed."""

    def metadata(self, agent: Agent | str) -> Metadata | None:
        """The metadata of an agent; None if it has none, or is not installed."""


class Scope(Protocol):
    """Implemented by `hashell.session.session.Session`, and by the prompt's cached copy of it."""

    @property
    def level(self) -> str:
        """The current level; "" is the top."""

    @property
    def is_script(self) -> bool:
        """Do the lines come from a file or a program?"""

    def cib(self) -> Cib:
        """The draft if there is one, else the applied configuration."""

    def applied(self) -> CibIs:
        """The cluster's configuration, without the draft; raises `HashellError` if it is not known."""

    def status(self) -> StatusIs:
        """The status of the cluster; raises `HashellError` if it is not known."""

    def recent_entries(self) -> tuple[HistoryEntry, ...]:
        """The latest entries of the cluster's log, the newest last; raises `HashellError` if they are not known."""

    def node_names(self) -> tuple[str, ...]:
        """The configured nodes, and others that the cluster reports."""

    @property
    def agents(self) -> AgentSource:
        """The agents installed on this machine."""

    def uncommitted_ids(self) -> frozenset[str]:
        """The objects that the draft adds."""

    def shadow_names(self) -> tuple[str, ...]:
        """The names of the shadow configurations."""
