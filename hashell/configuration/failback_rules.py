"""`resource failback R auto|manual`: the stickiness and the rules with which the cluster fails back by itself, or not.

The stickiness of all resources that must run together counts, so all of them get it. `manual` deletes whatever else
`auto` has written: the rule of a window, a location for the home, and a shorter interval of Pacemaker.
"""

from __future__ import annotations

import time
from bisect import bisect_left
from calendar import timegm
from collections.abc import Iterable, Iterator
from itertools import pairwise
from typing import Final

import msgspec
from msgspec.structs import replace

from hashell.configuration.changes import set_at_once
from hashell.configuration.lifetimes import moment_of, now_of
from hashell.configuration.objects import resource_of
from hashell.errors import Refused
from hashell.outcomes import Message
from hashell.planning.failback.away import away_from_home
from hashell.planning.failback.failovers import read_past
from hashell.planning.failback.homes import dependents_of, primaries_of, seats
from hashell.session.session import Session
from hashelld.cib.diff import difference
from hashelld.cib.document import DEFAULT_SETS, PROPERTY, Cib, Properties
from hashelld.cib.edit import Delete, Put, apply
from hashelld.cib.moves import is_move
from hashelld.cib.properties import RECHECK, is_set, properties
from hashelld.cib.resources import members_of, outermost_of
from hashelld.cib.view import ClusterView
from hashelld.model.constraint import Location
from hashelld.model.duration import format_duration
from hashelld.model.ids import ConstraintId, ResourceId
from hashelld.model.resource import AttributeSet, NvPair, Resource, value_of, with_value
from hashelld.model.rule import Condition, DateSpan, DateTest, Rule
from hashelld.model.score import INFINITY, Score, format_score, parse_score
from hashelld.model.wording import listed
from hashelld.policy.active import observed
from hashelld.policy.placing.location_scores import apply_locations
from hashelld.policy.placing.read_colocations import read_colocations
from hashelld.policy.state.items import Item
from hashelld.policy.state.stages import Kind


STICKINESS: Final = "resource-stickiness"
RECHECK_MS: Final = 60_000
DAY_MINUTES: Final = 24 * 60
HOME_SCORE: Final = 100
ZONE_YEARS: Final = 10
"""For so many years, a window follows the changes of the clocks."""
_WINDOW, HOME, RECHECK_ID = "-failback-window", "-failback-home", "failback-recheck"


class Hours(msgspec.Struct, frozen=True):
    """A part of each day, in minutes after midnight. It goes over midnight if it ends before it begins."""

    begin: int
    end: int

    def __str__(self) -> str:
        return " and ".join(f"{minute // 60:02}:{minute % 60:02}" for minute in (self.begin, self.end))

    @property
    def length_ms(self) -> int:
        """How long it lasts."""
        return (self.end - self.begin) % DAY_MINUTES * 60_000

    def shifted(self, minutes: int) -> Hours:
        """The same hours on a clock that is ahead by so many minutes."""
        return Hours((self.begin + minutes) % DAY_MINUTES, (self.end + minutes) % DAY_MINUTES)

    def rule(self) -> Rule:
        """A rule that holds from the beginning until just before the end."""
        parts = [(self.begin, self.end)] if self.begin < self.end else [(self.begin, DAY_MINUTES), (0, self.end)]
        return _any_of(
            DateTest(operation="date_spec", spec=DateSpan(fields=one)) for part in parts for one in _specs(*part)
        )


