"""`resource create`, `update` and `delete`."""

from __future__ import annotations

from typing import Annotated, Final

from hashell.configuration.changes import CONFIGURE
from hashell.errors import Refused
from hashell.grammar.kinds import (
    AgentName,
    Cascade,
    KeepRunning,
    Kind,
    ResourceRef,
    group_candidates,
    resource_candidates,
    word,
)
from hashell.grammar.registry import command
from hashell.grammar.scope import Scope
from hashell.language.quoting import KEYWORDS, quote_value, quote_word
from hashell.outcomes import Candidate, Outcome
from hashell.session.session import Session
from hashell.settings import PACEMAKER
from hashelld.cib.diff import difference
from hashelld.cib.resources import members_of, with_members
from hashelld.model.constraint import Colocation, Order
from hashelld.model.options import operation_attribute
from hashelld.model.resource import Group, Primitive
from hashelld.model.wording import listed, stated


LEVEL: Final = "resource"
_WRAPPERS: Final = ("clone", "promotable", "bundle")
_OTHER_OPTIONS: Final = ("id", "depth", "OCF_CHECK_LEVEL")


def words_of(path: str, meaning: str = "") -> Kind:
    """The further words of a command of this level, or of `stonith`."""

    def offer(scope: Scope, before: tuple[str, ...]) -> list[Candidate]:
        from hashell.compat.pcs.in_levels import offered

        return [one for one in offered(scope, (*path.split(), *before)) if one.text not in _WRAPPERS]

    return Kind(name="word", help=meaning, offer=offer, is_value=True)


NewName = Annotated[str, word("a name for the resource, such as vip")]
NewSetting = Annotated[str, words_of("resource create", "NAME=VALUE; after op ACTION or meta, their options")]
Setting = Annotated[str, words_of("resource update", "NAME=VALUE, also after op ACTION or meta; NAME= removes it")]
IntoGroup = Annotated[str, Kind(name="group", help="a new group, or one to add it to", offer=group_candidates)]
ByName = Annotated[str, Kind(name="resource", help="a resource's id", offer=resource_candidates, is_known_only=True)]


@command(
    LEVEL,
    "create",
    examples=("resource create vip IPaddr2 ip=10.0.0.100 --group apps", "resource create proxy systemd:haproxy"),
    in_web=True,
)
def resource_create(
    session: Session, name: NewName, agent: AgentName, *settings: NewSetting, group: IntoGroup = ""
) -> Outcome:
    """Add a resource.

    It gets the monitor that its agent recommends, and starts at once, on any node. With --group, it starts only on the
    node of that group, after the other members.
    """
    from hashell.commands.configure.add_statement import add

    if isinstance(session.cib().find(name), Primitive):
        raise Refused(f"{name} already exists. To change it: resource update {name} NAME=VALUE")
    if wrapper := next((one for one in settings if one in _WRAPPERS), ""):
        raise Refused(f"resource create makes no {wrapper}. Add both in one draft; see: help configure {wrapper}")
    _refuse_parameter_after_op(settings)
    pairs = (one.partition("=") for one in settings)
    words = (f"{key}={quote_value(value)}" if equals else key for key, equals, value in pairs)
    return add(session, "primitive", " ".join((quote_word(name), agent, *words)), group=group, created=name)


def _refuse_parameter_after_op(settings: tuple[str, ...]) -> None:
    """The language would give it to that operation alone, and the start would silently go without it."""
    section = ""
    for key, equals, _value in (one.partition("=") for one in settings):
        if not equals and key in KEYWORDS:
            section = key
        elif equals and section == "op" and not operation_attribute(key) and key not in _OTHER_OPTIONS:
            raise Refused(f"{key} is no option of an operation. The parameters of the agent come before op.")


@command(LEVEL, "update", examples=("resource update web port=8080 op monitor interval=30s",), in_web=True)
def resource_update(session: Session, resource: ResourceRef, setting: Setting, *more: Setting) -> Outcome:
    """Change the settings of a resource.

    What you do not name stays. A changed parameter usually restarts it. A group or clone has only meta attributes.
    """
    from hashell.compat.pcs.in_levels import change

    if isinstance(session.cib().find(resource), Primitive):
        return change(session, (LEVEL, "update", resource, setting, *more), "--force")
    if setting != "meta" or not more:
        raise Refused(f"{resource} has only meta attributes: resource update {resource} meta NAME=VALUE")
    return change(session, (LEVEL, "meta", resource, *more))


@command(LEVEL, "delete", aliases=("remove",), destroys=True, examples=("resource delete web",), in_web=True)
def resource_delete(
    session: Session, resource: ByName, *more: ByName, cascade: Cascade = False, keep_running: KeepRunning = False
) -> Outcome:
    """Stop and delete resources.

    Their constraints are deleted, too, and so are the members of a group or clone. Without --cascade, you have to
    confirm that for members, orders and colocations, and if later members of its group stay: they may need it.
    """
    from hashell.commands.configure.objects import configure_delete
    from hashell.status.overview import instances

    named, cib = (resource, *more), session.cib()
    if keep_running:
        return configure_delete(session, *named, cascade=cascade, keep_running=True)
    doomed = with_members(cib, named)
    if session.client.software.lower() == PACEMAKER and session.client.has_cluster and not session.options.force:
        running = {one.resource for one in instances(session) if one.nodes and one.resource in doomed}
        if len(running) > 1:  # A disk would be unmounted under its database.
            raise Refused(
                f"Pacemaker would stop the resources in no order. First: resource stop {' '.join(named)} --wait"
            )
    said = configure_delete(session, *sorted(doomed), cascade=True)
    after = session.draft.cib
    others = (one for one in cib.objects if isinstance(one, Primitive | Order | Colocation) and one.id not in named)
    touched = [one.id for one in others if after.find(one.id) != one]
    verb = "deletes or changes" if any(map(after.find, touched)) else "deletes"
    told = [f"This also {verb} {listed(touched)}."] if touched else []
    for group in (one for one in after.resources if isinstance(one, Group)):
        before = members_of(cib, group.id)
        if later := [new for new, old in zip(group.members, before, strict=False) if new != old]:
            needed = listed((one for one in before if one not in group.members), "or")
            told.append(f"{stated(later, 'is')} later in the group {group.id}, and may need {needed}.")
    if told and not cascade and session.level != CONFIGURE:
        session.intend(edits=difference(cib, after), question=f"{' '.join(told)} Go on?")
    return said
