"""Commands that change objects in the draft: values by path, groups, names, deletion."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Annotated

from hashell.configuration.changes import CONFIGURE, change_draft, replace_draft, with_members
from hashell.configuration.checks import attempt
from hashell.editing import change
from hashell.errors import Incomplete
from hashell.grammar import offers
from hashell.grammar.kinds import (
    Cascade,
    GroupRef,
    KeepRunning,
    Kind,
    ObjectRef,
    choice,
    flag,
    resource_candidates,
    word,
)
from hashell.grammar.registry import command
from hashell.grammar.scope import Scope
from hashell.grammar.value_kinds import ValueAtPath, value_paths
from hashell.outcomes import Candidate, Message, Outcome
from hashell.session.session import Session
from hashell.status.deletion import agree_on_cascade
from hashelld.cib.document import Cib, Properties, key_of
from hashelld.cib.edit import Delete, Put
from hashelld.cib.properties import properties
from hashelld.cib.references import children_of
from hashelld.model.node import Node
from hashelld.model.resource import Primitive
from hashelld.model.secrecy.texts import masked_value
from hashelld.model.wording import counted, stated


def _members(scope: Scope, before: tuple[str, ...]) -> Iterator[Candidate]:
    """Members of the group to remove or to stand beside; else primitives that are free to join it."""
    cib = scope.cib()
    is_beside = before[-1] in ("before", "after")
    parent = cib.find(before[0]) if is_beside or before[1] == "remove" else None
    for one in resource_candidates(scope, before):
        if isinstance(cib.find(one.text), Primitive) and cib.parent_of(one.text) is parent:
            yield one
    if parent is None and len(before) > 2:
        yield from offers.words("before:: in front of a member", "after:: after a member")


ValuePath = Annotated[str, Kind(name="path", help="RESOURCE.NAME or RESOURCE.OPERATION.OPTION", offer=value_paths)]
WithNodes = Annotated[bool, flag("also delete attributes of nodes")]
Member = Annotated[
    str, Kind(name="member", help="a primitive, optionally followed by before MEMBER or after MEMBER", offer=_members)
]
NewId = Annotated[str, word("the new id")]
Membership = Annotated[str, choice("add:put primitives into the group", "remove:take primitives out of it")]


@command(
    CONFIGURE,
    "set",
    examples=(
        "configure set web.port 8080",
        "configure set web.meta.priority 10",
        "configure set web.monitor.timeout 30s",
    ),
    in_web=True,
)
def configure_set(session: Session, path: ValuePath, value: ValueAtPath) -> Outcome:
    """Change one value by its path.

    A path is RESOURCE.NAME, RESOURCE.params.NAME or RESOURCE.OPERATION.[INTERVAL.]OPTION.
    """
    edits = attempt(lambda: change.set_path(session.draft.cib, path, value))
    return change_draft(session, edits, f"{path} is {masked_value(path.rpartition('.')[2], value)}.")


@command(CONFIGURE, "unset", examples=("configure unset web.port", "configure unset web.monitor.timeout"), in_web=True)
def configure_unset(session: Session, path: ValuePath) -> Outcome:
    """Remove one value by its path.

    The default applies again.
    """
    return change_draft(session, attempt(lambda: change.unset_path(session.draft.cib, path)), f"{path} is not set.")


@command(
    CONFIGURE,
    "modgroup",
    examples=(
        "configure modgroup apps add vip",
        "configure modgroup apps add vip before fs",
        "configure modgroup apps remove vip",
    ),
    in_web=True,
)
def configure_modgroup(session: Session, group: GroupRef, action: Membership, member: Member, *more: Member) -> Outcome:
    """Add primitives to a group, or remove them from it.

    They are added at its end, or `before MEMBER`, or `after MEMBER`.
    """
    cib = session.draft.cib
    words = (member, *more)
    if action == "remove":
        return change_draft(
            session, attempt(lambda: change.group_remove(cib, group, words)), f"{' '.join(words)} left {group}."
        )
    side, beside = (words[-2], words[-1]) if words[-2:-1] in (("before",), ("after",)) else ("", "")
    added = words[:-2] if side else words
    if not added:
        raise Incomplete("configure modgroup", "a primitive to add", "GROUP add PRIMITIVE [before|after MEMBER]")
    edits = attempt(lambda: change.group_add(cib, group, added, **({side: beside} if side else {})))
    return change_draft(session, edits, f"{' '.join(added)} joined {group}.")


@command(CONFIGURE, "ungroup", examples=("configure ungroup apps",), in_web=True)
def configure_ungroup(session: Session, group: GroupRef, *more: GroupRef, cascade: Cascade = False) -> Outcome:
    """Dissolve groups but keep their members.

    This is refused while other objects refer to the group. If a running member would move, you have to confirm that.
    """
    edits = attempt(lambda: change.delete(session.draft.cib, (group, *more), cascade=cascade))
    return change_draft(session, edits, stated((group, *more), "is dissolved."))


@command(
    CONFIGURE,
    "delete",
    aliases=("rm",),
    destroys=True,
    examples=("configure delete web", "configure delete web --cascade", "configure delete web --keep-running"),
    in_web=True,
)
def configure_delete(
    session: Session, id_: ObjectRef, *more: ObjectRef, cascade: Cascade = False, keep_running: KeepRunning = False
) -> Outcome:
    """Delete resources, constraints and other objects.

    The cluster stops a deleted primitive. In maintenance it does so afterwards, unless `resource cleanup` forgets it.
    The members of a deleted group stay configured, and may end up on different nodes. So if the group is running, you
    have to confirm that, also in a script. To stop and delete them too, name them.

    With --keep-running, resources leave the cluster with their members and constraints, and nothing is stopped. If the
    command is interrupted, repeat it. See "Take a service out of the cluster" in hashell-services(7).

    The command is refused if other objects refer to them; --cascade or --force changes or deletes those objects too. A
    stopped primitive takes its locations along. At a terminal, that holds for all that refers to a stopped primitive,
    a group or a clone; outside a draft, you are asked first.
    """
    if keep_running:
        from hashell.commands.configure.leaving import leave

        return leave(session, (id_, *more), cascade=cascade or session.options.force)
    cascade = cascade or session.options.force or agree_on_cascade(session, (id_, *more))
    edits = attempt(lambda: change.delete(session.draft.cib, (id_, *more), cascade=cascade))
    gone = [edit.id for edit in edits if isinstance(edit, Delete)]
    changed = [edit.object.id for edit in edits if isinstance(edit, Put)]
    also = f" Changed {' '.join(changed)}, which referred to it." if changed else ""
    if members := [one for name in gone for one in children_of(session.draft.cib.find(name)) if one not in gone]:
        also += f" {stated(members, 'is')} still configured."
    return change_draft(session, edits, f"Deleted {' '.join(gone)}.{also}")


@command(CONFIGURE, "rename", examples=("configure rename web www",), in_web=True)
def configure_rename(session: Session, id_: ObjectRef, new: NewId) -> Outcome:
    """Rename an object and all references to it.

    A running resource is restarted under the new name.

    For a node, see `help renaming`.
    """
    return change_draft(session, attempt(lambda: change.rename(session.draft.cib, id_, new)), f"{id_} is now {new}.")


@command(CONFIGURE, "erase", destroys=True, examples=("configure erase", "configure erase --nodes"), in_web=True)
def configure_erase(session: Session, *, nodes: WithNodes = False) -> Outcome:
    """Delete everything but nodes and cluster properties."""
    cib = session.draft.cib
    kept = Cib(tuple(o for o in cib.objects if isinstance(o, Properties) or (isinstance(o, Node) and not nodes)))
    kept = with_members(session, cib, kept)
    stays = {key_of(o): o for o in kept.objects}
    gone = sum(stays.get(key_of(o)) != o for o in cib.objects)
    if not gone:
        return Message(text="There is nothing to erase.", data={"changed": False})
    stopping = counted(len(cib.resources), "of them is a resource, which is", "of them are resources, which are")
    is_held = session.client.has_cluster and properties(kept).has_fencing
    when = ", but only once fencing is off or has a device again" if is_held else ""
    session.confirm(f"Delete {counted(gone, 'object')}? {stopping} then stopped{when}.")
    session.running.meant_to_stop = frozenset(found.id for found in cib.resources)
    return replace_draft(session, kept, f"Deleted {counted(gone, 'object')}.")
