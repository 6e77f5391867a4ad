"""The answers about one state of the cluster, each made once: agents ask the same in every monitor."""

from __future__ import annotations

from typing import Final

from msgspec.structs import replace

from hashelld.agents.shims.declared_resource import OUTPUT, RESOURCE
from hashelld.agents.shims.options import HELP, VERSION, OptionsRefused, read_options
from hashelld.agents.shims.requests import FixedAnswer, Slot
from hashelld.answers import cibadmin, crm_mon, crm_resource
from hashelld.answers.own_properties import with_own
from hashelld.answers.resource_values import value_answer
from hashelld.answers.times import LastChange, moment
from hashelld.cib.reasons import heard_nodes
from hashelld.cib.view import ClusterView
from hashelld.cib.xml.tree import XmlImpossible
from hashelld.cib.xml.write_status import written_view
from hashelld.model.controls import clean
from hashelld.model.pattern import pattern
from hashelld.policy.active import observed
from hashelld.policy.state.situation import Situation


SIZE_AT_ONCE_MAX: Final = 1_000
"""A larger state is left to the shell, because its answers would hold up the daemon's loop. See `size_of`."""
CACHED_MAX: Final = 128
"""So many different command lines are remembered."""
_UPDATED, _DATE = "\ufdd0updated\ufdd0", "\ufdd0date\ufdd0"
"""They stand for the present time in remembered answers. U+FDD0 is reserved for such use within a program."""
_IRRELEVANT: Final = pattern(r' (?:validate-with|execution-date)="[^"]*"')


class TooLarge(Exception):
    """The answer needs all histories, and there are too many of them."""


class Snapshot:
    """One state of the cluster. Its methods return None for what the shell has to answer."""

    def __init__(self, view: ClusterView, serial: int, change: LastChange, cluster: str = "") -> None:
        self._cluster = cluster
        self.view = view
        self.serial = serial
        """The serial number of the configuration."""
        self._until_ms: int | None = None
        """When the answers become outdated by time alone, through a rule or a failure-timeout."""
        self._change = change
        self._situation: Situation | None = None
        self._answers: dict[tuple[str, ...], FixedAnswer | None] = {}
        self._document = ""

    def holds_for(self, view: ClusterView) -> bool:
        """Are the answers also those for this later view?"""
        is_in_time = self.view.now_ms <= view.now_ms and (self._until_ms is None or view.now_ms < self._until_ms)
        return is_in_time and replace(view, now_ms=self.view.now_ms) == self.view

    def answer(self, words: tuple[str, ...], now_ms: int) -> FixedAnswer | None:
        """What a call of `crm_mon`, `cibadmin` or `crm_resource` prints at this time."""
        if words not in self._answers:
            if len(self._answers) >= CACHED_MAX:
                self._answers.clear()
            self.view = replace(self.view, now_ms=now_ms)
            self._answers[words] = self._make(words)
        found = self._answers[words]
        if found is None:
            return None
        out = found.out.replace(_UPDATED, moment(now_ms), 1).replace(_DATE, str(now_ms // 1000), 1)
        return FixedAnswer(found.code, out, found.err)

    def value(self, slot: Slot, now_ms: int) -> FixedAnswer | None:
        """What `crm_resource --get-parameter` prints."""
        self.view = replace(self.view, now_ms=now_ms)
        try:
            return value_answer(self.view.cib, now_ms, slot, self._shared)
        except TooLarge:
            return None

    @property
    def has_document(self) -> bool:
        """Was the whole `<cib>` printed?"""
        return bool(self._document)

    def is_printed_as(self, document: str) -> bool:
        """Is this what `cibadmin -Q` has printed? The agents' library changes the schema's name in it."""
        return self.has_document and _comparable(document) == self._document

    def _make(self, words: tuple[str, ...]) -> FixedAnswer | None:
        make = {"crm_mon": self._monitor, "cibadmin": self._cib, "crm_resource": self._resources}[words[0]]
        try:
            return make(words[1:])
        except (OptionsRefused, XmlImpossible, TooLarge):
            return None

    def _monitor(self, words: tuple[str, ...]) -> FixedAnswer | None:
        options = read_options(words, crm_mon.MON)
        if options.command in (HELP, VERSION, "daemonize") or "output" in options or crm_mon.form_of(options) == "html":
            return None
        if crm_mon.shows_fencing(options):
            return None
        situation = self._observed()  # Not the shared one: the search for bans changes it.
        text = crm_mon.rendered(situation, options, lambda: self._change, _UPDATED)
        self._note_end(situation)
        return FixedAnswer(out=clean(text))

    def _cib(self, words: tuple[str, ...]) -> FixedAnswer | None:
        options = read_options(words, cibadmin.CIBADMIN)
        if "query" not in options:
            return None
        self._check_size()
        view = self.view
        shown = with_own(view.cib, self._cluster, has_dc=view.dc is not None, has_watchdog=bool(view.has_watchdog))
        root = written_view(replace(view, cib=shown), self.serial)
        root.attributes["execution-date"] = _DATE
        found = cibadmin.query(root, options)
        if not any(name in options for name in ("xpath", "scope", "no-children")):
            self._document = _comparable(found.out)
        return found

    def _resources(self, words: tuple[str, ...]) -> FixedAnswer | None:
        options = read_options(words, RESOURCE)
        if options.command not in crm_resource.QUERIES or any(name in options for name in OUTPUT):
            return None
        reply = crm_resource.query(self._shared(), options)
        return FixedAnswer(reply.code, clean(reply.text), reply.err)

    def _shared(self) -> Situation:
        if self._situation is None:
            self._situation = self._observed()
            self._note_end(self._situation)
        return self._situation

    def _observed(self) -> Situation:
        self._check_size()
        return observed(replace(self.view, nodes=heard_nodes(self.view.nodes, self.view.cib)))

    def _check_size(self) -> None:
        if size_of(self.view) > SIZE_AT_ONCE_MAX:
            raise TooLarge

    def _note_end(self, situation: Situation) -> None:
        moments = (self._until_ms, situation.wake_ms, situation.attributes.wake_ms)
        self._until_ms = min((one for one in moments if one is not None), default=None)


def size_of(view: ClusterView) -> int:
    """The number of configured objects, attributes and results. Each resource counts on each node, even unprobed."""
    least = len(view.cib.resources)
    statuses = (node.status for node in view.nodes)
    return len(view.cib.objects) + sum(max(least, len(one.operations)) + len(one.attributes) for one in statuses)


def _comparable(document: str) -> str:
    root, _, rest = document.partition("\n")
    return f"{_IRRELEVANT.sub('', root)}\n{rest}"
