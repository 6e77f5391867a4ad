"""The command `cluster crash-test`: break something on purpose, and check how the cluster reacts."""

from __future__ import annotations

from typing import Annotated, Final

from hashell.grammar.kinds import Kind, choice, node_candidates, resource_candidates, span
from hashell.grammar.registry import command
from hashell.grammar.scope import Scope
from hashell.outcomes import Candidate, Outcome
from hashell.session.retry import Clock
from hashell.session.session import Session


CUT_OFF_MS: Final = 10_000
WITHIN_MS: Final = 300_000


def _targets(scope: Scope, before: tuple[str, ...]) -> list[Candidate]:
    if before[-1:] == ("fence",):
        return node_candidates(scope)
    return resource_candidates(scope) if before[-1:] == ("resource",) else []


CrashTest = Annotated[
    str,
    choice(
        "kill:kill this node's daemon (SIGKILL): its resources must keep running",
        "split:disconnect this node from the others for a while: it must rejoin by itself",
        "fence:fence a node with its devices: it must be powered off, and come back",
        "resource:kill the processes of a resource on this node: its monitor must notice, and it must recover",
    ),
]
CutOff = Annotated[int, span("how long split disconnects this node (default: 10s, at most 60s)")]
Limit = Annotated[int, span("how long to wait until everything runs again (default: 5min)")]
CrashTarget = Annotated[str, Kind(name="target", help="the node to fence, or the primitive to break", offer=_targets)]


@command(
    "cluster",
    "crash-test",
    aliases=("crash_test",),
    stops=True,
    examples=(
        "cluster crash-test kill",
        "cluster crash-test split --for 20s",
        "cluster crash-test fence node3",
        "cluster crash-test resource web",
    ),
)
def cluster_crash_test(
    session: Session,
    test: CrashTest,
    target: CrashTarget | None = None,
    *,
    for_: CutOff = CUT_OFF_MS,
    within: Limit = WITHIN_MS,
) -> Outcome:
    """Break something on purpose, and check the recovery.

    `kill`, `split` and `resource` affect the node that the shell is connected to; `fence` affects the node that you
    name. The command describes the test, asks for confirmation unless you give --yes, and times each step. The exit
    code is 1 if the cluster does not recover as expected.

    An unhealthy cluster is tested only with --force. A service that keeps failing everywhere is ignored. A split ends
    automatically, even if the shell is killed.
    """
    from hashell.cluster.crash_test.run import crash_test
    from hashell.cluster.crash_test.watch import LOOK_S

    return crash_test(session, test, target or "", Clock(LOOK_S), for_ms=for_, within_ms=within)
