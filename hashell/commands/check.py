"""The command `check`: the cluster's state for Nagios, Icinga, Checkmk and their like."""

from __future__ import annotations

from typing import Annotated, Final

from hashell.errors import HashellError, NoSuch, Refused, TimedOut, Unreachable
from hashell.grammar.kinds import BadWord, Kind, always, choice, node_candidates, resource_candidates, span
from hashell.grammar.offers import Hint, pair
from hashell.grammar.registry import command
from hashell.outcomes import Checked, CheckState
from hashell.session.session import Session
from hashell.session.source import source_of
from hashell.status.findings.labels import KINDS
from hashell.status.monitoring.ranges import Range, parse_range
from hashell.status.monitoring.time_limit import time_limit
from hashell.status.monitoring.verdict import judge
from hashell.status.overview import report
from hashelld.cib.document import Cib
from hashelld.cib.resources import members_of


TIMEOUT_MS: Final = 8_000
"""Monitoring systems wait for ten seconds."""
_SHORT: Final = {"nodes": "nodes_online", "resources": "resources_running"}
_FIGURES: Final = ("nodes_online", "resources_running", "failures", "quorum_margin")


def _threshold(text: str) -> tuple[str, Range]:
    name, _, written = text.partition("=")
    name = _SHORT.get(name, name)
    found = parse_range(written)
    if found is None or name not in _FIGURES:
        raise BadWord(f"expected FIGURE=RANGE, such as nodes=3: for at least 3; figures: {', '.join(_FIGURES)}")
    return name, found


def _threshold_kind(state: str) -> Kind:
    about = f"{state} if a value is outside a range; nodes=3: means fewer than 3 nodes"
    ranges = (Hint("RANGE", "3: is at least 3, 5 is at most 5, 2:4 is between them"),)
    figures = (pair(name, name.replace("_", " "), ranges) for name in _FIGURES)
    return Kind(name="figure=range", help=about, parse=_threshold, offer=always(*figures), is_repeatable=True)


_IGNORED: Final = Kind(
    name="kind",
    help=f"leave out findings of this kind: {', '.join(KINDS)}",
    parse=choice(*KINDS).parse,
    offer=choice(*(f"{kind}:{about}" for kind, about in KINDS.items())).offer,
    is_repeatable=True,
)
Ignored = Annotated[tuple[str, ...], _IGNORED]
Thresholds = tuple[tuple[str, Range], ...]
AtWarning = Annotated[Thresholds, _threshold_kind("warning")]
AtCritical = Annotated[Thresholds, _threshold_kind("critical")]
# Names are looked up by the command itself: without a cluster, monitoring needs another answer than a wrong name.
OneResource = Annotated[str, Kind(name="resource", help="check only this resource", offer=resource_candidates)]
OneNode = Annotated[str, Kind(name="node", help="check only this node", offer=node_candidates)]
StateName = Annotated[
    str, choice(*(state.value for state in CheckState), help="the state if no cluster answers (default: unknown)")
]
Timeout = Annotated[int, span("the time limit for the whole check (default: 8s)")]


@command(
    "",
    "check",
    examples=(
        "check",
        "check --resource web",
        "check --node node2 --ignore standby",
        "check --warning nodes=3: --critical nodes=2:",
    ),
)
def check(
    session: Session,
    *,
    resource: OneResource = "",
    node: OneNode = "",
    ignore: Ignored = (),
    warning: AtWarning = (),
    critical: AtCritical = (),
    no_daemon: StateName = "unknown",
    timeout: Timeout = TIMEOUT_MS,
) -> Checked:
    """Check the cluster for a monitoring system.

    This is a plugin for Nagios, Icinga, Checkmk and similar systems. It reports the findings of `status` and of the
    readiness analysis, without the notes; see hashell-findings(7). The first line has the result and performance data.

    The exit code is 0 if all is well, 1 for a warning, 2 for a critical finding such as a service that is down, and 3
    if the state is unknown.
    """
    try:
        with time_limit(timeout):
            if not session.client.has_cluster:
                raise Refused(f"check needs a running cluster, not the {source_of(session)}")
            shown = report(session, is_thorough=True, within_ms=timeout * 6 // 10)
            cib = session.applied().cib
            return judge(
                shown,
                resources=_within(cib, resource),
                nodes=_known(session, node),
                ignored=ignore,
                warning=dict(warning),
                critical=dict(critical),
            )
    except (Unreachable, TimedOut) as error:
        return Checked(state=CheckState(no_daemon), summary=str(error))
    except HashellError as error:
        return Checked(state=CheckState.UNKNOWN, summary=str(error))


def _within(cib: Cib, name: str) -> tuple[str, ...]:
    """A resource and its members."""
    if name and cib.find(name) is None:
        raise NoSuch(f"there is no resource '{name}'")
    return (name, *members_of(cib, name)) if name else ()


def _known(session: Session, name: str) -> tuple[str, ...]:
    if name and name not in session.node_names():
        raise NoSuch(f"there is no node '{name}'")
    return (name,) if name else ()
