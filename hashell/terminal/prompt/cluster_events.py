"""The prompt's copy of the status and configuration; a thread with its own client keeps it current."""

from __future__ import annotations

import threading
import time
from collections.abc import Callable
from contextlib import closing

from msgspec.structs import replace

from hashell.client.follow import Follower
from hashell.client.port import Client
from hashell.errors import Unreachable, message_of
from hashell.grammar.scope import AgentSource
from hashell.outcomes import StatusReport
from hashell.planning.failback.failovers import read_past
from hashell.planning.failures.output import FailureOutput
from hashell.session.session import Session
from hashell.status.overview import kept_for, report_of
from hashell.views.redaction.free_text import heard
from hashell.views.redaction.typed import without_controls
from hashelld.cib.document import Cib
from hashelld.model.agents.metadata import Metadata
from hashelld.model.ids import Version
from hashelld.model.resource import Agent
from hashelld.wire.client import Changed, CibIs, GetCib, GetHistory, GetStatus, HistoryEntry, HistoryIs, StatusIs


REFRESH_MS = 1_000
SILENCES_MAX = 5
"""After this many refreshes without an event, the status is read anyway."""
REPORT_SILENCES = 30
"""The first such reading renews the report, as does one after every so many refreshes. A unit's journal arrives without
an event, and some findings begin when time has passed."""
RETRY_S = 2.0
FIRST_LOOK_S = 10.0
"""How long completion waits for the first answer."""
KEPT_S = 60.0


class Watch(Follower):
    """The newest status and configuration, or in `trouble` the reason why there is none.

    Other threads may read its attributes at any time: their values are replaced, never modified.
    """

    def __init__(self, make_client: Callable[[], Client], changed: Callable[[], None]) -> None:
        super().__init__("hashell-watch", lambda: closing(make_client()), silence_ms=REFRESH_MS, retry_s=RETRY_S)
        self._changed = changed
        self._make_client = make_client
        self._looked = threading.Event()
        self._silences = 0
        self.cib: CibIs | None = None
        self.status: StatusIs | None = None
        self.report: StatusReport | None = None
        """What the status shows of them. It is made in this thread, so that no key waits for it."""
        self.trouble = ""
        self.cluster = ""
        """The name of the cluster. It stays when the cluster no longer answers."""

    def first(self) -> CibIs | None:
        """The newest configuration. Waits a moment for the first answer or error."""
        if self._thread.is_alive():
            self._looked.wait(FIRST_LOOK_S)
        return self.cib

    def entries(self) -> tuple[HistoryEntry, ...]:
        """The latest entries of the log, through a client of its own: the caller is another thread."""
        with closing(self._make_client()) as client:
            answer = client.ask(GetHistory())
        return answer.entries if isinstance(answer, HistoryIs) else ()

    def on_connected(self, client: Client) -> None:
        """Read status and configuration."""
        self._silences = 0
        self._look(client)

    def on_event(self, client: Client, event: Changed | None) -> None:
        """Read them again after an event, and after a long silence."""
        self._silences = 0 if event is not None else self._silences + 1
        if event is not None or (self._silences % SILENCES_MAX == 0 and not self._is_file):
            self._look(client)

    def on_lost(self, error: Exception) -> None:
        """Drop the status; the configuration stays for completion."""
        self.trouble = message_of(error)
        self.status = self.report = None
        self._looked.set()
        self._changed()

    @property
    def _is_file(self) -> bool:
        """Is the client's source a file? It reports every change; a restarted daemon may have lost this subscriber."""
        return self.status is not None and not self.status.node

    def _look(self, client: Client) -> None:
        status, cib = client.ask(GetStatus()), self.cib
        if not isinstance(status, StatusIs):
            return
        self.cluster = status.cluster
        if cib is None or cib.version != status.version:
            answer = client.ask(GetCib())
            cib = answer if isinstance(answer, CibIs) else cib
        if (status, cib) != (self.status, self.cib) or self.trouble:
            is_news = self.status is None or cib is not self.cib or _timeless(status) != _timeless(self.status)
            self.status, self.cib, self.trouble = status, cib, ""
            self._looked.set()
            is_aged = self._silences % REPORT_SILENCES == SILENCES_MAX
            if cib is not None and (is_news or is_aged):
                told, past = heard(status, lambda: cib.cib), read_past(client, status, cib.cib)
                said = FailureOutput(client, told, cib.cib).of
                kept = kept_for(client, told)
                report = report_of(told, cib.cib, past=past, has_cluster=not self._is_file, kept=kept, said=said)
                self.report = without_controls(report)
            self._changed()


