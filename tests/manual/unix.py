"""Splits lines for a Unix shell into the calls of programs. Nothing is run."""

from __future__ import annotations

import re
import shlex
import subprocess
from collections.abc import Iterator
from itertools import dropwhile

from tests.manual.pages import Wrong


_DOCUMENT = re.compile(r"""<<-? ?['"]?(\w+)['"]?(.*)\n((?s:.*?))^\t*\1$""", flags=re.MULTILINE)
_WORD = r"""(?:'[^']*'|"(?:\\.|[^"\\])*"|\\.|[^\s;&|()<>'"\\])+"""
_TOKEN = re.compile(rf"#.*|<<<(?P<input>{_WORD})|\d?[<>]+&? *{_WORD}|(?P<end>[\n;&|()])|(?P<word>{_WORD})")
_ASSIGNMENT = re.compile(r'^(\w+)="?([\w ./-]*)"?$', flags=re.MULTILINE)
_BEFORE_PROGRAM = re.compile(r"(?s)\w+=.*|sudo|env|exec|time|watch|if|then|elif|else|while|until|do|[!{]")


def check_syntax(script: str) -> None:
    done = subprocess.run(["bash", "-n"], input=script, capture_output=True, text=True, check=False)
    if done.returncode or done.stderr:  # An unfinished here-document is only a warning.
        raise Wrong(done.stderr.strip())


def calls_in(script: str) -> Iterator[tuple[list[str], str]]:
    """The words of each call, from the program on, and its here-document. Variables with plain words are expanded."""
    variables = dict(_ASSIGNMENT.findall(script))
    script = re.sub(r"\$(\w+)", lambda found: variables.get(found[1], found[0]), script)
    script = _DOCUMENT.sub(lambda found: f"<<<{shlex.quote(found[3])}{found[2]}", script)
    words, document = [], ""
    for token in _TOKEN.finditer(script.replace("\\\n", "") + "\n"):
        if token["word"]:
            words += shlex.split(token["word"])
        elif token["input"]:
            (document,) = shlex.split(token["input"])
        elif token["end"]:
            if call := list(dropwhile(_BEFORE_PROGRAM.fullmatch, words)):
                yield call, document
            words, document = [], ""
