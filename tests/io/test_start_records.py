"""The records of what runs are handed from one daemon to the next."""

from pathlib import Path

import pytest

from hashelld.io.agents.start_records import inherit_started, keep_started
from hashelld.model.ids import ResourceId
from hashelld.model.resource import Agent
from hashelld.wire.started import StartRecord


RECORD = StartRecord(resource=ResourceId("x" * 300), agent=Agent("systemd", "", "app"))


@pytest.mark.parametrize(
    ("previous", "life", "count"),
    [(5, "same", 1), (0, "same", 1), (6, "same", 0), (5, "other", 0)],
    ids=["restart", "older store", "older release between", "reboot"],
)
def test_records_count_while_they_can_be_true(tmp_path: Path, previous: int, life: str, count: int) -> None:
    assert inherit_started(tmp_path, 4, 5, "same") == ()
    keep_started(tmp_path, RECORD.resource, RECORD)
    (tmp_path / "hashelld.started" / "damaged.json").write_bytes(b"\xff{")
    for counter in (previous, previous + 1):
        assert inherit_started(tmp_path, counter, counter + 1, life) == (RECORD,) * count
    keep_started(tmp_path, RECORD.resource, None)
    assert inherit_started(tmp_path, 0, 1, life) == ()


def test_records_are_void_without_a_log(tmp_path: Path) -> None:
    inherit_started(tmp_path, 4, 5, "same")
    keep_started(tmp_path, RECORD.resource, RECORD)
    assert inherit_started(tmp_path, 0, 1, "same", has_log=False) == ()
