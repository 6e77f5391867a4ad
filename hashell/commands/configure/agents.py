"""`configure validate-all`, `rsctest` and `default-timeouts`: run agents by hand, or use their advice."""

from __future__ import annotations

from collections.abc import Iterator

from msgspec.structs import replace

from hashell.configuration.agents import DONE, NOT_RUNNING, PROMOTED, made_of, meaning_of, perform, validate
from hashell.configuration.changes import CONFIGURE, change_draft
from hashell.configuration.objects import check_runnable, resource_of
from hashell.errors import NEXT_ERROR, Refused
from hashell.grammar.kinds import PrimitiveRef
from hashell.grammar.registry import command
from hashell.outcomes import Message, Outcome, Table
from hashell.problems import Problem
from hashell.session.session import Session
from hashelld.cib.document import Cib
from hashelld.cib.edit import Edit, Put
from hashelld.cib.resources import is_promotable
from hashelld.model.agents.metadata import Metadata
from hashelld.model.duration import parse_duration
from hashelld.model.ids import without_number
from hashelld.model.option import parse_boolean
from hashelld.model.options import newer_role
from hashelld.model.resource import NvPair, Operation, Primitive, value_of
from hashelld.policy.history.report import active


@command(
    CONFIGURE,
    "validate-all",
    aliases=("validate_all",),
    examples=("configure validate-all web",),
)
def configure_validate_all(session: Session, primitive: PrimitiveRef, *more: PrimitiveRef) -> Outcome:
    """Check the parameters of primitives with their agents.

    The agents run on this machine.
    """
    cib = session.cib()
    wrong = []
    for name in (primitive, *more):
        agent, parameters = made_of(cib, name)
        complaint = validate(session, agent, name, parameters)
        if complaint:
            wrong.append(Problem(code="agent-refuses", object=name, text=f"{name}: {complaint}"))
    if wrong:
        raise Refused(NEXT_ERROR.join(one.text for one in wrong), problems=wrong)
    return Message(
        text=f"The agents accept the parameters of {', '.join((primitive, *more))}.", data={"objections": []}
    )


@command(CONFIGURE, "rsctest", examples=("configure rsctest web",), changes=True)
def configure_rsctest(session: Session, primitive: PrimitiveRef, *more: PrimitiveRef) -> Outcome:
    """Try primitives on this machine, outside the cluster.

    The test runs monitor, start, monitor, stop and monitor; for a fencing device, it runs only monitor. Primitives that
    are already running, here or in the cluster, are not tested.
    """
    names = (primitive, *more)
    cib = session.cib()
    for name in names:
        check_runnable(session, cib, name)
    running = {without_number(name) for view in session.status().nodes for name in active(view.status)}
    started = [name for name in names if made_of(cib, name)[0].standard != "stonith"]
    busy = [name for name in started if name in running]
    if started:
        session.confirm(f"Start and stop {', '.join(started)} here, outside the cluster?")
    if busy:
        raise Refused(f"The cluster runs {', '.join(busy)}. Stop it first, or test a copy under another name.")
    session.intend(
        *(f"{'start, check and stop' if name in started else 'check'} {name} on this machine" for name in names),
    )
    rows = tuple(row for name in names for row in _tried(session, cib, name))
    if any(row[3] == "WRONG" for row in rows):
        raise Refused("\n".join(" ".join(row) for row in rows))
    return Table(columns=("resource", "operation", "answer", "verdict"), rows=rows)


@command(
    CONFIGURE,
    "default-timeouts",
    aliases=("default_timeouts",),
    examples=("configure default-timeouts web vip",),
    changes=True,
)
def configure_default_timeouts(session: Session, primitive: PrimitiveRef, *more: PrimitiveRef) -> Outcome:
    """Set the timeouts that the agents recommend.

    Timeouts that were set before are replaced, and start and stop are added if they are missing.
    """
    cib = session.draft.cib
    edits: list[Edit] = []
    for name in (primitive, *more):
        found = resource_of(cib, name)
        agent, _parameters = made_of(cib, name)
        metadata = session.agents.metadata(agent)
        if metadata is None:
            raise Refused(f"{agent} has no metadata on this machine: there is no advice for {name}.")
        assert isinstance(found, Primitive)
        advised = replace(found, operations=_with_timeouts(cib, found, metadata))
        if advised != found:
            edits.append(Put(advised))
    names = " ".join(edit.object.id for edit in edits if isinstance(edit, Put))
    return change_draft(session, tuple(edits), f"Set the advised timeouts of {names}.")


def _tried(session: Session, cib: Cib, name: str) -> list[tuple[str, str, str, str]]:
    """The operations of a test with their answers; it ends with the first wrong one, after a stop."""
    agent, parameters = made_of(cib, name)
    rows: list[tuple[str, str, str, str]] = []

    def step(operation: str, *expected: int) -> bool:
        code, said = perform(session, agent, operation, name, parameters)
        is_right = code in expected
        answer = meaning_of(code)
        told = f"{answer} ({said})" if said and not is_right else answer
        rows.append((name, operation, told, "right" if is_right else "WRONG"))
        return is_right

    if agent.standard != "stonith" and not step("monitor", NOT_RUNNING):
        return rows
    if step("start", DONE):
        step("monitor", DONE, PROMOTED)
    step("stop", DONE)
    if agent.standard != "stonith":
        step("monitor", NOT_RUNNING)
    return rows


def _with_timeouts(cib: Cib, primitive: Primitive, metadata: Metadata) -> tuple[Operation, ...]:
    """The operations with advised timeouts; those that the cluster always runs are added where they are missing."""
    made = []
    for one in primitive.operations:
        advised = _advised_timeout(metadata, one)
        made.append(replace(one, options=_with_option(one.options, "timeout", advised)) if advised else one)
    present = {one.name for one in primitive.operations}
    for name in _always_run(cib, primitive):
        advised = _advised_timeout(metadata, Operation(name))
        if advised and name not in present:
            made.append(Operation(name, (NvPair("timeout", advised), NvPair("interval", "0"))))
    return tuple(made)


def _always_run(cib: Cib, primitive: Primitive) -> Iterator[str]:
    """The operations that the cluster runs for a resource even if they are not configured; a monitor is not one."""
    yield from ("start", "stop")
    if parse_boolean(value_of(primitive.meta, "allow-migrate") or "") is True:
        yield from ("migrate_to", "migrate_from")
    if is_promotable(cib, primitive.id):
        yield from ("promote", "demote")


def _advised_timeout(metadata: Metadata, operation: Operation) -> str:
    """The agent's advice for an operation: for its role and depth if it names them, otherwise the longest timeout."""
    role = newer_role(operation.option("role") or "")
    depth = value_of(operation.params, "OCF_CHECK_LEVEL") or "0"
    advice = [one for one in metadata.actions if one.name == operation.name and parse_duration(one.timeout)]
    for wanted in ((role, depth), (role, None)):
        for one in advice:
            if (newer_role(one.role), one.depth or "0") == (wanted[0], wanted[1] or one.depth or "0"):
                return one.timeout
    return max((one.timeout for one in advice), key=lambda text: parse_duration(text) or 0, default="")


def _with_option(options: tuple[NvPair, ...], name: str, value: str) -> tuple[NvPair, ...]:
    """The options with one of them set, in its place if it was there."""
    if not any(one.name == name for one in options):
        return (*options, NvPair(name, value))
    return tuple(replace(one, value=value) if one.name == name else one for one in options)
