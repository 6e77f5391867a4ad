"""The generated man pages and completions: they are current, and man and the shells accept them."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path

import pytest

from hashell.generate import markdown
from hashell.generate.__main__ import main


ROOT = Path(__file__).resolve().parents[3]


@pytest.mark.gate
def test_a_second_run_writes_nothing(tmp_path, capsys):
    assert main(["--check"], tmp_path) == 1
    assert "completions/hashell.bash is out of date" in capsys.readouterr().err
    assert main([], tmp_path) == 0
    assert main(["--check"], tmp_path) == 0
    assert {path.relative_to(tmp_path).as_posix() for path in tmp_path.rglob("*.*")} >= {"man/hashell.1"}


def test_a_wrong_option_is_a_usage_error(tmp_path):
    assert main(["--chekc"], tmp_path) == 2


@pytest.mark.gate
def test_without_pandoc_the_check_says_what_to_install(tmp_path):
    (tmp_path / "pypandoc").mkdir()
    (tmp_path / "pypandoc" / "__init__.py").touch()
    done = subprocess.run(
        [sys.executable, "-m", "hashell.generate", "--check"],
        cwd=ROOT,
        env={**os.environ, "PYTHONPATH": str(tmp_path)},
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode == 1
    assert done.stderr == "cannot create man pages: pandoc is not installed: run pip install '.[test]'\n"


def test_text_is_escaped_in_markdown():
    text = "A *b* <c> _d_ two_node\nwith --force.\n\n`e*` \\"
    assert markdown.text(text) == "A \\*b\\* \\<c> \\_d\\_ two_node with `--force`.\n\n`e*` \\\\"


def test_a_sentence_does_not_capitalize_a_file_name():
    assert markdown.sentence("ha.cf and authkeys") == "ha.cf and authkeys."
    assert markdown.sentence("a file: ha.cf") == "A file: ha.cf."


@pytest.mark.needs("mandoc")
@pytest.mark.parametrize("page", sorted((ROOT / "man").glob("*.[1-8]")), ids=lambda page: page.name)
def test_pages_have_no_warnings(page):
    done = subprocess.run(["mandoc", "-Tlint", "-W", "warning", page], capture_output=True, text=True, check=False)
    assert done.stdout == ""


@pytest.mark.parametrize(
    ("shell", "name"),
    [
        ("bash", "hashell.bash"),
        pytest.param("zsh", "_hashell", marks=pytest.mark.needs("zsh")),
        pytest.param("fish", "hashell.fish", marks=pytest.mark.needs("fish")),
    ],
)
def test_completions_have_no_syntax_errors(shell, name):
    text = (ROOT / "completions" / name).read_text()
    done = subprocess.run([shell, "-n"], input=text, capture_output=True, text=True, check=False)
    assert (done.returncode, done.stderr) == (0, "")
