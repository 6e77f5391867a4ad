"""Tickets with a real daemon and its store, beside the shells and daemons of earlier releases."""

from __future__ import annotations

import shutil
import signal
import time
from pathlib import Path

import pytest

from hashelld.cib.view import REBOOTED, TicketState
from hashelld.wire.client import Done, GetStatus, SetTicket, StatusIs
from tests.e2e.released.releases import EARLY_RELEASES_ONLY, LIMIT_S, Mixed
from tests.labs.loopback import ROOT, LoopbackCluster, run_program
from tests.labs.waiting import wait_until


pytestmark = [pytest.mark.slow, pytest.mark.needs("git")]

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


@EARLY_RELEASES_ONLY
def test_a_store_gets_tickets_and_is_then_refused_by_its_release(tmp_path: Path, released: Path) -> None:
    with LoopbackCluster(tmp_path, (NODE,)) as cluster:
        mixed, daemon = Mixed(cluster, released), cluster[NODE]
        state = daemon.folder / "state"

        def restart(root: Path, number: signal.Signals = signal.SIGTERM) -> None:
            daemon.end(number)
            daemon.root = root
            cluster.start()

        daemon.root = released
        cluster.start()
        mixed.old_shell(NODE, "-f", "-", text=CONFIGURATION)
        restart(ROOT)
        restart(released)
        restart(ROOT)
        expires = str(int(time.time()) + 3_600)
        mixed.ask(NODE, SetTicket(ticket="site", is_granted=True, attributes={"expires": expires}), Done)
        cluster.await_place("db", NODE)
        assert "ticket site was granted" in mixed.old_shell(NODE, "history", "log").out
        assert "Started" in mixed.old_shell(NODE, "status").out

        restart(ROOT, signal.SIGKILL)
        assert ticket_of(mixed).is_granted

        daemon.end(signal.SIGTERM)
        refused = run_program("hashelld", "run", "--config", str(daemon.config), root=released)
        assert refused.code != 0
        assert "this_store_needs_a_newer_hashelld" in refused.err
        assert not list(state.glob("*corrupt*"))

        shutil.rmtree(state / "run")  # As a boot does.
        cluster.start()
        wait_until(lambda: ticket_of(mixed).lapse == REBOOTED, LIMIT_S, "the grant is void")
        mixed.await_rest()
        assert (ticket_of(mixed).attributes["expires"], cluster.places("db", NODE)) == (expires, [])