def _in_utc(hours: Hours, now_ms: int, notes: list[str]) -> Rule:
    """A rule for these hours of this machine's clock. It spells out when that changes, so no DC needs the zone."""
    year = time.gmtime(now_ms / 1000).tm_year
    begin, end = (timegm((one, 1, 1, 0, 0, 0)) for one in (year, year + ZONE_YEARS))
    changes = list(_clock_changes(begin, end))
    if not changes:
        utc = hours.shifted(-_offset(begin))
        if utc != hours:
            notes.append(f"The rule says between {utc} UTC.")
        return utc.rule()
    periods = {_offset(begin): [DateTest(operation="lt", end=moment_of(changes[0] * 1000))]}
    for start, following in pairwise(changes):
        period = DateTest(operation="in_range", start=moment_of(start * 1000), end=moment_of((following - 1) * 1000))
        periods.setdefault(_offset(start), []).append(period)
    last = DateTest(operation="gt", start=moment_of((changes[-1] - 1) * 1000))
    periods.setdefault(_offset(changes[-1]), []).append(last)
    notes.append(f"The rule is in UTC, and follows this machine's daylight saving time until {year + ZONE_YEARS}.")
    seasons = (
        Rule(conditions=(hours.shifted(-offset).rule(), _any_of(tests)), operator="and")
        for offset, tests in periods.items()
    )
    return _any_of(seasons)


def _any_of(conditions: Iterable[Condition]) -> Rule:
    all_ = tuple(conditions)
    return Rule(conditions=all_, operator="or" if len(all_) > 1 else None)


def _offset(at_s: int) -> int:
    """The minutes by which this machine's clock is ahead of UTC."""
    return time.localtime(at_s).tm_gmtoff // 60


def _clock_changes(begin_s: int, end_s: int) -> Iterator[int]:
    """The first second of each new offset."""
    for day, following in pairwise(range(begin_s, end_s, DAY_MINUTES * 60)):
        if (old := _offset(day)) != _offset(following):
            yield day + bisect_left(range(day, following), 1, key=lambda at: abs(_offset(at) - old))


