"""The record of a procedure: when it is written, kept, taken over and deleted, and what status makes of it."""

from __future__ import annotations

from contextlib import suppress
from pathlib import Path
from typing import Any

import pytest
from msgspec.structs import replace

from hashell.client.port import Ended
from hashell.cluster.procedures.recording import recorded
from hashell.errors import Failed, Refused
from hashell.outcomes import StatusReport
from hashell.session.restore_mark import DONE, MARK_NAME, with_marked_restore
from hashelld.cib.document import Cib
from hashelld.cib.procedures import Procedure, records_in
from tests.shell.cluster.frames import fact
from tests.shell.cluster.procedures.records import during
from tests.shell.memory import WEB, Shell


KILLED = f"{WEB}property hashell-sbd: sbd-again=again sbd-runner=node2 sbd-process=7.1.boot\n"


def texts(shell: Shell) -> list[str]:
    return [one.text for one in records_in(shell.client.cib)]


def carry_out(shell: Shell, procedure: Procedure, *, fails: bool = False, **options: Any) -> None:
    with suppress(Failed), recorded(shell.session, procedure, again="again", **options) as run:
        run.turn("node2")
        if fails:
            raise Failed


def test_the_record_lasts_from_the_first_change_to_the_end() -> None:
    shell = Shell()
    before = shell.client.cib
    with recorded(shell.session, Procedure.SBD, again="again") as run:
        assert texts(shell) == []
        run.turn("node2")
        assert texts(shell) == [
            "cluster sbd setup is under way from node1, or was interrupted; it is the turn of node2"
        ]
    assert (shell.client.cib, shell.session.running.committed) == (before, None)


def test_after_a_failure_only_the_same_procedure_goes_on() -> None:
    shell = Shell()
    carry_out(shell, Procedure.ADD, about=("app1",), fails=True)
    for procedure, about in ((Procedure.SBD, ()), (Procedure.ADD, ("app2",))):
        with pytest.raises(Refused, match="cluster add for app1 is unfinished"):
            carry_out(shell, procedure, about=about)
    carry_out(shell, Procedure.ADD, about=("app1",))
    assert texts(shell) == []


def test_the_removal_of_a_node_ends_its_unfinished_addition() -> None:
    shell = Shell()
    carry_out(shell, Procedure.ADD, about=("app1",), fails=True)
    carry_out(shell, Procedure.REMOVE, about=("app1",))
    assert texts(shell) == []


def test_a_repair_passes_unfinished_procedures_and_leaves_their_records() -> None:
    shell = during(Shell(), Procedure.ROLLING)
    carry_out(shell, Procedure.REPLACE, about=("node2",), is_repair=True, fails=True)
    before = texts(shell)
    carry_out(shell, Procedure.REPLACE, about=("node3",), is_repair=True)
    assert (texts(shell), len(before)) == (before, 2)


def test_a_roll_back_leaves_no_record_unless_it_was_that_of_a_step() -> None:
    shell = Shell()

    def rolled_back() -> None:
        with recorded(shell.session, Procedure.RECONFIGURE, again="again") as run:
            run.turn()
            run.undone()
            raise Failed

    with suppress(Failed):
        rolled_back()
    assert texts(shell) == []
    with suppress(Failed), recorded(shell.session, Procedure.SBD, again="again"):
        rolled_back()
    assert texts(shell) == ["cluster sbd setup is unfinished"]


def test_a_shell_that_runs_is_not_displaced_even_by_force() -> None:
    shell = Shell(KILLED)
    shell.programs.answers["node2:process"] = Ended(code=0, out=fact("process", "7.1.boot"))
    shell.session.options.force = True
    with pytest.raises(Refused, match=r"is running on node2 \(process 7\)"):
        carry_out(shell, Procedure.SBD)


@pytest.mark.parametrize(
    "answer", [Ended(code=0, out=fact("process", "7.2.boot")), Ended(code=255, err="No route to host")]
)
def test_the_record_of_a_killed_shell_or_a_dead_node_is_taken_over(answer: Ended) -> None:
    shell = Shell(KILLED)
    shell.programs.answers["node2:process"] = answer
    carry_out(shell, Procedure.SBD)
    assert texts(shell) == []


def test_a_procedure_that_has_begun_during_the_checks_is_noticed() -> None:
    shell = Shell()
    with recorded(shell.session, Procedure.SBD, again="again") as run:
        during(shell, Procedure.ROLLING)
        with pytest.raises(Refused, match="a rolling run"):
            run.turn()


def test_without_a_quorum_it_goes_on_and_is_recorded_later() -> None:
    shell = Shell()
    led, shell.client.status = shell.client.status, replace(shell.client.status, dc=None)
    with recorded(shell.session, Procedure.REPLACE, again="again") as run:
        run.turn("node2")
        assert texts(shell) == []
        shell.client.status = led
        run.turn("node2")
        assert len(texts(shell)) == 1


def test_status_names_an_unfinished_reconfigure_and_does_not_advise_to_undo_its_steps() -> None:
    shell = during(Shell(), Procedure.RECONFIGURE)
    shell.client.lose("node3")
    report = shell.run("status")
    assert isinstance(report, StatusReport)
    assert {one.kind: one.command for one in report.findings} == {"procedure": "go on", "node": "", "maintenance": ""}
    assert report.findings[0].text == "cluster reconfigure is unfinished; it is the turn of node2"


def test_the_open_mark_of_a_restore_stands_for_its_record(tmp_path: Path) -> None:
    assert with_marked_restore(Cib(), str(tmp_path)) == Cib()
    (mark := tmp_path / MARK_NAME).write_text("1-digest\n")
    (record,) = records_in(with_marked_restore(Cib(), str(tmp_path)))
    assert (record.text, record.way_out) == ("cluster restore is unfinished", f"delete {mark} on every node")
    mark.write_text(f"1-digest{DONE}\n")
    assert with_marked_restore(Cib(), str(tmp_path)) == Cib()
