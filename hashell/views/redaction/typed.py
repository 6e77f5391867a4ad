"""Outcomes and other typed values on their way out. They are masked before a view cuts, wraps or paints them."""

from __future__ import annotations

from typing import TypeVar

from msgspec.structs import replace

from hashell.outcomes import Help, StatusReport, Table
from hashelld.cib.view import NodeView
from hashelld.model import controls
from hashelld.model.secrecy.known import Known
from hashelld.model.secrecy.texts import masked_value
from hashelld.model.secrecy.values import SIGNS, rewritten


T = TypeVar("T")


def without_secrets(value: T, known: Known) -> T:
    """The value with stars for what has the name of a secret, and for known secrets wherever they stand."""
    if isinstance(value, Help):
        return value
    if isinstance(value, StatusReport) and value.status.nodes:
        # The results of operations are most of a status, and `heard` has masked their reasons.
        rest = without_secrets(replace(value, status=replace(value.status, nodes=())), known)
        nodes = tuple(_node_without_secrets(view, known) for view in value.status.nodes)
        return replace(rest, status=replace(rest.status, nodes=nodes))
    if isinstance(value, Table) and value.columns == ("name", "value"):
        value = replace(value, rows=tuple((name, masked_value(name, text)) for name, text in value.rows))
    signs = (*SIGNS, *(secret.encode(errors="replace").lower() for secret in known.rare))
    return rewritten(value, lambda name, text: known.masked(masked_value(name, text)), signs)


def _node_without_secrets(view: NodeView, known: Known) -> NodeView:
    rest = without_secrets(replace(view, status=replace(view.status, operations=())), known)
    return replace(rest, status=replace(rest.status, operations=view.status.operations))


def without_controls(value: T) -> T:
    """The value without control characters. JSON does not need this: it has a way to write them."""
    return rewritten(value, lambda _name, text: controls.clean(text), controls.SIGNS)
