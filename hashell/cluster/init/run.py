"""Create a cluster: ask what is missing, check the machines, set up each of them, and wait until the cluster runs."""

from __future__ import annotations

import os
from collections.abc import Mapping
from pathlib import Path
from typing import Final

import msgspec

from hashell.client.connect import BackEnd, connect
from hashell.cluster.config_files import (
    CONFIG_NAME,
    DEFAULT_DIR,
    RECORD_NAME,
    Member,
    read_token,
    socket_of,
    timer_set_in,
)
from hashell.cluster.init.arbiter import with_arbiter_placed
from hashell.cluster.init.existing import exists_elsewhere, question_before_overwriting, with_files
from hashell.cluster.init.facts import Facts
from hashell.cluster.init.incomplete import why_incomplete
from hashell.cluster.init.questions import Ask, ask_members, ask_name, first_address, is_agreed
from hashell.cluster.init.second_network import second_network_text
from hashell.cluster.init.steps import InitPlan, Steps
from hashell.cluster.init.timers import timers_text
from hashell.cluster.machines import machines_of
from hashell.cluster.sbd.hosts import Hosts
from hashell.cluster.sbd.prepare import Preparation, SbdRequest
from hashell.cluster.waiting import await_status
from hashell.errors import Refused, TimedOut
from hashell.files import typed_line
from hashell.outcomes import Message
from hashell.session.retry import Clock, NotYet
from hashell.session.session import Session
from hashell.settings import HASHELLD
from hashell.views.progress import Progress
from hashell.views.redaction.streams import complain
from hashelld import __version__
from hashelld.cib.document import Cib
from hashelld.model.wording import listed
from hashelld.wire.client import StatusIs


START_S: Final = 60.0
JOIN_S: Final = 1_800.0
"""How long to wait for nodes that the user sets up by hand."""


def init_cluster(
    session: Session,
    *,
    name: str,
    members: tuple[Member, ...],
    own: str,
    port: int,
    timers: str | None = None,
    sbd: SbdRequest | None = None,
) -> Message:
    """Create a cluster. Without members, the user is asked for them."""
    if os.geteuid() != 0:
        raise Refused("Only root can set up a cluster: it writes to /etc/hashell and starts a service. Use sudo.")
    ask = _ask_on_terminal if session.is_interactive else None
    plan = InitPlan(name=name, members=members, own=own, port=port, folder=Path(DEFAULT_DIR), timers=timers, sbd=sbd)
    if not members:
        plan = asked(session, _ask_on_terminal, plan)
    return carry_out(session, plan, ask, is_agreed_to=bool(members))


