"""What a node needs before the other cluster software can start on it. Nothing here touches the running cluster."""

from __future__ import annotations

import os
from collections.abc import Collection, Iterator, Mapping
from functools import cache
from pathlib import Path
from typing import Final, Protocol

from hashell.cluster.config_files import CONFIG_NAME, DEFAULT_DIR, Key, Member, members_in, timer_set_in, with_values
from hashell.cluster.daemon_config import config_of
from hashell.cluster.host_names import reachable_address_of
from hashell.cluster.init.arbiter import with_arbiter_placed
from hashell.cluster.init.checks import is_same_cluster
from hashell.cluster.init.run import check_new_cluster, set_up
from hashell.cluster.init.steps import InitPlan, Steps
from hashell.cluster.machines import machines_of
from hashell.cluster.overwriting import edit_config
from hashell.cluster.ssh.script import Script
from hashell.configuration.connections import as_nodes, lost_tickets, name_clashes, with_connections
from hashell.configuration.files import as_xml, from_xml
from hashell.distributions import how_to_install
from hashell.editing.new_names import marked
from hashell.errors import Refused
from hashell.files import read_bytes, read_file
from hashell.migration.account import Account, without_effect
from hashell.migration.corosync import read_corosync
from hashell.migration.corosync_syntax import parse
from hashell.migration.export.addresses import name_watched_links
from hashell.migration.export.corosync_conf import corosync_conf, numbers_of
from hashell.migration.export.origin import read_origin
from hashell.migration.export.pacemaker_cib import AGENTS, for_pacemaker, name_holding_clones, own_agents
from hashell.migration.imported import Imported
from hashell.migration.links.paths import Known
from hashell.migration.live import sbd
from hashell.migration.live.nodes import Nodes
from hashell.migration.live.stacks import HASHELLD_STACK, PACEMAKER_STACK, Stack, systemctl
from hashell.migration.membership import Membership, add_remotes, complete, members_of, toml_of
from hashell.migration.notices import Messages
from hashell.migration.sbd import keep_sbd
from hashell.migration.timers import timers_line
from hashell.session.session import Session
from hashelld.agents.shims import ASKED, SHOWN
from hashelld.agents.shims.scripts import MARK
from hashelld.cib.diagnostic import errors
from hashelld.cib.document import Cib
from hashelld.cib.unsupported import unsupported, unsupported_diagnostics
from hashelld.cib.verify.configuration import verify
from hashelld.model.addresses.hosts import is_address
from hashelld.model.agents.unsupported import GUEST
from hashelld.model.ids import NodeId
from hashelld.model.number import is_number
from hashelld.model.text import LINES, TOML


COROSYNC: Final = Path("/etc/corosync/corosync.conf")
KEY: Final = Path("/etc/corosync/authkey")
REMOTE_KEY: Final = Path("/etc/pacemaker/authkey")
KEY_BYTES: Final = 256
_FIND_PROGRAMS: Final = Script.beside(__file__, "find_programs.sh")
_FIND_REPLACEMENTS: Final = Script.beside(__file__, "find_replacements.sh").given(programs=(*ASKED, *SHOWN), mark=MARK)
_WRITE_FILE: Final = Script.beside(__file__, "write_file.sh")
_WITHOUT_IT: Final = (
    "\nSet up a login there. Or move without it: put the node in standby, delete its connection resource, stop"
    " pacemaker_remote there, move, and add it again with cluster add --remote."
)


class Target(Protocol):
    """The software to which the cluster moves."""

    @property
    def stack(self) -> Stack:
        """How it is started and stopped."""

    def obstacles(self, cib: Cib, nodes: Nodes) -> Iterator[str]:
        """Why this cluster cannot move."""

    def prepare(self, nodes: Nodes) -> None:
        """Install what is missing, and write the files of every node."""

    def before_stop(self, nodes: Nodes) -> None:
        """What has to happen on all nodes before the old software is stopped on any."""

    def before_start(self, nodes: Nodes, cib: Cib) -> None:
        """What may happen only after the old software has ended on all nodes."""

    def adapted(self, text: str) -> str:
        """A configuration as the new software needs it."""


