"""Stops or restarts the daemons of several nodes, so that no resource moves between them."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager, suppress
from typing import Final

from hashell.cluster.crash_test.snapshot import is_member
from hashell.cluster.procedures.recording import Recording
from hashell.cluster.procedures.watch import places_of
from hashell.cluster.service import PLAIN
from hashell.cluster.ssh.at_once import on_each
from hashell.cluster.ssh.runner import Runner
from hashell.cluster.ssh.script import Script
from hashell.cluster.waiting import await_status
from hashell.editing.change import set_property, unset_property
from hashell.errors import Failed, HashellError
from hashell.planning.disturbance import disturbing, keeps_failing
from hashell.planning.membership import emptied
from hashell.planning.waiting.wait import settle_stage
from hashell.refusals import refuse
from hashell.session.retry import NotYet
from hashell.session.session import Session
from hashelld.cib.maintenance import may_leave_running
from hashelld.cib.properties import MAINTENANCE, properties
from hashelld.model.ids import NodeId
from hashelld.model.wording import listed
from hashelld.wire.client import SetAttribute, StatusIs
from hashelld.wire.leaving import LEAVING


_RENEW_S: Final = 10.0
_WRONG_FILES: Final = 78
_CHECK: Final = Script.beside(__file__, "check_files.sh")


@contextmanager
def announced(session: Session, nodes: tuple[str, ...]) -> Iterator[bool]:
    """The DC plans as if these online nodes were leaving. Waits for that plan, and yields whether they are empty.

    The last node holds the announcement, which ends with its daemon, and within a minute in any case.
    """
    names = emptied(session.applied_view(), session.status(), nodes)
    request = SetAttribute(node=NodeId(nodes[-1]), name=LEAVING, value=" ".join(names))

    def judge(status: StatusIs) -> NotYet | None:
        cib = session.applied().cib
        used = {NodeId(node) for _, node, _ in places_of(session)}
        busy = {node for node in used if not may_leave_running(cib, node, has_watchdog=False)}
        busy.update(one.node for one in status.nodes if one.online and not one.is_leaving)
        return None if busy.isdisjoint(nodes) else NotYet()

    is_empty = False
    try:
        with suppress(HashellError):  # The user lacks the right, or a node is lost. The daemons have to stop anyway.
            while not is_empty:
                session.ask(request)
                doing = f"stopping resources on {listed(nodes)}"
                is_empty = not await_status(session, doing, judge, _RENEW_S, session.patience)
                if not (session.status().in_flight or session.status().pending):
                    break
        yield is_empty
    except BaseException:
        with suppress(HashellError):
            session.ask(SetAttribute(node=request.node, name=LEAVING))
        raise


def require_sound_files(runner: Runner, nodes: tuple[str, ...]) -> None:
    """Raise `Refused` if a daemon would not start again. The maintenance could not end without it."""
    answers = on_each(nodes, lambda node: runner.read(node, _CHECK.given(config=PLAIN.config, code=_WRONG_FILES)))
    wrong = {node: one.error for node, one in answers.items() if one.code == _WRONG_FILES}
    refuse(*(f"{node} would not start again: {error}" for node, error in wrong.items()))


@contextmanager
def in_maintenance(session: Session, run: Recording, nodes: tuple[str, ...], limit_s: float) -> Iterator[None]:
    """The resources run on while daemons restart. The maintenance ends only with all nodes, or one would be fenced."""
    status, view = session.status(), session.applied_view()
    was_held = properties(view.cib).is_in_maintenance  # Then a node that seems off may still run its resources.
    members = [one.node for one in status.nodes if one.online or one.pending or was_held]

    def judge(now: StatusIs) -> NotYet | None:
        return None if all(is_member(now, node) for node in members) else NotYet()

    def end(within_s: float) -> bool:
        if await_status(session, "waiting for all nodes", judge, within_s, session.patience):
            return False
        session.commit(unset_property(session.applied().cib, MAINTENANCE))
        return True

    session.options.tells_effects = False  # The maintenance is no news, and nothing is given up.
    if not (session.options.force or was_held):  # A move that is half done would stay so.
        settle_stage(session, disturbing(status, view, keeps_failing(view), nodes=nodes))
    run.turn(holds_maintenance=True)
    if not was_held:
        session.commit(set_property(session.applied().cib, MAINTENANCE, "true"))
    is_ended = False
    try:
        yield
        is_ended = end(limit_s)
    except Failed:
        if is_ended := end(0):
            run.undone()
        raise
    finally:
        if not is_ended:
            session.progress.warn(f"The maintenance lasts, so nothing is recovered. To end it: {run.record.again}")
    if not is_ended:
        raise Failed(f"Not all nodes are back after {limit_s:g} s. If one is off for good: maintenance off --force")
