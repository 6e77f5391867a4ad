"""Random walks through the views of a cluster with many small services: it is edited, acts, and has failures."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from random import Random

from msgspec.structs import replace

from hashell.planning import whatif
from hashelld.cib.view import ClusterView, Expected, NodeView, Stack
from hashelld.model.history import ActionResult, NodeStatus, OpStatus
from hashelld.model.ids import NodeId, ResourceId
from hashelld.model.resource import Agent
from hashelld.policy.graph import Transition
from hashelld.policy.simulate import carry_out
from tests.policy.resting.configuration import NODES, SERVICES, START_MS, Configuration


ATTRIBUTES = (
    *(("weight", value) for value in ("0", "2", "150")),
    *(("#health-disk", value) for value in ("yellow", "green")),
    *((f"master-s{at}a", value) for at in range(SERVICES) for value in ("-1", "50")),
)
RESULTS = (
    ("monitor", 10_000, 7),
    ("monitor", 10_000, 1),
    ("monitor", 0, 0),
    ("monitor", 0, 1),
    ("monitor", 0, 5),
    ("stop", 0, 1),
)


class Walk:
    """A cluster that carries out most plans, and has a random change whenever it is at rest."""

    def __init__(self, seed: int) -> None:
        self._random = Random(seed)
        self.configuration = Configuration(self._random)
        nodes = tuple(NodeView(node=name, online=True, status=_booted(name)) for name in NODES)
        view = ClusterView(cib=self.configuration.cib(), nodes=nodes, now_ms=START_MS, dc=NODES[0], can_unfence=True)
        stack = Stack.PACEMAKER if self._random.random() < 0.1 else Stack.HASHELLD
        self.view = whatif.ticket(view.under(stack), "T", is_granted=True)
        self.change = "start"
        """What has led to the view."""
        self._changes: dict[str, tuple[int, Callable[[], None]]] = {
            "edit": (18, lambda: self._commit(self.configuration.edit)),
            "repair": (4, lambda: self._commit(lambda: self.configuration.redefine(self._culprit()[0]))),
            "delete": (2, lambda: self._commit(self.configuration.delete)),
            "reorder": (1, lambda: self._commit(self.configuration.reorder)),
            "failure": (3, self._fail),
            "cleanup": (2, self._clean_up),
            "pending operation": (1, self._begin),
            "other news of a node": (2, self._report),
            "order of results": (1, self._shuffle),
            "unfinished plan": (2, self._remember),
            "attribute": (1, lambda: self._set(self._random.choice(NODES), *self._random.choice(ATTRIBUTES))),
            "node": (2, self._node),
            "cluster": (1, self._cluster),
            "recovery": (3, self._recover),
            "time": (4, self._wait),
        }

    def views(self, count: int, plan: Callable[[ClusterView], Transition]) -> Iterator[ClusterView]:
        """The next views. `plan` tells what the cluster would do."""
        weights = [weight for weight, _change in self._changes.values()]
        rounds = 0
        for _ in range(count):
            transition = plan(self.view)
            yield self.view
            self.view = replace(self.view, restarting=(), expected=(), notifying=())
            rounds += 1
            if transition.actions and rounds < 4 and self._random.random() < 0.85:
                self._act(transition)
            else:
                rounds, (self.change,) = 0, self._random.choices(list(self._changes), weights)
                self._changes[self.change][1]()
            self.view = whatif.moment(self.view, self.view.now_ms + self._random.choice((0, 0, 1_000, 20_000)))

    def _act(self, transition: Transition) -> None:
        some = self._random.choice(transition.actions)
        self.change = self._random.choice((*["actions"] * 10, "some actions", "some actions", "failed action"))
        if self.change == "some actions":
            transition = replace(transition, actions=transition.actions[: transition.actions.index(some) + 1])
        self.view = carry_out(self.view, transition, {some.label: 1} if self.change == "failed action" else {})

    def _commit(self, change: Callable[[], None]) -> None:
        change()
        self.view = replace(self.view, cib=self.configuration.cib())

    def _wait(self) -> None:
        self.view = whatif.moment(self.view, self.view.now_ms + self._random.choice((40_000, 100_000, -60_000)))

    def _victim(self) -> tuple[ResourceId, NodeId]:
        """Mostly a resource and a node on which it has been started."""
        known = [(one, node.node) for node in self.view.nodes for one in node.status.operations]
        started = [(one, node) for one, node in known if one.operation == "start"]
        chosen = self._random.choice((started, started, known))
        return self._random.choice([(one.resource, node) for one, node in chosen] or [(ResourceId("s0"), NODES[0])])

    def _culprit(self) -> tuple[ResourceId, NodeId]:
        """A resource with a fail count, if there is one."""
        failed = [(one.resource, node.node) for node in self.view.nodes for one in node.status.failures]
        return self._random.choice(failed) if failed else self._victim()

    def _fail(self) -> None:
        (resource, node), (operation, interval_ms, rc) = self._victim(), self._random.choice(RESULTS)
        self.view = whatif.ended(self.view, whatif.Ended(resource, operation, interval_ms, node, rc))

    def _change_node(self, name: NodeId, change: Callable[[NodeView], NodeView]) -> None:
        self.view = replace(self.view, nodes=tuple(change(one) if one.node == name else one for one in self.view.nodes))

    def _change_status(self, name: NodeId, change: Callable[[NodeStatus], NodeStatus]) -> None:
        self._change_node(name, lambda node: replace(node, status=change(node.status)))

    def _set(self, node: NodeId, name: str, value: str) -> None:
        self._change_status(node, lambda status: replace(status, attributes={**status.attributes, name: value}))

    def _begin(self) -> None:
        def begun(status: NodeStatus) -> NodeStatus:
            last = (replace(one, status=OpStatus.PENDING) for one in status.operations[-1:])
            return replace(status, operations=(*status.operations[:-1], *last))

        self._change_status(self._random.choice(NODES), begun)

    def _clean_up(self) -> None:
        resource, node = self._culprit()

        def cleaned(status: NodeStatus) -> NodeStatus:
            return replace(
                status,
                operations=tuple(one for one in status.operations if one.resource != resource),
                failures=tuple(one for one in status.failures if one.resource != resource),
            )

        self._change_status(node, cleaned)

    def _report(self) -> None:
        """A node says more about a resource than its results."""
        resource, name = self._victim()
        past = ActionResult(resource=resource, operation="monitor", interval_ms=10_000, rc=5, call=10**6)
        agents = {resource: Agent("ocf", "hashell", "Other")}
        changes: tuple[Callable[[NodeView], NodeView], ...] = (
            lambda node: replace(node, outdated=(resource,)),
            lambda node: replace(node, status=replace(node.status, past_failures=(past,))),
            lambda node: replace(node, status=replace(node.status, agents={**node.status.agents, **agents})),
        )
        self._change_node(self._random.choice((name, name, *NODES)), self._random.choice(changes))

    def _shuffle(self) -> None:
        self._change_status(self._victim()[1], lambda status: replace(status, operations=status.operations[::-1]))

    def _remember(self) -> None:
        resource, node = self._victim()
        self.view = self._random.choice(
            (
                replace(self.view, restarting=((resource, node),)),
                replace(self.view, expected=(Expected(resource, node, has_run_there=True),)),
                replace(self.view, notifying=((ResourceId(resource[:2]), self._random.choice(("start", "stop"))),)),
            )
        )

    def _node(self) -> None:
        name = self._random.choice(NODES[1:])
        match self._random.choice(("standby", "maintenance", "leaves", "joins", "is lost", "is off")):
            case "leaves":
                self._change_node(name, lambda node: replace(node, is_leaving=node.online))
            case "joins":
                self._change_node(name, lambda _: NodeView(node=name, pending=True, status=NodeStatus(node=name)))
            case "is lost":
                self.view = whatif.node_failed(self.view, name)
            case "is off":
                self.view = whatif.node_down(self.view, name)
            case attribute:
                self._set(name, attribute, "on")

    def _cluster(self) -> None:
        view = self.view
        self.view = self._random.choice(
            (
                whatif.ticket(view, "T", is_granted=False),
                whatif.ticket(view, "T", is_standby=True),
                whatif.quorum(view, is_there=False),
                replace(view, may_start=False),
            )
        )

    def _recover(self) -> None:
        """All nodes are back, with quorum and the ticket."""
        view = whatif.ticket(self.view, "T", is_granted=True, is_standby=False)
        self.view = replace(view, has_quorum=True, may_start=True)
        for name in NODES:
            self.view = whatif.node_up(self.view, name)
            self._change_node(name, lambda node: replace(node, outdated=()))
            self._change_status(name, lambda status: replace(status, attributes=_booted(status.node).attributes))


def _booted(node: NodeId) -> NodeStatus:
    scores = {f"master-s{at}a": str(5 + (at + NODES.index(node)) % 2) for at in range(SERVICES)}
    return NodeStatus(node=node, attributes={"weight": "2", **scores})
