"""The steps of a move. Each of them can be repeated, and at no moment two cluster managers may act on a resource.

The order is what makes it safe: the old software gives up the right to act before it ends, it has ended on all nodes
before the new one starts anywhere, and the new one gets the right to act when it sees everything where it was.
"""

from __future__ import annotations

import json
from collections.abc import Callable
from contextlib import nullcontext
from typing import Final

import msgspec

from hashell.cluster.fitness import Snapshot
from hashell.cluster.ssh.answer import error_of
from hashell.cluster.ssh.script import Script
from hashell.configuration.connections import is_only_connecting, only_connecting
from hashell.configuration.files import as_xml, from_xml
from hashell.editing.setting import set_property
from hashell.errors import Refused
from hashell.migration.live import record as records
from hashell.migration.live.nodes import BORNE, MoveSnapshot, Nodes
from hashell.migration.live.record import MoveRecord
from hashell.migration.live.stacks import Stack, has_ended
from hashell.migration.live.targets import Target
from hashell.session.session import Session
from hashelld.cib.document import Cib
from hashelld.cib.edit import apply
from hashelld.cib.properties import MAINTENANCE
from hashelld.model.wording import counted
from hashelld.policy.attributes import Attributes
from hashelld.policy.settings import read_settings


FROZEN: Final = {"maintenance-mode": "true", "stonith-enabled": "false"}
"""Nobody starts, stops, monitors or fences anything."""
IDLE_S: Final = 60.0
START_S: Final = 120.0


class Step(msgspec.Struct, frozen=True, kw_only=True):
    """One step, for people."""

    name: str
    text: str


