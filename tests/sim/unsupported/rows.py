"""An example of every row of the table of what hashelld cannot run, and ways to look at a cluster that has one."""

from __future__ import annotations

from collections.abc import Iterator

from hashell.errors import HashellError
from hashell.run import run_line
from hashell.session.options import Options
from hashell.session.session import Session
from hashell.views.as_json import plain
from hashelld.cib.edit import Put
from hashelld.model.agents.unsupported import BUNDLE, GUEST, TABLE, Unsupported
from hashelld.model.ids import NodeId
from hashelld.model.resource import Clone
from tests.build import configuration
from tests.sim.checks.witness import SimClient
from tests.sim.options.trial import REST_MS, Trial


BUNDLE_TEXT = "bundle it podman image=web replicas=2"
INSIDE = f"primitive inner Dummy\n{BUNDLE_TEXT} network control-port=3121 primitive inner"
_WHERE_STOPPED = " op monitor interval=2s role=Stopped on-fail=fence"
_FORMS = {
    BUNDLE: (BUNDLE_TEXT, INSIDE),
    GUEST: ("primitive it VirtualDomain params config=/a.xml meta remote-node=guest",),
}


def examples() -> Iterator[tuple[Unsupported, str]]:
    """For each agent and value of each row, a configuration in which the object is called `it`."""
    for row in TABLE:
        where_stopped = _WHERE_STOPPED if row.is_never_run else ""
        texts = _FORMS.get(row) or [
            f"primitive it {agent}{params} op monitor interval=1s{where_stopped}"
            for name in row.agents
            for agent in _agents(name)
            for params in [f" params {row.parameter}={value}" for value in row.values] or [""]
        ]
        assert texts, row
        yield from ((row, text) for text in texts)


def _agents(name: str) -> tuple[str, ...]:
    match name.split(":"):
        case ["ocf", type_]:
            return (f"ocf:heartbeat:{type_}",)
        case ["service", unit]:
            return (f"systemd:{unit}.service",)
        case [standard]:
            return (f"{standard}:thing",)
        case _:
            return (name,)


def session_on(trial: Trial, *, force: bool = False) -> Session:
    """A shell on a node that is not the DC."""
    return Session(SimClient(trial.world, NodeId("n2")), Options(force=force))


def force(trial: Trial, text: str) -> None:
    """Add or replace objects as --force does, and let the cluster act."""
    objects = configuration(text).objects
    trial.world.cloned.update(found.child for found in objects if isinstance(found, Clone))
    session_on(trial, force=True).commit(tuple(map(Put, objects)))
    trial.world.run(REST_MS)


def told(trial: Trial, line: str) -> str:
    """All that a command answers, as values, or its error."""
    try:
        return str(plain(run_line(session_on(trial), line).outcome))
    except HashellError as error:
        return f"error: {error}"
