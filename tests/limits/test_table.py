"""Every row of hashell-limits(7) is true: its amount is taken, and one more is not."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from hashell.generate.limits import Limit, limits
from tests.limits.capped import capped
from tests.limits.trial import all_trials


ROWS = pytest.mark.parametrize("limit", list(limits()), ids=lambda limit: limit.constant)


def test_each_row_has_a_trial_and_each_trial_a_row():
    assert sorted(limit.constant for limit in limits()) == sorted(all_trials())


@pytest.mark.gate
@ROWS
def test_the_amount_is_taken(limit: Limit, tmp_path: Path):
    assert capped(all_trials()[limit.constant].attempt, limit.amount, tmp_path) == ""


@pytest.mark.gate
@ROWS
def test_one_more_is_not_taken(limit: Limit, tmp_path: Path):
    trial = all_trials()[limit.constant]
    said = capped(trial.attempt, limit.amount + 1, tmp_path)
    assert trial.place in said
    assert "Traceback" not in said
    assert "internal error" not in said
    assert not trial.is_refusal or re.search(rf"\b({limit.amount}|{limit.amount_text})\b", said), said
