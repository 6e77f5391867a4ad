"""`ra info`, Tab and `?` lead to the parameter that names a device's nodes, and not to a fixed plug."""

from __future__ import annotations

import re

import pytest

from hashell.client.agents import InstalledAgents
from hashell.grammar.completion.complete import complete
from hashell.run import run_line
from hashell.session.session import Session
from hashell.terminal.prompt.explain import explain
from hashell.views.theme import Theme
from tests.shell.memory import Shell


pytestmark = pytest.mark.needs("fence_pve", "fence_vmware_rest", "fence_redfish", "fence_apc")


@pytest.fixture(scope="module")
def session() -> Session:
    return Session(Shell().client, agents=InstalledAgents())


@pytest.mark.parametrize(
    ("agent", "starred", "hosts", "topic"),
    [
        ("fence_pve", ["ip"], "pcmk_host_map=", "proxmox"),
        ("fence_vmware_rest", ["ip", "username"], "pcmk_host_map=", "vmware"),
        ("fence_apc", ["ip", "username"], "pcmk_host_map=", "fencing"),
        ("fence_redfish", ["username"], "pcmk_host_list=", "redfish"),
    ],
)
def test_only_what_the_user_gives_is_asked_for(session, agent, starred, hosts, topic):
    text = run_line(session, f"ra info stonith:{agent}").outcome.text
    assert re.findall(r"(?m)^(\w+)\*", text) == starred
    introduction = text.partition("Parameters (")[0]
    assert re.findall(r"pcmk_host_\w+=", introduction) == [hosts]
    assert f"`help {topic}`" in introduction

    line = f"configure primitive f stonith:{agent} "
    offered = {one.text: one.description for one in complete(line, len(line), session)}
    assert list(offered)[:4] == ["ip=", "username=", "password=", hosts]
    assert "pcmk_host_map" in offered["plug="]


def test_the_question_mark_does_not_ask_for_a_plug(session):
    line, theme = "configure primitive f stonith:fence_pve", Theme(width=80, has_colour=False)
    assert "plug (string, the cluster sets it from pcmk_host_map)" in explain(f"{line} plug=", session, theme)
    assert "ip (string, required)" in explain(f"{line} ip=", session, theme)
