"""Checks primitives against the meta-data of their agents."""

from __future__ import annotations

import re
from collections.abc import Callable, Container, Iterable, Iterator, Mapping
from functools import cache
from typing import Final

from msgspec.structs import replace

from hashell.editing.checks.devices import check_devices
from hashelld.cib.diagnostic import Diagnostic, Severity, nearest, resembling, suggest
from hashelld.cib.document import OP_DEFAULTS, Cib
from hashelld.cib.properties import properties
from hashelld.cib.resources import effective_agent, is_promotable, parameter_sets, template_of
from hashelld.model.addresses.floating import ADDRESS, IPADDR2
from hashelld.model.agents.device import NULL, SUICIDE, disks_parameter
from hashelld.model.agents.metadata import ADVISED, Metadata, Parameter, how_to_ask
from hashelld.model.agents.units import UNIT_SUFFIXES
from hashelld.model.duration import format_duration, parse_duration
from hashelld.model.option import parse_boolean
from hashelld.model.options import meta_attribute
from hashelld.model.pattern import pattern
from hashelld.model.resource import (
    OPERATION_OPTIONS,
    Agent,
    AttributeSet,
    Clone,
    Group,
    Operation,
    Primitive,
    Resource,
    Template,
    format_agent,
    pairs_of,
)
from hashelld.model.secrecy.references import referred
from hashelld.model.wording import listed


MetadataOf = Callable[[Agent], Metadata | None]

_WITH_PARAMETERS: Final = frozenset({"ocf", "stonith"})
_FILLED_IN: Final = frozenset({"action", "option", "plug", "port", "nodename"})
"""Parameters of fencing agents that the cluster sets for every call."""
_FENCE_ACTIONS: Final = {f"pcmk_{name}_action": name for name in ("reboot", "off", "on", "list", "status", "monitor")}
"""Parameters whose value is an action of the fencing agent, with the operation that it replaces."""
_ANYWHERE: Final = frozenset({"OCF_CHECK_LEVEL", "trace_ra", "trace_file", "trace_dir", "provides", "stonith-timeout"})
_OF_OPERATIONS: Final = frozenset({"depth"})
"""Agents give this with the actions in their meta-data, from where guides have copied it."""
_ALWAYS: Final = frozenset({"start", "stop"})
"""Every resource has these operations. For a fencing device, the cluster itself carries them out."""
_INTEGER: Final = pattern(r"\s*[+-]?\d+\s*([a-zA-Z]*)\s*\Z")
"""A number, possibly with a unit: agents also declare times as integers."""
_UNIT: Final = pattern(r"|[mun]?s(ec(ond)?s?)?|min(ute)?s?|h((ou)?rs?)?|d(ays?)?|w|[kmgtp]i?b?|b", re.IGNORECASE)
"""No unit, or one of time or size."""
_EXPLAINED: Final = pattern(r'^[ \t]*"(\w+)"[ \t]*:', re.MULTILINE)
"""A line of a description that explains one value."""
_PROMOTING: Final = frozenset({"promote", "demote"})
_DEFAULT_TIMEOUT: Final = "20s"


def verify_agents(
    cib: Cib,
    metadata_of: MetadataOf,
    known_agents: Iterable[str] = (),
    wanted: Container[str] | None = None,
    *,
    is_own: bool = True,
) -> list[Diagnostic]:
    """Find unknown or missing parameters, unknown operations and short timeouts, according to the agents' meta-data.

    `metadata_of` returns None if an agent is not installed, or fails; `known_agents` tell which, and give suggestions.
    With `wanted`, only the diagnostics of these objects are returned. `is_own`: hashelld runs the configuration, so
    some operations get the recommended time by themselves.
    """
    names = cache(lambda: tuple(known_agents))  # To list them takes time, and is rarely needed.

    def unknown(user: Primitive | Template) -> list[Diagnostic]:
        is_wanted = wanted is None or user.id in wanted
        return [_unknown_agent(user, user.agent, names())] if is_wanted and user.agent is not None else []

    default = _written_default(cib)
    found: list[Diagnostic] = []
    unique: dict[tuple[Agent, str, str], str] = {}
    for template in (one for one in cib.objects if isinstance(one, Template)):
        metadata = metadata_of(template.agent)
        if metadata is None:
            found.extend(unknown(template))
        else:
            found.extend(_check_parameters(template, template.agent, metadata))
    for primitive in cib.objects:
        if not isinstance(primitive, Primitive):
            continue
        inherited, agent = template_of(cib, primitive), effective_agent(cib, primitive)
        if agent is None:
            continue  # The missing template is reported by verify.
        metadata = metadata_of(agent)
        if metadata is None:
            found.extend(unknown(primitive))
            continue
        found.extend(_check_test_device(primitive, agent))
        sets = parameter_sets(cib, primitive)
        operations = (*primitive.operations, *(inherited.operations if inherited is not None else ()))
        found.extend(_check_parameters(primitive, agent, metadata))
        found.extend(_check_missing(primitive, agent, metadata, sets))
        found.extend(_check_unique(primitive, agent, metadata, unique))
        extended = ADVISED if is_own and agent.standard == "ocf" and not default else frozenset[str]()
        implied = _implied(agent, sets)
        found.extend(_check_operations(primitive, metadata, operations, default or _DEFAULT_TIMEOUT, implied, extended))
    found.extend(check_devices(cib, metadata_of))
    inner: dict[str, Primitive | Group] = {o.id: o for o in cib.objects if isinstance(o, Primitive | Group)}
    for clone in cib.objects:
        if isinstance(clone, Clone):
            found.extend(_check_promotable(cib, inner, clone, metadata_of))
    return [one for one in found if wanted is None or one.object in wanted]


