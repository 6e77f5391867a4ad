"""The commands of the level `ra`: the installed resource agents and their parameters."""

from __future__ import annotations

from collections import Counter
from typing import Annotated

from msgspec.structs import replace

from hashell.configuration.agents import agents_of, described, validate
from hashell.editing.checks.agents import is_needed
from hashell.errors import Incomplete, Refused
from hashell.grammar.completion.values import SET_BY_CLUSTER
from hashell.grammar.kinds import AgentName, Kind, candidates_of_class, choice
from hashell.grammar.offers import Hint
from hashell.grammar.registry import command
from hashell.grammar.scope import Scope
from hashell.grammar.topics import DEVICE_TOPICS
from hashell.grammar.value_kinds import AgentParameter
from hashell.outcomes import Candidate, Listing, Message, Outcome, Table
from hashell.session.session import Session
from hashelld.cib.diagnostic import suggest
from hashelld.model.agents.abilities import abilities_of, is_board
from hashelld.model.agents.metadata import Metadata, Parameter, how_to_ask
from hashelld.model.resource import Agent
from hashelld.model.wording import counted


_HELP = {
    "ocf": "Open Cluster Framework: ocf:PROVIDER:TYPE",
    "stonith": "fencing devices: stonith:TYPE",
    "systemd": "units of systemd: systemd:NAME",
    "lsb": "init scripts: lsb:NAME",
    "service": "a unit or an init script, whichever there is: service:NAME",
    "heartbeat": "scripts of heartbeat 1: heartbeat:NAME",
}


def _providers(scope: Scope, before: tuple[str, ...]) -> list[Candidate]:
    if before[-1:] != ("ocf",):
        return [Hint("", "only the class ocf has providers")]
    counts = Counter(name.split(":")[1] for name in scope.agents.offered() if name.startswith("ocf:"))
    return [Candidate(name, counted(count, "agent")) for name, count in counts.most_common()]


def _types(scope: Scope, _before: tuple[str, ...]) -> list[Candidate]:
    return [replace(one, text=one.text.rpartition(":")[2]) for one in candidates_of_class(scope, "ocf")]


AgentClass = Annotated[str, choice(*(f"{name}:{what}" for name, what in _HELP.items()))]
Provider = Annotated[str, Kind(name="word", help="a provider, such as heartbeat", offer=_providers)]
AgentType = Annotated[
    str, Kind(name="word", help="an agent without its class and provider, such as IPaddr2", offer=_types)
]


@command("ra", "classes", examples=("ra classes",))
def ra_classes(session: Session) -> Outcome:
    """List the installed classes of agents, with providers."""
    rows = []
    for standard, what in _HELP.items():
        agents = agents_of(session, standard)
        if agents:
            providers = " ".join(sorted({agent.provider for agent in agents if agent.provider}))
            rows.append((standard, providers, str(len(agents)), what))
    note = "" if rows else "No agents are installed here."
    return Table(columns=("class", "providers", "agents", "what"), rows=tuple(rows), note=note)


@command("ra", "list", examples=("ra list ocf", "ra list ocf heartbeat", "ra list stonith"))
def ra_list(session: Session, class_: AgentClass, provider: Provider | None = None) -> Outcome:
    """List the agents of a class, or of a class and provider."""
    agents = agents_of(session, class_)
    wanted = [agent for agent in agents if provider in (None, agent.provider)]
    chosen = sorted((str(agent), title) for agent, title in described(session, wanted).items())
    if not chosen:
        hint = suggest(provider or "", {agent.provider for agent in agents})
        which = f"{class_}:{provider}" if provider else class_
        raise Refused(f"There are no agents of '{which}' here. {hint or 'ra classes lists what there is.'}")
    return Table(columns=("agent", "what it is for"), rows=tuple(chosen))


@command("ra", "providers", examples=("ra providers IPaddr2",))
def ra_providers(session: Session, type_: AgentType) -> Outcome:
    """List the providers of an OCF agent."""
    agents = agents_of(session, "ocf")
    rows = tuple((agent.provider, str(agent)) for agent in agents if agent.type == type_)
    if not rows:
        hint = suggest(type_, {agent.type for agent in agents})
        raise Refused(f"There is no OCF agent '{type_}' here. {hint}".strip())
    return Table(columns=("provider", "agent"), rows=rows)


