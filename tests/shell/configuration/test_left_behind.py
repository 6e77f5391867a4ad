"""A command starts nothing, interrupts nothing and leaves nothing behind without saying so."""

from __future__ import annotations

from pathlib import Path

import pytest
from msgspec.structs import replace

from hashell.errors import Refused, Unreachable
from hashell.run import run_line
from hashell.session.session import Session
from hashell.status.overview import active_nodes, instances
from hashelld.model.ids import ResourceId
from hashelld.wire import client as wire
from tests.shell.configuration.gate.steps import prepared, said, shown
from tests.shell.memory import NOON_MS, WEB, MemoryClient, Shell


STOP = "resource stop apps"
CLONED = ("configure clone all apps", "resource stop all")


def is_running(shell: Shell) -> bool:
    shell.session.forget()
    return bool(active_nodes(shell.session, ResourceId("queue")))


@pytest.mark.parametrize(
    "lines",
    [
        (STOP, "configure delete apps"),
        (STOP, "configure ungroup apps"),
        (STOP, "configure modgroup apps remove queue"),
        (STOP, "configure update group apps cache meta target-role=Stopped"),
        (STOP, "configure filter without-queue"),
        (STOP, "configure load replace {tmp}/apart.crm"),
        (STOP, "pcs resource ungroup apps"),
        (STOP, "configure group g web meta target-role=Started", "pcs resource group add g queue"),
        (*CLONED, "configure delete all"),
        (*CLONED, "configure modgroup apps remove queue"),
        (*CLONED, "pcs resource unclone all"),
    ],
    ids=lambda lines: lines[-1],
)
def test_what_leaves_a_stopped_parent_stays_stopped(lines: tuple[str, ...], tmp_path: Path) -> None:
    shell = Shell()
    (tmp_path / "apart.crm").write_text(WEB.replace("group apps cache queue", ""))
    shell.programs.filters["without-queue"] = lambda text: text.replace("cache queue", "cache")
    done = said(shell, prepared(shell, lines, tmp_path))
    assert not is_running(shell)
    shell.run(done.notes[0].partition("until: ")[2])
    assert is_running(shell)


def test_members_are_named_and_stay_unmanaged() -> None:
    shell = Shell()
    shell.run("resource unmanage apps")
    assert said(shell, "configure delete apps --yes").text == "Deleted apps. cache and queue are still configured."
    assert not any(one.is_managed for one in instances(shell.session, ("cache", "queue")))


@pytest.mark.parametrize(
    "lines",
    [
        (STOP, "configure rename apps g"),
        (STOP, "resource start cache queue", "configure ungroup apps"),
        (*CLONED, "resource start apps", "configure delete all"),
    ],
)
def test_nothing_is_added_where_the_stop_goes_along_or_did_not_count(lines: tuple[str, ...], tmp_path: Path) -> None:
    shell = Shell()
    assert said(shell, prepared(shell, lines, tmp_path)).notes == ()


def test_a_terminal_is_asked_before_a_rename_restarts_a_service() -> None:
    shell = Shell(answers=False)
    with pytest.raises(Refused):
        shell.run("configure rename web www")
    for line in ("configure rename apps g", "resource stop web", "configure rename web www"):
        shell.run(line)
    assert shell.questions == ["web becomes www, and the service restarts: web stops before www starts. Do it anyway?"]


@pytest.mark.gate
@pytest.mark.parametrize("answer", [False, True])
def test_a_terminal_is_asked_before_a_failback_of_several_services(answer: bool) -> None:
    shell = Shell(WEB.replace("stickiness=10", "stickiness=500") + "location apps-home apps 100: node1", answers=answer)
    shell.run("node standby node1")
    shell.run("node online node1")
    if not answer:
        with pytest.raises(Refused):
            shell.run("failback")
    assert said(shell, "failback" if answer else "failback web apps").data["moved"]
    assert shell.questions == ["Move web and apps back now?"]


class Interrupting(MemoryClient):
    """The user presses Ctrl-C as soon as a commit is made. Then the daemon is gone."""

    is_gone = False

    def ask(self, request: wire.Request, timeout_ms: int = 10_000) -> wire.Answer:
        if self.is_gone:
            raise Unreachable("hashelld does not answer")
        if self.serial > 1:
            self.is_gone = True
            raise KeyboardInterrupt
        return super().ask(request, timeout_ms)


def test_a_move_that_is_interrupted_after_its_wait_deletes_its_constraint() -> None:
    presses = [KeyboardInterrupt]

    class Late(MemoryClient):
        def ask(self, request: wire.Request, timeout_ms: int = 10_000) -> wire.Answer:
            if session.running.has_waited and presses:
                raise presses.pop()
            return super().ask(request, timeout_ms)

    session = Session(Late())
    run_line(session, "resource meta web set resource-stickiness 5000 --force")
    with pytest.raises(KeyboardInterrupt):
        run_line(session, "resource move web node3")
    assert session.applied().cib.find("cli-prefer-web") is None


def test_an_interrupted_move_names_the_constraint_that_it_cannot_delete(capfd: pytest.CaptureFixture[str]) -> None:
    with pytest.raises(KeyboardInterrupt):
        run_line(Session(Interrupting(), shows_waits=True), "resource move web node3")
    assert "cli-prefer-web may still bind web to node3. To delete it: resource clear web" in capfd.readouterr().err


@pytest.mark.parametrize("line", ["resource ban web node1 for 15s", "resource move web node2 for 15s"])
def test_an_expired_constraint_is_no_finding(line: str) -> None:
    shell = Shell()
    shell.client.status = replace(shell.client.status, wall_ms=NOON_MS)
    shell.run(line)
    assert "MOVED" in shown(shell.run("status"))
    shell.client.status = replace(shell.client.status, wall_ms=NOON_MS + 16_000)
    assert "MOVED" not in shown(shell.run("status"))
