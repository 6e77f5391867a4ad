"""`resource create`, `update` and `delete`."""

from __future__ import annotations

from functools import partial
from typing import Annotated, Final

from hashell.commands.configure.objects import KeepRunning, configure_delete
from hashell.commands.configure.statements import configure_primitive
from hashell.configuration.changes import CONFIGURE
from hashell.errors import Refused
from hashell.grammar.kinds import AgentName, Kind, ResourceRef, group_candidates, word
from hashell.grammar.registry import command
from hashell.grammar.scope import Scope
from hashell.outcomes import Candidate, Outcome
from hashell.session.session import Session
from hashelld.cib.resources import with_members
from hashelld.model.constraint import Colocation, Order
from hashelld.model.resource import Primitive
from hashelld.model.wording import listed


LEVEL: Final = "resource"


def _offered(name: str, scope: Scope, before: tuple[str, ...]) -> list[Candidate]:
    from hashell.compat.pcs.in_levels import offered

    return offered(scope, (LEVEL, name, *before))


def _words_of(name: str, meaning: str) -> Kind:
    return Kind(name="word", help=meaning, offer=partial(_offered, name), is_value=True)


NewName = Annotated[str, word("a name for the resource, such as vip")]
NewSetting = Annotated[str, _words_of("create", "NAME=VALUE; after op ACTION or meta, their options")]
Setting = Annotated[str, _words_of("update", "NAME=VALUE, or NAME= to remove it; also after op ACTION or meta")]
IntoGroup = Annotated[str, Kind(name="group", help="add it at the end of this group", offer=group_candidates)]


@command(
    LEVEL,
    "create",
    examples=(
        "resource create vip IPaddr2 ip=10.0.0.100 --group apps",
        "resource create report systemd:report.timer op monitor interval=30s",
    ),
    in_web=True,
)
def resource_create(
    session: Session, name: NewName, agent: AgentName, *settings: NewSetting, group: IntoGroup = ""
) -> Outcome:
    """Add a resource.

    It gets the monitor that its agent recommends, and starts at once, on any node. With --group, it starts only on the
    node of that group, after the other members. A group that does not exist is created.
    """
    from hashell.language.quoting import quote_value, quote_word

    if isinstance(session.cib().find(name), Primitive):
        raise Refused(f"{name} already exists. To change it: resource update {name} NAME=VALUE")
    pairs = (one.partition("=") for one in settings)
    words = (f"{key}={quote_value(value)}" if equals else key for key, equals, value in pairs)
    return configure_primitive(session, " ".join((quote_word(name), agent, *words)), group=group)


@command(
    LEVEL,
    "update",
    examples=("resource update vip cidr_netmask=24", "resource update web op monitor interval=30s meta priority=10"),
    in_web=True,
)
def resource_update(session: Session, resource: ResourceRef, setting: Setting, *more: Setting) -> Outcome:
    """Change the settings of a resource.

    What you do not name stays as it is. A new parameter usually restarts the resource. A group or clone has only meta
    attributes.
    """
    from hashell.compat.pcs.in_levels import change

    return change(session, (LEVEL, "update", resource, setting, *more), "--force")


@command(
    LEVEL,
    "delete",
    aliases=("remove",),
    destroys=True,
    examples=("resource delete web", "resource delete web --keep-running"),
    in_web=True,
)
def resource_delete(
    session: Session, resource: ResourceRef, *more: ResourceRef, keep_running: KeepRunning = False
) -> Outcome:
    """Stop and delete resources.

    Their constraints are deleted, too, and so are the members of a group or clone. You have to confirm that for
    members, and for constraints between resources. For --keep-running, see `configure delete`.
    """
    from hashelld.cib.diff import difference

    named, cib = (resource, *more), session.cib()
    if keep_running:
        return configure_delete(session, *named, keep_running=True)
    said = configure_delete(session, *sorted(with_members(cib, named)), cascade=True)
    after = session.draft.cib
    others = (one for one in cib.objects if isinstance(one, Primitive | Order | Colocation) and one.id not in named)
    if session.level != CONFIGURE and (gone := [one.id for one in others if after.find(one.id) is None]):
        session.intend(edits=difference(cib, after), question=f"This also deletes {listed(gone)}. Go on?")
    return said