def carry_out(session: Session, plan: InitPlan, ask: Ask | None, *, is_agreed_to: bool = True) -> Message:
    """Create the cluster of a plan. Without `ask`, nobody is there to answer.

    `is_agreed_to`: the user has already said that the other nodes are to be set up by ssh.
    """
    others = listed(member.name for member in plan.others)
    session.intend(
        *([f"log in to {others} by ssh, check the machines, and install hashell there"] if others else []),
        "add the names of the nodes to /etc/hosts where they are missing",
        f"write {CONFIG_NAME} and the cluster key into {plan.folder} on every node",
        f"enable and start hashelld on {listed(member.name for member in plan.members)}",
        *([f"set up fencing with SBD on {listed(plan.sbd.disks)}"] if plan.sbd else []),
    )
    steps, progress = Steps(session, plan), session.progress
    if is_agreed_to or ask is None or not plan.others or is_agreed(ask, _question(plan)):
        by_hand = _reach_all(steps, plan, progress, may_ask=ask is not None)
    else:
        by_hand = dict.fromkeys((member.name for member in plan.others), "you set it up")
    if any(member.is_arbiter and member.name not in by_hand for member in plan.others):
        plan = with_arbiter_placed(machines_of(session), plan)
        steps = Steps(session, plan)
    reached = [member for member in plan.members if member.name not in by_hand]
    facts = check_new_cluster(session, steps, plan, reached)
    if plan.sbd is not None:
        _check_sbd(session, plan, plan.sbd, by_hand)
    token = set_up(steps, plan, facts, progress)
    timers = timer_set_in(read_token(token).toml)
    progress.text(f"\n{timers_text(timers)}")
    data: dict[str, object] = {"config": str(plan.folder / CONFIG_NAME), "node": plan.own, "token": token}
    data |= {"nodes": [member.name for member in plan.members], "by_hand": list(by_hand)}
    data["timers"] = timers.written_out
    if plan.sbd is not None and (plan.folder / RECORD_NAME).exists():
        # The set-up of SBD was cut short, so the files may differ. It starts the daemons when it goes on.
        workers = [member.name for member in plan.members if not member.is_arbiter]
        return Message(text=_next_steps(plan.name, workers, None, has_sbd=True), data=data)
    for member in reached:
        steps.start(member)
    if by_hand:
        _tell_by_hand(progress, by_hand, token)
    progress.heading("Wait for the cluster")
    is_waiting = ask is not None or not by_hand
    status = _await_cluster(session, plan, JOIN_S if by_hand else START_S) if is_waiting else None
    if status is None:
        return Message(text="The cluster starts when the other nodes have joined.", data=data)
    for member in reached:
        if member.is_arbiter and member.name != plan.own:  # Only a running cluster tells what its devices need.
            steps.copy_secrets(member, read_token(token).toml, replaces=False)
    text = _next_steps(status.cluster, [view.node for view in status.nodes], status.dc, has_sbd=plan.sbd is not None)
    networks = {name: one.networks for name, one in facts.items()}
    text += second_network_text(plan.members, networks)
    return Message(text=text, data={**data, "dc": status.dc})


def set_up(steps: Steps, plan: InitPlan, facts: Mapping[str, Facts], progress: Progress) -> str:
    """Install hashell on these machines, and write the files of each. Returns the token for further nodes."""
    progress.heading("Set up the nodes")
    reached = [member for member in plan.members if member.name in facts]
    for member in reached:
        steps.install(member, facts[member.name])
    token = steps.write_own(facts[plan.own])
    toml, kept = read_token(token).toml, with_files(plan, facts)
    for member in (member for member in reached if member.name != plan.own):
        found = facts[member.name]
        # Before its first start, a join may have been cut short. In a move from Pacemaker, the files are outdated.
        if member.name in kept and (found.is_running or (found.has_store and not plan.text)):
            steps.copy_secrets(member, toml, replaces=False, kept_toml=found.config)
            progress.event(f"{member.name}: the files are there")
        else:
            steps.give_files(member, toml, is_fresh=False, token=token)
    return token


def _ask_on_terminal(question: str, default: str) -> str:
    complain(f"{question}{f' [{default}]' if default else ''}: ")
    line = typed_line()
    if not line:
        raise Refused("Nothing was done.")
    return line.strip() or default


def asked(session: Session, ask: Ask, begun: InitPlan) -> InitPlan:
    """Ask for the cluster's name and its nodes."""
    printed = session.probes.run(("ip", "-o", "address", "show", "scope", "global")).out
    name = ask_name(ask, begun.name)
    return msgspec.structs.replace(begun, name=name, members=ask_members(ask, begun.own, first_address(printed)))


def _question(plan: InitPlan) -> str:
    return f"Set up {', '.join(member.name for member in plan.others)} from here, by ssh?"


def _reach_all(steps: Steps, plan: InitPlan, progress: Progress, *, may_ask: bool) -> dict[str, str]:
    """The nodes that ssh cannot reach, and why."""
    if not plan.others:
        return {}
    progress.heading("Reach the nodes")
    why = {member.name: steps.reach(member, may_ask=may_ask) for member in plan.others}
    by_hand = {name: reason for name, reason in why.items() if reason}
    for name, reason in by_hand.items():
        progress.event(f"{name} cannot be reached by ssh ({reason}): it joins with a token")
    return by_hand


