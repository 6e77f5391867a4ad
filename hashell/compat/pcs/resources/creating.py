"""`pcs resource create` and `pcs stonith create`."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Final

from msgspec.structs import replace

from hashell.compat.pcs.job import Changed, Job, as_id, check_new_id, free_id
from hashell.compat.pcs.line import joined, pairs, parts
from hashell.compat.pcs.refusal import PcsRefused, PcsUsage
from hashell.compat.pcs.resources import actions, agents
from hashell.compat.pcs.resources.groups import into_group
from hashelld.cib.document import Cib
from hashelld.cib.edit import Put, apply
from hashelld.cib.resources import clone_of, stopped_by
from hashelld.cib.verify.verifier import REMOTE
from hashelld.model.agents.metadata import Metadata
from hashelld.model.resource import Agent, AttributeSet, Bundle, Clone, NvPair, Primitive, value_of


FIRST: Final = "params"
_UNFENCING: Final = "provides=unfencing"
"""The device also lets a node back in: it must do so before anything starts there."""
STOPPED: Final = {"target-role": "Stopped"}
_CLONES: Final = ("clone", "promotable", "master")
OLD_NAMES: Final = {"master-max": "promoted-max", "master-node-max": "promoted-node-max"}
"""Meta attributes of clones that had other names in pcs 0.9."""


def attributes(values: dict[str, str]) -> tuple[AttributeSet, ...]:
    """A set of the values that are not empty; none if there are none."""
    kept = tuple(NvPair(name, value) for name, value in values.items() if value)
    return (AttributeSet(kept),) if kept else ()


def create(job: Job) -> Changed:
    """`resource create ID AGENT NAME=VALUE… op … meta … clone … --group …`."""
    if len(job.words) < 2:
        raise PcsUsage
    name, agent_name, *rest = job.words
    given, wrapper, behind = _divided(job, rest)
    agent, known, told = agents.find(job, agent_name)
    _refuse_nodes(job, agent, given)
    made = primitive(job, name, agent, known, given, "resource")
    told += agents.validated(job, made, known)
    cib = apply(job.cib, (Put(_disabled(made) if job.has("--disabled") and wrapper not in _CLONES else made),))
    if wrapper in _CLONES:
        cib = _cloned(job, cib, name, behind, wrapper)
    elif wrapper == "bundle":
        cib = _in_bundle(cib, name, behind)
    cib = _in_named_group(cib, name, behind) if wrapper == "group" else _in_group(job, cib, name)
    deduced = () if ":" in agent_name else (f"Assumed agent name '{agent}' (deduced from '{agent_name}')",)
    return Changed(cib, (*deduced, *told), expected=_expected(cib, name))


def _expected(cib: Cib, name: str) -> dict[str, bool]:
    clone = clone_of(cib, name)
    is_empty = clone is not None and "0" in (value_of(clone.meta, "clone-max"), value_of(clone.meta, "clone-node-max"))
    return {name: stopped_by(cib, name) is None and not is_empty}


def _divided(job: Job, words: list[str]) -> tuple[dict[str, list[tuple[str, ...]]], str, tuple[str, ...]]:
    """The parts of the primitive, the keyword of what it stands in, and the words behind that.

    `op` and `meta` belong to the primitive wherever they stand. With --future, only before that keyword.
    """
    is_future = job.has("--future")
    if is_future and any(job.has(option) for option in ("--group", "--before", "--after")):
        raise PcsRefused("with --future, use 'group', 'before' and 'after' in place of the options with these names")
    wrappers = (*_CLONES, "bundle", "group") if is_future else (*_CLONES, "bundle")
    given = parts(words, wrappers if is_future else (*wrappers, "op", "meta"), FIRST)
    found = [word for word in wrappers if word in given]
    if len(found) + job.has("--group") > 1:
        group = "group" if is_future else "--group"
        raise PcsRefused(f"you can specify only one of clone, promotable, bundle or {group}")
    wrapper = found[0] if found else ""
    own = parts(joined(given, FIRST), ("op", "meta"), FIRST) if is_future else given
    return own, wrapper, joined(given, wrapper)


def _in_group(job: Job, cib: Cib, name: str) -> Cib:
    group, before, after = job.value("--group"), job.value("--before"), job.value("--after")
    if group is not None:
        return into_group(cib, group, (name,), before, after)
    if before is not None or after is not None:
        raise PcsRefused("you cannot use --before or --after without --group")
    return cib


def _in_named_group(cib: Cib, name: str, words: tuple[str, ...]) -> Cib:
    """`group GROUP [before|after RESOURCE]`."""
    match words:
        case (group,):
            return into_group(cib, group, (name,), None, None)
        case (group, "before", beside):
            return into_group(cib, group, (name,), beside, None)
        case (group, "after", beside):
            return into_group(cib, group, (name,), None, beside)
        case _:
            raise PcsRefused("'group' comes last, with exactly one group, and perhaps 'before' or 'after' one resource")


def _refuse_nodes(job: Job, agent: Agent, given: dict[str, list[tuple[str, ...]]]) -> None:
    """A resource that makes a node: pcs has commands of their own for them."""
    is_guest = any(word.startswith("remote-node=") for word in joined(given, "meta"))
    if job.is_forced or not (is_guest or agent == REMOTE):
        return
    what, command = ("guest node", "add-guest") if is_guest else ("remote connection", "add-remote")
    raise PcsRefused(
        f"this command is not sufficient for creating a {what}, use 'pcs cluster node {command}', use --force to "
        "override"
    )


def create_device(job: Job) -> Changed:
    """`stonith create ID AGENT NAME=VALUE… op … meta …`."""
    if len(job.words) < 2:
        raise PcsUsage
    name, type_, *rest = job.words
    if ":" in type_:
        raise PcsRefused(f"Invalid stonith agent name '{type_}'. Agent name cannot contain the ':' character, do not "
                         "use the 'stonith:' prefix.")  # fmt: skip
    given = parts(rest, ("op", "meta"), FIRST)
    agent = Agent("stonith", "", type_)
    known, told = agents.described(job, agent)
    if known is not None and any(one.name == "on" and one.automatic and one.on_target for one in known.actions):
        given.setdefault("meta", []).insert(0, (_UNFENCING,))
    made = primitive(job, name, agent, known, given, "stonith")
    cib = apply(job.cib, (Put(_disabled(made) if job.has("--disabled") else made),))
    cib = _in_group(job, cib, name)
    return Changed(cib, (*told, *agents.validated(job, made, known)), expected=_expected(cib, name))


def primitive(
    job: Job, name: str, agent: Agent, known: Metadata | None, given: dict[str, list[tuple[str, ...]]], kind: str
) -> Primitive:
    """A new resource or device, with the parameters, operations and meta attributes of a line."""
    params = pairs(joined(given, FIRST))
    meta = pairs(joined(given, "meta"))
    typed = actions.check(
        actions.typed(given.get("op", ())), None if kind == "stonith" else known, is_forced=job.is_forced
    )
    agents.check_parameters(job, known, params, kind, is_new=True)
    check_new_id(job.cib, name, f"{kind if kind == 'stonith' else 'resource'} name")
    advised = () if known is None else known.actions
    # Only the monitor is written for a device: the fencer calls the agent for everything else.
    wanted = actions.complete(typed, advised, only_monitor=kind == "stonith" or job.has("--no-default-ops"))
    return Primitive(
        id=as_id(name),
        agent=agent,
        params=attributes(params),
        meta=attributes(meta),
        operations=tuple(actions.operation(name, one) for one in wanted),
    )


def _cloned(job: Job, cib: Cib, name: str, words: tuple[str, ...], keyword: str) -> Cib:
    wanted, meta = read_clone(words, keyword)
    if job.has("--disabled"):
        meta |= STOPPED
    clone_id = check_new_id(cib, wanted, "clone id") if wanted else free_id(cib, f"{name}-{suffix(keyword)}")
    return apply(cib, (Put(Clone(id=as_id(clone_id), child=as_id(name), meta=attributes(meta))),))


def suffix(keyword: str) -> str:
    """What stands behind the resource's name in the id of its clone."""
    return "master" if keyword == "master" else "clone"


