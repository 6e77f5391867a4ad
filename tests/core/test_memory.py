"""What a daemon keeps does not grow with the number of commits. `tests.bench.soak` measures it on real daemons."""

from __future__ import annotations

import pytest
from msgspec.structs import replace

from hashelld.core.log import COMPACT_AT, Log
from tests.core.node_rig import NodeRig, commit


def log_with(commits: int) -> Log:
    rig, change = NodeRig(), commit("")
    for number in range(commits):
        rig.add(replace(change, id=str(number)))
    return rig.state.log


def test_only_the_applied_state_keeps_the_ids_of_commits_and_an_earlier_one_gets_them_back() -> None:
    log = log_with(4)
    assert [len(state.commits) for state in log.states_from(log.point(2)[0])] == [0, 0, 0, 4]
    log.truncate_after(3)
    assert log.applied == log.tail == log_with(2).tail


@pytest.mark.gate
def test_a_new_base_has_the_ids_of_its_commits() -> None:
    base = log_with(COMPACT_AT).compact()
    assert base is not None
    assert replace(base, earlier=None) == log_with(base.version.serial - 1).tail
