"""Finds out what a change of hashelld.toml has to do, and refuses it if that is not safe. Nothing is changed here."""

from __future__ import annotations

import os
import re
from collections.abc import Callable, Mapping
from contextlib import suppress
from typing import Final

import msgspec

from hashell.cluster import instances
from hashell.cluster.config_files import Member, addresses_in, arbiter_in, names_in, with_addresses, with_node
from hashell.cluster.daemon_config import config_of
from hashell.cluster.procedures.watch import interruptions, places_of, status_now
from hashell.cluster.reconfigure import checks, texts
from hashell.cluster.reconfigure.nodes import OLD, Nodes, Survey, text_in
from hashell.cluster.reconfigure.record import Before, ReconfigureRecord, digest_of
from hashell.cluster.sbd.checks import unprepared
from hashell.cluster.sbd.device import pill_devices
from hashell.cluster.sbd.examine import hosts_of
from hashell.cluster.sbd.health import of_deadtime
from hashell.cluster.sbd.service import with_mode
from hashell.cluster.service import UNIT
from hashell.cluster.ssh.answer import error_of
from hashell.errors import HashellError, Refused
from hashell.planning.disturbance import keeps_failing
from hashell.refusals import refuse
from hashell.session.intent import Intent
from hashell.session.retry import Clock, NotYet, wait_until
from hashell.session.session import Session
from hashelld.cib.document import Cib
from hashelld.cib.properties import MAINTENANCE, properties
from hashelld.config.file import DEFAULT_PATH, to_settings
from hashelld.config.values import DaemonConfig
from hashelld.model.wording import listed, stated
from hashelld.wire.client import Cleanup, StatusIs


IDLE_S: Final = 15.0
_UNFINISHED: Final = "an earlier change is unfinished: cluster reconfigure --back takes it back on the other nodes"
_NOT_FINISHED: Final = "cluster reconfigure did not finish: run it again, or use cluster reconfigure --back"
_ALL_NEEDED: Final = (
    "all nodes take part: start a missing one (cluster start), name its new address (--address), "
    "or remove it (cluster remove)"
)
_TRIAL: Final = re.compile(rf"hashelld: {re.escape(DEFAULT_PATH)}\.\w+(:\d+)?: ")
"""How `hashelld check` names the copy that it was given. Its lines are not those of the user's file."""


class NothingToUndo(Refused):
    """--back has found no unfinished change."""


class ReconfigureRequest(msgspec.Struct, frozen=True, kw_only=True):
    """What the user asks for."""

    text: str | None = None
    sets_up_sbd: bool = False
    """`cluster sbd setup` has prepared the nodes: all daemons restart, with mode = "sbd"."""
    called: str = ""
    """The name of the file that has this text."""
    timers: str | None = None
    goes_back: bool = False
    third_vote: Callable[[str], str] | None = None
    """Changes the arbiter or the quorum disk in the text of a node's file. The arbiter itself takes no part in that."""
    added: tuple[Member, ...] = ()
    """New nodes that the files are to name. Their own machines are not touched."""
    addresses: dict[str, tuple[str, ...]] = {}
    """The new addresses of nodes."""
    replaces_key: bool = False


class ReconfigurePlan(msgspec.Struct, frozen=True, kw_only=True):
    """What is to be done."""

    record: ReconfigureRecord
    new: dict[str, bytes]
    configs: dict[str, DaemonConfig]
    """The new files, as the daemons will read them."""
    differences: tuple[texts.Difference, ...]
    deadtime_ms: int
    """The longest of the old and the new files. A daemon that has just lost its DC takes a few of them to end."""
    is_needed: bool
    is_resumed: bool
    """An earlier change has not come to its end, so daemons may be down, or have different files."""
    has_leftovers: bool
    """A node has a record that no longer counts."""
    rebooted: frozenset[str]
    """The nodes that have lost their resources since the change began."""
    notes: tuple[str, ...] = ()


