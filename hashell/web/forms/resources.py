"""The forms of primitives, fencing devices, groups and clones."""

from __future__ import annotations

from typing import Final

from msgspec.structs import replace

from hashell.configuration.agent_checks import DESCRIBED
from hashell.configuration.agents import agent_of
from hashell.errors import NoSuch
from hashell.grammar.completion.statements import free_resources
from hashell.grammar.offers import words
from hashell.session.session import Session
from hashell.web.forms.attributes import ask_meta, ask_parameters
from hashell.web.forms.commands import change_of
from hashell.web.forms.fields import FORCE, ask_force, ask_id, choice, sentence
from hashell.web.forms.form import Change, Field, Form, Section
from hashell.web.forms.operations import advised_operations, ask_operations
from hashelld.cib.resources import effective_agent, template_of
from hashelld.model.agents.units import unit_files
from hashelld.model.ids import ResourceId
from hashelld.model.names import FILE
from hashelld.model.options import STANDARDS
from hashelld.model.resource import Agent, Clone, Group, Primitive, Resource, Template


_USUAL: Final = ("target-role", "resource-stickiness", "migration-threshold")
_USUAL_OF_CLONES: Final = ("target-role", "clone-max", "promotable", "notify", "interleave")
_NEW: Final = ResourceId("")


def new_primitive(form: Form, session: Session, name: str) -> Change:
    """A new resource or fencing device with this agent."""
    agent = agent_of(name)
    if not can_be_added(session, agent):
        raise NoSuch(f"The agent {name} is not installed on this node.")
    is_device = agent.standard == "stonith"
    what = "fencing device" if is_device else "resource"
    form.title = f"Add a {what}"
    form.section(what.capitalize())
    id_, operations = ResourceId(ask_id(form, session, what)), advised_operations(session, agent)
    new = Primitive(id=id_, agent=_ask_instance(form, agent), operations=operations)
    container = "" if is_device else _ask_container(form, session, new.id, agent)
    change = change_of(session.cib(), None, _ask_primitive(form, session, new, agent, is_new=True), ask_force(form))
    return replace(change, lines=(*change.lines, container), shown=(*change.shown, container)) if container else change


def can_be_added(session: Session, agent: Agent) -> bool:
    """Is the agent installed? The name of a unit may also be one that no list has, such as `openvpn@office`."""
    if agent.standard not in DESCRIBED:
        return agent.standard in STANDARDS and FILE.accepts(agent.type)
    return session.agents.metadata(agent) is not None or str(agent) in session.agents.offered()


def _ask_instance(form: Form, agent: Agent) -> Agent:
    """The template of a unit, such as `postgresql@`, runs only as an instance."""
    if agent.standard in DESCRIBED or unit_files(agent.type):
        return agent
    field = Field(key="instance", label="Instance", help="What follows the @ in the unit's name.", is_required=True)
    unit = agent.type.replace("@", f"@{form.ask(field)}", 1)
    if flaw := FILE.flaw(unit):
        form.refuse(field.key, flaw)
    return agent if flaw else replace(agent, type=unit)


def _ask_container(form: Form, session: Session, name: str, agent: Agent) -> str:
    """The command that puts a new resource into a group or clone in the same commit, before it starts anywhere."""
    groups = (one.id for one in session.cib().resources if isinstance(one, Group))
    metadata = session.agents.metadata(agent)
    # The agents of DRBD and of databases do not start without notifications.
    meta = " meta notify=true" if metadata and any(one.name == "notify" for one in metadata.actions) else ""
    commands = {
        "by itself": "",
        **{f"in the group {one}": f"configure modgroup {one} add {name}" for one in groups},
        "as a clone": f"configure clone {name}-clone {name}",
        "as a promotable clone": f"configure promotable {name}-clone {name}{meta}",
    }
    help_ = "In a group, it starts last, on the node of the other members. A clone runs on every node."
    field = choice("container", "Run it", "by itself", words(*commands), help_, is_required=True)
    command = commands.get(form.ask(field), "")
    if command and form.is_answered(FORCE):
        form.refuse(field.key, "With --force, add the resource by itself first, with target-role Stopped.")
    return command


def primitive_form(form: Form, session: Session, old: Primitive | Template) -> Change:
    """An existing resource, fencing device or template."""
    agent = old.agent or effective_agent(session.cib(), old)
    if agent is None:
        raise NoSuch(f"The agent of {old.id} is not known: its template is missing, or you may not read it.")
    form.section("Fencing device" if agent.standard == "stonith" else "Resource")
    return change_of(session.cib(), old, _ask_primitive(form, session, old, agent, is_new=False), ask_force(form))


def _ask_primitive(
    form: Form, session: Session, old: Primitive | Template, agent: Agent, *, is_new: bool
) -> Primitive | Template:
    metadata = session.agents.metadata(agent)
    form.help = f"{agent}: {sentence(metadata.shortdesc)}" if metadata and metadata.shortdesc else str(agent)
    form.details = metadata.longdesc if metadata else ""
    if metadata is None and agent.standard in DESCRIBED:
        form.notes.append("The agent's meta-data cannot be read on this node, so its parameters are not known.")
    template = template_of(session.cib(), old) if isinstance(old, Primitive) else None
    if template is not None:
        form.notes.append(f"Whatever is not set here comes from the template {template.id}.")
    inherited = None if is_new else template.params if template else ()
    return replace(
        old,
        description=_ask_description(form, old),
        params=ask_parameters(form, session, agent, old.params, inherited),
        operations=old.operations if old.operations_ref else ask_operations(form, session, metadata, old.operations),
        meta=ask_meta(form, session, old, () if agent.standard == "stonith" else _USUAL),
    )


def group_form(form: Form, session: Session, old: Group | None = None) -> Change:
    """A new or existing group."""
    form.title, form.help = "Add a group", "The members of a group run on the same node."
    form.section("Group")
    new = old or Group(id=ResourceId(ask_id(form, session, "group")), members=())
    description = _ask_description(form, new)
    free = free_resources(session, (new.id,), Primitive)
    section = Section(
        title="Members", help="They start in this order, and stop in reverse.", row_name="member", is_ordered=True
    )
    members: list[ResourceId] = []
    for prefix, before in form.rows(section, new.members):
        member = ResourceId(form.ask(choice(f"{prefix}.resource", "resource", before, free)))
        if member in members:
            form.refuse(f"{prefix}.resource", f"{member} is a member already.")
        elif member:
            members.append(member)
    if not members:
        form.refuse(section.rows[-1][0].key, "A group needs at least one member.")
    meta = ask_meta(form, session, new, _USUAL[:2])
    return change_of(session.cib(), old, replace(new, description=description, members=tuple(members), meta=meta))


def clone_form(form: Form, session: Session, old: Clone | None = None) -> Change:
    """A new or existing clone."""
    form.title, form.help = "Add a clone", "A clone runs a copy of a resource or group on several nodes."
    form.section("Clone")
    new = old or Clone(id=_NEW, child=_NEW)
    free = free_resources(session, (new.id,), Primitive, Group)
    child = form.ask(choice("child", "Resource", new.child, free, "The resource or group to copy.", is_required=True))
    name = new.id or ask_id(form, session, "clone", child and f"{child}-clone")
    new = replace(new, id=name, child=child, description=_ask_description(form, new))
    return change_of(session.cib(), old, replace(new, meta=ask_meta(form, session, new, _USUAL_OF_CLONES)))


def _ask_description(form: Form, old: Resource) -> str | None:
    field = Field(key="description", label="Description", value=old.description or "", help="A remark for people.")
    answer = form.ask(field)
    return old.description if answer == field.value else answer or None