class Move:
    """One move, from the old software to the new one."""

    def __init__(self, session: Session, nodes: Nodes, record: MoveRecord, old: Stack, target: Target) -> None:
        self._session = session
        self._nodes = nodes
        self._record = record
        self._old = old
        self._new = target.stack
        self._target = target
        self._progress = session.progress

    def carry_out(self) -> None:
        """Do all steps that are not done yet."""
        work: dict[str, Callable[[], None]] = {
            "check": self._check,
            "prepare": lambda: self._target.prepare(self._nodes),
            "freeze": self._freeze,
            "stop": self._stop,
            "start": self._start,
            "compare": self._compare,
            "release": self._release,
        }
        for step in steps_of(self._old, self._new, self._nodes.workers, self._nodes.remotes):
            self._progress.heading(step.text)
            if step.name in self._record.done:
                self._progress.event("is done")
                continue
            # Preparing may ask for an ssh password, so it shows its own waits.
            with nullcontext() if step.name == "prepare" else self._progress.waiting(step.text):
                work[step.name]()
            self._record.done.append(step.name)
            records.save(self._record)
        records.forget()

    def _check(self) -> None:
        seen = self._nodes.await_snapshot(self._old, IDLE_S, is_acting=True)
        refuse_booth(seen)
        self._refuse_remote_sbd()
        cib = self._read(self._nodes.saved(self._old))
        obstacles = [
            *(one.text for one in Snapshot(seen.status, cib).objections_of_configuration(BORNE)),
            *seen.troubles,
            *self._target.obstacles(cib, self._nodes),
        ]
        if obstacles and not self._session.options.force:
            raise Refused("\n".join(("Nothing was changed, because of this (--force ignores it):", *obstacles)))
        names = {name.partition(" ")[0] for name in seen.places}
        self._progress.event(f"{counted(len(names), 'resource')} on {counted(len(seen.online), 'node')}")

    def _refuse_remote_sbd(self) -> None:
        """There, sbd belongs to pacemaker_remote, and may reset the node when the connection ends."""
        for name in self._nodes.remotes:
            answer = self._nodes.on(name, has_ended("sbd", (), "sbd"))
            if answer.has_run and answer.code != 0:
                raise Refused(
                    f"Nothing was changed: sbd runs on the remote node {name}, and may reset it during the move. Put"
                    " the node in standby, remove it from the cluster, move, and add it again."
                )

    def _read(self, text: str) -> Cib:
        return from_xml(text, self._old.title)[0]

    def _freeze(self) -> None:
        """The original is stored before anything changes: fencing and maintenance are to be as they were in the end."""
        text = self._nodes.saved(self._old)
        if not (self._record.original and is_frozen(self._read(text))):
            self._record.original = text
            records.save(self._record)
        values = [f"{name}={value}" for name, value in FROZEN.items()]
        self._nodes.hashell(self._old, "--yes", "--force", "configure", "property", *values)
        seen = self._nodes.await_snapshot(self._old, IDLE_S)
        self._record.frozen = self._nodes.saved(self._old)
        if not is_frozen(self._read(self._record.frozen)):
            raise Refused(f"{self._old.title} did not take {' '.join(values)}: another set of properties overrides it")
        refuse_booth(seen)
        self._record.places, self._record.attributes = seen.places, seen.attributes
        self._record.tickets = ticket_steps(seen)
        self._progress.event(f"{self._old.title} leaves everything as it is; nothing can be fenced until the end")

    def _stop(self) -> None:
        self._target.before_stop(self._nodes)
        for name in self._nodes.of(self._old):
            self._on(name, f"stopping {self._old.title}", self._nodes.stack_on(name, self._old).stop)
            self._progress.event(f"{name}: {self._old.title} has stopped; the resources keep running")
        self._make_sure()

    def _make_sure(self) -> None:
        """The old software has ended on every node."""
        self._nodes.everywhere(self._old, lambda old: old.end_check)

    def _start(self) -> None:
        self._make_sure()
        self._target.before_start(self._nodes, self._read(self._record.frozen))
        text = self._target.adapted(self._record.frozen)
        for name in self._nodes.of(self._new):
            self._on(name, f"starting {self._new.title}", self._nodes.stack_on(name, self._new).start_with(text))
            self._progress.event(f"{name}: {self._new.title} runs")

    def _on(self, name: str, doing: str, script: Script) -> None:
        with self._progress.waiting(f"{name}: {doing}"):
            answer = self._nodes.on(name, script)
        if answer.code != 0:
            raise Refused(f"{name}: {error_of(answer)}")

    def _compare(self) -> None:
        """Load the configuration without the right to act, and wait until the resources are found where they run."""
        needs_connections = bool(self._new.remote and self._nodes.remotes)
        self._nodes.await_snapshot(self._new, START_S, only_full=needs_connections)
        if needs_connections:
            self._connect()
        self._load(self._record.frozen)
        seen = self._nodes.await_snapshot(self._new, START_S, self._wanted)
        self._restore_attributes(seen)
        self._restore_tickets(seen)
        self._progress.event(f"{self._new.title} sees every resource where it runs")

    def _connect(self) -> None:
        """Let Pacemaker start the connections to the remote nodes, and nothing else.

        In maintenance-mode it starts none. If it got the right to act then, it would not know what runs on these nodes,
        and start it a second time.
        """
        cib = only_connecting(self._read(self._target.adapted(self._record.frozen)))
        try:
            self._load(as_xml(apply(cib, set_property(cib, MAINTENANCE, "false"))))
            self._nodes.await_snapshot(self._new, START_S)
        finally:
            self._load(self._record.frozen)

    @property
    def _wanted(self) -> dict[str, list[str]] | None:
        """Where the resources have to run; None if the user accepts any place, because a node was lost meanwhile."""
        return None if self._session.options.force else self._record.places

    def _load(self, text: str, *words: str) -> str:
        """Replace the new cluster's configuration."""
        line = ("--yes", "--force", *words[:1], "configure", "load", "replace", "-", *words[1:])
        return self._nodes.hashell(self._new, *line, text=self._target.adapted(text))

    def _restore_attributes(self, seen: MoveSnapshot) -> None:
        """Rules may refer to what agents have noted, such as `pingd`; no monitor would note it again in time."""
        for node, attributes in self._record.attributes.items():
            for name, value in attributes.items():
                if seen.attributes.get(node, {}).get(name) != value:
                    self._nodes.hashell(self._new, "node", "status-attr", node, "set", name, value)

    def _restore_tickets(self, seen: MoveSnapshot) -> None:
        """Tickets are no part of the configuration. Without them, the new software would stop their resources.

        A site whose resources have all gone may have been off for long, and another one may have its tickets now.
        """
        has_run_on = bool(seen.places) or not self._record.places
        for action, ticket in self._record.tickets:
            if action == "grant" and not has_run_on:
                self._progress.event(f"no resource kept running, so the ticket {ticket} is not granted again")
                continue
            self._nodes.hashell(self._new, "--yes", "cluster", "ticket", action, ticket)
            self._progress.event(f"the ticket {ticket} is {'granted' if action == 'grant' else 'in standby'} as before")

    def _release(self) -> None:
        """Give the new software the right to act, if it would leave everything where it is."""
        found = json.loads(self._load(self._record.original, "--json", "--dry-run"))
        planned = (one for one in found.get("changes", ()) if one.get("resource") not in self._nodes.remotes)
        changes = unwanted(tuple(planned), self._record.places)
        if changes and not self._session.options.force:
            told = "\n".join(("It would not leave everything as it is (--force accepts this):", *changes))
            raise Refused(f"{self._new.title}: {told}")
        self._load(self._record.original)
        self._nodes.await_snapshot(self._new, START_S, self._wanted, is_acting=True)
        is_paused = is_frozen(self._read(self._record.original))
        now = "is in maintenance, as it was before" if is_paused else "manages the resources"
        self._progress.event(f"{self._new.title} {now}; fencing is as it was before")


