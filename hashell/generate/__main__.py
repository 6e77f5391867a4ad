"""`python -m hashell.generate [--check]`: write all generated files, or list those that are out of date.

The index of commands and the completions come from the registry of commands, man pages from the Markdown in man/.
"""

from __future__ import annotations

import sys
from pathlib import Path

from hashell.files import write_file
from hashell.generate.bash import bash_completion, bash_daemon_completion
from hashell.generate.fish import fish_completion
from hashell.generate.index import command_index
from hashell.generate.man import pages
from hashell.generate.pandoc import PageError, PandocMissingError, man_pages


ROOT = Path(__file__).resolve().parents[2]
_PRINTED = "hashell/commands/completions"
"""Copies for `hashell completion`, which runs at each login: to generate a script would load all commands."""


def files() -> dict[str, str]:
    """The files that are generated from the registry, with their texts."""
    scripts = {
        "hashell.bash": bash_completion(),
        "hashell.fish": fish_completion("hashell"),
        "hashelld.fish": fish_completion("hashelld"),
        "_hashell": (ROOT / "completions/_hashell").read_text(encoding="utf-8"),
    }
    return {
        "hashell/grammar/index.py": command_index(),
        **{f"{folder}/{name}": text for folder in ("completions", _PRINTED) for name, text in scripts.items()},
        "completions/hashelld.bash": bash_daemon_completion(),
        **{f"man/{name}": text for name, text in pages().items()},
    }


def man_files(texts: dict[str, str], root: Path) -> dict[str, str]:
    """The man pages, from generated and from hand-written Markdown."""
    sources = {path.stem: path.read_text(encoding="utf-8") for path in (root / "man").glob("*.[1-9].md")}
    sources |= {Path(name).stem: text for name, text in texts.items() if name.startswith("man/")}
    return {f"man/{page}": text for page, text in man_pages(sources).items()}


def main(argv: list[str], root: Path = ROOT) -> int:
    """Write or check all files. Returns the exit code."""
    if argv not in ([], ["--check"]):
        sys.stderr.write("usage: python -m hashell.generate [--check]\n")
        return 2
    texts, problems = files(), []
    try:
        texts |= man_files(texts, root)
    except (PageError, PandocMissingError) as problem:
        problems.append(f"cannot create man pages: {problem}")
    stale = [name for name, text in texts.items() if _text(root / name) != text]
    if argv:
        problems += [f"{name} is out of date: run python -m hashell.generate" for name in stale]
    else:
        for name in stale:
            _write(root / name, texts[name])
            sys.stdout.write(f"wrote {name}\n")
    sys.stderr.writelines(f"{problem}\n" for problem in problems)
    return 1 if problems else 0


def _write(path: Path, text: str) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    write_file(path, text)


def _text(path: Path) -> str:
    return path.read_text(encoding="utf-8") if path.exists() else ""


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