@command("ra", "info", aliases=("meta",), examples=("ra info ocf:heartbeat:IPaddr2", "ra info IPaddr2"))
def ra_info(
    session: Session, agent: AgentName, class_: AgentClass | None = None, provider: Provider | None = None
) -> Outcome:
    """Describe an agent and its parameters.

    * marks the parameters that you must give. It also shows the timeouts that the agent recommends.
    """
    agent = ":".join(filter(None, (class_, provider, agent)))
    found = session.agents.resolve(agent)
    metadata = None if found is None else session.agents.metadata(found)
    if metadata is None and found is not None and found.standard in ("lsb", "systemd", "service"):
        is_offered = found in agents_of(session, found.standard)
        metadata = Metadata(agent=found.type, shortdesc=session.agents.title(str(found))) if is_offered else None
    if found is None or metadata is None:
        if found is not None and found.standard in ("ocf", "stonith") and found in agents_of(session, found.standard):
            how = how_to_ask(found.standard, found.type)
            raise Refused(f"{found} is installed, but its metadata cannot be read. To see why, {how}.")
        hint = suggest(agent, {one.type for one in agents_of(session, "ocf")})
        what = f"{found} has no metadata." if found is not None and found.standard not in ("ocf", "stonith") else ""
        raise Refused(
            what or f"There is no agent '{agent}' here. {hint or 'ra classes and ra list show what there is.'}"
        )
    return Listing(text=_described(found, metadata), language="text", has_prose=True)


@command("ra", "validate", examples=("ra validate ocf:heartbeat:IPaddr2 ip=10.0.0.9",))
def ra_validate(session: Session, agent: AgentName, *parameters: AgentParameter) -> Outcome:
    """Check parameters with an agent, on this machine.

    Give them as NAME=VALUE.
    """
    found = session.agents.resolve(agent)
    if found is None:
        raise Refused(f"There is no agent '{agent}' here. ra classes and ra list show what there is.")
    pairs = dict(word.partition("=")[::2] for word in parameters)
    if not all("=" in word for word in parameters):
        raise Incomplete("ra validate", "each parameter with its value", "AGENT NAME=VALUE …")
    objection = validate(session, found, "validate", pairs)
    if objection:
        raise Refused(objection)
    return Message(text=f"{found} accepts the parameters.", data={"agent": str(found), "objections": []})


def _described(agent: Agent, metadata: Metadata) -> str:
    lines = [f"{agent} - {metadata.shortdesc}" if metadata.shortdesc else str(agent), ""]
    if metadata.longdesc and metadata.longdesc != metadata.shortdesc:
        lines += [*(line.strip() for line in metadata.longdesc.strip().splitlines()), ""]
    if agent.standard == "stonith":
        lines += [*_device_advice(agent, metadata), ""]
    if metadata.parameters:
        lines.append("Parameters (* required, [] default):")
        current = (one for one in metadata.parameters if not one.deprecated)
        for parameter in sorted(current, key=lambda one: not is_needed(agent, one)):
            lines += ["", *_parameter(agent, parameter)]
    else:
        lines.append("It takes no parameters.")
    if metadata.actions:
        lines += ["", "Operations with the advised timeouts:", ""]
        for action in metadata.actions:
            options = (("role", action.role), ("interval", action.interval), ("timeout", action.timeout))
            told = "".join(f" {name}={value}" for name, value in options if value)
            lines.append(f"    op {action.name}{told}")
    return "\n".join(lines) + "\n"


def _device_advice(agent: Agent, metadata: Metadata) -> list[str]:
    """How a device names its nodes. The cluster reads these parameters itself, so no agent describes them."""
    if is_board(agent.type, abilities_of(metadata)):
        hosts = ["Add one device for each node, and name that node:", "    pcmk_host_list=node1"]
    else:
        hosts = ["Name the nodes, each with what the device calls it:", '    pcmk_host_map="node1:PLUG;node2:PLUG"']
    topic = DEVICE_TOPICS.get(agent.type)
    return [*hosts, f"For an example, see `help {topic.name if topic else 'fencing'}`."]


def _parameter(agent: Agent, parameter: Parameter) -> list[str]:
    mark = "*" if is_needed(agent, parameter) else ""
    default = f" [{parameter.default}]" if parameter.default is not None else ""
    kind = "|".join(parameter.values) if parameter.values else parameter.type
    help_lines = [line.strip() for line in (parameter.longdesc or parameter.shortdesc).splitlines() if line.strip()]
    if agent.type.startswith("fence_") and parameter.name in SET_BY_CLUSTER:
        help_lines.append(f"Leave it out: {SET_BY_CLUSTER[parameter.name]}.")
    return [f"{parameter.name}{mark} ({kind}){default}", *(f"    {line}" for line in help_lines)]
