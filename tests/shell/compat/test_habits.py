"""Twenty first lines of someone who knows systemctl, git and kubectl, and has read the first screen of the help."""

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
}
TOLD = {
    # An offer would have to leave out the option.
    "drain node2 --ignore-daemonsets": "node standby",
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
