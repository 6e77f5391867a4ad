"""The pages that lead to the forms: what can be added, and with which agent."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Final

from hashell.cluster.recipes.catalog import web_recipes
from hashell.configuration.agents import agent_of
from hashell.grammar.kinds import CLASSES, COMMON_AGENTS, agent_candidates, with_title
from hashell.outcomes import Candidate
from hashell.session.session import Session
from hashell.web.forms.addresses import LEVELS
from hashell.web.forms.properties import HELPS, TITLES
from hashell.web.forms.resources import can_be_added
from hashell.web.pages.markup import Html, joined, path, tag
from hashell.web.pages.parts import Query, search_form, section, view_of
from hashell.web.values import Page, Viewer


Link = tuple[str, str, str]
"""A title, what it is for, and an address."""

_FORMS: Final[dict[str, tuple[Link, ...]]] = {
    "Resources": (
        ("Whole service", "A recipe adds all its resources at once.", "#recipes"),
        ("Resource", "An address, a file system, a systemd unit or any other agent.", path("add", "resource")),
        ("Group", "Resources that run on one node, and start in order.", path("add", "group")),
        ("Clone", "A copy of a resource on each node, perhaps with a primary.", path("add", "clone")),
    ),
    "Constraints": (
        ("Location", "A resource prefers a node, or avoids it.", path("add", "location")),
        ("Colocation", "Two resources run on the same node, or on different ones.", path("add", "colocation")),
        ("Order", "One resource starts before another.", path("add", "order")),
    ),
    "Fencing": (
        ("Fencing device", "It switches a lost node off, so that nothing runs twice.", path("add", "device")),
        ("Fencing levels", "The order in which several devices are tried.", path("settings", LEVELS)),
    ),
    "Settings": tuple((title, HELPS[kind], path("settings", kind)) for kind, title in TITLES.items()),
}
_HEADINGS: Final = {
    "ocf": "Resource agents",
    "systemd": "systemd units",
    "stonith": "Fencing agents",
    "lsb": "Init scripts",
    "heartbeat": "Heartbeat 1 scripts",
}


def add_page(session: Session, _viewer: Viewer, _query: Query) -> Page:
    """Links to all forms."""
    recipes = sorted(web_recipes().values(), key=lambda one: bool(one.preconditions))  # The simple ones come first.
    parts = {**_FORMS, "Recipes": tuple((one.name, one.summary, path("add", "recipe", one.name)) for one in recipes)}
    choices = joined(section(title, _links(links), id_=title.lower()) for title, links in parts.items())
    return Page(title="Add", pieces={"view": str(view_of(session.status())), "choices": str(choices)})


def agents_page(kind: str, session: Session, _viewer: Viewer, query: Query) -> Page:
    """The installed agents for a `resource` or a `device`; with `q`, those whose name or title contains it."""
    wanted, is_device = query.get("q", "").strip(), kind == "device"
    of_kind = (one for one in agent_candidates(session) if one.text.startswith("stonith:") == is_device)
    titled = (with_title(one, session) for one in of_kind)
    agents = [one for one in titled if wanted.casefold() in f"{one.text} {one.description}".casefold()]
    if not agents and can_be_added(session, agent_of(wanted)):
        agents = [Candidate(wanted)]
    parts: dict[str, list[Link]] = {}
    for one in agents:
        standard = one.text.partition(":")[0]
        title = "Found" if wanted else "Common" if one.text in COMMON_AGENTS else _HEADINGS.get(standard)
        about = "" if one.description == CLASSES.get(standard) else one.description
        if title is not None:
            parts.setdefault(title, []).append((one.text, about, path("add", "resource", one.text)))
    none = tag("p", "No such agent is installed on this node.", class_="dim") if not parts else None
    found = joined(
        search_form(path("add", kind), wanted),
        none,
        (section(title, _links(sorted(parts[title], key=lambda link: link[0].casefold()))) for title in parts),
    )
    return Page(
        title="Choose a fencing agent" if is_device else "Choose an agent",
        pieces={"view": str(view_of(session.status())), "agents": str(found)},
        follows=path("add"),
    )


def _links(links: Iterable[Link]) -> Html:
    items = [tag("li", tag("a", title, href=address), tag("small", about)) for title, about, address in links]
    return tag("ul", items, class_="cards")
