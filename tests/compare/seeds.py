"""Random scenarios. No two nodes ever have the same score, so that Pacemaker has only one answer."""

from __future__ import annotations

from collections.abc import Callable
from random import Random

from tests.compare.scenario import Scenario
from tests.labs.hosts.fenced import THREE


STEPS = 4
"""A scenario ends with the episode that reaches this number of steps to wait for."""
ON_FAIL = ("restart", "restart", "restart", "stop", "ignore", "block", "standby", "fence")


def scenario_of(seed: int) -> Scenario:
    dice = _Dice(seed)
    dice.choice([dice.database, dice.database, dice.group, dice.clone])()
    if any(line.startswith(("primitive db%", "primitive lock%")) and "ignore" in line for line in dice.lines):
        dice.lines[0] = dice.lines[0].partition(" migration-threshold")[0]  # See hashelld-agent-interface(7).
    steps: list[str] = []
    while sum(not step.startswith(("fail", "disarm")) for step in steps) < STEPS:
        steps += dice.choice(dice.episodes())()
    return Scenario(f"seed-{seed}", "\n".join([*dice.lines, ""]), tuple(steps))


def _whole(name: str) -> str:
    """Pacemaker cleans up the whole group of a member, and hashelld only the member."""
    return "both%" if name in ("disk%", "web%") else name


