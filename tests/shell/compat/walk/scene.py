"""A simulated cluster on which the programs run as they do on a node, and all that a call can change in it.

The programs run on n1. `alpha` runs on n2 and `beta` on n3; each has failed there once. `db` is promoted on n2.
"""

from __future__ import annotations

import shlex
import shutil
from collections.abc import Callable
from pathlib import Path

import msgspec

from hashell.compat import dispatch
from hashell.compat.connection import with_shadows
from hashell.compat.pacemaker import run as pacemaker
from hashell.compat.pacemaker.cluster import LiveCluster
from hashell.compat.run import OK, Answer
from hashell.language.format import format_cib
from hashell.language.lower import read_cib
from hashell.session.options import Options
from hashell.session.session import Session
from hashelld.agents import shims
from hashelld.cib.edit import Put
from hashelld.model.ids import NodeId
from hashelld.wire import client as wire
from tests.sim.checks.witness import SimClient
from tests.sim.scenarios.promotable.role_steps import add_database, promote
from tests.sim.scenarios.steps import settled, shown_by, status_of, switch_off_all_but
from tests.sim.snapshots import built_once
from tests.sim.world import SimWorld


HERE = NodeId("n1")
MORE = """
node n1 attributes rack=1 utilization rack=10
node n2 attributes rack=2 standby=off
node n3 attributes standby=off
property cib-bootstrap-options: stonith-enabled=true rack=cluster
property more: rack=more
rsc_defaults resource-stickiness=100
rsc_template model ocf:test:Teller params word=template
primitive told @model meta target-role=Stopped
primitive inner ocf:test:Teller params word=inner meta word=meta utilization word=0
primitive idle ocf:test:Teller meta target-role=Stopped
group outer inner
location told-not-here told -inf: n1
location inner-likes-n3 inner 5: n3
location outer-likes-n3 outer 500: n3
location cli-ban-gamma-on-n2 gamma -inf: n2
location cli-ban-gamma-on-n3 gamma rule -inf: #uname eq n3 and date lt 2001-01-01
location cli-prefer-gamma gamma inf: n1
location cli-ban-dbs-on-n3 dbs role=Promoted -inf: n3
location cli-prefer-dbs dbs inf: n2
colocation told-with-idle 5: told idle
colocation idle-with-outer 5: idle outer
"""
AGENT = """#!/bin/sh
env | grep ^OCF_ | sort >"{folder}/called"
echo "$1 was called"
"""


class Outcome(msgspec.Struct, frozen=True):
    """What a call printed, and the state of the cluster and of the files afterwards."""

    answer: Answer
    state: tuple[object, ...]
    files: dict[str, str]


class _Client(SimClient):
    def ask(self, request: wire.Request, timeout_ms: int = 10_000) -> wire.Answer:
        return self._world.answer(self._node, request, timeout_ms)


def prepare(folder: Path) -> None:
    """Write the agents `ocf:test:Teller` and `ocf:other:Teller` into a folder that is to be OCF_ROOT."""
    (folder / "files").mkdir()
    for name in ("test/Teller", "test/Second", "other/Teller"):
        agent = folder / "resource.d" / name
        agent.parent.mkdir(parents=True, exist_ok=True)
        agent.write_text(AGENT.format(folder=folder / "files"))
        agent.chmod(0o755)


@built_once
def _cluster() -> SimWorld:
    world = settled(3)
    world.checkers.excused.add(NodeId("n3"))  # The lines have it fenced.
    for node, name in (("n2", "alpha"), ("n3", "beta")):
        world.host(node).agents.let_die(name)
    world.until(lambda: bool(world.active_on("alpha") and world.active_on("beta")), what="both are recovered")
    add_database(world)
    promote(world, "n2", 10)
    world.committed(world.dc(), *(Put(found) for found in read_cib(MORE)[0].objects))
    for line in ("-n rack -U now", "-n rack -U there -N n2", "-n master-gamma -U 7", "-n standby -U no"):
        told = world.answer(HERE, wire.AgentAsk(("attrd_updater", *line.split())))
        assert isinstance(told, wire.Done), told
    world.run(700)
    return world


