"""Reads what a machine has answered about its firewall. Pure."""

from __future__ import annotations

from contextlib import suppress

import msgspec

from hashell.cluster.firewall.firewalld import Firewalld
from hashell.cluster.firewall.flows import Tried
from hashell.cluster.firewall.rules import Firewall, files_in
from hashell.cluster.firewall.ufw import Ufw
from hashell.cluster.networks import Networks, networks_in
from hashell.cluster.ssh.answer import Answer, time_ms_in
from hashelld.wire.undecodable import UNDECODABLE


class FirewallReport(msgspec.Struct, frozen=True, kw_only=True):
    """What is known of one machine."""

    tried: Tried | None = None
    untried: str = ""
    """Why it took no part in the trial, as the rest of a sentence about the machine."""
    lacks_python: bool = False
    """It was to take part, but has no Python that can run the trial."""
    certain_s: tuple[float, float] = (0.0, 0.0)
    """Between these times of the machine that has asked, it was certainly listening and sending."""
    lasted_ms: int = 0
    """How long a script that followed had to wait."""
    firewalls: tuple[Firewall, ...] = ()
    """Those that run, or start at boot."""
    networks: Networks = Networks()

    def interface_of(self, address: str) -> str:
        """Where packets for an address of this machine arrive; empty if that is not known."""
        return next((name for name in self.networks.interfaces_of(address) if name != "lo"), "")


def report_in(answer: Answer, asked_s: tuple[float, float] = (0.0, 0.0)) -> FirewallReport:
    """Read the answer of firewall.sh. `asked_s` is this machine's time before and after the call."""
    if not answer.has("checked"):
        return FirewallReport(untried=f"cannot be examined ({answer.error or 'its answer cannot be read'})")
    began_ms, checked_ms, ended_ms = (time_ms_in(answer.text(name)) for name in ("began", "checked", "ended"))
    report = FirewallReport(
        untried="could not run the trial" if answer.has("python") else "has no Python",
        lacks_python=answer.has("task") and not answer.has("tried"),
        lasted_ms=checked_ms - began_ms,
        firewalls=_firewalls(answer),
        networks=networks_in(answer.text("interfaces")),
    )
    with suppress(*UNDECODABLE):
        tried = msgspec.json.decode(answer.data("tried"), type=Tried)
        latest_start_s = asked_s[1] - (max(ended_ms, checked_ms) / 1000 - tried.from_s)
        earliest_end_s = asked_s[0] + (tried.until_s - began_ms / 1000)
        return msgspec.structs.replace(report, tried=tried, untried="", certain_s=(latest_start_s, earliest_end_s))
    return report


def _firewalls(answer: Answer) -> tuple[Firewall, ...]:
    running, enabled = answer.texts("running"), answer.texts("enabled")
    bound = {row[0].decode(errors="replace"): row[1].decode(errors="replace") for row in answer.rows("zone")}
    found: list[Firewall] = []
    if (name := Firewalld.name) in (*running, *enabled):
        files, listed = files_in(answer.text(name)), answer.text("zones")
        found.append(Firewalld(files, listed, bound, is_running=name in running, is_enabled=name in enabled))
    if (name := Ufw.name) in (*running, *enabled):
        found.append(Ufw(files_in(answer.text(name)), is_running=name in running, is_enabled=name in enabled))
    return tuple(found)
