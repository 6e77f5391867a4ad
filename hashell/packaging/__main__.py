"""`python3 -m hashell.packaging [--out FOLDER]`: build the Debian package from this source tree."""

from __future__ import annotations

import argparse
import os
import sys
from pathlib import Path

from hashell.packaging.debian import BuildFailed, build


SOURCE = Path(__file__).resolve().parents[2]


def main(argv: list[str]) -> int:
    """Build the package and print its path."""
    parser = argparse.ArgumentParser(prog="python3 -m hashell.packaging", description="Build the Debian package.")
    parser.add_argument("--out", type=Path, default=SOURCE / "dist", metavar="FOLDER", help="default: %(default)s")
    os.umask(0o022)  # The files keep their modes when they are installed.
    try:
        package = build(SOURCE, parser.parse_args(argv).out)
    except BuildFailed as failure:
        sys.stderr.write(f"error: {failure}\n")
        return 1
    sys.stdout.write(f"{package}\n")
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
