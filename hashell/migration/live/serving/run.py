"""`cluster import KIND PATH --ssh`: check, show, ask once, and move; or go on with a move that was interrupted."""

from __future__ import annotations

import os
import shlex
from collections.abc import Iterator
from contextlib import nullcontext
from pathlib import Path
from typing import Final

from msgspec.structs import replace

from hashell.client.connect import BackEnd, connect
from hashell.cluster import config_files
from hashell.cluster.init.run import check_new_cluster
from hashell.cluster.init.steps import Steps
from hashell.cluster.interruption import repeatable
from hashell.cluster.machines import machines_of
from hashell.cluster.procedures.recording import Recording, recorded
from hashell.cluster.reconfigure.run import alone
from hashell.errors import HashellError, Refused, Usage
from hashell.language.lower import read_cib
from hashell.migration import report
from hashell.migration.imported import Imported
from hashell.migration.live import record as records
from hashell.migration.live.nodes import Nodes
from hashell.migration.live.run import acts
from hashell.migration.live.serving import places
from hashell.migration.live.serving.old import OLD_STACKS, OldNode, addresses_of
from hashell.migration.live.serving.reading import read_all_nodes
from hashell.migration.live.serving.record import FILE, ImportRecord
from hashell.migration.live.serving.steps import PREPARE, Handover, first_plan, look_at, steps_of
from hashell.migration.live.stacks import Stack
from hashell.migration.sources import Order
from hashell.migration.timers import timers_line
from hashell.outcomes import Message, Outcome
from hashell.refusals import refuse
from hashell.session.session import Session
from hashell.settings import HASHELLD, SOCKET_DEFAULT
from hashell.views.layout import one_line
from hashelld.cib.document import Cib
from hashelld.cib.procedures import Procedure, record_of
from hashelld.cib.properties import properties
from hashelld.cib.resources import fencing_devices
from hashelld.model.wording import listed, stated


_LOCK: Final = "/run/hashell-import.lock"


def move_serving(session: Session, kind: str, order: Order, *, is_partial: bool) -> Outcome:
    """Move the cluster that runs on this node and its peers; in a dry run, only tell how."""
    if kind not in OLD_STACKS:
        raise Usage("--ssh moves Heartbeat and keepalived. For a running Pacemaker: cluster import pacemaker")
    machines_of(session).require_system("cluster import --ssh")
    if os.geteuid() != 0:
        raise Refused("Only root can move a cluster: it stops and starts services on all nodes. Use sudo.")
    if session.client.software != HASHELLD:
        session.talk_to(connect(BackEnd(HASHELLD, SOCKET_DEFAULT)))
    with nullcontext() if session.options.dry_run else alone(_LOCK, "cluster import"):
        return _move(session, kind, order, is_partial=is_partial)


def _move(session: Session, kind: str, order: Order, *, is_partial: bool) -> Outcome:
    begun, cib = records.load(FILE, ImportRecord), _configuration(session)
    if cib is not None and acts(cib):
        is_by_hand = begun is not None and not begun.is_released
        if is_by_hand or record_of(cib, Procedure.IMPORT) is None:
            return _finished(session, OLD_STACKS[kind])
    again = _command(kind, order, is_partial=is_partial)
    with repeatable(session), recorded(session, Procedure.IMPORT, again=again, is_repair=True) as run:
        session.options.tells_effects = False
        if begun is not None and _has_touched_old(session, begun, cib):
            session.intend(f"continue the interrupted move from {OLD_STACKS[begun.kind].title}")
            outcome = _carry_out(session, begun, run)
        else:
            made = read_all_nodes(session, kind, order)
            report.refuse_errors(session, made)
            if not session.options.dry_run:
                report.refuse_losses(made, is_partial=is_partial)
            record = _checked(session, made, kind, again, begun)
            if session.options.dry_run:
                return _foreseen(session, made, record, report.why_lost(made, is_partial=is_partial))
            outcome = _begin(session, made, record, run)
    records.forget(FILE)
    return outcome


def _command(kind: str, order: Order, *, is_partial: bool) -> str:
    words = ["cluster", "import", kind, str(Path(order.path).absolute())]
    words += (f"{name}={','.join(addresses)}" for name, addresses in order.addresses.items())
    words += (f"{name}={Path(path).absolute()}" for name, path in order.files.items())
    if order.is_named:
        words += ["--own", order.own]
    if is_partial:
        words.append("--partial")
    return shlex.join((*words, "--ssh"))


def _configuration(session: Session) -> Cib | None:
    """That of hashelld on this node; None if it does not answer."""
    try:
        return session.applied().cib
    except HashellError:
        return None


def _nodes_of(session: Session, toml: str) -> Nodes:
    return Nodes(session, config_files.members_in(toml), config_files.own_name_in(toml) or session.status().node)


