"""The command `demo`: a cluster to try, on this machine, without root; and at its prompt, what breaks its nodes."""

from __future__ import annotations

import os
from typing import Annotated, Final

from hashell.errors import HashellError, Usage
from hashell.grammar.kinds import Kind, choice, node_candidates
from hashell.grammar.registry import command
from hashell.grammar.scope import Scope
from hashell.outcomes import Candidate, Outcome
from hashell.session.session import Session
from hashell.settings import DEMO_FOLDER


_SWITCHED: Final = (Candidate("on", "fence lost nodes with the toy power switch"), Candidate("off", "no fencing"))


def _targets(scope: Scope, before: tuple[str, ...]) -> list[Candidate]:
    """The demo's nodes with their states; first those for which the action makes sense."""
    from hashell.client.demo_control import order

    if before[-1:] == ("fencing",):
        return list(_SWITCHED)
    try:
        states = order(folder, "look") if (folder := os.environ.get(DEMO_FOLDER)) else {}
    except HashellError:
        states = {}
    names = sorted(states, key=lambda name: (states[name] == "running") == (before[-1:] == ("revive",)))
    return [Candidate(name, states[name]) for name in names] or node_candidates(scope)


Action = Annotated[
    str,
    choice(
        "kill:in the demo, pull a node's plug: its daemon and resources die",
        "cut:in the demo, pull a node's network cable",
        "revive:in the demo, bring a node back",
        "fencing:in the demo, turn the toy power switch (STONITH) on or off",
        "use:in the demo, talk to the daemon of another node",
    ),
]
Target = Annotated[str, Kind(name="node", help="a node of the demo; for fencing: on or off", offer=_targets)]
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


@command(
    "demo",
    changes=True,
    examples=(
        "demo",
        "demo --script failover",
        "demo --as heartbeat",
        "demo kill node1",
        "demo revive node1",
        "demo fencing on",
    ),
)
def demo(
    session: Session, action: Action = "", node: Target = "", *, script: Script | None = None, as_: Old | None = None
) -> Outcome:
    """Try a cluster of three nodes on this machine.

    It needs no root. At its prompt, you can kill and revive its nodes.

    Three daemons start, with their state in a temporary folder and a few resources; then comes the prompt. With
    --script, a scenario runs instead, and each step is shown with its time. With --as, the first example of an older
    cluster is imported, its own commands are used, and a node is killed. At the end everything is stopped and
    removed.

    At the demo's prompt, demo alone lists the nodes. If the node of the prompt dies, the prompt goes on through
    another one. With fencing on, the cluster has the power switch reboot a node that is killed or cut off.

    The demo leaves the machine alone. cluster start and cluster stop act on its own daemons, and it calls neither
    systemctl nor ssh. Of the agents, only those of hashell and the dummies run: the others are replaced by stand-ins
    that do nothing, and every fencing device is wired to the power switch.
    """
    if sum((bool(action), script is not None, as_ is not None)) > 1:
        raise Usage(f"{f'demo {action}, ' if action else ''}--script and --as are different scenes: choose one")
    if action or (script is None and as_ is None and _is_at_its_prompt(session)):
        return _act(session, action, node)
    from hashell.demo.run import run_demo

    session.intend("start a demo in a temporary folder")
    return run_demo(script, as_, session.progress)


def _is_at_its_prompt(session: Session) -> bool:
    from hashell.client.demo_client import DemoClient

    return isinstance(client := session.live_client, DemoClient) and client.roams


def _act(session: Session, action: str, node: str) -> Outcome:
    from hashell.demo.actions import RunningDemo

    if action == "fencing" and node not in ("on", "off"):
        raise Usage("demo fencing needs on or off")
    if action and not node:
        raise Usage(f"demo {action} needs a node, such as: demo {action} node1")
    running = RunningDemo(session, f"demo {action}".rstrip())
    if action == "fencing":
        return running.fencing(is_on=node == "on")
    acts = {"kill": running.kill, "cut": running.cut, "revive": running.revive, "use": running.use}
    return acts[action](node) if action else running.show()
