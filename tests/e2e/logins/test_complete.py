"""A command that can reach ssh has a row in the table of the walk."""

from __future__ import annotations

import pytest

from hashell.grammar.registry import all_commands
from tests.e2e.logins.callers import commands_with_ssh
from tests.e2e.logins.table import NOT_WALKED, WALKED


pytestmark = pytest.mark.gate


def test_the_walk_has_exactly_the_commands_that_can_reach_ssh() -> None:
    """A new one needs a row and a step, or a reason in `NOT_WALKED`."""
    walked = {one.path for one in all_commands() for row in WALKED if f"{row} ".startswith(f"{one.path} ")}
    assert commands_with_ssh() == walked | NOT_WALKED.keys()
    assert not walked & NOT_WALKED.keys()