def _written_default(cib: Cib) -> str | None:
    """The timeout that the user has set for all operations."""
    written = cib.property_value("timeout", OP_DEFAULTS)
    if not written and properties(cib).has_action_timeout:
        return format_duration(properties(cib).action_timeout_ms)
    return written


def _check_promotable(
    cib: Cib, objects: Mapping[str, Primitive | Group], clone: Clone, metadata_of: MetadataOf
) -> Iterator[Diagnostic]:
    """Check that the agents in a promotable clone support promotion. Unknown agents are accepted."""
    if not is_promotable(cib, clone.id):
        return
    inner = objects.get(clone.child)
    for member in inner.members if isinstance(inner, Group) else (clone.child,):
        primitive = objects.get(member)
        agent = primitive.agent if isinstance(primitive, Primitive) else None
        metadata = metadata_of(agent) if agent is not None else None
        actions = {action.name for action in metadata.actions} if metadata is not None else set()
        if agent is not None and actions and not actions >= _PROMOTING:
            message = f"{clone.id}: the agent {format_agent(agent)} of '{member}' cannot be promoted"
            yield _diagnostic(Severity.OBJECTION, "not-promotable", message, clone, clone.child)


def _unknown_agent(primitive: Primitive | Template, agent: Agent, names: tuple[str, ...]) -> Diagnostic:
    if str(agent) in names:
        message = f"{primitive.id}: the agent {agent} is installed, but its meta-data cannot be read"
        advice = f"to see why, {how_to_ask(agent.standard, agent.type)}"
        return _diagnostic(Severity.OBJECTION, "unknown-agent", message, primitive, format_agent(agent), advice)
    if agent == Agent("stonith", "", SUICIDE):
        message = f"{primitive.id}: {agent} cannot fence a lost node: it only resets the node that runs it"
        return _diagnostic(
            Severity.OBJECTION, "unknown-agent", message, primitive, str(agent), "use a watchdog instead"
        )
    hint = suggest(str(agent), names) or suggest(agent.type, (n.rpartition(":")[2] for n in names))
    if agent.standard == "ocf" and agent.type.endswith(UNIT_SUFFIXES):
        hint = f"for a unit, write systemd:{agent.type}"
    message = f"{primitive.id}: the agent {agent} is not installed"
    return _diagnostic(Severity.OBJECTION, "unknown-agent", message, primitive, format_agent(agent), hint)


def _check_test_device(primitive: Primitive, agent: Agent) -> Iterator[Diagnostic]:
    if agent == Agent("stonith", "", NULL):
        message = f"{primitive.id}: {agent} is only for tests: it reports success, but the node keeps running"
        yield _diagnostic(Severity.WARNING, "test-device", message, primitive, str(agent))


