"""A stopped resource has no stickiness, so a restart may move it. The user is asked, or told."""

from __future__ import annotations

import pytest

from hashell.errors import Refused
from hashell.status.overview import active_nodes
from tests.shell.memory import WEB, Shell


def away_from_home(*, answers: bool | None) -> Shell:
    shell = Shell(WEB.replace("stickiness=10", "stickiness=1000"))
    shell.run("resource move web node3")
    shell.run("resource clear web")
    asking = Shell(answers=answers)
    asking.client.cib, asking.client.views = shell.client.cib, shell.client.views
    return asking


def test_a_user_at_a_terminal_is_asked_before_a_restart_moves_the_resource() -> None:
    shell = away_from_home(answers=False)
    with pytest.raises(Refused):
        shell.run("resource restart web")
    assert shell.questions == ["The restart would move web from node3 to node1. Do it anyway?"]
    assert active_nodes(shell.session, "web") == ("node3",)


@pytest.mark.parametrize(("answers", "line"), [(None, "resource restart web"), (False, "resource restart web --yes")])
def test_a_script_is_not_asked_but_told(*, answers: bool | None, line: str) -> None:
    said = away_from_home(answers=answers).run(line)
    assert said.text == "web was restarted; it runs on node1. It has moved from node3."


@pytest.mark.parametrize("name", ["web", "apps", "queue"])
def test_a_restart_in_place_needs_no_answer(name: str) -> None:
    shell = Shell(answers=False)
    assert "moved" not in shell.run(f"resource restart {name}").text
    assert not shell.questions
