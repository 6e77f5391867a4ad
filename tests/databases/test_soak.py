"""A few rounds of the soak. `python -m tests.databases.soak` runs it for two hours."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.databases.judge import Broken
from tests.databases.soak import NEEDS, Use, check_level, soak


@pytest.mark.parametrize("last", [Use(2, 50, 52), Use(1, 54, 52), Use(1, 50, 60)])
def test_a_daemon_that_has_restarted_or_grown_is_not_level(last: Use) -> None:
    earlier = [Use(1, 40, 40), Use(1, 49, 52), Use(1, 50, 52)]
    check_level([*earlier, Use(1, 51, 53)])
    with pytest.raises(Broken):
        check_level([*earlier, last])


@pytest.mark.slow
@pytest.mark.release
@pytest.mark.needs(*NEEDS)
def test_a_database_and_a_site_on_a_shared_disk_keep_what_they_have_acknowledged(tmp_path: Path) -> None:
    uses = [use for _, use in soak(tmp_path, seed=3, minutes=3)]
    assert len({use.pid for use in uses}) == 1
