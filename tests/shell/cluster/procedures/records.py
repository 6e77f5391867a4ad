"""A cluster in memory as a procedure leaves it when it is the turn of node2."""

from __future__ import annotations

from hashell.cluster.rolling.record import RollingRecord, as_object
from hashell.cluster.rolling.snapshot import standby_edits
from hashell.editing.setting import set_property
from hashelld.cib.edit import Put, apply
from hashelld.cib.procedures import Procedure, ProcedureRecord, as_set
from tests.shell.memory import NODES, Shell


def during(shell: Shell, procedure: Procedure) -> Shell:
    """A rolling run has put node2 into standby, and a reconfigure the cluster into maintenance."""
    cib, holds = shell.client.cib, procedure is Procedure.RECONFIGURE
    if procedure is Procedure.ROLLING:
        found = as_object(RollingRecord(began_ms=1, nodes=NODES, node="node2"))
        edits = standby_edits(cib, "node2", is_on=True)
    else:
        about = ("node2",) if procedure in (Procedure.ADD, Procedure.REMOVE, Procedure.REPLACE) else ()
        found = as_set(
            ProcedureRecord(procedure=procedure, again="go on", about=about, node="node2", holds_maintenance=holds)
        )
        edits = set_property(cib, "maintenance-mode", "true") if holds else ()
    shell.client.by_somebody_else(apply(cib, (Put(found), *edits)))
    shell.client.settle()
    shell.session.forget()
    return shell
