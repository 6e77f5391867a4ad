"""Two sites with the real boothd: a service runs at one of them at most, whatever fails."""

from __future__ import annotations

import pwd
import signal
from pathlib import Path

import pytest

from hashelld.cib.view import EXPIRED, REBOOTED
from tests.e2e.sites.lab import NEEDS, SECOND, A, B, Sites
from tests.labs.stacks.stack import LIMIT_S, LOOK_S
from tests.labs.waiting import wait_until


pytestmark = [pytest.mark.slow, pytest.mark.needs(*NEEDS)]
SERVICE = "primitive db ocf:test:Noted op monitor interval=5s\nrsc_ticket db-needs T: db loss-policy=stop\n"
TIMERS = "expire = 14\nacquire-after = 5\ntimeout = 1\nretries = 4\n"
HANDLER = "before-acquire-handler = /usr/share/booth/service-runnable db\n"
FENCES = "primitive fences ocf:test:Noted\nrsc_ticket t4 fence: fences loss-policy=fence\n"
POLICIES = """\
rsc_defaults resource-stickiness=1
primitive stops ocf:test:Noted
primitive freezes ocf:test:Noted
primitive demotes ocf:test:Noted
clone roles demotes meta promotable=true
rsc_ticket t1 stop: stops loss-policy=stop
rsc_ticket t2 freeze: freezes loss-policy=freeze
rsc_ticket t3 demote: roles:Promoted loss-policy=demote
"""


def test_a_service_follows_its_ticket_and_never_runs_at_both_sites(tmp_path: Path):
    with Sites(tmp_path, f"ticket = T\n{TIMERS}", SERVICE) as sites:
        sites.booth(A, "grant", "-w", "T").ok()
        sites.await_places("db", A)
        users = {
            Path(f"/proc/{pid}/status").read_text().split("Uid:")[1].split()[1] for pid in sites[A].pids_of("boothd")
        }
        assert users == {str(pwd.getpwnam("hacluster").pw_uid)}
        waiting = sites.shell(B, "check", "--ignore", "unsafe")
        assert (waiting.code, "this site does not hold T" in waiting.out) == (0, True), waiting

        sites.cut(A)
        sites.await_places("db", B)
        sites.mend()
        owner = sites.ticket(B, "T").attributes["owner"]
        wait_until(lambda: sites.ticket(A, "T").attributes.get("owner") == owner, LIMIT_S, "A knows the owner", LOOK_S)

        sites.switch_off(B)
        sites.await_places("db", A)
        sites.boot(B)
        sites.await_idle(B)
        assert not sites.ticket(B, "T").is_granted

        sites.signal_booth(A, signal.SIGSTOP)
        sites.await_places("db", B)
        assert sites.ticket(A, "T").lapse == EXPIRED
        assert "The ticket T has expired at" in sites.shell(A, "resource", "why", "db").ok().out
        sites.signal_booth(A, signal.SIGCONT)
        wait_until(lambda: not sites.ticket(A, "T").lapse, LIMIT_S, "boothd has woken up", LOOK_S)
        assert not sites.ticket(A, "T").is_granted

        assert [list(places) for places in sites.history("db") if places] == [[A], [B], [A], [B]]


def test_a_site_that_is_back_before_its_grant_has_expired_waits_for_booth(tmp_path: Path):
    with Sites(tmp_path, f"ticket = T\nacquire-after = 1\n{HANDLER}", SERVICE) as sites:
        before = sites.json(A, "status")["status"]["version"]
        sites.booth(A, "grant", "-w", "T").ok()
        sites.await_places("db", A)
        sites.configure("primitive other ocf:test:Noted", A)
        sites.shell(A, "--yes", "--wait", "configure", "rollback", before).ok()
        assert sites.ticket(A, "T").is_granted

        sites.switch_off(A)
        sites.cut(A)
        sites.boot(A)
        wait_until(lambda: sites[A].pids_of("boothd"), LIMIT_S, "boothd runs", LOOK_S)
        sites.await_idle(A)
        assert [list(places) for places in sites.history("db")] == [[], [A], []]
        assert sites.ticket(A, "T").lapse == REBOOTED

        # boothd asks the others only once, when it starts. They do not answer if its predecessor ended in the middle
        # of an election, and the question is lost if it waits for an ARP request that was sent during the cut.
        sites.shell(A, "--wait", "resource", "stop", "booth-daemon").ok()
        sites.run(A, "ip", "neighbour", "flush", "dev", "eth0").ok()
        sites.mend()
        sites.shell(A, "--wait", "resource", "start", "booth-daemon").ok()
        sites.await_places("db", A)
        assert [list(places) for places in sites.history("db") if places] == [[A], [A]]


def test_each_loss_policy_does_what_the_simulation_said(tmp_path: Path):
    tickets = "".join(f"ticket = {name}\nacquire-after = 5\n" for name in ("stop", "freeze", "demote"))
    with Sites(tmp_path, f"{tickets}ticket = fence\nmode = manual\n", POLICIES, has_second=True) as sites:
        (first,) = (name for name in (A, SECOND) if sites[name].pids_of("boothd"))
        (other,) = {A, SECOND} - {first}
        sites.configure(f"{FENCES}location l fences inf: {other}", A)
        for name in ("stop", "freeze", "demote", "fence"):
            sites.booth(A, "grant", "-w", name).ok()
        sites.await_places("fences", other)
        wait_until(lambda: "promote" in sites.history("demotes")[-1].values(), LIMIT_S, "it is promoted", LOOK_S)

        sites.run(A, "geostore", "set", "-t", "stop", "-s", sites.address(A), "copy", "in sync").ok()
        wait_until(lambda: sites.ticket(A, "stop").attributes.get("copy") == "in sync", LIMIT_S, "it is stored", LOOK_S)

        assert revoked(sites, first, "stop") == {"stops_stop_0"}
        sites.await_places("stops")
        assert revoked(sites, first, "demote") == {"demotes_demote_0"}
        wait_until(lambda: "demote" in sites.history("demotes")[-1].values(), LIMIT_S, "it is demoted", LOOK_S)
        assert set(sites.history("demotes")[-1]) == {A, SECOND, B}
        assert revoked(sites, first, "freeze") == set()
        sites.await_idle(A, SECOND)
        assert (len(sites.history("freezes")), sites.fenced) == (2, [])
        assert f"stonith-{other}-reboot" in revoked(sites, first, "fence")
        sites.await_fenced(other)


def revoked(sites: Sites, node: str, ticket: str) -> set[str]:
    """Let booth revoke a ticket. Returns what `simulate` said would follow.

    The client runs on `node`, which must survive the revocation: fencing can be faster than the client's exit.
    """
    sites.await_idle(A, SECOND)
    said = sites.json(node, "simulate", "--ticket-revoke", ticket)
    sites.booth(node, "revoke", "-w", ticket).ok()
    wait_until(lambda: not sites.ticket(node, ticket).is_granted, LIMIT_S, f"{ticket} is revoked", LOOK_S)
    return {action.partition("@")[0] for action in said["actions"]}
