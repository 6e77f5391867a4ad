"""`hashell demo --as KIND`: the first example of an older cluster, imported, with the commands that its users know."""

from __future__ import annotations

import os
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Final

import msgspec

from hashell.client.output import output_of
from hashell.demo.cluster import SETTLE_S, Watcher
from hashell.demo.examples import ADDRESSES, FIRST, SECOND, Example
from hashell.demo.nodes import ADDRESS, DemoCluster, program
from hashell.demo.polling import Poller
from hashell.errors import Refused, TimedOut
from hashell.files import Writing, write_file
from hashell.language.lower import read_cib
from hashell.migration.sources import Order, convert
from hashell.migration.timers import timers_line
from hashell.views.progress import Progress
from hashelld.cib.document import Cib, Object
from hashelld.cib.edit import Put
from hashelld.model.addresses.floating import address_parameter
from hashelld.model.ids import NodeId
from hashelld.model.resource import Agent, AttributeSet, NvPair, Primitive


_PROGRAM_S: Final = 30.0
_STAND_INS: Final = (
    "Here, without root, a small web server stands for the floating address, and another small daemon for the service. "
    "On your nodes, the agents above run."
)
_TIMERS: Final = (
    "The demo uses other timers than the files above, so that you need not wait: a node counts as dead after 600 ms, "
    "and the other one takes over at once. On your nodes, the imported timers apply."
)


class Measured(msgspec.Struct, frozen=True, kw_only=True):
    """Interruptions in milliseconds, as measured by the client."""

    software: str
    command_gap_ms: int
    return_gap_ms: int
    failover_gap_ms: int
    failback_gap_ms: int
    total_ms: int


def run_example(cluster: DemoCluster, example: Example, progress: Progress) -> Measured:
    """Import the example, use the old commands, kill the first node, and start it again."""
    begun = time.monotonic()
    cib = _imported(cluster, example, progress)
    progress.heading("Two daemons on this machine")
    cluster.start()
    first, second = cluster.nodes  # FIRST and SECOND
    with Watcher(cluster, second, progress) as watcher, Poller(ADDRESS, cluster.web_port) as poller:
        watcher.wait_founded()
        watcher.session.commit(tuple(Put(found) for found in with_stand_ins(cib, cluster.web_port)))
        _wait_for(poller, FIRST, progress)
        progress.event(f"{cluster.url} answers from {FIRST}")
        progress.paragraph(_STAND_INS)
        progress.paragraph(_TIMERS)
        watcher.wait_idle()
        commands = _Commands(cluster, progress)
        for words in example.shows:
            commands.run(words)
        commands.run(example.leaves)
        left = _moved(poller, SECOND, progress)
        watcher.wait_idle()
        commands.run(example.returns)
        returned = _moved(poller, FIRST, progress)
        watcher.wait_idle()
        progress.heading(f"kill -9 of all processes of {FIRST}")
        cluster.kill(first)
        failover = _moved(poller, SECOND, progress)
        watcher.wait_idle()
        progress.heading(f"{FIRST} starts again")
        cluster.boot(first)
        failback = _moved(poller, FIRST, progress)
    measured = Measured(
        software=example.software,
        command_gap_ms=left,
        return_gap_ms=returned,
        failover_gap_ms=failover,
        failback_gap_ms=failback,
        total_ms=round((time.monotonic() - begun) * 1000),
    )
    progress.heading("Interruptions measured by the client")
    commands_and_gaps = [(" ".join(example.leaves), left), (" ".join(example.returns), returned)]
    rows = [*commands_and_gaps, (f"{FIRST} killed", failover), (f"{FIRST} back", failback)]
    width = max(len(name) for name, _ in rows)
    progress.text("\n".join(f"{name:<{width}}  {gap_ms:>5} ms" for name, gap_ms in rows), indent="  ")
    progress.text("\nhashell-migration(7) explains how to migrate your own cluster.")
    return measured