def _check_parameters(primitive: Primitive | Template, agent: Agent, metadata: Metadata) -> Iterator[Diagnostic]:
    known = {p.name for p in metadata.parameters} | {p.obsoletes for p in metadata.parameters if p.obsoletes}
    given = {pair.name for pair in pairs_of(primitive.params)}
    if agent.standard not in _WITH_PARAMETERS:
        return
    of_operations = {p.name for one in primitive.operations for p in pairs_of(one.params)} - _OF_OPERATIONS
    for name in sorted((given | of_operations) - known - _ANYWHERE - {""}):
        if agent.standard == "stonith" and (name.startswith("pcmk_") or name in _FILLED_IN):
            continue
        message = f"{primitive.id}: the agent {format_agent(agent)} has no parameter '{name}'"
        # Meta-data does not declare the parameters of operations, so only a probable slip is refused there.
        is_wrong = name in given or meta_attribute(name) is not None or resembling(name, (*known, *OPERATION_OPTIONS))
        severity = Severity.OBJECTION if is_wrong else Severity.WARNING
        yield _diagnostic(severity, "unknown-parameter", message, primitive, name, suggest(name, known))
    for pair in pairs_of(primitive.params):
        parameter = metadata.parameter(pair.name)
        is_seen = pair.value is not None and referred(pair.value) is None  # The value of a secret is not known here.
        wanted = _wanted(parameter, pair.value or "") if parameter is not None and is_seen else None
        if wanted is not None:
            message = f"{primitive.id}: {pair.name}={pair.value}, but {pair.name} expects {wanted}"
            yield _diagnostic(Severity.OBJECTION, "bad-value", message, primitive, pair.value or pair.name)
        elif parameter is not None and is_seen and (unit := _unknown_unit(parameter, pair.value or "")):
            message = f"{primitive.id}: {pair.name}={pair.value}, but {pair.name} expects a whole number"
            hint = f"'{unit}' is not a unit of time or size"
            yield _diagnostic(Severity.WARNING, "bad-value", message, primitive, pair.value or "", hint)
    if agent.standard == "stonith":
        yield from _check_fence_actions(primitive, agent, metadata)


def _unknown_unit(parameter: Parameter, value: str) -> str:
    """The letters after a number, unless they are a usual unit. The agent may still know them."""
    number = _INTEGER.match(value) if parameter.type == "integer" else None
    return "" if number is None or _UNIT.fullmatch(number[1]) else number[1]


def _check_fence_actions(primitive: Primitive | Template, agent: Agent, metadata: Metadata) -> Iterator[Diagnostic]:
    """The meta-data of some agents, such as the plugins of cluster-glue, lists no action that fences at all."""
    known = [action.name for action in metadata.actions]
    fencing = [name for name in ("off", "reboot") if name in known]
    if not fencing:
        return
    unlisted = ("metadata", "meta-data", *(() if "reboot" in known else ("enable", "disable")))
    for pair in pairs_of(primitive.params):
        value, operation = (pair.value or "").lower(), _FENCE_ACTIONS.get(pair.name)
        if not value or value in (*known, *unlisted) or (operation, value) == ("status", "none"):
            continue
        message = f"{primitive.id}: {pair.name}={pair.value}, but {agent.type} has no such action"
        if operation is not None:
            message += f", so each {operation} fails"
            is_fencing = operation in ("off", "reboot")
            hint = f"it fences with {listed(fencing, 'or')}" if is_fencing else f"it has {listed(known)}"
        elif pair.name == "action":
            hint = "remove it: the cluster chooses the action"
        else:
            continue
        yield _diagnostic(Severity.WARNING, "unknown-operation", message, primitive, pair.value or "", hint)


def _check_missing(
    primitive: Primitive, agent: Agent, metadata: Metadata, sets: tuple[AttributeSet, ...]
) -> Iterator[Diagnostic]:
    if agent.standard not in _WITH_PARAMETERS:
        return
    given = {pair.name for pair in pairs_of(sets)}
    if any(s.id_ref is not None or any(p.id_ref is not None for p in s.pairs) for s in sets):
        return  # The missing parameter may be in the set to which this one refers.
    for parameter in metadata.parameters:
        is_given = parameter.name in given or (bool(parameter.obsoletes) and parameter.obsoletes in given)
        is_given = is_given or any(p.obsoletes == parameter.name and p.name in given for p in metadata.parameters)
        if is_needed(agent, parameter) and not is_given:
            message = f"{primitive.id}: the required parameter '{parameter.name}' is missing"
            yield _diagnostic(Severity.OBJECTION, "missing-parameter", message, primitive, "", parameter.shortdesc)


def is_needed(agent: Agent, parameter: Parameter) -> bool:
    """Must the user give this parameter? Not if it has a default, or if the cluster sets it."""
    is_filled_in = agent.standard == "stonith" and parameter.name in (*_FILLED_IN, disks_parameter(agent.type, {}))
    return parameter.required and not is_filled_in and not parameter.default


