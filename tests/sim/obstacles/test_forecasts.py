"""The DC's forecast is the one that the shell would make, and the shell makes it whenever the DC does not."""

from __future__ import annotations

import random

import pytest

from hashell.configuration.objects import with_attribute, with_meta
from hashell.errors import Unreachable
from hashell.language.lower import read_cib
from hashell.planning.forecast.consequences import forecast
from hashell.planning.forecast.forecasts import Forecast, forecast_of_dc
from hashell.run import run_line
from hashell.session.intent import Intent
from hashell.session.session import Session
from hashelld.cib.document import Cib
from hashelld.cib.edit import Edit, Put
from hashelld.core.requests.forecasts import TRIED_MAX
from hashelld.model.ids import NodeId
from hashelld.wire.client import Answer, ForecastIs, GetForecast, Refused, Request
from tests.sim.checks.witness import SimClient
from tests.sim.obstacles.site import NODES, Site
from tests.sim.snapshots import built_once


pytestmark = pytest.mark.gate

RESOURCES = ("store", "disk", "web", "shop", "proxy", "lone", "dbs")
LINES = (
    "resource failcount web set {node} 2",
    "resource cleanup",
    "node status-attr {node} set rack 1",
    "node status-attr {node} set rack 2",
)


@built_once
def new_site() -> Site:
    return Site()


def puts(text: str) -> tuple[Edit, ...]:
    return tuple(map(Put, read_cib(text)[0].objects))


def on_member(site: Site, client: type[SimClient] = SimClient) -> Session:
    return Session(client(site.world, next(NodeId(node) for node in NODES if node != site.world.dc())))


def some_change(dice: random.Random, cib: Cib) -> tuple[Edit, ...]:
    name, node = dice.choice(RESOURCES), NodeId(dice.choice(NODES))
    changes = (
        with_meta(cib, name, "target-role", "Stopped"),
        with_meta(cib, name, "target-role", "Started"),
        with_meta(cib, "dbs", "target-role", "Unpromoted"),
        with_meta(cib, name, "is-managed", dice.choice(("false", None))),
        with_meta(cib, "web", "migration-threshold", "1"),
        with_attribute(cib, node, "standby", dice.choice(("on", None))),
        puts(f"location wish {name} {dice.choice(('inf', '-inf'))}: {node}"),
        puts(f"location wish {name} rule -inf: rack eq 1"),
        puts(f"location wish {name} rule inf: #uname eq {node} and date lt 2999-01-01"),
        puts(f"primitive web ocf:test:Web params port={dice.randrange(81, 90)}"),
    )
    return dice.choice([one for one in changes if one])


def compared(session: Session, edits: tuple[Edit, ...]) -> Forecast | None:
    view, intent = session.applied_view(), Intent(edits=edits)
    if (told := forecast_of_dc(session, view, intent)) is not None:
        own = forecast(view, intent, session.running.meant_to_stop, status=session.status())
        assert (told.planned, told.placement, told.cib, told.after) == (own.planned, own.placement, own.cib, own.after)
    return told


@pytest.mark.parametrize("seed", range(4))
def test_both_ways_say_the_same(seed: int) -> None:
    site, dice = new_site(), random.Random(seed)
    for _state in range(8):
        for node in NODES:
            session = Session(SimClient(site.world, NodeId(node)))
            session.running.meant_to_stop = frozenset(dice.sample(RESOURCES, 1))
            edits = some_change(dice, session.applied().cib)
            assert compared(session, edits) is not None
        site.world.committed("n1", *edits)
        site.do(dice.choice(LINES).format(node=dice.choice(NODES)))


def test_in_a_large_cluster_the_dc_answers_only_for_changes_that_reach_little() -> None:
    site = new_site()
    site.world.committed("n1", *puts("".join(f"primitive r{at} ocf:test:Dummy\n" for at in range(TRIED_MAX))))
    site.rest()
    session = on_member(site)
    cib = session.applied().cib
    assert compared(session, with_meta(cib, "store", "target-role", "Stopped")) is not None
    assert compared(session, with_attribute(cib, NodeId("n1"), "standby", "on")) is None


@pytest.mark.parametrize("line", ["resource stop lone", "node status-attr n2 set rack 1"])
def test_the_dc_does_not_answer_for_another_state_than_its_own(line: str) -> None:
    site = new_site()
    session = on_member(site)
    edits = with_meta(session.applied_view().cib, "web", "target-role", "Stopped")
    site.do(line)
    assert compared(session, edits) is None
    assert compared(on_member(site), edits) is not None


@pytest.mark.parametrize("answer", [None, ForecastIs(), ForecastIs(b"\xc1"), Refused("lost", "the DC was lost")])
def test_without_an_answer_a_command_plans_and_says_the_same(answer: Answer | None) -> None:
    class Unhelped(SimClient):
        def ask(self, request: Request, timeout_ms: int = 10_000) -> Answer:
            if isinstance(request, GetForecast) and answer is None:
                raise Unreachable("no answer")
            return answer if isinstance(request, GetForecast) else super().ask(request, timeout_ms)

    helped, alone = on_member(new_site()), on_member(new_site(), Unhelped)
    assert run_line(helped, "resource stop store") == run_line(alone, "resource stop store")
    assert (helped.has_planned, alone.has_planned) == (False, True)
