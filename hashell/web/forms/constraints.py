"""The forms of location, colocation and order constraints."""

from __future__ import annotations

from typing import Final

from msgspec.structs import replace

from hashell.grammar.completion import constraints, values
from hashell.grammar.completion.rules import ROLES, SCORES
from hashell.grammar.offers import Offers, OfResource, Stem
from hashell.language.format_sets import Ids, format_rule
from hashell.language.parse import parse_text
from hashell.outcomes import Candidate
from hashell.session.session import Session
from hashell.web.forms.commands import change_of
from hashell.web.forms.fields import ask_id, choice, choices_of, field_of
from hashell.web.forms.form import Change, Field, Form, Section
from hashelld.model.constraint import Colocation, Constraint, Location, Order
from hashelld.model.ids import ConstraintId
from hashelld.model.option import parse_boolean
from hashelld.model.resource import Tag
from hashelld.model.rule import Rule
from hashelld.model.score import format_score, parse_score
from hashelld.model.secrecy.values import masked


_NEW: Final = ConstraintId("")
_SEVERAL: Final = (
    "This constraint names its resources by sets or a pattern. To change them, edit the text on the Configuration page."
)


def location_form(form: Form, session: Session, old: Location | None = None, resource: str = "") -> Change:
    """Where a resource prefers to run."""
    form.title, form.help = "Add a location constraint", "A resource prefers a node, or avoids it."
    form.section("Location")
    new = old or Location(id=_NEW, score="100")
    if new.sets or new.pattern is not None:
        form.notes.append(_SEVERAL)
    else:
        new = replace(new, resource=_ask_resource(form, session, "resource", "Resource", new.resource or resource))
    nodes = (Candidate(one.text) for one in values.nodes(session))
    node = form.ask(choice("node", "Node", new.node, nodes, "Leave it empty to choose the nodes by rules.")) or None
    help_ = "A positive number prefers the node, and a negative one avoids it. inf is the strongest, -inf forbids it."
    score = _ask_score(form, new.score, help_, is_required=bool(node))
    ending = f"{'avoids' if _is_negative(score) else 'prefers'}-{node}" if node else "by-rule"
    name = new.id or ask_id(form, session, "constraint", new.resource and f"{new.resource}-{ending}")
    rules = _ask_rules(form, new.rules, score)
    if rules and not node and score != new.score and all((one.score or "inf") != score for one in rules):
        form.refuse("score", "Each rule has its own score. Write it at the start of the rule.")
    if bool(node) == bool(rules) and (old is None or (node, rules) != (old.node, old.rules)):
        form.refuse(
            "node", "Choose a node or write rules, but not both." if node else "Choose a node, or write a rule."
        )
    form.section("More options", is_folded=not new.role and not new.options)
    role = form.ask(choice("role", "role", new.role, ROLES, "The constraint applies only to this role.")) or None
    options = _ask_options(form, new, (constraints.DISCOVERY,))
    new = replace(new, id=name, node=node, score=score, rules=rules, role=role, options=options)
    return change_of(session.cib(), old, new)


def _ask_rules(form: Form, rules: tuple[Rule, ...], score: str | None) -> tuple[Rule, ...]:
    """A new rule without a score gets that of the form. The language would make it mandatory."""
    help_ = "A rule is a score and a condition, such as “100: rack eq b” or “-inf: date spec hours=9-16”."
    found: list[Rule] = []
    for prefix, old in form.rows(Section(title="Rules", help=help_, row_name="rule", is_folded=not rules), rules):
        before = format_rule(masked(old), Ids(frozenset())).removeprefix("rule ") if old else ""
        text = form.ask(Field(key=f"{prefix}.text", label="text", value=before))
        if old is not None and text == before:
            found.append(old)
        elif text:
            text = text.removeprefix("rule ")
            is_unscored = old is None and score and not any(word.endswith(":") for word in text.split()[:3])
            statements, wrong = parse_text(f"location id resource rule {f'{score}: ' if is_unscored else ''}{text}")
            if statements and isinstance(item := statements[0].item, Location):
                first, *more = item.rules
                found += (replace(first, id=first.id or (old and old.id)), *more)
            else:
                form.refuse(f"{prefix}.text", "; ".join(filter(None, (wrong[0].message, wrong[0].hint))))
                found.append(old or Rule())
    return tuple(found)


