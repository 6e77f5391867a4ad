"""hashelld whose plans fail, are slow or never end if the configuration has an object with a certain id."""

from __future__ import annotations

import sys
import time
from collections.abc import Callable
from functools import partial
from typing import Any

from hashelld.cib.view import ClusterView
from hashelld.config.file import load
from hashelld.core.planning import Job
from hashelld.io.daemon import run_node
from hashelld.io.plans.child import PATIENCE_MS, BoundedPlanning
from hashelld.model.ids import Millis
from tests.labs.waiting import let_pass


RECURSES, ENDLESS, SLOW = "recurses", "endless", "slow"
SLOW_S = 5
"""So long does the plan take that starts the resource `SLOW`."""
CPU_MS = 2_000


def _troubled(work: Callable[[ClusterView], Any], view: ClusterView) -> Any:
    if view.cib.find(RECURSES) is not None:
        return _troubled(work, view)
    while view.cib.find(ENDLESS) is not None:
        pass
    is_started = any(one.resource == SLOW for node in view.nodes for one in node.status.operations)
    if view.cib.find(SLOW) is not None and not is_started:
        end_s = time.process_time() + 5 * PATIENCE_MS / 1000
        while time.process_time() < end_s:
            sum(range(1_000))
        let_pass(SLOW_S)
    return work(view)


class _Planning(BoundedPlanning):
    def begin(
        self, work: Callable[[Any], Any], given: Any, cpu_ms: Millis | None = None, *, reads_node: bool = False
    ) -> Job[Any]:
        return super().begin(
            partial(_troubled, work) if isinstance(given, ClusterView) else work, given, cpu_ms, reads_node=reads_node
        )


if __name__ == "__main__":
    sys.exit(run_node(load(sys.argv[-1]), form="logfmt", level="info", planning=_Planning(CPU_MS)))
