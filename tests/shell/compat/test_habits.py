"""First lines of people who know systemctl, git and kubectl, and have read the first screen of the help."""

from __future__ import annotations

import pytest

from hashell.api.cli.scripts import run_typed
from hashell.errors import HashellError
from hashell.grammar.bind import Call, call_of
from hashell.session.options import Options
from tests.shell.memory import WATCHED, Shell


AT_ONCE = {
    "get resources": "status resources",
    "node list": "node show",
    "status web": "status web",
    "logs web --tail=20": "resource logs web --lines 20",
    "is-active web": "resource locate web --nodes",
    "log --oneline": "history log",
    "diff HEAD~1": "history diff -2 -1",
    "log --oneline -1": "history log --limit 1",
    "show HEAD": "history diff -1",
    "blame web": "history log web",
    "rollout history": "history log",
    "rollout status web": "status web",
    "status --failed": "status failcounts",
    "systemctl --failed": "status failcounts",
    "list-units --failed": "status failcounts",
    "get resources -A": "status resources",
    "get constraints": "constraint list",
    "get stonith": "stonith status",
    "cluster-info": "cluster status",
    "events web": "history resource web",
    "events node1 --since 1h": "history node node1 --since 1h",
    'events --since "1 hour ago"': "events --since 1h",
}
OWN = {
    "resource move web node3": "resource move",
    "resource create db systemd:postgresql": "resource create",
    "stonith fence node3": "stonith fence",
    "constraint order web then apps": "constraint order",
}
OFFERED = {
    "restart web": "resource restart web",
    "node uncordon node2": "node online node2",
    "group add apps web": "configure modgroup apps add web",
    "edit web": "configure edit web",
    "delete resource queue": "resource delete queue",
    "revert HEAD": "undo -1",
    "reset-failed web": "resource cleanup web",
    "drain node2 --ignore-daemonsets --delete-emptydir-data": "node standby node2",
    "resource update web --group apps": "configure modgroup apps add web",
    "resource set web port=83": "resource update web port=83",
    "rollout undo": "undo",
    "resource update web --group shop": "configure group shop web",
}
TOLD = {
    # An offer would have to leave out the option.
    "drain node2 --pod-selector=a": "node standby",
    "uncordon node2 -A": "node online",
    "get resource web -o yaml": "configure show",
}


def changed_shell() -> Shell:
    shell = Shell(WATCHED, options=Options(yes=True))
    shell.run("resource update web port=81")
    shell.run("resource update web port=82")
    return shell


def refusal(line: str) -> HashellError:
    with pytest.raises(HashellError) as caught:
        run_typed(changed_shell().session, line)
    return caught.value


@pytest.mark.parametrize("line", AT_ONCE)
def test_a_line_that_reads_works_at_once(line: str):
    session = changed_shell().session
    assert run_typed(session, line).outcome == run_typed(session, AT_ONCE[line]).outcome


@pytest.mark.parametrize("line", OWN)
def test_a_line_is_one_of_hashell(line: str):
    call = call_of(line, changed_shell().session)
    assert isinstance(call, Call)
    assert call.command.path == OWN[line]


@pytest.mark.parametrize("line", OFFERED)
def test_a_change_works_with_one_more_enter(line: str):
    assert refusal(line).correction == OFFERED[line]


@pytest.mark.parametrize("line", TOLD)
def test_a_line_without_an_offer_names_the_command(line: str):
    error = refusal(line)
    assert not error.correction
    assert TOLD[line] in str(error)
