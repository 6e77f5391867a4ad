"""Why a primitive fails on its nodes. The status and every command that has met a failure tell it with these words."""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping
from typing import Final

from hashell.planning.failures.output import FailureOutput, Output, has_output
from hashell.planning.failures.reported import Failure
from hashell.planning.failures.words import words_for
from hashell.planning.lacks import Lacks, Missing
from hashell.session.retry import NotYet, wait_until
from hashell.session.session import Session
from hashelld.cib.document import Cib
from hashelld.cib.resources import effective_agent
from hashelld.model.agents.units import may_be_unit
from hashelld.model.history import ActionResult
from hashelld.model.ids import NodeId, without_number
from hashelld.model.wording import listed


NODES_TOLD_MAX: Final = 3
_JOURNAL_MS: Final = 1_500
"""A node reads the journal of a unit only after it has reported the failure. A command waits so long for that."""
_INCIDENTAL: Final = re.compile(
    r"""\b(?:pid|process|thread)\W{0,3}\d+ | \[\d+\] | \d+\#\d+ | \b0x[\da-f]{8,}
      | \d+:\d\d:\d\d[.,\d]* | \b\d[\d.]*\ ?(?:ms|s|seconds|milliseconds)\b""",
    re.VERBOSE | re.IGNORECASE,
)
"""What differs between two runs that fail alike: process ids, addresses in memory, times and durations."""


def common_lack(lacks: Lacks, name: str, nodes: Iterable[NodeId]) -> Missing | None:
    """What all these nodes lack for a primitive."""
    each = [lacks.of(node, name) for node in sorted(nodes)]
    return each[0] if len({one and one.lack.name for one in each}) == 1 else None


def causes_of(cib: Cib, failures: Mapping[NodeId, ActionResult], lack: Missing | None, said: Output) -> tuple[str, ...]:
    """Why one operation of a primitive fails: one line, or one for each cause if the nodes differ. Newest first."""
    if lack is not None:
        return (lack.text,)
    alike: dict[str, tuple[str, list[str]]] = {}
    runs = [(node, result, said(node, result)) for node, result in list(failures.items())[:NODES_TOLD_MAX]]
    explained = {result.reason for _, result, output in runs if output}
    for node, result, output in runs:
        if not output and result.reason in explained:
            continue  # That node is still reading its journal, or has not answered.
        words = words_for(cib, result, output)
        alike.setdefault(_INCIDENTAL.sub("", words).replace(node, ""), (words, []))[1].append(node)
    if len(alike) == 1:
        return tuple(words for words, _ in alike.values())
    return tuple(f"{', '.join(sorted(nodes))}: {words}" for words, nodes in alike.values())


def failures_in_words(session: Session, failures: Iterable[Failure]) -> dict[str, str]:
    """For each primitive what has failed, and why: `start failed on node1 and node2: No space left on device`."""
    alike: dict[tuple[str, str], dict[NodeId, ActionResult]] = {}
    for node, result in sorted(failures, key=lambda failure: -failure[1].ended_ms):
        alike.setdefault((without_number(result.resource), result.operation), {}).setdefault(node, result)
    cib, lacks, said = session.applied().cib, Lacks(session.status()), _output(session, list(alike.values()))
    told: dict[str, list[str]] = {}
    for (name, operation), newest in reversed(alike.items()):
        causes = "; ".join(causes_of(cib, newest, common_lack(lacks, name, newest), said))
        told.setdefault(name, []).append(f"{operation} failed on {listed(sorted(newest))}: {causes}")
    return {name: "; ".join(texts) for name, texts in told.items()}


def _output(session: Session, failures: list[dict[NodeId, ActionResult]]) -> Output:
    """Ask the nodes. If a unit has only just failed, ask again until one of them has its lines."""
    status, cib = session.status(), session.applied().cib

    def is_awaited(result: ActionResult) -> bool:
        is_unit = may_be_unit(effective_agent(cib, cib.find(without_number(result.resource))))
        return is_unit and status.wall_ms - result.ended_ms < _JOURNAL_MS and has_output(session.client, status, cib)

    awaited = [newest for newest in failures if all(map(is_awaited, newest.values()))]

    def look() -> FailureOutput | NotYet:
        output = FailureOutput(session.client, status, cib)
        has_all = all(any(output.of(*failure) for failure in newest.items()) for newest in awaited)
        return output if has_all else NotYet()

    found = wait_until(look, _JOURNAL_MS / 1000, session.patience)
    return (FailureOutput(session.client, status, cib) if isinstance(found, NotYet) else found).of
