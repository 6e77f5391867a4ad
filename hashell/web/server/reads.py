"""What the HTTP API answers with GET: the same values as the shell's commands with --json."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import Final
from urllib.parse import unquote

import msgspec
from msgspec.structs import replace

from hashell.commands.cluster.health import cluster_health
from hashell.commands.cluster.quorum import cluster_quorum
from hashell.commands.configure.show import configure_show
from hashell.commands.history import history_log
from hashell.commands.resource.show import resource_why
from hashell.commands.status import status
from hashell.errors import Usage
from hashell.outcomes import Listing, Message, Outcome, StatusReport, Table, Why
from hashell.session.session import Session
from hashelld.model.ids import ResourceId


Query = Mapping[str, str]
HISTORY: Final = 30


class Read(msgspec.Struct, frozen=True, kw_only=True):
    """One address below /api/v1/."""

    path: str
    """A star stands for a name."""
    summary: str
    answers: tuple[type[Outcome], ...]
    query: dict[str, str] = {}
    """What can stand behind the question mark, with its meaning."""
    make: Callable[[Session, Query, tuple[str, ...]], Outcome]


def _configuration(session: Session, query: Query, _names: tuple[str, ...]) -> Outcome:
    form = query.get("format", "crm")
    if form not in ("crm", "xml"):
        raise Usage(f"format is crm or xml, not '{form}'")
    before, session.options = session.options, replace(session.options, json="format" not in query)
    try:
        return configure_show(session, *(("xml",) if form == "xml" else ()))
    finally:
        session.options = before


def _history(session: Session, query: Query, _names: tuple[str, ...]) -> Outcome:
    limit = query.get("limit", str(HISTORY))
    if not limit.isdecimal() or len(limit) > 9:
        raise Usage(f"limit is a number, not '{limit}'")
    return history_log(session, limit=int(limit))


READS: Final = (
    Read(
        path="status",
        summary="The status of the cluster, as `hashell status`.",
        answers=(StatusReport,),
        make=lambda session, _query, _names: status(session),
    ),
    Read(
        path="cib",
        summary="The configuration, as `hashell configure show`. Secrets are masked.",
        answers=(Listing,),
        query={"format": "crm (the language of configure) or xml (Pacemaker's CIB)"},
        make=_configuration,
    ),
    Read(
        path="history",
        summary="Who changed what and when, newest last, as `hashell history log`.",
        answers=(Table,),
        query={"limit": f"how many entries; by default {HISTORY}"},
        make=_history,
    ),
    Read(
        path="resources/*/why",
        summary="Why a resource runs where it does, as `hashell resource why`.",
        answers=(Why,),
        make=lambda session, _query, names: resource_why(session, ResourceId(names[0])),
    ),
    Read(
        path="health",
        summary="Problems and risks with advice, as `hashell cluster health`.",
        answers=(Message, Table),
        make=lambda session, _query, _names: cluster_health(session),
    ),
    Read(
        path="quorum",
        summary="Votes and quorum, as `hashell cluster quorum`.",
        answers=(Message,),
        make=lambda session, _query, _names: cluster_quorum(session),
    ),
)


def find(path: str) -> tuple[Read, tuple[str, ...]] | None:
    """What an address means, with the names in it; None if there is no such address."""
    words = [unquote(word) for word in path.split("/")]
    for read in READS:
        pattern = read.path.split("/")
        if len(pattern) == len(words) and all(one in ("*", word) for one, word in zip(pattern, words, strict=True)):
            return read, tuple(word for one, word in zip(pattern, words, strict=True) if one == "*")
    return None
