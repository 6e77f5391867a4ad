"""Recipes for users of the page: only installed ones, without a login to the nodes, and nothing skipped in silence."""

from __future__ import annotations

import os
from collections.abc import Iterator
from pathlib import Path

import pytest
from msgspec.structs import replace

from hashell.client.agents import InstalledAgents
from hashell.client.demo_agents import pretended_metadata
from hashell.cluster.recipes.catalog import BUILT_IN, OWN, origins, web_recipes
from hashell.cluster.recipes.without_login import needs_shell
from hashell.web import actions
from hashelld.model.agents.metadata import Metadata
from hashelld.model.ids import NodeId
from hashelld.model.resource import Agent
from hashelld.wire.log import Electorate
from hashelld.wire.self_check import UNIT, Lack, SelfCheck
from hashelld.wire.setup import Setup, Timers
from tests.shell.memory import WEB, MemoryClient, TestAgents


class RecipeAgents(TestAgents):
    def metadata(self, agent: Agent) -> Metadata | None:
        own = InstalledAgents().metadata(agent) if agent.provider == "hashell" else None
        return own or super().metadata(agent) or pretended_metadata(agent)


AGENTS = RecipeAgents()
PROXY = "script run haproxy ip=192.0.2.9"
FENCED = WEB.replace("enabled=false", "enabled=true") + 'primitive f stonith:fence_x pcmk_host_list="node1 node2 node3"'


@pytest.fixture
def own_recipe(tmp_path: Path) -> Iterator[Path]:
    path = tmp_path / "hashell" / "scripts" / "ours.crm"
    path.parent.mkdir(parents=True)
    path.write_text("#: Ours\nprimitive ours ocf:test:Dummy\n")
    before = os.environ.get("XDG_CONFIG_HOME")
    os.environ["XDG_CONFIG_HOME"] = str(tmp_path)
    yield path
    del os.environ["XDG_CONFIG_HOME"]
    if before is not None:
        os.environ["XDG_CONFIG_HOME"] = before


def test_a_recipe_is_previewed_and_run() -> None:
    client, lines = MemoryClient(), ["script run virtual-ip id=v ip=192.0.2.99"]
    asked = actions.foretell(client, lines, AGENTS)
    assert (asked.refusal, client.serial) == ("", 1)
    assert asked.changes is not None
    assert [change.verb for change in asked.changes.changes] == ["start"]
    assert actions.run(client, lines, seen=asked.version, confirmed="", agents=AGENTS).result.is_done
    assert client.cib.find("v")


def test_neither_a_path_nor_a_recipe_of_the_servers_account_is_taken(own_recipe: Path) -> None:
    assert "ours" in origins().keys() - web_recipes().keys()
    for name in ("ours", own_recipe, own_recipe.with_suffix(""), f"{BUILT_IN}/service", "../built_in/service"):
        assert "There is no recipe" in actions.foretell(MemoryClient(), [f"script run {name}"], AGENTS).refusal


@pytest.mark.parametrize("lines", [[PROXY], [PROXY, "resource stop web"]])
def test_preview_and_result_say_what_was_not_checked(lines: list[str]) -> None:
    client = MemoryClient()
    before = "\n".join(actions.preview(client, lines, AGENTS).warnings)
    done = actions.run(client, lines, confirmed="", agents=AGENTS).result
    assert done.is_done
    for text in (before, done.text):
        assert text.count("the file /etc/haproxy/haproxy.cfg exists") == 1
        assert "hashell script verify haproxy ip=192.0.2.9" in text


def test_what_the_configuration_and_the_daemons_tell_is_checked() -> None:
    client = MemoryClient(f"{WEB}primitive old systemd:haproxy\nprimitive vip ocf:hashell:Address ip=192.0.2.9")
    lack = Lack(kind=UNIT, name="haproxy.service", resources=("old",))
    client.status = replace(
        client.status,
        setup=Setup(
            electorate=Electorate(votes={}), timers=Timers(), checks={NodeId("node1"): SelfCheck(lacks=(lack,))}
        ),
    )
    refusal = actions.foretell(client, [PROXY], AGENTS).refusal
    assert "vip has the address 192.0.2.9 already" in refusal
    assert "node1 lacks the unit haproxy.service" in refusal


@pytest.mark.parametrize("more", [[], ["resource stop web"]])
def test_a_recipe_whose_checks_protect_data_is_refused(more: list[str]) -> None:
    client, line = MemoryClient(FENCED), "script run shared-disk device=/dev/none directory=/srv ip=192.0.2.9"
    assert f"On a node, run: hashell {line}" in actions.foretell(client, [line, *more], AGENTS).refusal
    assert "data can be lost" in actions.run(client, [line, *more], confirmed="", agents=AGENTS).result.text
    assert client.serial == 1


def test_databases_and_shared_disks_need_the_shell() -> None:
    found = {name for name, recipe in web_recipes().items() if origins()[name] == OWN and needs_shell(recipe)}
    assert found == {"booth-site", "drbd", "galera", "nfs", "postgresql", "postgresql-pgsql", "redis", "shared-disk"}


def test_a_password_is_in_no_preview_result_or_log() -> None:
    client, lines = MemoryClient(), ["script run ipmi-fencing node=node1 ip=192.0.2.1 user=ha password='hunter 2'"]
    asked = actions.preview(client, lines, AGENTS)
    done, again = (actions.run(client, lines, confirmed="", agents=AGENTS) for _ in range(2))
    assert done.result.is_done
    shown = (asked.changes, asked.warnings, done.outcome, again.result.text, [one.author for one in client.entries])
    assert "hunter" not in repr(shown)
