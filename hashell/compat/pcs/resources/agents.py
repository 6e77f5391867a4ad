"""The agent that a line names, and its parameters: checked and completed as pcs does it."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Final

from hashell.compat.pcs.job import Job
from hashell.compat.pcs.refusal import PcsRefused
from hashell.compat.pcs.resources.actions import unknown_options
from hashelld.model.agents.metadata import AdvisedAction, Metadata
from hashelld.model.resource import Agent, Primitive, pairs_of
from hashelld.model.wording import by_count


_UNIT_ACTIONS: Final = (
    AdvisedAction(name="start", timeout="100"),
    AdvisedAction(name="stop", timeout="100"),
    AdvisedAction(name="monitor", timeout="100", interval="60"),
    AdvisedAction(name="meta-data"),
)
"""What Pacemaker says of every systemd unit."""
_SCRIPT_ACTIONS: Final = (
    AdvisedAction(name="start", timeout="15"),
    AdvisedAction(name="stop", timeout="15"),
    AdvisedAction(name="status", timeout="15"),
    AdvisedAction(name="restart", timeout="15"),
    AdvisedAction(name="force-reload", timeout="15"),
    AdvisedAction(name="monitor", timeout="15", interval="15"),
)
STANDARDS: Final = ("lsb", "ocf", "service", "stonith", "systemd")
_OWN: Final = "ocf:hashell:"
"""hashell's own agents stand back where a guide means one of the same name."""
_FENCER: Final = frozenset(
    {f"pcmk_{name}" for name in ("action_limit", "delay_base", "delay_max")}
    | {f"pcmk_host_{name}" for name in ("argument", "check", "list", "map")}
    | {
        f"pcmk_{action}_{name}"
        for action in ("reboot", "off", "on", "list", "monitor", "status")
        for name in ("action", "retries", "timeout")
    }
)
"""Parameters that every device may have: they are for the fencer, not for the agent."""
_MADE_BY_FENCER: Final = frozenset({"action", "port", "plug", "method"})
"""Required by some agents, and filled in by the fencer."""


def find(job: Job, name: str) -> tuple[Agent, Metadata | None, tuple[str, ...]]:
    """The agent with this name, its metadata, and what has to be said about it."""
    standard, _, rest = name.partition(":")
    if not rest:
        return _by_type(job, name)
    parts = name.split(":")
    if standard not in STANDARDS or (standard == "ocf") != (len(parts) == 3) or not all(parts):
        raise PcsRefused(f"Invalid resource agent name '{name}'. Use standard:provider:type when standard is 'ocf' or "
                         f"standard:type otherwise.")  # fmt: skip
    agent = Agent(*parts) if len(parts) == 3 else Agent(standard, "", ":".join(parts[1:]))
    if standard == "stonith":
        raise PcsRefused(f"Agent '{name}' is a fencing agent: use 'pcs stonith create'")
    return agent, *described(job, agent)


def described(job: Job, agent: Agent) -> tuple[Metadata | None, tuple[str, ...]]:
    """The metadata of an agent. One that is not installed is refused, or with --force a warning."""
    if agent.standard in ("systemd", "service"):
        return Metadata(agent=agent.type, actions=_UNIT_ACTIONS), ()
    found = job.agents.metadata(agent)
    if found is not None:
        return found, ()
    if agent.standard == "lsb" and str(agent) in job.agents.offered():
        return Metadata(agent=agent.type, actions=_SCRIPT_ACTIONS), ()
    text = f"Agent '{agent}' is not installed or does not provide valid metadata"
    if not job.is_forced:
        raise PcsRefused(f"{text}, use --force to override")
    return None, (text,)


def _by_type(job: Job, name: str) -> tuple[Agent, Metadata | None, tuple[str, ...]]:
    """The only agent of this type, whatever its provider."""
    offered = [full for full in job.agents.offered() if full.startswith("ocf:")]
    same = [full for full in offered if full.rpartition(":")[2].lower() == name.lower()]
    same = [full for full in same if full.rpartition(":")[2] == name] or same
    same = [full for full in same if not full.startswith(_OWN)] or same
    if not same:
        raise PcsRefused(f"Unable to find agent '{name}', try specifying its full name")
    if len(same) > 1:
        listed = " or ".join(f"'{full}'" for full in sorted(same))
        raise PcsRefused(f"Multiple agents match '{name}', please specify full name: {listed}")
    agent = Agent(*same[0].split(":"))
    return agent, *described(job, agent)


def check_parameters(job: Job, known: Metadata | None, given: Mapping[str, str], kind: str, *, is_new: bool) -> None:
    """Refuse unknown parameters and, for a new resource, missing ones; --force lets both pass."""
    if known is None or job.is_forced:
        return
    is_fencing = kind == "stonith"
    names = {one.name for one in known.parameters}
    unknown = sorted(name for name in given if name not in names and not (is_fencing and name in _FENCER))
    if is_fencing and "action" in given:
        raise PcsRefused("stonith option 'action' is deprecated and should not be used, use 'pcmk_off_action', "
                         "'pcmk_reboot_action' instead, use --force to override")  # fmt: skip
    wrong = [f"{unknown_options(kind, unknown, _current(known))}, use --force to override"] if unknown else []
    needed = missing(known, given, is_fencing=is_fencing) if is_new else []
    if needed:
        listed = ", ".join(f"'{name}'" for name in needed)
        options, verb = by_count(len(needed), "option"), by_count(len(needed), "is", "are")
        wrong.append(f"required {kind} {options} {listed} {verb} missing, use --force to override")
    if wrong:
        raise PcsRefused(*wrong)


def validated(job: Job, resource: Primitive, known: Metadata | None) -> tuple[str, ...]:
    """`--agent-validation`: refuse what the agent's own check objects to. With --force, return it as a warning."""
    can_check = known is not None and any(one.name == "validate-all" for one in known.actions)
    if not (job.has("--agent-validation") and can_check) or resource.agent is None:
        return ()
    values = {one.name: one.value or "" for one in pairs_of(resource.params)}
    objection = job.validate(resource.agent, resource.id, values)
    if objection and not job.is_forced:
        raise PcsRefused(f"Validation result from agent (use --force to override):\n  {objection}")
    return (f"Validation result from agent: {objection}",) if objection else ()


def _current(known: Metadata) -> list[str]:
    return [one.name for one in known.parameters if not one.deprecated]


def missing(known: Metadata, given: Mapping[str, str], *, is_fencing: bool = False) -> list[str]:
    """The required parameters that are neither given nor given under their older names."""
    older: dict[str, set[str]] = {}
    for one in known.parameters:
        if one.obsoletes:
            older.setdefault(one.name, set()).add(one.obsoletes)
    return sorted(
        one.name
        for one in known.parameters
        if one.required
        and not (is_fencing and one.name in _MADE_BY_FENCER)
        and not any(given.get(name) for name in {one.name, *older.get(one.name, ())})
    )
