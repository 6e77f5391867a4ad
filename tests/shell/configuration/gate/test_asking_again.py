"""What was confirmed is what runs: a plan that has become worse while the question was open is asked about again."""

from __future__ import annotations

import pytest

from hashell.errors import Refused
from hashell.planning.forecast.harms import harms
from hashell.run import run_line
from hashell.session.session import Session
from tests.shell.configuration.gate.lines import FENCING, PINNED, PROMOTABLE
from tests.shell.memory import Shell, TestAgents


class Hesitant:
    """A user who answers late: during each question, somebody else runs the next of these lines."""

    def __init__(self, setup: tuple[str, ...], meanwhile: tuple[str, ...], answers: tuple[bool, ...]) -> None:
        self.other = Shell()
        for line in setup:
            self.other.run(f"{line} --yes")
        self.questions: list[str] = []
        self._meanwhile, self._answers = list(meanwhile), list(answers)
        self.session = Session(self.other.client, ask_user=self._ask, agents=TestAgents())

    def _ask(self, question: str) -> bool:
        self.questions.append(question)
        if self._meanwhile:
            self.other.run(f"{self._meanwhile.pop(0)} --yes")
        return self._answers.pop(0)


@pytest.mark.parametrize(
    ("line", "meanwhile", "told"),
    [
        ("node standby node1", "node standby node2 node3", "apps and web would run nowhere"),
        ("node standby node1", "resource move apps node1", "move apps from node1"),
        ("node fence node3", "resource move apps node3", "move apps from node3"),
        ("configure delete web --cascade", "resource move apps node3", None),
        ("node standby node1", "node standby node3", None),
        ("node standby node1", "configure delete only", None),
    ],
)
def test_only_a_worse_plan_is_asked_about_again(line: str, meanwhile: str, told: str | None):
    user = Hesitant((*PINNED, *FENCING), (meanwhile,), (True, False))
    if told is None:
        run_line(user.session, line)
        assert len(user.questions) == 1
        return
    with pytest.raises(Refused, match="Nothing was done"):
        run_line(user.session, line)
    assert user.questions[1].startswith("The cluster has changed since the question.")
    assert told in user.questions[1]
    assert line not in [entry.text for entry in user.other.client.entries]


def test_it_asks_until_the_plan_stays_and_then_tells_that_plan():
    user = Hesitant(PINNED, ("resource move apps node1", "node standby node2 node3"), (True, True, True))
    said = run_line(user.session, "node standby node1").outcome
    assert len(user.questions) == 3
    assert set(said.data["nowhere"]) == {"web", "cache", "queue"}


def test_a_second_look_does_not_hide_a_change_of_the_same_object():
    user = Hesitant(("configure order after Mandatory: web apps",), ("resource param web set port 81",), (True,))
    with pytest.raises(Refused, match="web"):
        run_line(user.session, "resource stop web")
    assert "port=81" in user.other.run("configure show web").text


def test_harms_count_instances_and_not_their_nodes():
    shell = Hesitant(PROMOTABLE, (), ()).other

    def of(line: str) -> frozenset[str]:
        return harms(shell.run(f"{line} --dry-run"))

    assert of("node standby node3") < of("node standby node2 node3") < of("node standby node1 node2 node3")
    assert of("configure primitive new ocf:test:Dummy") == frozenset()