def bound_resources(cib: Cib) -> Iterator[str]:
    """What would end with Pacemaker, and take others along: hashelld cannot run it, or what runs inside it."""
    rows = unsupported(cib)
    for found in unsupported_diagnostics(cib):
        if rows[found.object].is_never_run or rows[found.object] is GUEST:
            yield f"{found.message}; {found.hint}"


class ToHashelld:
    """Nodes, links and quorum come from corosync.conf."""

    def __init__(self, session: Session, servers: Mapping[str, str], *, is_trial: bool) -> None:
        """`servers` are the remote nodes, each with its host name or address."""
        if not COROSYNC.exists():
            raise Refused(f"There is no cluster of Pacemaker on this node: {COROSYNC} is missing.")
        account = Account()
        found = read_corosync(read_file(str(COROSYNC), LINES), COROSYNC.name, {}, account)
        if found is not None:
            add_remotes(found, {name: _address(name, server) for name, server in servers.items()})
            complete(found, Known(lookup=cache(reachable_address_of)), (), account)
        if found is None or account.errors:
            raise Refused("\n".join(account.errors))
        if servers:
            config_of(toml_of(found, found.peers[0].name), found.peers[0].name, CONFIG_NAME)  # Not too many nodes.
        self._session = session
        self._found: Membership = found
        lines = account.close()
        self._sbd = sbd.own_machine(session)
        notices = (*account.notices, *(keep_sbd(found, self._sbd.settings) if self._sbd.is_running else ()))
        toml, quicker = lasting_toml(toml_of(found, found.peers[0].name), sbd.own_toml())
        made = Imported(notices=(*quicker, *notices), remarks=account.remarks, lines=lines)
        if session.options.json or is_trial:
            self.notices, self.notes = made.notices, (timers_line(toml), *without_effect(lines))
        else:
            self.notices = made.warnings
            self.notes = (timers_line(toml), made.pointer(f"hashell cluster import {COROSYNC} --dry-run"))

    @property
    def stack(self) -> Stack:
        """hashelld."""
        return HASHELLD_STACK

    @property
    def members(self) -> tuple[Member, ...]:
        """The nodes, and the arbiter if there was a quorum device."""
        return members_of(self._found)

    def obstacles(self, cib: Cib, nodes: Nodes) -> Iterator[str]:
        """Errors in the configuration, and what only runs with Pacemaker."""
        assert nodes.own
        yield from lost_tickets(cib)
        cib = as_nodes(cib, nodes.remotes)[0]
        yield from bound_resources(cib)
        yield from sbd.obstacles_for_hashelld(self._session, nodes, cib, self._sbd, is_pair=self._found.two_node)
        yield from (found.message for found in errors(verify(cib)))

    def prepare(self, nodes: Nodes) -> None:
        """As `cluster init --ssh` does, but without a start."""
        plan = InitPlan(
            name=self._found.cluster,
            members=nodes.members,
            own=nodes.own,
            port=self._found.port,
            folder=Path(DEFAULT_DIR),
            text=toml_of(self._found, nodes.own),
        )
        if self._found.watchdog and is_same_cluster(kept := sbd.own_toml(), plan.toml):  # From an earlier move.
            values: dict[Key, object] = {("watchdog", key): value for key, value in self._found.watchdog.items()}
            edit_config(self._session, plan.folder / CONFIG_NAME, with_values(kept, values))
        steps = Steps(self._session, plan)
        for member in plan.others:
            reason = steps.reach(member, may_ask=self._session.is_interactive)
            if reason:
                advice = _WITHOUT_IT if member.is_remote else ""
                raise Refused(f"{member.name} cannot be reached by ssh: {reason}{advice}")
        plan = with_arbiter_placed(machines_of(self._session), plan)
        steps, progress = Steps(self._session, plan), self._session.progress
        set_up(steps, plan, check_new_cluster(self._session, steps, plan, list(plan.members)), progress)

    def before_stop(self, nodes: Nodes) -> None:
        """With sbd, a node may reset itself if its Pacemaker loses quorum. So corosync runs on until all have ended."""
        if self._sbd.is_running:
            nodes.everywhere(PACEMAKER_STACK, systemctl("stop", "pacemaker"), only_full=True)

    def before_start(self, nodes: Nodes, cib: Cib) -> None:
        """sbd with disks starts again."""
        sbd.tie_to_hashelld(self._session, nodes)

    def adapted(self, text: str) -> str:
        """hashelld takes Pacemaker's configuration as it is, but for connections, and the time for a watchdog."""
        remotes = [peer.name for peer in self._found.peers if peer.is_remote]
        cib = from_xml(text, "the configuration")[0]
        fitted = sbd.fitted(as_nodes(cib, remotes)[0] if remotes else cib, self._sbd)
        return text if fitted == cib else as_xml(fitted)


