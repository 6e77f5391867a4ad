"""Long runs take a time that grows with their length. With its square, these would take minutes."""

from __future__ import annotations

from contextlib import chdir
from pathlib import Path

import pytest

from tests.limits.capped import capped
from tests.parsers.table import PARSERS


CASES = {
    "carriage returns": ("settings", "pager = a" + "\r" * 400_000 + "b"),
    "open comments": ("cib-xml", "<cib>é" + "<!--" * 100_000),
    "mistakes in a line": ("configure", "primitive a Dummy meta " + "} " * 20_000),
    "mistakes in lines": ("configure", "group\n" * 5_000 + "\n" * 100_000),
    "a word": ("shell", "help " + "a" * 100_000),
    "surplus words": ("shell", "resource manage web " + "web " * 15_000),
    "signs in values": ("shell", "configure set web.port " + "a;" * 20_000),
    "closing braces": ("keepalived", "script a" + " }" * 100_000 + " b"),
    "unknown members": ("configure", "group g " + " ".join(f"a{number}" for number in range(8_000))),
}


def is_judged(case: str, folder: Path) -> bool:
    name, text = CASES[case]
    sample = PARSERS[name].samples()[0]
    with chdir(folder):
        return PARSERS[name].take(text.encode(), sample) in (True, False)


@pytest.mark.gate
@pytest.mark.parametrize("case", CASES)
def test_a_long_run_is_accepted_or_refused_under_the_cap(case: str, tmp_path: Path):
    assert capped(is_judged, case, tmp_path)
