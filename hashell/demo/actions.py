"""What can be done to the nodes of a running demo from a shell: kill, cut off, revive, and fence them."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from contextlib import suppress
from typing import Final

from hashell.client.demo_agents import SWITCH
from hashell.client.demo_client import DemoClient
from hashell.client.demo_control import State, order
from hashell.client.demo_folder import demo_of, node_of, sockets_of
from hashell.cluster.crash_test.snapshot import is_member
from hashell.configuration.objects import carry_out
from hashell.editing.change import delete, set_property
from hashell.errors import NoSuch, Refused, TimedOut, Unreachable
from hashell.language.lower import read_cib
from hashell.outcomes import Message, Outcome, Table
from hashell.planning import whatif
from hashell.planning.readiness.voters import electorate_of
from hashell.planning.waiting.wait import settle_all
from hashell.session.retry import Clock, NotYet, wait_until
from hashell.session.session import Session
from hashelld.cib.edit import Edit, Put
from hashelld.cib.properties import FENCING, properties
from hashelld.cib.view import ClusterView, Event
from hashelld.model.ids import NodeId
from hashelld.takeover.votes import is_quorum
from hashelld.wire.client import StatusIs
from hashelld.wire.log import Electorate


DEVICE: Final = "power-switch"
REACTION_MS: Final = 15_000
"""How long a command waits for the cluster's reaction. If that takes longer, `status` shows why."""
LOOK_S: Final = 0.05
_TRY: Final = "Try demo kill NODE, demo cut NODE, demo revive NODE, demo use NODE, or demo fencing on. See help demo."


