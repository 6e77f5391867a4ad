"""`describe` shows a user with a role only what that role may read."""

from __future__ import annotations

import subprocess
import sys

import pytest

from tests.labs.loopback import Daemon, environment


pytestmark = [pytest.mark.slow, pytest.mark.needs("root", "group:haclient")]

CONFIGURATION = """\
primitive public ocf:hashell:Dummy
primitive payroll ocf:hashell:Dummy description=confidential
role guest read cib deny ref:payroll
acl_target daemon guest
property enable-acl=true stonith-enabled=false
"""
AS_USER = """
import grp, os, pwd, sys, hashell.main, hashell.start
hashell.start.load_all_code()  # The user may not be able to read it.
os.setgroups([])
os.setgid(grp.getgrnam("haclient").gr_gid)
os.setuid(pwd.getpwnam("daemon").pw_uid)
for name in ("public", "payroll"):
    print(name, "ends with", hashell.main.main(["--socket", sys.argv[1], "describe", name]))
"""


def test_what_a_role_denies_is_not_described(daemon: Daemon) -> None:
    daemon.shell("apply", "-", "--wait", text=CONFIGURATION).ok()
    assert "confidential" in daemon.shell("describe", "payroll").ok().out
    words = [sys.executable, "-c", AS_USER, str(daemon.socket)]
    done = subprocess.run(words, capture_output=True, text=True, check=True, timeout=300, env=environment())
    assert "primitive public" in done.stdout, done.stderr
    assert "public ends with 0" in done.stdout
    assert "payroll ends with 2" in done.stdout, done.stdout
    assert "confidential" not in done.stdout + done.stderr
