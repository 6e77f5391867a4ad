"""What `cluster replace` refuses, and when it counts a node as back."""

from __future__ import annotations

from pathlib import Path

import pytest
from msgspec.structs import replace

from hashell.cluster.config_files import Member, config_text
from hashell.cluster.init.facts import Facts
from hashell.cluster.init.joining import why_no_member
from hashell.cluster.replace import checks
from hashell.errors import Refused
from hashelld.wire.client import StatusIs, Unknown
from tests.shell.cluster.new_machines import MEMBERS
from tests.shell.memory import Shell


def file_of(own: str, cluster: str = "web", members: tuple[Member, ...] = MEMBERS) -> str:
    return config_text(cluster=cluster, members=members, port=5409, folder=Path("/etc/hashell"), own=own)


def with_node2(**state: bool) -> StatusIs:
    status = Shell().session.status()
    nodes = tuple(replace(one, **{"online": False, **state}) if one.node == "node2" else one for one in status.nodes)
    return replace(status, nodes=nodes, links=())


def test_the_old_machine_has_to_be_known_to_run_nothing() -> None:
    off = with_node2()
    checks.refuse_online(off, "node2")
    checks.refuse_unfenced(off, "node2")
    with pytest.raises(Refused, match="cluster stop node2"):
        checks.refuse_online(with_node2(online=True), "node2")
    for status in (with_node2(unclean=True), replace(off, unknown=(Unknown(node="node2"),)), replace(off, dc=None)):
        with pytest.raises(Refused, match="node fence node2 --confirm"):
            checks.refuse_unfenced(status, "node2")


@pytest.mark.parametrize(
    ("node", "advice"), [("node1", "is this node"), ("third", "add --arbiter third"), ("node3", "add node3=ADDRESS")]
)
def test_other_cases_get_their_command(node: str, advice: str) -> None:
    status = with_node2()
    with pytest.raises(Refused, match=advice):
        checks.member_to_replace(
            replace(status, quorum=replace(status.quorum, arbiter="third")), file_of("node1"), node
        )


@pytest.mark.parametrize(
    ("facts", "host", "obstacle"),
    [
        (Facts(), "debian", ""),
        (Facts(config=file_of("node2")), "node2", ""),
        (Facts(), "Node1.example.org", "not node2"),
        (Facts(config=file_of("node1")), "node2", "is node1, not node2"),
        (Facts(config=file_of("node2", "mail")), "node2", "another cluster (mail)"),
        (Facts(config=file_of("node2", members=(Member("node2", ("10.9.0.2",)),))), "node2", "another cluster"),
        (Facts(config="[broken"), "node2", "hashelld.toml away"),
        (Facts(rivals=("pacemaker",)), "node2", "pacemaker runs there"),
    ],
    ids=["fresh", "old", "name", "clone", "cluster", "namesake", "broken", "pacemaker"],
)
def test_the_machine_has_to_be_free(facts: Facts, host: str, obstacle: str) -> None:
    found = list(checks.of_machine(MEMBERS[1], facts, host, file_of("node1")))
    assert [obstacle in one for one in found] == ([True] if obstacle else [])


def test_a_node_is_back_only_with_its_vote() -> None:
    status = with_node2(online=True)

    def missing(**quorum: object) -> str:
        return why_no_member(replace(status, quorum=replace(status.quorum, **quorum)), MEMBERS[1])

    assert missing(voters={"node1": 1}) == missing(changing=True) == "node2 has not got its vote"
    assert missing(voters={"node1": 1, "node2": 1}) == ""
