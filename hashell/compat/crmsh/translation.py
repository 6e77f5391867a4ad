"""Lines of crmsh in hashell's words, where the two differ."""

from __future__ import annotations

import os
import re
from typing import Final

from hashell.compat.crmsh.declared import Call, Reply, Words
from hashell.compat.members import removal_words
from hashell.compat.run import Answer
from hashell.errors import Refused
from hashell.session.session import Session
from hashell.settings import KNOWN
from hashell.status.overview import active_nodes
from hashelld.model.ids import ResourceId


_WITH_VALUE: Final = ("--name", "--own", "--arbiter", "--dir")
_LIFETIME: Final = re.compile(r"P[\dT]")


def init(_session: Session, call: Call) -> list[Words] | None:
    """The stage `sbd` sets SBD up in a cluster that runs. Each --sbd-device becomes an argument."""
    words = call.names
    stages = [at for at, word in enumerate(words) if word == "sbd" and (at == 0 or words[at - 1] not in _WITH_VALUE)]
    if not stages:
        return None
    rest = (word.removeprefix("--sbd-device=") for at, word in enumerate(words) if at != stages[0])
    return [["cluster", "sbd", "setup", *(word for word in rest if word != "--sbd-device")]]


def move(session: Session, call: Call) -> list[Words]:
    """crmsh does not wait, and the constraint stays until it is cleared. `force` also bans the node that is left."""
    where, span = _with_lifetime(session, call.names)
    is_forced = "force" in call.keywords
    if len(where) < 2 and not (is_forced or session.options.force):
        raise Refused("No target node: move requires either a target node or 'force'")
    if len(where) < 2:
        return [["resource", "move", *where, *span]]
    running = active_nodes(session, ResourceId(where[0])) if is_forced else ()
    left = running if len(running) == 1 and where[1] not in running else ()
    return [["resource", "move", *where, *span, "--keep"], *(["resource", "ban", where[0], one, *span] for one in left)]


def ban(session: Session, call: Call) -> list[Words]:
    """The lifetime is an ISO 8601 duration."""
    where, span = _with_lifetime(session, call.names)
    return [["resource", "ban", *where, *span]]


def _with_lifetime(session: Session, names: Words) -> tuple[Words, Words]:
    """The resource and the node, and the lifetime in hashell's words."""
    if "for" in names[1:]:
        at = names.index("for", 1)
        return names[:at], names[at:]
    if len(names) > 1 and _LIFETIME.match(names[-1]) and names[-1] not in session.node_names():
        return names[:-1], ["for", names[-1]]
    return names, []


def restart(_session: Session, call: Call) -> list[Words]:
    """Several resources all stop before one starts again."""
    if len(call.names) < 2:
        return [["resource", "restart", *call.names]]
    return [["resource", "stop", *call.names, "--wait"], ["resource", "start", *call.names]]


def maintenance(_session: Session, call: Call) -> list[Words]:
    """crmsh also takes true and false."""
    switch = {"true": "on", "false": "off"}
    states = [switch.get(word.lower(), word.lower()) for word in call.names[1:]]
    return [["resource", "maintenance", *call.names[:1], *states]]


def standby(_session: Session, call: Call) -> list[Words]:
    """A standby until the next reboot."""
    names = call.names[:-1] if call.names[-1:] == ["for"] and call.keywords else call.names
    return [["node", "standby", *names, *(["for", "reboot"] if "reboot" in call.keywords else [])]]


def remove(session: Session, call: Call) -> Reply:
    """`cluster remove --qdevice` removes the arbiter."""
    if not call.keywords:
        return None
    if call.names:
        raise Refused("cluster remove: name a node or --qdevice, not both")
    return [removal_words(session.status())]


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
        return None
    names = [name for name in call.names if session.cib().find(name) is not None]
    return [["configure", "delete", *names, "--force"]] if names else Answer()


def save(session: Session, call: Call) -> list[Words]:
    """crmsh has the file behind the selection, hashell before it. Both are understood."""
    names = call.names
    first = names[0] if names else ""
    if first == "changed" or first.startswith(("type:", "tag:", "related:")) or session.cib().find(first):
        names = [names[-1], *names[:-1]]
    return [["configure", "save", *names, *call.keywords]] if names else [["configure", "save"]]


def preview(_session: Session, call: Call) -> list[Words]:
    """`ptest`, also with the scores."""
    return [["configure", "preview"], *([["resource", "scores"]] if "scores" in call.keywords else [])]


def graph(_session: Session, call: Call) -> list[Words]:
    """`graph dot FILE FORMAT`. In hashell the name of the file tells the format."""
    names = call.names
    if names[:1] != ["dot"]:
        return [["configure", "graph", *names]]
    form = names[2] if len(names) > 2 else "dot"
    if len(names) > 1 and not names[1].endswith(f".{form}"):
        raise Refused(f"configure graph: the file name determines the format: use {names[1]}.{form}")
    return [["configure", "graph", *names[1:2]]]
