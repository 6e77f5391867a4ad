"""One resource, group or clone: where it runs and why, its operations, constraints, text and history, and actions."""

from __future__ import annotations

from collections.abc import Iterator

from hashell.commands.resource.show import resource_constraints
from hashell.configuration.objects import resource_of
from hashell.outcomes import StatusReport, Table
from hashell.outcomes.status import Instance, OperationLine
from hashell.session.session import Session
from hashell.status.overview import report
from hashell.views.incident_text import span_text
from hashell.views.theme import Style
from hashell.web.forms.addresses import CONSTRAINTS, address_of
from hashell.web.pages.buttons import button, buttons
from hashell.web.pages.configuration import text_of
from hashell.web.pages.editing import delete_buttons, edit_link, form_link
from hashell.web.pages.markup import Html, Inside, joined, path, tag
from hashell.web.pages.matrix import node_state
from hashell.web.pages.parts import (
    Query,
    grid,
    node_link,
    object_link,
    resource_link,
    section,
    state,
    style_of,
    view_of,
)
from hashell.web.pages.problems import problem_list
from hashell.web.pages.record import past_of
from hashell.web.pages.why import explanation_of, sentence
from hashell.web.values import Page, Viewer
from hashelld.cib.document import Cib
from hashelld.cib.moves import moves_of
from hashelld.cib.resources import containers_of, members_of
from hashelld.model.ids import ResourceId, without_number
from hashelld.model.resource import Group, Primitive, Resource, Template, value_of


def resource_page(session: Session, viewer: Viewer, _query: Query, name: str) -> Page:
    """The page."""
    cib = session.applied().cib
    found = resource_of(cib, name)
    within = (name, *members_of(cib, name))
    shown = report(session, ("ops", "timing"))
    instances = tuple(one for one in shown.instances if one.resource in within)
    pieces: dict[str, Html] = {
        "view": view_of(shown.status),
        "state": joined(
            _problems(shown, within, viewer),
            _state(session, found, cib),
            _deeds(viewer, cib, found, shown, instances),
            _editing(viewer, cib, found),
        ),
        "places": section("Where it runs", _places(viewer, found, shown, instances)),
        "constraints": section("Constraints", _constraints(session, viewer, name), _new_constraints(viewer, name)),
        "operations": section(
            "Operations", operation_table(one for one in shown.operations if without_number(one.resource) in within)
        ),
        "text": section("Configuration", text_of(cib, *within, *containers_of(cib, name))),
        "past": past_of(session, "history resource", *within),
    }
    return Page(title=name, pieces={key: str(piece) for key, piece in pieces.items()})


def _problems(shown: StatusReport, within: tuple[str, ...], viewer: Viewer) -> Html | None:
    return problem_list((one for one in shown.findings if one.is_about(within)), viewer)


def _state(session: Session, resource: Resource, cib: Cib) -> Html:
    if isinstance(resource, Template):
        return tag("p", f"{resource.id} is a template: primitives are made from it.", class_="lead")
    around = [joined(" · in ", resource_link(one)) for one in containers_of(cib, resource.id)]
    why = tag("a", f"Why {resource.id}", href=path("resource", resource.id, "why"))
    return tag("p", sentence(explanation_of(session, resource.id)), ". ", why, around, class_="lead")


def _deeds(
    viewer: Viewer, cib: Cib, resource: Resource, shown: StatusReport, instances: tuple[Instance, ...]
) -> Html | None:
    if isinstance(resource, Template):
        return None
    name = resource.id
    is_stopped = (value_of(resource.meta, "target-role") or "").lower() == "stopped"
    has_failed = any(one.has_failed for one in instances)
    is_managed = all(one.is_managed for one in instances)
    return buttons(
        viewer,
        *((f"resource start {name}",) if is_stopped else (f"resource stop {name}", f"resource restart {name}")),
        f"resource cleanup {name}" if has_failed else "",
        f"resource clear {name}" if moves_of(cib, ResourceId(name)) else "",
        f"resource unmanage {name}" if is_managed else "" if shown.is_in_maintenance else f"resource manage {name}",
    )


def _places(viewer: Viewer, resource: Resource, shown: StatusReport, instances: tuple[Instance, ...]) -> Html:
    """A row for each node, with a button that moves the resource there."""
    rows: list[tuple[Inside, ...]] = []
    can_move = isinstance(resource, Primitive | Group) and not any(instance.clone for instance in instances)
    for node in shown.nodes:
        if node.state.startswith("arbiter"):
            continue
        here: list[Html] = list(_here(instances, node.node))
        target = (
            button(viewer, f"resource move {resource.id} {node.node}") if node.state == "online" and not here else None
        )
        action = (target if can_move else None,) if viewer.may_act else ()
        rows.append((node_link(node.node), node_state(node), here, *action))
    return grid(
        ("node", "state", "runs", "action") if viewer.may_act else ("node", "state", "runs"), rows, label="Nodes"
    )


def _here(instances: tuple[Instance, ...], node: str) -> Iterator[Html]:
    for one in instances:
        if node in one.nodes:
            yield tag("div", state(one.role, style_of(one)), " ", one.resource if len(instances) > 1 else None)
        elif node in one.may_run_on:
            yield tag("div", state("may run", Style.WARN), " ", one.resource)


def _editing(viewer: Viewer, cib: Cib, resource: Resource) -> Html | None:
    edit = form_link(viewer, f"Edit {resource.id}", *address_of(resource))
    return tag("p", edit, delete_buttons(viewer, cib, resource.id), class_="buttons") if viewer.may_act else None


def _new_constraints(viewer: Viewer, name: str) -> Html | None:
    links = [form_link(viewer, f"Add {kind}", "add", kind, name) for kind in CONSTRAINTS]
    return tag("p", links, class_="buttons") if viewer.may_act else None


def _constraints(session: Session, viewer: Viewer, name: str) -> Html:
    table = resource_constraints(session, ResourceId(name))
    assert isinstance(table, Table)
    if not table.rows:
        return tag("p", table.note, class_="dim")
    rows: list[tuple[Inside, ...]] = [
        (joined(object_link(first), " ", edit_link(viewer, session.cib().find(first))), *rest)
        for first, *rest in table.rows
    ]
    return grid(table.columns, rows, label="Constraints")


def operation_table(operations: Iterator[OperationLine]) -> Html:
    """The newest result of each operation."""
    rows: list[tuple[Inside, ...]] = [
        (
            resource_link(one.resource),
            node_link(one.node),
            one.operation,
            state(one.answer, Style.BAD) if one.is_failed else one.answer,
            tag("time", one.when),
            span_text(one.duration_ms),
        )
        for one in operations
    ]
    if not rows:
        return tag("p", "No operation is known.", class_="dim")
    return grid(("resource", "node", "operation", "outcome", "when", "took"), rows, label="Operations")
