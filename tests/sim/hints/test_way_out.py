"""Whatever the findings know, what the shell prints leads to a healthy cluster, in every level."""

from __future__ import annotations

import pytest

from hashell.status.findings.labels import KINDS, LABELS
from hashell.status.overview import report
from tests.shell.status.findings.truth import is_really_broken
from tests.sim.hints.reader import PLACES, Reader
from tests.sim.hints.troubles import TROUBLES


STEPS_MAX = 20
CASES = [
    pytest.param(name, level, marks=pytest.mark.gate if level in PLACES[at : at + 1] else pytest.mark.release)
    for at, name in enumerate(TROUBLES)
    for level in PLACES
    if level in (PLACES[at % len(PLACES)], "configure") or name == "everything is paused"
]
"""Every case checks that all levels read its hints alike, so the troubles take turns among the levels.

Only `configure`, with its draft, and the hints about maintenance act differently. The gate has one case for each level.
"""


@pytest.mark.parametrize(("name", "level"), CASES)
def test_the_hints_lead_to_a_healthy_cluster(name: str, level: str) -> None:
    make, shows, repairs = TROUBLES[name]
    scene = make()
    reader = Reader(scene, level, repairs)
    found = report(scene.session, is_thorough=True).findings
    assert set(shows.split(",")) <= {word for one in found for word in (one.label, one.kind)}, found
    for _ in range(STEPS_MAX):
        is_down = any(one.severity == "critical" for one in found)  # Then `status` alone has to show the way.
        has_acted = reader.step("status full") or (not is_down and reader.step("cluster health"))
        scene.wait(4_000 if has_acted else 10_000)
        if not (found := report(scene.session, is_thorough=True).findings):
            break
    assert (found, reader.repairs, is_really_broken(scene)) == ((), {}, False), "\n".join(
        dict.fromkeys(reader.transcript)
    )


def test_every_label_and_kind_has_a_trouble() -> None:
    assert {word for one in TROUBLES.values() for word in one.shows.split(",")} == {*LABELS, *KINDS}
