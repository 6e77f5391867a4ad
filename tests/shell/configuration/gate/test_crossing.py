"""Walks all changing commands during each procedure: those that would cross it are refused, and no others."""

from __future__ import annotations

from pathlib import Path
from typing import Final

import pytest

from hashell.errors import HashellError, Refused
from hashell.grammar.registry import all_commands
from hashell.run import run_line
from hashelld.cib.procedures import Procedure, records_in
from tests.shell.cluster.procedures.records import during
from tests.shell.configuration.gate.lines import CHANGING
from tests.shell.configuration.gate.steps import prepared
from tests.shell.memory import WEB, Shell


ROLLING, RECONFIGURE = Procedure.ROLLING, Procedure.RECONFIGURE
ALL: Final = frozenset(Procedure)
CHANGES: Final = [one.path for one in all_commands() if one.changes]
OF_NODES: Final = {path for path in CHANGES if path.startswith(("node ", "cluster "))}
CROSSED: Final = {
    "node standby": {ROLLING},
    "node delete": ALL,
    "cluster remove": ALL,
    "cluster quorum": ALL,
    "cluster stop": ALL,
    "cluster restart": ALL - {Procedure.RESTART},
    "cluster crash-test": ALL,
    "cluster rolling": ALL - {ROLLING},
    "cluster reconfigure": ALL - {RECONFIGURE},
    "cluster sbd": ALL - {Procedure.SBD},
    "configure apply": {ROLLING},
    "configure load": {ROLLING},
}
"""The procedures that a command's line in `CHANGING` crosses. A file from before has node2 without its standby."""
FREE: Final = {
    *(f"node {name}" for name in ("fence", "clearstate", "power", "online", "maintenance", "ready", "attribute")),
    *(f"node {name}" for name in ("status-attr", "utilization")),
    "cluster replace",
    *(f"cluster {name}" for name in ("start", "enable", "disable", "run", "copy", "ticket", "backup", "export")),
    *(f"cluster {name}" for name in ("init", "join", "add", "import", "qdisk", "restore")),
}
"""The other commands for nodes and the cluster. The lines of the last row write only into a folder of their own."""
OTHER_LINES: Final = {
    "cluster crash-test": ("cluster crash-test split --yes",),
    "cluster rolling": ("cluster rolling true --dry-run",),
    "demo": ("demo --dry-run",),
    "web": ("web token backup --dry-run",),
}


def test_every_command_for_nodes_is_classified() -> None:
    """Such a command may act by ssh, unseen by the session. It then has to tell its `stops`, or be `recorded`."""
    assert OF_NODES - CROSSED.keys() == FREE


@pytest.mark.release
@pytest.mark.parametrize(
    ("path", "procedure"),
    # For a change of the configuration, all other procedures have a part of the rules of these two.
    [(path, one) for path in CHANGES for one in (Procedure if path in OF_NODES else (ROLLING, RECONFIGURE))],
)
def test_every_change_during_every_procedure(path: str, procedure: Procedure, furnished: Shell, tmp_path: Path) -> None:
    line = prepared(furnished, (CHANGING | OTHER_LINES).get(path, (path,)), tmp_path)
    before, refusal = during(furnished, procedure).client.cib, ""
    try:
        furnished.run(line)
    except HashellError as error:
        refusal = str(error)
    is_refused = records_in(before)[0].text in refusal
    assert is_refused == (procedure in CROSSED.get(path, ())), refusal
    is_resumed = (path, procedure) == ("cluster restart", Procedure.RESTART)
    assert list(records_in(furnished.client.cib)) == ([] if is_resumed else list(records_in(before)))
    assert not is_refused or furnished.client.cib == before


@pytest.mark.parametrize(
    ("procedure", "line", "deed"),
    [
        (ROLLING, "node online node2", "end the standby of node2"),
        (ROLLING, "node online --all", "end the standby of node2"),
        (ROLLING, "node attribute node2 set standby off", "end the standby of node2"),
        (ROLLING, "node status-attr node2 set standby off", "end the standby of node2"),
        (ROLLING, "configure erase --nodes --yes", "end the standby of node2"),
        (ROLLING, "pcs node unstandby node2", "end the standby of node2"),
        (ROLLING, "pcs node standby node3", "put node3 into standby"),
        (ROLLING, "node standby node3 for reboot", "put node3 into standby"),
        (ROLLING, "pcs cluster stop node3", "stop the daemon on node3"),
        (ROLLING, "configure node node4", "add or remove node4"),
        (RECONFIGURE, "maintenance off", "end the maintenance"),
        (RECONFIGURE, "configure property maintenance-mode=false", "end the maintenance"),
        (RECONFIGURE, "pcs property set maintenance-mode=false", "end the maintenance"),
        (RECONFIGURE, "configure delete hashell-reconfigure", "change or delete the record"),
    ],
)
def test_it_depends_on_what_a_change_does_and_can_be_forced(procedure: Procedure, line: str, deed: str) -> None:
    shell = during(Shell(), procedure)
    for tried in (line, f"{line} --dry-run"):
        with pytest.raises(Refused, match=f"this would {deed}"):
            shell.run(tried)
    shell.run(f"{line} --force")


@pytest.mark.parametrize(
    "line", ["configure load replace {}", "configure apply {} --prune", "apply {} --prune", "configure rollback -2"]
)
def test_a_whole_configuration_neither_drops_nor_revives_a_record(line: str, tmp_path: Path) -> None:
    shell, file = Shell(), tmp_path / "all.crm"
    file.write_text(f"{WEB}property hashell-rolling: rolling-node=node1\n")
    shell.run("configure property hashell-rolling: rolling-node=node1")
    for step in ("configure", "delete hashell-rolling", "property hashell-sbd: sbd-node=node2", "commit --force", "up"):
        run_line(shell.session, step)
    shell.run(f"{line.format(file)} --force")
    assert [one.procedure for one in records_in(shell.client.cib)] == [Procedure.SBD]


@pytest.mark.parametrize("line", ["configure save -", "cib export -"])
def test_a_record_is_not_exported(line: str) -> None:
    assert "hashell-rolling" not in repr(during(Shell(), ROLLING).run(line))


def test_a_stop_in_maintenance_is_not_said_to_stop_resources() -> None:
    shell = Shell(answers=True)
    shell.run("maintenance on")
    shell.run("cluster stop --all")
    assert shell.questions == [
        "Stop all nodes? The cluster is in maintenance, so resources are left running, unmonitored."
    ]
