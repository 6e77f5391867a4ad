"""`resource create`, `update` and `delete`."""

from __future__ import annotations

from typing import Annotated, Final

from hashell.commands.configure.objects import KeepRunning, configure_delete
from hashell.configuration.changes import CONFIGURE
from hashell.errors import Refused
from hashell.grammar.kinds import AgentName, Cascade, Kind, ResourceRef, group_candidates, resource_candidates, word
from hashell.grammar.registry import command
from hashell.grammar.scope import Scope
from hashell.outcomes import Candidate, Outcome
from hashell.session.session import Session
from hashelld.cib.diff import difference
from hashelld.cib.resources import with_members
from hashelld.model.constraint import Colocation, Order
from hashelld.model.resource import Primitive
from hashelld.model.wording import listed


LEVEL: Final = "resource"
_WRAPPERS: Final = ("clone", "promotable", "bundle")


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
    from hashell.language.quoting import quote_value, quote_word

    if isinstance(session.cib().find(name), Primitive):
        raise Refused(f"{name} already exists. To change it: resource update {name} NAME=VALUE")
    if wrapper := next((one for one in settings if one in _WRAPPERS), ""):
        raise Refused(f"resource create makes no {wrapper}. Add both in one draft; see: help configure {wrapper}")
    pairs = (one.partition("=") for one in settings)
    words = (f"{key}={quote_value(value)}" if equals else key for key, equals, value in pairs)
    return add(session, "primitive", " ".join((quote_word(name), agent, *words)), group=group, created=name)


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
    confirm that for members, orders and colocations. For --keep-running, see `configure delete`.
    """
    named, cib = (resource, *more), session.cib()
    if keep_running:
        return configure_delete(session, *named, cascade=cascade, keep_running=True)
    said = configure_delete(session, *sorted(with_members(cib, named)), cascade=True)
    after = session.draft.cib
    others = (one for one in cib.objects if isinstance(one, Primitive | Order | Colocation) and one.id not in named)
    if not cascade and session.level != CONFIGURE and (lost := [one.id for one in others if after.find(one.id) != one]):
        session.intend(edits=difference(cib, after), question=f"This also deletes or changes {listed(lost)}. Go on?")
    return said
