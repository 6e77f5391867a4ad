"""Three daemons on loopback with 150 resources and no real-time priority. Each node has a processor quota."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator
from contextlib import ExitStack, closing, contextmanager
from pathlib import Path

from hashell.client.zmq import ZmqClient
from hashelld.wire.client import Done, Isolate
from tests.bench.sized import OnLoopback, Size, on_loopback
from tests.labs.loopback import ROOT
from tests.labs.quotas import Quota, quota
from tests.labs.waiting import wait_until


SIZE = Size(nodes=3, resources=150)
LIMIT_S = 120


class Starved:
    """The cluster. What runs is read from the agents' files, which costs the daemons nothing."""

    def __init__(self, folder: Path, cluster: OnLoopback, quotas: dict[str, Quota]) -> None:
        self.folder, self.cluster, self.quotas = folder, cluster, quotas

    def running(self) -> Counter[str]:
        """On how many of the living nodes each resource runs."""
        folders = map(self.cluster.state_folder, self.cluster.alive)
        return Counter(file.name for folder in folders for file in folder.iterdir() if file.suffix == ".state")

    def is_whole(self) -> bool:
        """Does every resource run once?"""
        running = self.running()
        return len(running) == running.total() == SIZE.resources

    def await_rest(self, limit_s: float = LIMIT_S) -> str:
        """Wait until everything runs and the DC is idle; returns the DC."""
        return wait_until(lambda: self.cluster.idle_dc() if self.is_whole() else "", limit_s, "all is at rest", 2)

    def socket(self, node: str) -> str:
        return str(self.folder / node / "s")

    def cut(self, span_s: int) -> None:
        """For so long, no node hears another one."""
        for node in SIZE.names:
            with closing(ZmqClient(self.socket(node))) as client:
                assert isinstance(client.ask(Isolate(span_s * 1000)), Done)


@contextmanager
def starved(folder: Path, timers: str, root: Path = ROOT) -> Iterator[Starved]:
    """The cluster at rest. Its quotas have no limit yet."""
    with ExitStack() as stack:
        quotas = {node: stack.enter_context(quota()) for node in SIZE.names}
        cluster = stack.enter_context(
            on_loopback(folder, SIZE, LIMIT_S, root=root, timers={"timers": timers}, is_realtime=False)
        )
        for node, group in quotas.items():
            group.add(*cluster.daemons(node))
        wait_until(cluster.idle_dc, LIMIT_S, "there is a DC", 0.5)
        lines = [f"primitive {name} ocf:hashell:Dummy op monitor interval=30s\n" for name in SIZE.primitives]
        text = "".join(["property stonith-enabled=false\n", *lines])
        cluster.shell_on(SIZE.names[0], "configure", "load", "update", "-", text=text).ok()
        made = Starved(folder, cluster, quotas)
        made.await_rest()
        yield made
