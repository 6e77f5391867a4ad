"""The faults that stay, and what each does to a machine."""

from __future__ import annotations

from enum import Enum
from typing import Final

import msgspec

from hashelld.model.history import OCF_ERR_ARGS
from hashelld.model.ids import Millis
from hashelld.wire.self_check import SECRET
from tests.sim.lasting.services import data_of
from tests.sim.machines.disk import Trouble
from tests.sim.machines.equipment import PROCESSES
from tests.sim.machines.host import Host


FOR_EVER_MS: Final[Millis] = 10**9


class Symptom(Enum):
    """What goes wrong."""

    REFUSES = "refuses everything"
    UNCALLABLE = "cannot be called"
    FAILS = "fails"
    HANGS = "hangs"
    FORGETS = "forgets its server in a stop"
    OUTLIVES = "has a server that outlives its start"
    DATA_DISK = "loses its data disk"
    NO_FORK = "no process can be forked"
    STORE = "the store fails"
    ROOT_DISK = "the root disk dies"


class Fault(msgspec.Struct, frozen=True):
    """A fault of one resource's agent, or of a whole machine."""

    symptom: Symptom
    resource: str
    operations: tuple[str, ...] = ()
    """Those that fail or hang. With the symptoms that leave a server behind, they hang."""
    code: int = 0
    """That of a refusal."""
    ends_with_reboot: bool = False
    late_ms: Millis = 0
    """How long after the end of its start a server comes up."""

    def __str__(self) -> str:
        words = ["" if self.is_of_machine else self.resource, self.symptom.value, *self.operations]
        words += [f"by {self.late_ms} ms" if self.late_ms else ""]
        words += [f"with {self.code}" if self.code else "", "until a reboot" if self.ends_with_reboot else "for good"]
        return " ".join(filter(None, words))

    @property
    def is_of_store(self) -> bool:
        """Does the daemon lose its store?"""
        return self.symptom in (Symptom.STORE, Symptom.ROOT_DISK)

    @property
    def is_of_machine(self) -> bool:
        """Does it affect all resources?"""
        return self.is_of_store or self.symptom is Symptom.NO_FORK

    @property
    def gives_no_answer(self) -> bool:
        """Does the agent say nothing about its resource?"""
        return self.symptom in (Symptom.REFUSES, Symptom.UNCALLABLE, Symptom.NO_FORK)

    @property
    def prevents_stop(self) -> bool:
        """Is the agent unable to end its resource?"""
        is_misleading = self.symptom in (Symptom.FORGETS, Symptom.DATA_DISK)
        return self.gives_no_answer or is_misleading or "stop" in self.operations

    def affects(self, resource: str) -> bool:
        """Is a machine with this fault unfit for a resource?"""
        return self.is_of_machine or resource == self.resource

    def begin(self, host: Host) -> None:
        """Give the fault to a machine."""
        calls = [(self.resource, operation) for operation in self.operations]
        match self.symptom:
            case Symptom.REFUSES:
                host.agents.refusing[self.resource] = self.code
            case Symptom.UNCALLABLE:
                host.equipment.take(SECRET, self.resource)
            case Symptom.FAILS:
                host.agents.broken.update(calls)
            case Symptom.FORGETS:
                host.agents.servers.forgetful.add(self.resource)
            case Symptom.OUTLIVES:
                host.agents.servers.late_ms[self.resource] = self.late_ms
            case Symptom.DATA_DISK:
                host.agents.refusing[self.resource] = OCF_ERR_ARGS
                host.agents.servers.dead_paths.add(data_of(self.resource))
            case Symptom.NO_FORK | Symptom.ROOT_DISK:
                host.equipment.take(PROCESSES, "")
        if self.symptom is not Symptom.FAILS:
            host.agents.slow_ms.update(dict.fromkeys(calls, FOR_EVER_MS))
        if self.is_of_store:
            host.disk.trouble = Trouble.UNWRITABLE

    def end(self, host: Host) -> None:
        """A reboot or a repair has cured the machine."""
        host.agents.refusing.pop(self.resource, None)
        host.agents.servers.dead_paths.discard(data_of(self.resource))
        host.agents.servers.forgetful.discard(self.resource)
        host.agents.servers.late_ms.pop(self.resource, None)
        for operation in self.operations:
            host.agents.broken.discard((self.resource, operation))
            host.agents.slow_ms.pop((self.resource, operation), None)
        host.equipment.give_all()
        host.disk.mend()
