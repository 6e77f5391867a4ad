"""Lines that mean one thing to crmsh and another to hashell, in hashell's words."""

from __future__ import annotations

import os
import sys
from typing import Final

from hashell.compat.crmsh.declared import Call, Reply
from hashell.compat.members import removal_words
from hashell.compat.run import Answer
from hashell.configuration.gate.gate import Gate
from hashell.configuration.selection import is_selector
from hashell.errors import Refused
from hashell.grammar import bind
from hashell.grammar.bind import call_of
from hashell.grammar.spellings import SPELLINGS
from hashell.grammar.words import join
from hashell.run import run_line
from hashell.session.goals import Goal, Want
from hashell.session.session import Session
from hashell.settings import KNOWN
from hashell.status.deletion import crmsh_cascades
from hashell.views.render import show
from hashelld.model.ids import ResourceId


_WITH_VALUE: Final = ("--name", "--own", "--arbiter", "--dir")


def init(_session: Session, call: Call) -> Reply:
    """-w names the watchdog. The stage `sbd` sets SBD up in a cluster that runs; each device becomes an argument."""
    spelled = SPELLINGS["cluster init"] | {"-w": "--watchdog"}
    words = [spelled.get(word, word) for word in call.names if spelled.get(word) != ""]
    stages = [at for at, word in enumerate(words) if word == "sbd" and (at == 0 or words[at - 1] not in _WITH_VALUE)]
    if not stages:
        return ["cluster", "init", *words]
    rest = (word.removeprefix("--sbd-device=") for at, word in enumerate(words) if at != stages[0])
    return ["cluster", "sbd", "setup", *(word for word in rest if word != "--sbd-device")]


def move(session: Session, call: Call) -> Reply:
    """crmsh does not wait, and the constraint stays until it is cleared."""
    has_target = not {"force", *session.node_names()}.isdisjoint(call.names[1:])
    if session.options.is_script and not (has_target or session.options.force):
        raise Refused("No target node: move requires either a target node or 'force'")
    return ["resource", "move", *call.names, "--keep"]


def restart(session: Session, call: Call) -> Reply:
    """Several resources end with the target-role Started, also those that were stopped."""
    if len(call.names) < 2:
        return None
    start = ["resource", "start", *call.names]
    bound = call_of(join(["hashell", *start]), session)  # This checks the names, and expands tags.
    if isinstance(bound, bind.Call) and session.client.has_cluster and not session.options.dry_run:
        _stop_once(session, [ResourceId(str(name)) for name in bound.arguments])
    return start


def _stop_once(session: Session, names: list[ResourceId]) -> None:
    """Stop the resources, and give them their target-role back. Raises `Failed` if one does not stop."""
    from hashell.configuration.restarts import (
        check_not_stopped,
        check_primaries_stay,
        pin_edits,
        stop_edits,
        stopped_for_restart,
    )
    from hashell.status.unmet_changes import complain

    cib = session.applied().cib
    stop = stop_edits(cib, names)
    check_primaries_stay(session, stop)
    session.running.gate = Gate().admit
    session.running.meant_to_stop = frozenset(names)
    session.running.goals = tuple(Goal(Want.STOPPED, name) for name in names)
    with stopped_for_restart(session, stop, pin_edits(session, stop)):
        complain(session)
    check_not_stopped(session, cib, names)


def remove(session: Session, call: Call) -> Reply:
    """`cluster remove --qdevice` removes the arbiter."""
    if "--qdevice" not in call.keywords:
        return None
    if call.names:
        raise Refused("cluster remove: name a node or --qdevice, not both")
    return removal_words(session.status())


def waiting(session: Session, call: Call) -> Reply:
    """`options wait yes`: it holds until the script ends. hashell's own command would save it."""
    if call.names not in (["yes"], ["no"]):
        return None
    session.lasting_options.wait = call.names == ["yes"]
    return Answer()


def sorting(_session: Session, call: Call) -> Reply:
    """`options sort-elements no`, in the same way."""
    if call.names not in (["yes"], ["no"]):
        return None
    os.environ[KNOWN["sort-elements"].variable] = "on" if call.names == ["yes"] else "off"
    return Answer()


def delete(session: Session, call: Call) -> Reply:
    """With force, an object that is gone already is no error: scripts delete before they create."""
    if not call.names or not (call.keywords or session.options.force):
        return ["configure", "delete", *call.names, "--cascade"] if crmsh_cascades(session, call.names) else None
    signs = set("" if session.options.is_script else "*?[")  # crmsh has no patterns here, but the prompt has.
    names = [name for name in call.names if signs & set(name) or session.cib().find(name) is not None]
    return ["configure", "delete", *names, "--force"] if names else Answer()


def save(session: Session, call: Call) -> Reply:
    """After a selection, the last word is the file, even if an object has the same name."""
    if not call.names or not is_selector(session.cib(), call.names[0]):
        return None
    return ["configure", "save", call.names[-1], *call.names[:-1], *call.keywords]


def preview(session: Session, call: Call) -> Reply:
    """With `scores`, crmsh prints the actions, too."""
    if call.keywords and (planned := run_line(session, join(["hashell", "configure", "preview", *call.names])).outcome):
        show(planned, sys.stdout)
    return None