def lasting_toml(new: str, present: str) -> tuple[str, tuple[str, ...]]:
    """The hashelld.toml that counts after the move: one from an earlier time is kept. Warns if that tolerates less."""
    if not is_same_cluster(present, new):
        return new, ()
    pause_ms = timer_set_in(new).pause_ms
    if timer_set_in(present).pause_ms >= pause_ms:
        return present, ()
    text = f"{CONFIG_NAME} is kept from an earlier time, and tolerates a shorter pause than corosync ({pause_ms} ms)"
    return present, (f"{text}; afterwards, see: hashell cluster reconfigure --timers NAME",)


def _address(name: str, server: str) -> str:
    found = server if is_address(server) else reachable_address_of(server)
    if not found:
        raise Refused(f"The address of the remote node {name} is not known: add {server} to /etc/hosts.")
    return found


class ToPacemaker:
    """corosync.conf is written, unless it already names the same nodes."""

    def __init__(self, session: Session, named: Collection[str]) -> None:
        """Of the remote nodes in hashelld.toml, only those that are `named` belong to the cluster."""
        self._session = session
        self.notices: tuple[str, ...] = ()
        self.notes: tuple[str, ...] = ()
        path = f"{DEFAULT_DIR}/{CONFIG_NAME}"
        if not Path(path).exists():
            raise Refused(f"There is no cluster of hashelld on this node: {path} is missing.")
        toml = read_file(path, TOML)
        self.members = tuple(one for one in members_in(toml) if not one.is_remote or one.name in named)
        old = read_file(str(COROSYNC), LINES) if COROSYNC.exists() else ""
        nodes = {one.name: one.addresses for one in self.members if not one.is_arbiter and not one.is_remote}
        self._is_kept = bool(old) and _nodes_in(old) == nodes
        self._conf = old if self._is_kept else self._written(toml, path)

    @property
    def stack(self) -> Stack:
        """Pacemaker."""
        return PACEMAKER_STACK

    def _written(self, toml: str, path: str) -> str:
        messages = Messages()
        cib, quorum = self._session.applied().cib, self._session.status().quorum
        origin = read_origin(toml, path, os.uname().nodename, cib, quorum=quorum, interfaces={})
        text = corosync_conf(origin, numbers_of(origin), messages)
        name_watched_links(cib, messages)
        name_holding_clones(cib, messages)
        if origin.arbiter is not None:
            messages.error(origin.arbiter.name, "an arbiter cannot be moved: use cluster export corosync DIR")
        if messages.errors:
            raise Refused("\n".join(messages.errors))
        self.notices = messages.notices
        return text

    def obstacles(self, cib: Cib, nodes: Nodes) -> Iterator[str]:
        """Software that is missing, and what only runs with hashelld."""
        yield from sbd.obstacles_for_pacemaker(self._session, nodes, cib)
        for name in own_agents(cib):
            yield f"ocf:hashell:{name} is not installed for Pacemaker: cluster export corosync DIR writes {AGENTS}"
        yield from name_clashes(cib, nodes.remotes)
        for name in nodes.full:
            if lacking := lack_on(nodes, name, ("corosync", "pacemakerd", "cibadmin"), "pacemaker"):
                yield lacking
            yield from replacements_on(nodes, name)

    def prepare(self, nodes: Nodes) -> None:
        """The same corosync.conf and authkey on every full node, and the key for remote nodes on all."""
        for name in nodes.remotes:
            if lacking := lack_on(nodes, name, ("pacemaker-remoted",), "pacemaker-remote"):
                raise Refused(lacking)
        files = {COROSYNC: (self._conf.encode(), "644"), KEY: (_key_in(KEY), "400")}
        if nodes.remotes:
            files[REMOTE_KEY] = (_key_in(REMOTE_KEY), "640")
        for path, (content, mode) in files.items():
            group = "haclient" if path == REMOTE_KEY else ""
            script = _WRITE_FILE.given(path=path, content=content, size=len(content), mode=mode, group=group)
            with self._session.progress.waiting(f"writing {path} on all nodes"):
                nodes.everywhere(self.stack, script, only_full=path != REMOTE_KEY)
        done = (
            "was there already" if self._is_kept else "is written; an older file is kept as corosync.conf.before-move"
        )
        self._session.progress.event(f"{COROSYNC} {done}")

    def before_stop(self, nodes: Nodes) -> None:
        """Nothing: in maintenance, hashelld disarms its watchdog when it ends."""

    def before_start(self, nodes: Nodes, cib: Cib) -> None:
        """sbd goes back to corosync."""
        sbd.tie_to_pacemaker(self._session, nodes, cib)

    def adapted(self, text: str) -> str:
        """The nodes have the ids of corosync.conf, and each remote node has its connection."""
        ids = {NodeId(name): int(number) for name, number in _ids_in(self._conf).items() if is_number(number)}
        as_stored = marked(from_xml(text, "the configuration")[0], "")
        cib = for_pacemaker(as_stored, ids, None, Messages())
        return as_xml(with_connections(cib, {one.name: one.addresses[0] for one in self.members if one.is_remote}))


