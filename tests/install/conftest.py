"""The packages that are built in a copy of the bare Debian 12, and the systems that they are installed on."""

from __future__ import annotations

import subprocess
from pathlib import Path

import pytest

from tests.install.debian import Debian
from tests.install.guide import BLOCKS, script
from tests.install.web import PACKAGES
from tests.labs.loopback import ROOT


BUILD = """
cd /src
git init -q
git config core.compression 0
git config pack.window 0
git add --all
git -c user.name=test -c user.email=test@localhost commit -q -m test
pip install -q --target /build hatchling
export PYTHONPATH=/build
python3 -c 'from hatchling.build import build_sdist, build_wheel; build_sdist("/dist"); build_wheel("/dist")'
"""
GUIDE_PACKAGES = "nginx-light resource-agents fence-agents ipmitool openssh-client"


@pytest.fixture(scope="session")
def builder(memory: Path, debian: Debian) -> Debian:
    """A copy with what was built in it: source distribution and wheel in /dist, the Debian package in /src/dist."""
    made = debian.copy(memory / "builder")
    files = subprocess.run(
        ["git", "ls-files", "--cached", "--others", "--exclude-standard", "-z"],
        cwd=ROOT,
        capture_output=True,
        check=True,
    ).stdout
    (made.folder / "src").mkdir()
    packed = subprocess.run(
        ["tar", "-c", "--null", "--ignore-failed-read", "-T", "-"],
        cwd=ROOT,
        input=files,
        capture_output=True,
        check=True,
    )
    subprocess.run(["tar", "-x", "-C", str(made.folder / "src")], input=packed.stdout, check=True)
    made.install("python3-pip python3-venv pipx git")
    made.run(BUILD).ok()
    made.run(f"cd /src\n{script(BLOCKS[0], {})}").ok()
    return made


@pytest.fixture(scope="session")
def bare(memory: Path, debian: Debian, builder: Debian) -> Debian:
    """The system of a fresh machine. hashell's package is in /root, and what it needs can be installed offline."""
    made = debian.copy(memory / "bare")
    (package,) = (builder.folder / "src/dist").glob("*.deb")
    made.give(package, f"/root/{package.name}")
    made.run(f"apt-get install -q -y --download-only /root/{package.name} {PACKAGES}").ok()
    return made


@pytest.fixture(scope="session")
def equipped(memory: Path, bare: Debian) -> Debian:
    """The same with the web server and the agents of the guide, so that both machines need not install them."""
    made = bare.copy(memory / "equipped")
    made.install(GUIDE_PACKAGES)
    return made
