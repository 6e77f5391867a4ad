"""What a configuration needs of a node, and what other resources provide."""

from __future__ import annotations

import pytest

from hashell.language.lower import read_cib
from hashelld.agents.needs import Need, Starter
from hashelld.cib.document import Cib
from hashelld.cib.view import ClusterView, NodeView
from hashelld.core.events import MachineChecked
from hashelld.core.self_check.needs import Needs, Question, basis_of, needs_of
from hashelld.core.self_check.own import RESOURCES_TOLD_MAX, lacks_of
from hashelld.core.settings import Settings
from hashelld.model.history import NodeStatus
from hashelld.wire.client import GetStatus
from hashelld.wire.log import Electorate
from hashelld.wire.self_check import AGENT, INTERFACE, SECRET
from tests.core.alone import ANNA, N1, ROOT
from tests.core.clients.acl_rig import cluster


SETTINGS = Settings(
    node=N1,
    cluster_name="c",
    file_digest="f",
    founding=Electorate(votes={N1: 1}),
    own_ocf_root="/own",
    external_dir="/plugins",
)


def cib_of(text: str) -> Cib:
    cib, problems = read_cib(text.replace("; ", "\n"))
    assert not problems
    return cib


def needs(text: str) -> Needs:
    view = ClusterView(cib=cib_of(text), nodes=(NodeView(node=N1, status=NodeStatus(node=N1)),))
    return needs_of(Question(view, SETTINGS))


def of_r(text: str, kind: str) -> list[Need]:
    return [need for need, users in needs(text).users.items() if need.kind == kind and "r" in users]


@pytest.mark.parametrize(
    ("agent", "expected"),
    [
        ("ocf:x:A", "agent ocf:x:A /usr/lib/ocf/resource.d/x/A"),
        ("ocf:hashell:Dummy", "agent ocf:hashell:Dummy /own/hashell/Dummy"),
        ("lsb:a", "agent lsb:a /etc/init.d/a"),
        ("heartbeat:a", "agent heartbeat:a /etc/ha.d/resource.d/a /etc/init.d/a"),
        ("systemd:a", "unit a.service"),
        ("service:a", "unit a.service /etc/init.d/a"),
        ("stonith:fence_a", "agent stonith:fence_a /usr/sbin/fence_a"),
        ("stonith:external/a", "agent stonith:external/a /plugins/a"),
        ("stonith:apcmaster", "agent stonith:apcmaster /usr/sbin/stonith"),
    ],
)
def test_each_class_needs_its_program(agent: str, expected: str) -> None:
    (need,) = needs(f"rsc_template t {agent}; primitive r @t").users
    assert " ".join((need.kind, need.name, *need.programs)) == expected
    assert need.is_executed is ("hashell" not in agent)


@pytest.mark.parametrize(
    "text", ["primitive r ocf:pacemaker:remote", "primitive r ocf:x:A; bundle b docker image=i primitive r"]
)
def test_what_never_runs_on_the_host_needs_nothing(text: str) -> None:
    assert not needs(text).users


@pytest.mark.parametrize(
    "text",
    [
        "rsc_template t ocf:x:A params p=secret:yes q=secret:no; primitive r @t params q=1",
        "primitive r ocf:x:A params q=1; group g r params p=secret:yes q=secret:no",
        "primitive r ocf:x:A params rule #uname eq n1 p=secret:yes params rule #uname eq n2 p=secret:no",
        "node n1 attributes room=b; primitive r ocf:x:A params 2: rule room eq b p=secret:yes params 1: p=secret:no",
        "primitive r ocf:x:A op monitor interval=1s op_params p=secret:yes",
        "primitive r stonith:fence_a params password=secret:yes pcmk_host_list=secret:no",
    ],
)
def test_only_the_secrets_of_this_node_are_needed(text: str) -> None:
    assert [need.name for need in of_r(text, SECRET)] == ["yes"]
    assert basis_of(cib_of(text)) != basis_of(cib_of(text.replace("yes", "other")))


def test_a_date_in_a_rule_ends_the_needs() -> None:
    assert needs("primitive r ocf:x:A params rule date gt 2030-01-01 p=secret:later").until_ms


@pytest.mark.parametrize(
    ("first", "relation", "is_needed"),
    [
        ("ocf:heartbeat:iface-vlan", "group g a b r", False),
        ("ocf:heartbeat:iface-vlan", "group g r a", True),
        ("ocf:heartbeat:iface-vlan", "clone c a; group g b r; order o Mandatory: c g", False),
        ("ocf:heartbeat:iface-vlan", "order o Mandatory: a b r", False),
        ("ocf:heartbeat:iface-vlan", "order o Mandatory: ( a b ) r", False),
        ("ocf:heartbeat:iface-vlan", "order o Mandatory: b ( a r )", True),
        ("ocf:heartbeat:iface-vlan", "tag t a b; order o Mandatory: t r", False),
        ("systemd:wg-quick@office", "group g a r", False),
        ("ocf:own:Thing params device=v5", "group g a r", False),
        ("ocf:heartbeat:ethmonitor params interface=v5", "group g a r", True),
        ("systemd:nginx", "group g a r", True),
        ("ocf:hashell:Address params ip=10.0.5.1 nic=v5 cidr_netmask=24", "group g a r", False),
        ("ocf:hashell:Address params ip=10.0.6.1 nic=v5 cidr_netmask=24", "group g a r", True),
    ],
)
def test_an_earlier_resource_may_bring_the_interface(first: str, relation: str, *, is_needed: bool) -> None:
    text = f"primitive a {first}; primitive b ocf:x:B; primitive r ocf:heartbeat:IPaddr2 params ip=10.0.5.9 nic=v5"
    assert bool(of_r(f"{text}; {relation}", INTERFACE)) is is_needed


@pytest.mark.parametrize("first", ["ocf:heartbeat:Filesystem params directory=/srv/a/", "systemd:srv-a.mount"])
def test_an_earlier_resource_may_bring_files(first: str) -> None:
    text = f"primitive a {first}; primitive r lsb:app"
    assert [need.provided for need in of_r(f"{text}; group g a r", AGENT)] == [("/srv/a",)]
    assert [need.provided for need in of_r(f"{text}; group g r a", AGENT)] == [()]


def test_a_full_report_keeps_the_devices_and_counts_the_rest() -> None:
    many = "; ".join(f"primitive r{number} ocf:x:A" for number in range(RESOURCES_TOLD_MAX + 4))
    users = needs(f"{many}; primitive power stonith:fence_a").users
    lacks, unlisted = lacks_of(users, dict.fromkeys(users, ""))
    assert ([len(one.resources) for one in lacks], unlisted) == ([1, RESOURCES_TOLD_MAX - 1], 5)


@pytest.mark.parametrize(("readable", "is_told"), [("/cib", True), ("/cib/status", False)])
def test_only_a_user_who_may_read_a_resource_learns_what_starts_it_at_boot(readable: str, is_told: bool) -> None:
    node = cluster(f"read xpath:{readable}")
    asked = node.checks[-1]
    node.take(MachineChecked(asked.number, {}, (), enabled={asked.services[0]: (Starter("telltale", "", ""),)}))
    assert ("telltale" in repr(node.ask(ANNA, GetStatus()))) is is_told


def test_a_restricted_user_learns_nothing_of_a_hidden_resource() -> None:
    node = cluster()
    asked = node.checks[-1]
    node.take(MachineChecked(asked.number, dict.fromkeys(asked.needs, "telltale"), ()))
    assert "telltale" in repr(node.ask(ROOT, GetStatus()))
    assert "telltale" not in repr(node.ask(ANNA, GetStatus()))
