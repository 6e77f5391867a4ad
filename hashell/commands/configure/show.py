"""`configure show`, `graph` and `get-property`."""

from __future__ import annotations

import os
from typing import Annotated

from hashell.configuration.changes import CONFIGURE
from hashell.configuration.masking import shown
from hashell.configuration.selection import TYPES, Selector, part, patterns_in, selected
from hashell.configuration.values import OnlyValue, show_values
from hashell.errors import NoSuch, Usage
from hashell.grammar.kinds import Kind, ShowSecrets, Use, choice, flag
from hashell.grammar.registry import command
from hashell.grammar.scope import Scope
from hashell.grammar.secrecy import obscured
from hashell.grammar.syntax import type_of
from hashell.language.format import format_cib
from hashell.outcomes import Candidate, Listing, Message, Outcome
from hashell.session.session import Session
from hashelld.cib.document import Cib
from hashelld.cib.properties import properties
from hashelld.model.option import parse_boolean
from hashelld.model.options import CLUSTER_PROPERTIES, cluster_property


AllIds = Annotated[bool, flag("also print ids that nothing refers to")]
Format = Annotated[str, choice("svg", "dot", "txt", help="it must agree with the suffix of the file")]
PictureFile = Annotated[
    str, Kind(name="file", help="FILE.svg, FILE.dot or FILE.txt; - prints it", is_path=True, use=Use.WRITE)
]


@command(
    CONFIGURE,
    "show",
    examples=(
        "configure show",
        "configure show web vip",
        "configure show type:location",
        "configure show xml",
        "configure show --show-secrets",
        "configure show obscure:passw* obscure:*key",
        "configure show --ids web",
    ),
)
def configure_show(
    session: Session, *selection: Selector, show_secrets: ShowSecrets = False, ids: AllIds = False
) -> Outcome:
    """Print the configuration, or a selection of it.

    The output is in the configure language or, with `xml`, CIB XML. With --json, the field `objects` contains the same
    objects as data.

    In a selection, tag:TAG selects the members of a tag, and related:ID selects an object with everything that it
    refers to or that refers to it. `and` between two selections gives their intersection.

    Passwords are masked on a terminal, but not if the output of hashell is a pipe or a file; obscure:PATTERN also masks
    the values whose names match. Saved files have all ids of sets and rules, as with --ids.
    """
    words, patterns = patterns_in(selection)
    chosen = selected(session, words)
    cib = obscured(shown(session, session.cib()), patterns)
    if os.environ.get("HASHELL_SORT") == "on" and "xml" not in selection:
        cib = Cib(tuple(sorted(cib.objects, key=lambda found: (TYPES.index(type_of(found)), found.id))))
    objects = None
    if session.options.json:
        from hashell.configuration.as_data import objects_of

        objects = objects_of(cib, chosen, is_brief=not ids)
    if "xml" in selection:
        from hashell.configuration.files import as_xml

        return Listing(text=as_xml(part(cib, chosen)), language="xml", objects=objects)
    return Listing(text=format_cib(cib, chosen, is_brief=not ids), language="crm", objects=objects)


@command(
    CONFIGURE,
    "graph",
    examples=("configure graph", "configure graph cluster.svg", "configure graph cluster.dot"),
    changes=True,
)
def configure_graph(session: Session, file: PictureFile | None = None, format_: Format | None = None) -> Outcome:
    """Show the constraints as a graph.

    The graph has colocations, orders and preferred nodes. It is text, or a picture in a file.

    The file's suffix chooses the format: .svg (needs graphviz), .dot or .txt.
    """
    from hashell.client.dot import draw
    from hashell.views.graphs.configuration import configuration_graph

    if format_ and not (file or "").endswith(f".{format_}"):
        raise Usage(f"The name of the file determines the format: use {file}.{format_}")
    drawing = configuration_graph(session.cib())
    text = draw(drawing, file or "-")
    return Listing(text=text, language="text") if text else Message(text=f"Wrote {file}.", data={"file": file})


def _options(_scope: Scope, before: tuple[str, ...]) -> list[Candidate]:
    return [Candidate(o.name, o.help) for o in CLUSTER_PROPERTIES if o.name not in before and not o.deprecated]


AsBoolean = Annotated[bool, flag("print only true or false")]
OptionName = Annotated[str, Kind(name="property", help="a cluster property's name", offer=_options)]


@command(CONFIGURE, "get-property", aliases=("get_property",), examples=("configure get-property stonith-enabled",))
def configure_get_property(
    session: Session, *names: OptionName, value_: OnlyValue = False, true: AsBoolean = False
) -> Outcome:
    """Print the values of cluster properties.

    For a property that is not set, it prints the default.

    Without names, it prints all that are set.
    """
    values = properties(session.cib()).values
    rows = []
    for name in names or [o.name for o in CLUSTER_PROPERTIES if values.given(o.name) is not None]:
        value = values.given_or_default(name)
        if value is None and cluster_property(name) is None:
            raise NoSuch(f"There is no cluster property '{name}'.")
        rows.append((name, str(bool(parse_boolean(value or ""))).lower() if true else value or ""))
    return show_values(session, rows, is_bare=value_ or true)