def check_new_cluster(session: Session, steps: Steps, plan: InitPlan, reached: list[Member]) -> dict[str, Facts]:
    """Examine the machines, and also stop if a cluster that exists would lose its key or its files."""
    is_forced = session.options.force

    def refuse_existing(facts: Mapping[str, Facts]) -> tuple[str, ...]:
        question_before_overwriting(plan, facts, is_forced=is_forced)
        if not with_files(plan, facts) and not is_forced:
            for member in plan.others:  # An arbiter's machine may listen for another cluster.
                if member.name not in facts and not member.is_arbiter and steps.listens(member):
                    found = f"the cluster's port is open on {member.name}, so hashelld seems to run there"
                    raise exists_elsewhere(found, plan.own, member.name)
        return ()

    session.progress.heading("Check the nodes")
    facts = steps.examine(reached, refuse_existing)
    if question := question_before_overwriting(plan, facts, is_forced=is_forced):
        session.confirm(question)
    return facts


def _check_sbd(session: Session, plan: InitPlan, request: SbdRequest, by_hand: Mapping[str, str]) -> None:
    """SBD is set up when the cluster runs, but nothing is changed if that cannot succeed."""
    if by_hand:
        raise Refused(f"Nothing was changed: SBD needs ssh to {listed(by_hand)}. Or use cluster sbd setup later.")
    ways = {one.name: () if one.name == plan.own else one.addresses[:1] for one in plan.members if not one.is_arbiter}
    if question := Preparation(session, Hosts(session, ways), request, Cib(), 0).question:
        session.confirm(question)
    session.progress.event(f"{listed(ways)}: sbd, the watchdog and the disks are fine")


def _tell_by_hand(progress: Progress, by_hand: dict[str, str], token: str) -> None:
    progress.heading(f"Set up {', '.join(by_hand)}")
    progress.text(
        f"Install hashell {__version__} there, and run this (the token is a secret: it contains the key):\n\n"
        f"  hashell cluster join {token}\n  hashell cluster enable\n  hashell cluster start\n"
    )


def _await_cluster(session: Session, plan: InitPlan, limit_s: float) -> StatusIs:
    """Wait until all nodes are online and there is a DC."""
    wanted = {member.name for member in plan.members if not member.is_arbiter}
    if session.client.software != HASHELLD:  # Before there was a hashelld.toml, Pacemaker seemed to be the cluster.
        session.talk_to(connect(BackEnd(HASHELLD, socket_of(plan.folder))))

    def judge(status: StatusIs) -> StatusIs | NotYet:
        reason = why_incomplete(status, wanted, plan.port)
        return NotYet(reason) if reason else status

    complete = await_status(session, "waiting until all nodes are online and there is a DC", judge, limit_s, Clock())
    if isinstance(complete, NotYet):
        sentence = complete.reason if complete.reason.endswith((".", "?")) else f"{complete.reason}."
        raise TimedOut(
            f"The cluster is not complete after {limit_s:g} s: {sentence} "
            "See: hashell cluster health. You can run this command again."
        )
    return complete


def _next_steps(cluster: str, nodes: list[str], dc: str | None, *, has_sbd: bool) -> str:
    fencing = ", so that nothing runs twice (see: hashell help fencing):\n       hashell stonith create NAME AGENT …"
    if has_sbd:
        fencing = " is set up. A test of it resets a node:\n       hashell cluster crash-test fence NODE"
    return (
        f"\n{cluster} runs on {', '.join(nodes)}{'' if has_sbd else f'; the DC is {dc}'}.\n\nNext:\n"
        f"  1. Fencing{fencing}\n"
        "  2. A floating address, which moves to a healthy node:\n"
        "       hashell resource create vip Address ip=ADDRESS\n"
        "  3. A test:\n"
        "       hashell cluster crash-test kill\n\n"
        "hashell-guide(7) shows all three, up to a web service."
    )
