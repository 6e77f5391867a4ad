"""A dry run of a user with a role is refused if the real run is."""

from __future__ import annotations

import subprocess
import sys

import pytest

from tests.labs.loopback import Daemon, environment


pytestmark = [pytest.mark.slow, pytest.mark.needs("root", "group:haclient")]

USER = "daemon"
ROLES = f"""\
role operator read cib write property:maintenance-mode
acl_target {USER} operator
property enable-acl=true maintenance-mode=true
"""
AS_USER = f"""
import grp, os, pwd, sys, hashell.main, hashell.configuration.gate.rights
from hashell.files import given_input
def run(*more):
    with given_input(sys.argv[2].encode()):
        print("code", hashell.main.main(["--socket", sys.argv[1], "apply", "-", *more]))
run("--dry-run")  # It loads the code, which the user may not be able to read.
os.setgroups([])
os.setgid(grp.getgrnam("haclient").gr_gid)
os.setuid(pwd.getpwnam({USER!r}).pw_uid)
run("--dry-run")
run()
"""


@pytest.mark.parametrize(("text", "code"), [("property batch-limit=3", 1), ("property maintenance-mode=false", 0)])
def test_roles_decide_about_a_dry_run(daemon: Daemon, text: str, code: int) -> None:
    daemon.shell("apply", "-", text=ROLES).ok()
    words = [sys.executable, "-c", AS_USER, str(daemon.socket), text]
    done = subprocess.run(words, capture_output=True, text=True, check=False, timeout=300, env=environment())
    codes = [int(line.split()[1]) for line in done.stdout.splitlines() if line.startswith("code ")]
    assert codes == [0, code, code], done.stderr
    assert done.stderr.count("you are not permitted to make this change\n  you may not ") == 2 * code
