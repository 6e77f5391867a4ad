"""`hb_standby` and `hb_takeover`: resources change over between the two nodes, and both nodes stay online."""

from __future__ import annotations

from typing import Final

from hashell.compat.members import full_members
from hashell.compat.run import ERROR, Answer
from hashell.compat.services import services
from hashell.errors import Refused
from hashell.grammar.words import join
from hashell.outcomes import Message
from hashell.run import run_line
from hashell.session.session import Session
from hashelld.agents.shims.options import HELP, Command, Known, Options
from hashelld.cib.moves import moves_of
from hashelld.model.ids import NodeId


OPTIONS: Final = Known(flags={HELP: "-h --help"}, commands={"": Command(words=1)}, usual="")
_PARTS: Final = ("all", "foreign", "local", "failback")


def hand_over(session: Session, options: Options) -> Answer:
    """`hb_standby`: what runs here moves to the other node."""
    return _change_over(session, options, "hb_standby", is_takeover=False)


def take_over(session: Session, options: Options) -> Answer:
    """`hb_takeover`: what runs on the other node moves here."""
    return _change_over(session, options, "hb_takeover", is_takeover=True)


def _change_over(session: Session, options: Options, program: str, *, is_takeover: bool) -> Answer:
    part = options.arguments[0] if options.arguments else "all"
    if "help" in options or part not in _PARTS:
        return Answer(err=f"usage: {program} [{'|'.join(_PARTS)}]\n", code=ERROR)
    own, other = session.status().node, _other(session, program)
    source, target = (other, own) if is_takeover else (own, other)
    told = []
    names = _meant(session, [one.resource for one in services(session) if one.owner == source], part, own, target)
    # A service cannot leave while a move holds another one that it must run with. So those that are held go first.
    for name in sorted(names, key=lambda one: not moves_of(session.applied().cib, one)):
        session.forget()
        if any(one.resource == name and one.owner == source for one in services(session)):
            outcome = run_line(session, join(["resource", "move", name, target])).outcome
            told += [outcome.text] if isinstance(outcome, Message) else []
    return Answer("".join(f"{line}\n" for line in told) or f"Nothing to move: {source} runs none of these resources.\n")


def _meant(session: Session, names: list[str], part: str, own: NodeId, target: NodeId) -> list[str]:
    """`local` is what is at home on this node, `foreign` everything else; `failback` is what can go home now."""
    if part == "all":
        return names
    from hashell.compat.heartbeat_homes import failing_back, homes_of

    if part == "failback":
        going = failing_back(session, target)
        return [name for name in names if name in going]
    homes = homes_of(session)
    return [name for name in names if (homes.get(name) == own) == (part == "local")]


def _other(session: Session, program: str) -> NodeId:
    nodes = [one for one in full_members(session) if one.name != session.status().quorum.arbiter]
    others = [one for one in nodes if not one.is_local]
    if len(others) == len(nodes):
        raise Refused(f"{program} must run on a node of a running cluster: use hashell resource move.")
    if len(others) != 1:
        raise Refused(f"{program} is for two nodes, and this cluster has {len(nodes)}: use hashell resource move.")
    if not others[0].runs_services:
        raise Refused(f"{others[0].name} cannot run resources now: see hashell status.")
    return others[0].name
