"""`verify`, `commit`, `simulate` and previews know which nodes no device can fence."""

from __future__ import annotations

import pytest

from hashell.outcomes import Message, Planned, Simulation
from hashell.planning import whatif
from hashell.session.session import Session
from hashell.views.as_json import to_json
from hashelld.model.agents.metadata import Metadata
from hashelld.model.ids import NodeId
from hashelld.model.resource import Agent
from tests.shell.memory import WEB, Shell, TestAgents


DEVICE = 'primitive pw stonith:fence_dummy params pcmk_host_list="node1 node2 nod3"'
FENCED = WEB.replace("stonith-enabled=false", "stonith-enabled=true").replace("100: node1", "100: node3") + DEVICE


class WithDevice(TestAgents):
    def metadata(self, agent: Agent | str) -> Metadata | None:
        return Metadata(agent="fence_dummy") if str(agent) == "stonith:fence_dummy" else super().metadata(agent)


def shell_of(text: str) -> Shell:
    shell = Shell(text)
    shell.session = Session(shell.client, agents=WithDevice())
    return shell


def said(shell: Shell, line: str) -> str:
    return to_json(shell.run(line)).decode()


def test_a_commit_warns_of_a_misspelt_host_and_then_of_the_node_without_a_device() -> None:
    shell = shell_of(WEB)
    first = said(shell, f"configure {DEVICE}")
    assert "pw: nod3 in pcmk_host_list is not a node" in first
    assert "did you mean 'node3'?" in first
    assert "no device can fence" not in first
    assert "no device can fence node3: it is in no host list" in said(shell, "configure property stonith-enabled=true")
    assert "no device can fence" not in said(shell, "configure property batch-limit=3")


def test_verify_names_the_misspelt_host_and_the_node_without_a_device() -> None:
    text = said(shell_of(FENCED), "configure verify")
    assert "nod3 in pcmk_host_list is not a node" in text
    assert "no device can fence node3" in text


def test_simulate_does_not_fence_a_node_that_no_device_can_fence() -> None:
    shell = Shell(FENCED)
    outcome = shell.run("simulate --node-fail node3")
    assert isinstance(outcome, Simulation)
    (one,) = outcome.files
    assert not [label for label in one.actions if "node3" in label or label.startswith("web_")]
    assert ("web", "node3", "Started") in one.placement
    assert [(b.resource, b.reason) for b in one.blocked] == [
        ("web", "no device can fence node3: it is in no host list")
    ]
    other = shell.run("simulate --node-fail node2")
    assert isinstance(other, Simulation)
    assert not other.files[0].blocked
    assert "node2" not in {node for _, node, _ in other.files[0].placement}


def having_lost(*nodes: str) -> Shell:
    shell = shell_of(FENCED)
    for node in nodes:
        shell.client.views = whatif.node_failed(shell.session.view(), NodeId(node)).nodes
        shell.session.forget()
    return shell


@pytest.mark.parametrize("line", ["resource ban web node3 --dry-run", "configure preview"])
def test_a_preview_does_not_fence_a_node_that_no_device_can_fence(line: str) -> None:
    planned = having_lost("node3").run(line)
    assert isinstance(planned, Planned)
    assert not [change for change in planned.changes if change.verb == "fence" or change.resource == "web"]
    assert ("web", "no device can fence node3: it is in no host list") in {
        (one.resource, one.reason) for one in planned.transition.blocked
    }
    other = having_lost("node2").run(line)
    assert isinstance(other, Planned)
    assert [change.nodes for change in other.changes if change.verb == "fence"] == [("node2",)]


@pytest.mark.parametrize(("node", "is_fenced"), [("node2", True), ("node3", False)])
def test_a_change_tells_only_of_fencing_that_a_device_can_do(node: str, is_fenced: bool) -> None:
    shell = having_lost(node)
    shell.session.options.tells_effects = True
    message = shell.run("resource ban web node1")
    assert isinstance(message, Message)
    assert (f"fence {node}" in message.effect) is is_fenced
