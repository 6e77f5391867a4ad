"""Makes a certificate and its key for a test."""

from __future__ import annotations

import shlex
import subprocess
from pathlib import Path

from hashell.web.access.tls import making


def make_certificate(folder: Path, name: str = "node1", stem: str = "web") -> tuple[str, str]:
    """Run the command that the refusals of `hashell web` name."""
    files = str(folder / f"{stem}.pem"), str(folder / f"{stem}.key")
    subprocess.run(shlex.split(making(*files, name)), check=True, capture_output=True)
    return files
