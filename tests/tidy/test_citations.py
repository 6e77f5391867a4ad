"""References in texts are valid: documents, manual pages, their headings, and code that the pages name."""

from __future__ import annotations

import ast
import re
from collections.abc import Iterator
from functools import cache
from pathlib import Path
from typing import Final

import pytest

from tests.sim.faults.guards import Guard
from tests.tidy.sources import ROOT, modules, statements_of


pytestmark = pytest.mark.gate

MAN: Final = ROOT / "man"
FOREIGN: Final = frozenset(
    {
        "boothd(8)",
        "geostore(8)",
        "regex(7)",
        "ssh_config(5)",
        "systemd.service(5)",
        "systemd.syntax(7)",
        "votequorum(5)",
    }
)
"""Manual pages of other projects that texts may refer to."""
NOT_OURS: Final = re.compile(r"\.(?!ci$)|(__pycache__|build|dist)$|.*\.egg-info$")
"""Names of files and folders that are hidden or made by tools."""

DOCUMENT: Final = re.compile(r"(?<![\w.%-])[\w.-]*\w\.md\b")
OWN_PAGE: Final = re.compile(r"\bhashelld?(?:[.-]\w+)*\([1-8]\)")
PAGE: Final = re.compile(r"(?<![\w.`])[a-z][\w.-]*\([1-8]\)")
HEADING: Final = re.compile(r"(\bhashelld?(?:[.-]\w+)*\([1-8]\))(?:\]\([^)]*\))?, (?=[A-Z])")
"""A page and a comma; a capital letter after them begins one of the page's headings."""
COMMENT: Final = re.compile(r"(?:^ *|  )# ?(.*)$", flags=re.MULTILINE)
CODE: Final = re.compile(r"^ *```.*?^ *```|`[^`\n]*`", flags=re.DOTALL | re.MULTILINE)
BASE: Final = re.compile(r"Paths on this page are below `([\w/]+)`")
PATH: Final = re.compile(r"(?<![\w/.-])((?:hashelld?|tests)/[a-z_][\w/.-]*[\w/])")
"""A path from the top of the source. Capital letters in it stand for any name."""
PROGRAM: Final = re.compile(r"python3? -m ((?:hashelld?|tests)(?:\.\w+)*)")
GUARDS: Final = re.compile(r"guards? ((?:`[a-z-]+`(?: and )?)+)")


@cache
def texts() -> dict[Path, str]:
    """Every text file of the project."""
    found = {}
    for path in _files(ROOT):
        try:
            found[path] = path.read_text(encoding="utf-8")
        except UnicodeDecodeError:
            continue
    return found


def _files(folder: Path) -> Iterator[Path]:
    for path in sorted(folder.iterdir()):
        if NOT_OURS.match(path.name) is None:
            if path.is_dir():
                yield from _files(path)
            else:
                yield path


@cache
def pages() -> dict[str, frozenset[str]]:
    """The project's manual pages with their headings, whether they are written in Markdown or generated."""
    found: dict[str, frozenset[str]] = {}
    for path in sorted(MAN.rglob("*.[1-8]*")):  # Pictures stand beside them.
        name, _, section = path.name.removesuffix(".md").rpartition(".")
        headings = re.findall(r"^(?:#{2,3}|\.S[hsHS]) \"?(.*?)\"?$", path.read_text(encoding="utf-8"), re.MULTILINE)
        page = f"{name}({section})"
        found[page] = found.get(page, frozenset()) | frozenset(headings)
    return found


@cache
def prose() -> dict[Path, str]:
    """What people read: Markdown without its code, and the comments and docstrings of Python."""
    found = {path: CODE.sub("", text) for path, text in texts().items() if path.suffix == ".md"}
    for module in modules("hashelld", "hashell", "tests"):
        remarks = [
            node.value.value
            for node in statements_of(module.tree)
            if isinstance(node, ast.Expr) and isinstance(node.value, ast.Constant) and isinstance(node.value.value, str)
        ]
        found[module.path] = "\n\n".join([*remarks, *COMMENT.findall(module.text)])
    return found


@cache
def _names() -> frozenset[str]:
    return frozenset(path.name for path in texts())