class Scene:
    """The cluster, and a folder for files. In a command line, `{files}` stands for this folder."""

    def __init__(self, folder: Path) -> None:
        self.files = folder / "files"
        self.world = _cluster()
        self._has_written = False
        self._first = (self.world.timeline.now, self.state())

    @property
    def is_untouched(self) -> bool:
        """Has no time passed, and nothing changed in the cluster?"""
        return not self._has_written and self._first == (self.world.timeline.now, self.state())

    def state(self) -> tuple[object, ...]:
        """The configuration, what the nodes report, and who was fenced."""
        status = status_of(self.world, HERE)
        nodes = [
            (one.online, one.status.operations, one.status.failures, one.status.attributes) for one in status.nodes
        ]
        return format_cib(shown_by(self.world, HERE).cib), nodes, [one.operation for one in status.fenced]

    def outcome(self, line: str) -> Outcome:
        """Run a line. Its last command counts; those before it, with `;` between them, are steps that prepare it.

        A step is one of `EVENTS`, or a command or `echo TEXT` whose output may go to a file: `> NAME`.
        """
        shutil.rmtree(self.files, ignore_errors=True)
        self.files.mkdir()
        *steps, last = line.split("; ")
        for step in steps:
            self._prepare(step)
        before = self.world.timeline.now
        answer = self.call(last)
        if self.world.timeline.now != before:
            self.world.run(500)
        return Outcome(answer, self.state(), {path.name: path.read_text() for path in self.files.iterdir()})

    def _prepare(self, step: str) -> None:
        if step in EVENTS:
            EVENTS[step](self.world)
            return
        line, _, file = step.partition(" > ")
        answer = Answer(line.removeprefix("echo ")) if line.startswith("echo ") else self.call(line)
        assert answer.code == OK or line.startswith("crm_diff"), (step, answer)
        if file:
            (self.files / file).write_text(answer.out)

    def call(self, line: str) -> Answer:
        """Run a program by the way that its script takes: some ask the daemon first."""
        name, *words = shlex.split(line.replace("{files}", str(self.files)))
        if name.startswith("CIB_file="):
            return pacemaker.run("", words[0], tuple(words[1:]), str(self.files / name.partition("=")[2]))
        if name in (*shims.ASKED, *shims.QUERIED):
            told = self.world.answer(HERE, wire.AgentAsk((name, *words)))
            if not isinstance(told, wire.AgentTold):
                assert isinstance(told, wire.Done | wire.Committed), told
                self._has_written = True  # A delayed or private attribute is no part of the state.
                return Answer()
            if not told.is_for_shell:
                return Answer(told.out, told.err, told.code)
        client = _Client(self.world, HERE)
        if name in (*shims.ASKED, *shims.SHOWN):
            session = Session(client, Options(force=True, yes=True, tells_effects=False))
            return pacemaker.answered(LiveCluster(session), name, tuple(words))
        session = Session(client, Options(yes=True, wait=True, tells_effects=False))
        if name == "crm_shadow":
            return dispatch.shadow_answer(tuple(words), lambda: with_shadows(session, ""))
        return dispatch.answered(name, tuple(words), session)


def _slow(world: SimWorld) -> None:
    """The stop of `alpha` and the fencing of n3 take long."""
    for name in world.names:
        world.host(name).agents.slow_ms.update({("alpha", "stop"): 9_000, (NodeId("n3"), "off"): 9_000})
        world.host(name).agents.slow_ms[NodeId("n3"), "reboot"] = 9_000


def _alone(world: SimWorld) -> None:
    switch_off_all_but(world, HERE)
    world.run(5_000)


EVENTS: dict[str, Callable[[SimWorld], None]] = {
    "slow": _slow,
    "alone": _alone,
    "back": lambda world: world.until(lambda: len(world.active_on("db")) == len(world.names), 120_000, "n3 is back"),
    "later": lambda world: world.run(5_000),
}
"""The steps that are no command."""
