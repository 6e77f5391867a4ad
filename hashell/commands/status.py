"""The command `status`: the cluster at a glance."""

from __future__ import annotations

from contextlib import suppress
from fnmatch import fnmatchcase
from typing import Annotated, Final

from hashell.errors import HashellError, Usage
from hashell.grammar.kinds import Flag, Kind, choice, node_candidates, resource_candidates
from hashell.grammar.registry import command
from hashell.grammar.scope import Scope
from hashell.grammar.spellings import SPELLINGS
from hashell.grammar.words import join
from hashell.outcomes import Candidate, Listing, Message, Outcome
from hashell.session.session import Session
from hashell.status.overview import report
from hashelld.model.resource import Tag


_VIEWS: Final = choice(
    "bynode:resources under the nodes that run them",
    "full:all problems, links and fail counts",
    "inactive:also stopped resources (always shown)",
    "failcounts:how often resources failed, and where",
    "ops:the newest operations with their outcome",
    "timing:the newest operations with time and duration",
    "tickets:which tickets are granted; they are shown without this word, too",
    "noheaders:without the first line",
    "xml:as the XML of crm_mon",
).words
_VIEW_WORDS: Final = frozenset(one.text for one in _VIEWS)


def _offer(scope: Scope, before: tuple[str, ...]) -> list[Candidate]:
    names: list[Candidate] = []
    with suppress(HashellError):  # The views are offered without a cluster, too.
        tags = (Candidate(one.id, "tag") for one in scope.cib().objects if isinstance(one, Tag))
        names = [*resource_candidates(scope, before), *node_candidates(scope, before), *tags]
    return [*_VIEWS, *(one for one in names if one.text not in SPELLINGS["status"])]


def _named_by(scope: Scope, word: str) -> list[str]:
    """The resources and nodes that a name, a tag or a pattern stands for. Users of pcs write `nodes` or `resources`."""
    resources, nodes = [one.text for one in resource_candidates(scope)], list(scope.node_names())
    if isinstance(tag := scope.cib().find(word), Tag):
        return list(tag.members)
    found = [name for name in (*resources, *nodes) if fnmatchcase(name, word)]
    return found or {"resources": resources, "nodes": nodes}.get(word, [])


def _accepts(scope: Scope, word: str, _before: tuple[str, ...]) -> bool:
    return word in _VIEW_WORDS or bool(_named_by(scope, word))


ViewOrName = Annotated[
    str,
    Kind(
        name="resource or node",
        offer=_offer,
        is_known_only=True,
        accepts=_accepts,
        words=_VIEWS,
    ),
]


@command(
    "status",
    aliases=("st",),
    examples=("status", "status web", "status bynode", "status full", "status ops failcounts", "status --watch"),
)
def status(session: Session, *words: ViewOrName, watch: Flag = False) -> Outcome:
    """Show problems, nodes and resources.

    Each problem has a label, such as DOWN or EXPOSED; see hashell-findings(7). A fault is told once, with its
    cause and the next step. `status full` also lists each of its consequences.

    A resource is Started if a node reports it as running, and Stopped if it is not running anywhere; in between, it is
    Starting or Stopping. Otherwise it is Unknown, for example while a lost node may still be running it. The status
    then shows which nodes are unreachable, and since when. Without a DC, a node knows only about its own resources.

    Name resources, nodes, tags or patterns to see only these, and the problems that concern them, their groups, what
    they need, their nodes or the whole cluster. The words below come before a resource or node of the same name.

    At a terminal, the status is folded to fit the screen. Nothing is folded in a pipe or file, with --json, or if you
    give a name or a word that asks for details, such as `full`.

    With --watch, the status is updated until you press Ctrl-C. While the daemon does not answer, it says NOT CURRENT.
    """
    views = tuple(word for word in words if word in _VIEW_WORDS)
    names = tuple(dict.fromkeys(name for word in words if word not in views for name in _named_by(session, word)))
    if names and "xml" in views:
        raise Usage("status xml takes no names. For a part of the status as data, use --json.")
    if watch:
        from hashell.terminal import repeat

        repeat.watch(session, join(["hashell", "status", *words]))
        return Message(text="")
    if "xml" in words:
        from hashell.compat.pacemaker.cluster import LiveCluster
        from hashell.compat.pacemaker.crm_mon import xml_of

        return Listing(text=xml_of(LiveCluster(session)).rstrip("\n"), language="xml")
    if not names:
        return report(session, views)
    from hashell.status.selection import selected

    return selected(report(session, views, names=names), session.applied().cib)