def _finished(session: Session, old: Stack) -> Message:
    nodes = _nodes_of(session, machines_of(session).toml())
    if running := [name for name, one in look_at(nodes, old).items() if one.is_running]:
        refuse(f"hashelld manages a cluster here already, and {old.title} runs on {listed(running)}, too")
    if not session.options.dry_run:
        records.forget(FILE)
    text = f"hashelld already runs this cluster, and {old.title} does not. Nothing was changed."
    return Message(text=text, data={"to": HASHELLD, "nodes": list(nodes.workers), "changed": False})


def _has_touched_old(session: Session, begun: ImportRecord, cib: Cib | None) -> bool:
    """Has an earlier run to be continued? While the old cluster is whole, a new one begins with today's files."""
    if PREPARE not in begun.done:
        return False
    if begun.failure or acts(cib) or (begun.is_released and cib is None):
        return True
    now = look_at(_nodes_of(session, begun.toml), OLD_STACKS[begun.kind])
    return any(before.is_running and not now[name].is_serving for name, before in begun.before.items())


def _checked(session: Session, made: Imported, kind: str, again: str, begun: ImportRecord | None) -> ImportRecord:
    """The record for a new move; `Refused` names what stands in its way."""
    old, plan, cib = OLD_STACKS[kind], first_plan(made.toml), read_cib(made.configuration)[0]
    before = look_at(_nodes_of(session, made.toml), old)
    refuse(*made.stopped, *_obstacles(old, cib, before, is_repeated=begun is not None))
    facts = check_new_cluster(session, Steps(session, plan), plan, list(plan.members))
    risks = list(places.misplaced(cib, addresses_of(before)))
    if begun is None and (stored := [name for name, one in facts.items() if one.has_store]):
        risks.append(f"{stated(stored, 'has')} the store of an earlier hashelld, which would be set aside")
    if not session.options.force:
        refuse(*(f"{risk} (--force goes on)" for risk in risks))
    if begun is not None:
        for name, earlier in begun.before.items():
            if earlier.is_enabled and name in before:  # The earlier run may have disabled it, and no more.
                before[name] = replace(before[name], is_enabled=True)
    record = ImportRecord(kind=kind, again=again, toml=made.toml, configuration=made.configuration, before=before)
    record.places = places.located(cib, addresses_of(before))
    return record


def _foreseen(session: Session, made: Imported, record: ImportRecord, why_refused: str) -> Outcome:
    steps = [{"name": step.name, "text": step.text, "done": False} for step in steps_of(record)]
    data = {"steps": steps, "nodes": list(record.before)}
    return report.shown(session, made, record.kind, why_refused, list(_told(record)), data)


def _begin(session: Session, made: Imported, record: ImportRecord, run: Recording) -> Message:
    old = OLD_STACKS[record.kind]
    session.progress.heading("The move")
    session.progress.text("\n".join(_told(record)))
    if not session.options.json:
        for warning in (*report.losses_of(made), *made.warnings):
            session.progress.warn(one_line(warning))
    session.confirm(f"Move {listed(record.before)} from {old.title} to hashelld? The services restart once.")
    said = _carry_out(session, record, run)
    notices = (*report.losses_of(made), *made.notices) if session.options.json else ()
    return replace(
        said, data=said.data | report.account_of(made), warnings=(*said.warnings, *notices), notes=made.brief
    )


def _obstacles(old: Stack, cib: Cib, nodes: dict[str, OldNode], *, is_repeated: bool) -> Iterator[str]:
    without_ssh = "Import the files without --ssh"
    if not any(one.is_running for one in nodes.values()):
        yield f"{old.title} runs on no node, so there is nothing to move. {without_ssh}"
    if not places.services_in(cib):
        yield f"the files have no service. {without_ssh}"
    elif properties(cib).has_fencing and not fencing_devices(cib):
        yield f"no fencing device can be imported, and nothing would start without one. {without_ssh}"
    for name, one in nodes.items():
        if not one.has_unit:
            yield f"{name} has no {old.program}.service, so {old.title} could not be started again there"
        if one.runs_hashelld and not is_repeated:
            yield f"hashelld runs on {name}. If a move was begun on another node, repeat it there; else stop hashelld"


def _told(record: ImportRecord) -> Iterator[str]:
    """Where the services stay, and the steps."""
    for service, members in places.services_in(read_cib(record.configuration)[0]).items():
        names = [one.id for one in members]
        parts = "" if names == [service] else f" ({', '.join(names)})"
        where = f"on {record.places[service]}" if service in record.places else "where it runs"
        yield f"{service}{parts} stays {where}."
    for number, step in enumerate(steps_of(record), start=1):
        yield f"{number}. {step.text}"


def _carry_out(session: Session, record: ImportRecord, run: Recording) -> Message:
    move = Handover(session, record, run)
    move.carry_out()
    old = OLD_STACKS[record.kind].title
    text = f"\nhashelld runs the cluster on {listed(record.before)}; {old} is stopped and disabled. See: hashell status"
    data: dict[str, object] = {"to": HASHELLD, "nodes": list(record.before), "changed": True}
    data["places"] = {f"{service} Started": [node] for service, node in record.places.items()}
    notes = (timers_line(record.toml),)
    return Message(text=text, data=data, warnings=tuple(move.warnings), notes=notes, is_bad=move.is_unprotected)
