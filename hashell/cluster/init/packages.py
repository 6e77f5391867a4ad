"""Installs the hashell that runs here on another machine: the Debian package, or the virtual environment."""

from __future__ import annotations

import re
import sys
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Final

from hashell.cluster.ssh.answer import Answer, error_of
from hashell.cluster.ssh.frame import Rights
from hashell.cluster.ssh.runner import Runner
from hashell.cluster.ssh.script import Script


PACKAGE_HOME: Final = "/usr/lib/hashell"
_BUILD_PACKAGE: Final = Script.beside(__file__, "build_package.sh")
_INSTALL_PACKAGE: Final = Script.beside(__file__, "install_package.sh")
INSTALL_ENVIRONMENT: Final = Script.beside(__file__, "install_environment.sh")
_PROGRESS: Final = re.compile(r"\(?Reading |Building |Solving |Get:|Selecting |Preparing |Unpacking |Setting up |\s*$")
_LINES_SHOWN_MAX: Final = 30


def can_install() -> bool:
    """Is this hashell in the Debian package, or in a virtual environment?"""
    return sys.prefix == PACKAGE_HOME or sys.prefix != sys.base_prefix


def install(runner: Runner, way: str) -> Answer:
    """Install it at this address, if `can_install`."""
    return _install_package(runner, way) if sys.prefix == PACKAGE_HOME else _install_environment(runner, way)


def reason_of(failed: Answer) -> str:
    """Why `install` has failed. apt needs several lines for that, and its last one says the least."""
    lines = [line for line in error_of(failed).splitlines() if not _PROGRESS.match(line)]
    return "\n  ".join(lines[-_LINES_SHOWN_MAX:]) or failed.error


def _install_package(runner: Runner, way: str) -> Answer:
    with TemporaryDirectory(prefix="hashell-package-") as folder:
        built = runner.run(None, _BUILD_PACKAGE.given(folder=folder), rights=Rights.LOGIN)
        if built.code != 0:
            return built
        return runner.send(way, _INSTALL_PACKAGE, ("cat", f"{folder}/hashell.deb"))


def _install_environment(runner: Runner, way: str) -> Answer:
    home, python = Path(sys.prefix), Path(sys.executable).resolve()
    linked = [path for path in Path("/usr/local/bin").glob("hashell*") if path.resolve().is_relative_to(home.resolve())]
    programs = ["tar"] if python.is_relative_to(home.resolve()) else [str(python), "tar"]
    # The programs come last: a machine that has got only a part must not seem to have hashell.
    parts = sorted(home.iterdir(), key=lambda path: path.name == "bin")
    names = (str(path)[1:] for path in (*parts, *linked))
    packing = ("tar", "-C", "/", "-c", "--no-recursion", str(home)[1:], "--recursion", *names)
    return runner.send(way, INSTALL_ENVIRONMENT.given(programs=programs), packing)
