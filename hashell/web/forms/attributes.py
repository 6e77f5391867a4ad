"""The parameters and meta attributes of a resource as fields. Values that depend on rules or references are kept."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Mapping

from msgspec.structs import replace

from hashell.editing.checks.agents import is_needed
from hashell.editing.setting import is_conditional, with_plain_value
from hashell.grammar.completion import values
from hashell.grammar.offers import Stem
from hashell.outcomes import Candidate
from hashell.session.session import Session
from hashell.web.forms.fields import FORCE, ask_options, field_of, sentence
from hashell.web.forms.form import Field, Form
from hashelld.cib.resources import inherited_meta
from hashelld.model.agents.metadata import Parameter
from hashelld.model.options import META_ATTRIBUTES
from hashelld.model.resource import PARAMS, Agent, AttributeSet, Clone, Resource, pairs_of, with_value
from hashelld.model.wording import listed


Sets = tuple[AttributeSet, ...]
FEW = 8
"""The parameters of an agent that has no more than these are all in sight."""


def ask_meta(form: Form, session: Session, resource: Resource, usual: Collection[str]) -> Sets:
    """The meta attributes of a resource."""
    given, kept = _plain_values(form, resource.meta)
    inherited = inherited_meta(session.cib(), resource)
    inherited |= {"promotable": "true"} if isinstance(resource, Clone) and resource.is_master else {}
    table = [
        replace(one, default=inherited.get(one.name, one.default))
        for one in META_ATTRIBUTES
        if one.name not in kept
        and (one.name in given or isinstance(resource, Clone) or not values.OF_CLONES.match(one.name))
    ]
    return _with_values(resource.meta, ask_options(form, session, table, given, usual))


def ask_parameters(form: Form, session: Session, agent: Agent, sets: Sets, inherited: Sets | None) -> Sets:
    """The parameters of a primitive. `inherited` is None for a new one."""
    given, kept = _plain_values(form, sets)
    metadata, is_device = session.agents.metadata(agent), agent.standard == "stonith"
    defaults = {pair.name: pair.value or "" for pair in pairs_of(inherited or ())}
    fields = {name: Field(key=f"{PARAMS}.{name}", label=name, value=value) for name, value in given.items()}
    first = {*given, *defaults, *(values.FIRST_OF_DEVICES if is_device else values.USUAL_PARAMETERS)}
    for stem in values.parameters(session, str(agent)):
        assert isinstance(stem, Stem)
        name = stem.text.removesuffix("=")
        parameter = None if metadata is None else metadata.parameter(name)
        has_older_name = parameter is not None and parameter.obsoletes in given
        if name in kept or (name not in given and (has_older_name or not stem.is_listed)):
            continue
        field = _described(field_of(stem, given.get(name), PARAMS), parameter)
        if parameter is not None and is_needed(agent, parameter):
            first.add(name)
            field = replace(field, is_required=inherited is None and not form.is_answered(FORCE))
        if is_device and name in values.SET_BY_CLUSTER:
            field = replace(field, help=f"{field.help} Leave it empty: {values.SET_BY_CLUSTER[name]}.")
        fields[name] = replace(field, default=defaults.get(name, field.default))
    first.update(fields if len(fields) <= FEW else () if first & fields.keys() else list(fields)[: FEW // 2])
    answers: dict[str, str] = {}
    for is_first, title in ((True, "Parameters"), (False, "More parameters")):
        form.section(title, is_folded=not is_first)
        answers |= {name: form.ask(field) for name, field in fields.items() if (name in first) == is_first}
    return _with_values(sets, {name: value for name, value in answers.items() if value != given.get(name, "")})


def _described(field: Field, parameter: Parameter | None) -> Field:
    """A field with the agent's own help. Agents take more words than true and false, so a boolean stays open."""
    if parameter is None:
        return replace(field, is_closed=False)
    help_ = sentence(parameter.shortdesc)
    return replace(
        field,
        help=help_,
        details="" if sentence(parameter.longdesc) == help_ else parameter.longdesc,
        default=parameter.default or "",
        choices=tuple(Candidate(one.text) if one.description == parameter.shortdesc else one for one in field.choices),
        is_closed=bool(parameter.values),
    )


def _plain_values(form: Form, sets: Sets) -> tuple[dict[str, str], set[str]]:
    """The values that one field can stand for, and the names of the others."""
    counts = Counter(pair.name for pair in pairs_of(sets) if pair.name)
    plain = (pair for one in sets if not is_conditional(one) for pair in one.pairs if pair.id_ref is None)
    given = {pair.name: pair.value or "" for pair in plain if counts[pair.name] == 1}
    kept = [name for name in counts if name not in given]
    if kept or any(one.id_ref for one in sets) or any(pair.id_ref for pair in pairs_of(sets)):
        names = f" ({listed(kept)})" if kept else ""
        form.notes.append(
            f"Values with a rule, a reference or several entries{names} stay as they are. "
            "To change them, edit the text on the Configuration page."
        )
    return given, set(kept)


def _with_values(sets: Sets, changed: Mapping[str, str]) -> Sets:
    for name, value in changed.items():
        sets = with_plain_value(sets, name, value) if value else with_value(sets, name, None)
    return sets