class _Dice(Random):
    """Writes the configuration, and then episodes: steps after which all nodes are online and managed again."""

    def __init__(self, seed: int) -> None:
        super().__init__(seed)
        stickiness, threshold = self.choice([1, 7, 5000]), self.choice([1, 2, 5])
        self.lines = [f"rsc_defaults resource-stickiness={stickiness} migration-threshold={threshold}"]
        self.lines += ["op_defaults timeout=90s", *self._maybe("property start-failure-is-fatal=false", 0.2)]
        self._on_fail: dict[str, str] = {}
        """By primitive: that of its monitors."""
        self._tops: list[str] = []
        self._unit = 10

    def _maybe(self, text: str, chance: float = 0.5) -> list[str]:
        return [text] if self.random() < chance else []

    # Configurations

    def database(self) -> None:
        scores = " ".join(map(str, self.sample([100_000, 200_000, 300_000], 3)))
        habits = [
            f"lifetime={self.choice(['reboot', 'forever'])}",
            *self._maybe("votes=1"),
            *self._maybe("publishes=1", 0.3),
        ]
        on_fail = self._on_fail["db%"] = self.choice([*ON_FAIL, "demote"])
        self.lines += [
            f'primitive db% Recorder params scores="{scores}" {" ".join(habits)}'
            f" op monitor interval=1s role=Promoted on-fail={on_fail}"
            f" op monitor interval=1100ms role=Unpromoted on-fail={on_fail.replace('demote', 'restart')}",
            " ".join(["clone dbs% db% meta promotable=true", *self._maybe("notify=true", 0.75)]),
        ]
        self._tops.append("dbs%")
        if self.random() < 0.6:
            self._primitive("ip%")
            self._tops.append("ip%")
            self.lines += ["colocation with% inf: ip% dbs%:Promoted", "order up% Mandatory: dbs%:promote ip%:start"]

    def group(self) -> None:
        for name in ("disk%", "web%"):
            self._primitive(name)
        self._primitive("job%", *self._maybe("meta allow-migrate=true", 0.4))
        self.lines.append("group both% disk% web%")
        self._prefer("both%")
        self._prefer("job%")
        self.lines += self._maybe(f"colocation with% {self.choice(['inf', '-inf', '1000'])}: job% both%", 0.7)
        self.lines += self._maybe(f"order after% {self.choice(['Mandatory', 'Optional'])}: both% job%", 0.7)

    def clone(self) -> None:
        self._primitive("lock%")
        self._primitive("app%")
        self.lines.append(" ".join(["clone locks% lock% meta interleave=true", *self._maybe("notify=true", 0.7)]))
        self._tops.append("locks%")
        self._prefer("app%")
        self.lines += ["colocation with% inf: app% locks%", "order after% Mandatory: locks% app%"]

    def _primitive(self, name: str, *more: str) -> None:
        self._on_fail[name] = self.choice(ON_FAIL)
        self.lines.append(
            " ".join([f"primitive {name} Recorder", *more, f"op monitor interval=1s on-fail={self._on_fail[name]}"])
        )

    def _prefer(self, name: str) -> None:
        """Scores in a unit of their own, so that no sums are equal."""
        self._tops.append(name)
        for times, node in enumerate(self.sample(THREE, 2), start=1):
            self.lines.append(f"location {node}-{name} {name} {times * self._unit}: {node}")
        self._unit *= 4

    # Episodes

    def episodes(self) -> list[Callable[[], list[str]]]:
        faults = [self._monitor_fails, self._action_fails] * 3
        nodes = [self._standby, self._node_leaves, self._node_is_lost, self._daemon_crashes, self._attribute]
        return [*faults, *nodes, self._maintenance, self._refresh, self._stop, self._ban, self._parameter]

    def _any(self) -> tuple[str, str]:
        """A primitive, and a role in which it may run."""
        name = self.choice(sorted(self._on_fail))
        return name, self.choice(["Promoted", "Promoted", "Started"]) if name == "db%" else "Started"

    def _monitor_fails(self) -> list[str]:
        name, role = self._any()
        code = self.choice([7, 7, 9 if role == "Promoted" else 1, 1, self.choice([2, 5, 6])])
        if code == 6 and self._on_fail[name] == "fence":
            code = 2  # Fencing erases the fatal failure, and Pacemaker notices that only with its next plan.
        steps = [f"break {name} {role} {code}"]
        if self._on_fail[name] == "fence":
            steps.append("start")
        if self._on_fail[name] in ("ignore", "block"):
            steps.append("repair")
        chances = {"restart": 0.4, "demote": 1.0}  # Without a cleanup, Pacemaker would miss the next failure.
        return steps + self._maybe(f"hashell resource cleanup {_whole(name)}", chances.get(self._on_fail[name], 0.9))

    def _action_fails(self) -> list[str]:
        name, role = self._any()
        more = ["promote", "demote", "pre-start", "post-promote"] if name == "db%" else []
        action = self.choice(["start", "start", "stop", *more])
        where = "Promoted" if action in ("promote", "demote") else role
        code = self.choice([1, 1, 5, 6]) if action == "start" else 1
        top = next(top for top in (name, "dbs%", "locks%", "both%") if top in self._tops)
        steps = [f"fail {name} {where} {action} {code} once", f"hashell resource stop {top}"]
        if action in ("stop", "demote"):
            steps.append("start")
        return [
            *steps,
            f"hashell resource start {top}",
            "disarm",
            *self._maybe(f"hashell resource cleanup {_whole(name)}"),
        ]

    def _standby(self) -> list[str]:
        node = self.choice(THREE)
        return [f"hashell node standby {node}", f"hashell node online {node}"]

    def _node_leaves(self) -> list[str]:
        return [f"stop {self.choice(THREE)}", "start"]

    def _node_is_lost(self) -> list[str]:
        return [f"cut {self.choice(THREE)}", "start"]

    def _daemon_crashes(self) -> list[str]:
        return [f"crash {self.choice(THREE)}"]

    def _attribute(self) -> list[str]:
        node, other = self.choice(THREE), self.choice(THREE)
        lifetime = self.choice(["reboot", "forever"])
        rule = f"configure location sick% {self.choice(self._tops)} rule -inf: defined sick%"
        change = f"on {other} crm_attribute --node {node} --name sick% --lifetime {lifetime}"
        return [rule, f"{change} --update 1", f"{change} --delete"]

    def _maintenance(self) -> list[str]:
        top, node = self.choice(self._tops), self.choice(THREE)
        begin, end = self.choice([
            ("configure property maintenance-mode=true", "configure property maintenance-mode=false"),
            (f"hashell node maintenance {node}", f"hashell node ready {node}"),
            (f"hashell resource maintenance {top} on", f"hashell resource maintenance {top} off"),
            (f"hashell resource unmanage {top}", f"hashell resource manage {top}"),
        ])  # fmt: skip
        name, role = self._any()
        is_harmless = self._on_fail[name] in ("restart", "stop")
        return [begin, *self._maybe(f"break {name} {role} 7", 0.5 if is_harmless else 0), end]

    def _refresh(self) -> list[str]:
        return [f"hashell resource refresh {self.choice(['', _whole(self._any()[0])])}".strip()]

    def _stop(self) -> list[str]:
        top = self.choice(self._tops)
        return [f"hashell resource stop {top}", f"hashell resource start {top}"]

    def _ban(self) -> list[str]:
        top = self.choice(self._tops)
        return [f"hashell resource ban {top} {self.choice(THREE)}", f"hashell resource clear {top}"]

    def _parameter(self) -> list[str]:
        name = self.choice(["fixed", "tunable"])
        return [f"hashell resource param {self._any()[0]} set {name} {self.randrange(99)}"]
