"""What stands in the way of a replacement. Pure."""

from __future__ import annotations

from collections.abc import Iterator

from hashell.cluster import config_files
from hashell.cluster.config_files import CONFIG_NAME, DEFAULT_DIR, Member
from hashell.cluster.init.checks import UNDO_COPY
from hashell.cluster.init.facts import Facts
from hashell.cluster.instances import cluster_of, is_of_cluster
from hashell.errors import Refused
from hashelld.model.addresses.hosts import without_domain
from hashelld.wire.client import StatusIs


def member_to_replace(status: StatusIs, toml: str, node: str) -> Member:
    """The node as this node's file has it; `Refused` if this command cannot replace it."""
    if node == status.node:
        raise Refused(f"{node} is this node. Run the command on a node that has stayed in the cluster.")
    if node == status.quorum.arbiter:
        raise Refused(f"{node} is the arbiter. This sets it up on a fresh machine: cluster add --arbiter {node}")
    if status.node == status.quorum.arbiter:
        raise Refused(f"This is the arbiter, which lacks what {node} needs. Run the command on a node.")
    member = next((one for one in config_files.members_in(toml) if one.name == node and one.addresses), None)
    if member is None:
        raise Refused(f"{CONFIG_NAME} has no address of {node}. To add a node: cluster add {node}=ADDRESS")
    return member


def refuse_online(status: StatusIs, node: str) -> None:
    """Raise `Refused` if the daemon of the node is there."""
    is_heard = any(link.node == node and link.presence in ("alive", "suspect") for link in status.links)
    if is_heard or any(view.node == node and view.online and not view.unclean for view in status.nodes):
        raise Refused(f"{node} is online. Nothing was changed. To replace its machine, first: cluster stop {node}")


def refuse_unfenced(status: StatusIs, node: str) -> None:
    """Raise `Refused` unless a DC knows that the old machine runs nothing.

    The new machine reports that nothing runs on the node. What the old one still ran would then be started twice.
    """
    confirm = f"make sure that the old machine is off, and run: node fence {node} --confirm"
    if status.dc is None or not status.quorum.has_quorum:
        raise Refused(
            f"There is no DC with a quorum, so {node} could not join. Nothing was changed. If {node} is not fenced, "
            f"{confirm}. If too few nodes are left: cluster quorum force-start",
            code="no-quorum",
        )
    is_unknown = any(one.node == node for one in status.unknown or ())
    if is_unknown or any(view.node == node and (view.unclean or view.pending) for view in status.nodes):
        raise Refused(f"{node} is lost, but not fenced: it may still run resources. Wait for the fencing, or {confirm}")


def of_machine(member: Member, facts: Facts, host: str, toml: str) -> Iterator[str]:
    """Why the machine with the name `host` is not free to become this node. --force changes none of it."""
    place = f"the machine at {member.addresses[0]}"
    others = {name.casefold() for name in config_files.names_in(toml)} - {member.name.casefold()}
    named = config_files.own_name_in(facts.config)
    if facts.config and not is_of_cluster(facts.config, toml):
        yield (
            f"{place} belongs to another cluster ({cluster_of(facts.config)}): take it out of that one, and move its "
            f"{DEFAULT_DIR}/{CONFIG_NAME} away"
        )
    elif named.casefold() != member.name.casefold() and (
        named or {host.casefold(), without_domain(host).casefold()} & others
    ):
        copy = f". If it is a copy of {named}, run there: {UNDO_COPY}" if named else ""
        yield f"{place} is {named or host}, not {member.name}: check its address, its name and its {CONFIG_NAME}{copy}"
    for unit in facts.rivals:
        yield f"{member.name}: {unit} runs there: take the machine out of that cluster first"
