"""The structure of the source: a closed top level, and no large files or folders."""

from __future__ import annotations

import subprocess
from collections import Counter

import pytest

from tests.tidy.sources import OURS, ROOT, modules


pytestmark = pytest.mark.gate

FOLDERS_OF_THE_SHELL_MAX = 20
LINES_IN_A_FILE_MAX = 600
MODULES_IN_A_FOLDER_MAX = 30
TOP_LEVEL = {
    *("pyproject.toml", "README.md", "CHANGELOG.md", "LICENSE", ".gitignore", ".ci"),
    *("hashell", "hashelld", "completions", "man", "tests"),
}


def test_the_top_level_of_the_shell_is_closed():
    """A feature is a subfolder. A file or folder that is no layer in pyproject.toml fails import-linter."""
    folders = {module.name.split(".")[1] for module in modules("hashell") if module.path.parent != ROOT / "hashell"}
    assert len(folders) <= FOLDERS_OF_THE_SHELL_MAX, sorted(folders)


def test_files_are_short():
    long = [
        module.at(count, f"longer than {LINES_IN_A_FILE_MAX} lines")
        for module in modules(*OURS, "tests")
        if (count := module.text.count("\n")) > LINES_IN_A_FILE_MAX
    ]
    assert not long, "\n".join(long)


def test_folders_are_small():
    """`__init__.py` counts, and subfolders do not."""
    counts = Counter(module.path.parent for module in modules(*OURS, "tests"))
    crowded = [
        f"{folder.relative_to(ROOT)} has {count} modules, more than {MODULES_IN_A_FOLDER_MAX}; group them by subject"
        for folder, count in counts.items()
        if count > MODULES_IN_A_FOLDER_MAX
    ]
    assert not crowded, "\n".join(crowded)


@pytest.mark.needs("git")
def test_no_stray_file_is_committed_at_the_top():
    if not (ROOT / ".git").exists():
        pytest.skip("this is not a checkout")
    listed = subprocess.run(["git", "ls-files"], cwd=ROOT, capture_output=True, text=True, check=True).stdout
    assert {path.partition("/")[0] for path in listed.splitlines()} == TOP_LEVEL