class RunningDemo:
    """The demo that a session talks to."""

    def __init__(self, session: Session, doing: str) -> None:
        client = session.live_client
        if not isinstance(client, DemoClient):
            raise Refused(f"{doing} works only in the demo, never on real nodes. Start one with hashell demo.")
        if session.shadow:
            raise Refused(f"{doing} acts on the running demo, not on a shadow. Return to the cluster with cib use.")
        self._session = session
        self._client = client
        self._folder = demo_of(client.socket)
        self._states = order(self._folder, "look")

    def show(self) -> Outcome:
        """The nodes, and what can be done to them."""
        sockets = sockets_of(self._folder)
        rows = tuple((node, state, sockets[node]) for node, state in self._states.items())
        return Table(columns=("node", "state", "socket"), rows=rows, note=_TRY)

    def kill(self, node: str) -> Outcome:
        """Switch a node off without a word to the others."""
        if self._state(node) == "off":
            return self._said(node, f"{node} is off already.", is_changed=False)
        self._intend_loss(f"kill all processes of {node}", node)
        moved = self._leave(node)
        self._states = order(self._folder, "off", node)
        return self._lost(node, f"Killed {node}: its daemon and its resources are gone.", moved)

    def cut(self, node: str) -> Outcome:
        """Disconnect a node from the others."""
        state = self._state(node)
        if state == "cut off":
            return self._said(node, f"{node} is cut off already.", is_changed=False)
        if state != "running":
            raise Refused(f"{node} is {state}. Bring it back first: demo revive {node}")
        self._intend_loss(f"cut {node} off from the other nodes", node)
        moved = self._leave(node)
        self._states = order(self._folder, "cut", node)
        return self._lost(node, f"Cut {node} off: it keeps running, but no other node can reach it.", moved)

    def revive(self, node: str) -> Outcome:
        """Undo a kill, a cut or a stop."""
        if self._state(node) == "running":
            return self._said(node, f"{node} is running already.", is_changed=False)
        has_quorum = self._has_quorum({*self._running(), node})

        def returned(view: ClusterView) -> ClusterView:
            return whatif.quorum(whatif.node_up(view, NodeId(node)), is_there=has_quorum)

        self._session.intend(f"bring {node} back", events=(returned,))
        with self._session.progress.waiting(f"bringing {node} back"):
            self._states = order(self._folder, "revive", node)
        if not has_quorum:
            return self._said(node, f"{node} runs again, but has no quorum alone. Revive another node.")
        is_back = self._reacts(f"waiting until {node} has joined", lambda status: is_member(status, node))
        return self._said(node, f"{node} is back in the cluster." if is_back else f"{node} runs again: see status.")

    def use(self, node: str) -> Outcome:
        """Talk to another node."""
        state = self._state(node)
        if state not in ("running", "cut off"):
            raise Refused(f"{node} is {state}. Bring it back first: demo revive {node}")
        socket = sockets_of(self._folder)[node]
        if not self._client.roams:
            raise Refused(f"demo use is for the prompt. A single command names the node: hashell --socket {socket}")
        self._session.intend(f"talk to {node} from now on")
        self._client.go_to(socket)
        return self._said(node, f"This shell talks to {node} now.")

    def fencing(self, *, is_on: bool) -> Outcome:
        """Configure the power switch as a fencing device and enable fencing, or undo both."""
        cib, edits = self._session.applied().cib, list[Edit]()
        statement = (
            f'primitive {DEVICE} stonith:{SWITCH} params pcmk_host_list="{" ".join(self._states)}" '
            "op monitor interval=60s"
        )
        if is_on and cib.find(DEVICE) is None:
            edits += map(Put, read_cib(statement)[0].objects)
        if not is_on and cib.find(DEVICE) is not None:
            edits += delete(cib, (DEVICE,), cascade=True)
        if properties(cib).has_fencing != is_on:
            edits += set_property(cib, FENCING, str(is_on).lower())
        text = (
            f"Fencing is on: the cluster has the toy {DEVICE} reboot a lost node\n"
            "before it takes over. Try demo cut node1, then stonith history."
            if is_on
            else "Fencing is off: the cluster takes over without making sure that a node is off."
        )
        return carry_out(self._session, tuple(edits), text, wait=True)

    def _state(self, node: str) -> State:
        if node not in self._states:
            raise NoSuch(f"The demo has no node '{node}'. Its nodes are {', '.join(self._states)}.")
        return self._states[node]

    def _running(self) -> list[str]:
        return [node for node, state in self._states.items() if state == "running"]

    def _has_quorum(self, nodes: Iterable[str]) -> bool:
        """If no daemon tells the votes, each node has the one that it began with."""
        electorate = Electorate(votes=dict.fromkeys(map(NodeId, self._states), 1))
        if node_of(self._client.socket) in self._running():
            with suppress(TimedOut, Unreachable):
                electorate = electorate_of(self._session.status())
        return is_quorum(electorate, set(map(NodeId, nodes)))

    def _intend_loss(self, deed: str, node: str) -> None:
        self._session.options.stages_failure = True
        self._session.intend(deed, events=self._loss(node))

    def _loss(self, node: str) -> tuple[Event, ...]:
        """What the others see. Nothing new, if they do not see the node now."""
        if self._states[node] != "running":
            return ()
        has_quorum = self._has_quorum({*self._running()} - {node})
        return (lambda view: whatif.quorum(whatif.node_failed(view, NodeId(node)), is_there=has_quorum),)

    def _leave(self, node: str) -> str:
        """Go on through another node if the shell talks to this one. Returns the sentence that says so."""
        others = [name for name in self._running() if name != node]
        if node_of(self._client.socket) != node or not others:
            return ""
        self._client.go_to(sockets_of(self._folder)[others[0]])
        return f"This shell continues through {others[0]}." if self._client.roams else ""

    def _lost(self, node: str, text: str, moved: str) -> Message:
        """Wait for the reaction of the others, and tell how the node comes back."""
        lines, then = [text, moved], f"Bring it back with demo revive {node}."
        if not self._has_quorum(self._running()):
            lines.append("The other nodes have no quorum now." if self._running() else "No node is left.")
            if self._running():
                self._sees("waiting until the loss is noticed", lambda status: not status.quorum.has_quorum)
        elif not self._reacts(f"waiting until {node} is missed", lambda status: _is_missed(status, node)):
            lines.append("The cluster has not finished its takeover: status shows why.")
        if order(self._folder, "look")[node] == "booting":
            then = f"The power switch has rebooted {node}: it is back in a few seconds."
        return self._said(node, "\n".join(filter(None, (*lines, then))))

    def _reacts(self, doing: str, is_so: Callable[[StatusIs], bool]) -> bool:
        """Wait until the cluster sees something, and is idle again. False if that takes too long."""
        with suppress(TimedOut, Unreachable):
            if self._sees(doing, is_so):
                settle_all(self._session, timeout_ms=REACTION_MS)
                return True
        return False

    def _sees(self, doing: str, is_so: Callable[[StatusIs], bool]) -> bool:
        def look() -> NotYet | None:
            self._session.forget()
            with suppress(Unreachable):
                if is_so(self._session.status()):
                    return None
            return NotYet()

        with self._session.progress.waiting(doing):
            return wait_until(look, REACTION_MS / 1000, Clock(LOOK_S)) is None

    def _said(self, node: str, text: str, *, is_changed: bool = True) -> Message:
        return Message(text=text, data={"node": node, "state": self._states[node], "changed": is_changed})


def _is_missed(status: StatusIs, node: str) -> bool:
    return status.dc not in (None, node) and not any(one.node == node and one.online for one in status.nodes)
