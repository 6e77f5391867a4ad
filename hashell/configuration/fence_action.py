"""Checks that the agents of the fencing devices have the action that `stonith-action` names."""

from __future__ import annotations

from collections.abc import Iterator

from hashell.session.session import Session
from hashelld.agents.fence import can_do, does_fence
from hashelld.cib.diagnostic import Diagnostic, Severity
from hashelld.cib.document import Cib
from hashelld.cib.properties import FENCING_ACTION, is_set, properties
from hashelld.model.agents.abilities import abilities_of
from hashelld.takeover.devices import configured_devices, protecting


def diagnostics(session: Session, cib: Cib) -> Iterator[Diagnostic]:
    """Warn only if the property is written: its default suits an agent without a reboot, too."""
    if not is_set(cib, FENCING_ACTION):
        return
    wanted = properties(cib).fence_operation
    other = "off" if wanted == "reboot" else "reboot"
    for device in configured_devices(cib):
        fences_nodes = does_fence(device.agent) and not device.is_stopped and device.id not in protecting(cib)
        metadata = session.agents.metadata(device.agent) if fences_nodes else None
        if metadata is None:
            continue
        abilities = abilities_of(metadata)
        if other in abilities.actions and not can_do(abilities, device.parameters, wanted):
            effect = "the cluster uses off instead" if wanted == "reboot" else "fencing with it fails"
            message = f"{device.id}: stonith-action={wanted}, but {device.agent.type} has no such action, so {effect}"
            hint = f"add pcmk_{wanted}_action={other} to the device, or set stonith-action={other}"
            yield Diagnostic(Severity.WARNING, "unknown-operation", message, hint=hint, object=device.id)