@cache
def _tests() -> frozenset[str]:
    return frozenset(name for module in modules("tests") for name in re.findall(r"def (test_\w+)", module.text))


def missing_documents(text: str) -> list[str]:
    """Names of Markdown files that the project does not have."""
    return [found for found in DOCUMENT.findall(text) if found not in _names()]


def missing_pages(text: str, pattern: re.Pattern[str] = OWN_PAGE) -> list[str]:
    """Manual pages that neither the project has nor `FOREIGN`."""
    return sorted(set(pattern.findall(text)) - pages().keys() - FOREIGN)


def missing_headings(text: str) -> list[str]:
    """Headings that the page in front of them does not have."""
    line, found = " ".join(text.split()), []
    for match in HEADING.finditer(line):
        rest = line[match.end() :]
        if not any(re.match(rf"{re.escape(heading)}(?!\w)", rest) for heading in pages().get(match[1], ())):
            found.append(f"{match[1]}, {rest[:40]}")
    return found


def missing_code(text: str) -> list[str]:
    """Paths of the source that do not exist, and modules that `python -m` would not find."""
    paths = [path for path in PATH.findall(text) if path.islower() and not (ROOT / path).exists()]
    programs = {name: ROOT / name.replace(".", "/") for name in PROGRAM.findall(text)}
    return paths + [
        name for name, at in programs.items() if not (at.with_suffix(".py").exists() or (at / "__main__.py").exists())
    ]


def test_paths_in_pages_and_comments_exist() -> None:
    """Also those in blocks of code and without quotes."""
    written = {path: texts()[path] if path.suffix == ".md" else text for path, text in prose().items()}
    wrong = [f"{path.relative_to(ROOT)}: {what}" for path, text in written.items() for what in missing_code(text)]
    assert not wrong, "\n".join(wrong)


def test_missing_code_is_found() -> None:
    assert missing_code("see tests/nowhere.py, tests/tidy/, tests/cases/KIND and /etc/hashell/x.") == [
        "tests/nowhere.py"
    ]
    assert missing_code("python -m tests.tidy, python -m hashell or python -m tests.e2e.faultrun") == ["tests.tidy"]


def test_references_in_texts_exist() -> None:
    missing = {path: missing_documents(text) + missing_pages(text) for path, text in texts().items()}
    for path, text in prose().items():
        missing[path] += missing_pages(text, PAGE) + missing_headings(text)
    wrong = [f"{path.relative_to(ROOT)}: {what} is not there" for path, found in missing.items() for what in found]
    assert not wrong, "\n".join(wrong)


def test_missing_references_are_found() -> None:
    nowhere = "nowhere"
    assert missing_documents(f"see {nowhere}.md and README.md") == [f"{nowhere}.md"]
    assert missing_pages(f"hashelld-{nowhere}(7), hashelld(8)") == [f"hashelld-{nowhere}(7)"]
    assert missing_pages(f"{nowhere}(7) and votequorum(5)", PAGE) == [f"{nowhere}(7)"]
    page = "hashelld-safety(7)"
    assert missing_headings(f"{page}, Persist before\n  answering; {page}, as said") == []
    assert missing_headings(f"{page}, Persist before") == [f"{page}, Persist before"]


@pytest.mark.parametrize("path", sorted(MAN.rglob("*.md")), ids=lambda path: path.name)
def test_code_that_pages_name_exists(path: Path) -> None:
    """Files, tests, and the guards that the simulator can switch off."""
    text = path.read_text(encoding="utf-8")
    base = BASE.search(text)
    pattern = r"`([\w.-]+(?:/[\w.-]+)*(?:/|\.py))`" if base else r"`((?:hashelld?|tests)/[\w./-]+)`"
    places = (ROOT, ROOT / base[1]) if base else (ROOT,)
    assert [name for name in re.findall(pattern, text) if not any((place / name).exists() for place in places)] == []
    assert set(re.findall(r"`(test_\w+)`", text)) - _tests() == set()
    guards = {name for found in GUARDS.findall(text) for name in re.findall(r"`([a-z-]+)`", found)}
    assert guards - {guard.value for guard in Guard} == set()
