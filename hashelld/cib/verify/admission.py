"""What the daemon refuses in a commit, whatever way it came, and even if it is forced.

Only what the commit brings in counts. A configuration that an earlier release stored may break these rules: it must
still open, and its owner must be able to change and fix it.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterable, Iterator
from typing import Final

from hashelld.cib.diagnostic import Diagnostic
from hashelld.cib.document import Cib, Object, key_of
from hashelld.cib.verify.controls import control_characters
from hashelld.cib.verify.environments import too_long_for_agents
from hashelld.cib.verify.names import bad_names
from hashelld.cib.verify.patterns import costly_patterns, large_patterns
from hashelld.cib.verify.sizes import too_large


OF_OBJECT: Final[tuple[Callable[[Object], Iterable[Diagnostic]], ...]] = (
    bad_names,
    large_patterns,
    control_characters,
)
"""Checks of one object. The code and the word of a diagnostic identify it, so that it stays known under a new id."""
OF_WHOLE: Final[tuple[Callable[[Cib, Cib], Iterable[Diagnostic]], ...]] = (
    too_large,
    too_long_for_agents,
    costly_patterns,
)
"""Checks of the configurations before and after the commit. Each decides by itself what is new."""


def inadmissible(before: Cib, after: Cib) -> list[Diagnostic]:
    """Why the daemon refuses to go from one configuration to the other; empty if it does not."""
    found = [one for check in OF_WHOLE for one in check(before, after)]
    if found:
        return found
    brought = list(_diagnostics(after, beyond=before))
    known = Counter((one.code, one.word) for one in _diagnostics(before, beyond=after)) if brought else Counter()
    for one in brought:
        known[one.code, one.word] -= 1
        if known[one.code, one.word] < 0:
            found.append(one)
    return found


def _diagnostics(cib: Cib, *, beyond: Cib) -> Iterator[Diagnostic]:
    """The diagnostics about those objects that the other configuration lacks, or has in another form."""
    others = {key_of(item): item for item in beyond.objects}
    for item in cib.objects:
        other = others.get(key_of(item))
        if other is not item and other != item:
            for check in OF_OBJECT:
                yield from check(item)
