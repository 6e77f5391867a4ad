"""`crm_resource` and the agents of this machine: which are installed, their meta-data, and calls past the cluster."""

from __future__ import annotations

import os
from collections.abc import Iterable
from typing import Final

from msgspec.structs import replace

from hashell.client.agents import InstalledAgents
from hashell.client.programs import LocalPrograms
from hashell.compat.pacemaker.arguments import resource_in, time_ms
from hashell.compat.pacemaker.cluster import Cluster
from hashell.compat.run import ERROR, NOT_FOUND, USAGE, ToolFailed
from hashell.configuration.agents import CHECKS, agent_of
from hashelld.agents.shims.declared_resource import BY_HAND
from hashelld.agents.shims.options import Options
from hashelld.answers.crm_mon_history import words_of
from hashelld.answers.crm_resource import named
from hashelld.answers.results import Reply, item_list
from hashelld.cib.xml.tree import Element, writable
from hashelld.model.history import OCF_ERR_INSTALLED, OCF_ERR_UNIMPLEMENTED
from hashelld.model.resource import Agent
from hashelld.model.wording import listed
from hashelld.policy.active import observed
from hashelld.policy.state.items import Item
from hashelld.policy.state.parameters import parameters
from hashelld.policy.state.situation import Situation
from hashelld.policy.state.stages import Kind, Stage


UNSAFE: Final = 107
_TIMEOUT_MS: Final = 20_000


def installed(options: Options) -> Reply:
    """Answer a question about the installed agents."""
    agents, given = InstalledAgents(), options.value(options.command) or ""
    match options.command:
        case "standards":
            names = sorted(agents.standards(), key=lambda one: one != "ocf")
            return Reply(_lines(names), (item_list("standards", [("", name) for name in names]),))
        case "providers":
            return _names("provider", {"standard": "ocf"}, agents.providers(), "No OCF providers found")
        case "alternatives":
            found = [one for one in agents.providers() if given in agents.types("ocf", one)]
            return _names("provider", {"for": given}, found, f"No OCF providers found for {given}")
        case "agents":
            standard, _, provider = given.partition(":")
            about = {"standard": standard} | ({"provider": provider} if provider else {})
            return _names("agent", about, agents.types(standard, provider), f"No agents found for standard '{given}'")
        case _:
            return metadata_of(agent_of(given))


def metadata_of(agent: Agent) -> Reply:
    """The XML by which an agent describes itself."""
    text = InstalledAgents().metadata_text(agent) if agent.type else None
    if text is None:
        raise ToolFailed(
            NOT_FOUND, f"Metadata query for {agent} failed: no such agent of the class ocf or stonith is installed"
        )
    return Reply(text if text.endswith("\n") else f"{text}\n", (Element("metadata", {}, text=writable(text)),))


def _names(tag: str, about: dict[str, str], names: Iterable[str], complaint: str) -> Reply:
    found = sorted(names)
    if not found:
        raise ToolFailed(ERROR, complaint)
    return Reply(_lines(found), (Element(f"{tag}s", about, children=[Element(tag, {}, text=one) for one in found]),))


def _lines(names: Iterable[str]) -> str:
    return "".join(f"{name}\n" for name in names)


def call_by_hand(cluster: Cluster, options: Options) -> Reply:
    """Run one operation of an agent on this machine. The exit code is the agent's."""
    operation, level = BY_HAND[options.command], options.value(options.command)
    if level is not None and not level.isdecimal():
        raise ToolFailed(USAGE, f"Invalid check level setting: {level}")
    given = _pairs([*options.values("option"), *options.arguments])
    if any(name in options for name in ("class", "provider", "agent", "option")):
        name, agent, values, limit_ms = "", _given_agent(options), dict[str, str](), _TIMEOUT_MS
    else:
        name, agent, values, limit_ms = _configured(cluster, options, operation)
    limit_ms = time_ms(options, "timeout") or limit_ms
    if agent.standard == "ocf":
        values["CRM_meta_timeout"] = str(limit_ms)
    call = InstalledAgents().call(agent, operation, name or "test", values | given)
    if call is None:
        raise ToolFailed(OCF_ERR_INSTALLED, f"{agent} is not installed here, or cannot run {operation} by hand")
    environment = call.environment | ({} if level is None else {"OCF_CHECK_LEVEL": level})
    ended = LocalPrograms().run_agent(replace(call, environment=environment, timeout_s=limit_ms / 1000))
    code = ERROR if ended.code is None else ended.code
    text = f"Operation {options.command}{f' for {name}' if name else ''} ({agent}) returned {code} ({words_of(code)})\n"
    facts = {"action": options.command, "class": agent.standard, "type": agent.type, "provider": agent.provider}
    status = Element("agent-status", {"code": str(code), "message": words_of(code)})
    is_told = "verbose" in options or code
    element = Element("resource-agent-action", facts | ({"rsc": name} if name else {}), children=[status])
    return Reply(text + (ended.out if is_told else ""), (element,), ended.err if is_told else "", code)


def _pairs(words: list[str]) -> dict[str, str]:
    if wrong := next((word for word in words if "=" not in word[1:]), None):
        raise ToolFailed(USAGE, f"Error parsing '{wrong}' as a name=value pair")
    return {name: value for name, _, value in (word.partition("=") for word in words)}


def _given_agent(options: Options) -> Agent:
    standard, provider, name = (options.value(one) or "" for one in ("class", "provider", "agent"))
    if "resource" in options or not (standard and name) or (standard == "ocf") != bool(provider):
        raise ToolFailed(USAGE, "give --resource, or else --class, --agent and (for ocf) --provider")
    return Agent(standard, provider, name)


def _configured(cluster: Cluster, options: Options, operation: str) -> tuple[str, Agent, dict[str, str], int]:
    """The name, agent, parameters on this node, and the operation's timeout of a configured resource."""
    situation, status = observed(cluster.view()), cluster.status()
    item = resource_in(situation, options)
    item = item.children[0] if item.kind is Kind.CLONE and item.children else item
    if item.kind is not Kind.PRIMITIVE or item.agent is None:
        raise ToolFailed(OCF_ERR_UNIMPLEMENTED, f"--{options.command} needs a primitive: name a member of {item.id}")
    own = situation.node_by_id.get(os.uname().nodename if status is None else status.node)
    if operation in ("start", "promote") and "force" not in options:
        _check_safe(situation, item, own, operation)
    values = dict(parameters(situation, item, own))
    if item.agent.standard == "ocf":
        values |= {f"CRM_meta_{name.replace('-', '_')}": value for name, value in item.meta.items()}
    limits = (op.timeout_ms for op in item.ops.values() if op.name == ("monitor" if operation in CHECKS else operation))
    return item.history_id, item.agent, values, max(limits, default=_TIMEOUT_MS)


def _check_safe(situation: Situation, item: Item, own: int | None, operation: str) -> None:
    """A start by hand makes a second copy if the cluster has one, or may start one at any moment."""
    places = {at for one in named(situation, item.base_id) for at in one.active if at != own}
    if places:
        reason = f"it is active on {listed(sorted(map(situation.node_id, places)))}"
    elif item.is_managed and item.target is not Stage.STOPPED:
        reason = "the cluster may start it on another node"
    else:
        return
    advice = "Set target-role=Stopped first, or use --force."
    raise ToolFailed(UNSAFE, f"It is not safe to {operation} {item.base_id} here: {reason}. {advice}")
