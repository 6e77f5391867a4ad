"""One node: its state, what runs on it, its operations, text and history, and actions."""

from __future__ import annotations

from typing import Final

from hashell.errors import NoSuch
from hashell.outcomes import StatusReport
from hashell.outcomes.status import NodeLine
from hashell.session.session import Session
from hashell.status.overview import report
from hashell.web.pages.buttons import buttons
from hashell.web.pages.configuration import text_of
from hashell.web.pages.markup import Html, joined, tag
from hashell.web.pages.matrix import node_state
from hashell.web.pages.parts import Query, grid, resource_link, section, state, style_of, view_of
from hashell.web.pages.problems import problem_list
from hashell.web.pages.record import past_of
from hashell.web.pages.resource import operation_table
from hashell.web.values import Page, Viewer
from hashelld.cib.document import Cib
from hashelld.model.option import parse_boolean
from hashelld.model.resource import pairs_of
from hashelld.model.secrecy.texts import masked_value


_STATES: Final = frozenset({"STANDBY", "OFFLINE", "PAUSED"})
"""Problems that the state of the node tells already."""


def node_page(session: Session, viewer: Viewer, _query: Query, name: str) -> Page:
    """The page."""
    shown = report(session, ("ops", "timing"))
    node = next((one for one in shown.nodes if one.node == name), None)
    if node is None:
        raise NoSuch(f"There is no node '{name}' in this cluster.")
    cib = session.applied().cib
    pieces = {
        "view": view_of(shown.status),
        "state": joined(
            tag("p", node_state(node), class_="lead"), _problems(shown, name, viewer), _deeds(viewer, node, cib)
        ),
        "resources": section("What it runs", _resources(shown, node)),
        "text": section("Configuration", text_of(cib, name)),
        "attributes": _attributes(shown, name),
        "operations": section("Operations", operation_table(one for one in shown.operations if one.node == name)),
        "past": past_of(session, "history node", name),
    }
    return Page(title=name, pieces={key: str(piece) for key, piece in pieces.items()})


def _problems(shown: StatusReport, name: str, viewer: Viewer) -> Html | None:
    found = (one for one in shown.findings if one.node == name and one.label not in _STATES)
    return problem_list(found, viewer)


def _deeds(viewer: Viewer, node: NodeLine, cib: Cib) -> Html | None:
    name = node.node
    if node.state.startswith("arbiter"):
        return None
    if node.state == "UNCLEAN":
        return buttons(viewer, f"node fence {name}", f"node fence {name} --confirm")
    # The state is one word: it does not tell of the standby of a node that is off, or in maintenance.
    pairs = (pair for one in cib.nodes if one.id == name for pair in pairs_of(one.attributes))
    states = {node.state, *(pair.name for pair in pairs if parse_boolean(pair.value or ""))}
    return buttons(
        viewer,
        f"node online {name}" if "standby" in states else f"node standby {name}",
        f"node online {name} --failback" if node.state == "standby" else "",
        f"node ready {name}" if "maintenance" in states else f"node maintenance {name}",
        f"node fence {name}",
    )


def _resources(shown: StatusReport, node: NodeLine) -> Html:
    rows = [
        (resource_link(one.resource), state(one.role, style_of(one)), one.agent)
        for one in shown.instances
        if node.node in one.nodes
    ]
    return grid(("resource", "role", "agent"), rows, label="Resources") if rows else tag("p", "Nothing.", class_="dim")


def _attributes(shown: StatusReport, name: str) -> Html:
    """What the node and agents tell of it for the time being."""
    pairs = next((view.status.attributes for view in shown.status.nodes if view.node == name), {})
    if not pairs:
        return joined()
    rows = [(key, masked_value(key, value)) for key, value in sorted(pairs.items())]
    return section("Attributes", grid(("name", "value"), rows, label="Attributes"))
