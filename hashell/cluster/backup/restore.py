"""Create a new cluster from a backup. No store is ever copied (hashelld-safety(7), A store that forgot does not vote).

The order makes it safe, wherever it is interrupted:

1. Every store of the old cluster is set aside, and no daemon starts at boot any more. Until this is complete, at most
   the old cluster can run.
2. Every node gets its files, and then a mark. A daemon that runs while all nodes have the mark is one of the new
   cluster, so the same command can go on from here.
3. The daemons found a cluster without resources. One commit brings the configuration, maintenance and the old holds.
4. The marks say that this is done. While that cluster runs unchanged, the same command restores nothing again.
"""

from __future__ import annotations

import os
import time
from collections.abc import Iterator
from functools import partial

from msgspec.structs import replace

from hashell.client.connect import BackEnd, connect
from hashell.cluster.backup import disk, scripts
from hashell.cluster.backup.contents import Backup, File
from hashell.cluster.backup.holds import OldCluster, old_cluster
from hashell.cluster.backup.layout import Layout, layout_of
from hashell.cluster.backup.new_cluster import NewCluster
from hashell.cluster.backup.survey import Machine, Survey, Surveyor, arbiter_service, belonging, obstacles
from hashell.cluster.backup.words import about_agents, about_hold, contents_data, contents_text, made_text
from hashell.cluster.firewall.check import check_ports
from hashell.cluster.firewall.flows import flows_of
from hashell.cluster.firewall.verdict import PortVerdict
from hashell.cluster.machines import machines_of
from hashell.cluster.procedures.recording import Recording, recorded
from hashell.cluster.sbd.hosts import Hosts
from hashell.cluster.sbd.prepare import Preparation, SbdRequest
from hashell.cluster.sbd.service import RENEW
from hashell.cluster.service import service_script
from hashell.cluster.ssh.answer import Answer, error_of
from hashell.cluster.ssh.frame import Rights
from hashell.cluster.ssh.script import Script
from hashell.cluster.stores import setting_aside
from hashell.errors import Failed, HashellError, Refused, TimedOut
from hashell.grammar.words import join
from hashell.outcomes import Message
from hashell.session.restore_mark import DONE
from hashell.session.session import Session
from hashell.settings import HASHELLD, SOCKET_DEFAULT
from hashelld.cib.holds import holding
from hashelld.cib.procedures import Procedure
from hashelld.cib.properties import properties
from hashelld.model.wording import listed


def restore(session: Session, backup: Backup, file: str, *, ends_maintenance: bool) -> Message:
    """Check the machines, and create the cluster. A dry run tells what the backup holds, and what was found."""
    layout = layout_of(backup)
    _require_machines(session)
    if (arbiter := arbiter_service(backup, layout, machines_of(session).runner())).instance:
        layout = layout_of(backup, arbiter)
    words = ["cluster", "restore", file]
    if ends_maintenance:
        words.append("--end-maintenance")
    with recorded(session, Procedure.RESTORE, again=join(words), is_repair=True) as run:
        work = _Restore(session, backup, layout, run)
        return _check_and_restore(session, backup, work, ends_maintenance=ends_maintenance)


