"""`pcs resource list`, `resource agents` and `stonith list`: the installed agents."""

from __future__ import annotations

from collections.abc import Callable

from hashell.compat.pcs.job import Asking, Job, Shown
from hashell.compat.pcs.refusal import PcsRefused
from hashell.configuration.agents import agent_of, described
from hashell.session.session import Session
from hashelld.model.resource import Agent


def _installed(job: Job, *, is_fencing: bool) -> list[Agent]:
    ordered = map(agent_of, sorted(job.agents.offered(), key=str.lower))
    return [one for one in ordered if (one.standard == "stonith") is is_fencing]


def _listing(kind: str, name_of: Callable[[Agent], str]) -> Callable[[Job], Asking]:
    """`list [FILTER] [--nodesc]`: the filter is any part of the name."""

    def function(job: Job) -> Asking:
        wanted = job.words[0].lower() if job.words else ""
        installed = _installed(job, is_fencing=kind == "stonith")
        found = [one for one in installed if wanted in name_of(one).lower()]
        if not found:
            raise PcsRefused(f"No {kind} agents {'matching the filter' if wanted else 'available'}.")

        def shown(session: Session) -> Shown:
            titles = dict.fromkeys(found, "") if job.has("--nodesc") else described(session, found)
            return Shown(
                "\n".join(f"{name_of(one)} - {title}" if title else name_of(one) for one, title in titles.items())
            )

        return Asking(shown)

    return function


resource_agents = _listing("resource", str)
fence_agents = _listing("stonith", lambda agent: agent.type)


def types(job: Job) -> Shown:
    """`resource agents [STANDARD[:PROVIDER]]`: the names without class and provider."""
    wanted = job.words[0] if job.words else ""
    installed = _installed(job, is_fencing=wanted == "stonith")
    found = [one.type for one in installed if wanted in ("", one.standard, f"{one.standard}:{one.provider}")]
    if not found:
        raise PcsRefused(f"No agents found for {wanted}" if wanted else "No agents found")
    return Shown("\n".join(sorted(found, key=str.lower)))