def _specs(begin: int, end: int) -> Iterator[tuple[tuple[str, str], ...]]:
    """The fields of a `date_spec` for the rest of the first hour, the whole hours, and the beginning of the last."""
    while begin < end:
        hour, minute = divmod(begin, 60)
        if not minute and end - begin >= 60:
            yield (("hours", _range(hour, end // 60 - 1)),)
            begin = end - end % 60
        else:
            until = min(end, (hour + 1) * 60)
            yield ("hours", str(hour)), ("minutes", _range(minute, (until - 1) % 60))
            begin = until


def _range(first: int, last: int) -> str:
    return str(first) if first == last else f"{first}-{last}"


def set_failback(session: Session, name: str, *, is_auto: bool, hours: Hours | None = None) -> Message:
    """Let the cluster fail a resource back by itself, always or in these local hours; or leave that to `failback`."""
    before = session.applied().cib
    top = outermost_of(before, resource_of(before, name).id)
    view = replace(session.view(), cib=before)
    together = _together(view, top)
    cib = _without_windows(before, together)
    notes: list[str] = []
    if not is_auto:
        homes = (f"{one.id}{HOME}" for one in together)
        cib = apply(cib, tuple(Delete(home) for home in homes if cib.find(home) is not None))
    elif not _pull(together):
        home = _home(session, view, together[0])
        cib = apply(cib, (Put(home),))
        notes.append(f"No constraint named its home, so {home.id} now prefers {home.node}.")
    if is_auto and hours is None:
        cib = _with_stickiness(cib, together, 0, notes)
    else:
        cib = _holding(replace(view, cib=cib), top, notes)
    if hours is not None:
        cib = _with_window(session, cib, together, hours, notes)
    elif not any(has_window(one) for one in cib.resources):
        cib = _with_recheck(cib, None)
    if len(together) > 1:
        notes.append(f"This also applies to {listed(one.id for one in together[1:])}, which must run with it.")
    if not is_auto:
        text = f"{top} stays where it is after a failover, until: failback {top}"
    else:
        when = "as soon as that is ready" if hours is None else f"only between {hours}"
        text = f"{top} goes back to its home by itself, {when}."
    edits = difference(before, cib)
    said = set_at_once(session, edits, "")
    data = {**said.data, "resource": top, "failback": "auto" if is_auto else "manual"}
    return replace(said, text="\n".join((text, *notes)) if edits else f"Nothing to change: {text}", data=data)


def _together(view: ClusterView, name: str) -> list[Item]:
    """The resource, then the others that move with it; with the scores of their locations, except those of `move`."""
    moves = (one.id for one in view.cib.constraints if is_move(one.id))
    situation = observed(replace(view, cib=apply(view.cib, tuple(Delete(one) for one in moves))))
    read_colocations(situation)
    apply_locations(situation)
    found = [situation.by_id[name]]
    for known in found:
        others = (*primaries_of(known), *dependents_of(known))
        found += [one for one in dict.fromkeys(others) if one not in found and not _is_everywhere(one)]
    return found


def _is_everywhere(top: Item) -> bool:
    """A plain clone has an instance wherever its dependents go, and does not move with them."""
    return top.kind is Kind.CLONE and not top.is_promotable


def _pull(together: list[Item]) -> Score:
    """The most by which constraints can prefer one node to another for these resources."""
    total = 0
    for top in together:
        parts = top.children if top.kind is Kind.GROUP else [top]
        tables = [*(part.table for part in parts), *(table for _name, table in top.promotion_scores)]
        for table in tables:
            scores = [0, *(score for score in table.scores.values() if score > -INFINITY)]
            total += max(scores) - min(scores)
        ties = (tie for part in dict.fromkeys((top, *parts)) for tie in (*part.ties_with, *part.ties_of))
        total += sum(abs(tie.score) for tie in ties if not tie.is_mandatory)
    return total


def _home(session: Session, view: ClusterView, top: Item) -> Location:
    """A location for a home that only the past names: the cluster itself goes by constraints."""
    past = read_past(session.client, session.status(), view.cib)
    away = (one for one in away_from_home(view, past) if one.resource == top.id)
    situation = observed(view)
    present = [situation.node_id(at) for at in seats(top, is_role=top.is_promotable)]
    home = next((one.home for one in away if one.is_role == top.is_promotable), next(iter(present), None))
    if home is None or len(present) > 1 or top.is_promotable:
        line = f"constraint location {top.id} prefers {home or 'NODE'}={HOME_SCORE}"
        if top.is_promotable:
            line = f"configure location {top.id}-home {top.id} role=Promoted {HOME_SCORE}: {home or 'NODE'}"
        why = f"No constraint names a home for {top.id}, so the cluster would not know where to move it."
        raise Refused(f"{why} Name one first: {line}")
    return Location(id=ConstraintId(f"{top.id}{HOME}"), resource=ResourceId(top.id), node=home, score=str(HOME_SCORE))


def _holding(view: ClusterView, name: str, notes: list[str]) -> Cib:
    """The configuration with a stickiness that outweighs the preferences; a finite one lets `resource move` work."""
    together = _together(view, name)
    pull = _pull(together)
    holding = [top for top in together if not top.is_promotable]
    if not holding and together[0].promotion_scores:
        raise Refused(
            f"Stickiness does not hold a promoted role: the location {together[0].promotion_scores[0][0]} decides "
            f"where {name} is promoted. Without it, the role stays where it is until: failback {name}"
        )
    holding = holding or together
    if sum(min((part.stickiness for part in top.primitives()), default=0) for top in holding) > min(pull, INFINITY - 1):
        return view.cib
    return _with_stickiness(view.cib, holding, min(10 ** max(len(str(pull)), 2), INFINITY), notes)


def _bearers(cib: Cib, together: list[Item]) -> Iterator[Resource]:
    """The outermost resources, and those inside that have a stickiness of their own, which would win."""
    for top in together:
        yield resource_of(cib, top.id)
        for name in members_of(cib, top.id):
            inner = resource_of(cib, name)
            template = cib.find(getattr(inner, "template", None) or "")
            sets = (*inner.meta, *(template.meta if isinstance(template, Resource) else ()))
            if value_of(sets, STICKINESS) is not None:
                yield inner


def _with_stickiness(cib: Cib, together: list[Item], score: Score, notes: list[str]) -> Cib:
    value = "INFINITY" if score >= INFINITY else format_score(score)
    changed = []
    for one in _bearers(cib, together):
        old = value_of(one.meta, STICKINESS)
        if old != value:
            changed.append(Put(replace(one, meta=with_value(one.meta, STICKINESS, value))))
            notes.append(f"{STICKINESS} of {one.id} is now {value}{'' if old is None else f' (it was {old})'}.")
    return apply(cib, tuple(changed))


def has_window(resource: Resource) -> bool:
    """Does it fail back only in some hours?"""
    return any(map(_is_window, resource.meta))


def _is_window(meta: AttributeSet) -> bool:
    """Is this the set that `_with_window` writes? Its id does not tell: `configure edit` does not show or keep it."""
    tests = [test for rule in meta.rules for test in rule.conditions]
    return (
        parse_score(meta.score or "0") == INFINITY
        and [pair.name for pair in meta.pairs] == [STICKINESS]
        and bool(tests)
        and all(map(_names_hours, tests))
    )


def _names_hours(test: Condition) -> bool:
    """Is it a `date_spec`, or the rule of a season, which begins with one?"""
    if isinstance(test, Rule):
        return any(map(_names_hours, test.conditions[:1]))
    return isinstance(test, DateTest) and test.spec is not None


def _without_windows(cib: Cib, together: list[Item]) -> Cib:
    parts = (resource_of(cib, name) for top in together for name in (top.id, *members_of(cib, top.id)))
    edits = (
        Put(replace(part, meta=tuple(one for one in part.meta if not _is_window(one))))
        for part in parts
        if has_window(part)
    )
    return apply(cib, tuple(edits))


def _with_window(session: Session, cib: Cib, together: list[Item], hours: Hours, notes: list[str]) -> Cib:
    """No stickiness in these hours. Pacemaker reads rules in local time, hashelld in UTC."""
    if session.view().is_of_pacemaker:
        cib, rule = _waking(cib, hours, notes), hours.rule()
    else:
        rule = _in_utc(hours, now_of(session), notes)
    window = AttributeSet((NvPair(STICKINESS, "0"),), score="INFINITY", rules=(rule,))
    edits = (
        Put(replace(one, meta=(*one.meta, replace(window, id=f"{one.id}{_WINDOW}")))) for one in _bearers(cib, together)
    )
    return apply(cib, tuple(edits))


def _waking(cib: Cib, hours: Hours, notes: list[str]) -> Cib:
    """Pacemaker does not wake up for a `date_spec`: it has to look often enough to notice the window."""
    if not 0 < properties(cib).recheck_ms <= hours.length_ms // 2:
        wanted = format_duration(min(RECHECK_MS, hours.length_ms // 4))
        cib = _with_recheck(cib, None)
        if is_set(cib, RECHECK):
            raise Refused(
                f"Pacemaker evaluates time rules only every {RECHECK}, and could miss these hours. "
                f"Choose a longer period, or first: configure property {RECHECK}={wanted}"
            )
        cib = _with_recheck(cib, wanted)
    notes.append(f"Pacemaker evaluates the rule every {format_duration(properties(cib).recheck_ms)} ({RECHECK}).")
    return cib


def _with_recheck(cib: Cib, value: str | None) -> Cib:
    """Set or delete our own value, which has its own id. A running Pacemaker 2.1 would not notice a new set."""
    name = DEFAULT_SETS[PROPERTY]
    main = cib.find(name)
    main = main if isinstance(main, Properties) else Properties(kind=PROPERTY, id=name)
    others = tuple(pair for pair in main.set.pairs if pair.id != RECHECK_ID)
    pairs = others if value is None else (*others, NvPair(RECHECK, value, id=RECHECK_ID))
    return cib if pairs == main.set.pairs else apply(cib, (Put(replace(main, set=replace(main.set, pairs=pairs))),))