def _wanted(parameter: Parameter, value: str) -> str | None:
    """What the parameter expects instead of this value; None if the value is valid or the agent does not say."""
    match parameter.type:
        case "boolean" if parse_boolean(value) is None:
            more = _further_values(parameter)
            return None if value in more else listed(("true", "false", *more), "or")
        case "integer" if _INTEGER.match(value) is None:
            return "a whole number"
        case "select" if parameter.values and value not in parameter.values:
            return "one of " + ", ".join(parameter.values)
        case _:
            return None


def _further_values(parameter: Parameter) -> list[str]:
    """What the description of a boolean explains beside true and false, such as `safe` for `force_unmount`."""
    explained = dict.fromkeys(_EXPLAINED.findall(parameter.longdesc))
    return [one for one in explained if parse_boolean(one) is None] if explained.keys() >= {"true", "false"} else []


def _check_unique(
    primitive: Primitive, agent: Agent, metadata: Metadata, seen: dict[tuple[Agent, str, str], str]
) -> Iterator[Diagnostic]:
    unique = {p.name for p in metadata.parameters if p.unique}
    for pair in pairs_of(primitive.params):
        if pair.name not in unique or not pair.value:
            continue
        other = seen.setdefault((IPADDR2 if agent == ADDRESS else agent, pair.name, pair.value), primitive.id)
        if other != primitive.id:
            message = f"{primitive.id}: {pair.name}={pair.value} must be unique, but '{other}' has it too"
            yield _diagnostic(Severity.WARNING, "not-unique", message, primitive, pair.value)


def _implied(agent: Agent, sets: tuple[AttributeSet, ...]) -> frozenset[str]:
    """The operations that work although the meta-data may not list them."""
    is_mapped = agent.standard == "stonith" and any(pair.name == "pcmk_monitor_action" for pair in pairs_of(sets))
    return _ALWAYS | {"monitor"} if is_mapped or agent.standard == "ocf" else _ALWAYS  # Each probe is a monitor.


def _check_operations(
    primitive: Primitive,
    metadata: Metadata,
    operations: tuple[Operation, ...],
    default_timeout: str,
    implied: frozenset[str],
    extended: frozenset[str],
) -> Iterator[Diagnostic]:
    """The `extended` operations get the recommended time if they have no timeout."""
    advised = {action.name for action in metadata.actions}
    for at, operation in enumerate(operations):
        if advised and operation.name not in advised | implied:
            message = f"{primitive.id}: the agent does not support the operation '{operation.name}'"
            hint = suggest(operation.name, advised | implied)
            # A mistyped monitor fails at each interval, and so restarts the resource again and again.
            is_monitor = parse_duration(operation.option("interval") or "0") and nearest(operation.name, ("monitor",))
            severity = Severity.OBJECTION if is_monitor else Severity.WARNING
            yield _diagnostic(severity, "unknown-operation", message, primitive, operation.name, hint)
            continue
        wanted = _advised_timeout_ms(metadata, operation)
        written = operation.option("timeout")
        is_off = operation.name == "monitor" and parse_boolean(operation.option("enabled") or "") is False
        if is_off or (not written and operation.name in extended):
            continue
        timeout = parse_duration(written or default_timeout)
        if wanted is not None and timeout is not None and timeout < wanted[0]:
            source = written or f"{default_timeout} (the default)"
            message = (
                f"{primitive.id}: the timeout {source} of {operation.name} is shorter than the recommended {wanted[1]}"
            )
            word = f"timeout={written}" if written else operation.name
            hint = short_stop_hint(primitive) if operation.name == "stop" and not written else ""
            yield replace(_diagnostic(Severity.WARNING, "short-timeout", message, primitive, word, hint), operation=at)


def short_stop_hint(primitive: Primitive) -> str:
    """What to do about a default timeout that is too short for the stop."""
    return f"a stop that times out can get its node fenced: run 'configure default-timeouts {primitive.id}'"


def _advised_timeout_ms(metadata: Metadata, operation: Operation) -> tuple[int, str] | None:
    """The shortest timeout that the agent recommends (for monitors it can depend on role and depth)."""
    spans = [
        (span, action.timeout)
        for action in metadata.actions
        if action.name == operation.name and (span := parse_duration(action.timeout)) is not None
    ]
    return min(spans, default=None)


def _diagnostic(
    severity: Severity, code: str, message: str, resource: Resource, word: str = "", hint: str = ""
) -> Diagnostic:
    return Diagnostic(severity, code, message, hint=hint, object=resource.id, word=word)
