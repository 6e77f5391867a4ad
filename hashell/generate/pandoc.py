"""Convert Markdown to man pages with the pandoc from the package pypandoc_binary; one call converts all pages."""

from __future__ import annotations

import subprocess  # noqa: TID251 - a tool of developers; no daemon is there to run pandoc
from importlib.util import find_spec
from pathlib import Path

import msgspec

from hashelld import __version__


SCRIPT = Path(__file__).with_name("man_pages.lua")


class PandocMissingError(Exception):
    """Pandoc is not installed; the message says how to install it."""


class PageError(Exception):
    """A page cannot be converted; the message says which one, and why."""


def man_pages(sources: dict[str, str]) -> dict[str, str]:
    """Convert pages from Markdown; the keys are names such as `hashell.1`."""
    done = subprocess.run(  # noqa: S603 - pandoc of our own environment and our own script
        [_pandoc(), "lua", SCRIPT, __version__], input=msgspec.json.encode(sources), capture_output=True, check=False
    )
    if done.returncode:
        raise PageError(done.stderr.decode(errors="replace").strip())
    return dict(sorted(msgspec.json.decode(done.stdout, type=dict[str, str]).items()))


def _pandoc() -> Path:
    """The path of the packaged pandoc. No other one is used, because the output differs between versions."""
    found = find_spec("pypandoc")
    for folder in (found and found.submodule_search_locations) or ():
        if (program := Path(folder, "files", "pandoc")).is_file():
            return program
    raise PandocMissingError("pandoc is not installed: run pip install '.[test]'")
