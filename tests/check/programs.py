"""Starts the programs of a check, and says what is going on."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path


ROOT = Path(__file__).resolve().parents[2]


def run(*arguments: str, root: Path = ROOT, is_shown: bool = False) -> subprocess.CompletedProcess[str]:
    """Run `python -m ARGUMENTS…` with this interpreter."""
    # Without bytecode, every worker and every program that a test starts would compile the source again.
    variables = os.environ | {"PYTHONDONTWRITEBYTECODE": ""}
    output = {} if is_shown else {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
    command = [sys.executable, "-m", *arguments]
    with subprocess.Popen(command, cwd=root, env=variables, errors="replace", **output) as process:
        try:
            printed, _ = process.communicate()
        except KeyboardInterrupt:  # The program got it, too. It needs time to end its daemons.
            process.wait()
            raise
    return subprocess.CompletedProcess(command, process.returncode, printed)


def say(text: str) -> None:
    sys.stdout.write(f"== {text}\n")  # In one piece, because steps end side by side.
    sys.stdout.flush()
