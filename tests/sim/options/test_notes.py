"""Options that only inform people and programs: the daemons keep them and show them, and do not act on them."""

from __future__ import annotations

import pytest

from hashell.language.format import format_cib
from tests.sim.options.trial import FENCED_MS, WATCHDOG, WATCHED, Trial, web
from tests.sim.scenarios.steps import shown_by


pytestmark = pytest.mark.gate


@pytest.mark.option("cluster-infrastructure", "dc-version", "last-lrm-refresh")
@pytest.mark.option("meta description", "meta resource-type", "op description")
def test_notes_reach_every_node_and_interrupt_nothing() -> None:
    trial = Trial(web(WATCHED))
    trial.watch()
    notes = ("cluster-infrastructure=corosync", "dc-version=2.1.5", "last-lrm-refresh=1700000000")
    own = ("description=shop", "resource-type=front", "description=often")
    trial.configure(f"property {' '.join(notes)}\n" + web(f"meta {own[0]} {own[1]} {WATCHED} {own[2]}"))
    shown = format_cib(shown_by(trial.world, "n3").cib)
    assert [note for note in (*notes, *own) if note not in shown] == []
    assert {call.operation for call in trial.calls} == {"monitor"}


@pytest.mark.option("have-watchdog")
def test_what_pacemaker_wrote_about_watchdogs_does_not_count_as_fencing() -> None:
    trial = Trial(f"property have-watchdog=true\n{web()}", watchdog=WATCHDOG)
    trial.delete("fencing")
    trial.world.host("n2").power_cut()
    trial.world.run(2 * FENCED_MS)
    assert trial.places("web") == ""
