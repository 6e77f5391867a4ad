"""A command that changes only the draft says so, and one that commits does not."""

import pytest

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
