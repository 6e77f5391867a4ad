"""Whether the constraint of a move or ban still counts."""

from __future__ import annotations

from hashelld.model.constraint import Location
from hashelld.model.rule import DateTest


def has_expired(location: Location, now_ms: int) -> bool:
    """Is the time over for which a move or ban was made?"""
    from hashelld.policy.dates import date_holds

    tests = (test for rule in location.rules for test in rule.conditions if isinstance(test, DateTest))
    return any(test.operation == "lt" and not date_holds(test, now_ms) for test in tests)
