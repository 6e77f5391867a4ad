"""`resource logs` without a daemon."""

from __future__ import annotations

from pathlib import Path

import pytest

import hashell
from hashell.errors import Refused, Usage
from hashell.grammar.bind import call_at


def test_a_file_says_what_to_type_instead(tmp_path: Path):
    with hashell.connect(cib=tmp_path / "cib.xml") as cluster:
        cluster.run("configure primitive web systemd:nginx --force")
        with pytest.raises(Refused, match=r"On its node, run: journalctl -u nginx\.service"):
            cluster.run("resource logs web")
        with pytest.raises(Usage, match="from 0 to 2000"):
            cluster.run("resource logs web -n 2001")


@pytest.mark.parametrize("option", ["-n 7", "--lines=7", "--tail 7", "-n7", "--tail=7"])
def test_the_number_of_lines_has_the_usual_spellings(option: str):
    assert call_at(f"resource logs web {option}", "", None).options == {"lines": 7}
