"""The status, the bottom line, check, cluster health, the pages and the metrics show the same findings."""

from __future__ import annotations

import re
from collections import Counter
from html import unescape

import pytest

from hashell.outcomes import NOTE, Checked, Finding, Listing, StatusReport, Table
from hashell.status.findings.labels import KINDS, LABELS
from hashell.status.overview import report_of
from hashell.terminal.prompt.toolbar import prompt_state, toolbar
from hashell.views.faults import faults_in
from hashell.views.render import render
from hashell.views.theme import Theme
from hashell.web.pages.routes import page
from tests.shell.status.findings.situations import SITUATIONS, Scene
from tests.shell.status.findings.truth import is_really_broken
from tests.tidy.sources import ROOT
from tests.web.pages.scene import ADMIN


EXIT_CODES = {"note": 0, "warning": 1, "critical": 2}
DANGERS = {"DOUBLE", "STRAY", "ENABLED", "HELD", "BEHIND", "UNSAFE"}
WIDE = 100_000
ITEM = re.compile(r'data-severity="(\w+)".*?<span class="text">(.*?)</span>', re.DOTALL)
IN_OTHER_WORDS = {
    "QUORUM": "NO QUORUM|no DC",
    "STANDBY": r"\d in standby",
    "OFFLINE": r"(\d)/(?!\1)\d nodes",
}
"""How the bottom line says what it does not say by its label."""


def told(findings: tuple[Finding, ...]) -> list[tuple[str, str]]:
    return [(one.severity, one.text) for one in findings if one.state is not NOTE]


def without_notes(pairs: list[tuple[str, str]]) -> list[tuple[str, str]]:
    return [pair for pair in pairs if pair[0] != "note"]


def on_page(scene: Scene, address: str) -> list[tuple[str, str]]:
    html = "".join(page(scene.session, address, {}, ADMIN).pieces.values())
    return without_notes([(severity, unescape(text)) for severity, text in ITEM.findall(html)])


def in_health(scene: Scene) -> list[tuple[str, str]]:
    table = scene.ask("cluster health")
    return without_notes([row[:2] for row in table.told]) if isinstance(table, Table) else []


def in_metrics(scene: Scene) -> tuple[int, Counter[tuple[str, str]]]:
    listing = scene.ask("metrics")
    assert isinstance(listing, Listing)
    (state,) = re.findall(r"^hashell_check_state (\d)$", listing.text, re.MULTILINE)
    counts = Counter[tuple[str, str]]()
    for label, severity, count in re.findall(
        r'hashell_findings{.*label="(.*?)".*severity="(\w+)"} (\d+)', listing.text
    ):
        if severity != "note":
            counts[severity, label] += int(count)
    return int(state), counts


@pytest.mark.gate
@pytest.mark.parametrize("name", SITUATIONS)
def test_all_agree_and_none_says_ok_where_a_service_is_down_doubled_or_unprotected(name: str) -> None:
    make, exit_code, labels = SITUATIONS[name]
    scene = make()
    status, checked = scene.ask("status full"), scene.ask("check")
    assert isinstance(status, StatusReport)
    assert isinstance(checked, Checked)
    assert checked.state.exit_code == exit_code, checked.summary
    assert exit_code or not is_really_broken(scene)
    assert set(filter(None, labels.split(","))) <= {one.label for one in status.findings}
    assert all(one.label in LABELS and one.kind in KINDS and (one.command or one.advice) for one in checked.findings)

    screen = render(status, Theme(width=WIDE))
    assert all(any(line.startswith(f"{one.label:<8} {one.text}") for line in screen) for one in status.findings)
    assert max((one.state.exit_code for one in status.findings), default=0) == exit_code
    assert set(told(status.findings)) <= set(told(checked.findings))

    everything = told(checked.findings)
    assert in_health(scene) == on_page(scene, "/health") == everything
    faults = faults_in(checked.findings)
    assert on_page(scene, "/") == [(one.finding.severity, one.summary.headline) for one in faults]
    assert sum(1 + len(one.folded) for one in faults) == len(everything)
    assert DANGERS.isdisjoint(folded.label for one in faults for folded in one.folded)
    if faults:
        assert checked.summary.startswith(faults[0].line)
        brief = render(scene.ask("status noheaders"), Theme(width=WIDE))
        assert brief[0].startswith(f"{faults[0].finding.label:<8} {faults[0].summary.headline}")
    assert in_metrics(scene) == (exit_code, Counter((one.severity, one.label) for one in checked.findings))

    watched = report_of(scene.session.status(), scene.session.applied().cib)
    assert (
        prompt_state(watched, trouble="")[0] == ("class:prompt", "class:prompt-trouble", "class:prompt-bad")[exit_code]
    )
    line = "".join(text for _style, text in toolbar(watched, trouble="", is_dirty=False, width=WIDE))
    for one in (fault.finding for fault in faults_in(status.findings)):
        assert one.state is NOTE or re.search(IN_OTHER_WORDS.get(one.label, one.label), line), line


def test_every_label_fits_its_column() -> None:
    assert all(len(label) <= 8 for label in LABELS)


def test_the_manual_explains_every_label_and_kind() -> None:
    manual = (ROOT / "man" / "hashell-findings.7.md").read_text(encoding="utf-8")
    rows = re.findall(r"^\| `([A-Z ]+)` \| ([^|]+) \| (?:critical|warning|note) \| \w", manual, re.MULTILINE)
    assert [label for label, _ in rows] == list(LABELS)
    assert {kind for _, kinds in rows for kind in re.findall(r"`(\w+)`", kinds)} == set(KINDS)
