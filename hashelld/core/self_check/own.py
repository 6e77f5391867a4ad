"""This node's check of itself: it tells the world what to look for, and makes a report of what the world finds."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from typing import Final

from msgspec.structs import replace

from hashelld import __version__
from hashelld.agents.needs import Need, enabled_of
from hashelld.cib.view import ClusterView, NodeView
from hashelld.core.alerts.alerts import Alerts
from hashelld.core.consensus.quorum_disk import QuorumDiskVote
from hashelld.core.effects import CheckMachine
from hashelld.core.events import KeysLoaded, MachineChecked
from hashelld.core.fencing.pills import Pills
from hashelld.core.lrm.held import HeldPrimaries
from hashelld.core.lrm.lrm import Lrm
from hashelld.core.planning import Job
from hashelld.core.self_check.guarding import GuardedResources
from hashelld.core.self_check.needs import Needs, Question, basis_of, needs_of
from hashelld.core.self_check.strays import Suspects, suspects
from hashelld.core.state import NodeState
from hashelld.model.addresses.floating import Identity
from hashelld.model.history import NodeStatus
from hashelld.model.ids import Millis
from hashelld.model.unplannable import Unplannable
from hashelld.wire.self_check import Duplicate, Lack, Network, SelfCheck


RESOURCES_TOLD_MAX: Final = 2_000
"""A report names so many resources in all its lacks together, and counts the rest."""
TEXT_TOLD_MAX: Final = 300
"""The characters of the name of a lack, and of its reason."""
DUPLICATES_TOLD_MAX, HOLDERS_TOLD_MAX = 100, 4
"""The addresses that other machines have, and those machines for each."""
HARDWARE_TOLD_MAX: Final = 256
"""The node's own Ethernet addresses."""
RETRY_MS: Final = 60_000
"""After this time, needs that could not be worked out are tried again. It only sets a pace."""


