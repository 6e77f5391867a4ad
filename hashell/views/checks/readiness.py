"""Show whether the cluster would survive: the verdict, a row for each loss, and what the times are made of."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Final

from hashell.outcomes import Readiness
from hashell.outcomes.readiness import Fate, FateKind, Loss, LossKind, Survival
from hashell.views.checks.deep_check import render_deep_check
from hashell.views.layout import Cell, columns, one_line, paragraph
from hashell.views.theme import Style, Theme
from hashelld.model.wording import by_count, shortened


NAMES_MAX: Final = 4
"""More names than these are counted, unless the losses were asked for by name."""
_MARKS: Final = {
    Survival.SURVIVES: ("on", Style.GOOD),
    Survival.WEAKENED: ("off", Style.WARN),
    Survival.FAILS: ("bad", Style.BAD),
    Survival.UNEXAMINED: ("dot", Style.DIM),
}
_VERBS: Final = {
    FateKind.DOWN: ("is down", "are down"),
    FateKind.NOT_PROMOTED: ("is promoted nowhere", "are promoted nowhere"),
    FateKind.MOVES: ("moves to", "move to"),
    FateKind.PROMOTED: ("is promoted on", "are promoted on"),
    FateKind.RESTARTS: ("restarts on", "restart on"),
    FateKind.STARTS: ("starts on", "start on"),
    FateKind.GOES_ON: ("keeps running on", "keep running on"),
}


def render_readiness(readiness: Readiness, theme: Theme) -> list[str]:
    """The verdict, the table of losses, and the notes."""
    lines = paragraph(theme, one_line(readiness.verdict), indent="  ", first="")
    word = theme.paint(readiness.word, Style.GOOD if readiness.is_ready else Style.BAD)
    lines[0] = lines[0].replace(readiness.word, word, 1)
    if readiness.losses:
        has_times = any(loss.after_ms is not None for loss in readiness.losses)
        heading = ("", "if this is lost", "then", "back after" if has_times else "")
        rows = [[Cell(text, Style.DIM) for text in heading]]
        for name, loss, (first, *rest) in rows_of(readiness):
            mark, style = _MARKS[loss.survival]
            rows.append([Cell(theme.mark(mark), style), Cell(name, Style.NAME), *first])
            rows += ([Cell(""), Cell(""), *cells] for cells in rest)
        lines += ["", *columns(theme, rows, indent="")]
    if readiness.deep is not None:
        lines += ["", *render_deep_check(readiness.deep, theme)]
    below = [line for text in remarks(readiness) for line in paragraph(theme, one_line(text), indent="  ", first="")]
    return [*lines, "", *below] if below else lines


def rows_of(readiness: Readiness) -> Iterator[tuple[str, Loss, list[list[Cell]]]]:
    """Each loss with its name and its rows: what happens, and after how long."""
    for name, loss in _merged(readiness):
        yield name, loss, list(_told(loss, is_detailed=readiness.is_detailed))


def remarks(readiness: Readiness) -> list[str]:
    """The sentences below the table."""
    return [*_times(readiness), *(f"Note: {note}." for note in readiness.notes)]


def about(span_ms: int) -> str:
    """A time that is an estimate: `0.7 s`, `12 s`, `3 min`."""
    if span_ms < 9_950:
        return f"{max(span_ms, 100) / 1000:.1f} s"
    return f"{round(span_ms / 1000)} s" if span_ms < 180_000 else f"{round(span_ms / 60_000)} min"


def some(names: Sequence[str]) -> str:
    """`a and b`, or `a, b, c and 12 more`."""
    return shortened(names, NAMES_MAX)


def sentences(fates: Sequence[Fate], *, is_detailed: bool = False) -> Iterator[tuple[str, list[Fate]]]:
    """What becomes of services, the worst first: one sentence for all that have the same fate."""
    alike: dict[tuple[object, ...], list[Fate]] = {}
    for fate in sorted(fates, key=lambda fate: list(_VERBS).index(fate.kind)):
        key = (fate.kind, fate.why) if fate.kind.is_down else (fate.kind, fate.nodes)
        alike.setdefault((fate.service,) if is_detailed else key, []).append(fate)
    for group in alike.values():
        first = group[0]
        where = "" if first.kind.is_down else f" {some(first.nodes)}"
        yield f"{some([fate.service for fate in group])} {by_count(len(group), *_VERBS[first.kind])}{where}", group


def _merged(readiness: Readiness) -> Iterator[tuple[str, Loss]]:
    """The losses with their names. If each node has a device of its own, these share a row."""
    plain = [loss for loss in readiness.losses if loss.kind is LossKind.DEVICE and not loss.fails and not loss.services]
    plain = plain if len(plain) > 2 and not readiness.is_detailed else []
    yield from ((loss.called, loss) for loss in readiness.losses if loss not in plain)
    for survival in dict.fromkeys(loss.survival for loss in plain):
        first, *more = (loss for loss in plain if loss.survival is survival)
        text = "the nodes that rely on it could not be fenced" if survival is Survival.WEAKENED else ""
        shared = Loss(kind=first.kind, name="", survival=survival, text=text)
        yield (f"1 of {len(more) + 1} devices", shared) if more else (first.called, first)


def _told(loss: Loss, *, is_detailed: bool) -> Iterator[list[Cell]]:
    """What happens, and after how long; then what to do."""
    bad = Style.BAD if loss.fails else Style.PLAIN
    if loss.survival is Survival.UNEXAMINED:
        yield [Cell("not examined", Style.DIM)]
    elif loss.text and (loss.services or loss.kind is LossKind.LINK or loss.fails):
        yield [Cell(loss.text, bad), _time(None if loss.services else loss.after_ms)]
    elif not loss.services:
        yield [Cell(f"services keep running, but {loss.text}" if loss.text else "services keep running")]
    told = list(sentences(loss.services, is_detailed=is_detailed))
    advice = [loss.advice] if loss.advice else []
    for text, group in told if is_detailed else _shortened(told):
        why = group[0].why if group[0].why != loss.text else ""
        times = [fate.after_ms for fate in group if fate.after_ms is not None and fate.kind is not FateKind.GOES_ON]
        style = bad if group[0].kind.is_down else Style.PLAIN
        yield [Cell(f"{text}: {why}" if why else text, style), _time(max(times, default=None))]
        advice += [fate.advice for fate in group if fate.advice]
    for one in list(dict.fromkeys(advice))[: None if is_detailed else NAMES_MAX]:
        yield [Cell(f"to do: {one}", Style.WARN if loss.fails else Style.DIM)]


def _shortened(told: list[tuple[str, list[Fate]]]) -> Iterator[tuple[str, list[Fate]]]:
    """Of many sentences, those about services that stay down and those about the others are each summed up."""
    for is_down, rest in ((True, "more are down"), (False, "services recover or keep running")):
        some_ = [one for one in told if one[1][0].kind.is_down is is_down]
        if len(some_) <= NAMES_MAX:
            yield from some_
            continue
        shown = NAMES_MAX - 1 if is_down else 0
        yield from some_[:shown]
        others = [
            Fate(service=f.service, kind=f.kind, after_ms=f.after_ms) for _, group in some_[shown:] for f in group
        ]
        yield f"{len(others)} {rest}", others


def _time(span_ms: int | None) -> Cell:
    return Cell("" if span_ms is None else about(span_ms))


def _times(readiness: Readiness) -> Iterator[str]:
    timed = [loss for loss in readiness.losses if loss.waits and loss.cause != "only-link"]
    for loss in timed if readiness.is_detailed else sorted(timed, key=lambda loss: -(loss.after_ms or 0))[:1]:
        parts = ", ".join(f"{wait.what} {about(wait.ms)}" for wait in loss.waits)
        yield f"Time for {loss.called}: {parts}."
    if readiness.assumed:
        yield f"Not measured yet, assumed to be 1 s each: {some(readiness.assumed)}."
