"""Small parts that several pages have: tables, moments, states with a mark and a word."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Final

from hashell.outcomes import Table
from hashell.outcomes.status import UNKNOWN, Instance
from hashell.views.events import Event
from hashell.views.theme import Style
from hashell.views.times import TIME_OF_DAY, TO_THE_SECOND, local_time
from hashell.web.pages.markup import Html, Inside, path, tag
from hashelld.model.ids import without_number
from hashelld.model.incident import FENCING
from hashelld.wire.client import StatusIs


Query = Mapping[str, str]
"""What stands behind the question mark of an address."""
MARKS: Final = {Style.GOOD: "●", Style.BAD: "✗", Style.WARN: "▲", Style.DIM: "○", Style.PLAIN: "○"}
"""No colour stands alone: each has its mark, and a word beside it."""
RUNS: Final = frozenset({"Started", "Promoted", "Unpromoted"})


def state(word: Inside, style: Style) -> Html:
    """A state: mark, colour and word."""
    return tag("span", tag("i", MARKS[style], aria_hidden="true"), " ", word, class_=f"state {style.value}")


def style_of(instance: Instance) -> Style:
    """How well a resource is, as the status colours it."""
    if instance.role in RUNS and instance.nodes and not instance.is_given_up:
        return Style.GOOD
    return Style.BAD if instance.failures else Style.WARN if instance.role == UNKNOWN else Style.DIM


def node_link(name: str) -> Html:
    """A node's name, leading to its page."""
    return tag("a", name, href=path("node", name))


def resource_link(name: str) -> Html:
    """A resource's name, leading to its page."""
    return tag("a", name, href=path("resource", without_number(name)))


def object_link(name: str, label: str = "") -> Html:
    """An object of the configuration, leading to its text."""
    return tag("a", label or name, href=f"{path('configuration')}#{anchor(name)}")


def anchor(name: str) -> str:
    """The id of an object's text on the page of the configuration."""
    return "object-" + "".join(sign if sign.isalnum() or sign in "-._" else "-" for sign in name)


def moment(at_ms: int, form: str = TO_THE_SECOND) -> Html | None:
    """A time on the clock of the machine that serves the page, as the shell writes it."""
    if not at_ms:
        return None
    return tag("time", local_time(at_ms, form), datetime=local_time(at_ms, "%Y-%m-%dT%H:%M:%S%z"))


def section(title: str, *inside: Inside, id_: str | None = None) -> Html:
    """A part of a page with its heading."""
    return tag("section", tag("h2", title), *inside, id=id_)


def search_form(address: str, wanted: str) -> Html:
    """Opens an address with the typed text as `q`."""
    field = tag("input", type="search", id="q", name="q", value=wanted, autocomplete="off", spellcheck="false")
    return tag(
        "form",
        tag("label", "Search", for_="q"),
        field,
        tag("button", "Search"),
        method="get",
        action=address,
        role="search",
        class_="line-form",
    )


def grid(columns: Iterable[str], rows: Iterable[Iterable[Inside]], *, label: str) -> Html:
    """A table with headings, which scrolls by itself where it is too wide."""
    head = tag("tr", [tag("th", name, scope="col") for name in columns])
    body = [tag("tr", [tag("td", cell) for cell in row]) for row in rows]
    table = tag("table", tag("caption", label, class_="unseen"), tag("thead", head), tag("tbody", body))
    return tag("div", table, class_="scroll", tabindex=0, role="region", aria_label=label)


def table_of(table: Table, label: str) -> Html:
    """The table that a command answered with."""
    if not table.rows:
        return tag("p", table.note or "Nothing is known.", class_="dim")
    return grid(table.headings or table.columns, table.told or table.rows, label=label)


def view_of(status: StatusIs) -> Html:
    """Whose view the page shows, and when it was taken: nodes that lost each other tell different things."""
    lead = f"DC {status.dc}" if status.dc else "no DC"
    at = tag("span", " · ", moment(status.wall_ms, TIME_OF_DAY), class_="at")
    seen = tag("p", f"as {status.node or 'this file'} sees it · {lead} · version {status.version}", at, class_="view")
    if status.quorum.has_quorum:
        return seen
    alarm = tag("p", tag("strong", "WITHOUT QUORUM"), f" ({status.quorum.reason})", class_="banner")
    return tag("div", alarm, seen)


def event_list(events: Iterable[Event]) -> Html:
    """Events, the newest first."""
    return tag("ol", [_event(one) for one in reversed(tuple(events))], class_="events")


def _event(one: Event) -> Html:
    return event_item(one, moment(one.at_ms), one.told)


def event_item(one: Event, at: Html | None, *told: Inside) -> Html:
    """An event in a list; failures and outages stand out."""
    look = "bad" if one.is_bad else "warn" if one.what == FENCING else None
    key = f"{one.at_ms} {one.what} {one.about}"
    return tag("li", at, tag("b", one.kind), tag("span", *told), class_=look, data_key=key)