class OwnCheck:
    """Works the needs out anew when the configuration, an attribute or a date has changed them."""

    def __init__(
        self,
        state: NodeState,
        lrm: Lrm,
        disk: QuorumDiskVote,
        pills: Pills,
        alerts: Alerts,
        held: HeldPrimaries,
        guarded: GuardedResources,
    ) -> None:
        self._held, self._guarded = held, guarded
        self._state, self._lrm, self._disk, self._pills, self._alerts = state, lrm, disk, pills, alerts
        self.keys = KeysLoaded(())
        self.networks: tuple[Network, ...] = ()
        self.networks_serial = 0
        self.addresses: Mapping[str, tuple[Identity, bool]] | None = None
        """`Needs.addresses`; None until they are known."""
        self._basis = ""
        self._attributes: dict[str, str] = {}
        """The transient attributes with which the newest needs were worked out."""
        self._job: Job[Needs] | None = None
        self._needs = Needs({})
        self._has_failed = False
        self._asked = CheckMachine(0, (), ())
        self._found = MachineChecked(0, {}, ())
        self._lacks: tuple[Lack, ...] = ()
        self._had: set[Need] = set()
        """The present needs that a check has found met."""
        self._unlisted = 0
        self._enabled: tuple[Lack, ...] = ()
        self._duplicates: tuple[Duplicate, ...] = ()
        self._first_number = 0
        """The number of the first check of the present needs. Later ones have other suspects, or another guard."""
        self._suspects: Suspects = {}
        self._confirmed: Suspects = {}

    @property
    def basis(self) -> str:
        """`basis_of` the configuration that the report is about; empty while a check is under way or hangs."""
        is_answered = self._found.number >= self._first_number and self._found.is_complete
        return self._basis if is_answered and self._job is None and not self._has_failed else ""

    def on_time(self, now: Millis) -> None:
        """Begin a check if the last one is out of date."""
        state, needs = self._state, self._needs
        wall_ms, basis = now + state.wall_offset_ms, state.log.cib.derived(basis_of)
        if basis != self._basis or (self._job is None and self._have_facts_changed(wall_ms)):
            self._begin(basis, wall_ms)
        if self._job is not None and self._job.has_ended:
            self._take(self._job, wall_ms)
        disks = self._pills.disks
        before, self._suspects = self._suspects, suspects(self._found.running, self._needs.users, self._lrm.table)
        if needs is not self._needs or disks != self._asked.disks:
            self._first_number = self._asked.number + 1
        if self._job is None and not self._has_failed:
            self._guarded.follow(self._needs.services)
        guarding = self._guarded.guarding
        has_news = guarding is not self._asked.guarding or bool(self._suspects.items() - before.items())
        if self._first_number > self._asked.number or has_news:
            needs, number = self._needs, self._asked.number + 1
            services = tuple(needs.services)
            self._asked = CheckMachine(number, tuple(needs.users), disks, tuple(needs.unique), services, guarding)
            state.emit(self._asked)

    def _have_facts_changed(self, wall_ms: int) -> bool:
        needs, attributes = self._needs, self._lrm.table.attributes.items
        is_due = needs.until_ms is not None and wall_ms >= needs.until_ms
        return is_due or any(attributes.get(name) != self._attributes.get(name) for name in needs.attributes)

    def _begin(self, basis: str, wall_ms: int) -> None:
        state, cib = self._state, self._state.log.cib
        if self._job is not None:
            self._job.cancel()
        self._basis, self._attributes = basis, dict(self._lrm.table.attributes.items)
        status = NodeStatus(node=state.node, attributes=self._attributes)
        node = NodeView(node=state.node, is_remote_member=state.is_remote(state.node), status=status)
        question = Question(ClusterView(cib=cib, nodes=(node,), now_ms=wall_ms), state.settings)
        self._job = state.planning.begin(needs_of, question, state.work_cpu_ms(len(cib.objects)))

    def _take(self, job: Job[Needs], wall_ms: int) -> None:
        self._job = None
        try:
            self._needs, self._has_failed = job.result(), False
            self.addresses = self._needs.addresses
        except Unplannable as failure:
            if not self._has_failed:
                self._state.note("node.unchecked", reason=str(failure))
            self._needs, self._has_failed = Needs({}, until_ms=wall_ms + RETRY_MS), True

    def on_checked(self, found: MachineChecked) -> None:
        """The world has looked, or has noticed a change."""
        if found.number == self._asked.number:
            self._found = found
            seen = found.running if found.is_complete else ()
            self._confirmed = {need: call for need, call in self._suspects.items() if need in seen}
            self._had.intersection_update(self._needs.users)
            if found.is_complete:
                self._had.update(self._needs.users.keys() - found.flaws.keys())
            self._lacks, self._unlisted = lacks_of(self._needs.users, found.flaws, found.flaws.keys() - self._had)
            self._enabled = enabled_of(self._needs.services, found.enabled)
            self._take_duplicates(found)
            # Such a file is not lost: whoever moves the resource here by hand has to mount it first.
            self._lrm.forget_calls({name for need in found.unmounted for name in self._needs.users.get(need, ())})

    def _take_duplicates(self, found: MachineChecked) -> None:
        names, before = self._needs.unique, self._duplicates
        told = [(one, others) for one, others in found.duplicates.items() if one in names][:DUPLICATES_TOLD_MAX]
        self._duplicates = tuple(
            Duplicate(resource=names[one], ip=str(one.ip), hardware=others[:HOLDERS_TOLD_MAX]) for one, others in told
        )
        for one in self._duplicates:
            if one not in before:
                hardware = " ".join(one.hardware)
                self._state.note("address.duplicate", resource=one.resource, address=one.ip, hardware=hardware)

    def report(self, now: Millis) -> SelfCheck:
        """What this node says of itself."""
        state, electorate = self._state, self._state.electorate
        has_disk = (electorate.arbiter is not None or state.log.is_empty) and self._disk.is_answering
        arbiter = electorate.network_arbiter
        strays = {need: "" for need, call in self._confirmed.items() if self._suspects.get(need) == call}
        return SelfCheck(
            lacks=self._lacks,
            unlisted=self._unlisted,
            is_arbiter_heard=has_disk or arbiter in state.compatible,
            sbd_disks=self._found.disks,
            silent=tuple(link.silent for link in state.membership.links),
            narrow=tuple((link.address, peer) for link in state.membership.links for peer in link.narrow),
            unconnected=tuple(filter(state.membership.is_heard, state.membership.unconnected)),
            silence=state.membership.silences.longest(now),
            unreached_pings=tuple(name for name, does in state.ping_nodes.answering(now).items() if not does),
            keys=self.keys.fingerprints,
            new_key=self.keys.new,
            is_key_file_refused=self.keys.is_file_refused,
            enabled_units=self._enabled,
            stray_units=lacks_of(self._needs.users, strays)[0],
            held_primaries=self._held.found,
            disk_flaw=self._found.disk_flaw,
            daemon_version=__version__,
            failed_alerts=self._alerts.failed(now),
            networks=self.networks,
            networks_serial=self.networks_serial,
            duplicates=self._duplicates,
            hardware=self._found.hardware[:HARDWARE_TOLD_MAX],
        )


def lacks_of(
    users: Mapping[Need, tuple[str, ...]], flaws: Mapping[Need, str], never_met: Collection[Need] = ()
) -> tuple[tuple[Lack, ...], int]:
    """The lacks that fit into a report, and the number of resources that were left out of them."""
    merged: dict[Lack, list[str]] = {}
    room, unlisted = RESOURCES_TOLD_MAX, 0
    for need, why in flaws.items():
        names = users.get(need, ())
        if told := names[:room]:
            name, reason = need.name[:TEXT_TOLD_MAX], why[:TEXT_TOLD_MAX]
            lack = Lack(kind=need.kind, name=name, why=reason, was_never_there=need in never_met)
            merged.setdefault(lack, []).extend(told)
        room, unlisted = room - len(told), unlisted + len(names) - len(told)
    return tuple(replace(lack, resources=tuple(ids)) for lack, ids in merged.items()), unlisted
