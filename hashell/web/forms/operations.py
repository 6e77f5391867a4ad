"""The operations of a primitive as rows of a form."""

from __future__ import annotations

from typing import Final

from msgspec.structs import replace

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
from hashelld.model.options import OPERATION_ATTRIBUTES, newer_role
from hashelld.model.resource import Agent, NvPair, Operation


ROW: Final = "operation"
_COLUMNS: Final = tuple(one for one in OPERATION_ATTRIBUTES if one.name in ("interval", "timeout", "on-fail", "role"))
_ONCE: Final = ("start", "stop", "promote", "demote", "migrate_to", "migrate_from")


def ask_operations(
    form: Form, session: Session, metadata: Metadata | None, operations: tuple[Operation, ...]
) -> tuple[Operation, ...]:
    """The operations. What a row has no column for stays as it is."""
    help_ = "A monitor checks the resource once in each interval. An operation fails if it exceeds its timeout."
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
    if agent.standard == "stonith":
        return (_operation("monitor", interval="60s"),)
    if agent.standard in UNIT_CLASSES and session.client.software == HASHELLD:  # It takes systemd's timeouts.
        return (_operation("monitor", interval="20s"),)
    if (metadata := session.agents.metadata(agent)) is None:
        once = (_operation(name, timeout=UNIT_TIMEOUT) for name in _ONCE[:2])
        return (_operation("monitor", interval="20s", timeout=UNIT_TIMEOUT), *once)
    monitors: dict[str, Operation] = {}
    others: dict[str, Operation] = {}
    for action in metadata.actions:
        timeout = action.timeout if parse_duration(action.timeout) else ""
        if action.name in _ONCE and timeout:
            others.setdefault(action.name, _operation(action.name, timeout=timeout))
        elif action.name == "monitor":
            role = "Promoted" if newer_role(action.role) == "Promoted" else ""
            seconds = max(1, (parse_duration(action.interval) or 10_000) // 1000)
            seconds += any(one.interval_ms == 1000 * seconds for one in monitors.values())  # Each needs its own.
            monitors.setdefault(role, _operation("monitor", interval=f"{seconds}s", timeout=timeout, role=role))
    return (*monitors.values(), *others.values())


def _operation(name: str, **options: str) -> Operation:
    return Operation(name, tuple(NvPair(*one) for one in options.items() if one[1]))
