"""Which names a commit may bring in, and that names which are stored already block nothing."""

from __future__ import annotations

import pytest
from msgspec.structs import replace

from hashell.language.lower import read_cib
from hashelld.cib.document import Cib, Object, Properties
from hashelld.cib.verify.admission import inadmissible
from hashelld.model.administration import Alert, FencingLevel, Recipient, Topology
from hashelld.model.constraint import Location, TicketConstraint
from hashelld.model.ids import ConstraintId, NodeId, ResourceId
from hashelld.model.node import Node
from hashelld.model.resource import Agent, AttributeSet, NvPair, Operation, Primitive, Unknown
from hashelld.model.rule import AttributeTest, Rule


DUMMY = Primitive(id=ResourceId("a"), agent=Agent("ocf", "heartbeat", "Dummy"))
LOCATION = Location(id=ConstraintId("l"), resource=DUMMY.id)

USUAL = r"""
node 1: db-01.example.com attributes master-db:0=5 "#health-cpu"=green "rack position"=3 größe=1
node 0a8c7d5e-1111-2222-3333-444455556666: 10.0.0.1
primitive unit systemd:postgresql@15-main op monitor interval=5s OCF_CHECK_LEVEL=10 op migrate_to timeout=1s
primitive mount systemd:srv-my\x2ddata.mount meta remote-node=guest_1
primitive script lsb:/opt/app/bin/init.sh
primitive old heartbeat:drbddisk params 1=r0
primitive plug stonith:external/ipmi params hostname=n1
primitive bmc stonith:fence_ipmilan params pcmk_host_map=n1:1 stonith-timeout=5s
location l unit rule -inf: #uname eq n1 or not_defined pingd
"""


def with_name(name: str) -> tuple[AttributeSet, ...]:
    return (AttributeSet((NvPair(name, "1"),)),)


def places(name: str) -> list[Object]:
    """An object for each place that takes a name."""
    return [
        Node(id=NodeId(name)),
        Node(id=NodeId("n1"), number=name),
        Node(id=NodeId("n1"), attributes=with_name(name)),
        Node(id=NodeId("n1"), utilization=with_name(name)),
        replace(DUMMY, agent=Agent(name, "", "x")),
        replace(DUMMY, agent=Agent("ocf", name, "x")),
        *(replace(DUMMY, agent=Agent(standard, "", name)) for standard in ("ocf", "lsb", "systemd", "stonith")),
        replace(DUMMY, params=with_name(name)),
        replace(DUMMY, meta=with_name(name)),
        replace(DUMMY, meta=(AttributeSet((NvPair("remote-node", name),)),)),
        replace(DUMMY, operations=(Operation(name),)),
        replace(DUMMY, operations=(Operation("start", params=with_name(name)),)),
        replace(DUMMY, unknown=Unknown(((name, "1"),))),
        replace(LOCATION, node=NodeId(name)),
        replace(LOCATION, options=((name, "1"),)),
        replace(LOCATION, rules=(Rule(conditions=(AttributeTest(attribute=name, operation="defined"),)),)),
        TicketConstraint(id=ConstraintId("t"), ticket=name),
        Topology(levels=(FencingLevel(index="1", devices=(), target=NodeId(name)),)),
        Properties(id="p", kind="property", set=with_name(name)[0]),
        Alert(id="a", path="/bin/true", attributes=(name,)),
        Alert(id="a", path="/bin/true", recipients=(Recipient(value="x", params=with_name(name)),)),
    ]


def refused(before: tuple[Object, ...], after: tuple[Object, ...]) -> list[str]:
    return [one.word for one in inadmissible(Cib(before), Cib(after))]


def test_the_names_that_users_of_pacemaker_have_are_accepted() -> None:
    cib, problems = read_cib(USUAL)
    assert (problems, len(cib.objects)) == ([], 9)
    assert refused((), cib.objects) == []


@pytest.mark.parametrize("name", ["-oProxyCommand", "a\nb", "a\n", "a=b", "a\x1b[2J", "a\0"])
def test_no_place_takes_an_option_or_a_control_character(name: str) -> None:
    assert [item for item in places(name) if name not in refused((), (item,))] == []


@pytest.mark.parametrize("name", ["root@host", "a b", "$(id)", "`id`", "a;b", "../x", "a/b", ""])
def test_a_node_has_the_name_of_a_host(name: str) -> None:
    assert refused((), (Node(id=NodeId(name)),)) == [name]


@pytest.mark.parametrize("name", ["../../bin/sh", "external/../../x", "/usr/../x", "a b", "*", ""])
def test_an_agent_stays_in_its_folder(name: str) -> None:
    assert refused((), (replace(DUMMY, agent=Agent("stonith", "", name)),)) == [name]


def test_a_stored_name_can_be_kept_moved_and_removed_but_not_spread() -> None:
    stored = replace(DUMMY, params=with_name("a=b"))
    renamed = replace(stored, id=ResourceId("b"))
    for after in ((replace(stored, description="changed"),), (renamed,), (DUMMY,), ()):
        assert refused((stored,), after) == []
    assert refused((stored,), (stored, renamed)) == ["a=b"]


@pytest.mark.gate
def test_no_commit_brings_a_pattern_and_an_id_together_that_take_too_many_steps() -> None:
    pattern = r"(.*)(.*)(.*)(.*)(.*)(.*)\1\2\3\4\5\6-"
    costly, long = replace(LOCATION, resource=None, pattern=pattern), replace(DUMMY, id=ResourceId("a" * 38))
    assert refused((), (DUMMY, costly)) == []
    assert refused((long,), (long, costly)) == refused((costly,), (costly, long)) == [pattern]
    assert refused((long, costly), (long, costly, DUMMY)) == []
