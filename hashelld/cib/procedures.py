"""The records of procedures: commands of several steps that are under way, or have not come to their end.

A record is a set of cluster properties, so every node has it. It is no part of what the user has configured, and
holds no secret. `cluster rolling` keeps more values in its set than are read here.
"""

from __future__ import annotations

import enum
from typing import Final

import msgspec

from hashelld.cib.document import PROPERTY, Cib, Object, Properties
from hashelld.model.resource import AttributeSet, NvPair
from hashelld.model.wording import listed


class Procedure(enum.Enum):
    """A command of several steps. The value names its set, and stands before the names in it."""

    ADD = "add"
    REMOVE = "remove"
    REPLACE = "replace"
    ROLLING = "rolling"
    RECONFIGURE = "reconfigure"
    RESTART = "restart"
    ARBITER = "arbiter"
    SBD = "sbd"
    RESTORE = "restore"
    IMPORT = "import"

    @property
    def set_id(self) -> str:
        """The id of its record."""
        return f"hashell-{self.value}"


SET_IDS: Final = {one.set_id: one for one in Procedure}
_TITLES: Final = {
    Procedure.ROLLING: "a rolling run",
    Procedure.ARBITER: "a change of the arbiter or quorum disk",
    Procedure.SBD: "cluster sbd setup",
}


class ProcedureRecord(msgspec.Struct, frozen=True, kw_only=True):
    """One procedure that has not ended."""

    procedure: Procedure
    again: str = ""
    """The command that goes on with it."""
    about: tuple[str, ...] = ()
    """The nodes that it adds, removes or replaces."""
    node: str = ""
    """The node whose turn it is."""
    runner: str = ""
    """The node of the shell that carries it out, which may have been killed. Empty if that shell has given up."""
    process: str = ""
    mark: str = ""
    """The file on each node that stands for the record, while the cluster has not stored it."""
    holds_maintenance: bool = False
    """The cluster has to stay in maintenance."""
    holds_standby: bool = False
    """The node whose turn it is has to stay in standby."""

    @property
    def title(self) -> str:
        """What messages call it."""
        name = _TITLES.get(self.procedure, f"cluster {self.procedure.value}")
        return f"{name} for {listed(self.about)}" if self.about else name

    @property
    def text(self) -> str:
        """Its state, and whose turn it is."""
        state = f"is under way from {self.runner}, or was interrupted" if self.runner else "is unfinished"
        if self.node:
            return f"{self.title} {state}; it is the turn of {self.node}"
        if self.holds_maintenance:
            return f"{self.title} {state}; it is the turn of all nodes"
        return f"{self.title} {state}"

    @property
    def way_out(self) -> str:
        """The command that gives it up, and leaves the cluster as it is."""
        if self.procedure is Procedure.ROLLING:
            return "cluster rolling --abort"
        if self.mark:
            return f"delete {self.mark} on every node"
        return f"configure delete {self.procedure.set_id} --force"

    @property
    def advice(self) -> str:
        """The lines below a refusal."""
        return f"  To continue: {self.again}\n  To abort:    {self.way_out}"


def records_in(cib: Cib) -> tuple[ProcedureRecord, ...]:
    """The procedures that have not ended. A damaged record counts, with what can be read of it."""
    return tuple(filter(None, (record_of(cib, one) for one in Procedure)))


def record_of(cib: Cib, procedure: Procedure) -> ProcedureRecord | None:
    """The record of one procedure, if it has not ended."""
    found = cib.find(procedure.set_id)
    if not isinstance(found, Properties):
        return None
    values = {pair.name.removeprefix(f"{procedure.value}-"): pair.value or "" for pair in found.set.pairs}
    is_rolling, node = procedure is Procedure.ROLLING, values.get("node", "")
    return ProcedureRecord(
        procedure=procedure,
        again=_rolling_again(values) if is_rolling else values.get("again", ""),
        about=tuple(values.get("about", "").split()),
        node=node,
        runner=values.get("runner", ""),
        process=values.get("process", ""),
        mark=values.get("mark", ""),
        holds_maintenance=values.get("holds") == "maintenance",
        holds_standby=is_rolling and bool(node) and values.get("stage") != "settle",
    )


def _rolling_again(values: dict[str, str]) -> str:
    """The record lacks the user's command, which may hold a password. --continue says so if the shell was killed."""
    patched = {*values.get("done", "").split(), values.get("node") if "stage" in values else ""}
    if "runner" in values or patched.issuperset(values.get("nodes", "").split()):
        return "cluster rolling --continue"
    if "reboots" in values:
        return "cluster rolling --reboot COMMAND"
    return "cluster rolling COMMAND"


def as_set(record: ProcedureRecord) -> Properties:
    """A record as it stands in the configuration. All sets of properties share their names, hence the prefix."""
    values = {
        "again": record.again,
        "about": " ".join(record.about),
        "node": record.node,
        "runner": record.runner,
        "process": record.process,
        "mark": record.mark,
        "holds": "maintenance" if record.holds_maintenance else "",
    }
    pairs = tuple(NvPair(f"{record.procedure.value}-{name}", value) for name, value in values.items() if value)
    return Properties(id=record.procedure.set_id, kind=PROPERTY, set=AttributeSet(pairs))


def is_record(found: Object | None) -> bool:
    """Is this object the record of a procedure?"""
    return isinstance(found, Properties) and found.id in SET_IDS


def without_records(cib: Cib) -> Cib:
    """A configuration as it leaves the cluster, in a backup or an export."""
    return with_records_of(Cib(), cib)


def with_records_of(present: Cib, wanted: Cib) -> Cib:
    """A configuration that is to replace the present one: it neither drops a record nor brings an old one back."""
    kept = {one.id: one for one in present.objects if is_record(one)}
    if kept == {one.id: one for one in wanted.objects if is_record(one)}:
        return wanted
    objects = [one for one in wanted.objects if not is_record(one)]
    for at, one in enumerate(present.objects):
        if is_record(one):
            objects.insert(at, one)  # At its old place, so that a configuration without other changes stays equal.
    return Cib(tuple(objects))
