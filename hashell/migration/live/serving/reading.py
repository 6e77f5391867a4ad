"""Converts the files of all nodes of a serving cluster. Nothing is changed."""

from __future__ import annotations

from collections.abc import Mapping
from difflib import unified_diff
from typing import Final

from msgspec.structs import replace

from hashell.cluster import config_files
from hashell.cluster.config_files import Member
from hashell.cluster.host_names import address_towards
from hashell.cluster.init.steps import InitPlan, Steps
from hashell.cluster.machines import machines_of
from hashell.cluster.networks import networks_of
from hashell.migration.imported import Imported
from hashell.migration.links.paths import Seen
from hashell.migration.node_files import FilesBySsh
from hashell.migration.sources import KEEPALIVED, Order, convert, main_file
from hashell.refusals import refuse
from hashell.session.session import Session
from hashelld.model.addresses.hosts import is_address


_DIFFERENCES_SHOWN: Final = 12


def read_all_nodes(session: Session, kind: str, order: Order) -> Imported:
    """The import of the whole cluster, or its errors. `Refused` if a node cannot be read, or has other services."""
    order = _with_own_address(kind, replace(order, is_serving=True, is_trial=False))
    made = convert(kind, order)
    if made.errors:
        return made
    plan = InitPlan.of_file(made.toml, config_files.own_name_in(made.toml))
    runner = machines_of(session).runner(plan.own, plan.members)
    given = {name.casefold(): addresses[0] for name, addresses in order.addresses.items()}
    ways = {member.name: given.get(member.name.casefold(), member.addresses[0]) for member in plan.others}
    _reach(session, plan, ways)
    others = {name: FilesBySsh(runner, name, way) for name, way in ways.items() if name not in order.files}
    with session.progress.waiting("reading the files and addresses of the other nodes"):
        machines = {plan.own: order.seen.here} | {name: networks_of(runner, way) for name, way in ways.items()}
        order = replace(order, others=others, seen=Seen(nodes=machines))
        if kind == KEEPALIVED:
            made = convert(kind, replace(order, files=dict.fromkeys(others, main_file(kind, order.path)) | order.files))
        else:
            made = convert(kind, order)
            order = replace(order, addresses=config_files.addresses_in(made.toml), is_named=True)
            for member in plan.others:
                made = _agreed(made, convert(kind, replace(order, own=member.name)), plan.own, member)
    first = {name: addresses[0] for name, addresses in config_files.addresses_in(made.toml).items()}
    _reach(session, plan, {name: first[name] for name, way in ways.items() if first.get(name, way) != way})
    return made


def _reach(session: Session, plan: InitPlan, ways: Mapping[str, str]) -> None:
    """Log in to these nodes. From the plan on, ssh uses a node's first link, which may not be the named address."""
    steps = Steps(session, plan)
    reasons = {name: steps.reach(Member(name, (way,)), may_ask=session.is_interactive) for name, way in ways.items()}
    refuse(*(f"ssh does not reach {name}: {reason}" for name, reason in reasons.items() if reason))


def _with_own_address(kind: str, order: Order) -> Order:
    """Many machines know their own name only as 127.0.1.1. Such a node gets the address by which it reaches a peer."""
    trial = convert(kind, replace(order, is_trial=True, is_named=True))
    own, addresses = config_files.own_name_in(trial.toml), config_files.addresses_in(trial.toml)
    known = [one for links in addresses.values() for one in links if is_address(one)]
    if not known or any(map(is_address, addresses.get(own, ()))):
        return order
    found = address_towards(known[0])
    return order if not found or found in known else replace(order, addresses={own: (found,), **order.addresses})


def _agreed(made: Imported, theirs: Imported, own: str, member: Member) -> Imported:
    """Each node of Heartbeat describes the whole cluster. Of different timers, the more patient ones count."""
    if made.errors or theirs.errors:
        return made if made.errors else Imported(errors=tuple(f"{member.name}: {one}" for one in theirs.errors))
    if made.configuration != theirs.configuration:
        texts = made.configuration.splitlines(), theirs.configuration.splitlines()
        lines = [line for line in unified_diff(*texts, own, member.name, n=0, lineterm="") if not line.startswith("@")]
        told = f"the files of {own} and {member.name} have different resources or fencing. Make them agree:"
        refuse("\n    ".join((told, *lines[:_DIFFERENCES_SHOWN])))
    losses = (*made.losses, *(f"{member.name}: {one}" for one in theirs.losses if one not in made.losses))
    ours, other = (config_files.without_node_part(one.toml) for one in (made, theirs))
    if ours == other:
        return replace(made, losses=losses)
    timers = max(map(config_files.timer_set_in, (made.toml, theirs.toml)), key=lambda one: one.pause_ms)
    toml = config_files.with_values(made.toml, {("cluster", key): value for key, value in timers.written_out.items()})
    notice = f"ha.cf on {member.name} has other settings: those of {own} are used, with the more patient timers"
    return replace(made, toml=toml, losses=losses, notices=(*made.notices, notice))
