"""What `resource why` adds to the scores: the commands that let a resource run, and what rules have seen."""

from __future__ import annotations

from collections.abc import Iterator

from msgspec.structs import replace

from hashell.language.format_sets import Ids, format_rule
from hashell.outcomes import RuleTested, Why
from hashell.planning.obstacles.find import missed_goals
from hashell.planning.obstacles.words import obstacles_of
from hashell.planning.unlinked import observed_around
from hashell.session.goals import Goal, Want
from hashell.session.session import Session
from hashelld.cib.resources import is_promotable
from hashelld.model.constraint import Location
from hashelld.model.rule import attributes_in
from hashelld.policy.placing.location_scores import role_source_of, source_of
from hashelld.policy.state.situation import Situation


def with_hindrances(session: Session, why: Why) -> Why:
    """Obstacles are those of the cluster as it is, so a draft has none."""
    view, name = session.view(), why.explanation.resource
    seen = observed_around(view, [name])
    wants = (Want.RUNNING, Want.PROMOTED) if is_promotable(view.cib, name) else (Want.RUNNING,)
    missed = () if session.is_dirty else missed_goals(session, [Goal(want, name) for want in wants], seen=seen)
    why = replace(why, obstacles=obstacles_of([one for one in missed if one.is_explained]))
    return replace(why, rules=tuple(_rules(seen, why)))


def _rules(seen: Situation, why: Why) -> Iterator[RuleTested]:
    """The locations whose rules lower a score of the resource, or hold back what it needs."""
    scores = (*why.explanation.scores, *why.explanation.promotion)
    sources = {part.source for score in scores for part in score.contributions if part.score < 0}
    sources |= {source_of(one.object) for one in why.obstacles}
    ruled = (one for one in seen.cib.constraints if isinstance(one, Location) and one.rules)
    found = [one for one in ruled if sources & {source_of(one.id), role_source_of(one.id)}]
    for one in found:
        names = sorted(set(attributes_in(one.rules)) - {"#uname"})
        values = {str(node.id): {name: node.attributes.get(name) for name in names} for node in seen.nodes if names}
        yield RuleTested(one.id, " ".join(format_rule(rule, Ids(frozenset())) for rule in one.rules), values)
