"""The command `demo`: a cluster to try, on this machine, without root; and at its prompt, what breaks its nodes.

If the node that the demo's shell is connected to dies, the shell connects to another.
"""

from __future__ import annotations

import os
from typing import Annotated, Final

from hashell.client.demo_client import DemoClient
from hashell.client.demo_control import order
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

    The demo starts three daemons with a few resources in a temporary directory, and opens a prompt where you can kill
    and revive nodes. It does not need root, and removes everything when you leave.

    With --script, it runs a scenario instead and times each step. With --as, it imports an example configuration of
    other cluster software, runs that software's commands, and kills a node.

    At the demo's prompt, `demo` lists the nodes. With fencing on, a simulated power switch reboots any node that is
    killed or cut off.

    The demo does not change your machine and calls neither systemctl nor ssh: `cluster start` and `cluster stop` act on
    the demo's daemons. Only hashell's own agents and the dummy agents really run. Other agents are replaced by stubs,
    and all fencing devices use the simulated switch.
    """
    if sum((bool(action), script is not None, as_ is not None)) > 1:
        raise Usage(f"{f'demo {action}, ' if action else ''}--script and --as are different scenarios: choose one")
    if action or (script is None and as_ is None and _is_at_its_prompt(session)):
        return _act(session, action, node)
    from hashell.demo.run import run_demo

    session.intend("start a demo in a temporary directory")
    return run_demo(script, as_, session.progress)


def _is_at_its_prompt(session: Session) -> bool:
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
