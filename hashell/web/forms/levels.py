"""The form of the fencing levels."""

from __future__ import annotations

from msgspec.structs import replace

from hashell.grammar.completion import values
from hashell.outcomes import Candidate
from hashell.session.session import Session
from hashell.web.forms.commands import change_of
from hashell.web.forms.form import Change, Field, Form, Section
from hashelld.model.administration import FencingLevel, Topology
from hashelld.model.ids import NodeId, ResourceId
from hashelld.model.number import is_number
from hashelld.takeover.topology import level_names


def levels_form(form: Form, session: Session) -> Change:
    """All levels, each in a row."""
    form.title = "Fencing levels"
    form.help = "To fence a node, the cluster tries its levels in order. Without levels, it tries any device that fits."
    old = next((one for one in session.cib().objects if isinstance(one, Topology)), None)
    before = old or Topology()
    form.edited[before.id] = old
    help_ = "A target is a node, pattern:REGEX or attr:NAME=VALUE. All devices of a level must succeed: pdu1,pdu2."
    levels: list[FencingLevel] = []
    for prefix, level in form.rows(Section(title="Levels", help=help_, row_name="level"), before.levels):
        levels += _ask_level(form, session, prefix, level, levels)
    if tuple(levels) == before.levels:
        return Change()
    if not levels:
        return Change(lines=(f"configure delete {before.id}",), verb="Delete the fencing levels")
    change = change_of(session.cib(), old, replace(before, levels=tuple(levels)))
    return replace(change, verb="Save the fencing levels")


def _ask_level(
    form: Form, session: Session, prefix: str, old: FencingLevel | None, earlier: list[FencingLevel]
) -> list[FencingLevel]:
    """The level of a row; none if the row is empty or wrong."""
    known = level_names(session.cib())
    targets = (*values.nodes(session), Candidate("pattern:.*", "every node"))
    before = (_target_of(old), old.index, ",".join(old.devices)) if old else ("", "", "")
    fields = (
        Field(key=f"{prefix}.target", label="target", value=before[0], choices=targets),
        Field(key=f"{prefix}.index", label="index", value=before[1], default="next"),
        Field(key=f"{prefix}.devices", label="devices", value=before[2], choices=tuple(map(Candidate, known))),
    )
    answers = target, index, listed = tuple(map(form.ask, fields))
    if answers == before or not any(answers):
        return [old] if old and any(answers) else []
    devices = tuple(map(ResourceId, listed.replace(",", " ").split()))
    taken = [int(one.index) for one in earlier if _target_of(one) == target and is_number(one.index)]
    level = FencingLevel(index=index or str(max(taken, default=0) + 1), devices=devices, id=old.id if old else None)
    kind, _, rest = target.partition(":")
    if kind == "pattern" and rest:
        level = replace(level, pattern=rest)
    elif kind == "attr" and "=" in rest:
        level = replace(level, attribute=rest.partition("=")[0], value=rest.partition("=")[2])
    elif target and target in (before[0], *session.node_names()):
        level = replace(level, target=NodeId(target))
    else:
        form.refuse(fields[0].key, "Name a node of the cluster, pattern:REGEX or attr:NAME=VALUE.")
    if not is_number(level.index):
        form.refuse(fields[1].key, "The index is a number, such as 1 or 2.")
    if not devices:
        form.refuse(fields[2].key, "Name a fencing device, or remove the row.")
    elif unknown := [one for one in devices if one not in known and not (old and one in old.devices)]:
        form.refuse(fields[2].key, f"There is no fencing device {unknown[0]}.")
    return [] if any(one.key in form.mistakes for one in fields) else [level]


def _target_of(level: FencingLevel) -> str:
    if level.pattern is not None:
        return f"pattern:{level.pattern}"
    return level.target or f"attr:{level.attribute}={level.value}"