def _check_and_restore(session: Session, backup: Backup, work: _Restore, *, ends_maintenance: bool) -> Message:
    found = work.obstacles()
    if not found and work.is_done and not (ends_maintenance and properties(session.applied().cib).is_in_maintenance):
        text = (
            f"The running cluster {backup.cluster} was restored from this backup, and has its configuration. "
            "Nothing was changed. To restore it again, with the files of the nodes, first use: cluster stop --all"
        )
        return Message(text=text, data={**contents_data(backup), "changed": False})
    if ends_maintenance and backup.by_agents and not session.options.force:
        found.append(f"{about_agents(backup, work.holds)} Leave out --end-maintenance and look first, or add --force.")
    warnings = (*backup.missing, *work.cautions())
    if session.options.dry_run:
        deeds = [] if found else work.deeds(ends_maintenance=ends_maintenance)
        verdict = "A restore would be refused:" if found else "Nothing was changed. A restore would:"
        text = "\n".join((contents_text(backup), "", verdict, *(f"  {line}" for line in (*found, *deeds))))
        data = {**contents_data(backup), "obstacles": found, "deeds": deeds, "holds": work.holds_data}
        return Message(text=text, data=data, warnings=warnings, is_bad=bool(found))
    if found:
        raise Refused("\n".join(("Nothing was changed, because of this:", *found)))
    session.intend(
        *work.deeds(ends_maintenance=ends_maintenance), question=f"{work.question} {_question(backup)}".strip()
    )
    for warning in warnings:
        session.progress.warn(warning)
    return work.carry_out(ends_maintenance=ends_maintenance)


def _require_machines(session: Session) -> None:
    """On a machine without hashelld.toml, a Pacemaker that is merely installed seems to be the cluster."""
    if session.client.has_cluster and session.client.software != HASHELLD:
        try:
            session.status()
        except HashellError:
            session.talk_to(connect(BackEnd(HASHELLD, SOCKET_DEFAULT)))
        else:
            raise Refused(
                "cluster restore creates a cluster of hashelld, but Pacemaker runs here. "
                "For its backups, use: configure load replace FILE, or pcs config restore FILE of the real pcs"
            )
    machines_of(session).require_system("cluster restore")
    if os.geteuid() != 0:
        raise Refused("Only root can restore a cluster: it writes to /etc/hashell and starts a service.")


def _question(backup: Backup) -> str:
    return (
        f"Create the cluster {backup.cluster} again on {listed(backup.members)}, as it was at "
        f"{made_text(backup)}? A machine or disk that was replaced must never start with its old store."
    )


