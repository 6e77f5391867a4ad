"""Make a backup: the daemon has the configuration and the votes, and the machines of the nodes have the files."""

from __future__ import annotations

import os
from collections.abc import Iterator
from functools import partial

from msgspec.structs import replace

from hashell.cluster.backup import scripts
from hashell.cluster.backup.contents import KEYS, RECIPES, SECRETS, WEB, Backup, SavedNode, is_file_name
from hashell.cluster.backup.layout import config_of, layout_of
from hashell.cluster.backup.scripts import Read, files_in, succeeded
from hashell.cluster.config_files import CONFIG_NAME, DEFAULT_DIR
from hashell.cluster.instances import HOST_SURVEY, host_of
from hashell.cluster.machines import OtherMachines, machines_of
from hashell.cluster.sbd.examine import hosts_of, nodes_of
from hashell.cluster.sbd.prepare import SavedSbd
from hashell.cluster.service import PLAIN, Service
from hashell.cluster.ssh.at_once import on_each
from hashell.cluster.ssh.frame import Rights
from hashell.cluster.ssh.ways import first_fitting
from hashell.errors import Refused
from hashell.planning.readiness.voters import electorate_of
from hashell.session.session import Session
from hashelld import __version__
from hashelld.cib.agents_values import keeping, without_bans
from hashelld.cib.digest import digest
from hashelld.cib.document import Cib
from hashelld.cib.procedures import ProcedureRecord, records_in, without_records
from hashelld.config.values import DaemonConfig
from hashelld.model.ids import NodeId
from hashelld.model.node import Node
from hashelld.model.wording import counted, listed
from hashelld.wire.client import CibIs, StatusIs
from hashelld.wire.log import Electorate


def take(session: Session) -> Backup:
    """The cluster as it is. `Refused` if the configuration or this node's files cannot be read whole."""
    machines = machines_of(session)
    is_own_daemon = isinstance(machines, OtherMachines)
    if not is_own_daemon:
        machines.require_system("cluster backup")
    status, applied = session.status(), session.applied()
    if status.is_restricted or not (is_own_daemon or os.geteuid() == 0):
        raise Refused("Only root can make a backup: it holds the keys and all secrets.")
    if not applied.version.serial:
        raise Refused(
            f"{status.node} has no configuration yet: make the backup when it has joined, or on another node."
        )
    if not machines.toml():
        where = "beside its socket" if is_own_daemon else f"in {DEFAULT_DIR}"
        raise Refused(f"No backup was made: the daemon's {CONFIG_NAME} cannot be read {where}. See: hashelld check")
    folder = str(machines.folder(None).absolute())
    read = partial(machines.runner().read, rights=Rights.LOGIN if is_own_daemon else Rights.HIGHEST)
    with session.progress.waiting("reading the files of the nodes"):
        try:
            own, config, left_out = _files_at(read, status.node, status.node, folder)
        except Refused as refusal:
            raise Refused(f"No backup was made. {status.node}: {refusal}") from None
        electorate, guessed = _electorate(status, applied.cib, config)
        others, unread = _others(read, config, electorate, status.quorum.remotes, folder, machines.toml())
    sbd = _sbd(session, status) if config.uses_sbd and not is_own_daemon else None
    cib, unfinished = without_records(applied.cib), map(_half_done, records_in(applied.cib))
    backup = Backup(
        cluster=status.cluster,
        made_ms=status.wall_ms,
        made_on=status.node,
        release=__version__,
        version=str(applied.version),
        missing=(*_doubts(status), *unfinished, *guessed, *left_out, *unread),
        electorate=electorate,
        remotes=tuple(sorted(status.quorum.remotes)),
        folder=folder,
        nodes={status.node: own, **others},
        by_agents=_by_agents(applied),
        sbd=sbd,
        digest=digest(cib),
        configuration=cib,
    )
    return replace(backup, missing=(*backup.missing, *_unusable(backup)))


def _half_done(record: ProcedureRecord) -> str:
    """It is only a warning: a record that somebody has forgotten must not end the nightly backups."""
    state = f"{record.node} is in standby" if record.holds_standby else "the nodes may be changed only in part"
    return f"The backup was made before {record.title} had ended, so {state}. Make another one after its end."


def _sbd(session: Session, status: StatusIs) -> SavedSbd:
    """The disks hold nothing that is worth saving but their timeouts."""
    machines = hosts_of(session, nodes_of(status)).survey()[0]
    headers = (disk.header for one in machines.values() for disk in one.disks.values())
    files = {node: one.text.encode(errors="surrogateescape") for node, one in machines.items()}
    return SavedSbd(files=files, timeouts=next((header.timeouts for header in headers if header), None))


