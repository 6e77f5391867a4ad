"""Random walks through the views of a cluster with many small services: it is edited, acts, and has failures."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from random import Random

from msgspec.structs import replace

from hashelld.cib.lang.lower import read_cib
from hashelld.cib.view import ClusterView, Expected, NodeView
from hashelld.model.history import NodeStatus, OpStatus
from hashelld.model.ids import NodeId, ResourceId
from hashelld.policy import whatif
from hashelld.policy.graph import Transition
from hashelld.policy.simulate import carry_out


NODES = tuple(map(NodeId, ("n1", "n2", "n3")))
SERVICES = 8
METAS = (
    *[""] * 8,
    *["resource-stickiness=20"] * 4,
    "target-role=Stopped",
    "is-managed=false",
    "priority=5",
    "failure-timeout=30s",
    "migration-threshold=1",
    "allow-migrate=true",
    "multiple-active=block",
)
RARE_METAS = ("container=s0a", "requires=unfencing", "remote-node=guest", "fencing-device=fencer")
CLONE_METAS = ("", "notify=true", "interleave=true", "clone-max=2", "globally-unique=true", "promotable=true")
SCORES = ("inf", "-inf", "100", "-50", "7")
SETTINGS = (
    *[""] * 10,
    "rsc_defaults resource-stickiness=1",
    "property symmetric-cluster=false",
    "property placement-strategy=balanced",
    "property maintenance-mode=true",
    "location pattern /s[12]/ 30: n2",
    "location dated s1 rule 500: #uname eq n3 and date lt 1970-01-12T13:50:00Z",
    "location failing s2 rule -inf: defined fail-count-s3a#monitor_10000",
)
DEVICES = (
    *["property stonith-enabled=false"] * 3,
    *["primitive fencer stonith:fence_dummy"] * 3,
    "primitive fencer stonith:fence_dummy meta provides=unfencing target-role=Stopped",
    "",
)


class Walk:
    """A cluster whose configuration consists of parts that are drawn again, one at a time."""

    def __init__(self, seed: int) -> None:
        self._random = Random(seed)
        self._draws: list[Callable[[int], str]] = [
            *[self._service] * SERVICES,
            *[self._location] * SERVICES,
            *[self._link] * 3,
            lambda _: self._random.choice(SETTINGS),
            lambda _: self._random.choice(DEVICES),
        ]
        self._parts = [draw(at) for at, draw in enumerate(self._draws)]
        statuses = (NodeStatus(node=name, attributes={f"master-s{at}a": "5" for at in range(4)}) for name in NODES)
        nodes = tuple(NodeView(node=status.node, online=True, status=status) for status in statuses)
        self.view = ClusterView(cib=read_cib("")[0], nodes=nodes, now_ms=10**9, dc=NODES[0], can_unfence=True)
        self._configure()

    def views(self, count: int, plan: Callable[[ClusterView], Transition]) -> Iterator[ClusterView]:
        """The next views. `plan` tells what the cluster would do."""
        events = (*[self._edit] * 8, self._fail, self._begin, self._forget, self._remember, self._node, self._shuffle)
        for _ in range(count):
            transition = plan(self.view)
            yield self.view
            self.view = replace(self.view, restarting=(), expected=(), notifying=())
            if transition.actions and self._random.random() < 0.8:
                done = self._random.choice((None, None, None, self._random.randint(1, len(transition.actions))))
                self.view = carry_out(self.view, replace(transition, actions=transition.actions[:done]))
            else:
                self._random.choice(events)()
            self.view = whatif.moment(self.view, self.view.now_ms + self._random.choice((0, 1_000, 40_000, -1_000)))

    def _configure(self) -> None:
        shared = ("rsc_template like ocf:hashell:Dummy", "tag some s4 s5", *(f"node {name}" for name in NODES))
        self.view = replace(self.view, cib=read_cib("\n".join((*shared, *self._parts)))[0])

    def _primitive(self, name: str) -> str:
        pick = self._random.choice
        meta = pick(RARE_METAS if self._random.random() < 0.005 else METAS)
        agent = pick((*["ocf:hashell:Dummy"] * 9, "@like"))
        params = pick((*["", "params state=1"] * 100, "params $id-ref=s0a-instance_attributes"))
        on_fail = pick((*["restart"] * 8, "standby", "block", "ignore", "fence"))
        return f"primitive {name} {agent} {params} op monitor interval=10s on-fail={on_fail} {meta and 'meta'} {meta}"

    def _service(self, number: int) -> str:
        name, meta = f"s{number}", self._random.choice(CLONE_METAS)
        first, second, meta = self._primitive(f"{name}a"), self._primitive(f"{name}b"), meta and f"meta {meta}"
        return self._random.choice(
            (
                self._primitive(name),
                f"{self._primitive(name)}\n{first}",
                f"{first}\n{second}\ngroup {name} {name}a {name}b",
                f"group {name} {name}a {name}b\n{first}\n{second}",
                f"{first}\nclone {name} {name}a {meta}",
                f"{first}\n{second}\ngroup {name}g {name}a {name}b\nclone {name} {name}g {meta}",
            )
        )

    def _name(self) -> str:
        return self._random.choice(
            ("some", "like", *(f"s{at}{end}" for at in range(SERVICES) for end in ("", "", "a")))
        )

    def _location(self, number: int) -> str:
        pick = self._random.choice
        name = pick((*[f"s{number - SERVICES}"] * 5, self._name()))
        return pick(("", *[f"location l{number} {name} {pick(SCORES)}: {pick(NODES)}"] * 5))

    def _link(self, number: int) -> str:
        pick, names = self._random.choice, " ".join(self._name() for _ in range(self._random.choice((2, 2, 2, 3))))
        order = f"order k{number} {pick(('Mandatory', 'Optional', 'Serialize'))}: {names}"
        return pick(("", order, f"colocation k{number} {pick(SCORES)}: {names}", f"rsc_ticket k{number} T: {names}"))

    def _edit(self) -> None:
        at = self._random.randrange(len(self._parts))
        self._parts[at] = self._draws[at](at)
        self._configure()

    def _victim(self) -> tuple[ResourceId, NodeId]:
        node = self._random.choice(self.view.nodes)
        known = [one.resource for one in node.status.operations] or [ResourceId("s0")]
        return self._random.choice(known), node.node

    def _fail(self) -> None:
        resource, node = self._victim()
        operation, interval_ms, rc = self._random.choice((("monitor", 10_000, 7), ("monitor", 0, 0), ("stop", 0, 1)))
        self.view = whatif.ended(self.view, whatif.Ended(resource, operation, interval_ms, node, rc))

    def _change_status(self, name: NodeId, change: Callable[[NodeStatus], NodeStatus]) -> None:
        nodes = (replace(one, status=change(one.status)) if one.node == name else one for one in self.view.nodes)
        self.view = replace(self.view, nodes=tuple(nodes))

    def _begin(self) -> None:
        def begun(status: NodeStatus) -> NodeStatus:
            last = (replace(one, status=OpStatus.PENDING) for one in status.operations[-1:])
            return replace(status, operations=(*status.operations[:-1], *last))

        self._change_status(self._random.choice(NODES), begun)

    def _forget(self) -> None:
        resource, node = self._victim()

        def cleaned(status: NodeStatus) -> NodeStatus:
            return replace(status, operations=tuple(one for one in status.operations if one.resource != resource))

        self._change_status(node, cleaned)

    def _shuffle(self) -> None:
        self._change_status(self._victim()[1], lambda status: replace(status, operations=status.operations[::-1]))

    def _remember(self) -> None:
        resource, node = self._victim()
        self.view = self._random.choice(
            (
                replace(self.view, restarting=((resource, node),)),
                replace(self.view, expected=(Expected(resource, node, has_run_there=True),)),
                replace(self.view, notifying=((ResourceId(resource[:2]), "start"),)),
            )
        )

    def _node(self) -> None:
        view, node = self.view, self._random.choice(NODES[1:])
        self.view = self._random.choice(
            (
                *[whatif.node_up(view, node)] * 3,
                whatif.node_down(view, node),
                whatif.node_failed(view, node),
                whatif.ticket(view, "T", is_granted=self._random.random() < 0.5),
                replace(view, may_start=not view.may_start),
            )
        )
