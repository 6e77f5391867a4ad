"""hashelld with a policy engine that fails or does not end if the configuration has an object with a certain id."""

from __future__ import annotations

import sys
from collections.abc import Callable
from functools import partial
from typing import Any

from hashelld.cib.view import ClusterView
from hashelld.config.file import load
from hashelld.core.planning import Job
from hashelld.io.daemon import FORMS, run_node
from hashelld.io.plans.child import BoundedPlanning
from hashelld.model.ids import Millis


RECURSES, ENDLESS = "recurses", "endless"
CPU_MS = 2_000


def _troubled(work: Callable[[ClusterView], Any], view: ClusterView) -> Any:
    if view.cib.find(RECURSES) is not None:
        return _troubled(work, view)
    while view.cib.find(ENDLESS) is not None:
        pass
    return work(view)


class _Planning(BoundedPlanning):
    def begin(self, work: Callable[[Any], Any], given: Any, cpu_ms: Millis | None = None) -> Job[Any]:
        return super().begin(partial(_troubled, work) if isinstance(given, ClusterView) else work, given, cpu_ms)


if __name__ == "__main__":
    sys.exit(run_node(load(sys.argv[-1]), form=FORMS[0], level="info", planning=_Planning(CPU_MS)))