def read_clone(words: Sequence[str], keyword: str) -> tuple[str, dict[str, str]]:
    """`[ID] [meta] NAME=VALUE…` behind a keyword that makes a clone: the id, and the meta attributes."""
    if "op" in words:
        raise PcsRefused("op settings must be changed on base resource, not the clone")
    wanted = words[0] if words and "=" not in words[0] and words[0] != "meta" else ""
    meta = pairs(word for word in words[bool(wanted) :] if word != "meta")
    if keyword == "clone":
        return wanted, meta
    if "promotable" in meta:
        raise PcsRefused("you cannot specify both promotable option and promotable keyword")
    return wanted, {**{OLD_NAMES.get(name, name): value for name, value in meta.items()}, "promotable": "true"}


def _in_bundle(cib: Cib, name: str, words: tuple[str, ...]) -> Cib:
    if len(words) != 1:
        raise PcsRefused("you have to specify exactly one bundle")
    found = cib.find(words[0])
    if not isinstance(found, Bundle):
        raise PcsRefused(f"bundle '{words[0]}' does not exist")
    if found.child is not None:
        raise PcsRefused(f"bundle '{found.id}' already contains resource '{found.child}'")
    return apply(cib, (Put(replace(found, child=as_id(name))),))


def _disabled(made: Primitive) -> Primitive:
    meta = {pair.name: pair.value or "" for one in made.meta for pair in one.pairs}
    return replace(made, meta=attributes(meta | STOPPED))
