"""A pair of servers with spare machines for arbiters, and a client that commits all the time."""

from __future__ import annotations

import json
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from itertools import count
from pathlib import Path

from hashelld.cib.document import Properties
from hashelld.cib.edit import Delete, Put
from hashelld.model.resource import AttributeSet, NvPair
from hashelld.wire.client import CibIs, Committed, GetCib, MakeCommit
from tests.labs.loopback import Ran
from tests.labs.stacks.servers import HashelldLab, LabNetwork
from tests.labs.stacks.stack import LIMIT_S, LOOK_S, Setup
from tests.labs.waiting import wait_until


PAIR = ("node1", "node2")
SPARES = {"third": 3, "fourth": 4}
SETUP = Setup(names=PAIR, deadtime_s=5, restart_grace_s=30)
COMMIT_S = 0.1
DUMMY = "primitive app ocf:heartbeat:Dummy op monitor interval=10s timeout=120s\nrsc_defaults resource-stickiness=100\n"


class SpareNetwork(LabNetwork):
    def __init__(self, folder: Path, names: tuple[str, ...], shared: tuple[Path, ...]) -> None:
        super().__init__(folder, names, shared)
        self.spares = [self.make_host(name, number) for name, number in SPARES.items()]

    def _build(self) -> None:
        for spare in self.spares:
            spare.format()
        super()._build()
        for spare in self.spares:
            spare.save_disk()

    def _namespaces(self) -> list[str]:
        return [*super()._namespaces(), *(spare.namespace for spare in self.spares)]

    def _remove(self) -> None:
        for spare in self.spares:
            spare.kill()
        super()._remove()


class ArbiterLab(HashelldLab):
    """The spare machines have hashell and sshd, and are off until they are booted."""

    def _make_network(self) -> SpareNetwork:
        return SpareNetwork(self.folder / "net", self.names, (self.shared, self.folder / "rack"))

    def logs(self, lines: int = 60) -> str:
        spares = (name for name in SPARES if self[name].boots)
        tails = ("\n".join((f"--- {name}", *self.log(name).read_text().splitlines()[-lines:])) for name in spares)
        return "\n".join((super().logs(lines), *tails))

    def sh(self, name: str, line: str) -> str:
        return self.run(name, "sh", "-ec", line).ok().out.strip()

    def cluster(self, name: str, *words: str) -> Ran:
        """Run `hashell cluster WORDS…` with --json."""
        return self.shell(name, "--json", "cluster", *words)

    def data(self, name: str, *words: str) -> dict:
        """The data of a command that succeeds."""
        return json.loads(self.cluster(name, *words).ok().out)["data"]

    def copies(self) -> dict[str, str]:
        """The nodes on which the Dummy runs, each with the time of its start."""
        line = "stat -c %y /run/resource-agents/Dummy-app.state 2>/dev/null || true"
        return {name: started for name in PAIR if self[name].pid and (started := self.sh(name, line))}

    def survive_a_cut(self, name: str) -> str:
        """Cut a node off until one is fenced and the other runs the Dummy. Heal, and return the one that went on."""
        since = len(self.fenced)
        self.cut(name)
        (fenced,) = wait_until(lambda: self.fenced[since:], LIMIT_S, "a node is fenced", LOOK_S)
        (survivor,) = set(PAIR) - {fenced}
        wait_until(lambda: list(self.copies()) == [survivor], LIMIT_S, f"the Dummy runs on {survivor}", LOOK_S)
        running = self.copies()
        self.mend()
        self.boot(fenced)
        wait_until(self._is_whole, LIMIT_S, f"{fenced} is back", LOOK_S)
        assert (self.copies(), self.fenced[since:]) == (running, [fenced])
        return survivor

    def _is_whole(self) -> bool:
        told = [self.status(name) for name in PAIR]
        return all(
            one and one.dc and [view.online and not view.pending for view in one.nodes] == [True, True] for one in told
        )

    @contextmanager
    def committing(self) -> Iterator[None]:
        """Commit one more object every 100 ms, by any node. At the end, both nodes have all that were acknowledged.

        They are then deleted, because each object makes all later commits more expensive.
        """
        acknowledged: list[str] = []
        has_ended = threading.Event()
        worker = threading.Thread(target=self._commit, args=(acknowledged, has_ended), daemon=True)
        worker.start()
        try:
            yield
        finally:
            has_ended.set()
            worker.join()
        assert len(acknowledged) > 10
        for name in PAIR:
            wait_until(
                lambda name=name: self._ids(name) >= set(acknowledged), LIMIT_S, f"{name} has all commits", LOOK_S
            )
        wait_until(lambda: self._deletes(set(acknowledged)), LIMIT_S, "the objects are deleted", LOOK_S)

    def _deletes(self, names: set[str]) -> bool:
        """Ask to delete these objects. True if they are gone already."""
        status, present = self.status("node1"), self._ids("node1")
        if status and (edits := tuple(map(Delete, sorted(present & names)))):
            self.ask(
                "node1", MakeCommit(id=f"delete-{status.version.serial}", base=status.version, edits=edits, force=True)
            )
        return bool(present) and not present & names

    def _ids(self, name: str) -> set[str]:
        told = self.ask(name, GetCib())
        return {one.id for one in told.cib.objects} if isinstance(told, CibIs) else set()

    def _commit(self, acknowledged: list[str], has_ended: threading.Event) -> None:
        status = wait_until(lambda: self.status("node1"), LIMIT_S, "node1 answers")
        for number in count():
            if has_ended.wait(COMMIT_S):
                return
            name = f"commit-{status.version.serial}-{number}"
            made = Properties(id=name, kind="property", set=AttributeSet(pairs=(NvPair(name=name, value="1"),)))
            request = MakeCommit(id=name, base=status.version, edits=(Put(made),), force=True)
            if isinstance(self.ask(PAIR[number % 2], request), Committed):
                acknowledged.append(name)
