"""Requests to a running Pacemaker that are not commits: clean up, set an attribute, grant a ticket.

A value is joined to its option: Pacemaker's tools split a word of its own that begins with a hyphen into options.
"""

from __future__ import annotations

import time
from typing import Final

from hashell.client.pacemaker import cli
from hashell.client.pacemaker.snapshot import Reader
from hashelld.cib.xml.history import transient_values
from hashelld.cib.xml.tree import Element
from hashelld.wire import client as wire


SHOWN_S: Final = 3.0
"""After this time, a new attribute is in the CIB, unless it equals the old one."""
LOOK_S: Final = 0.03


def clean_up(request: wire.Cleanup) -> wire.Answer:
    """Forget failures, and probe where there were some; in a refresh, everywhere."""
    command = ["crm_resource", "--refresh" if request.is_refresh else "--cleanup"]
    command += [f"--resource={request.resource}"] if request.resource else []
    command += [f"--node={request.node}"] if request.node else []
    ended = cli.run(command)
    if ended.code == cli.NO_SUCH:
        what = " or ".join(f"'{name}'" for name in (request.resource, request.node) if name)
        return wire.Refused("invalid", f"Pacemaker does not know {what}.")
    if ended.code != cli.OK:
        return wire.Refused("invalid", f"The failures were not cleared: {cli.reason(ended)}")
    return wire.Done()


def set_attribute(request: wire.SetAttribute, reader: Reader) -> wire.Answer:
    """Set or delete a transient attribute, and return when the CIB shows it."""
    command = ["attrd_updater", f"--name={request.name}", f"--node={request.node}"]
    command += ["--delete"] if request.value is None else [f"--update={request.value}"]
    command += ["--delay", f"{request.delay_ms // 1000}"] if request.delay_ms else []
    ended = cli.run(command)
    if ended.code != cli.OK:
        return wire.Refused("invalid", f"{request.name} of {request.node} was not set: {cli.reason(ended)}")
    ends = time.monotonic() + (0.0 if request.delay_ms else SHOWN_S)
    while time.monotonic() < ends:
        reader.forget()
        if _shown(reader.read().root, request.node).get(request.name) == request.value:
            break
        time.sleep(LOOK_S)
    return wire.Done()


def set_ticket(request: wire.SetTicket) -> wire.Answer:
    """Grant or revoke a ticket, or begin or end its standby."""
    if request.is_granted is None:
        option = "--standby" if request.is_standby else "--activate"
    else:
        option = "--grant" if request.is_granted else "--revoke"
    ended = cli.run(("crm_ticket", f"--ticket={request.ticket}", option, "--force"))
    if ended.code != cli.OK:
        return wire.Refused("invalid", f"The ticket {request.ticket} was not changed: {cli.reason(ended)}")
    return wire.Done()


def _shown(root: Element, node: str) -> dict[str, str]:
    """The transient attributes of a node."""
    status = root.child("status")
    states = [] if status is None else [one for one in status.all("node_state") if one.get("uname") == node]
    return transient_values(states[0]) if states else {}
