"""Installed agents by class, and running their operations by hand."""

from __future__ import annotations

from typing import Final

from hashell.client.agents import title_of
from hashell.client.port import Ended
from hashell.configuration.objects import resource_of
from hashell.errors import Refused
from hashell.session.session import Session
from hashelld.agents.fence_errors import cause_in, device_cause
from hashelld.agents.ocf import REASON_PREFIX
from hashelld.cib.document import Cib
from hashelld.cib.resources import effective_agent, parameters_of
from hashelld.model.resource import Agent, Primitive


ASKED_AT_ONCE: Final = 8


def agents_of(session: Session, standard: str) -> list[Agent]:
    """The agents of a class."""
    return [agent_of(name) for name in session.agents.offered() if name.partition(":")[0] == standard]


def described(session: Session, agents: list[Agent]) -> dict[Agent, str]:
    """The agents with their titles. Those that have none yet are asked, several at a time; the answers are cached."""
    from concurrent.futures import ThreadPoolExecutor

    titles = {one: session.agents.title(str(one)) for one in agents}
    asked = [one for one, title in titles.items() if not title and one.standard in ("ocf", "stonith")]
    pool = ThreadPoolExecutor(ASKED_AT_ONCE)
    try:
        with session.progress.waiting("reading the descriptions of the agents"):
            for at, (agent, found) in enumerate(zip(asked, pool.map(session.agents.metadata, asked), strict=True), 1):
                session.progress.update(f"reading the descriptions of the agents ({at} of {len(asked)})")
                titles[agent] = "(its metadata cannot be read)" if found is None else title_of(found)
    finally:
        pool.shutdown(wait=False, cancel_futures=True)
    return titles


def agent_of(name: str) -> Agent:
    """The agent with a full name, such as `ocf:heartbeat:IPaddr2` or `systemd:nginx`."""
    standard, _, rest = name.partition(":")
    provider, _, type_ = rest.partition(":") if standard == "ocf" else ("", "", rest)
    return Agent(standard, provider, type_)


DONE: Final = 0
NOT_RUNNING: Final = 7
PROMOTED: Final = 8
CHECKS: Final = ("monitor", "validate-all")
"""The operations that change nothing."""
_MEANINGS: Final = {
    0: "done",
    1: "failed",
    2: "a parameter is wrong",
    3: "the agent does not support this",
    4: "not permitted",
    5: "something that the agent needs is not installed",
    6: "not configured",
    7: "not running",
    8: "running and promoted",
    9: "failed while promoted",
}


def made_of(cib: Cib, name: str) -> tuple[Agent, dict[str, str]]:
    """The agent of a primitive and its parameters, including those from its template."""
    found = resource_of(cib, name)
    assert isinstance(found, Primitive)
    agent = effective_agent(cib, found)
    if agent is None:
        raise Refused(f"{name} has no agent.")
    return agent, parameters_of(cib, found)


def validate(session: Session, agent: Agent, resource: str, parameters: dict[str, str]) -> str:
    """Why an agent rejects its parameters; empty if it accepts them."""
    code, message = perform(session, agent, "validate-all", resource, parameters)
    if code == DONE:
        return ""
    return f"{agent}: {meaning_of(code)}" + (f" ({message})" if message else "")


def meaning_of(code: int | None) -> str:
    """The meaning of an agent's exit code, in words."""
    return "the agent could not be run" if code is None else _MEANINGS.get(code, f"status {code}")


def perform(
    session: Session, agent: Agent, operation: str, resource: str, parameters: dict[str, str]
) -> tuple[int | None, str]:
    """Run one operation of an agent here. Returns its exit code and the last line of its output.

    Fencing devices are treated as the daemon treats them: start checks that the device works, and stop does nothing.
    Their power functions are never run by hand.
    """
    is_plain = agent.standard not in ("ocf", "stonith")  # Such agents have no parameters that they could check.
    if (agent.standard == "stonith" and operation == "stop") or (is_plain and operation == "validate-all"):
        return DONE, ""
    call = session.programs.agent_call(agent, operation, resource, parameters)
    if call is None:
        raise Refused(f"{agent} cannot be run by hand on this machine.")
    if operation in CHECKS:
        ended = session.probes.run_agent(call)
    else:
        from hashelld.io.boot.guard import permitted

        with permitted(resource, agent):
            ended = session.programs.run_agent(call)
    return ended.code, cause_of(agent, ended)


def cause_of(agent: Agent, ended: Ended) -> str:
    """The line in which an agent says what is wrong."""
    if agent.standard == "stonith":
        return device_cause(agent.type, ended.out, ended.err)
    return cause_in(ended.out, ended.err).removeprefix(REASON_PREFIX)
