"""The command as a whole: one at a time, its dry run, and its answer."""

from __future__ import annotations

import fcntl
import os
from collections.abc import Iterator
from contextlib import contextmanager, nullcontext, suppress
from typing import Final

import msgspec

from hashell.cluster.machines import machines_of
from hashell.cluster.procedures.recording import Recording, recorded
from hashell.cluster.reconfigure.change import AWAIT, AWAIT_OLD, HOLD, RELEASE, SCRIPT_S, STEPS, STEPS_BACK, Change
from hashell.cluster.reconfigure.keys import replace_key
from hashell.cluster.reconfigure.nodes import LOCK, OLD, Nodes
from hashell.cluster.reconfigure.plan import NothingToUndo, Planner, ReconfigurePlan, ReconfigureRequest
from hashell.configuration.gate.sentences import facts, would
from hashell.errors import HashellError, Refused
from hashell.files import Writing, write_file
from hashell.outcomes import Message
from hashell.planning.forecast.consequences import forecast
from hashell.planning.membership import joining
from hashell.session.intent import Intent
from hashell.session.session import Session
from hashelld.cib.procedures import Procedure
from hashelld.config.file import DEFAULT_PATH
from hashelld.model.unplannable import Unplannable
from hashelld.model.wording import listed


BACK: Final = "cluster reconfigure --back"


def reconfigure(session: Session, request: ReconfigureRequest, within_s: float, again: str = BACK) -> Message:
    """Check a change of hashelld.toml and, unless this is a dry run, carry it out.

    `again` ends it after an interruption. The way back is also open if the change was a step of another procedure.
    """
    machines_of(session).require_system("cluster reconfigure")
    with recorded(session, Procedure.RECONFIGURE, again=again, is_repair=request.goes_back) as run:
        try:
            return _carry_out(session, request, within_s, run)
        except NothingToUndo:
            if run.earlier is not None and run.earlier.again == BACK:
                return Message(text="The nodes have their old files already.", data={"changed": False, "needed": False})
            run.undone()
            raise


def is_unfinished(session: Session) -> bool:
    """Has a change of the files not come to its end? This machine knows that, also while no daemon runs.

    A procedure with such a step then has to call `reconfigure` with the same request, before it needs a daemon.
    """
    return Nodes(machines_of(session).runner()).survey_here().record is not None


def _carry_out(session: Session, request: ReconfigureRequest, within_s: float, run: Recording) -> Message:
    machines = machines_of(session)
    if not machines.toml():
        session.status()  # If no daemon answers either, that error tells how to create a cluster.
        raise Refused(
            f"cluster reconfigure has to run on a node, as root: {DEFAULT_PATH} cannot be read here. "
            "See: hashelld check"
        )
    nodes, is_dry = Nodes(machines.runner()), session.options.dry_run
    here = nodes.survey_here()
    if not here.is_root:
        raise Refused("Only root can reconfigure a cluster: it writes files and restarts services on all nodes.")
    with nullcontext() if is_dry or here.is_locked else alone():
        planner = Planner(session, nodes, request)
        if request.replaces_key:
            return replace_key(session, nodes, planner.configs(here), within_s, run)
        with session.progress.waiting("checking the nodes"):
            plan = planner.plan(here)
        if is_dry or not plan.is_needed:
            if plan.has_leftovers and not is_dry:
                nodes.forget(SCRIPT_S)
            return _foreseen(session, plan, request)
        session.options.tells_effects = False  # The maintenance is no news, and nothing is given up.
        session.intend(f"restart hashelld on {listed(plan.new)} with other files")
        change = Change(session, nodes, plan, within_s)
        run.turn()
        try:
            (change.back if request.goes_back else change.forward)()
        finally:
            if change.is_undone:
                run.undone()
    files = "its old file" if request.goes_back else f"its new file; the old one is {OLD}"
    done = f"On {listed(node for node in plan.new if node in nodes.routes)}, hashelld runs with {files}."
    lines = [*_differences(plan), done]
    if plan.record.before.was_in_maintenance:
        lines.append("The cluster stays in maintenance, as it was before.")
    return Message(
        text="\n".join(lines),
        data=_data(plan, is_changed=True),
        warnings=(*plan.notes, *change.warnings),
    )


def _foreseen(session: Session, plan: ReconfigurePlan, request: ReconfigureRequest) -> Message:
    if not plan.is_needed:
        text = "The nodes have these settings already. Nothing was changed."
        return Message(text=text, data=_data(plan, is_changed=False), warnings=plan.notes)
    steps: tuple[str, ...] = STEPS_BACK if request.goes_back else STEPS
    if outside := plan.record.before.outside:
        needless = (HOLD, RELEASE) if {*outside} == {*plan.new} else ()
        steps = tuple(AWAIT_OLD if step == AWAIT else step for step in steps if step not in needless)
    lines = []
    if plan.is_resumed:
        lines.append("An earlier change did not finish. Continuing from there.")
    lines += _differences(plan)
    lines += (f"{number}. {step}" for number, step in enumerate(steps, start=1))
    data = _data(plan, is_changed=False) | {"steps": list(steps)}
    if outside:
        with suppress(HashellError, Unplannable):  # No daemon may run here without its address.
            returning = Intent(events=joining(session.status(), outside))
            planned = forecast(session.applied_view(), returning).planned
            lines.append(would(planned))
            data |= facts(planned)
    return Message(text="\n".join(lines).rstrip(), data=data, warnings=plan.notes)


def _differences(plan: ReconfigurePlan) -> Iterator[str]:
    width = max((len(one.setting) for one in plan.differences), default=0)
    for one in plan.differences:
        where = "" if len(one.nodes) == len(plan.new) else f"  (on {listed(one.nodes)})"
        yield f"{one.setting:<{width}}  {one.old} → {one.new}{where}"
    if plan.differences:
        yield ""


def _data(plan: ReconfigurePlan, *, is_changed: bool) -> dict[str, object]:
    return {
        "changed": is_changed,
        "needed": plan.is_needed,
        "nodes": list(plan.new),
        "settings": [msgspec.structs.asdict(one) for one in plan.differences],
    }


@contextmanager
def alone(lock: str = LOCK, command: str = "cluster reconfigure") -> Iterator[None]:
    """Each command locks its own node before it looks at the others, so two of them cannot both go on."""
    write_file(lock, "", Writing.CREATE)
    handle = os.open(lock, os.O_RDONLY | os.O_CLOEXEC)
    try:
        try:
            fcntl.flock(handle, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except OSError:
            raise Refused(f"{command} is running on this node. Nothing was changed.") from None
        yield
    finally:
        os.close(handle)
