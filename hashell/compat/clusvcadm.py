"""`clusvcadm`: enable, disable, relocate, restart and freeze services."""

from __future__ import annotations

from typing import Final

from hashell.compat.clustat import VERSION
from hashell.compat.members import members
from hashell.compat.run import ERROR, Answer
from hashell.compat.services import Service, services
from hashell.errors import HashellError
from hashell.grammar.words import join
from hashell.run import run_line
from hashell.session.session import Session
from hashelld.agents.shims.options import HELP, Command, Known, Options
from hashelld.cib.properties import properties
from hashelld.model.ids import NodeId


_ACTIONS: Final = {
    "e": ("trying to enable", "resource start"),
    "d": ("disabling", "resource stop"),
    "s": ("stopping", "resource stop"),
    "R": ("trying to restart", "resource restart"),
    "Z": ("freezing", "resource unmanage"),
    "U": ("unfreezing", "resource manage"),
    "r": ("relocate", "resource move"),
    "M": ("migrate", "resource move"),
}
"""For each option: what rgmanager says that it does, and hashell's command."""
_MOVES: Final = ("r", "M")
_LOCKS: Final = {"l": ("maintenance on", "locked"), "u": ("maintenance off", "unlocked")}
OPTIONS: Final = Known(
    flags={"l": "-l", "S": "-S", "u": "-u", "version": "-v", "quiet": "-q", "domain": "-F", HELP: "-h -? --help"},
    valued={**{letter: f"-{letter}" for letter in _ACTIONS}, "member": "-m -n"},
    commands={
        "e": Command(("member", "quiet")),
        **dict.fromkeys(_MOVES, Command(("member", "quiet"))),
        **dict.fromkeys("dsRZU", Command(("quiet",), {"member": "it only names the member that gets the request"})),
        **dict.fromkeys("luS", Command(("quiet",))),
    },
    harmless={"domain": "the constraints always choose the node"},
    not_offered={"-c": "use hashell resource cleanup"},
)
USAGE: Final = """usage: clusvcadm -e SERVICE [-m MEMBER]    start it, on this member
       clusvcadm -d SERVICE                stop it until it is enabled again
       clusvcadm -s SERVICE                the same
       clusvcadm -r SERVICE [-m MEMBER]    move it
       clusvcadm -M SERVICE -m MEMBER      migrate a virtual machine
       clusvcadm -R SERVICE                restart it where it runs
       clusvcadm -Z SERVICE | -U SERVICE   freeze it (unmanaged), or unfreeze it
       clusvcadm -l | -u | -S              lock all services (maintenance), unlock them, or show whether they are locked
"""
NO_SERVICE: Final = 252
NOT_RUNNABLE: Final = 241
"""rgmanager's -4 and -15 as exit codes."""


def answer(session: Session, options: Options) -> Answer:
    """Carry out a call of clusvcadm, and wait for its effect."""
    if "version" in options:
        return Answer(f"{VERSION}\n")
    for letter, (line, told) in _LOCKS.items():
        if letter in options:
            run_line(session, line)
            return _quiet(Answer(f"Resource groups {told}\n"), options)
    if "S" in options:
        is_locked = properties(session.applied().cib).is_in_maintenance
        return _quiet(Answer(f"Resource groups {'locked' if is_locked else 'unlocked'}\n"), options)
    if options.command == HELP:
        return Answer(USAGE, code=ERROR)
    return _quiet(_act(session, options.command, options), options)


def _quiet(answer: Answer, options: Options) -> Answer:
    return Answer(err=answer.err, code=answer.code) if "quiet" in options else answer


def _act(session: Session, letter: str, options: Options) -> Answer:
    target, wanted = options.value("member"), options.value(letter) or ""
    if letter == "M" and target is None:
        return Answer("Migration requires a target cluster member\n", code=ERROR)
    if target is not None and all(one.name != target for one in members(session)):
        return Answer(f"'{target}' not in membership list\nNo matches for '{target}' found\n", code=ERROR)
    name = wanted if ":" in wanted else f"service:{wanted}"
    doing, line = _ACTIONS[letter]
    who = "Local machine" if target is None else f"Member {target}"
    begun = (
        f"Trying to {doing} {name}{f' to {target}' if target else ''}" if letter in _MOVES else f"{who} {doing} {name}"
    )
    service = _find(session, name)
    if service is None:
        return Answer(f"{begun}...Service does not exist\n", code=NO_SERVICE)
    chosen = NodeId(target) if target else _next_node(session, service) if letter == "r" else None
    if letter == "r" and chosen is None:
        return Answer(f"{begun}...Service not runnable\n", code=NOT_RUNNABLE)
    try:
        owner = _carry_out(session, f"{line} {join([service.resource])}", letter, service, chosen)
    except HashellError as failure:
        return Answer(f"{begun}...Failure\n", err=f"clusvcadm: {failure}\n", code=ERROR)
    return Answer(f"{begun}...Success\n{owner}")


def _next_node(session: Session, service: Service) -> NodeId | None:
    from hashell.planning.failback.preferred import next_node

    return next_node(session.view(), service.resource, service.owner)


def _find(session: Session, name: str) -> Service | None:
    """A service. Without a prefix, a virtual machine is found, too."""
    known = {one.name: one for one in services(session)}
    return known.get(name) or known.get(name.replace("service:", "vm:", 1))


def _carry_out(session: Session, line: str, letter: str, service: Service, target: NodeId | None) -> str:
    """Run hashell's command; returns where the service runs now, if rgmanager would tell."""
    if letter in _MOVES and service.owner != target:
        run_line(session, f"{line} {join([target or ''])}")
    elif letter not in _MOVES:
        run_line(session, line)
        session.forget()
        now = _find(session, service.name)
        if letter == "e" and target and now is not None and now.owner != target:
            run_line(session, join(["resource", "move", service.resource, target]))
    if letter not in ("e", "r"):
        return ""
    session.forget()
    now = _find(session, service.name)
    if now is None or now.owner is None:
        return ""
    warning = "" if target in (None, now.owner) else "Warning: "
    return f"{warning}{service.name} is now running on {now.owner}\n"
