"""Checks the contracts of import-linter in pyproject.toml, as `lint-imports` does. That has no `python -m`."""

from importlinter.cli import lint_imports_command


if __name__ == "__main__":
    lint_imports_command(["--no-logo", "--no-cache"])
