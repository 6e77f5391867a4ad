"""Why a resource runs where it does: each node with its score, and what the score is made of."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from hashell.configuration.objects import resource_of
from hashell.outcomes import Why
from hashell.outcomes.explanation import Contribution, Explanation, NodeScore
from hashell.planning.forecast.preview import explain_placement
from hashell.planning.hindrances import with_hindrances
from hashell.planning.tickets import tickets_of
from hashell.session.session import Session
from hashell.status.agent_words import agent_words
from hashell.status.outages import with_findings
from hashell.views.faults import Fault
from hashell.views.theme import Style
from hashell.views.why import hindrance_sentences, outputs
from hashell.web.pages.markup import Html, Inside, joined, path, tag
from hashell.web.pages.parts import Query, grid, node_link, object_link, resource_link, section, state, view_of
from hashell.web.values import Page, Viewer
from hashelld.cib.document import Cib
from hashelld.model.ids import ResourceId
from hashelld.model.score import INFINITY, format_score
from hashelld.model.wording import capitalized
from hashelld.wire.said import Said


def why_page(session: Session, _viewer: Viewer, _query: Query, name: str) -> Page:
    """The page."""
    cib = session.applied().cib
    resource_of(cib, name)
    found = explanation_of(session, name)
    back = tag("p", tag("a", f"← {name}", href=path("resource", name)))
    why = with_hindrances(session, Why(found, tickets=tickets_of(session.view(), name)))
    why = with_findings(session, why)
    problems = [tag("p", _problem(Fault(one)), class_="lead") for one in why.findings]
    hindrances = [tag("p", text) for text in hindrance_sentences(why)]
    pieces = {
        "view": view_of(session.status()),
        "summary": joined(*problems, tag("p", sentence(found), class_="lead"), *hindrances, back),
        "parts": _parts(found),
        "scores": section("Scores", _scores(found, found.scores, set(found.planned_on), cib)),
        "promotion": _promotion(found, cib),
        "said": _said(agent_words(session, ResourceId(name))),
    }
    return Page(title=f"Why {name}", pieces={key: str(piece) for key, piece in pieces.items()})


def explanation_of(session: Session, name: str) -> Explanation:
    """What `resource why` answers with."""
    return explain_placement(session, ResourceId(name), None).explanation


def sentence(explanation: Explanation) -> str:
    """`web runs on node1: …`."""
    colon = ":" if explanation.summary[:1].isdigit() else ""  # A number of instances, and not a verb.
    return f"{explanation.resource}{colon} {explanation.summary}"


def _problem(fault: Fault) -> str:
    step = ": ".join(filter(None, (capitalized(fault.summary.advice), fault.summary.command)))
    return f"{fault.line.removesuffix('.')}. {step}"


def _parts(explanation: Explanation) -> Html:
    if not explanation.parts:
        return joined()
    rows = (
        (resource_link(one.resource), one.role, node_link(one.node) if one.node else one.now or "", one.summary)
        for one in explanation.parts
    )
    return section("Parts", grid(("resource", "role", "node", "why"), rows, label="Parts"))


def _promotion(explanation: Explanation, cib: Cib) -> Html:
    if not explanation.promotion:
        return joined()
    promoted = {str(part.node) for part in explanation.parts if part.role == "Promoted"}
    return section("For the promoted role", _scores(explanation, explanation.promotion, promoted, cib))


def _said(words: tuple[Said, ...]) -> Html:
    if not words:
        return joined()
    rows = (
        (heading, tag("ul", [tag("li", line) for line in lines], class_="plain")) for heading, lines in outputs(words)
    )
    return section("Last output of the agents", grid(("operation", "output"), rows, label="Last output of the agents"))


def _scores(explanation: Explanation, scores: Iterable[NodeScore], chosen: set[str], cib: Cib) -> Html:
    rows = [_row(explanation, score, score.node in chosen, cib) for score in scores]
    return grid(("node", "score", "so", "made of"), rows, label="Scores of the nodes")


def _row(explanation: Explanation, score: NodeScore, is_chosen: bool, cib: Cib) -> tuple[Inside, ...]:  # noqa: FBT001
    style = Style.GOOD if is_chosen else Style.BAD if score.total <= -INFINITY else Style.DIM
    runs = "runs here" if score.node in explanation.running_on else "will run here" if is_chosen else ""
    parts = [tag("li", one) for one in _made_of(score, cib)]
    word = state(runs, style) if runs else tag("span", score.why_not, class_="dim")
    return node_link(score.node), tag("b", format_score(score.total)), word, tag("ul", parts, class_="plain")


def _made_of(score: NodeScore, cib: Cib) -> Iterator[Inside]:
    for part in score.contributions:
        yield joined(tag("b", format_score(part.score)), " ", _source(part, cib))
    if score.note:
        yield score.note


def _source(part: Contribution, cib: Cib) -> Html:
    """Where a part of a score comes from; a constraint leads to its text."""
    words = part.source.split(" ")
    linked = [object_link(word) if cib.find(word) is not None else word for word in words]
    return joined(*(piece for word in linked for piece in (word, " ")))
