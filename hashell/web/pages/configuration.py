"""The configuration as text in the configure language, with a search. Secrets are stars, for everybody."""

from __future__ import annotations

from collections.abc import Iterator

from hashell.configuration.changes import CONFIGURE
from hashell.grammar.classify import classify
from hashell.language.format import statements
from hashell.session.session import Session
from hashell.web.forms.submission import stamp_of
from hashell.web.pages.editing import edit_link
from hashell.web.pages.markup import Html, Inside, joined, path, tag
from hashell.web.pages.parts import Query, anchor, search_form, view_of
from hashell.web.values import Page, Viewer
from hashelld.cib.document import Cib, Object
from hashelld.model.secrecy.values import masked
from hashelld.model.wording import counted


_BREAK = "\\\n\t"


def configuration_page(session: Session, viewer: Viewer, query: Query) -> Page:
    """The page; with `q`, only the objects whose text contains it."""
    wanted = query.get("q", "").strip()
    answer = session.applied()
    texts = list(statements(masked(answer.cib), is_brief=True))
    shown = [(found, text) for found, text in texts if wanted.casefold() in text.casefold()]
    pieces = {
        "view": view_of(session.status()),
        "change": _change() if viewer.may_act else joined(),
        "search": search_form(path("configuration"), wanted),
        "count": tag("p", _count(len(shown), len(texts), wanted), class_="dim", id="count"),
        "text": tag(
            "div",
            [_object(found.id, text, _ways_to_edit(viewer, found)) for found, text in shown],
            class_="configuration",
            id="objects",
        ),
    }
    return Page(title="Configuration", pieces={key: str(piece) for key, piece in pieces.items()})


def text_of(cib: Cib, *names: str) -> Html:
    """Some objects, as text."""
    return tag("div", [_object("", text) for _found, text in statements(masked(cib), names, is_brief=True)])


def _change() -> Html:
    """Lines of the shell. The question shows what is wrong with them, or what all of them together would do."""
    field = tag(
        "textarea",
        id="command",
        name="command",
        required=True,
        autocomplete="off",
        autocapitalize="off",
        spellcheck="false",
        placeholder="configure set web.port 8080",
        rows=3,
        aria_describedby="about-command",
    )
    about = tag("p", "One command per line. They are committed together.", class_="dim", id="about-command")
    return tag(
        "form",
        tag("label", "Changes", for_="command"),
        field,
        tag("button", "Preview"),
        about,
        method="post",
        action=path("question"),
        class_="line-form",
    )


def _count(shown: int, total: int, wanted: str) -> str:
    objects = counted(total, "object")
    return f"{shown} of {objects} with “{wanted}”" if wanted else objects


def _ways_to_edit(viewer: Viewer, found: Object) -> Html | None:
    """The form of an object, and a button that puts its statement into the field for changes."""
    taken = f"{stamp_of(found)} {found.id}"
    as_text = tag("button", "As text", type="button", data_edit=taken, aria_label=f"Edit {found.id} as text")
    return tag("p", edit_link(viewer, found), as_text, class_="buttons") if viewer.may_act else None


def _object(name: str, text: str, edit: Html | None = None) -> Html:
    written = tag("pre", tag("code", _highlighted(text)))
    return tag("div", written, edit, id=anchor(name) if name else None, class_="object")


def _highlighted(text: str) -> Iterator[Inside]:
    """A statement with the roles of its words, as the prompt colours them."""
    lines = text.split("\n")
    comments = 0
    while comments < len(lines) and lines[comments].startswith("#"):
        yield joined(tag("span", lines[comments], class_="comment"), "\n")
        comments += 1
    statement = "\n".join(lines[comments:])
    at = 0
    for span in classify(statement.replace(_BREAK, " " * len(_BREAK)), CONFIGURE):
        yield statement[at : span.start]
        yield tag("span", statement[span.start : span.end], class_=f"word-{span.role.value}")
        at = span.end
    yield statement[at:]