def _imported(cluster: DemoCluster, example: Example, progress: Progress) -> Cib:
    """Write the example's files, and convert them as `cluster import` does."""
    folder = cluster.folder / example.kind
    folder.mkdir()
    progress.heading(f"A cluster of {example.software}")
    for name, text in example.files.items():
        write_file(folder / name, text, Writing.INSTALL)  # Heartbeat refuses a key that others can read.
        progress.text(f"{name}:")
        progress.text(text.removesuffix("\n"), indent="    ")
    given = " ".join(f"{node}={folder / file}" for node, file in example.others.items())
    progress.heading(f"hashell cluster import {example.kind} {folder / example.source} {given}".rstrip())
    order = Order(
        path=str(folder / example.source),
        own=FIRST,
        is_named=True,
        addresses={node: (address,) for node, address in ADDRESSES.items()},
        files={node: str(folder / file) for node, file in example.others.items()},
        is_trial=True,
    )
    made = convert(example.kind, order)
    if made.errors:
        raise Refused("\n".join(made.errors))
    text = made.configuration or f"{example.configuration}property stonith-enabled=false\n"
    for notice in (*made.warnings, timers_line(made.toml)):
        progress.paragraph(notice)
    progress.text("")
    progress.text(text.removesuffix("\n"), indent="    ")
    cib, mistakes = read_cib(text)
    if mistakes:
        raise Refused("\n".join(mistake.message for mistake in mistakes))
    return cib


def with_stand_ins(cib: Cib, web_port: int) -> Iterator[Object]:
    """The configuration with agents that need neither root nor installed services."""
    for found in cib.objects:
        if not isinstance(found, Primitive) or found.agent is None:
            yield found
            continue
        is_web = address_parameter(found.agent) is not None
        given = {"address": ADDRESS, "port": str(web_port)} if is_web else {}
        pairs = tuple(NvPair(name, value) for name, value in given.items())
        agent = Agent("ocf", "hashell", "WebServer" if is_web else "Tick")
        params = (AttributeSet(pairs),) if pairs else ()
        yield msgspec.structs.replace(found, agent=agent, params=params, operations=())


class _Commands:
    """The programs of `hashell tools install`, which ask the daemon of the first node."""

    def __init__(self, cluster: DemoCluster, progress: Progress) -> None:
        self._folder = cluster.folder / "bin"
        self._environment = {**os.environ, "HASHELL_SOCKET": cluster.nodes[0].socket}
        self._progress = progress
        self._run(program("hashell", "tools", "install", str(self._folder)))

    def run(self, words: tuple[str, ...]) -> None:
        """Run a command, and show what it prints."""
        self._progress.heading(f"{FIRST}# {' '.join(words)}")
        name, *rest = words
        command = program("hashell", *rest) if name == "hashell" else [str(self._folder / name), *rest]
        with self._progress.waiting(f"waiting for {name}"):
            printed = self._run(command)
        self._progress.text(printed.rstrip("\n"))

    def _run(self, command: list[str]) -> str:
        ended = output_of(command, environment=self._environment, timeout_s=_PROGRAM_S)
        if ended.code is None:
            raise Refused(ended.err)
        if ended.code:
            raise Refused(f"{Path(command[0]).name} ended with exit code {ended.code}: {ended.err.strip()}")
        return ended.out


def _wait_for(poller: Poller, node: NodeId, progress: Progress) -> None:
    with progress.waiting(f"waiting until the service answers from {node}"):
        seen = poller.wait_for(frozenset({node}), SETTLE_S)
    if seen is None:
        raise TimedOut(f"The web server did not answer from {node} within {SETTLE_S:g} s.")


def _moved(poller: Poller, node: NodeId, progress: Progress) -> int:
    """Wait until the service answers from the node, and return the interruption."""
    _wait_for(poller, node, progress)
    move = poller.last_move()
    assert move is not None, "it answered from the other node before"
    progress.event(f"the service moved to {node}; interruption", f"{move.gap_ms} ms")
    return move.gap_ms