def _doubts(status: StatusIs) -> Iterator[str]:
    if not status.quorum.has_quorum:
        yield f"{status.node} had no quorum: other nodes may have had a newer configuration and other votes."
    if status.quorum.changing:
        yield "The votes were being changed: the backup has the new ones, which were not acknowledged yet."


def _unusable(backup: Backup) -> Iterator[str]:
    """Nobody should learn only after a disaster that a backup is of no use."""
    try:
        layout_of(backup)
    except Refused as refusal:
        yield f"cluster restore can only unpack this backup. {refusal}"


def _by_agents(applied: CibIs) -> tuple[str, ...]:
    """What would stay of the configuration if only its nodes and resources were loaded."""
    bare = Cib((*(Node(id=node.id) for node in applied.cib.nodes), *applied.cib.resources))
    return keeping(without_bans(applied.cib), bare, applied.by_agents, is_earlier=False).names


def _electorate(status: StatusIs, cib: Cib, config: DaemonConfig) -> tuple[Electorate, list[str]]:
    """The votes and modes of the cluster, and which votes are not sure.

    A node may be without its vote for a while, because it is off or has lost its store. It belongs to the new cluster.
    """
    now = electorate_of(status)
    kept = {now.network_arbiter, *(node.id for node in cib.nodes)}
    away = {name: count for name, count in config.founding.votes.items() if name in kept and name not in now.votes}
    votes = {name: count for name, count in now.votes.items() if name in kept} | dict.fromkeys(away, 1)
    guessed = {} if now.two_node else {name: count for name, count in away.items() if name != now.network_arbiter}
    notes = [
        f"{name} had no vote at that moment: the backup gives it {counted(count, 'vote')}, as {CONFIG_NAME} does."
        for name, count in guessed.items()
    ]
    return replace(now, wait_for_all=now.wait_for_all and not now.two_node).with_votes(votes | guessed), notes


def _others(
    read: Read, config: DaemonConfig, electorate: Electorate, remotes: tuple[NodeId, ...], folder: str, toml: str
) -> tuple[dict[str, SavedNode], list[str]]:
    """The files of the other nodes, and what could not be read."""
    addresses = {entry.name: entry.addresses for entry in config.nodes}
    names = [name for name in sorted((*electorate.votes, *remotes)) if name != config.node]

    def files_at(name: NodeId, place: str) -> tuple[SavedNode, list[str]]:
        service = _service_at(read, place, toml) if name == electorate.network_arbiter else PLAIN
        saved, _config, left_out = _files_at(read, place, name, folder, service)
        return saved, left_out

    def files_of(name: NodeId) -> tuple[SavedNode | None, list[str]]:
        try:
            return first_fitting((name, *addresses.get(name, ())), partial(files_at, name))
        except Refused as refusal:
            return None, [f"The files and secrets of {name} are missing: {str(refusal).rstrip('.')}."]

    found = on_each(names, files_of)
    nodes = {str(name): saved for name, (saved, _) in found.items() if saved is not None}
    return nodes, [note for _, notes in found.values() for note in notes]


def _service_at(read: Read, place: str, toml: str) -> Service:
    """The machine of an arbiter may have the files of other clusters, which must not get into this backup."""
    service = host_of(succeeded(read(place, HOST_SURVEY))).service_of(toml)
    if service is None:
        raise Refused(f"{place} has no file of this cluster in {DEFAULT_DIR}")
    return service


def _files_at(
    read: Read, place: str, name: str, folder: str, service: Service = PLAIN
) -> tuple[SavedNode, DaemonConfig, list[str]]:
    """The files of a node, its settings, and what was left out. hashelld.toml says where the other files are."""
    path = service.config if service.instance else f"{folder}/{CONFIG_NAME}"
    first = succeeded(read(place, scripts.reading({CONFIG_NAME: path}, {}, {}, service)))
    toml = files_in(first)
    if CONFIG_NAME not in toml:
        raise Refused(f"{path} is too large")
    config = config_of(toml[CONFIG_NAME].content, folder, first.text("host"))
    if config.node != name:
        raise Refused(f"the {CONFIG_NAME} at {place} is that of {config.node}")
    keys = {f"{KEYS}{number}": path for number, path in enumerate(config.keys, 1)}
    web = {one: f"{folder}/{one}" for one in WEB if not service.instance}
    folders = {SECRETS: config.secrets} | ({} if service.instance else {RECIPES: f"{folder}/{RECIPES}"})
    rest = succeeded(read(place, scripts.reading(keys, web, folders)))
    files = files_in(rest)
    odd = sorted((*rest.texts("other"), *(one for one in files if not is_file_name(one))))
    files = {one: file for one, file in files.items() if is_file_name(one)}
    saved = SavedNode(files=toml | files, starts_at_boot=first.text("boot") != "disabled")
    told = f"Left out of {name}, for its name, kind or size: {listed(map(repr, odd))}."
    return saved, config, [told] if odd else []
