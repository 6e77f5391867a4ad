"""`status NAME`: what it keeps of the status, and what it leaves out."""

from __future__ import annotations

import json

import pytest

from hashell.errors import Usage
from hashell.grammar.completion.complete import complete
from hashell.views.render import written
from hashell.views.theme import Theme
from tests.shell.memory import WEB, Shell


CLUSTER = f"""{WEB}
primitive full ocf:test:Dummy
primitive detail ocf:test:Dummy
location apps-home apps 100: node2
location full-home full 100: node2
location detail-home detail 100: node2
tag front: web cache
"""


def labels(shell: Shell, line: str) -> set[str]:
    return {one.label for one in shell.run(line).findings}


@pytest.mark.parametrize(
    ("words", "nodes", "resources"),
    [
        ("web", "node1", "web"),
        ("full web web", "node1", "web"),
        ("apps", "node2", "cache queue"),
        ("queue", "node2", "queue"),
        ("front", "node1 node2", "web cache"),
        ("fu*", "node2", "full"),
        ("node[13]", "node1 node3", "web"),
        ("node3 queue", "node2 node3", "queue"),
        ("resources", "node1 node2", "web cache queue full detail"),
        *((word, "node1 node2 node3", "web cache queue full detail") for word in ("full", "detail", "nodes")),
    ],
)
def test_names_choose_nodes_and_resources(words: str, nodes: str, resources: str):
    report = Shell(CLUSTER).run(f"status {words}")
    assert [one.node for one in report.nodes] == nodes.split()
    assert [one.resource for one in report.instances] == resources.split()


def test_a_failure_is_shown_to_its_group_its_node_and_what_needs_it():
    shell = Shell(f"{CLUSTER}order a Mandatory: apps full\norder b Mandatory: full detail\n")
    shell.run("resource meta queue set migration-threshold 3")
    shell.client.fail("queue", "node3", 3)
    for name in ("queue", "cache", "apps", "node3", "det*"):
        assert "LIMIT" in labels(shell, f"status {name}"), name
    for name in ("web", "node1"):
        assert "LIMIT" not in labels(shell, f"status {name}"), name


def test_other_nodes_matter_when_a_resource_does_not_run():
    shell = Shell(f"{CLUSTER}location only web rule -inf: #uname ne node1\n")
    shell.run("node standby node1")
    assert {"STANDBY", "DOWN"} <= labels(shell, "status web")
    assert not {"STANDBY", "DOWN"} & labels(shell, "status apps")


def test_what_concerns_the_whole_cluster_stays():
    shell = Shell(CLUSTER)
    shell.run("maintenance on")
    assert "PAUSED" in labels(shell, "status web") & labels(shell, "status node3")


def test_operations_are_chosen_too():
    shell = Shell(CLUSTER)
    assert {one.resource for one in shell.run("status ops web").operations} == {"web"}
    assert {one.node for one in shell.run("status ops node2").operations} == {"node2"}


def test_an_idle_node_does_not_look_like_an_empty_cluster():
    assert "No resources are configured" not in written(Shell(CLUSTER).run("status node3"), Theme())


@pytest.mark.parametrize(
    ("words", "error"),
    [("wbe", "did you mean 'web'"), ("bynod", "'bynode'"), ("x*", "no resource or node"), ("xml web", "no names")],
)
def test_wrong_words_are_refused(words: str, error: str):
    with pytest.raises(Usage, match=error):
        Shell().run(f"status {words}")


def test_tab_offers_words_and_names():
    assert {"bynode", "web", "node1", "front"} < {one.text for one in complete("status ", 7, Shell(CLUSTER).session)}


def test_json_has_the_same_selection(run):
    printed = json.loads(run("status", "db", "--json")[1])
    assert [one["resource"] for one in printed["instances"]] == printed["names"] == ["db"]
