"""`pcs property`: the options of the cluster."""

from __future__ import annotations

from hashell.compat.pcs.job import Changed, Job, Shown
from hashell.compat.pcs.line import pairs
from hashell.compat.pcs.refusal import PcsRefused, PcsUsage
from hashell.editing.setting import set_property, unset_property
from hashelld.cib.document import PROPERTY, Cib, Properties
from hashelld.cib.edit import apply
from hashelld.cib.properties import WRITTEN_BY_CLUSTER, is_set, properties
from hashelld.model.option import Option
from hashelld.model.options import CLUSTER_PROPERTIES
from hashelld.model.wording import by_count


def _known() -> dict[str, Option]:
    current = (option for option in CLUSTER_PROPERTIES if not option.deprecated)
    return {name: option for option in current for name in (option.name, *option.aliases)}


def set_(job: Job) -> Changed:
    """`property set NAME=VALUE…`; an empty value removes the property."""
    values = pairs(job.words)
    if not values:
        raise PcsUsage
    known = _known()
    wrong: list[str] = []
    for name, value in values.items():
        if name not in known or name in WRITTEN_BY_CLUSTER:
            if value or not is_set(job.cib, name):
                names = sorted({option.name for option in known.values()} - WRITTEN_BY_CLUSTER)
                settable = ", ".join(f"'{one}'" for one in names)
                forced = "" if name in WRITTEN_BY_CLUSTER else ", use --force to override"
                wrong.append(f"invalid cluster property option '{name}', allowed options are: {settable}{forced}")
        elif value and (objection := known[name].objection(value)):
            wrong.append(f"'{value}' is not a valid {name} value: it {objection}, use --force to override")
    if wrong and not (job.is_forced and WRITTEN_BY_CLUSTER.isdisjoint(values)):
        raise PcsRefused(*wrong)
    return Changed(_with(job.cib, values))


def _with(cib: Cib, values: dict[str, str]) -> Cib:
    for name, value in values.items():
        if value:
            cib = apply(cib, set_property(cib, name, value))
        elif is_set(cib, name):
            cib = apply(cib, unset_property(cib, name))
    return cib


def unset(job: Job) -> Changed:
    """`property unset NAME…`."""
    if not job.words:
        raise PcsUsage
    absent = [f"'{name}'" for name in job.words if not is_set(job.cib, name)]
    if absent and not job.is_forced:
        names = f"{by_count(len(absent), 'property', 'properties')} {', '.join(absent)}"
        raise PcsRefused(f"Cannot remove {names}, not present in property set 'cib-bootstrap-options', use --force to "
                         "override")  # fmt: skip
    return Changed(_with(job.cib, dict.fromkeys(job.words, "")))


def shown(job: Job) -> Shown:
    """`property [config] [NAME… | --all | --defaults]`."""
    defaults = {option.name: option.default or "" for option in CLUSTER_PROPERTIES if not option.deprecated}
    if job.has("--defaults"):
        return _listed(defaults)
    cib = job.as_shown(job.cib)
    given = properties(cib).values
    values = {
        pair.name: given.given(pair.name) or pair.value or ""
        for holder in reversed(cib.objects)
        if isinstance(holder, Properties) and holder.kind == PROPERTY
        for pair in holder.set.pairs
    }
    if job.words:
        known = [name for name in job.words if name in values or name in _known()]
        return _listed({name: values.get(name) or given.given_or_default(name) or "" for name in known})
    if job.has("--all"):
        return _listed({name: given.given_or_default(name) or "" for name in defaults} | values)
    return _listed(values)


def default_values(job: Job) -> Shown:
    """`property defaults [NAME…]`."""
    known = {name: option.default for name, option in _known().items() if option.default}
    absent = [f"'{name}'" for name in job.words if name not in known]
    if absent:
        raise PcsRefused(f"No default value for {by_count(len(absent), 'property', 'properties')}: {', '.join(absent)}")
    names = job.words or {option.name for option in _known().values() if option.default}
    return Shown("\n".join(f"{name}={known[name]}" for name in sorted(names)))


def _listed(values: dict[str, str]) -> Shown:
    return Shown("\n".join(("Cluster Properties:", *(f" {name}: {value}" for name, value in sorted(values.items())))))
