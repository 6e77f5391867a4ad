"""Every command that clears finds the constraints of every command that moves or bans, for every kind of resource."""

from __future__ import annotations

import os
import subprocess
from functools import cache
from pathlib import Path

import pytest

from hashell.compat.pacemaker import run as tools
from hashell.compat.pacemaker.cluster import LiveCluster
from hashell.language.lower import read_cib
from hashell.run import run_line
from hashell.session.options import Options
from hashell.session.session import Session
from hashelld.cib.edit import Put, apply
from hashelld.cib.view import ClusterView
from hashelld.cib.xml.status import read_view
from hashelld.cib.xml.tree import text_of
from hashelld.cib.xml.write_status import written_view
from hashelld.model.constraint import Constraint
from hashelld.wire.client import AgentAsk, Committed
from tests.shell.memory import MemoryClient
from tests.sim.scenarios.steps import settled, shown_by


NODES = ("n1", "n2", "n3")
RESOURCES = """
primitive web ocf:heartbeat:Dummy
primitive member ocf:heartbeat:Dummy
group apps member
primitive cp ocf:heartbeat:Dummy
clone cps cp meta clone-max=1
primitive inner ocf:heartbeat:Dummy
group cg inner
clone cgs cg meta clone-max=1
primitive db ocf:heartbeat:Dummy
clone dbs db meta promotable=true clone-max=1
"""
WHOLES = (("web",), ("member",), ("apps",), ("cp", "cps"), ("inner", "cg", "cgs"), ("db", "dbs"))
"""The names in each of these share their constraints."""
NAMES = tuple(name for whole in WHOLES for name in whole)
MAKERS = (
    "resource move {} n2 --keep",
    "resource move {} n2 for 1h",
    "resource ban {} n2",
    "crm_resource --move -r {} -N n2",
    "crm_resource --ban -r {} -N n2",
    "crm_resource --ban -r {} -N n2 --lifetime PT1H",
    "pcs resource ban {} n2",
    "crm resource ban {} n2",
)
CLEARERS = (
    "resource clear {}",
    "resource clear {} n2",
    "crm_resource --clear -r {}",
    "crm_resource --clear -r {} -N n2",
    "pcs resource clear {}",
    "pcs resource clear {} n2",
    "crm resource clear {}",
)


@cache
def _idle() -> MemoryClient:
    nodes = "".join(f"node {name}\n" for name in NODES)
    return MemoryClient(f"{nodes}property stonith-enabled=false\n{RESOURCES}location all /./ 10: n1", NODES)


def after(*lines: str, stored: tuple[Constraint, ...] = ()) -> tuple[Constraint, ...]:
    """The constraints of moves that a cluster has after these lines."""
    cluster = MemoryClient("", NODES)
    cluster.cib, cluster.views = apply(_idle().cib, tuple(map(Put, stored))), _idle().views
    for line in lines:
        session = Session(cluster, Options(yes=True, force=True, tells_effects=False))
        program, *words = line.split()
        if program == "crm_resource":
            assert tools.answered(LiveCluster(session), program, tuple(words)).code == 0, line
        else:
            run_line(session, line)
    return tuple(one for one in cluster.cib.constraints if one.id != "all")


def check_cleared(whole: tuple[str, ...], stored: tuple[Constraint, ...]) -> None:
    assert len(stored) == 1
    for line in (clearer.format(name) for clearer in CLEARERS for name in whole):
        assert after(line, stored=stored) == (), f"{line} leaves {stored[0].id}"


def whole_of(name: str) -> tuple[str, ...]:
    return next(whole for whole in WHOLES if name in whole)


@pytest.mark.gate
@pytest.mark.parametrize("name", NAMES)
def test_what_a_command_makes_is_cleared_by_all(name: str):
    is_movable = name in ("web", "member", "apps", "dbs")  # pcs moves no other clones, and none of their parts.
    makers = (*MAKERS, *(["pcs resource move-with-constraint {} n2"] if is_movable else []))
    made = {after(maker.format(name)) for maker in makers}
    assert {one.id for stored in made for one in stored} == {f"cli-prefer-{name}", f"cli-ban-{name}-on-n2"}
    for stored in made:
        check_cleared(whole_of(name), stored)


@pytest.mark.gate
def test_what_the_daemon_makes_for_an_agent_is_cleared_by_all():
    world = settled(3)
    world.cloned |= {"cp", "inner", "db"}
    stopped = read_cib(f"{RESOURCES}rsc_defaults target-role=Stopped")[0]
    world.committed(world.dc(), *map(Put, stopped.objects))
    for name in NAMES:
        answer = world.answer(world.dc(), AgentAsk(("crm_resource", "--ban", "-r", name, "-N", "n2"), name))
        assert isinstance(answer, Committed)
        stored = tuple(one for one in shown_by(world, world.dc()).cib.constraints if one.id == f"cli-ban-{name}-on-n2")
        check_cleared(whole_of(name), stored)


@pytest.mark.needs("crm_simulate")
@pytest.mark.parametrize("name", NAMES)
def test_pacemaker_makes_the_same_names_and_they_are_cleared_by_all(tmp_path: Path, name: str):
    path = tmp_path / "cib.xml"
    environment = {**os.environ, "CIB_file": str(path), "PATH": f"{os.environ['PATH']}:/usr/sbin"}
    for words in ("--move", "--ban", "--move --lifetime PT1H"):
        line = f"crm_resource {words} -r {name} -N n2"
        path.write_text(text_of(written_view(ClusterView(cib=_idle().cib, nodes=_idle().views), 7)))
        subprocess.run(line.split(), env=environment, capture_output=True, timeout=60, check=True)
        stored = tuple(one for one in read_view(path.read_text(), 0).cib.constraints if one.id != "all")
        assert [(one.id, one.resource) for one in stored] == [(one.id, one.resource) for one in after(line)]
        check_cleared(whole_of(name), stored)


@pytest.mark.parametrize("maker", ["resource move cp {} --keep", "crm_resource --move -r cp -N {}"])
@pytest.mark.parametrize("earlier", ["resource move cps n3 --keep", "resource ban cps n2"])
def test_a_move_replaces_what_stands_against_it_under_another_name(earlier: str, maker: str):
    assert [one.id for one in after(earlier, maker.format("n2"))] == ["cli-prefer-cp"]


@pytest.mark.parametrize("clearer", CLEARERS)
def test_other_resources_and_other_nodes_keep_their_constraints(clearer: str):
    stored = after("resource ban apps n2", "resource ban dbs n2", "resource ban cps n3")
    assert after(clearer.format("member"), clearer.format("cgs"), stored=stored) == stored
    assert len(after(clearer.format("cp"), stored=stored)) == (3 if "n2" in clearer else 2)
