"""The form of a recipe, made from its header."""

from __future__ import annotations

from collections.abc import Mapping

from hashell.cluster.recipes.catalog import find_recipe
from hashell.cluster.recipes.recipe import Recipe, Wanted, filled
from hashell.cluster.recipes.without_login import needs_shell
from hashell.commands.script import offered_values, values_in
from hashell.grammar.kinds import with_title
from hashell.grammar.words import quote
from hashell.language.parse import parse_text
from hashell.session.session import Session
from hashell.web.forms.fields import ask_force, choices_of, sentence
from hashell.web.forms.form import Change, Field, Form
from hashelld.model.resource import Resource
from hashelld.model.secrecy.texts import masked_value
from hashelld.model.secrecy.values import secrets_in


_MARK = "marked-value"


def recipe_form(form: Form, session: Session, name: str) -> Change:
    """The parameters of a recipe."""
    recipe = find_recipe(name, is_in_web=True)
    form.title, form.help = f"Add from the recipe {name}", sentence(recipe.summary)
    if needs_shell(recipe):
        form.notes.append(
            "This recipe protects data by checking each node first, which only the shell can do. Fill in the form, "
            "and run its command on a node. If script verify has passed there, you can also override the checks here."
        )
    # A missing value is written as its name in capitals, so that the other fields can be checked.
    missing = {one.name: one.name.upper() for one in recipe.parameters if one.default is None}
    defaults = values_in(session, recipe, missing)
    secret = secret_parameters(recipe, defaults)
    form.section("Parameters")
    answers = {one.name: form.ask(_field(session, one, defaults, secret)) for one in recipe.parameters}
    given = {key: value for key, value in answers.items() if value}
    masked = {key: masked_value("password", value) if key in secret else value for key, value in given.items()}
    text = recipe.statements(values_in(session, recipe, missing | given))
    resources = [one.item.id for one in parse_text(text)[0] if isinstance(one.item, Resource)]
    main = given["id"] if given.get("id") in resources else next(reversed(resources), "")
    ending = ask_force(form)
    return Change(
        lines=(_line(name, given) + ending,),
        shown=(_line(name, masked) + ending,),
        statements=text,
        verb=f"Add {main or name}",
        resource=main,
    )


def secret_parameters(recipe: Recipe, defaults: Mapping[str, str]) -> set[str]:
    """The parameters that the statements put in the place of a password, whatever they are called."""

    def is_secret(name: str) -> bool:
        statements = parse_text(recipe.statements({**defaults, name: _MARK}))[0]
        return _MARK in secrets_in([one.item for one in statements])

    return {one.name for one in recipe.parameters if is_secret(one.name)}


def _line(name: str, values: Mapping[str, str]) -> str:
    return " ".join(("script run", quote(name), *(f"{key}={quote(value)}" for key, value in values.items())))


def _field(session: Session, wanted: Wanted, defaults: Mapping[str, str], secret: set[str]) -> Field:
    return Field(
        key=f"value.{wanted.name}",
        label=wanted.name,
        default=filled(wanted.default or "", defaults),
        help=sentence(wanted.help),
        choices=choices_of(with_title(one, session) for one in offered_values(session, wanted)),
        is_required=wanted.default is None,
        becomes_secret=wanted.name in secret,
    )
