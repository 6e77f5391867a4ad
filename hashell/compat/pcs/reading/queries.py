"""`pcs status query resource ID QUESTION`: one fact for a script. The answer False has the exit code 2."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from typing import Final

import msgspec

from hashell.compat.pcs.job import Job, Shown
from hashell.compat.pcs.line import parts
from hashell.compat.pcs.refusal import PcsRefused, PcsUsage
from hashelld.answers.roles import is_monitoring, shown_role
from hashelld.model.history import ACTIVITIES
from hashelld.policy.active import observed
from hashelld.policy.state.items import Item
from hashelld.policy.state.situation import Situation
from hashelld.policy.state.stages import Kind, Stage


FALSE: Final = 2
_INCOMPLETE: Final = "the arguments do not match the query"
"""A usage without a message would end with the same exit code as the answer False."""
_ROLES: Final = ("Started", "Stopped", "Promoted", "Unpromoted", *dict.fromkeys(ACTIVITIES.values()))
_Test = Callable[[Item], bool]
_Quantifier = Callable[[Iterable[bool]], bool]
_QUANTIFIERS: Final[dict[str, _Quantifier]] = {"all": all, "any": any, "none": lambda found: not any(found)}


def _has_role(role: str) -> _Test:
    return lambda item: shown_role(item) == role


_STATES: Final[dict[str, _Test]] = {role.lower(): _has_role(role) for role in _ROLES} | {
    "active": lambda item: bool(item.active),
    "blocked": lambda item: item.is_blocked,
    "disabled": lambda item: item.target is Stage.STOPPED,
    "enabled": lambda item: item.target is not Stage.STOPPED,
    "failed": lambda item: item.is_failed,
    "failure_ignored": lambda item: item.is_failure_ignored,
    "locked_to": lambda item: item.lock_node is not None,
    "maintenance": lambda item: item.is_maintenance,
    "managed": lambda item: item.is_managed,
    "monitoring": is_monitoring,
    "orphaned": lambda item: item.is_removed,
    "pending": lambda item: item.pending in ACTIVITIES or is_monitoring(item),
    "unmanaged": lambda item: not item.is_managed,
}
_OF_CONTAINERS: Final = frozenset({"disabled", "enabled", "maintenance", "managed", "unmanaged"})
"""A group or clone has these states itself. For the others, its parts are asked."""


class _Asked(msgspec.Struct, frozen=True):
    """The resource of a question with all its instances, and the words behind the question."""

    name: str
    instances: list[Item]
    words: tuple[str, ...]
    situation: Situation

    @property
    def item(self) -> Item:
        """The first instance."""
        return self.instances[0]

    def expect(self, *kinds: Kind, words: int = 0) -> None:
        """Refuse another kind of resource, and more words than these."""
        if len(self.words) > words:
            raise PcsUsage(f"unexpected word '{self.words[words]}'")
        if kinds and self.item.kind not in kinds:
            listed = ", ".join(sorted(f"'{kind.name.lower()}'" for kind in kinds))
            raise PcsRefused(
                f"Resource '{self.name}' has unexpected type '{self.item.kind.name.lower()}'. This command works only "
                f"for resources of type {listed}"
            )


def query(job: Job) -> Shown:
    """`status query resource ID QUESTION …`."""
    if len(job.words) < 2:
        raise PcsUsage(_INCOMPLETE)
    name, question, *rest = job.words
    answer = _QUESTIONS[_one_of("question", question, _QUESTIONS)]
    situation = observed(job.view())
    found = [one for top in situation.top for one in _with_parts(top) if name in (one.base_id, one.id)]
    # Instances beyond clone-max count only as long as they run.
    instances = [one for one in found if one.is_active() or not one.is_surplus]
    if not instances and question != "exists":
        raise PcsRefused(f"Resource '{name}' does not exist")
    shown = answer(_Asked(name, instances, tuple(rest), situation))
    if job.has("--quiet") and question.startswith("get-"):
        raise PcsUsage(f"'{question}' has no answer but what it prints: leave out --quiet")
    return Shown("", code=shown.code) if job.has("--quiet") else shown


def _with_parts(item: Item) -> Iterator[Item]:
    yield item
    for child in item.children:
        yield from _with_parts(child)


def _one_of(what: str, word: str, known: Iterable[str]) -> str:
    if word.lower() not in known:
        raise PcsRefused(f"'{word}' is not a valid {what} value, use {', '.join(map(repr, sorted(known)))}")
    return word.lower()


def _verdict(*more: str, is_true: bool) -> Shown:
    return Shown("\n".join((str(is_true), *more)), code=0 if is_true else FALSE)


def _exists(asked: _Asked) -> Shown:
    asked.expect()
    return _verdict(is_true=bool(asked.instances))


def _is_device(asked: _Asked) -> Shown:
    asked.expect()
    return _verdict(is_true=asked.item.is_device)


def _type_words(item: Item) -> list[str]:
    is_cloned = item.kind in (Kind.CLONE, Kind.BUNDLE)
    more = {"unique": is_cloned and item.is_unique, "promotable": item.kind is Kind.CLONE and item.is_promotable}
    return [item.kind.name.lower(), *(word for word, is_so in more.items() if is_so)]


def _type(asked: _Asked) -> Shown:
    asked.expect()
    return Shown(" ".join(_type_words(asked.item)))


def _is_type(asked: _Asked) -> Shown:
    """`is-type TYPE [unique] [promotable]`."""
    if not asked.words or not set(asked.words[1:]) <= {"unique", "promotable"}:
        raise PcsUsage(_INCOMPLETE)
    kind = _one_of("resource type", asked.words[0], [one.name.lower() for one in Kind])
    for word in asked.words[1:]:
        if kind != "clone" and (kind, word) != ("bundle", "unique"):
            raise PcsRefused(f"type '{kind}' cannot be {word}")
    return _verdict(is_true={kind, *asked.words[1:]} <= set(_type_words(asked.item)))


def _around(item: Item, kind: Kind) -> Item | None:
    found = item.parent
    while found is not None and found.kind is not kind:
        found = found.parent
    return found


def _is_in(kind: Kind, *inner: Kind) -> Callable[[_Asked], Shown]:
    """`is-in-… [ID]`: below the verdict stands the id of what the resource is in."""

    def answer(asked: _Asked) -> Shown:
        asked.expect(*inner, words=1)
        owner = _around(asked.item, kind)
        if owner is None:
            return _verdict(is_true=False)
        return _verdict(owner.base_id, is_true=asked.words in ((), (owner.base_id,)))

    return answer


def _members(asked: _Asked) -> Shown:
    asked.expect(Kind.GROUP, Kind.CLONE, Kind.BUNDLE)
    return Shown("\n".join(dict.fromkeys(one.base_id for one in asked.item.children)))


def _index(asked: _Asked) -> Shown:
    asked.expect(Kind.PRIMITIVE)
    group = _around(asked.item, Kind.GROUP)
    if group is None:
        raise PcsRefused(f"Resource '{asked.name}' is not in a group")
    return Shown(str(group.children.index(asked.item)))


def _nodes(asked: _Asked) -> Shown:
    asked.expect()
    instances = asked.item.children if asked.item.kind is Kind.CLONE else asked.instances
    return Shown("\n".join(sorted(asked.situation.node_id(at) for one in instances for at in one.active_nodes())))


def _is_state(asked: _Asked) -> Shown:
    """`is-state STATE [on-node NODE] [members all|any|none] [instances all|any|none]`."""
    given = parts(asked.words, ("on-node", "members", "instances"), "state")
    state, *value = given.pop("state")[0] or ("",)
    if not state or any(len(found) != 1 or len(found[0]) != 1 for found in given.values()):
        raise PcsUsage(_INCOMPLETE)
    state = _one_of("state", state, _STATES)
    if len(value) > (state == "locked_to"):
        raise PcsUsage(f"unexpected word '{value[-1]}'")
    words = {keyword: found[0][0] for keyword, found in given.items()}
    node, item = words.pop("on-node", None), asked.item
    chosen = {keyword: _QUANTIFIERS[_one_of(keyword, word, _QUANTIFIERS)] for keyword, word in words.items()}
    is_cloned = item.kind in (Kind.CLONE, Kind.BUNDLE)
    instances = (
        [one for one in item.children if one.is_active() or not one.is_surplus] if is_cloned else asked.instances
    )
    if "members" in chosen and not any(one.kind is Kind.GROUP for one in instances):
        raise PcsRefused("'members' quantifier can be used only on group resources or group instances of cloned groups")
    if "instances" in chosen and not is_cloned and (item.clone is None or asked.name != item.base_id):
        raise PcsRefused("'instances' quantifier can be used only on clone resources and their instances")
    if is_cloned and state in _OF_CONTAINERS and node is None and not chosen:
        return _verdict(is_true=_STATES[state](item))
    test = _state_test(asked.situation, state, value[0] if value else None, node)

    def holds(instance: Item) -> bool:
        is_own = state in _OF_CONTAINERS and node is None and "members" not in chosen
        if instance.kind is Kind.PRIMITIVE or is_own:
            return test(instance)
        return bool(instance.children) and chosen.get("members", all)(map(test, instance.children))

    return _verdict(is_true=bool(instances) and chosen.get("instances", any)(map(holds, instances)))


def _state_test(situation: Situation, state: str, locked_to: str | None, node: str | None) -> _Test:
    def test(item: Item) -> bool:
        is_there = node is None or any(situation.node_id(at) == node for at in item.active)
        is_locked = locked_to is None or (item.lock_node is not None and situation.node_id(item.lock_node) == locked_to)
        return _STATES[state](item) and is_there and is_locked

    return test


_QUESTIONS: Final[dict[str, Callable[[_Asked], Shown]]] = {
    "exists": _exists,
    "is-stonith": _is_device,
    "is-type": _is_type,
    "is-state": _is_state,
    "is-in-group": _is_in(Kind.GROUP, Kind.PRIMITIVE),
    "is-in-clone": _is_in(Kind.CLONE, Kind.PRIMITIVE, Kind.GROUP),
    "is-in-bundle": _is_in(Kind.BUNDLE, Kind.PRIMITIVE),
    "get-type": _type,
    "get-members": _members,
    "get-nodes": _nodes,
    "get-index-in-group": _index,
}
