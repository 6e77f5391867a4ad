"""What the shell says and does at a site, with and without its ticket."""

from __future__ import annotations

from pathlib import Path

import pytest

from hashell.errors import Failed, Refused
from hashell.migration.live.nodes import read_snapshot
from hashell.migration.live.steps import refuse_booth, ticket_steps
from hashell.outcomes import Checked, CheckState, Message, Planned
from hashell.status.changes import Changes
from hashell.views.as_json import to_json
from hashell.views.rows import rows_of
from hashell.views.theme import Theme
from hashell.web.pages.overview import overview
from hashell.web.pages.why import why_page
from hashell.web.values import Viewer
from tests.shell.tickets.site import Site
from tests.sim.scenarios.promotable.role_steps import add_database, promoted_on


GRANT = "cluster ticket grant T --yes"


def checked(site: Site) -> Checked:
    found = site.ask("check")
    assert isinstance(found, Checked)
    return found


def warnings(site: Site, line: str) -> str:
    found = site.ask(line)
    assert isinstance(found, Message | Planned)
    return " ".join(found.warnings)


@pytest.mark.gate
def test_a_site_without_the_ticket_is_well_and_says_so():
    site = Site()
    assert [(one.label, one.severity) for one in site.report().findings] == [("TICKET", "note")]
    assert (checked(site).state, "this site does not hold T" in checked(site).summary) == (CheckState.OK, True)
    assert "not granted to this site" in site.text("check --resource db")
    for resource in ("db", "app"):
        assert "The ticket T is not granted to this site. If no other site" in site.text(f"resource why {resource}")
    assert "ticket" not in site.text("resource why alpha")
    assert "app waits for the ticket T" in warnings(site, "resource meta app set priority 1 --wait")
    with pytest.raises(Failed, match="If no other site has it: cluster ticket grant T"):
        site.run("resource start app --wait")
    assert "DOWN" not in site.run("maintenance on").text("status full")


def test_what_would_not_run_with_the_ticket_either_is_down():
    site = Site().configure("location nowhere app rule -inf: defined #uname")
    assert [one.resource for one in site.report().findings if one.label == "DOWN"] == ["app"]


@pytest.mark.gate
def test_a_replica_that_waits_for_the_ticket_is_well():
    site = Site("")
    add_database(site.world, agent="Stateful")
    site.configure("rsc_ticket primary T: dbs:Promoted loss-policy=demote", 200_000)
    assert not promoted_on(site.world)
    assert checked(site).state is CheckState.OK
    assert promoted_on(site.run(GRANT).world)


def test_a_grant_is_previewed_made_and_shown_everywhere():
    site = Site()
    changes = Changes(site.report(), has_record=True)
    assert "grant the ticket T" in site.text("cluster ticket grant T --dry-run")
    assert not site.wait().runs()
    assert "The cluster did: start db" in site.ask(f"{GRANT} --wait").effect
    assert site.runs("app")
    assert not site.report().findings
    assert "T granted  since" in site.text("status")
    assert any("granted" in row.text for row in rows_of(site.report(), Theme(width=100)))
    assert 'hashell_ticket_granted{ticket="T"} 1' in site.text("metrics")
    assert "ticket" in site.text("history log").splitlines()[-1]
    assert "the ticket T is granted to this site" in [one.text for one in changes.since_last(site.report())]
    viewer = Viewer(user="root", cluster="site")
    assert "granted" in overview(site.session, viewer, {}).pieces["tickets"]
    assert "The ticket T is granted" in why_page(site.session, viewer, {}, "db").pieces["summary"]
    assert "stop" in site.text("simulate --ticket-revoke T").lower()


@pytest.mark.gate
@pytest.mark.parametrize(
    ("case", "told"),
    [("expired", "has expired at"), ("rebooted", "is void: all nodes"), ("standby", "cluster ticket activate T")],
)
def test_a_ticket_that_may_serve_no_site_is_a_warning(case: str, told: str):
    site = Site().booth("-g", lasts_s=30 if case == "expired" else 6_000)
    assert site.runs()
    if case == "rebooted":
        site.rebooted()
    elif case == "standby":
        site.run("cluster ticket standby T")
    assert not site.wait(30_000).runs()
    assert told in site.text("resource why db")
    assert [(one.label, one.severity) for one in checked(site).findings] == [("TICKET", "warning")]
    site.run("cluster ticket activate T").booth("-r")
    assert checked(site).state is CheckState.OK


def test_warnings_before_a_change_by_hand():
    site = Site().booth("-r")
    with pytest.raises(Refused, match="booth manages T"):
        site.ask("cluster ticket grant T")
    assert "booth manages T" in warnings(site, "cluster ticket grant T --dry-run")
    assert not warnings(site, "cluster ticket standby T")
    assert "No constraint names the ticket t" in warnings(site, "cluster ticket grant t --yes")


@pytest.mark.gate
def test_no_configuration_grants_or_revokes(tmp_path: Path):
    site = Site().run(GRANT)
    version = site.report().status.version
    (tmp_path / "granted.xml").write_text(site.tool("cibadmin -Q").out)
    assert 'granted="true"' in (tmp_path / "granted.xml").read_text()
    site.run("resource stop alpha").run("cluster ticket revoke T --yes")
    for line in (f"configure rollback {version}", f"configure load replace {tmp_path}/granted.xml"):
        assert not site.run("resource stop beta").run(f"{line} --yes").runs(), line
        assert site.runs("beta")
    site.tool(f"cibadmin --replace -x {tmp_path}/granted.xml")
    assert not site.wait().runs()
    version = site.report().status.version
    assert site.run(GRANT).run("resource stop beta").run(f"configure rollback {version} --yes").runs()


@pytest.mark.gate
def test_a_move_to_other_software_takes_tickets_along_but_not_those_of_booth():
    site = Site().run(GRANT).run("cluster ticket standby U")
    seen = read_snapshot(to_json(site.report()).decode())
    refuse_booth(seen)
    assert ticket_steps(seen) == [("standby", "U"), ("grant", "T")]
    with pytest.raises(Refused, match="booth revoke -w T"):
        refuse_booth(read_snapshot(to_json(site.booth("-g").report()).decode()))
    site.booth("-r").configure("primitive boothd ocf:pacemaker:booth-site")
    with pytest.raises(Refused, match="resource stop boothd"):
        refuse_booth(read_snapshot(to_json(site.report()).decode()))
