"""What really runs on the simulated machines, whatever the status says."""

from __future__ import annotations

from hashelld.cib.resources import is_promotable, stopped_by
from tests.shell.status.findings.situations import Scene
from tests.sim.checks.witness import runs_on
from tests.sim.configuration import wanted
from tests.sim.scenarios.promotable.role_steps import promoted_on


def is_really_broken(scene: Scene) -> bool:
    """Do the simulated machines run a wanted resource nowhere or twice, or a promotable one without that role?"""
    cib = scene.session.applied().cib
    names = (name for name in wanted(cib) if stopped_by(cib, name) is None)
    places = (promoted_on(scene.world) if is_promotable(cib, name) else runs_on(scene.world, name) for name in names)
    return any(len(nodes) != 1 for nodes in places)
