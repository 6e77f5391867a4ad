"""What an agent wrote before its last line is output, which not every user may read. It is never in a reason."""

from __future__ import annotations

import pytest

from hashell.planning.failures.words import words_for
from hashelld.agents.classes import interpret
from hashelld.agents.shims import LOG_PREFIX
from hashelld.cib.document import Cib
from hashelld.core.events import AgentEnded
from hashelld.core.incidents import output_record
from hashelld.core.lrm.agent_log import LastWords
from hashelld.model.history import ActionResult, OpStatus
from hashelld.model.ids import NodeId, without_number
from hashelld.wire.said import Said
from tests.agents.build import action


NODE = NodeId("node1")
START = action("ocf:heartbeat:Dummy")


def output_of(rc: int, stdout: str, stderr: str) -> tuple[str, ...]:
    words = LastWords(NODE)
    words.take(START, AgentEnded(run=1, rc=rc, stdout=stdout, stderr=stderr, duration_ms=1), 1)
    return tuple(line for one in words.of({without_number(START.resource)}) for line in one.lines)


@pytest.mark.parametrize(
    ("stdout", "stderr", "reason", "told"),
    [
        ("", f"{LOG_PREFIX}ERROR: scott/tiger failed\n{LOG_PREFIX}INFO: bye", "INFO: bye", "scott/tiger failed / bye"),
        ("", "cannot log in\ncleaning up\ndone\n", "done", "done; its last words: cannot log in"),
        ("cannot log in\ncleaning up\ndone\n", "", "done", "done; its last words: cannot log in"),
        ("FATAL: bad password=hunter22\n", f"{LOG_PREFIX}INFO: bye\n", "INFO: bye", "bad password=****** / bye"),
        ("", "no cache: Permission denied\nERROR: no licence\n", "ERROR: no licence", "no licence"),
        ("", "WARNING: cannot tune\nno licence\n", "no licence", "no licence"),
        ("", "cannot tune\nocf-exit-reason:no licence\ndone\n", "no licence", "no licence"),
    ],
)
def test_an_error_before_routine_lines_is_told_but_not_in_the_reason(stdout, stderr, reason, told) -> None:
    assert interpret(START, 1, stdout, stderr) == (1, reason)
    result = ActionResult(
        resource=START.resource, operation="start", interval_ms=0, call=1, status=OpStatus.COMPLETE, rc=1, reason=reason
    )
    assert words_for(Cib(), result, output_of(1, stdout, stderr)) == told


def test_a_run_that_succeeds_keeps_only_what_it_has_logged() -> None:
    assert output_of(0, "cannot tune\ndone\n", "") == ()


def test_a_record_has_the_output_only_in_the_field_that_access_rights_hide() -> None:
    record = output_record(Said(NODE, START.resource, "start", 0, 1, ("scott/tiger failed", "bye")))
    assert (record.reason, record.output) == ("", ("scott/tiger failed", "bye"))
