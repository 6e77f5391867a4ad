"""Makes other Pythons that hashell has to work with, inside the environment of the tests: `python -m` this module.

`lowest` has the oldest libraries that pyproject.toml admits. `portable` is conda-forge's build, which lacks some
functions of `os`; it is made only if micromamba is installed.
"""

from __future__ import annotations

import shutil
import subprocess
import sys
import tomllib
from pathlib import Path


ROOT = Path(__file__).resolve().parents[2]
FOLDER = Path(sys.prefix) / "pythons"
PORTABLE_VERSION = "3.14"


def requirements() -> list[str]:
    """What the shell, the daemon and the web service need."""
    project = tomllib.loads((ROOT / "pyproject.toml").read_text())["project"]
    return [*project["dependencies"], *project["optional-dependencies"]["web"]]


def lowest() -> list[str]:
    """The same, each at its lowest version."""
    assert all(">=" in one for one in requirements()), "each dependency needs a lowest version"
    return [one.replace(">=", "==") for one in requirements()]


def python(name: str) -> Path:
    return FOLDER / name / "bin" / "python"


def make(name: str, creation: list[str], packages: list[str]) -> bool:
    """Make one Python. Nothing is left of one that could not be completed."""
    shutil.rmtree(FOLDER / name, ignore_errors=True)
    installation = [str(python(name)), "-m", "pip", "install", "-q", "--no-compile", "--only-binary=:all:", *packages]
    is_made = all(subprocess.run(command).returncode == 0 for command in ([*creation, FOLDER / name], installation))
    if not is_made:
        shutil.rmtree(FOLDER / name, ignore_errors=True)
        print(f"the Python '{name}' could not be made: what needs it is skipped", file=sys.stderr)
    return is_made


def main() -> int:
    made = [make("lowest", [sys.executable, "-m", "venv"], lowest())]
    if shutil.which("micromamba"):
        words = ["micromamba", "create", "-q", "-y", "-c", "conda-forge", f"python={PORTABLE_VERSION}", "pip", "-p"]
        made.append(make("portable", words, requirements()))
    return 0 if all(made) else 1


if __name__ == "__main__":
    sys.exit(main())
