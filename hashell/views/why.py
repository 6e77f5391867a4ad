"""Explain why a resource runs where it does."""

from __future__ import annotations

from collections.abc import Iterable

from hashell.outcomes import RuleTested, Why
from hashell.outcomes.explanation import Explanation, NodeScore, PartExplained
from hashell.outcomes.obstacles import Obstacle
from hashell.outcomes.status import TicketLine
from hashell.views.findings import render_findings
from hashell.views.layout import Cell, columns, one_line, paragraph
from hashell.views.theme import Style, Theme
from hashell.views.times import local_time
from hashelld.model.score import INFINITY, format_score
from hashelld.model.wording import capitalized, listed
from hashelld.wire.said import Said


def render_why(why: Why, theme: Theme) -> list[str]:
    """What is wrong, the reason for its place in one sentence, its parts, and the scores."""
    found = why.explanation
    lines = [line for one in why.findings for line in render_findings([one], theme)]
    if lines:
        lines.append("")
    lines += paragraph(theme, one_line(f"{found.resource} {found.summary}"))
    for text in hindrance_sentences(why):
        lines += paragraph(theme, one_line(text))
    if found.parts:
        lines += ["", theme.paint("Parts", Style.HEADING), *columns(theme, (_part(p, theme) for p in found.parts))]
    if found.scores:
        heading = [theme.paint("Scores", Style.HEADING)] if found.parts or found.promotion else []
        lines += ["", *heading, *columns(theme, _scores(found, found.scores, theme))]
    if found.promotion:
        rows = _promotions(found, theme)
        lines += ["", theme.paint("For the promoted role", Style.HEADING), *columns(theme, rows)]
    if why.said:
        lines += ["", theme.paint("Last output of the agents", Style.HEADING), *output_lines(why.said, theme)]
    return lines


def hindrance_sentences(why: Why) -> tuple[str, ...]:
    """The tickets, the rules, and the obstacles that are not told otherwise."""
    return (*map(_ticket_sentence, why.tickets), *map(_rule_sentence, why.rules), *map(str, new_obstacles(why)))


def new_obstacles(why: Why) -> tuple[Obstacle, ...]:
    """Those that neither the summary nor a finding names. After failures, the finding knows if a cleanup is next."""
    told = (why.explanation.summary, *(f"{one.brief.command} {one.brief.outlook}" for one in why.findings))
    kinds = ("ticket", "failure") if any(one.brief.words for one in why.findings) else ("ticket",)
    others = (one for one in why.obstacles if one.kind not in kinds)
    return tuple(one for one in others if not any(one.command in text for text in told))


def output_lines(said: Iterable[Said], theme: Theme) -> list[str]:
    """What agents have said, below headings."""
    lines = []
    for heading, output in outputs(said):
        lines += [theme.paint(row, Style.DIM) for row in paragraph(theme, one_line(heading), indent="  ")]
        lines += [row for line in output for row in paragraph(theme, one_line(line), indent="    ")]
    return lines


def _rule_sentence(rule: RuleTested) -> str:
    alike: dict[str, list[str]] = {}
    for node, values in rule.values.items():
        seen = listed(f"{name} is {'not set' if value is None else value}" for name, value in values.items())
        alike.setdefault(seen, []).append(node)
    each = "".join(f" On {listed(nodes)}, {seen}." for seen, nodes in alike.items())
    return f"The location {rule.location} has the {rule.text}.{each}"


def _ticket_sentence(one: TicketLine) -> str:
    """The state of a ticket, and what to do about it."""
    return f"The ticket {one.ticket} {one.told}. {capitalized(one.advice)}".strip()


def outputs(said: Iterable[Said]) -> Iterable[tuple[str, tuple[str, ...]]]:
    """Each output once, with a heading such as `monitor of db on node1 and node2, 2026-12-26 12:31:07`."""
    alike: dict[tuple[str, tuple[str, ...]], list[Said]] = {}
    for one in said:
        alike.setdefault((one.resource, tuple(dict.fromkeys(one.lines))), []).append(one)
    for (resource, lines), runs in alike.items():
        names = ("probe" if one.operation == "monitor" and not one.interval_ms else one.operation for one in runs)
        operations, nodes = listed([*dict.fromkeys(names)]), listed(sorted({one.node for one in runs}))
        yield f"{operations} of {resource} on {nodes}, {local_time(max(one.ended_ms for one in runs))}", lines


def _part(part: PartExplained, theme: Theme) -> list[Cell]:
    is_up = part.node is not None
    where = part.node or part.now or ""
    if part.now is not None and part.node is not None and part.now != part.node:
        where = f"{part.now} {theme.mark('arrow')} {part.node}"
    role = part.role if part.now_role == part.role else f"{part.now_role} {theme.mark('arrow')} {part.role}"
    return [
        Cell(theme.mark("on" if is_up else "off"), Style.GOOD if is_up else Style.DIM),
        Cell(part.resource, Style.NAME),
        Cell(role),
        Cell(where),
        Cell(part.summary, Style.DIM),
    ]


def _scores(explanation: Explanation, scores: Iterable[NodeScore], theme: Theme) -> Iterable[list[Cell]]:
    for score in scores:
        is_planned = score.node in explanation.planned_on
        runs = "runs here" if score.node in explanation.running_on else ""
        yield [
            Cell(theme.mark("on" if is_planned else "off"), Style.GOOD if is_planned else Style.DIM),
            *_score(score),
            Cell(runs, Style.DIM),
            Cell(_made_of(score)),
        ]


def _promotions(explanation: Explanation, theme: Theme) -> Iterable[list[Cell]]:
    promoted = {part.node for part in explanation.parts if part.role == "Promoted"}
    for score in explanation.promotion:
        is_chosen = score.node in promoted
        yield [
            Cell(theme.mark("on" if is_chosen else "off"), Style.GOOD if is_chosen else Style.DIM),
            *_score(score),
            Cell(_made_of(score)),
        ]


def _score(score: NodeScore) -> list[Cell]:
    style = Style.GOOD if score.total > 0 else Style.BAD if score.total <= -INFINITY else Style.PLAIN
    return [Cell(score.node, Style.NAME), Cell(format_score(score.total), style)]


def _made_of(score: NodeScore) -> str:
    parts = [f"{format_score(part.score)} {part.source}" for part in score.contributions]
    return ", ".join([*parts, score.note] if score.note else parts)
