"""A form as a page. static/form.js checks its fields while the user types."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

from hashell.outcomes import Candidate
from hashell.session.session import Session
from hashell.web.forms.addresses import filled
from hashell.web.forms.form import REMOVE, Field, Form, Section
from hashell.web.forms.submission import ADDRESS, STAMP, stamp_of
from hashell.web.pages.editing import delete_buttons
from hashell.web.pages.markup import Html, Inside, joined, path, tag
from hashell.web.pages.parts import Query, view_of
from hashell.web.values import Page, Viewer


EDITOR: Final = "editor"
"""The id of the form."""
_AS_TYPED: Final = {"autocomplete": "off", "autocapitalize": "off", "spellcheck": "false"}
ONLY_READING: Final = "You have read-only access."


def form_page(first: str, session: Session, viewer: Viewer, _query: Query, *rest: str) -> Page:
    """The page of the form whose address has these parts."""
    form, _change = filled(session, (first, *rest), {})
    hidden = {ADDRESS: path(first, *rest), STAMP: stamp_of(form.edited)}
    editor = tag(
        "form",
        [tag("input", type="hidden", name=name, value=value) for name, value in hidden.items()],
        [_section(form, one) for one in form.sections if any(one.rows)],
        _foot(delete_buttons(viewer, session.cib(), rest[0]) if first == "edit" else []),
        id=EDITOR,
        method="post",
        action=path("form", "question"),
        autocomplete="off",
        novalidate=True,
    )
    about = joined(
        tag("p", form.help, class_="lead"),
        _details("About this agent", form.details),
        [tag("p", note, class_="note") for note in form.notes],
        tag("noscript", tag("p", "Forms need JavaScript. The Configuration page takes commands.", class_="error")),
    )
    pieces = {"view": str(view_of(session.status())), "form": str(joined(about, editor))}
    return Page(title=form.title, pieces=pieces, follows=path("add"))


def _foot(deleting: list[Html]) -> Html:
    """What appears during typing stands below the buttons, so that they do not move under the pointer."""
    remarks = tag("div", id="remarks", aria_live="polite", tabindex=-1)
    command = tag("p", "The same in the shell: ", tag("code", class_="command"), id="same", hidden=True)
    cancel = tag("a", "Cancel", href=path("configuration"), class_="button")
    return joined(
        tag("p", tag("button", "Preview", class_="main"), cancel, deleting, class_="buttons"), remarks, command
    )


def _section(form: Form, section: Section) -> Html:
    inside: list[Inside] = [tag("p", section.help, class_="dim") if section.help else None]
    if section.row_name:
        rows = (_row(form, section, at, row) for at, row in enumerate(section.rows, 1) if row)
        inside.append(tag("div", rows, class_="rows", data_name=section.row_name))
    else:
        inside += [_field(form, field) for field in section.rows[0]]
    title = tag("h2", section.title)
    return tag("details", tag("summary", title), inside) if section.is_folded else tag("section", title, inside)


def _field(form: Form, field: Field) -> Html:
    mark = tag("small", " required", aria_hidden="true") if field.is_required and not field.value else None
    about = tag("p", " ".join(_help(field)), id=f"about-{field.key}")
    removal = None
    if field.is_secret and field.value:
        removal = tag("label", tag("input", type="checkbox", name=REMOVE + field.key), f" Remove {field.label}")
    return tag(
        "div",
        tag("div", tag("label", field.label, for_=f"field-{field.key}"), mark),
        tag("div", _control(form, field, f"about-{field.key} "), removal, _remark(field)),
        tag("div", about, _details(joined("More", _unseen(f" about {field.label}")), field.details), class_="about"),
        class_="field",
    )


def _help(field: Field) -> Iterator[str]:
    yield field.help
    if field.is_locked:
        yield "This value has several lines. Edit it as text, on the Configuration page."
    if field.is_secret and "secret:" not in field.help:
        yield "Type the value itself, or secret:NAME for a file on the nodes."


def _row(form: Form, section: Section, number: int, fields: list[Field]) -> Html:
    cells = [
        tag("div", tag("label", one.label, for_=f"field-{one.key}"), _control(form, one), _remark(one))
        for one in fields
    ]
    up = tag("button", "Up", type="button", data_up=True, aria_label="Move up") if section.is_ordered else None
    actions = tag("p", up, tag("button", "Remove", type="button", data_remove=True))
    return tag("div", cells, actions, class_="row", role="group", aria_label=f"{section.row_name} {number}")


def _control(form: Form, field: Field, about: str = "") -> Html:
    shown = form.shown(field)
    common: dict[str, str | bool] = {
        "id": f"field-{field.key}",
        "name": field.key,
        "required": field.is_required,
        "disabled": field.is_locked,
        "aria_describedby": f"{about}remark-{field.key}",
    }
    if field.is_closed:
        return tag("select", _options(field, shown, has_room=bool(about)), **common)
    if field.is_secret:
        hint = "unchanged" if field.value else None
        return tag("input", type="password", autocomplete="new-password", placeholder=hint, **common)
    listed = f"choices-{field.key}" if field.choices else None
    offered = [tag("option", one.description, value=one.text) for one in field.choices]
    hint = form.masked(field.label, field.default) or None
    return joined(
        tag("input", value=shown, placeholder=hint, list=listed, **_AS_TYPED, **common),
        tag("datalist", offered, id=listed) if listed else None,
    )


def _options(field: Field, shown: str, *, has_room: bool) -> Iterator[Html]:
    """A configured value is among the options however it is spelled, so that it can stay as it is."""
    if not (field.is_required and shown):
        empty = "choose …" if field.is_required else f"not set ({field.default})" if field.default else "not set"
        yield tag("option", empty if has_room else "not set", value="")
    own = (Candidate(shown),) if shown and all(one.text != shown for one in field.choices) else ()
    for one in (*own, *field.choices):
        text = f"{one.text} ({one.description})" if one.description not in ("", "default") and has_room else one.text
        yield tag("option", text, value=one.text, selected=one.text == shown)


def _remark(field: Field) -> Html:
    return tag("p", id=f"remark-{field.key}", class_="remark", aria_live="polite")


def _details(title: Inside, text: str) -> Html | None:
    paragraphs = [tag("p", one.strip()) for one in text.split("\n\n")]
    return tag("details", tag("summary", title), paragraphs, class_="more") if text else None


def _unseen(text: str) -> Html:
    return tag("span", text, class_="unseen")
