"""Which form an address stands for."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from typing import Final

from msgspec.structs import replace

from hashell.configuration.objects import resource_of
from hashell.errors import NoSuch
from hashell.session.session import Session
from hashell.web.forms.constraints import colocation_form, location_form, order_form
from hashell.web.forms.form import Change, Form
from hashell.web.forms.levels import levels_form
from hashell.web.forms.properties import options_in, properties_form
from hashell.web.forms.recipes import recipe_form
from hashell.web.forms.resources import clone_form, group_form, new_primitive, primitive_form
from hashelld.cib.document import Object, Properties
from hashelld.model.administration import Topology
from hashelld.model.constraint import Colocation, Location, Order
from hashelld.model.resource import Clone, Group, Primitive, Template


LEVELS: Final = "fencing-levels"
_FORMS: Final[dict[type[Object], Callable[..., Change]]] = {
    Primitive: primitive_form,
    Template: primitive_form,
    Group: group_form,
    Clone: clone_form,
    Location: location_form,
    Colocation: colocation_form,
    Order: order_form,
}
CONSTRAINTS: Final = {"location": _FORMS[Location], "colocation": _FORMS[Colocation], "order": _FORMS[Order]}
_NEW: Final = {"group": _FORMS[Group], "clone": _FORMS[Clone], **CONSTRAINTS}


def filled(session: Session, address: Sequence[str], answers: Mapping[str, str]) -> tuple[Form, Change]:
    """The form at the parts of an address, and what these answers make of it. Raises `NoSuch`."""
    session.applied()
    session.status()  # The session knows the secrets of what it has read.
    form = Form(answers, session.known_secrets())
    match address:
        case ["add", "resource", agent]:
            change = new_primitive(form, session, agent)
        case ["add", "recipe", name]:
            change = recipe_form(form, session, name)
        case ["add", kind] if kind in _NEW:
            change = _NEW[kind](form, session)
        case ["add", kind, name] if kind in CONSTRAINTS:
            change = CONSTRAINTS[kind](form, session, None, resource_of(session.cib(), name).id)
            change = replace(change, resource=name)
        case ["settings", kind]:
            change = levels_form(form, session) if kind == LEVELS else properties_form(form, session, kind)
        case ["edit", name]:
            change = _existing(form, session, name)
        case _:
            raise NoSuch("There is no such form.")
    return form, change


def _existing(form: Form, session: Session, name: str) -> Change:
    found = session.cib().find(name)
    if found is None:
        raise NoSuch(f"There is no object '{name}' in this configuration. It may have been deleted or renamed.")
    if type(found) not in _FORMS:
        raise NoSuch(f"There is no form for {name}. Edit its text on the Configuration page.")
    change = _FORMS[type(found)](form, session, found)
    form.title, form.edited = f"Edit {name}", {name: found}
    return change


def address_of(found: Object) -> tuple[str, ...]:
    """The address of the form that edits an object; empty if there is none."""
    if isinstance(found, Topology):
        return "settings", LEVELS
    if isinstance(found, Properties):
        return ("settings", found.kind) if options_in(found) else ()
    return ("edit", found.id) if type(found) in _FORMS else ()
