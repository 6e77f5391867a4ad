"""Golden cases: a described cluster, and what the policy plans for it (`--rewrite` refreshes them)."""

from __future__ import annotations

from pathlib import Path

import pytest
from msgspec.structs import replace

from hashelld.answers.own_properties import with_own
from hashelld.cib.xml.status import read_view
from hashelld.cib.xml.tree import text_of
from hashelld.cib.xml.write_status import written_view
from hashelld.policy.plan import plan
from tests.build import cluster
from tests.policy.render import render
from tests.properties.plans import stopped_in_vain


FOLDER = Path(__file__).parent.parent / "cases" / "plan"
CUT = "----"


def cases_of(path: Path) -> list[tuple[str, str, str]]:
    """(title, description, expectation) of every case in a file; a case begins with a line `# title`."""
    found = []
    for part in ("\n" + path.read_text()).split("\n# ")[1:]:
        title, _, body = part.partition("\n")
        description, _, expected = (body + "\n").partition(f"\n{CUT}\n")
        found.append((title.strip(), description.strip("\n"), expected.strip("\n")))
    return found


def planned(description: str) -> str:
    """What the policy plans for a described cluster."""
    view = cluster(description)
    return render(plan(view), view.now_ms)


CASES = [(path, *case) for path in sorted(FOLDER.glob("*.txt")) for case in cases_of(path)]
_STUCK = "cluster nodes=n1,n2 fencing=yes\n  primitive web Dummy {}\nactive web on n2\nfailed web stop on n2"
FAILED_STOPS = {"spared": _STUCK.format("meta target-role=Stopped"), "fenced": _STUCK.format("")}


def test_titles_are_unique_and_cases_are_many():
    assert len({(path, title) for path, title, _, _ in CASES}) == len(CASES) >= 300


@pytest.mark.parametrize(
    ("description", "expected"), [case[2:] for case in CASES], ids=[f"{c[0].stem}: {c[1]}" for c in CASES]
)
def test_plan(description: str, expected: str, *, rewrite: bool):
    if not rewrite:
        assert planned(description) == expected


def test_no_case_of_hashelld_stops_a_healthy_copy_for_a_start_that_is_blocked():
    views = {title: cluster(description) for _, title, description, _ in CASES}
    assert [title for title, view in views.items() if view.is_of_hashelld and stopped_in_vain(view)] == []


@pytest.mark.parametrize("description", FAILED_STOPS.values(), ids=FAILED_STOPS)
def test_the_xml_of_hashelld_is_planned_by_its_rules(description: str):
    view = cluster(description)
    shown = replace(view, cib=with_own(view.cib, "web", has_dc=True, has_watchdog=False))
    read = read_view(text_of(written_view(shown)), None)
    assert read.is_of_hashelld
    assert render(plan(read), view.now_ms) == planned(description)


@pytest.mark.parametrize("path", sorted(FOLDER.glob("*.txt")), ids=lambda path: path.stem)
def test_files_are_as_written_by_a_rewrite(path: Path, *, rewrite: bool):
    parts = [
        f"# {title}\n{description}\n{CUT}\n{planned(description) if rewrite else expected}\n"
        for title, description, expected in cases_of(path)
    ]
    text = "\n".join(parts)
    if rewrite:
        path.write_text(text)
    assert path.read_text() == text
