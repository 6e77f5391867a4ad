"""A command that changes only the draft says so, and one that commits does not."""

import pytest

from hashell.client.port import SavedDraft
from hashell.run import run_line
from tests.shell.lines import LINES


FILE = "{tmp}/new.crm"
NO_CHANGE = "show diff verify preview graph commit save merge resume get-property validate-all rsctest upgrade filter"
"""These lines change no draft. `filter` needs a real program, and answers as `edit` does."""
CHANGES = {
    path: lines
    for path, lines in LINES.items()
    if path.startswith("configure ") and path.split()[1] not in NO_CHANGE.split()
} | {
    "apply": (f"apply {FILE}",),
    "configure apply": (f"configure apply {FILE}",),
    "configure load": (f"configure load update {FILE}",),
    "configure rollback": ("configure set web.port 81", "configure set web.port 82", "configure rollback -2"),
    "remove a default": ("configure rsc_defaults -resource-stickiness",),
}


@pytest.mark.parametrize("is_inside", [True, False])
@pytest.mark.parametrize("path", CHANGES)
def test_the_answer_names_the_draft_once(path, is_inside, furnished, tmp_path):
    (tmp_path / "new.crm").write_text("primitive new ocf:test:Dummy\n")
    *before, line = CHANGES[path]
    if is_inside:
        before.append("configure")
    for each in before:
        run_line(furnished.session, each)
    cib, serial = furnished.session.cib(), furnished.client.serial
    text = furnished.run(line.replace("{tmp}", str(tmp_path))).text
    assert furnished.session.cib() != cib
    assert text.lower().count("the draft") == (furnished.client.serial == serial), text


SECRET = "Zq7-unlikely-x9"


@pytest.mark.parametrize(
    "lines",
    [
        [f"primitive new ocf:test:Dummy password={SECRET}"],
        [f"load update {FILE}"],
        [f"load update {FILE}", "undo", "redo"],
    ],
)
def test_a_secret_of_the_draft_stays_known_after_other_changes(lines, furnished, tmp_path):
    (tmp_path / "new.crm").write_text(f"primitive new ocf:test:Dummy password={SECRET}\n")
    for line in ("configure", *lines, "primitive other ocf:test:Dummy"):
        run_line(furnished.session, line.replace("{tmp}", str(tmp_path)))
    assert SECRET not in furnished.session.known_secrets().masked(f"it said {SECRET}")


def test_a_secret_of_the_draft_stays_known_after_a_merge(furnished):
    session = furnished.session
    for line in ("configure", f"primitive new ocf:test:Dummy password={SECRET}", "node attribute node1 set rack 7"):
        run_line(session, line)
    run_line(session, "merge")
    assert session.draft.made_by == "merge"
    assert SECRET not in session.known_secrets().masked(f"it said {SECRET}")


def test_a_secret_of_a_resumed_draft_is_known(furnished):
    session = furnished.session
    for line in ("configure", f"primitive new ocf:test:Dummy password={SECRET}"):
        run_line(session, line)
    draft = session.draft
    session.discard()
    session.begin("resume")
    session.drafts.resume(SavedDraft(base=draft.base, original=draft.original, cib=draft.cib, at_ms=0))
    assert SECRET not in session.known_secrets().masked(f"it said {SECRET}")
