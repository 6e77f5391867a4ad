"""The links to forms, and the buttons that delete an object."""

from __future__ import annotations

from hashell.grammar.words import join
from hashell.web.forms.addresses import address_of
from hashell.web.pages.buttons import FORM
from hashell.web.pages.markup import Html, path, tag
from hashell.web.values import Viewer
from hashelld.cib.document import Cib, Object
from hashelld.cib.references import referrers
from hashelld.cib.resources import members_of
from hashelld.model.resource import Group


def form_link(viewer: Viewer, label: str, *address: str) -> Html | None:
    """A link to a form; none for those who may not act."""
    return tag("a", label, href=path(*address), class_="button") if viewer.may_act and address else None


def edit_link(viewer: Viewer, found: Object | None) -> Html | None:
    """A short link to the form of an object, for a place beside its name."""
    if found is None or not viewer.may_act or not (address := address_of(found)):
        return None
    return tag("a", "Edit", href=path(*address), class_="button", aria_label=f"Edit {found.id}")


def delete_buttons(viewer: Viewer, cib: Cib, name: str) -> list[Html]:
    """Delete an object with what refers to it. The resources in a group or clone can be deleted with it, or stay."""
    inside = members_of(cib, name)
    ways = {f"Delete {name}": [name]}
    if inside:
        verb = "Ungroup" if isinstance(cib.find(name), Group) else "Dissolve"
        ways = {f"{verb} {name}": [name], f"Delete {name} and its resources": [name, *inside]}
    then = path("configuration")
    return [
        tag("button", label, form=FORM, name="command", value=_deletion(cib, names), class_="danger", data_then=then)
        for label, names in ways.items()
        if viewer.may_act
    ]


def _deletion(cib: Cib, names: list[str]) -> str:
    is_used = any(user.id not in names for name in names for user in referrers(cib, name))
    verb = "ungroup" if len(names) == 1 and isinstance(cib.find(names[0]), Group) else "delete"
    return join(["configure", verb, *names, *(["--cascade"] if is_used else [])])
