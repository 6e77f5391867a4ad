"""Finds the service and the port for the arbiter of a new cluster, on a machine that may serve other clusters."""

from __future__ import annotations

from msgspec.structs import replace

from hashell.cluster import config_files, instances
from hashell.cluster.init.steps import InitPlan
from hashell.cluster.machines import Machines
from hashell.errors import Refused


def with_arbiter_placed(machines: Machines, plan: InitPlan) -> InitPlan:
    """The plan with an instance for its arbiter, which ssh reaches. One from an earlier run stays as it is."""
    arbiter = next((member for member in plan.others if member.is_arbiter), None)
    if arbiter is None:
        return plan
    _way, host = machines.look_at(arbiter.addresses[0])
    ours = host.service_of(plan.toml)
    here = machines.toml()
    written = config_files.arbiter_in(here) if instances.is_of_cluster(here, plan.toml) else None
    if written is not None:  # This node keeps its file, and the others get that one.
        port = written.port or config_files.port_in(here)
    else:
        port = (ours and host.port_of(ours)) or host.free_port(arbiter.port or plan.port)
    if user := host.user_of(port, ours):
        raise Refused(f"Nothing was changed: on {arbiter.name}, port {port} is used by {user}.")
    placed = replace(arbiter, port=None if port == plan.port else port)
    return replace(
        plan,
        members=tuple(placed if member is arbiter else member for member in plan.members),
        text=plan.text and config_files.with_third_vote(plan.text, placed),
        arbiter_service=ours or host.new_service(plan.name),
        shares_host=bool(host.files.keys() - {ours}),
    )
