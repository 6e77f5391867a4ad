"""The command `demo`: a cluster to try, on this machine, without root."""

from __future__ import annotations

from typing import Annotated

from hashell.errors import Usage
from hashell.grammar.kinds import choice
from hashell.grammar.registry import command
from hashell.outcomes import Outcome
from hashell.session import Session


Script = Annotated[str, choice("failover:a service moves by hand and by failure, with measured times")]
Old = Annotated[
    str,
    choice(
        "heartbeat:two nodes with ha.cf and haresources",
        "keepalived:a floating address with VRRP",
        "corosync:two nodes with Pacemaker",
        "rhcs:Red Hat Cluster Suite, cman and rgmanager",
    ),
]


@command("demo", examples=("demo", "demo --script failover", "demo --as heartbeat"))
def demo(session: Session, *, script: Script | None = None, as_: Old | None = None) -> Outcome:
    """Try a cluster of three nodes on this machine, without root.

    Three daemons start, with their state in a temporary folder and a few resources; then comes the prompt. With
    --script, a scenario runs instead, and each step is shown with its time. With --as, the first example of an older
    cluster is imported, its own commands are used, and a node is killed. At the end everything is stopped and
    removed.
    """
    from hashell.demo.run import run_demo

    if script is not None and as_ is not None:
        raise Usage("--script and --as are two different scenes: choose one")
    return run_demo(script, as_, session.progress)
