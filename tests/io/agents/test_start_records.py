"""The records of what runs are handed from one daemon to the next."""

from pathlib import Path

import pytest

from hashelld.io.agents.start_records import inherit_started, is_first_since_boot, keep_started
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


def test_a_record_makes_its_folder_and_is_private(tmp_path: Path) -> None:
    keep_started(tmp_path, RECORD.resource, RECORD)
    assert [one.stat().st_mode & 0o777 for one in sorted(tmp_path.rglob("*"))] == [0o700, 0o600]


def test_records_are_void_without_a_log(tmp_path: Path) -> None:
    inherit_started(tmp_path, 4, 5, "same")
    keep_started(tmp_path, RECORD.resource, RECORD)
    assert inherit_started(tmp_path, 0, 1, "same", has_log=False) == ()


def test_a_daemon_is_the_first_since_the_boot_only_if_the_very_last_one_ran_before_it(tmp_path: Path) -> None:
    starts = ((1, "first"), (2, "first"), (3, "second"), (4, "second"), (6, "third"))
    assert [at for at, life in starts if is_first_since_boot(tmp_path, at - 1, at, life)] == [3]