class Planner:
    """Examines the cluster and its machines for one change."""

    def __init__(self, session: Session, nodes: Nodes, request: ReconfigureRequest) -> None:
        self._session = session
        self._nodes = nodes
        self._request = request
        self._surveys: dict[str, Survey] = {}
        self._status: StatusIs | None = None
        self._cib: Cib | None = None
        self._notes: list[str] = []
        self._outside: tuple[str, ...] = ()

    def configs(self, here: Survey) -> dict[str, DaemonConfig]:
        """The files of all nodes, for a change that leaves them as they are."""
        with self._session.progress.waiting("checking the nodes"):
            if self._examine(here) is not None:
                refuse(_NOT_FINISHED)
        return _configs(self._present())

    def plan(self, here: Survey) -> ReconfigurePlan:
        """The plan; `Refused` names all that stands in its way."""
        request, begun = self._request, self._examine(here)
        is_in_turns = request.third_vote is not None
        if is_in_turns and begun is not None and not begun.is_in_turns:
            refuse(_NOT_FINISHED)
        base = self._present() if begun is None else begun.old
        new = base if request.goes_back else self._new_files(base)
        configs, edited = _configs(new), self._edited() if begun is None else []
        if request.text is not None or request.addresses:
            is_unsure = bool(edited if begun is None else begun.before.outside)
            self._outside = self._cut_off(_configs(base), configs, is_unsure=is_unsure)
        old = base if is_in_turns or self._outside or begun is not None else self._working_files(edited)
        old_configs = _configs(old)
        is_needed = begun is not None or configs != old_configs or configs != _configs(self._present())
        is_needed = is_needed or request.sets_up_sbd or (bool(edited) and not request.added)
        if is_needed and not self._request.goes_back:
            self._check_sbd(old_configs, configs)
            self._check(old_configs, configs)
            self._check_accepted(old, new)
        if is_needed and begun is None:
            self._check_cluster(old_configs)
        known = (*self._present().values(), *old.values(), *new.values())
        digests, before = tuple(map(digest_of, known)), self._before(begun)
        record = ReconfigureRecord(
            id=os.urandom(8).hex(), old=old, known=digests, before=before, is_in_turns=is_in_turns
        )
        return ReconfigurePlan(
            record=record if begun is None else _continued(begun, record),
            new=new,
            configs=configs,
            differences=texts.differences(old_configs, configs),
            deadtime_ms=max(config.deadtime_ms for config in (*old_configs.values(), *configs.values())),
            is_needed=is_needed,
            is_resumed=begun is not None,
            has_leftovers=begun is None and any(one.record for one in self._surveys.values()),
            rebooted=frozenset(
                node for node, one in self._surveys.items() if one.boot != record.before.boots.get(node)
            ),
            notes=tuple(self._notes),
        )

    def _examine(self, here: Survey) -> ReconfigureRecord | None:
        """Ask the daemon and all machines. Returns the change that has begun, if there is one."""
        request, text = self._request, text_in(here.config, here.host)
        own = str(config_of(text, here.host, DEFAULT_PATH).node)
        if request.text is not None:
            config_of(request.text, own, request.called)
        if here.record is None and own not in request.addresses:  # A daemon does not start without its address.
            self._session.status()  # Without a daemon, that error is the answer.
        with suppress(HashellError):
            self._status, self._cib = self._session.status(), self._session.applied().cib
        members = tuple(here.record.old) if here.record else self._members(text)
        if unknown := [node for node in request.addresses if node not in members]:
            refuse(f"{stated(unknown, 'is not in the cluster')}, which has {listed(members)}")
        return self._survey(own, here, members)

    def _members(self, toml: str) -> tuple[str, ...]:
        if self._status is None and self._request.addresses:
            return names_in(toml)
        status = self._session.status()
        left_out = status.quorum.arbiter if self._request.third_vote is not None else None
        return tuple(node for node in checks.members_of(status) if node != left_out)

    def _survey(self, own: str, here: Survey, members: tuple[str, ...]) -> ReconfigureRecord | None:
        """Ask all machines. Returns the change that has begun, if there is one."""
        files = [text_in(here.config, own), *([text_in(here.record.old.get(own, b""), own)] if here.record else ())]
        wanted = addresses_in(self._request.text or "") | self._request.addresses
        known = [*map(addresses_in, files), wanted]
        self._nodes.expect_at(wanted)
        ways = {node: (node, *(way for one in known for way in one.get(node, ()))) for node in members if node != own}
        arbiter = arbiter_in(files[0])
        texts_here = (*files, self._request.text or "")
        answers = {own: here, **self._nodes.survey(own, ways, "" if arbiter is None else arbiter.name, texts_here)}
        self._surveys = {node: one for node in members if isinstance(one := answers[node], Survey)}
        unreached = [f"ssh does not reach {node}: {one}" for node, one in answers.items() if isinstance(one, str)]
        refuse(
            *(f"{node}: {one.no_root}" for node, one in self._surveys.items() if one.no_root),
            *(f"cluster reconfigure is running on {node}" for node, one in self._surveys.items() if one.is_locked),
            *((*unreached, _ALL_NEEDED) if unreached and not self._request.goes_back else ()),
            *([_UNFINISHED] if unreached and here.record and not self._request.goes_back else ()),
        )
        self._notes += unreached
        if here.record is not None and self._counts(here.record):
            return here.record
        if self._request.goes_back:
            raise NothingToUndo(f"No change is under way. To undo the last one: cluster reconfigure {OLD}")
        if (present := self._members(files[0])) != members and here.record is not None:
            self._nodes.routes.clear()
            return self._survey(own, msgspec.structs.replace(here, record=None), present)
        return None

    def _counts(self, record: ReconfigureRecord) -> bool:
        """A record is out of date if a node lacks it or has a foreign file, or the cluster was put in order by hand."""
        surveys = self._surveys.values()
        if not all(
            one.record and one.record.id == record.id and digest_of(one.config) in record.known for one in surveys
        ):
            return False
        if self._status is None or self._cib is None or properties(self._cib).is_in_maintenance:
            return True
        return bool(checks.unformed(self._status, record.old, record.old, Before()))

    def _present(self) -> dict[str, bytes]:
        return {node: one.config for node, one in self._surveys.items()}

    def _edited(self) -> list[str]:
        return self._nodes.edited({node: config.socket for node, config in _configs(self._present()).items()})

    def _instances(self) -> list[str]:
        return [node for node, service in self._nodes.services.items() if service.instance and node in self._surveys]

    def _for_nodes(self, given: str, present: Mapping[str, str]) -> tuple[dict[str, str], list[str]]:
        """An arbiter that is one of several on its machine keeps all that sets it apart from the others there."""
        apart = {node: instances.like(present[node], given) for node in self._instances()}
        found, notes = texts.for_nodes(given, {node: text for node, text in present.items() if node not in apart})
        return {node: apart.get(node) or found[node] for node in present}, notes

    def _cut_off(
        self, old: Mapping[str, DaemonConfig], new: Mapping[str, DaemonConfig], *, is_unsure: bool
    ) -> tuple[str, ...]:
        """The nodes that are not heard, if the change may cure that. Without a DC here, these are all nodes.

        With `is_unsure`, the daemons may have read other addresses than the `old` ones.
        """
        status = self._status
        entries = (entry for config in old.values() for entry in config.nodes if entry.name in new)
        moved = {entry.name for entry in entries if {*entry.addresses} - {*new[entry.name].own.addresses}}
        if not moved and not is_unsure:
            return ()
        if status is None or status.dc is None:
            return tuple(new)
        is_own_fault = is_unsure or (status.setup is not None and any(link.is_missing for link in status.setup.links))
        unheard = (link.node for link in status.links if link.presence not in ("alive", "suspect"))
        running = [node for node, one in self._surveys.items() if one.is_active]
        return tuple(node for node in unheard if node in moved or (is_own_fault and node in running))

    def _check_outside(self, new: Mapping[str, DaemonConfig]) -> None:
        """A daemon that does not know of the maintenance would stop its resources."""
        sockets = {node: new[node].socket for node in self._outside}
        known = self._nodes.in_maintenance(sockets)
        if serving := [node for node in self._nodes.in_service(sockets) if not known[node]]:
            refuse(
                f"{stated(serving, 'has a DC or resources apart from this node')}: run the command there, "
                f"or first run cluster stop there"
            )
        self._notes.append(
            f"{stated(self._outside, 'is outside the cluster')}, so a failure does not bring the old files back. "
            "Resources may start or move there afterwards, as after cluster start."
        )

    def _working_files(self, edited: list[str]) -> dict[str, bytes]:
        """The files to go back to. One that was edited while its daemon ran has never worked, but the others have."""
        present = self._present()
        sound = next((node for node in present if node not in (*edited, *self._instances())), None)
        if sound is None:
            self._doubt(
                f"{DEFAULT_PATH} was changed on every node after its daemon had started, so there is no file to go back"
                " to that is known to work"
            )
        if sound is None or not edited:
            return present
        found = self._for_nodes(text_in(present[sound], sound), _texts(present))[0]
        self._notes.append(f"The file was edited on {listed(edited)}: a rollback uses the file of {sound}.")
        return present | {node: found[node].encode() for node in edited}

    def _new_files(self, base: Mapping[str, bytes]) -> dict[str, bytes]:
        request, found = self._request, _texts(base)
        if request.text is not None:
            found, kept = self._for_nodes(request.text, found)
            self._notes += kept
        if request.third_vote is not None:
            found = {node: request.third_vote(text) for node, text in found.items()}
        if request.addresses:
            found = {node: with_addresses(text, request.addresses) for node, text in found.items()}
        if request.timers is not None:
            found = {node: texts.with_timers(text, request.timers) for node, text in found.items()}
        for member in request.added:
            found = {node: with_node(text, member) for node, text in found.items()}
        if request.sets_up_sbd:
            found = {node: with_mode(text) for node, text in found.items()}
        return {node: text.encode() for node, text in found.items()}

    def _check_sbd(self, old: Mapping[str, DaemonConfig], new: Mapping[str, DaemonConfig]) -> None:
        """The daemons get the mode only if sbd can start. It stops with the mode."""
        workers = [node for node, config in new.items() if not config.own.is_arbiter]
        starting = [node for node in workers if new[node].uses_sbd and not old[node].uses_sbd]
        if starting and not self._request.sets_up_sbd:
            refuse(*unprepared(hosts_of(self._session, starting).survey_all()))
        if slower := [node for node in workers if new[node].uses_sbd and new[node].deadtime_ms > old[node].deadtime_ms]:
            machines = hosts_of(self._session, slower).survey()[0]
            too_short = of_deadtime(machines.values(), new[slower[0]].deadtime_ms)
            self._doubt(*(f"{one.text}. First {one.advice}" for one in too_short))
        ending = [node for node in workers if old[node].uses_sbd and not new[node].uses_sbd]
        if ending and (devices := [one.id for one in pill_devices(self._cib or Cib())]):
            self._doubt(
                f'without mode = "sbd", sbd stops, and {listed(devices)} fences nobody: delete or stop it first'
            )

    def _check(self, old: Mapping[str, DaemonConfig], new: Mapping[str, DaemonConfig]) -> None:
        """Refuse what these files cannot do."""
        live = self._status.setup.electorate if self._status and self._status.setup else None
        is_in_turns = self._request.third_vote is not None
        if is_in_turns:
            stuck = self._nodes.stuck() if any(config.disk for config in old.values()) else []
            refuse(*checks.of_third_vote(new, stuck))
        else:
            adding = [member.name for member in self._request.added]
            refuse(*(text for node in new for text in checks.forbidden(old[node], new[node], new, live, adding)))
        found = [text for node in new for text in checks.of_machine(node, self._surveys[node], new[node])]
        if _have_other_timings(new):
            found.append("the nodes would have different timers or watchdogs: give them all one FILE")
        found += self._of_ports(old, new)
        cib = self._cib or Cib()
        refuse(*found, *(text for config in new.values() for text in checks.of_addresses(config, cib)))
        if not (is_in_turns or self._request.sets_up_sbd):  # The device of SBD takes the place of the watchdog.
            self._doubt(*(text for node in new for text in checks.of_takeover(old[node], new[node], cib)))

    def _of_ports(self, old: Mapping[str, DaemonConfig], new: Mapping[str, DaemonConfig]) -> list[str]:
        """Why the daemons could not meet at their new ports and addresses."""
        moved = [node for node in new if new[node].own.port != old[node].own.port]
        linked = [node for node in new if new[node].own.addresses != old[node].own.addresses]
        if not moved and not linked:
            return []
        with self._session.progress.waiting("trying the ports"):
            facts, verdict = self._nodes.ports([config.own for config in new.values()], {*moved, *linked})
        found = [
            f"{node}: another program uses port {new[node].own.port}"
            for node in moved
            if facts[node].listener and not (self._surveys[node].record and self._surveys[node].is_active)
        ]
        refusals = verdict.objections(is_forced=self._session.options.force)
        self._notes += map(str, verdict.flaws)
        return [*found, *(map(str, verdict.flaws) if refusals else ()), *refusals]

    def _check_accepted(self, old: Mapping[str, bytes], new: Mapping[str, bytes]) -> None:
        """Refuse unless every node's own hashelld takes the new files, and the old ones, too."""
        for which, results in (("new", self._nodes.check(new)), ("old", self._nodes.check(old))):
            refuse(
                *(
                    f"hashelld on {node} does not accept the {which} file: {_TRIAL.sub('', error_of(ended))}"
                    for node, ended in results.items()
                    if ended.code != 0
                )
            )
            self._doubt(*(text for node, ended in results.items() for text in checks.warnings_in(node, ended)))

    def _check_cluster(self, old: Mapping[str, DaemonConfig]) -> None:
        """All nodes are there, the cluster is idle, and it would stay so without the failures that restarts forget.

        A node that cannot join because of its timers is what this command fixes.
        """
        session = self._session
        if self._outside:
            self._check_outside(old)
        inside = {node: config for node, config in old.items() if node not in self._outside}
        if not inside:
            return
        inactive = [node for node in inside if not self._surveys[node].is_active]
        refuse(*([stated(inactive, f"does not run {UNIT}: use cluster start first")] if inactive else ()))
        online = (session.status().node,) if _have_other_timings(old) else tuple(inside)

        def look() -> NotYet | None:
            status = status_now(session)
            if lacking := checks.unformed(status, inside, online, Before()):
                refuse(lacking, _ALL_NEEDED)
            if busy := checks.unsettled(status, keeps_failing(session.applied_view())):
                session.progress.update(f"waiting, because {busy}")
            return NotYet(busy) if busy else None

        with session.progress.waiting("waiting for the cluster"):
            if busy := wait_until(look, IDLE_S, Clock()):
                refuse(f"all daemons have to restart, but {busy.reason}")
        failing = keeps_failing(session.applied_view())
        self._status, self._cib = session.status(), session.applied().cib
        has_failures = any(view.status.failures for view in session.status().nodes)
        if has_failures and (harm := interruptions(session, Intent(requests=(Cleanup(),)), failing)):
            self._doubt(f"a restart forgets failures, and then the cluster would {harm}: use resource cleanup first")

    def _before(self, begun: ReconfigureRecord | None) -> Before:
        """How the cluster is now; or how it was, while the maintenance of a change that has begun lasts."""
        status, cib = self._status, self._cib
        if begun is not None and (status is None or cib is None or properties(cib).is_in_maintenance):
            return begun.before
        boots = {node: one.boot for node, one in self._surveys.items()}
        if status is None or cib is None or {*self._outside} == {*boots}:
            return Before(boots=boots, outside=self._outside)
        stays = self._request.third_vote is None  # The arbiter, or the disk.
        failing = keeps_failing(self._session.applied_view())
        return Before(
            was_in_maintenance=properties(cib).is_in_maintenance,
            maintenance_value=properties(cib).values.given(MAINTENANCE),
            online=begun.before.online if begun else tuple(view.node for view in status.nodes if view.online),
            voters=tuple(node for node in status.quorum.voters if stays or node in self._surveys),
            hears_arbiter=stays and status.setup is not None and status.setup.is_arbiter_heard,
            places=tuple(one for one in places_of(self._session, failing) if one[1] not in self._outside),
            failing=tuple(sorted(failing)),
            boots=boots,
            outside=self._outside or msgspec.UNSET,
        )

    def _doubt(self, *risks: str) -> None:
        """Refuse, unless the user forces it."""
        if risks and not self._session.options.force:
            refuse(*(f"{risk} (--force continues anyway)" for risk in risks))
        self._notes += (risk for risk in risks if risk not in self._notes)


def _continued(begun: ReconfigureRecord, now: ReconfigureRecord) -> ReconfigureRecord:
    """Nodes that cannot be reached keep the first record, which has to count when they are back."""
    return msgspec.structs.replace(now, id=begun.id, known=tuple(dict.fromkeys((*begun.known, *now.known))))


def _texts(files: Mapping[str, bytes]) -> dict[str, str]:
    return {node: text_in(content, node) for node, content in files.items()}


def _configs(files: Mapping[str, bytes]) -> dict[str, DaemonConfig]:
    return {node: config_of(text, node, f"{node}:{DEFAULT_PATH}") for node, text in _texts(files).items()}


def _have_other_timings(configs: Mapping[str, DaemonConfig]) -> bool:
    return len({to_settings(config).timings_digest for config in configs.values()}) > 1
