"""The packages that are built on a bare Debian 12 and 13, and the systems that they are installed on."""

from __future__ import annotations

import subprocess
from pathlib import Path

import pytest

from tests.install.debian import Debian
from tests.install.guide import BLOCKS, script
from tests.install.web import PACKAGES
from tests.labs.loopback import ROOT
from tests.labs.worlds import SMALL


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
GUIDE_PACKAGES = "nginx-light fence-agents-ipmilan"
MORE_PACKAGES = "needrestart sudo ufw firewalld"


@pytest.fixture(scope="session")
def builder(memory: Path, debian: Debian) -> Debian:
    """A copy with what was built in it: source distribution and wheel in /dist, the Debian package in /src/dist."""
    made = debian.copy(memory / "builder")
    give_source(made)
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
def debian13(memory: Path) -> Debian:
    """A bare Debian 13. Copy it before you change it."""
    made = Debian(memory / "debian13")
    made.build("trixie")
    return made


@pytest.fixture(scope="session")
def builder13(memory: Path, debian13: Debian) -> Debian:
    """A copy in which the first block of the guide has built the package, with a strict umask."""
    made = debian13.copy(memory / "builder13")
    give_source(made)
    made.install("python3-pip python3-venv")
    made.run(f"cd /src\numask {SMALL.umask:o}\n{script(BLOCKS[0], {})}").ok()
    return made


@pytest.fixture(scope="session")
def package(builder13: Debian) -> Path:
    """The package that was built on Debian 13."""
    (built,) = (builder13.folder / "src/dist").glob("*.deb")
    return built


@pytest.fixture(scope="session")
def bare13(memory: Path, debian13: Debian, package: Path) -> Debian:
    """Like `bare`, for the guide on Debian 13."""
    made = debian13.copy(memory / "bare13")
    made.give(package, f"/root/{package.name}")
    made.install("ipmitool locales tzdata")
    made.run(f"apt-get install -q -y --download-only /root/{package.name} {GUIDE_PACKAGES} {MORE_PACKAGES}").ok()
    return made


def give_source(system: Debian) -> None:
    """Copy the work tree to /src."""
    files = subprocess.run(
        ["git", "ls-files", "--cached", "--others", "--exclude-standard", "-z"],
        cwd=ROOT,
        capture_output=True,
        check=True,
    ).stdout
    (system.folder / "src").mkdir()
    packed = subprocess.run(
        ["tar", "-c", "--null", "--ignore-failed-read", "-T", "-"],
        cwd=ROOT,
        input=files,
        capture_output=True,
        check=True,
    )
    subprocess.run(["tar", "-x", "-C", str(system.folder / "src")], input=packed.stdout, check=True)
