"""No restart stops the primary of PostgreSQL, unless it is forced."""

from __future__ import annotations

import pytest

from hashell.compat.pacemaker.cluster import LiveCluster
from hashell.compat.pacemaker.run import answered
from hashell.errors import HashellError
from hashell.outcomes import Message
from tests.shell.memory import WEB, Shell


DATABASE = """
primitive before ocf:test:Dummy
primitive db ocf:heartbeat:{}
group stack before db
clone dbs stack meta promotable=true
primitive disk ocf:test:Dummy
clone disks disk
order disk-first Mandatory: disks dbs
primitive ip ocf:test:Dummy
colocation with-primary inf: ip dbs:Promoted
"""


def serving(agent: str = "pgsqlms") -> Shell:
    shell = Shell(WEB + DATABASE.format(agent), answers=True)
    shell.run("node status-attr node1 set master-db 100")
    return shell


@pytest.mark.parametrize("agent", ["pgsql", "pgsqlms"])
@pytest.mark.parametrize(
    "line",
    [
        *(f"resource restart {one}" for one in ("dbs", "db", "stack", "before", "disks", "web dbs", "dbs node1")),
        "resource restart dbs --yes",
        "resource restart dbs --dry-run",
        "pcs resource restart dbs",
    ],
)
def test_it_is_refused(agent: str, line: str) -> None:
    shell = serving(agent)
    with pytest.raises(HashellError, match=r"(?s)primary of dbs on node1.*--force"):
        shell.run(line)
    assert shell.client.serial == 1


def test_crm_resource_is_refused_too() -> None:
    assert "primary of dbs" in answered(LiveCluster(serving().session), "crm_resource", ("--restart", "-r", "dbs")).err


@pytest.mark.parametrize(
    ("agent", "words"), [("pgsql", "dbs --force"), ("pgsql", "dbs node2"), ("pgsql", "ip"), ("redis", "dbs")]
)
def test_other_restarts_are_made(agent: str, words: str) -> None:
    said = serving(agent).run(f"resource restart {words}")
    assert isinstance(said, Message)
    assert "was restarted" in said.text
