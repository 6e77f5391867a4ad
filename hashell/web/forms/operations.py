"""The operations of a primitive as rows of a form."""

from __future__ import annotations

from typing import Final

from msgspec.structs import replace

from hashell.configuration.monitors import Monitors
from hashell.grammar.completion import values
from hashell.grammar.offers import words
from hashell.session.session import Session
from hashell.settings import HASHELLD
from hashell.web.forms.fields import ask_option, choice
from hashell.web.forms.form import Form, Section
from hashelld.cib.attribute_sets import AttributeSets
from hashelld.cib.document import OP_DEFAULTS
from hashelld.model.agents.metadata import Metadata
from hashelld.model.agents.units import UNIT_CLASSES, UNIT_TIMEOUT
from hashelld.model.duration import parse_duration
from hashelld.model.ids import ResourceId
from hashelld.model.options import OPERATION_ATTRIBUTES
from hashelld.model.resource import Agent, NvPair, Operation, Primitive


ROW: Final = "operation"
_ASKED: Final = ("interval", "timeout", "on-fail", "role", "enabled")
_COLUMNS: Final = tuple(one for one in OPERATION_ATTRIBUTES if one.name in _ASKED)
_ONCE: Final = ("start", "stop", "promote", "demote", "migrate_to", "migrate_from")


def ask_operations(
    form: Form, session: Session, metadata: Metadata | None, operations: tuple[Operation, ...]
) -> tuple[Operation, ...]:
    """The operations. What a row has no column for stays as it is."""
    help_ = (
        "A monitor checks the resource in each interval, unless enabled is false. An operation fails at its timeout."
    )
    names = words(*(one.text for one in values.operations(metadata)), "monitor", "start", "stop")
    sets = AttributeSets(session.cib())
    defaults = sets.merge(one for one in sets.cluster_wide(OP_DEFAULTS) if not one.rules)
    columns = [replace(one, default=defaults.get(one.name, one.default)) for one in _COLUMNS]
    found = []
    for prefix, old in form.rows(Section(title="Operations", help=help_, row_name=ROW), operations):
        if old is not None and old.id_ref is not None:
            found.append(old)
            continue
        new = old or Operation("")
        new = replace(new, name=form.ask(choice(f"{prefix}.name", "name", new.name, names)))
        answers = []
        for column in columns:
            before = (old and old.option(column.name)) or ""
            answers.append(answer := ask_option(form, session, column, f"{prefix}.{column.name}", before))
            new = new if answer == before else _with_option(new, column.name, answer)
        if new.name:
            found.append(new)
        elif any(answers):
            form.refuse(f"{prefix}.name", "Choose an operation, or remove the row.")
    return tuple(found)


def _with_option(operation: Operation, name: str, value: str) -> Operation:
    options = operation.options if operation.option(name) is not None else (*operation.options, NvPair(name))
    changed = (replace(one, value=value) if one.name == name else one for one in options if value or one.name != name)
    return replace(operation, options=tuple(changed))


def advised_operations(session: Session, agent: Agent) -> tuple[Operation, ...]:
    """What a new resource begins with: a monitor for each role, and the timeouts that the agent advises."""
    is_own = session.client.software == HASHELLD
    new = Primitive(id=ResourceId(""), agent=agent)
    monitors = Monitors(session.cib(), session.agents.metadata, is_own=is_own).completed(new, is_typed=True).operations
    if agent.standard == "stonith" or (agent.standard in UNIT_CLASSES and is_own):  # It takes systemd's timeouts.
        return monitors
    if (metadata := session.agents.metadata(agent)) is None:
        return (*monitors, *(_with_timeout(name, UNIT_TIMEOUT) for name in _ONCE[:2]))
    others: dict[str, Operation] = {}
    for action in metadata.actions:
        if action.name in _ONCE and parse_duration(action.timeout):
            others.setdefault(action.name, _with_timeout(action.name, action.timeout))
    return (*monitors, *others.values())


def _with_timeout(name: str, timeout: str) -> Operation:
    return Operation(name, (NvPair("timeout", timeout),))