class _Restore:
    """One restore, from the look at the machines to the end."""

    def __init__(self, session: Session, backup: Backup, layout: Layout, run: Recording) -> None:
        self._session = session
        self._backup = backup
        self._layout = layout
        self._runner = machines_of(session).runner()
        self._cluster = NewCluster(session, backup, layout, run)
        self._mark = f"{backup.made_ms}-{backup.digest}"
        self._aside = f"{scripts.ASIDE}{time.strftime('%Y%m%d-%H%M%S')}-{os.urandom(2).hex()}"
        self._kept: dict[str, str] = {}
        """For each machine, the folder with what was replaced."""
        self._sbd: tuple[Hosts, Preparation] | None = None
        self._ports = PortVerdict()
        self._disk = b""
        """What the quorum disk held."""
        with session.progress.waiting("checking the nodes"):
            survey = Surveyor(backup, layout, self._runner).survey()
        self._survey: Survey = replace(
            survey, is_unfinished=run.earlier is not None, has_configuration=self._cluster.is_as_saved()
        )
        self._config = layout.nodes[self._survey.own].config
        self._is_begun = self._survey.is_begun(self._mark)
        self.is_done = self._survey.is_done(self._mark)
        self._old = self._read_stores()
        self.holds = self._old.holds(layout.configuration)
        self.holds_data = [{"resource": one.clone, "node": one.node, "command": one.command} for one in self.holds]

    def _read_stores(self) -> OldCluster:
        machines = belonging({**self._survey.former, **self._survey.nodes}, self._backup)
        is_old_running = not self._is_begun and any(one.has_daemon for one in machines.values())
        if not holding(self._backup.configuration) or self.is_done or is_old_running:
            return OldCluster()
        with self._session.progress.waiting("reading the old stores"):
            return old_cluster(self._backup, machines, partial(self._runner.read, rights=Rights.ROOT))

    def obstacles(self) -> list[str]:
        """Why the restore is refused."""
        found = list(obstacles(self._survey, self._backup, self._mark, is_forced=self._session.options.force))
        if not found and not self._is_begun:
            found += self._try_ports()
        if not found and not self._is_begun and self._config.uses_sbd:
            found += self._look_at_sbd()
        if found or self._is_begun or self._config.disk is None:
            return found
        with self._session.progress.waiting("watching the quorum disk"):
            for name, place, path in self._disks():
                try:
                    if name == self._survey.own:
                        self._disk = disk.unused_content(self._runner.read, place, self._config)
                    else:
                        disk.content_at(self._runner.read, place, path)
                except Refused as refusal:
                    found.append(f"{name} cannot use the quorum disk {path}: {refusal}")
        return found

    def _try_ports(self) -> list[str]:
        def read(node: str, script: Script) -> Answer:
            return self._runner.read(self._survey.nodes[node].place, script, rights=Rights.ROOT)

        nodes = self._layout.nodes
        with self._session.progress.waiting("trying the ports"):
            self._ports = check_ports(flows_of([one.config.own for one in nodes.values()], nodes), nodes, read).verdict
        refusals = self._ports.objections(is_forced=self._session.options.force)
        return [*map(str, self._ports.flaws), *refusals] if refusals else []

    def _look_at_sbd(self) -> list[str]:
        """A node that was installed anew gets sbd's file, and a disk that was replaced gets a header."""
        workers = (name for name, node in self._layout.nodes.items() if not node.config.own.is_arbiter)
        places = {name: self._survey.nodes[name].place for name in workers}
        hosts = Hosts(self._session, {name: () if place is None else (place,) for name, place in places.items()})
        request, cib = SbdRequest(saved=self._backup.sbd), self._backup.configuration
        try:
            self._sbd = hosts, Preparation(self._session, hosts, request, cib, self._config.deadtime_ms)
        except Refused as refusal:
            return [line.strip() for line in str(refusal).splitlines()[1:]] or [str(refusal)]
        return []

    @property
    def question(self) -> str:
        """What a disk for SBD would lose."""
        return self._sbd[1].question if self._sbd else ""

    def _disks(self) -> Iterator[tuple[str, str, str]]:
        """For each node: its name, where it is reached, and its path of the quorum disk."""
        for name, node in self._layout.nodes.items():
            if node.config.disk is not None:
                yield name, self._survey.nodes[name].place or self._runner.own, node.config.disk.path

    def cautions(self) -> Iterator[str]:
        """Where the files differ from the saved ones, the holds, and what may keep the daemons from meeting."""
        yield from self._layout.notes
        yield from self._old.unread
        yield from map(about_hold, self.holds)
        yield from map(str, self._ports.flaws)

    def deeds(self, *, ends_maintenance: bool) -> list[str]:
        """What will be done."""
        nodes = listed(self._layout.nodes)
        deeds = ["continue an earlier restore"] if self._is_begun else self._first_deeds(nodes)
        deeds.append(f"start hashelld on {nodes}")
        deeds.append("load the configuration in maintenance, and look for resources that run")
        if ends_maintenance:
            deeds.append("end the maintenance, and wait until the resources run")
        return deeds

    def _first_deeds(self, nodes: str) -> list[str]:
        deeds = []
        if former := listed(belonging(self._survey.former, self._backup)):
            deeds.append(f"disable hashelld on {former}, and set the store aside there")
        deeds.append(f"set aside the store and the files that {nodes} have, and write those of the backup")
        if self._config.disk:
            deeds.append(f"create the quorum disk {self._config.disk.path} again")
        if self._sbd:
            deeds += self._sbd[1].deeds()
        return deeds

    def carry_out(self, *, ends_maintenance: bool) -> Message:
        """All steps. A failure or Ctrl-C tells in which state the nodes are."""
        cluster = self._cluster
        unfinished = "The restore is not complete, and has started no resource. Repeat the command to complete it."
        try:
            if not self._is_begun:
                self._prepare()
            self._start()
            cluster.load(self._old.applied_to(self._layout.configuration))
            for name, node in self._layout.nodes.items():
                self._on(name, "ending the restore", scripts.marking(node.config.state, self._mark + DONE))
        except HashellError as error:
            raise (TimedOut if isinstance(error, TimedOut) else Failed)(f"{error}\n{unfinished}") from None
        except KeyboardInterrupt:
            self._session.progress.warn(unfinished)
            raise
        told = cluster.end_maintenance() if ends_maintenance else cluster.in_maintenance()
        data = {**contents_data(self._backup), **told.data, "kept": self._kept, "holds": self.holds_data}
        return Message(text=f"\n{told.text}", data=data, warnings=told.warnings, is_bad=told.is_bad)

    def _prepare(self) -> None:
        progress = self._session.progress
        progress.heading("Set the old cluster aside")
        for name, machine in {**belonging(self._survey.former, self._backup), **self._survey.nodes}.items():
            script = setting_aside(machine.states, self._aside, machine.service)
            folder = self._on(name, "setting the store aside", script).text("kept")
            progress.event(f"{name}: {self._note_kept(name, folder, 'its store is in') or 'has no store'}")
        progress.heading("Write the files")
        for name, node in self._layout.nodes.items():
            config = node.config
            private = config.secrets if any(path.startswith(f"{config.secrets}/") for path in node.files) else ""
            script = scripts.writing(config.state, self._aside, private, node.files, node.service)
            folder = f"{config.state}/{self._aside}" if self._on(name, "writing files", script).has("kept") else ""
            progress.event(f"{name}: has its files{self._note_kept(name, folder, '; those before are in')}")
        if self._config.disk is not None:
            self._create_disk()
        if self._sbd is not None:
            hosts, work = self._sbd
            work.carry_out()
            hosts.run("having hashelld start sbd", dict.fromkeys(work.machines, RENEW))
        for name, node in self._layout.nodes.items():
            self._on(name, "marking the restore", scripts.marking(node.config.state, self._mark))

    def _note_kept(self, name: str, folder: str, words: str) -> str:
        if not folder:
            return ""
        self._kept.setdefault(name, folder)
        return f"{words} {folder}"

    def _create_disk(self) -> None:
        """All nodes must see the new disk: a file in a folder that is not mounted would be this machine's alone."""
        own, state = self._survey.own, self._config.state
        if any(self._disk):
            kept = {f"{state}/{self._aside}/quorum-disk": File(content=self._disk)}
            self._on(
                own, "keeping the quorum disk", scripts.writing(state, self._aside, f"{state}/{self._aside}", kept)
            )
            self._kept.setdefault(own, f"{state}/{self._aside}")
        self._on(own, "creating the quorum disk", disk.creation(self._config, self._disk))
        seen = {
            name: disk.image_in(disk.content_at(self._runner.read, place, path)) for name, place, path in self._disks()
        }
        if blind := [name for name, image in seen.items() if image is None or image != seen[own]]:
            raise Refused(f"The new quorum disk of {own} is not the one of {listed(blind)}. Is it shared, and mounted?")
        self._session.progress.event("the quorum disk is new")

    def _start(self) -> None:
        session = self._session
        session.progress.heading("Start the new cluster")
        for name, node in self._layout.nodes.items():
            self._on(
                name,
                "starting hashelld",
                service_script("enable --now" if node.starts_at_boot else "start", node.service),
            )
            session.progress.event(f"{name}: hashelld runs")
        if session.client.socket != self._config.socket:
            session.talk_to(connect(BackEnd(HASHELLD, self._config.socket)))

    def _machine(self, name: str) -> Machine:
        return self._survey.nodes.get(name) or self._survey.former[name]

    def _on(self, name: str, doing: str, script: Script) -> Answer:
        with self._session.progress.waiting(f"{name}: {doing}"):
            answer = self._runner.run(self._machine(name).place, script, rights=Rights.ROOT)
        if answer.code != 0:
            raise Refused(f"{name}, {doing}: {error_of(answer)}")
        return answer
