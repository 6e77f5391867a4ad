"""Help, hints, recipes and the manual name the usual command for a job, and none leads into pcs."""

from __future__ import annotations

import ast
import re
from collections.abc import Iterator
from pathlib import Path
from typing import Final

import pytest

from hashell.grammar.daily import WAYS
from hashell.grammar.helptext import command_help, level_help, usage_help
from hashell.grammar.registry import LEVELS, all_commands
from tests.manual.pages import examples_of
from tests.tidy.sources import ROOT


PARTLY_OTHER: Final = {"suspend resource management", "undo your last command", "check the cluster"}
PARTLY_OTHER |= {"load a configuration file", "fail back"}
"""The other ways to do these jobs also do something else, for which a hint may name them."""
OTHERS: Final = {other for job, (_usual, *others) in WAYS.items() if job not in PARTLY_OTHER for other in others}
PCS: Final = r"\bpcs (?:resource|stonith|constraint|node|cluster|property|status|config|quorum)\b"
STRAY: Final = re.compile("|".join((*(rf"\b{one}\b" for one in sorted(OTHERS)), PCS, r"journalctl -u UNIT")))
NOT_TEACHING: Final = (
    *("hashell/compat/", "hashell/generate/", "hashell/commands/pcs.py"),  # Other programs' commands, and their pages.
    *("hashell/commands/configure/", "hashell/grammar/syntax.py"),  # The configure language itself.
    *("hashell/grammar/daily.py", "hashell/grammar/index.py", "hashell/grammar/spellings.py"),  # Tables of commands.
    *("hashell/grammar/completion/states.py", "hashell/views/redaction/clear_text.py"),
    "hashell/web/",  # Its forms run whole statements, and show what they run.
)
MEANT: Final = {
    ("hashell/client/pacemaker/refusals.py", "pcs"): "the real pcs, on Pacemaker",
    ("hashell/cluster/adding.py", "pcs"): "the real pcs, on Pacemaker",
    ("hashell/cluster/replace/run.py", "pcs"): "the real pcs, on Pacemaker",
    ("hashell/cluster/sbd_setup.py", "pcs"): "the real pcs, on Pacemaker",
    ("hashell/cluster/backup/restore.py", "pcs"): "the real pcs, on Pacemaker",
    ("hashell/configuration/failback_rules.py", "configure location"): "a preference of the promoted role",
    ("hashell/grammar/elsewhere.py", "configure primitive"): "for `resource primitive`, which has its words",
    ("hashell/grammar/elsewhere.py", "configure colocation"): "for `assist`, which writes statements",
    ("hashell/grammar/elsewhere.py", "configure delete"): "for an object that no other level deletes",
    ("hashell/grammar/elsewhere.py", "node delete"): "for `delete NODE`; unlike `cluster remove`, it stops no node",
    ("hashell/grammar/search.py", "configure set"): "an option of an operation",
    ("hashelld/model/names.py", "configure delete"): "a node that no machine can be",
    ("hashelld/cib/procedures.py", "configure delete"): "a set of properties",
}
"""Where a command is named for something that the usual one does not do."""


def strays(place: str, text: str) -> list[str]:
    found = (one if not one.startswith("pcs") else "pcs" for one in STRAY.findall(" ".join(text.split())))
    return [f"{place}: {one}" for one in found if (place, one) not in MEANT]


def texts_in(path: Path) -> Iterator[str]:
    """The texts that a module can print, without its docstrings and the examples of its own commands."""
    tree = ast.parse(path.read_text(encoding="utf-8"))
    unsaid = {node.value for node in ast.walk(tree) if isinstance(node, ast.Expr)}
    examples = (node for node in ast.walk(tree) if isinstance(node, ast.keyword) and node.arg == "examples")
    unsaid |= {part for node in examples for part in ast.walk(node)}
    for node in ast.walk(tree):
        if isinstance(node, ast.Constant) and isinstance(node.value, str) and node not in unsaid:
            yield node.value


def test_a_stray_command_is_found():
    assert strays("x", "Try: pcs resource\n create, or resource param web") == ["x: pcs", "x: resource param"]


def test_hints_topics_and_next_steps_name_the_usual_way():
    found = []
    for path in (*ROOT.glob("hashell/**/*.py"), *ROOT.glob("hashelld/**/*.py")):
        place = str(path.relative_to(ROOT))
        if not place.startswith(NOT_TEACHING) and STRAY.search(path.read_text(encoding="utf-8")):
            found += [one for text in texts_in(path) for one in strays(place, text)]
    assert found == []


def test_recipes_name_the_usual_way():
    recipes = list(ROOT.glob("hashell/cluster/recipes/built_in/*.crm"))
    assert recipes
    assert [one for path in recipes for one in strays(path.name, path.read_text(encoding="utf-8"))] == []


def test_no_help_leads_into_pcs():
    pages = [
        usage_help(),
        *map(level_help, LEVELS),
        *(command_help(one) for one in all_commands() if one.path != "pcs"),
    ]
    assert [found for page in pages for found in re.findall(PCS, " ".join(page.text.split()))] == []


REFERENCES: Final = {"hashell.1.md", "hashell-configure.7.md", "hashell-pcs.7.md"}
PAGES: Final = [ROOT / "README.md", *(one for one in sorted(ROOT.glob("man/**/*.md")) if one.name not in REFERENCES)]


def test_the_examples_of_the_manual_use_the_usual_way():
    found = []
    for page in PAGES:
        examples = (one for one in examples_of(page.read_text(encoding="utf-8")) if one.tag in ("sh", "console"))
        found += [stray for one in examples for stray in strays(page.name, one.text)]
    assert found == []


@pytest.mark.parametrize("page", ["README.md", "man/hashell-tour.7.md"])
def test_the_first_sessions_build_change_and_delete_a_service(page):
    text = (ROOT / page).read_text(encoding="utf-8")
    verbs = ("resource create", "resource update", "resource delete", "stonith create", "stonith delete", "failback")
    assert [verb for verb in (*verbs, "constraint location") if f"# {verb}" not in text] == []
