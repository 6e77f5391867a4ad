"""Refuses `hold-lost-primary` where it would protect nothing."""

from __future__ import annotations

from hashelld.cib.document import Cib
from hashelld.cib.holds import OPTION, holding
from hashelld.cib.resources import clone_of, is_promotable, promoted_max_of
from hashelld.cib.verify.verifier import Verifier
from hashelld.model.option import parse_boolean
from hashelld.model.resource import Clone, value_of


def check_holds(verifier: Verifier, cib: Cib) -> None:
    """The option belongs to an anonymous clone with at most one promoted instance."""
    for one in cib.resources:
        if not one.meta or not parse_boolean(value_of(one.meta, OPTION) or ""):
            continue
        clone = clone_of(cib, one.id)
        is_resting = isinstance(one, Clone) and is_promotable(cib, one.id) and not promoted_max_of(cib, one.id)
        if (clone or one).id not in holding(cib).values() and not is_resting:
            message = f"{one.id}: {OPTION} needs a clone with promotable=true and promoted-max=1, not globally unique"
            verifier.objection(one, "bad-value", message, OPTION, f"set it on {clone.id}" if clone else "")
