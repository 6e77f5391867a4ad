"""The commands of the level `maintenance`: leave the cluster, or a resource, as it is; run an agent by hand."""

from __future__ import annotations

from typing import Annotated

from hashell.configuration.agents import CHECKS, made_of, meaning_of, perform
from hashell.configuration.objects import carry_out, check_runnable, with_meta
from hashell.editing.change import set_property, unset_property
from hashell.errors import Refused, Usage
from hashell.grammar.kinds import PrimitiveRef, ResourceRef, Wait, choice
from hashell.grammar.registry import command
from hashell.outcomes import Message, Outcome
from hashell.session.goals import Goal, Want
from hashell.session.session import Session
from hashelld.cib.edit import Edit
from hashelld.cib.properties import MAINTENANCE, is_set, properties
from hashelld.cib.resources import containers_of
from hashelld.model.ids import ResourceId
from hashelld.model.option import parse_boolean
from hashelld.model.wording import stated


Action = Annotated[
    str,
    choice(
        "start:start it on this machine",
        "stop:stop it on this machine",
        "monitor:check whether it runs on this machine",
        "promote:promote it on this machine",
        "demote:demote it on this machine",
        "validate-all:check its parameters",
    ),
]


@command(
    "maintenance", "on", examples=("maintenance on", "maintenance on web", "maintenance on --dry-run"), in_web=True
)
def maintenance_on(session: Session, *resources: ResourceRef, wait: Wait = False) -> Outcome:
    """Put the cluster or some resources into maintenance.

    The resources keep running, but the cluster does not start, stop or monitor them.
    """
    cib = session.applied().cib
    if resources:
        edits = tuple(edit for name in resources for edit in with_meta(cib, name, "maintenance", "true"))
        session.running.goals = tuple(Goal(Want.UNMANAGED, name) for name in resources)
    else:
        _refuse_missing_name(session)
        edits = () if properties(cib).values.given(MAINTENANCE) == "true" else set_property(cib, MAINTENANCE, "true")
    return _done(session, edits, resources, "in maintenance", wait=wait)


@command("maintenance", "off", examples=("maintenance off", "maintenance off web"), in_web=True)
def maintenance_off(session: Session, *resources: ResourceRef, wait: Wait = False) -> Outcome:
    """End the maintenance of the cluster or of resources."""
    cib = session.applied().cib
    if resources:
        edits = tuple(edit for name in resources for edit in with_meta(cib, name, "maintenance", None))
        session.running.goals = tuple(Goal(Want.MANAGED, name) for name in resources)
    else:
        _refuse_missing_name(session)
        edits = unset_property(cib, MAINTENANCE) if is_set(cib, MAINTENANCE) else ()
        session.running.goals = (Goal(Want.NO_MAINTENANCE, is_optional=properties(cib).is_in_maintenance),)
    return _done(session, edits, resources, "out of maintenance", wait=wait)


@command("maintenance", "action", examples=("maintenance action web monitor",), changes=True)
def maintenance_action(session: Session, primitive: PrimitiveRef, action: Action) -> Outcome:
    """Run an operation of an agent by hand, on this machine.

    Operations other than checks need maintenance first.
    """
    cib = session.applied().cib
    check_runnable(session, cib, primitive)
    is_harmless = action in CHECKS
    containers = (primitive, *containers_of(cib, primitive))
    is_quiet = properties(cib).is_in_maintenance or any(
        pair.name == "maintenance" and parse_boolean(pair.value or "")
        for found in cib.resources
        if found.id in containers
        for one in found.meta
        for pair in one.pairs
    )
    if not is_harmless and session.shadow and not session.options.force:
        raise Refused(f"The agent would run on this machine, not in the shadow {session.shadow}: leave the shadow.")
    if not is_harmless and not is_quiet and not session.options.force:
        raise Refused(f"{primitive} is managed by the cluster: maintenance on {primitive}")
    agent, parameters = made_of(cib, primitive)
    session.intend(f"run the operation {action} of {primitive} ({agent}) on this machine")
    code, said = perform(session, agent, action, primitive, parameters)
    answer = meaning_of(code)
    text = f"{action} of {primitive}: {answer}" + (f" ({said})" if said else "")
    if code != 0 and not (action == "monitor" and code is not None):
        raise Refused(text)
    return Message(text=text, data={"resource": primitive, "operation": action, "code": code, "said": said})


def _refuse_missing_name(session: Session) -> None:
    """In a script, `maintenance $name off` with an empty variable must not reach the whole cluster."""
    line = session.command_line
    if session.options.is_script and session.level == "resource" and line.split()[0] == "maintenance":
        raise Usage(f"resource maintenance needs a resource. For the whole cluster, write: hashell {line}")


def _done(
    session: Session, edits: tuple[Edit, ...], names: tuple[ResourceId, ...], state: str, *, wait: bool
) -> Outcome:
    text = stated(names or ("The cluster",), f"is {state}.")
    return carry_out(session, edits, text, wait=wait)
