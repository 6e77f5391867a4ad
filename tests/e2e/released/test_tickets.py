"""Tickets with a real daemon and its store, which it takes over from the last release."""

from __future__ import annotations

import shutil
import signal
import time
from pathlib import Path

import pytest

from hashelld.cib.view import REBOOTED, TicketState
from hashelld.wire.client import Done, GetStatus, SetTicket, StatusIs
from tests.e2e.released.releases import LIMIT_S, Mixed
from tests.labs.loopback import ROOT, LoopbackCluster
from tests.labs.waiting import wait_until


pytestmark = [pytest.mark.slow, pytest.mark.release, pytest.mark.needs("git")]

NODE = "node1"
CONFIGURATION = """\
configure
property stonith-enabled=false
primitive db ocf:hashell:Dummy
rsc_ticket needs site: db
commit
"""


def ticket_of(mixed: Mixed) -> TicketState:
    view = mixed.ask(NODE, GetStatus(), StatusIs).view
    assert view is not None
    return view.tickets["site"]


def test_a_grant_outlasts_the_daemon_but_not_a_boot(tmp_path: Path, released: Path) -> None:
    with LoopbackCluster(tmp_path, (NODE,)) as cluster:
        mixed, daemon = Mixed(cluster, released), cluster[NODE]
        state = daemon.folder / "state"

        daemon.root = released
        cluster.start()
        mixed.old_shell(NODE, "-f", "-", text=CONFIGURATION)
        expires = str(int(time.time()) + 3_600)
        mixed.ask(NODE, SetTicket(ticket="site", is_granted=True, attributes={"expires": expires}), Done)
        cluster.await_place("db", NODE)
        assert "ticket site was granted" in mixed.old_shell(NODE, "history", "log").out
        assert "Started" in mixed.old_shell(NODE, "status").out

        daemon.end(signal.SIGKILL)
        daemon.root = ROOT
        cluster.start()
        assert ticket_of(mixed).is_granted

        daemon.end(signal.SIGTERM)
        shutil.rmtree(state / "run")  # As a boot does.
        cluster.start()
        wait_until(lambda: ticket_of(mixed).lapse == REBOOTED, LIMIT_S, "the grant is void")
        mixed.await_rest()
        assert (ticket_of(mixed).attributes["expires"], cluster.places("db", NODE)) == (expires, [])
