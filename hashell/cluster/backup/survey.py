"""Look at every machine before a restore, and say what stands in its way. Nothing is changed.

A store of the old cluster that stays on a machine could make that cluster active again, beside the new one. So every
machine that may have one is looked at: the nodes of the backup, and those that the present files name besides.

Nodes of the second kind get their stores set aside and hashelld disabled. Other clusters on an arbiter's machine are
not affected. Not even --force accepts a running daemon, or a node that cannot be checked.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from functools import partial
from pathlib import Path

import msgspec

from hashell.cluster.backup import scripts
from hashell.cluster.backup.contents import Backup
from hashell.cluster.backup.layout import Layout
from hashell.cluster.backup.scripts import succeeded
from hashell.cluster.config_files import CONFIG_NAME, addresses_in, arbiter_in, cluster_name_in, state_in
from hashell.cluster.init.facts import Facts, facts_of, facts_script
from hashell.cluster.instances import HOST_SURVEY, host_of
from hashell.cluster.networks import LOOK_AT_NETWORKS, Networks, networks_in
from hashell.cluster.service import PLAIN, Service
from hashell.cluster.ssh.answer import Answer
from hashell.cluster.ssh.at_once import on_each
from hashell.cluster.ssh.frame import Rights
from hashell.cluster.ssh.runner import Runner
from hashell.cluster.ssh.ways import first_fitting
from hashell.errors import Refused
from hashell.session.restore_mark import DONE
from hashelld.config.instances import is_instance, state_path
from hashelld.config.tables import SYSTEM_STATE, ClusterTable
from hashelld.model.wording import listed


class Machine(msgspec.Struct, frozen=True, kw_only=True):
    """What was found on the machine of a node."""

    place: str | None = None
    """The address or name at which ssh has reached it; None for this machine."""
    silence: str = ""
    """Why it could not be looked at."""
    facts: Facts = Facts()
    states: tuple[str, ...] = ()
    """The state directories: that of the new cluster, and that of its present hashelld.toml."""
    has_daemon: bool = False
    has_store: bool = False
    mark: str = ""
    rivals: tuple[str, ...] = ()
    """The units of Pacemaker that run."""
    service: Service = PLAIN


class Survey(msgspec.Struct, frozen=True, kw_only=True):
    """All machines."""

    own: str
    nodes: dict[str, Machine]
    former: dict[str, Machine]
    """Nodes of the old cluster that the backup does not have."""
    is_unfinished: bool = False
    """The running cluster has the record of a restore."""
    has_configuration: bool = False
    """The running cluster has the configuration of the backup."""

    def is_begun(self, mark: str) -> bool:
        """Has a restore with this mark started its daemons? They are not those of the old cluster then."""
        marks, has_daemon = (
            {one.mark for one in self.nodes.values()},
            any(one.has_daemon for one in self.nodes.values()),
        )
        is_open = marks <= {mark, mark + DONE} and (mark in marks or self.is_unfinished)
        return (is_open and has_daemon) or self.is_done(mark)

    def is_done(self, mark: str) -> bool:
        """Has it come to its end, and does its cluster still run as it was restored?"""
        is_whole = all(one.mark == mark + DONE and one.has_daemon for one in self.nodes.values())
        return is_whole and self.has_configuration and not self.is_unfinished


def arbiter_service(backup: Backup, layout: Layout, runner: Runner) -> Service:
    """The service for the arbiter: the one that this cluster has on its machine, or else one that no other has."""
    name = backup.electorate.network_arbiter
    if name is None or name == backup.made_on:
        return PLAIN
    config = layout.nodes[name].config
    host = host_of(runner.read_first((*config.own.addresses, name), HOST_SURVEY)[1])
    if ours := host.service_of(backup.nodes[backup.made_on].files[CONFIG_NAME].content.decode(errors="replace")):
        return ours
    saved = Service(Path(config.state).name)
    if is_instance(saved.instance) and config.state == state_path(saved.instance):
        return host.new_service(backup.cluster) if saved in host.files else saved
    return host.new_service(backup.cluster) if host.files else PLAIN


class Surveyor:
    """Looks at the machines for one backup."""

    def __init__(self, backup: Backup, layout: Layout, runner: Runner) -> None:
        self._backup = backup
        self._layout = layout
        self._read = partial(runner.read, rights=Rights.ROOT)
        self._here = runner.own
        self._arbiters: dict[str, str] = {}
        """The arbiters that the present files name, each with such a file."""

    def survey(self) -> Survey:
        """Look at all of them. `Refused` if this machine is none of the nodes."""
        wanted = {name: node.config.own.addresses for name, node in self._layout.nodes.items()}
        here = _networks_in(succeeded(self._read(self._here, LOOK_AT_NETWORKS)))
        own = [name for name, addresses in wanted.items() if here.has_any(addresses)]
        if len(own) != 1:
            told = listed(f"{name} ({', '.join(addresses)})" for name, addresses in wanted.items())
            raise Refused(f"Run this on a machine with the address of one node of the backup: {told}.")
        nodes = self._all(wanted, own[0])
        named = {name: links for one in nodes.values() for name, links in self._named_by(one).items()}
        known = {name.casefold() for name in wanted}
        for text in (one.facts.config for one in nodes.values() if self._named_by(one)):
            self._arbiters |= {arbiter.name: text for arbiter in (arbiter_in(text),) if arbiter is not None}
        former = self._all({name: links for name, links in named.items() if name.casefold() not in known}, own[0])
        return Survey(own=own[0], nodes=nodes, former=former)

    def _named_by(self, machine: Machine) -> dict[str, tuple[str, ...]]:
        try:
            return addresses_in(machine.facts.config) if _cluster_of(machine) == self._backup.cluster else {}
        except Refused:
            return {}

    def _all(self, wanted: Mapping[str, tuple[str, ...]], own: str) -> dict[str, Machine]:
        return on_each(wanted, lambda name: self._machine(name, wanted[name], is_own=name == own))

    def _machine(self, name: str, addresses: tuple[str, ...], *, is_own: bool) -> Machine:
        """A name may lead to another machine, such as the one that is being replaced. So the addresses decide."""

        def look(place: str) -> Machine:
            return self._looked_at(name, place, addresses, is_own=is_own)

        try:
            return first_fitting((self._here,) if is_own else (*addresses, name), look)
        except Refused as refusal:
            return Machine(silence=str(refusal))

    def _looked_at(self, name: str, place: str, addresses: tuple[str, ...], *, is_own: bool) -> Machine:
        node, folder = self._layout.nodes.get(name), Path(self._backup.folder)
        service = self._former_service(name, place) if node is None else node.service
        path = Path(service.config) if service.instance else folder / CONFIG_NAME
        script = facts_script((), node.config.own.port if node else 0, path, service.unit)
        told = succeeded(self._read(place, script))
        if not _networks_in(told).has_any(addresses):
            raise Refused(f"the machine at {place} does not have its address")
        facts = facts_of(told)
        present = str(
            folder / (state_in(facts.config) or (state_path(service.instance) if service.instance else SYSTEM_STATE))
        )
        states = tuple(dict.fromkeys((node.config.state, present) if node else (present,)))
        answer = succeeded(self._read(place, scripts.looking(states, service)))
        return Machine(
            place=None if is_own else place,
            facts=facts,
            states=states,
            has_daemon=answer.has("daemon"),
            has_store=answer.has("store"),
            mark=answer.text("mark"),
            rivals=() if service.instance else tuple(answer.texts("rival")),
            service=service,
        )

    def _former_service(self, name: str, place: str) -> Service:
        """If a former arbiter has nothing of this cluster any more, an instance that does not exist stands for it."""
        if name not in self._arbiters:
            return PLAIN
        host = host_of(succeeded(self._read(place, HOST_SURVEY)))
        return host.service_of(self._arbiters[name]) or (
            host.new_service(self._backup.cluster) if host.files else PLAIN
        )


def obstacles(survey: Survey, backup: Backup, mark: str, *, is_forced: bool) -> Iterator[str]:
    """Why no new cluster may be created, a sentence each."""
    for name, machine in survey.nodes.items():
        if machine.silence:
            needed = "Every node must answer ssh, as root or with sudo."
            yield f"{name} cannot be checked: {machine.silence.rstrip('.')}. {needed}"
            continue
        yield from _unfit(name, machine)
        if machine.has_store and _cluster_of(machine) not in (backup.cluster, "") and not is_forced:
            yield f"{name} belongs to the cluster {_cluster_of(machine)}. --force sets its files aside."
    for name, machine in survey.former.items():
        if machine.silence:
            yield (
                f"{name} is in the present {CONFIG_NAME}, though not in the backup, and cannot be checked: "
                f"{machine.silence.rstrip('.')}. If it is gone for good, delete it from that file on all nodes."
            )
    looked_at = {**({} if survey.is_begun(mark) else survey.nodes), **belonging(survey.former, backup)}
    if running := [name for name, machine in looked_at.items() if machine.has_daemon]:
        yield (
            f"hashelld runs on {listed(running)}. A restore creates a new cluster, so stop the old one first: "
            f"cluster stop {' '.join(running)}. "
            "To put back only the configuration or one node, see hashell-backup(7)."
        )


def belonging(former: Mapping[str, Machine], backup: Backup) -> dict[str, Machine]:
    """The former nodes that have not become nodes of another cluster."""
    return {name: one for name, one in former.items() if not one.silence and _cluster_of(one) in (backup.cluster, "")}


def _unfit(name: str, machine: Machine) -> Iterator[str]:
    facts = machine.facts
    if not facts.version or not facts.has_systemd:
        yield f"{name} has no {'hashell' if facts.has_systemd else 'systemd'}: install it there."
    if machine.rivals:
        yield f"{name} runs {listed(machine.rivals)}, and two cluster managers must not share a node."
    if facts.listener and not machine.has_daemon:
        yield f"On {name}, the cluster's port is in use: {' '.join(facts.listener.split())}"


def _cluster_of(machine: Machine) -> str:
    """The name of the cluster in its present hashelld.toml; empty if it has no file that can be read."""
    try:
        is_there = bool(addresses_in(machine.facts.config))
    except Refused:
        return ""
    return (cluster_name_in(machine.facts.config) or ClusterTable().name) if is_there else ""


def _networks_in(answer: Answer) -> Networks:
    """Every machine has some address, so none means that `ip` has failed."""
    networks = networks_in(answer.text("networks"))
    if not networks.addresses:
        raise Refused("`ip address` shows no address: is iproute2 installed?")
    return networks
