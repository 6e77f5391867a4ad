"""The steps of the move, and those of the way back. Each can be repeated.

hashelld is started beside the old cluster, in maintenance and without fencing, so it only looks. It gets the right to
act when the old cluster has ended on all nodes, and gives it up before that starts again on any. Fencing is switched on
when the services run.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager, suppress
from typing import Final

from hashell.cluster import config_files
from hashell.cluster.config_files import CONFIG_NAME
from hashell.cluster.init.checks import is_same_cluster
from hashell.cluster.init.joining import reported_lacks
from hashell.cluster.init.run import set_up
from hashell.cluster.init.steps import InitPlan, Steps
from hashell.cluster.overwriting import edit_config
from hashell.cluster.procedures.recording import Recording
from hashell.cluster.reconfigure.plan import ReconfigureRequest
from hashell.cluster.reconfigure.run import is_unfinished, reconfigure
from hashell.cluster.service import service_script
from hashell.cluster.ssh.answer import error_of
from hashell.cluster.ssh.at_once import on_each
from hashell.cluster.ssh.script import Script
from hashell.errors import Failed, HashellError, Refused
from hashell.interrupts import INTERRUPTING, handled, uninterrupted
from hashell.language.lower import read_cib
from hashell.migration.live import record as records
from hashell.migration.live.nodes import Nodes
from hashell.migration.live.serving import places
from hashell.migration.live.serving.daemons import Daemons
from hashell.migration.live.serving.old import OLD_STACKS, OldNode, addresses_of, looking, old_node_of, restoring
from hashell.migration.live.serving.record import FILE, ImportRecord
from hashell.migration.live.stacks import HASHELLD_STACK, Stack
from hashell.migration.live.steps import Step, is_frozen
from hashell.planning.forecast.consequences import forecast
from hashell.planning.interruptions import interrupted
from hashell.session.intent import Intent
from hashell.session.retry import Clock, NotYet, wait_until
from hashell.session.session import Session
from hashelld.cib.document import Cib
from hashelld.cib.moves import preference
from hashelld.cib.resources import fencing_devices, outermost_of
from hashelld.model.ids import NodeId, ResourceId, without_number
from hashelld.model.unplannable import Unplannable
from hashelld.model.wording import listed, stated


PREPARE, STOP, START, PROTECT = "prepare", "stop", "start", "protect"
WITHDRAW, RETURN = "withdraw", "return"
FORM_S: Final = 60.0
"""For an election, beside the time for which new daemons listen before it."""
FAILED_STORE: Final = "failed-import"
"""The folder for the store of the last attempt that was given up."""
RETURN_S: Final = 180.0
"""For the old cluster to start its services again."""
_FAILURES: Final = (HashellError, Unplannable, OSError)


def steps_of(record: ImportRecord) -> tuple[Step, ...]:
    """What is done, in this order."""
    old, order = OLD_STACKS[record.kind], ", then on ".join(map(listed, _stop_order(record)))
    texts = {
        PREPARE: f"While {old.title} serves: install hashelld, start it in maintenance, and check the services with it",
        STOP: f"Stop and disable {old.title} on {order}. The services stop",
        START: f"Start the services where they ran. If that fails, go back to {old.title}",
        PROTECT: "Let hashelld fence and fail over",
    }
    return tuple(Step(name=name, text=text) for name, text in texts.items())


def _stop_order(record: ImportRecord) -> list[list[str]]:
    """A node that is left would take the services over. So those that have services end last, and together."""
    active = [name for name in record.before if name in record.places.values()]
    passive = [name for name in record.before if name not in active]
    return [names for names in (passive, active) if names]


def first_plan(toml: str) -> InitPlan:
    """The cluster as it is set up beside the old one, which still has the watchdog."""
    text = config_files.with_values(toml, {("watchdog",): None})
    return InitPlan.of_file(text, config_files.own_name_in(toml))


def look_at(nodes: Nodes, old: Stack) -> dict[str, OldNode]:
    """All nodes as they are now."""
    answers = on_each(nodes.workers, lambda name: nodes.on(name, looking(old), only_reads=True))
    if wrong := [f"{name}: {answer.error}" for name, answer in answers.items() if answer.code != 0]:
        raise Refused("\n".join(wrong))
    return {name: old_node_of(answer) for name, answer in answers.items()}


class Handover:
    """One move, from where its record stands."""

    def __init__(self, session: Session, record: ImportRecord, run: Recording) -> None:
        self._session, self._record, self._run = session, record, run
        self._old = OLD_STACKS[record.kind]
        self._plan = first_plan(record.toml)
        self._nodes = Nodes(session, self._plan.members, self._plan.own)
        self._daemons = Daemons(session)
        self._cib = read_cib(record.configuration)[0]
        self._has_resumed = PREPARE in record.done
        self.warnings: list[str] = []
        self._has_new_stores = False
        self.is_unprotected = False
        """The services run, but a fencing device or the watchdog does not."""

    def carry_out(self) -> None:
        """Do all steps that are not done yet. An error says which cluster serves."""
        record = self._record
        if not self._has_resumed:
            self._prepare_or_leave()
        with _to_the_end():
            if not record.failure:
                try:
                    self._switch()
                except _FAILURES as failure:
                    if START in record.done:
                        raise self._unfinished(f"hashelld runs the services, but: {failure}") from None
                    record.failure = str(failure).rstrip(".")
                    self._save()
            if record.failure:
                raise self._go_back()
        self._add_watchdog()

    def _prepare_or_leave(self) -> None:
        try:
            self._step(PREPARE, self._prepare)
        except (*_FAILURES, KeyboardInterrupt) as failure:
            with _to_the_end(), suppress(*_FAILURES):
                self._give_up()
            if isinstance(failure, KeyboardInterrupt):
                raise
            raise Refused(f"{failure}\n{self._old.title} was not touched, and goes on serving.") from None

    def _prepare(self) -> None:
        plan, daemons, progress = self._plan, self._daemons, self._session.progress
        self._save()
        self._stop_hashelld()
        steps = Steps(self._session, plan)
        if is_same_cluster(steps.ask(plan.own_member).config, plan.toml):  # From an earlier import.
            edit_config(self._session, plan.folder / CONFIG_NAME, plan.toml)
        set_up(steps, plan, {member.name: steps.ask(member) for member in plan.members}, progress)
        self._set_stores_aside()  # An earlier configuration would bring back the right to act.
        self._has_new_stores = True
        for member in plan.members:
            steps.start(member)
        daemons.await_formed(plan, self._form_s)
        daemons.load(places.frozen(self._cib))
        self._run.turn(holds_maintenance=True)
        lacking = [text for name in self._nodes.workers for text in reported_lacks(self._session, name)[1]]
        probed = daemons.probe()
        failed = [f"{name}: {why}" for (name, _node), why in daemons.failed_probes().items()]
        held = addresses_of(look_at(self._nodes, self._old))
        self._record.places = found = places.located(self._cib, held, probed)
        unseen = places.unseen_scripts(self._cib, found, probed)
        obstacles = [*(lacking or failed or unseen), *places.misplaced(self._cib, held)]
        if obstacles and not self._session.options.force:
            raise Refused("\n  ".join(("hashelld could not protect the services (--force goes on):", *obstacles)))
        for service, node in found.items():
            progress.event(f"{service} runs on {node}")

    def _switch(self) -> None:
        if self._has_resumed and PROTECT not in self._record.done:
            self._revive()
            self._run.turn()
            if STOP in self._record.done:  # Somebody may have started it again, to end the outage.
                self._stop_old()
        self._step(STOP, self._stop_old)
        self._step(START, self._start_services)
        self._step(PROTECT, self._protect)

    def _revive(self) -> None:
        """A node may have rebooted, or a daemon may have been stopped, since the interruption."""
        self._everywhere(self._nodes.workers, service_script("enable --now"))
        self._daemons.await_formed(self._plan, self._form_s)

    def _stop_old(self) -> None:
        for names in _stop_order(self._record):
            with self._session.progress.waiting(f"stopping {self._old.title} on {listed(names)}"):
                self._everywhere(names, self._old.stop)
            self._tell(f"{listed(names)}: {self._old.title} has stopped")

    def _start_services(self) -> None:
        daemons = self._daemons
        if is_frozen(daemons.present()):
            daemons.probe()  # It has seen the services run, and would take their end for a failure.
            self._record.is_released = True
            self._save()
            daemons.load(places.pinned(self._cib, self._record.places))
        self._run.turn(holds_maintenance=False)
        daemons.await_services(self._cib)
        self._tell("the services run")

    def _protect(self) -> None:
        """A service that was away from its home gets the constraint of a move, or it would be interrupted again."""
        session, daemons, cib = self._session, self._daemons, self._cib
        intent = Intent(edits=daemons.edits_for(cib))
        changes = forecast(session.applied_view(), intent).planned.changes
        moving = {outermost_of(cib, without_number(name)) for name in interrupted(changes)}
        away = {service: node for service, node in self._record.places.items() if service in moving}
        daemons.load(Cib((*cib.objects, *(preference(ResourceId(name), NodeId(node)) for name, node in away.items()))))
        for service, node in away.items():
            self.warnings.append(f"{service} stays on {node}. To let it go home: hashell resource clear {service}")
        daemons.await_services(cib)
        for failure in daemons.failures(fencing_devices(cib)):
            self.is_unprotected = True
            self.warnings.append(
                f"{failure}. Until that is fixed, a lost node may not be fenced, and then nothing fails over"
            )

    def _add_watchdog(self) -> None:
        """The daemons restart with it, while the services run on."""
        if "watchdog" not in config_files.tables_in(self._record.toml):
            return
        self._session.progress.heading("Give the watchdog to hashelld")
        try:
            self.warnings += reconfigure(
                self._session, ReconfigureRequest(text=self._record.toml), self._form_s
            ).warnings
        except (Refused, Failed) as failure:
            if is_unfinished(self._session):
                raise self._unfinished(str(failure)) from None
            self.is_unprotected = True
            advice = "see journalctl -u hashelld, and [watchdog] in hashelld.toml(5)"
            self.warnings.append(f"hashelld runs without the watchdog of ha.cf: {advice}. {failure}")

    def _go_back(self) -> Failed:
        """Returns the error for the user."""
        record, title = self._record, self._old.title
        with suppress(OSError):
            self._session.progress.warn(f"{record.failure}. Going back to {title}.")
        try:
            if record.is_released:
                self._step(WITHDRAW, self._withdraw, "Stop what hashelld has started")
            self._step(RETURN, self._return, f"Start {title} again")
            self._give_up()
        except _FAILURES as failure:
            return self._unfinished(f"{record.failure}.\nThe way back to {title} has failed, too: {failure}")
        state = next(iter(self.warnings), f"{title} manages the services again; hashelld is stopped and disabled.")
        return Failed(f"The move has failed: {record.failure}.\n{state}\nCorrect that, and run the command again.")

    def _withdraw(self) -> None:
        """A failed stop blocks the rest of its group, until a probe has cleared it. So it may take several rounds.

        Heartbeat does not start a group whose first member it finds running.
        """
        daemons, cib = self._daemons, self._cib
        self._revive()
        if self._has_resumed:
            self._stop_old()  # Somebody may have started it again, to end the outage.
        left = self._stop_services()
        while left and len(fewer := self._stop_services()) < len(left):
            left = fewer
        if stuck := places.would_run_twice(cib, self._record.places, left, daemons.failed_probes()):
            raise Failed(f"{stated(stuck, 'has not stopped')}, and might then run twice. Stop it by hand")

    def _stop_services(self) -> list[tuple[str, str]]:
        """Stop all that can be stopped, and give up the right to act. Returns what still runs, and where."""
        daemons = self._daemons
        daemons.load(places.emptied(self._cib))
        daemons.await_stopped()
        daemons.load(places.frozen(self._cib))
        return [(name, str(node)) for name, node, _role in daemons.probe()]

    def _return(self) -> None:
        """Restore the old stack, first where services ran: with `nopreempt`, the first keepalived keeps the address."""
        record, old = self._record, self._old
        wrong = []
        for name in sorted(self._nodes.workers, key=lambda name: name not in record.places.values()):
            answer = self._nodes.on(name, restoring(old, record.before[name]))
            if answer.code != 0:
                wrong.append(f"{name}: {error_of(answer)}")
        if wrong:
            raise Failed("; ".join(wrong))
        with self._session.progress.waiting(f"waiting until {old.title} serves"):
            if late := wait_until(self._not_back, RETURN_S, Clock(1.0)):
                self.warnings.append(f"{old.title} runs again, but {late.reason} after {RETURN_S:g} s: see its log.")

    def _not_back(self) -> NotYet | None:
        """hashelld still looks on, unless it is what has failed."""
        cib, wanted = self._cib, self._record.places
        held = addresses_of(look_at(self._nodes, self._old))
        holders = places.holders_of(cib, held)
        down = [service for service in wanted if holders.get(service) == []]
        with suppress(HashellError):
            probed = self._daemons.probe()
            found = places.located(cib, held, probed)
            down = [
                one for one in wanted if one not in found or any(places.unseen_scripts(cib, {one: found[one]}, probed))
            ]
        return NotYet(stated(down, "is not up")) if down else None

    def _stop_hashelld(self) -> None:
        """In maintenance, it leaves the services alone."""
        installed = (name for name, one in look_at(self._nodes, self._old).items() if one.has_hashelld)
        self._everywhere(installed, HASHELLD_STACK.stop)

    def _give_up(self) -> None:
        self._stop_hashelld()
        is_own = self._has_new_stores or PREPARE in self._record.done
        self._set_stores_aside(FAILED_STORE if is_own else "")
        records.forget(FILE)

    def _set_stores_aside(self, name: str = "") -> None:
        steps = Steps(self._session, self._plan)
        for member in self._plan.members:
            steps.set_store_aside(member, name)

    def _unfinished(self, reason: str) -> Failed:
        return Failed(f"{reason}\nTo continue, run this again on {self._plan.own}: hashell {self._record.again}")

    @property
    def _form_s(self) -> float:
        return FORM_S + 3 * config_files.timer_set_in(self._record.toml).deadtime_ms / 1000

    def _everywhere(self, names: Iterable[str], script: Script) -> None:
        answers = on_each(names, lambda name: self._nodes.on(name, script))
        if wrong := [f"{name}: {error_of(one)}" for name, one in answers.items() if one.code != 0]:
            raise Failed("; ".join(wrong))

    def _step(self, name: str, work: Callable[[], None], text: str = "") -> None:
        if name in self._record.done:
            return
        texts = {step.name: step.text for step in steps_of(self._record)}
        with suppress(OSError):
            self._session.progress.heading(text or texts[name])
        work()
        self._record.done.append(name)
        self._save()

    def _save(self) -> None:
        records.save(self._record, FILE)

    def _tell(self, text: str) -> None:
        with suppress(OSError):
            self._session.progress.event(text)


@contextmanager
def _to_the_end() -> Iterator[None]:
    """No signal ends the block, or the programs that it runs: the services would stay down."""
    with uninterrupted(), handled(INTERRUPTING, None):
        yield
