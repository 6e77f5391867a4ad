"""Runs other tests of this tree inside Debian 13, with its Python, systemd, databases and Pacemaker 3."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from tests.databases.manual import commands_under
from tests.install.debian import NEW_ROOT, Debian
from tests.tiers import TIMEOUT_S, Tier


pytestmark = [pytest.mark.slow, pytest.mark.needs("root", "debootstrap", "git")]


@pytest.fixture(scope="module")
def tester(memory: Path, builder13: Debian) -> Debian:
    made = builder13.copy(memory / "tester")
    made.install("fence-agents-dummy procps psmisc sudo curl iputils-ping")
    tools = f"pytest=={pytest.__version__} pytest-xdist pytest-timeout hypothesis pexpect pyte tornado pyyaml"
    made.run(f"python3 -m venv --without-pip /venv; pip --python /venv/bin/python3 install -q -e /src {tools}").ok()
    return made


def assert_tests_pass(system: Debian, words: str) -> None:
    line = f"cd /src; unset LC_ALL; LANG=C.UTF-8 PATH=/venv/bin:$PATH pytest --tb=short {words}"
    ran = system.run(line, TIMEOUT_S[Tier.RELEASE], NEW_ROOT)
    print(ran.out, ran.err)
    assert ran.code == 0
    assert "skipped" not in ran.out.splitlines()[-1]


def test_the_page_on_databases(memory: Path, tester: Debian) -> None:
    """The hosts reach no mirror, so the page's calls of apt are made before."""
    system = tester.copy(memory / "databases")
    page = commands_under("POSTGRESQL", "Three nodes: PAF", "MARIADB GALERA", "REDIS")
    for line in re.findall(r"cluster run '([^']*apt-get[^']*)'", page):
        system.run(line).ok()
    assert_tests_pass(system, "tests/databases/test_manual.py")


def test_the_shell_on_pacemaker_3(memory: Path, tester: Debian) -> None:
    system = tester.copy(memory / "pacemaker")
    system.install("pacemaker pacemaker-cli-utils corosync resource-agents crmsh nginx-light")
    assert system.run("pacemakerd --version").out.startswith("Pacemaker 3.")
    assert_tests_pass(system, "tests/pacemaker -m slow")
