"""The table of the nodes' scores."""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial

from hashell.outcomes import Table
from hashell.planning.explain import explain_all
from hashell.session.session import Session
from hashelld.io.plans.effort import bounded
from hashelld.model.ids import ResourceId
from hashelld.model.resource import Template
from hashelld.model.score import format_score


def score_table(session: Session, resources: Sequence[ResourceId] = ()) -> Table:
    """A row for each node and resource; by default for all resources."""
    view = session.view()
    names = resources or tuple(r.id for r in session.cib().resources if not isinstance(r, Template))
    rows = [
        (name, score.node, format_score(score.total), "chosen" if score.node in found.planned_on else "")
        for name, found in zip(names, bounded(partial(explain_all, view, names)), strict=True)
        for score in found.scores
    ]
    return Table(columns=("resource", "node", "score", "placed"), rows=tuple(rows))
