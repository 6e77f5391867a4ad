"""The new cluster during the move, as the shell talks to it. The connection stays open, because the services wait."""

from __future__ import annotations

from collections.abc import Collection
from typing import Final

from hashell.cluster.fitness import Concern, Snapshot
from hashell.cluster.init.incomplete import why_incomplete
from hashell.cluster.init.steps import InitPlan
from hashell.cluster.procedures.watch import places_of
from hashell.cluster.waiting import STEADY_S, Streak, await_status
from hashell.errors import Failed
from hashell.migration.live.serving.places import rising_s, services_in
from hashell.planning.failures.reported import failures_of
from hashell.session.retry import Clock, NotYet
from hashell.session.session import Session
from hashelld.cib.diff import difference
from hashelld.cib.document import Cib
from hashelld.cib.edit import Edit
from hashelld.cib.procedures import with_records_of
from hashelld.cib.resources import fencing_devices
from hashelld.forecast.course import Placement
from hashelld.model.history import OCF_NOT_RUNNING, OCF_OK, OpStatus
from hashelld.model.ids import without_number
from hashelld.model.resource import Primitive
from hashelld.model.wording import stated
from hashelld.policy.state.failures import failure_text
from hashelld.wire.client import Cleanup, Done, StatusIs


LOOK_S: Final = 0.05
WORK_S: Final = 900.0
"""For the operations of all resources. Each has its own timeout."""
QUIET_S: Final = 5.0
"""An idle cluster gets this long to start a service, beside the time that its checks need to succeed."""
_BORNE: Final = frozenset(set(Concern) - {Concern.BUSY, Concern.NO_DC, Concern.JOINING, Concern.UNPLANNED})


class Daemons:
    """The daemons of all nodes. Each wait raises `Failed` with what is missing."""

    def __init__(self, session: Session) -> None:
        self._session = session

    def await_formed(self, plan: InitPlan, limit_s: float) -> None:
        """Wait until all nodes are online under a DC."""

        def judge(status: StatusIs) -> NotYet | None:
            reason = why_incomplete(status, {member.name for member in plan.members}, plan.port)
            return NotYet(reason) if reason else None

        doing = "waiting until the daemons have elected a DC"
        if late := await_status(self._session, doing, judge, limit_s, Clock()):
            raise Failed(f"hashelld has not formed a cluster: {late.reason}")

    def present(self) -> Cib:
        """The configuration as it is now."""
        self._session.forget()
        return self._session.applied().cib

    def edits_for(self, wanted: Cib) -> tuple[Edit, ...]:
        """What makes the configuration this one."""
        present = self.present()
        return difference(present, with_records_of(present, wanted))

    def load(self, wanted: Cib) -> None:
        """Replace the configuration."""
        self._session.commit(self.edits_for(wanted))

    def probe(self) -> Placement:
        """Have all nodes look anew, and return what runs where. Failures are forgotten."""
        session, cib = self._session, self.present()
        names = {one.id for one in cib.resources if isinstance(one, Primitive)} - {*fencing_devices(cib)}
        earlier = {(view.node, one.call) for view in session.status().nodes for one in view.status.operations}
        session.expect(Cleanup(is_refresh=True), Done)

        def judge(status: StatusIs) -> NotYet | None:
            for view in status.nodes:
                if not view.online:
                    raise Failed(f"{view.node} is not online")
                fresh = (one for one in view.status.operations if (view.node, one.call) not in earlier)
                if missing := names - {without_number(one.resource) for one in fresh if not one.is_under_way}:
                    return NotYet(f"{view.node} has not probed {min(missing)}")
            return None

        if late := await_status(session, "waiting for the probes", judge, WORK_S, Clock(LOOK_S)):
            raise Failed(late.reason)
        return places_of(session)

    def failed_probes(self) -> dict[tuple[str, str], str]:
        """After `probe`: the resources and nodes for which the agent cannot tell whether it runs, each with why."""
        return {
            (without_number(one.resource), view.node): failure_text(one, view.node)
            for view in self._session.status().nodes
            for one in view.status.operations
            if one.status is not OpStatus.COMPLETE or one.rc not in (OCF_OK, OCF_NOT_RUNNING)
        }

    def failures(self, of: Collection[str]) -> list[str]:
        """What has gone wrong with these primitives, in the words of their agents."""
        status = self._session.status()
        past = ((view.node, one) for view in status.nodes for one in view.status.past_failures)
        first: dict[str, str] = {}
        for node, one in sorted((*failures_of(status), *past), key=lambda failure: failure[1].started_ms):
            first.setdefault(without_number(one.resource), failure_text(one, node))  # Later ones are consequences.
        return [f"{name}: {text}" for name, text in first.items() if name in of]

    def await_services(self, cib: Cib) -> None:
        """Wait until all services run, and have done so for a moment. The first failure ends the wait."""
        session = self._session
        wanted = {member.id for members in services_in(cib).values() for member in members}
        watched = {one.id for one in cib.resources} - {*fencing_devices(cib)}
        idle = Streak(Clock())

        def judge(status: StatusIs) -> NotYet | None:
            if failures := self.failures(watched):
                raise Failed("; ".join(failures))
            if busy := _busy(status, fencing_devices(cib)):
                idle.end()
                return NotYet(busy)
            idle_s = idle.go_on()
            missing = sorted(wanted - {resource for resource, _node, _role in places_of(session)})
            if missing and idle_s >= QUIET_S + rising_s(cib):
                raise Failed("; ".join((stated(missing, "has not started"), *status.blocked)))
            return NotYet(stated(missing, "has not started")) if missing or idle_s < STEADY_S else None

        if late := await_status(session, "waiting until the services run", judge, WORK_S, Clock()):
            raise Failed(late.reason)

    def await_stopped(self) -> None:
        """Wait until nothing runs, or the cluster has given up. `probe` tells which."""
        idle = Streak(Clock())

        def judge(status: StatusIs) -> NotYet | None:
            if _busy(status):
                idle.end()
                return NotYet()
            return NotYet() if idle.go_on() < STEADY_S and places_of(self._session) else None

        await_status(self._session, "waiting until the services have stopped", judge, WORK_S, Clock())


def _busy(status: StatusIs, bystanders: Collection[str] = ()) -> str:
    return "; ".join(one.text for one in Snapshot(status, Cib()).objections(_BORNE, bystanders))