def _timeless(status: StatusIs) -> StatusIs:
    """Without what differs in every answer. After a burst of events, most answers are the same otherwise."""
    links = tuple(replace(link, silence_ms=None, clock_ahead_ms=0) for link in status.links)
    return replace(status, wall_ms=0, links=links, view=status.view and replace(status.view, now_ms=0))


class CachedAgents:
    """Caches the installed agents for a minute: a search at every key press would be too slow."""

    def __init__(self, source: AgentSource) -> None:
        self._source = source
        self._found: dict[str, str | None] = {}
        """The titles by name; None until one is asked for."""
        self._looked_s: float | None = None

    def offered(self) -> tuple[str, ...]:
        """The full names."""
        now_s = time.monotonic()
        if self._looked_s is None or now_s - self._looked_s > KEPT_S:
            self._found, self._looked_s = dict.fromkeys(self._source.offered()), now_s
        return tuple(self._found)

    def title(self, name: str) -> str:
        """What an offered agent is for."""
        title = self._found.get(name)
        if title is None:
            title = self._found[name] = self._source.title(name)
        return title

    def resolve(self, text: str) -> Agent | None:
        """The agent that a name means."""
        return self._source.resolve(text)

    def metadata(self, agent: Agent | str) -> Metadata | None:
        """The metadata of an agent; None if it has none."""
        return self._source.metadata(agent)


class WatchedScope:
    """The scope of completion at the prompt: the session's level and draft, and the watch's newest configuration."""

    is_script = False

    def __init__(self, session: Session, watch: Watch) -> None:
        self._session = session
        self._watch = watch
        self._agents: CachedAgents | None = None
        self._entries: tuple[Version, tuple[HistoryEntry, ...]] | None = None

    @property
    def level(self) -> str:
        """The level of the prompt."""
        return self._session.level

    def cib(self) -> Cib:
        """The draft if there is one, else the shadow in use, else the newest configuration of the cluster."""
        drafted = self._session.drafts.cib
        if drafted is not None:
            return drafted
        if self._session.shadow and self._session.shadows is not None:
            saved = self._session.shadows.find(self._session.shadow)
            return Cib() if saved is None else saved.cib
        newest = self._watch.first()
        return Cib() if newest is None else newest.cib

    def node_names(self) -> tuple[str, ...]:
        """Configured nodes, then others that the cluster reports."""
        names = [str(node.id) for node in self.cib().nodes]
        if self._watch.status is not None:
            names.extend(str(node.node) for node in self._watch.status.nodes)
        return tuple(dict.fromkeys(names))

    def uncommitted_ids(self) -> frozenset[str]:
        """The objects that the draft adds."""
        return self._session.uncommitted_ids()

    def applied(self) -> CibIs:
        """The newest configuration of the cluster."""
        newest = self._watch.first()
        if newest is None:
            raise Unreachable(self._watch.trouble)
        return newest

    def status(self) -> StatusIs:
        """The newest status; a shadow has none."""
        self._watch.first()
        newest = self._watch.status
        if newest is None or self._session.shadow:
            raise Unreachable(self._watch.trouble)
        return newest

    def recent_entries(self) -> tuple[HistoryEntry, ...]:
        """The latest entries of the log. They are asked for once for each version."""
        version = self.status().version
        if self._entries is None or self._entries[0] != version:
            self._entries = (version, self._watch.entries())
        return self._entries[1]

    def shadow_names(self) -> tuple[str, ...]:
        """The names of the shadow configurations."""
        return self._session.shadow_names()

    @property
    def agents(self) -> AgentSource:
        """The agents installed here."""
        if self._agents is None:
            self._agents = CachedAgents(self._session.agents)
        return self._agents