def colocation_form(form: Form, session: Session, old: Colocation | None = None, resource: str = "") -> Change:
    """Which resources run together."""
    form.title, form.help = "Add a colocation constraint", "A resource runs on the node of another one, or avoids it."
    form.section("Colocation")
    new = old or Colocation(id=_NEW, score="inf")
    if new.sets:
        form.notes.append(_SEVERAL)
    else:
        one = _ask_resource(form, session, "resource", "Resource", new.resource or resource, "It follows the other.")
        other = _ask_resource(form, session, "with", "With", new.with_resource, "This resource is placed first.")
        new = replace(new, resource=one, with_resource=other)
    help_ = "inf: always together. -inf: never together. Other numbers are preferences."
    score = _ask_score(form, new.score, help_, is_required=new.score is not None)
    proposed = f"{new.resource}-{'apart-from' if _is_negative(score) else 'with'}-{new.with_resource}"
    name = new.id or ask_id(form, session, "constraint", proposed if new.resource and new.with_resource else "")
    form.section("More options", is_folded=not (new.role or new.with_role or new.options))
    if not new.sets:
        role = form.ask(choice("role", "Role of the resource", new.role, ROLES))
        help_ = "Choose Promoted to follow the primary of a database."
        with_role = form.ask(choice("with-role", "Role of the other", new.with_role, ROLES, help_))
        new = replace(new, role=role or None, with_role=with_role or None)
    options = _ask_options(form, new, constraints.colocation_options(session))
    return change_of(session.cib(), old, replace(new, id=name, score=score, options=options))


def order_form(form: Form, session: Session, old: Order | None = None, resource: str = "") -> Change:
    """Which resource starts first."""
    form.title, form.help = "Add an order constraint", "One resource starts before another, and stops after it."
    form.section("Order")
    new = old or Order(id=_NEW, kind="Mandatory")
    if new.sets:
        form.notes.append(_SEVERAL)
    else:
        first = _ask_resource(form, session, "first", "First", new.first, "This resource starts first.")
        then = _ask_resource(form, session, "then", "Then", new.then or resource, "This resource waits for it.")
        new = replace(new, first=first, then=then)
    help_ = "An order does not keep the two on one node; a colocation does."
    kind = form.ask(choice("kind", "Kind", new.kind, constraints.KINDS, help_)) or None
    proposed = f"{new.first}-before-{new.then}" if new.first and new.then else ""
    name = new.id or ask_id(form, session, "constraint", proposed)
    form.section("More options", is_folded=(new.first_action, new.then_action, new.symmetrical) == (None,) * 3)
    if not new.sets:
        actions, help_ = constraints.ACTIONS, "If it is not set, it is the action of the first."
        first = form.ask(choice("first-action", "Action of the first", new.first_action, actions, "Usually start."))
        then = form.ask(choice("then-action", "Action of the second", new.then_action, actions, help_))
        new = replace(new, first_action=first or None, then_action=then or None)
    before = "" if new.symmetrical is None else str(new.symmetrical).lower()
    symmetrical = parse_boolean(form.ask(field_of(constraints.SYMMETRICAL, before)))
    return change_of(session.cib(), old, replace(new, id=name, kind=kind, symmetrical=symmetrical))


def _ask_resource(form: Form, session: Session, key: str, label: str, value: str | None, help_: str = "") -> str:
    resources = (one for one in constraints.location(session, ("id",)) if isinstance(one, OfResource))
    tags = (Candidate(one.id, "tag") for one in session.cib().objects if isinstance(one, Tag))
    return form.ask(choice(key, label, value, (*resources, *tags), help_, is_required=True))


def _ask_score(form: Form, old: str | None, help_: str, *, is_required: bool) -> str | None:
    scores = choices_of(SCORES)
    field = Field(key="score", label="Score", value=old or "", help=help_, choices=scores, is_required=is_required)
    answer = form.ask(field)
    score = parse_score(answer)
    if answer and answer != old and score is None:
        form.refuse(field.key, "A score is a whole number, inf or -inf.")
    return old if answer == old or score is None else format_score(score)


def _is_negative(score: str | None) -> bool:
    return (parse_score(score or "") or 0) < 0


def _ask_options(form: Form, old: Constraint, stems: Offers) -> tuple[tuple[str, str], ...]:
    options = dict(old.options)
    for stem in stems:
        assert isinstance(stem, Stem)
        field = field_of(stem, options.get(stem.text.removesuffix("=")))
        if answer := form.ask(field):
            options[field.label] = answer
        elif field.value:
            del options[field.label]
    return tuple(options.items())
