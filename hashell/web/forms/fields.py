"""Fields that several forms have. Their choices are what Tab offers at the prompt."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping
from typing import Final

from hashell.grammar.completion import values
from hashell.grammar.offers import Files, Hint, Offers, Stem
from hashell.language.lower import kind_name
from hashell.outcomes import Candidate
from hashell.session.session import Session
from hashell.settings import HASHELLD
from hashell.web.forms.form import Field, Form
from hashelld.cib.document import key_of
from hashelld.model.ids import is_id
from hashelld.model.option import Option, OptionKind


FORCE: Final = "force"
_UNNAMED: Final = "NAME"
"""Stands for an id that is still missing, so that the other fields can be checked."""


def choices_of(offers: Offers) -> tuple[Candidate, ...]:
    """The whole words among offers, each once, without the colon that the language puts after a score or a kind."""
    found: dict[str, str] = {}
    for one in offers:
        if not isinstance(one, Hint | Stem | Files):
            found.setdefault(one.text.removesuffix(":"), one.description)
    return tuple(Candidate(*one) for one in found.items())


def choice(
    key: str, label: str, value: str | None, offers: Offers, help_: str = "", *, is_required: bool = False
) -> Field:
    """A field that takes one of the offered words."""
    choices = choices_of(offers)
    return Field(
        key=key, label=label, value=value or "", help=help_, choices=choices, is_closed=True, is_required=is_required
    )


def field_of(stem: Stem, value: str | None, prefix: str = "option") -> Field:
    """The field for a word `name=` of the grammar."""
    name, offers = stem.text.removesuffix("="), tuple(stem.rest())
    return Field(
        key=f"{prefix}.{name}",
        label=name,
        value=value or "",
        help=sentence(stem.description),
        choices=choices_of(offers),
        is_closed=not any(isinstance(one, Hint | Stem | Files) for one in offers),
    )


def sentence(text: str) -> str:
    """A description with a full stop, and with a capital unless it begins with a name such as `pg_ctl`."""
    text = " ".join(text.split())
    first = text.partition(" ")[0].rstrip(",:")
    text = text[0].upper() + text[1:] if first.isalpha() and first.islower() else text
    return text if not text or text[-1] in ".?!" else f"{text}."


def ask_id(form: Form, session: Session, what: str, proposed: str | None = None) -> str:
    """The id of a new object. It is required, unless the form proposes one."""
    help_ = f"A name for the {what}." + ("" if proposed is None else " If you leave it empty, a name is generated.")
    field = Field(key="id", label="Name", help=help_, is_required=proposed is None)
    name = form.ask(field) or proposed or ""
    found = session.cib().find(name)
    if name and not is_id(name):
        form.refuse(field.key, "Begin with a letter or _, then use letters, digits and _ . -")
    elif found is not None and key_of(found) == name:
        form.refuse(field.key, f"The {kind_name(found)} {name} exists already. Choose another name.")
    return _UNNAMED if field.key in form.mistakes or not name else name


def ask_force(form: Form) -> str:
    """The end of a command that is to be forced; otherwise empty."""
    form.section("Override the checks", is_folded=True)
    help_ = "Make the change although a check objects to it, for example because the agent's meta-data is wrong."
    return " --force" if form.ask(choice(FORCE, "--force", "", (Candidate("yes"),), help_)) else ""


def ask_option(form: Form, session: Session, option: Option, key: str, value: str) -> str:
    """The value of a property, a meta attribute or an option of an operation."""
    field = Field(
        key=key,
        label=key.rpartition(".")[2],
        value=value,
        default=option.default or "",
        help=f"{option.help} {option.notice if session.client.software == HASHELLD else ''}".strip(),
        choices=choices_of(values.values_of(values.options(session, (option,)), option.name)),
        is_closed=option.kind in (OptionKind.BOOLEAN, OptionKind.ENUM),
    )
    answer = form.ask(field)
    if answer and answer != value and (objection := option.objection(answer)):
        form.refuse(key, f"{field.label} {objection}.")
        return value
    return answer


def ask_options(
    form: Form, session: Session, table: Iterable[Option], given: Mapping[str, str], usual: Collection[str]
) -> dict[str, str]:
    """The changed values among options. Those that are neither set nor usual are folded away."""
    named: dict[str, Option] = {}
    for option in table:
        in_use = [name for name in (option.name, *option.aliases) if name in given]
        named |= dict.fromkeys(in_use or ([option.name] if _has_effect(session, option) else []), option)
    answers: dict[str, str] = {}
    for is_first, title in ((True, "Options"), (False, "More options")):
        form.section(title, is_folded=not is_first)
        for name, option in named.items():
            if (name in given or name in usual) == is_first:
                answers[name] = ask_option(form, session, option, f"option.{name}", given.get(name, ""))
        for name in (name for name in given if is_first and name not in named):
            answers[name] = form.ask(Field(key=f"option.{name}", label=name, value=given[name]))
    return {name: value for name, value in answers.items() if value != given.get(name, "")}


def _has_effect(session: Session, option: Option) -> bool:
    is_ignored = option.ignored is not None and not option.ignored.values and session.client.software == HASHELLD
    return not option.deprecated and not is_ignored
