"""What patterns match, and that none takes long."""

from __future__ import annotations

import warnings

import pytest

from hashelld.model.regex.matching import TooManySteps, matches_whole, regex, search
from hashelld.model.regex.program import BadPattern, PatternTooLarge


@pytest.mark.parametrize(
    ("pattern", "name", "found"),
    [
        ("^web[[:digit:]]+$", "web12", ("web12",)),
        ("^web[[:digit:]]+$", "webd", None),
        (r"\<web\>", "my-web-1", ("web",)),
        (r"\<web", "myweb", None),
        ("^(db|web)-([^-]*)", "web-a-b", ("web-a", "web", "a")),
        ("web|web-ip", "web-ip", ("web-ip",)),
        ("(a)|(b)", "b", ("b", "", "b")),
        (r"^(.+)-\1$", "ab-ab", ("ab-ab", "ab")),
        (r"^ip[\.]1$", "ip.1", ("ip.1",)),
        ("^([a-z]{1,63}[.]){1,127}$", "a.b.", ("a.b.", "b.")),
        (r"[[:alpha:]]\d", "ad", ("ad",)),
    ],
)
def test_a_pattern_is_that_of_posix(pattern: str, name: str, found: tuple[str, ...] | None):
    with warnings.catch_warnings(action="error"):
        assert search(pattern, name) == found
    assert not regex(pattern).is_python


@pytest.mark.parametrize(
    ("pattern", "name", "found"),
    [
        (r"^web\d+$", "web12", ("web12",)),
        (r"^[\w-]+$", "web-1", ("web-1",)),
        (r"^[a\-c]$", "b", None),
        ("^(?!db)(.*?)-", "web-a-b", ("web-", "web")),
        ("^(.+?)-", "web-a-b", ("web-", "web")),
        ("(?i)^WEB", "web1", ("web",)),
        (r"(?P<kind>web|db)\d\Z", "a-db1", ("db1", "db")),
        ("(?<!my)web", "myweb", None),
        ("a{|web", "web", ("web",)),
    ],
)
def test_a_pattern_that_relies_on_python_keeps_its_meaning(pattern: str, name: str, found: tuple[str, ...] | None):
    assert search(pattern, name) == found
    assert regex(pattern).is_python


def test_for_pacemaker_a_backslash_before_a_letter_means_nothing():
    assert search(r"web\d", "web1", only_posix=True) is None
    assert search(r"web\d", "webd", only_posix=True) == ("webd",)


@pytest.mark.parametrize(
    "pattern",
    [
        "^([a-z]+_?)+_ip$",
        r"^(\w+_?)+\d$",
        "(a|a|aa)*b",
        "((((a*)*)*)*)*b",
        ".*.*.*.*.*.*.*.*.*.*b",
        "^(?=(a+)+b)",
        "(a?){40}a{40}b",
    ],
)
def test_what_python_would_try_for_years_is_decided(pattern: str):
    assert search(pattern, "a" * 255) is None
    assert not matches_whole(regex(pattern), "a" * 255)


@pytest.mark.gate
def test_references_to_groups_end_at_the_limit_of_steps():
    with pytest.raises(TooManySteps, match="takes more than 200000 steps to match 'aaa"):
        search(r"(a*)(a*)(a*)(a*)(a*)\1\2\3\4\5b", "a" * 100)


@pytest.mark.parametrize(
    "pattern",
    ["((a{255}){255}){255}", "(" * 5000 + ")" * 5000, "a{" + "9" * 5000 + "}", "a" + "*" * 5000, "(?=a{9999})" * 9],
    ids=lambda pattern: pattern[:12],
)
def test_a_pattern_that_would_fill_the_memory_is_too_large(pattern: str):
    with pytest.raises(PatternTooLarge):
        regex(pattern)


@pytest.mark.parametrize(
    ("pattern", "said"),
    [
        ("*web", "there is nothing that '*' could repeat"),
        ("(web", "a '(' is not closed"),
        ("[web", "a '[' is not closed"),
        ("[[:digits:]]", "there is no class [:digits:]"),
        ("[z-a]", "the range z-a ends before it begins"),
        ("a{3,1}", "the first number of {3,1} is larger than the second"),
        ("web\\", "it ends with a backslash"),
        (r"\1(a)", r"\1 refers to a group that does not come before it"),
    ],
)
def test_an_invalid_pattern_is_explained(pattern: str, said: str):
    with pytest.raises(BadPattern) as raised:
        search(pattern, "web")
    assert str(raised.value) == said
