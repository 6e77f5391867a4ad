"""A random configuration of many small services. It consists of parts, which are drawn again one at a time.

Each configuration has a random subset of the features, so that those which make every plan whole do not hide the rest.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from random import Random

import msgspec

from hashell.language.lower import read_cib
from hashelld.cib.document import Cib
from hashelld.model.ids import NodeId


Choices = Mapping[str, tuple[str, ...]]
"""Texts by feature. They may have the fields that `Configuration._filled` fills."""

NODES = tuple(map(NodeId, ("n1", "n2", "n3")))
SERVICES = 7
START_MS = 10**9
"""1970-01-12T13:46:40Z. The dates in rules lie in the minutes after it."""

SCORES = ("inf", "-inf", "100", "100", "-50", "7")
METAS: Choices = {
    "stickiness": ("resource-stickiness=20", "resource-stickiness=200", "resource-stickiness=inf"),
    "target-role": ("target-role=Stopped", "target-role=Unpromoted"),
    "unmanaged": ("is-managed=false", "maintenance=true"),
    "priority": ("priority=5", "priority=-5", "priority=inf"),
    "failure-timeout": ("failure-timeout=30s", "failure-timeout=60s migration-threshold=1"),
    "migration-threshold": ("migration-threshold=1", "migration-threshold=2 critical=false"),
    "live migration": ("allow-migrate=true",),
    "multiple-active": ("multiple-active=block", "multiple-active=stop_only", "multiple-active=stop_unexpected"),
    "requires": ("requires=nothing", "requires=quorum"),
    "fencing-device": ("fencing-device=switch",),
    "unfencing": ("requires=unfencing",),
    "container": ("container={name}", "remote-node=guest"),
}
SECTIONS: Choices = {
    "parameters": ("params state=1", "params state=2"),
    "utilization": ("utilization cpu=1", "utilization cpu=3 memory=2"),
    "rule in parameters": ("params 2: rule zone eq east state=3 params 1: state=4",),
    "date in a resource": ("params 2: rule {date} state=5 params 1: state=6", "meta rule {date} target-role=Stopped"),
    "reference": ("params $id-ref={name}-instance_attributes", "meta $id-ref={name}-meta_attributes"),
}
MONITORS: Choices = {
    "on-fail": tuple(
        f"op monitor interval=10s on-fail={word}" for word in ("standby", "standby", "block", "ignore", "fence")
    ),
    "monitor of stopped": ("op monitor interval=10s op monitor interval=30s role=Stopped",),
}
AGENTS: Choices = {"template": ("@like",), "unsupported agent": ("ocf:pacemaker:controld", "ocf:pacemaker:remote")}
SHAPES: Choices = {
    "group": ("group {0} {0}a {0}b", "group {0} {0}b {0}a", "group {0} {0}a {0}b meta {meta}"),
    "loose group": ("group {0} {0}a {0}b meta collocated=false", "group {0} {0}a {0}b meta ordered=false"),
    "clone": tuple(
        f"clone {{0}} {{0}}a meta {meta}" for meta in ("notify=true", "interleave=true", "clone-max=2", "{meta}")
    ),
    "unique clone": ("clone {0} {0}a meta globally-unique=true clone-node-max=2",),
    "cloned group": (
        "group {0}g {0}a {0}b\nclone {0} {0}g",
        "group {0}g {0}a {0}b\nclone {0} {0}g meta interleave=true",
    ),
    "promotable clone": (
        "clone {0} {0}a meta promotable=true",
        "clone {0} {0}a meta promotable=true notify=true interleave=true",
        "clone {0} {0}a meta promotable=true promoted-max=2",
    ),
}
LOCATIONS: Choices = {
    "location": ("{name} {score}: {node}",),
    "location of a role": ("{name} role=Promoted {score}: {node}",),
    "location of a set": ("{{ {name} {name} }} {score}: {node}",),
    "location of a tag": ("some {score}: {node}", "like {score}: {node}"),
    "pattern": ("/s[12]/ {score}: {node}", "/!s[0-4]/ {score}: {node}", "/^s(.)/ rule weight-%1: defined zone"),
    "discovery": ("{name} resource-discovery=never -inf: {node}", "{name} resource-discovery=exclusive 9: {node}"),
    "rule": (
        "{name} rule {score}: zone eq east",
        "{name} rule -inf: not_defined weight or weight number:lt 1",
        "{name} rule {score}: weight eq param{{state}}",
        "{name} rule -inf: defined fail-count-{name}#monitor_10000",
    ),
    "score-attribute": ("{name} rule weight: defined weight",),
    "date in a location": ("{name} rule {score}: #uname eq {node} and {date}",),
}
LINKS: Choices = {
    "mandatory colocation": ("colocation {0} inf: {name} {name}",),
    "optional colocation": ("colocation {0} 50: {name} {name}", "colocation {0} 500: {name} {name} influence=false"),
    "mandatory anti-colocation": ("colocation {0} -inf: {name} {name}",),
    "optional anti-colocation": ("colocation {0} -50: {name} {name}", "colocation {0} -500: {name} {name}"),
    "colocation by attribute": ("colocation {0} {score}: {name} {name} node-attribute=zone",),
    "colocation of roles": (
        "colocation {0} {score}: {name} {name}:Promoted",
        "colocation {0} 50: {name}:Promoted {name}",
    ),
    "colocation of sets": (
        "colocation {0} {score}: {name} {name} {name}",
        "colocation {0} {score}: ( {name} {name} ) {name}",
    ),
    "order": (
        *(f"order {{0}} {kind}: {{name}} {{name}}" for kind in ("Mandatory", "Optional", "Serialize")),
        "order {0} Mandatory: {name} {name} symmetrical=false",
        "order {0} Mandatory: {name}:promote {name}:start",
    ),
    "order of sets": ("order {0} Mandatory: {name} ( {name} {name} )", "order {0} Optional: {name} {name} {name}"),
    "require-all=false": ("order {0} Mandatory: [ {name} {name} ] {name}",),
    "tag in a link": ("colocation {0} {score}: some {name}", "order {0} Mandatory: {name} some"),
    "template in a link": ("colocation {0} {score}: {name} like", "order {0} Mandatory: like {name}"),
    "ticket": (
        *(f"rsc_ticket {{0}} T: {{name}} loss-policy={word}" for word in ("stop", "freeze", "fence")),
        "rsc_ticket {0} T: {name}:Promoted loss-policy=demote",
        "rsc_ticket {0} T: some {name}",
    ),
}
SETTINGS: Choices = {
    "rsc_defaults": ("rsc_defaults resource-stickiness=1", "rsc_defaults failure-timeout=45s resource-stickiness=100"),
    "op_defaults": ("op_defaults timeout=40s", "op_defaults rule op monitor timeout=9s"),
    "date in defaults": ("rsc_defaults rule {date} resource-stickiness=300", "op_defaults rule {date} timeout=9s"),
    "opt-in cluster": ("property symmetric-cluster=false",),
    "maintenance-mode": ("property maintenance-mode=true", "property stop-all-resources=true"),
    "no-quorum-policy": tuple(f"property no-quorum-policy={word}" for word in ("freeze", "ignore", "demote")),
    "node health": ("property node-health-strategy=progressive node-health-yellow=-30",),
    "shutdown-lock": ("property shutdown-lock=true shutdown-lock-limit=60s",),
    "removed resources stay": ("property stop-orphan-resources=false",),
    **{f"strategy {word}": (f"property placement-strategy={word}",) for word in ("utilization", "balanced", "minimal")},
}
FENCER = "primitive fencer stonith:fence_dummy"
DEVICES: Choices = {
    "fencing": (
        FENCER,
        FENCER,
        f"{FENCER}\nprimitive switch stonith:fence_dummy",
        "# Fencing is on, but has no device.",
    ),
    "unfencing": (f"{FENCER} meta provides=unfencing",),
}
FEATURES = tuple({**METAS, **SECTIONS, **MONITORS, **AGENTS, **SHAPES, **LOCATIONS, **LINKS, **SETTINGS, **DEVICES})
COUPLING = frozenset(
    name
    for name in FEATURES
    if name.startswith(("strategy ", "date in "))
    or name in {"reference", "container", "unfencing", "fencing-device", "require-all=false"}
)
"""The features with which, as a rule, everything is planned."""


class Part(msgspec.Struct):
    """Some lines of a configuration."""

    text: str = ""
    features: set[str] = set()
    names: set[str] = set()
    """The resources that it is about; none if it is about all."""


class Configuration:
    """The parts, and the CIB that they make."""

    def __init__(self, random: Random) -> None:
        self._random = random
        self._features = {name for name in FEATURES if random.random() < (0.08 if name in COUPLING else 0.5)}
        self._draws: list[Callable[[int], str]] = [
            *[self._service] * SERVICES,
            *[self._home] * SERVICES,
            *[lambda at: self._one(LOCATIONS, 0.8, f"location l{at} ")] * 3,
            *[lambda at: self._one(LINKS, 0.6).replace("{0}", f"k{at}")] * 4,
            *[lambda _: self._one(SETTINGS, 0.4)] * 2,
            lambda _: self._one(DEVICES, 1) or "property stonith-enabled=false",
            lambda _: self._filled("tag some {name} {name}"),
            lambda _: f"rsc_template like ocf:hashell:Dummy {self._one(METAS, 0.3, 'meta ')}",
            lambda _: "\n".join(map(self._node, NODES)),
        ]
        self._part = Part()
        self.parts = [Part() for _ in self._draws]
        self._order = list(range(len(self.parts)))
        for at in self._order:
            self._draw(at)

    def text(self) -> str:
        """In the configure language."""
        return "\n".join(self.parts[at].text for at in self._order if self.parts[at].text)

    def cib(self) -> Cib:
        """The configuration as it is now. It may name what does not exist, but has no error of syntax."""
        cib, diagnostics = read_cib(self.text())
        assert not diagnostics, (diagnostics, self.text())
        return cib

    def edit(self) -> None:
        """Draw one part again, or two."""
        for _ in range(self._random.choice((1, 1, 1, 2))):
            self._draw(self._random.randrange(len(self.parts)))

    def redefine(self, resource: str) -> None:
        """Draw the service again that a resource belongs to; for any other resource, the fencing devices."""
        self._draw(int(resource[1]) if resource[1].isdigit() else len(self.parts) - 4)

    def delete(self) -> None:
        """Delete a service or a constraint."""
        self.parts[self._random.randrange(len(self.parts) - 4)] = Part()

    def reorder(self) -> None:
        """Move a part to the end."""
        self._order.append(self._order.pop(self._random.randrange(len(self._order))))

    def _draw(self, at: int) -> None:
        self._part = Part()
        self._part.text = self._draws[at](at)
        self.parts[at] = self._part

    def _one(self, choices: Choices, chance: float, before: str = "") -> str:
        """With this chance, a text of one of the features that are switched on; otherwise an empty one."""
        features = [name for name in choices if name in self._features]
        if not features or self._random.random() >= chance:
            return ""
        feature = self._random.choice(features)
        if feature in COUPLING and choices is not SETTINGS and self._random.random() < 0.6:
            return ""
        self._part.features.add(feature)
        return before + self._filled(self._random.choice(choices[feature]))

    def _filled(self, text: str) -> str:
        pick = self._random.choice
        fields: dict[str, Callable[[], str]] = {
            "{name}": self._name,
            "{node}": lambda: pick(NODES),
            "{score}": lambda: pick(SCORES),
            "{meta}": lambda: self._one(METAS, 1) or "priority=0",
            "{date}": lambda: f"date {pick(('lt', 'gt'))} 1970-01-12T13:{self._random.randint(47, 54)}:00Z",
        }
        for field, draw in fields.items():
            while field in text:
                text = text.replace(field, draw(), 1)
        return text.replace("{{", "{").replace("}}", "}")

    def _name(self) -> str:
        """A service that the part does not name yet, or a resource inside it."""
        at = self._random.choice([at for at in range(SERVICES) if f"s{at}" not in self._part.names])
        self._part.names.add(f"s{at}")
        inside = [f"s{at}{end}" for end in "ab" if f"primitive s{at}{end} " in self.parts[at].text]
        return self._random.choice((*[f"s{at}"] * 4, *inside))

    def _primitive(self, name: str) -> str:
        agent, monitor = self._one(AGENTS, 0.2), self._one(MONITORS, 0.2)
        sections = f"{self._one(SECTIONS, 0.4)} {self._one(METAS, 0.4, 'meta ')}"
        return f"primitive {name} {agent or 'ocf:hashell:Dummy'} {sections} {monitor or 'op monitor interval=10s'}"

    def _service(self, at: int) -> str:
        name = f"s{at}"
        shape = self._one(SHAPES, 0.6).replace("{0}", name)
        inside = [name + end for end in "ab" if name + end in shape] or [name]
        lines = [*map(self._primitive, inside), shape]
        self._part.names = {name}
        return "\n".join(filter(None, self._random.choice((lines, lines[::-1]))))

    def _home(self, at: int) -> str:
        """Most services prefer a node. The others go where the load is lowest, and never rest."""
        home = f"location l{at} s{at - SERVICES} 100: {self._random.choice(NODES)}"
        return home if self._random.random() < 0.85 else ""

    def _node(self, name: str) -> str:
        pick = self._random.choice
        capacity = f"utilization cpu={pick((2, 4, 9))} memory={pick((2, 8))}"
        return f"node {name} attributes zone={pick(('east', 'west'))} weight-1={pick((0, 60))} {capacity}"
