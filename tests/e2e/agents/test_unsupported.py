"""Pacemaker's real agents that hashelld cannot run get no node fenced, by whichever way they come in."""

from __future__ import annotations

import json
import sys
from pathlib import Path

import pytest

from hashelld.model.agents.unsupported import BUNDLE, CONNECTION
from tests.labs.stacks.hashelld import Hashelld
from tests.labs.stacks.stack import LIMIT_S
from tests.labs.waiting import wait_until


pytestmark = [pytest.mark.slow, pytest.mark.needs(*Hashelld.needs, "pacemaker:remote", "heartbeat:Filesystem")]

REMOTE = ("far", "ocf:pacemaker:remote")
XML = '<primitive id="far" class="ocf" provider="pacemaker" type="remote"/>'
OTHERS = """
bundle box podman image=web
primitive dlm ocf:pacemaker:controld op monitor interval=1s on-fail=fence
primitive shared ocf:heartbeat:Filesystem params device=/dev/none directory=/srv fstype=gfs2
group storage dlm shared
clone storages storage
"""


def test_nobody_is_fenced_and_every_display_tells_the_reason(tmp_path: Path) -> None:
    with Hashelld(tmp_path) as stack:
        stack.configure("primitive web ocf:hashell:Dummy op monitor interval=1s\nlocation home web 100: node2\n")
        wait_until(lambda: "node2" in stack.shell("node1", "resource", "locate", "web").out, LIMIT_S, "web runs")
        cibadmin = (sys.executable, "-m", "hashell.compat.pacemaker", "/run/hashell/hashelld.sock", "cibadmin")
        for refused in (
            stack.shell("node1", "configure", "primitive", *REMOTE),
            stack.run("node2", *cibadmin, "--create", "--scope", "resources", "--xml-text", XML),
        ):
            assert (refused.code != 0, CONNECTION.reason in refused.err) == (True, True), refused
        stack.run("node2", *cibadmin, "--force", "--create", "--scope", "resources", "--xml-text", XML).ok()
        stack.shell("node3", "--force", "configure", "load", "update", "-", text=OTHERS).ok()
        stack.shell("node1", "resource", "refresh", "far").ok()
        stack.await_idle()

        for words in ("verify", "status", "status --json", "cluster health", "check"):
            ran = stack.shell("node3", *words.split())
            shown = " ".join((ran.out + ran.err).split())
            reasons = (CONNECTION.reason, BUNDLE.reason, "the lock manager DLM")
            assert [reason for reason in reasons if reason not in shown] == [], shown
        why = json.loads(stack.shell("node2", "resource", "why", "far", "--json").ok().out)
        assert CONNECTION.text in str(why)
        assert stack.shell("node2", "resource", "start", "far", "--wait").code == 1

        stack.stop("node1")
        assert stack.fenced == []
        logs = "".join(stack.log(name).read_text() for name in stack.names)
        assert [name for name in ("far", "dlm", "shared") if f"{name}_monitor" in logs] == []
        assert (logs.count("web_start_0") > 0, logs.count("web_stop_0")) == (True, 0)