def lack_on(nodes: Nodes, name: str, programs: tuple[str, ...], package: str) -> str:
    """What to install if a node lacks one of these programs, or why it does not tell; empty if it has them all."""
    answer = nodes.on(name, _FIND_PROGRAMS.given(programs=programs))
    advice = f"{answer.text('missing')} is missing: {how_to_install(answer.text('os_release'), package)}"
    reason = answer.error or (advice if answer.has("missing") else "")
    return reason and f"{name}: {reason}"


def replacements_on(nodes: Nodes, name: str) -> Iterator[str]:
    """An obstacle for each folder in which programs of hashell hide Pacemaker's commands.

    The move, and then the agents, would call these programs, and find no hashelld.
    """
    for folder in dict.fromkeys(nodes.on(name, _FIND_REPLACEMENTS).texts("folder")):
        text = f"{name}: programs of hashell hide Pacemaker's commands: use hashell tools remove {folder} there"
        if folder == "/usr/sbin":
            text += ', and undo the diversions: see "Calls by full path" in hashell-agents(7)'
        yield text


def _key_in(path: Path) -> bytes:
    return read_bytes(str(path)) if path.exists() else os.urandom(KEY_BYTES)


def _nodes_in(conf: str) -> dict[str, tuple[str, ...]]:
    account = Account()
    found = read_corosync(conf, COROSYNC.name, {}, account)
    return {} if found is None else {peer.name: peer.addresses for peer in found.peers if not peer.is_arbiter}


def _ids_in(conf: str) -> dict[str, str]:
    nodes = parse(conf, COROSYNC.name, Account()).all("nodelist", "node")
    return {node.get("name") or node.get("ring0_addr"): node.get("nodeid") for node in nodes}
