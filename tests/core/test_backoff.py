"""The pauses between repeats."""

from __future__ import annotations

from hashelld.core.backoff import backoff_ms


def test_pauses_double_up_to_half_a_minute() -> None:
    assert [backoff_ms(5_000, repeats) for repeats in (0, 1, 2, 3, 10**9)] == [5_000, 10_000, 20_000, 30_000, 30_000]


def test_the_limit_does_not_shorten_the_first_pause() -> None:
    assert backoff_ms(5_000, 3, max_ms=2_000) == 5_000
