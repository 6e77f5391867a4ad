"""Requests to fence a node, carried out by Pacemaker's fencer."""

from __future__ import annotations

import time
from typing import Final

from hashell.client.pacemaker import cli
from hashell.views.incident_text import span_text
from hashelld.cib.document import Cib
from hashelld.cib.properties import properties
from hashelld.wire import client as wire


MARGIN_S: Final = 1.0
"""The shell gets its answer so long before it would give up."""


def fence(request: wire.FenceNode, cib: Cib, timeout_ms: int) -> wire.Answer:
    """Fence a node. If that takes longer than the shell waits, it continues in the background."""
    node = request.node
    if cib.node(node) is None and cib.find(node) is None:  # Pacemaker would accept the confirmation for any name.
        return wire.Refused("unknown-node", f"There is no node '{node}' in this cluster.")
    if request.confirm:
        ended = cli.run(("stonith_admin", f"--confirm={node}"))
        if ended.code != cli.OK:
            return wire.Refused("invalid", f"Pacemaker did not accept the confirmation: {cli.reason(ended)}")
        return wire.Done(f"{node} is confirmed as powered off.")
    is_off = (request.operation or properties(cib).fence_operation) == "off"
    command = ("stonith_admin", f"--fence={node}" if is_off else f"--reboot={node}")
    process = cli.begin(command)
    began_s = time.monotonic()
    if not cli.has_ended(process, max(0.1, timeout_ms / 1000 - MARGIN_S)):
        return wire.Done(f"{node} is being fenced; the result will be in: node fence-history")
    ended = cli.finish(process, command, timeout_s=MARGIN_S)
    if ended.code == cli.NO_SUCH:
        return wire.Refused("invalid", f"No fencing device can fence {node}. Configure one, or see: node fence --help")
    if ended.code != cli.OK:
        return wire.Refused("invalid", f"{node} was not fenced: {cli.reason(ended)}")
    return wire.Done(
        f"{node} was fenced ({'off' if is_off else 'reboot'}, {span_text(round((time.monotonic() - began_s) * 1000))})."
    )
