"""`pcs resource create` and `pcs stonith create`."""

from __future__ import annotations

from typing import Final

from msgspec.structs import replace

from hashell.compat.pcs.job import Changed, Job, as_id, check_new_id, free_id
from hashell.compat.pcs.line import joined, pairs, parts
from hashell.compat.pcs.refusal import PcsRefused, PcsUsage
from hashell.compat.pcs.resources import actions, agents
from hashell.compat.pcs.resources.groups import into_group
from hashelld.cib.document import Cib
from hashelld.cib.edit import Put, apply
from hashelld.model.metadata import Metadata
from hashelld.model.resource import Agent, AttributeSet, Bundle, Clone, NvPair, Primitive


FIRST: Final = "params"
_UNFENCING: Final = "provides=unfencing"
"""The device also lets a node back in: it must do so before anything starts there."""
STOPPED: Final = {"target-role": "Stopped"}
_KEYWORDS: Final = ("op", "meta", "clone", "promotable", "master", "bundle")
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
    given = parts(rest, _KEYWORDS, FIRST)
    wrapper = _wrapper(job, given)
    agent, known, told = agents.find(job, agent_name)
    _refuse_nodes(job, agent, given)
    made = _primitive(job, name, agent, known, given, "resource")
    if job.has("--disabled") and wrapper not in ("clone", "promotable", "master"):
        made = _disabled(made)
    cib = apply(job.cib, (Put(made),))
    match wrapper:
        case "clone" | "promotable" | "master":
            cib = _cloned(job, cib, name, given, wrapper)
        case "bundle":
            cib = _in_bundle(cib, name, joined(given, "bundle"))
        case "--group":
            cib = into_group(cib, job.value("--group") or "", (name,), job)
        case _ if job.has("--before") or job.has("--after"):
            raise PcsRefused("you cannot use --before or --after without --group")
        case _:
            pass
    deduced = () if ":" in agent_name else (f"Assumed agent name '{agent}' (deduced from '{agent_name}')",)
    return Changed(cib, (*deduced, *told))


def _refuse_nodes(job: Job, agent: Agent, given: dict[str, list[tuple[str, ...]]]) -> None:
    """A resource that makes a node: pcs has commands of their own for them."""
    is_guest = any(word.startswith("remote-node=") for word in joined(given, "meta"))
    if job.is_forced or not (is_guest or agent == Agent("ocf", "pacemaker", "remote")):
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
    if known is not None:
        if any(one.name == "on" and one.automatic and one.on_target for one in known.actions):
            given.setdefault("meta", []).insert(0, (_UNFENCING,))
        # Only the monitor is written for a device: the fencer calls the agent for everything else.
        known = replace(known, actions=tuple(one for one in known.actions if one.name == "monitor"))
    made = _primitive(job, name, agent, known, given, "stonith")
    cib = apply(job.cib, (Put(_disabled(made) if job.has("--disabled") else made),))
    if job.has("--group"):
        cib = into_group(cib, job.value("--group") or "", (name,), job)
    return Changed(cib, told)


def _primitive(
    job: Job, name: str, agent: Agent, known: Metadata | None, given: dict[str, list[tuple[str, ...]]], kind: str
) -> Primitive:
    params = pairs(joined(given, FIRST))
    meta = pairs(joined(given, "meta"))
    typed = actions.check(
        actions.typed(given.get("op", ())), None if kind == "stonith" else known, is_forced=job.is_forced
    )
    agents.check_parameters(job, known, params, kind, is_new=True)
    check_new_id(job.cib, name, f"{kind if kind == 'stonith' else 'resource'} name")
    advised = () if known is None else known.actions
    wanted = actions.complete(typed, advised, only_monitor=job.has("--no-default-ops"))
    return Primitive(
        id=as_id(name),
        agent=agent,
        params=attributes(params),
        meta=attributes(meta),
        operations=tuple(actions.operation(name, one) for one in wanted),
    )


def _wrapper(job: Job, given: dict[str, list[tuple[str, ...]]]) -> str:
    """What the new resource stands in; only one thing is possible."""
    found: list[str] = [word for word in ("clone", "promotable", "master", "bundle") if word in given]
    found += [word for word, option in (("clone", "--clone"), ("master", "--master")) if job.has(option)]
    found += ["--group"] if job.has("--group") else []
    if len(found) > 1:
        raise PcsRefused("you can specify only one of clone, promotable, bundle or --group")
    return found[0] if found else ""


def _cloned(job: Job, cib: Cib, name: str, given: dict[str, list[tuple[str, ...]]], keyword: str) -> Cib:
    words = joined(given, keyword)
    wanted = words[0] if words and "=" not in words[0] else ""
    meta = clone_meta(pairs(words[1:] if wanted else words), keyword)
    if job.has("--disabled"):
        meta |= STOPPED
    clone_id = check_new_id(cib, wanted, "clone id") if wanted else free_id(cib, f"{name}-{suffix(keyword)}")
    return apply(cib, (Put(Clone(id=as_id(clone_id), child=as_id(name), meta=attributes(meta))),))


def suffix(keyword: str) -> str:
    """What stands behind the resource's name in the id of its clone."""
    return "master" if keyword == "master" else "clone"


def clone_meta(meta: dict[str, str], keyword: str) -> dict[str, str]:
    """The meta attributes of a clone that a keyword makes."""
    if keyword == "clone":
        return meta
    if "promotable" in meta:
        raise PcsRefused("you cannot specify both promotable option and promotable keyword")
    return {**{OLD_NAMES.get(name, name): value for name, value in meta.items()}, "promotable": "true"}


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
