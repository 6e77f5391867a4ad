"""`configure primitive --group`: a new resource is in its group before it starts anywhere."""

from __future__ import annotations

import pytest

from hashell.errors import HashellError
from hashell.grammar.completion.complete import complete
from tests.shell.memory import Shell


ADD = "configure primitive log ocf:test:Dummy op monitor interval=10s --group apps"


def test_it_joins_the_group_in_the_commit_that_adds_it():
    shell = Shell()
    commits = len(shell.client.entries)
    assert shell.run(ADD).text == "primitive log is configured, as a member of apps."
    assert len(shell.client.entries) == commits + 1
    assert shell.session.applied().cib.find("apps").members == ("cache", "queue", "log")


def test_in_a_draft_the_line_can_be_corrected():
    shell = Shell()
    shell.enter("configure")
    shell.run(ADD)
    shell.run(ADD.replace("10s", "30s"))
    shell.run("commit")
    assert shell.session.applied().cib.find("apps").members == ("cache", "queue", "log")
    assert "interval=30s" in shell.run("show log").text


@pytest.mark.parametrize(
    ("line", "told"),
    [
        (ADD.replace("apps", "app"), "no group 'app'"),
        (ADD.replace("apps", "web"), "no group 'web'"),
        (ADD.replace("log", "web"), "web"),
        (ADD.replace("ocf:test:Dummy", "ocf:test:Dumy"), "Dumy"),
        ("configure primitive --group apps", "needs"),
    ],
)
def test_a_mistake_changes_nothing(line: str, told: str):
    shell = Shell()
    before = shell.session.applied().cib
    with pytest.raises(HashellError, match=told):
        shell.run(line)
    assert shell.session.applied().cib == before


@pytest.mark.parametrize("blank", [" ", "="])
def test_tab_offers_the_groups(blank: str):
    line = ADD.removesuffix(" apps") + blank
    assert [one.text.rpartition("=")[2] for one in complete(line, len(line), Shell().session)] == ["apps"]
