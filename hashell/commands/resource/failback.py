"""`resource failback`."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import Annotated, Final

from hashell.commands.failback import Home, WaitLonger, bring_home
from hashell.errors import NoSuch, Usage
from hashell.grammar.kinds import Kind, resource_candidates
from hashell.grammar.registry import command
from hashell.grammar.scope import Scope
from hashell.outcomes import Candidate, Outcome
from hashell.session.session import Session
from hashelld.cib.diagnostic import suggest


AUTO, MANUAL = "auto", "manual"
_MODES: Final = (
    Candidate(AUTO, "the cluster moves it back by itself"),
    Candidate(MANUAL, "it stays where it is until failback"),
)
_TIMES: Final = ("00:00", "02:00", "04:00", "06:00", "18:00", "22:00")
_USAGE: Final = "resource failback RESOURCE auto --between 02:00 04:00"


def _offer(scope: Scope, before: tuple[str, ...]) -> Iterator[Candidate]:
    if {AUTO, MANUAL}.isdisjoint(before[1:]):
        if len(before) == 1:
            yield from _MODES
        yield from resource_candidates(scope, before)
    elif len(before) < 4:
        meaning = "--between: from this time" if len(before) == 2 else "--between: until this time"
        yield from (Candidate(text, meaning) for text in _TIMES if text not in before)


Words = Annotated[
    str, Kind(name="resource", help="resources; or one, followed by auto or manual", offer=_offer, takes_patterns=True)
]
Between = Annotated[
    bool,
    Kind(name="flag", help="apply auto or manual only between these times of day", is_flag=True, may_take="FROM TO"),
]


@command(
    "resource",
    "failback",
    stops=True,
    examples=(
        "resource failback web",
        "resource failback web auto",
        "resource failback web auto --between 02:00 04:00",
        "resource failback web manual",
    ),
    in_web=True,
)
def resource_failback(
    session: Session,
    *resources: Words,
    node: Home | None = None,
    between: Between = False,
    wait: WaitLonger = False,
) -> Outcome:
    """Move resources home, or set their failback policy.

    With only resource names, this is the same as `failback`.

    With `auto` after a resource, the cluster moves the resource back as soon as its home node is ready: the stickiness
    is set to 0. With `manual`, the stickiness is set high enough to outweigh the location preferences. Both also apply
    to resources that must run with it.

    `auto --between 02:00 04:00` allows automatic failback only during these hours of each day, and `manual --between`
    only outside them. Give the times in this machine's local time; the period may span midnight.
    """
    times = resources[-2:] if between else ()
    names = resources[: len(resources) - len(times)]
    mode = names[-1] if len(names) > 1 and names[-1] in (AUTO, MANUAL) else ""
    names = names[:-1] if mode else names
    minutes = [_minute(one) for one in times]
    if between and len(names) != 1:
        raise Usage(f"--between takes one resource and two times: {_USAGE}")
    for name in reversed(names):
        _check(session, name)
    if not mode and not between:
        return bring_home(session, names, node)
    if len(names) > 1 or node is not None:
        raise Usage(f"{mode or AUTO} takes one resource, and no --node: resource failback {names[0]} {mode or AUTO}")
    from hashell.configuration.failback_rules import Hours, set_failback

    if not between:
        return set_failback(session, names[0], is_auto=mode == AUTO)
    if minutes[0] == minutes[1]:
        raise Usage(f"--between needs two different times. For all day: resource failback {names[0]} {mode or AUTO}")
    hours = Hours(*reversed(minutes)) if mode == MANUAL else Hours(*minutes)
    return set_failback(session, names[0], is_auto=True, hours=hours)


def _minute(text: str) -> int:
    """The minutes after midnight of `02:00`."""
    found = re.fullmatch(r"([01]?[0-9]|2[0-3]):([0-5][0-9])|24:00", text)
    if found is None:
        raise Usage(f"'{text}' is not a time of day. --between takes two: {_USAGE}")
    return int(found[1] or 0) * 60 + int(found[2] or 0)


def _check(session: Session, name: str) -> None:
    known = [one.text for one in resource_candidates(session)]
    if name in known:
        return
    if name in (AUTO, MANUAL):
        raise Usage(f"{name} comes last, after one resource: resource failback RESOURCE {name}")
    if name[:1].isdigit() and ":" in name:
        raise Usage(f"Times need --between: {_USAGE}")
    raise NoSuch(f"no resource '{name}'. {suggest(name, [*known, AUTO, MANUAL])}".strip())
