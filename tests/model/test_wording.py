"""Nouns and verbs in messages fit their counts."""

from __future__ import annotations

import pytest

from hashelld.model.wording import counted, listed, stated, times


def test_counts() -> None:
    assert [counted(count, "node") for count in (0, 1, 2)] == ["0 nodes", "1 node", "2 nodes"]
    assert [counted(count, "property", "properties") for count in (1, 2)] == ["1 property", "2 properties"]
    assert [times(1), times(2)] == ["once", "2 times"]


@pytest.mark.parametrize(("words", "text"), [("", ""), ("a", "a"), ("ab", "a and b"), ("abc", "a, b and c")])
def test_lists(words: str, text: str) -> None:
    assert listed(iter(words)) == text
    assert listed(words, "or") == text.replace("and", "or")


@pytest.mark.parametrize(
    ("predicate", "plural"),
    [("is to stop", "are to stop"), ("was", "were"), ("has failed", "have failed"), ("does not run", "do not run")],
)
def test_the_verb_fits_the_subjects(predicate: str, plural: str) -> None:
    assert stated(["web"], predicate) == f"web {predicate}"
    assert stated(["web", "cache"], predicate) == f"web and cache {plural}"
