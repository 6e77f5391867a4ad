"""Scripts for nodes are files that shellcheck accepts, and only `hashell/cluster/ssh/` frames and sends them."""

from __future__ import annotations

import ast
import re
import subprocess
from collections.abc import Iterator

import pytest

from tests.tidy.sources import ROOT, is_within, modules


pytestmark = pytest.mark.gate

CORE = "hashell.cluster.ssh"
OWN_FRAME = re.compile(r"\bPATH=|\bbase64\b")
"""A script that sets its own PATH, or codes its own values and answers."""
SSH_PROGRAM = re.compile(r"(\S*/)?(ssh|scp|sftp|rsync|ssh-copy-id)")
SSH_IN_SCRIPT = re.compile(rf"(^|[;&|({{]|\b(exec|then|do|if))\s*{SSH_PROGRAM.pattern}\s", re.MULTILINE)
EXCEPTIONS = {
    ("hashell.api.host.link", "ssh"): "--host talks to a hashell over one lasting connection, and runs no script",
    ("hashell.cluster.recipes.drbd", "frame"): "it reads the PATH of DRBD's handlers, and runs none of them",
    ("hashell.compat.install", "frame"): "a message tells the user to change the PATH",
}


@pytest.mark.needs("shellcheck")
def test_shellcheck_accepts_all_scripts():
    for_nodes = sorted((ROOT / "hashell").rglob("*.sh"))
    of_ci = [path for path in sorted((ROOT / ".ci").iterdir()) if path.is_file() and "sh" in first_line(path)]
    assert for_nodes
    for words in (["--shell=sh", *for_nodes], of_ci):
        ended = subprocess.run(["shellcheck", *words], capture_output=True, text=True, check=False, cwd=ROOT)
        assert ended.returncode == 0, ended.stdout + ended.stderr


def first_line(path) -> str:
    return path.read_text().partition("\n")[0]


def test_only_the_core_builds_a_script_for_a_node_or_starts_ssh():
    """Write a .sh file, and give it to a `Runner`. An exception that is no longer needed fails, too."""
    found = {
        (module.name, kind): module.at(line, kind)
        for module in modules("hashell")
        if not is_within(module.name, CORE)
        for line, kind in own_ways(module.tree)
    }
    assert [place for key, place in found.items() if key not in EXCEPTIONS] == []
    assert EXCEPTIONS.keys() - found.keys() == set()


def test_script_files_leave_the_path_the_coding_and_ssh_to_the_core():
    core = ROOT / CORE.replace(".", "/")
    wrong = [
        f"{path.relative_to(ROOT)}:{number}"
        for path in sorted((ROOT / "hashell").rglob("*.sh"))
        if path.parent != core
        for number, line in enumerate(path.read_text().splitlines(), 1)
        if not line.lstrip().startswith("#") and (OWN_FRAME.search(line) or SSH_IN_SCRIPT.search(line))
    ]
    assert wrong == []


@pytest.mark.parametrize(
    ("source", "kinds"),
    [
        ("""line = f'PATH="$PATH":{folder} hashelld unit'""", ["frame"]),
        ('line = "base64 -d >file"', ["frame"]),
        ('run(("ssh", node, line))', ["ssh"]),
        ('run(["/usr/bin/scp", file, place])', ["ssh"]),
        ('shutil.which("ssh")', ["ssh"]),
        ("from hashell.cluster.ssh.options import SSH", ["ssh"]),
        ("from hashell.cluster.ssh import options", ["ssh"]),
        ('"""The key in base64."""\nfrom base64 import b64encode\nsay("ssh does not reach it")', []),
    ],
)
def test_an_own_way_to_a_node_is_found(source, kinds):
    assert [kind for _, kind in own_ways(ast.parse(source))] == kinds


def own_ways(tree: ast.Module) -> Iterator[tuple[int, str]]:
    """The lines that do the work of the core: "frame" for a part of a script, "ssh" for the words of a call."""
    docstrings = set()
    for node in ast.walk(tree):
        match node:
            case ast.Expr(value=ast.Constant() as docstring):
                docstrings.add(docstring)
            case ast.Constant(value=str(text)) if node not in docstrings and OWN_FRAME.search(text):
                yield node.lineno, "frame"
            case (
                ast.Tuple(elts=[ast.Constant(value=str(word)), *_])
                | ast.List(elts=[ast.Constant(value=str(word)), *_])
                | ast.Call(args=[ast.Constant(value=str(word)), *_])
            ) if SSH_PROGRAM.fullmatch(word):
                yield node.lineno, "ssh"
            case ast.ImportFrom(module=origin, names=names) if f"{CORE}.options" in (
                origin,
                *(f"{origin}.{alias.name}" for alias in names),
            ):
                yield node.lineno, "ssh"
