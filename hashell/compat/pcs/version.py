"""`pcs --version [--full]`: clients choose by it what they send, and how they read the answers."""

from __future__ import annotations

from typing import Final


VERSION: Final = "0.11.5"
"""The last pcs that lists properties as `name: value` and constraints with `(id:…)`, as hashell does."""
CAPABILITIES: Final = (
    "node.attributes",
    "node.attributes.output-formats",
    "node.maintenance",
    "node.standby",
    "node.utilization",
    "node.utilization.output-formats",
    "pcmk.acl.enable-disable",
    "pcmk.acl.group",
    "pcmk.acl.role",
    "pcmk.acl.user",
    "pcmk.alert",
    "pcmk.alert.config.output-formats",
    "pcmk.cib.get",
    "pcmk.cib.get.scope",
    "pcmk.cib.roles.promoted-unpromoted",
    "pcmk.constraint.colocation.set",
    "pcmk.constraint.colocation.simple",
    "pcmk.constraint.hide-expired",
    "pcmk.constraint.location.simple",
    "pcmk.constraint.location.simple.resource-regexp",
    "pcmk.constraint.location.simple.rule",
    "pcmk.constraint.order.set",
    "pcmk.constraint.order.simple",
    "pcmk.constraint.ticket.set",
    "pcmk.constraint.ticket.simple",
    "pcmk.properties.cluster",
    "pcmk.properties.cluster.config.output-formats",
    "pcmk.properties.operation-defaults",
    "pcmk.properties.operation-defaults.config.output-formats",
    "pcmk.properties.operation-defaults.multiple",
    "pcmk.properties.operation-defaults.rule",
    "pcmk.properties.resource-defaults",
    "pcmk.properties.resource-defaults.config.output-formats",
    "pcmk.properties.resource-defaults.multiple",
    "pcmk.properties.resource-defaults.rule",
    "pcmk.resource.clone",
    "pcmk.resource.clone.custom-id",
    "pcmk.resource.config.output-formats",
    "pcmk.resource.create",
    "pcmk.resource.create.clone.custom-id",
    "pcmk.resource.create.promotable",
    "pcmk.resource.create.promotable.custom-id",
    "pcmk.resource.delete",
    "pcmk.resource.enable-disable",
    "pcmk.resource.failcount",
    "pcmk.resource.group",
    "pcmk.resource.manage-unmanage",
    "pcmk.resource.promotable",
    "pcmk.resource.promotable.custom-id",
    "pcmk.resource.update",
    "pcmk.resource.utilization",
    "pcmk.stonith.create",
    "pcmk.stonith.delete",
    "pcmk.stonith.levels",
    "pcmk.stonith.levels.config.output-formats",
    "pcmk.stonith.update",
    "pcmk.tag",
    "pcmk.tag.output-formats",
    "status.pcmk.query.resource",
    "status.pcmk.resources.hide-inactive",
    "status.pcmk.resources.id",
    "status.pcmk.resources.node",
    "status.pcmk.xml",
)
"""A test runs a line for each of them.

`pcmk.constraint.config.output-formats` is left out on purpose: Ansible's role ha_cluster takes it for a sign that
`pcsd --version` exists.
"""


def version_text(*, is_full: bool) -> str:
    """The number and, on a second line, the capabilities."""
    return f"{VERSION}\n{' '.join(CAPABILITIES)}" if is_full else VERSION