def refuse_booth(seen: MoveSnapshot) -> None:
    """Raise `Refused` while booth is at work here, even with --force.

    A boothd that runs on would call the `crm_ticket` of the old software. The new one would not learn that a ticket is
    revoked, and Pacemaker would then run its resources beside the other site.
    """
    held = [one.ticket for one in seen.tickets if one.is_granted and one.is_of_booth]
    steps = [f"booth revoke -w {name}; then at the other site: booth grant {name}" for name in held]
    steps += [f"hashell --wait resource stop {name}, and start it again after the move" for name in seen.booths]
    if steps:
        reason = "boothd would keep reporting its tickets to the old cluster software. First:"
        raise Refused("\n  ".join((f"The cluster cannot move while booth works at this site: {reason}", *steps)))


def ticket_steps(seen: MoveSnapshot) -> list[tuple[str, str]]:
    """The arguments of `cluster ticket` that give another cluster the same tickets."""
    standby = [("standby", one.ticket) for one in seen.tickets if one.is_standby]
    return standby + [("grant", one.ticket) for one in seen.tickets if one.is_granted]


def is_frozen(cib: Cib) -> bool:
    """May nobody act on anything?"""
    settings = read_settings(Attributes(cib))
    return (settings.is_in_maintenance or is_only_connecting(cib)) and not settings.has_fencing


def unwanted(changes: tuple[dict[str, object], ...], places: dict[str, list[str]]) -> list[str]:
    """Changes that interrupt what runs. Starting what ran nowhere, such as a fencing device, does not."""
    running = {name.partition(" ")[0] for name in places}
    return [
        f"{one['verb']} {one.get('resource') or one.get('nodes')}: {one.get('reason', '')}"
        for one in changes
        if one["verb"] != "start" or one.get("resource") in running
    ]


def steps_of(old: Stack, new: Stack, names: tuple[str, ...], remotes: tuple[str, ...] = ()) -> tuple[Step, ...]:
    """What is done, in this order."""
    on = f"On {', '.join(names)}"
    frozen = " ".join(f"{name}={value}" for name, value in FROZEN.items())
    texts = {
        "check": f"Check that all nodes are online and idle, and that {new.title} can run this configuration",
        "prepare": f"{on}: install what {new.title} needs, and write its files",
        "freeze": (
            f"{old.title}: {frozen}. Resources keep running without monitors; no node can be fenced until the end"
        ),
        "stop": f"{on}: {old.stop_text}",
        "start": f"{on}: start {new.title}, now and at every boot",
        "compare": f"{new.title}: load the configuration with {frozen}, and find each resource where it runs",
        "release": f"{new.title}: set maintenance-mode and stonith-enabled as they were before",
    }
    if remotes and old.remote is not None:
        full = ", ".join(name for name in names if name not in remotes)
        texts["stop"] = f"On {full}: {old.stop_text}; then on {', '.join(remotes)}: {old.remote.stop_text}"
    return tuple(Step(name=name, text=text) for name, text in texts.items())
