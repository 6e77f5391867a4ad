"""Work on the machines of the nodes: the service, scripts, hashelld.toml.

A command acts on the cluster that the shell talks to. So it gets its machines from `machines_of`, and no other module
calls systemctl or ssh for it, or decides which hashelld.toml is meant.
"""

from __future__ import annotations

import os
from collections.abc import Iterable
from contextlib import suppress
from functools import partial
from pathlib import Path
from threading import Lock
from typing import Final
from weakref import WeakKeyDictionary, ref

from hashell.client.demo_client import DemoClient
from hashell.client.demo_control import order
from hashell.client.demo_folder import demo_of, node_of, sockets_of
from hashell.client.device_calls import DeviceCaller, hashelld_caller, pacemaker_caller
from hashell.client.port import Ended, Programs
from hashell.cluster import config_files, instances
from hashell.cluster.service import PLAIN, UNIT, Service, service_script
from hashell.cluster.ssh.history import history_folder
from hashell.cluster.ssh.logins import Logins
from hashell.cluster.ssh.runner import NO_LIMIT, Runner
from hashell.cluster.ssh.users import ssh_users
from hashell.errors import HashellError, Refused, Unreachable
from hashell.files import read_file
from hashell.session.session import Session
from hashell.settings import SOCKET_DEFAULT
from hashelld.config.instances import is_instance
from hashelld.model.ids import NodeId
from hashelld.model.text import TOML


_USUAL: Final = Path(config_files.DEFAULT_DIR)
_LOGINS: Final[WeakKeyDictionary[Session, Logins]] = WeakKeyDictionary()
_MAKING_LOGINS: Final = Lock()


def machines_of(session: Session) -> Machines:
    """The machines of the cluster that a session talks to."""
    socket = session.client.socket
    if demo := demo_of(socket):
        return DemoMachines(session, demo)
    if not session.client.has_cluster:
        return NoMachines(session)
    if not socket or is_of_service(socket, _toml_in(_USUAL)):
        return Machines(session)
    instance = _instance_at(socket)
    return OtherMachines(session) if instance is None else InstanceMachines(session, instance)


def _instance_at(socket: str) -> Service | None:
    """The service hashelld@NAME of this machine that has this socket."""
    for service in (Service(path.stem) for path in sorted(_USUAL.glob("*.toml")) if is_instance(path.stem)):
        named = config_files.own_socket_in(_text_in(service.config))
        if named and os.path.realpath(_USUAL / named) == os.path.realpath(socket):
            return service
    return None


def is_of_service(socket: str, toml: str) -> bool:
    """Is this the socket of hashelld.service, which reads this hashelld.toml?"""
    known = (SOCKET_DEFAULT, str(_USUAL / (config_files.own_socket_in(toml) or SOCKET_DEFAULT)))
    return os.path.realpath(socket) in [os.path.realpath(one) for one in known]


class Machines:
    """The cluster of this machine: systemd runs its daemons, and ssh reaches the other nodes."""

    def __init__(self, session: Session) -> None:
        self._session = session

    @property
    def demo(self) -> str:
        """The folder of the demo, if these are its nodes; else empty."""
        return ""

    def own_node(self) -> str:
        """The name of this node."""
        try:
            found = str(self._session.status().node)
        except HashellError:
            found = ""
        return found or config_files.own_name_in(self.toml()) or os.uname().nodename

    def all_nodes(self) -> tuple[str, ...]:
        """The names of all nodes, from the daemon or, if it does not answer, from hashelld.toml."""
        try:
            return self._session.node_names()
        except HashellError as silence:
            names = config_files.names_in(self.toml())
            if not names:
                raise silence from None
            return names

    def toml(self) -> str:
        """The text of this node's hashelld.toml; empty if there is none."""
        try:
            return _toml_in(self.folder(None))
        except Refused:
            return ""

    def device_caller(self) -> DeviceCaller:
        """How the cluster calls fencing devices on this node."""
        if self._session.client.software != "hashelld":
            return pacemaker_caller(NodeId(self.own_node()))
        try:
            return hashelld_caller(str(self.folder(None) / config_files.CONFIG_NAME))
        except Refused:
            return hashelld_caller("")

    def folder(self, given: str | None, *, changes: bool = False) -> Path:
        """The folder of this node's hashelld.toml and key, unless the user has named one. `changes`: to write there."""
        return _USUAL if given is None else Path(given)

    def config_to_change(self, folder: str | None) -> Path:
        """This node's hashelld.toml, or the one in the folder that the user has named."""
        return self.folder(folder, changes=True) / config_files.CONFIG_NAME

    def new_folder(self, given: str | None) -> Path:
        """The folder for the files of a new cluster."""
        return _USUAL if given is None else Path(given).absolute()

    def require_system(self, doing: str) -> None:
        """Raise `Refused` unless the services of the machines run this cluster. `doing` names the command."""

    def require_service(self, verb: str, nodes: tuple[str, ...]) -> None:
        """Raise `Refused` unless `service` can do this, before the user is asked or anything is done."""
        self.require_system(f"cluster {verb}")

    def require_login(self, doing: str) -> None:
        """Raise `Refused` unless command lines can be run on the nodes."""

    def default_nodes(self, verb: str) -> tuple[str, ...]:
        """The nodes for `service` if the user names none."""
        return (self.own_node(),)

    def service(self, verb: str, node: str) -> Ended:
        """Start, stop, restart, enable or disable the daemon of a node."""
        self.require_service(verb, (node,))
        arbiter = self._arbiter()
        if arbiter is None or arbiter.name.casefold() != node.casefold() or arbiter.name == self.own_node():
            runner = self.runner()
            script = service_script(verb, self._own_service() if node == runner.own else PLAIN)
            return runner.run(node, script, limit_s=NO_LIMIT)
        try:
            way, host = self.look_at(node, *arbiter.addresses)
        except Refused as refusal:
            return Ended(code=None, err=str(refusal))
        if (service := host.service_of(self.toml())) is None:
            return Ended(code=1, err=f"no file in {_USUAL} is that of this cluster, so its service is not known")
        return self.runner().run(way, service_script(verb, service), limit_s=NO_LIMIT)

    def _arbiter(self) -> config_files.Member | None:
        with suppress(Refused):
            return config_files.arbiter_in(self.toml())
        return None

    def _own_service(self) -> Service:
        return PLAIN

    def look_at(self, *ways: str) -> tuple[str, instances.Host]:
        """The first of these names and addresses that ssh reaches, and the daemons there. `Refused` says why none."""
        way, answer = self.runner().read_first(ways, instances.HOST_SURVEY)
        if answer.code != 0:
            raise Refused(answer.error)
        return way, instances.host_of(answer)

    def after_stop(self) -> str:
        """Daemons were stopped. If the shell goes on through another node because of that, returns its name."""
        return ""

    def kill_daemon(self, pid: int) -> str:
        """Kill the daemon that the shell talks to, for its supervisor to restart it. Returns why that failed."""
        client = self._session.client
        return self._session.programs.kill(pid, lambda: client.daemon_pid() == pid)

    def runner(self, own: str | None = None, new: Iterable[config_files.Member] = ()) -> Runner:
        """What runs scripts on the nodes. `own` names this node, and `new` are nodes that hashelld.toml lacks yet."""
        return Runner(
            own=self.own_node() if own is None else own,
            probes=self._session.probes,
            programs=self._programs,
            unread_here=self._why_unread(is_own=True),
            unread_there=self._why_unread(is_own=False),
            is_root=os.geteuid() == 0,
            logins=_logins_of(self._session),
            addresses=partial(self._addresses, tuple(new)),
        )

    def _addresses(self, new: tuple[config_files.Member, ...]) -> dict[str, str]:
        members = new
        with suppress(Refused):
            members = (*config_files.members_in(self.toml()), *new)
        return {member.name: member.addresses[0] for member in members if member.addresses}

    def _programs(self) -> Programs:
        self.require_login("This")
        return self._session.programs

    def _why_unread(self, *, is_own: bool) -> str:
        """Why the machine of this node, or of the others, cannot be looked at; empty if it can."""
        return ""


class OtherMachines(Machines):
    """A daemon with a socket of its own. Somebody else has started it: hashelld.service is another daemon."""

    def folder(self, given: str | None, *, changes: bool = False) -> Path:
        """The folder of its socket, if hashelld.toml is there, as after `cluster init --dir`."""
        if given is not None:
            return Path(given)
        socket = self._session.client.socket
        for folder in (Path(socket).absolute().parent, _USUAL):
            named = config_files.own_socket_in(_toml_in(folder))
            if named and os.path.realpath(folder / named) == os.path.realpath(socket):
                return folder
        raise Refused(f"The hashelld.toml of the daemon at {socket} is not known: name its directory with --dir.")

    def require_system(self, doing: str) -> None:
        """Refused: it would hit the machine's cluster instead."""
        raise self._refusal(doing, "")

    def require_service(self, verb: str, nodes: tuple[str, ...]) -> None:
        """Refused, with what to do instead."""
        pid = self._session.client.daemon_pid()
        by_hand = f"kill {pid} stops this one cleanly" if pid else "hashelld run --config FILE starts one"
        raise self._refusal(f"cluster {verb}", f"Start and stop such daemons by hand: {by_hand}. ")

    def _refusal(self, doing: str, advice: str) -> Refused:
        return Refused(
            f"{doing} acts on {UNIT}, but this shell talks to another daemon, at {self._session.client.socket}. "
            f"Nothing was done. {advice}For the service, leave out --socket and HASHELL_SOCKET."
        )

    def _why_unread(self, *, is_own: bool) -> str:
        """Its nodes may be processes of one machine, whose names mean other machines to ssh."""
        is_here = is_own and self.toml()
        return "" if is_here else f"the daemon at {self._session.client.socket} is not {UNIT}, so ssh is not tried"


class InstanceMachines(Machines):
    """The cluster of an arbiter that is one of several on this machine: hashelld@NAME.service runs it."""

    def __init__(self, session: Session, service: Service) -> None:
        super().__init__(session)
        self._service = service

    def toml(self) -> str:
        """The file of the instance."""
        return _text_in(self._service.config)

    def folder(self, given: str | None, *, changes: bool = False) -> Path:
        """Only one that the user names: hashelld.toml of this machine is that of another cluster."""
        if given is None:
            self.require_system("This command")
        return super().folder(given)

    def config_to_change(self, folder: str | None) -> Path:
        """The file of the instance."""
        return Path(self._service.config) if folder is None else super().config_to_change(folder)

    def require_system(self, doing: str) -> None:
        """Refused: it would take the files of this machine for those of a node."""
        raise Refused(
            f"{doing} has to run on a node of the cluster, but this shell talks to its arbiter, {self._service.unit}. "
            "Nothing was done."
        )

    def require_service(self, verb: str, nodes: tuple[str, ...]) -> None:
        """The instance is started and stopped like any service."""

    def _own_service(self) -> Service:
        return self._service


class NoMachines(Machines):
    """A CIB file or a shadow has no machines."""

    def folder(self, given: str | None, *, changes: bool = False) -> Path:
        """The files of this machine may be read, but not changed."""
        if given is None and changes:
            self.require_system("A change of hashelld.toml")
        return super().folder(given)

    def require_system(self, doing: str) -> None:
        """Refused."""
        _refuse_without_cluster(self._session, doing)

    def require_login(self, doing: str) -> None:
        """Refused."""
        _refuse_without_cluster(self._session, doing)

    def _why_unread(self, *, is_own: bool) -> str:
        return f"this shell works on a {'shadow' if self._session.shadow else 'file'}, not on a cluster"


class DemoMachines(Machines):
    """The nodes of a demo: folders and processes that the demo supervises. Nothing else of this machine is touched."""

    def __init__(self, session: Session, demo: str) -> None:
        super().__init__(session)
        self._demo = demo

    @property
    def demo(self) -> str:
        """The folder of the demo."""
        return self._demo

    def own_node(self) -> str:
        """The node that the shell talks to."""
        return node_of(self._session.client.socket)

    def all_nodes(self) -> tuple[str, ...]:
        """All nodes of the demo, also if none of them runs."""
        return tuple(sockets_of(self._demo)) or super().all_nodes()

    def folder(self, given: str | None, *, changes: bool = False) -> Path:
        """The node's folder, to read it."""
        return Path(self._demo, self.own_node()) if given is None and not changes else self.new_folder(given)

    def new_folder(self, given: str | None) -> Path:
        """Only a folder that the user names, and never that of the machine's own cluster."""
        if given is None or Path(given).resolve() == _USUAL.resolve():
            raise Refused(
                f"The demo keeps its nodes, and leaves {_USUAL} of this machine alone. To try this command, "
                "name another directory with --dir. For a real cluster, run it outside the demo."
            )
        return Path(given).absolute()

    def require_system(self, doing: str) -> None:
        """Refused."""
        raise Refused(f"{doing} acts on the services of real machines, which the demo leaves alone. Nothing was done.")

    def require_service(self, verb: str, nodes: tuple[str, ...]) -> None:
        """The demo starts and stops its own daemons."""
        if not self._session.client.has_cluster:
            _refuse_without_cluster(self._session, f"cluster {verb}")
        if verb not in ("start", "stop", "restart"):
            raise Refused(
                f"The demo's nodes have no service to {verb}: each starts its daemon when its power comes on. "
                "Try cluster stop NODE and cluster start NODE."
            )
        known = self.all_nodes()
        if unknown := [node for node in nodes if node not in known]:
            raise Refused(f"The demo has no node '{unknown[0]}'. Its nodes are {', '.join(known)}.")

    def require_login(self, doing: str) -> None:
        """Refused."""
        raise Refused(
            f"{doing} needs machines to log in to, and the demo calls no ssh. "
            f"Its nodes are directories in {self._demo}."
        )

    def _why_unread(self, *, is_own: bool) -> str:
        return "the nodes of the demo are not real machines"

    def default_nodes(self, verb: str) -> tuple[str, ...]:
        """The prompt leaves a node that is stopped, so `cluster start` means those that do not run."""
        states = order(self._demo, "look") if verb == "start" else {}
        return tuple(node for node, state in states.items() if state in ("stopped", "off")) or (self.own_node(),)

    def service(self, verb: str, node: str) -> Ended:
        """Have the demo start or stop the daemon of a node."""
        if verb.startswith("--no-block"):
            return Ended(code=0)
        self.require_service(verb, (node,))
        self._session.intend(f"{verb} hashelld on {node}")
        try:
            if verb != "start":
                order(self._demo, "stop", node)
            if verb != "stop":
                order(self._demo, "start", node)
        except Refused as refusal:
            return Ended(code=1, err=str(refusal))
        return Ended(code=0)

    def after_stop(self) -> str:
        """The prompt leaves a node that is stopped."""
        before = self.own_node()
        if isinstance(client := self._session.live_client, DemoClient):
            with suppress(Unreachable):
                client.roam(is_silent=True)
        return "" if self.own_node() == before else self.own_node()

    def kill_daemon(self, pid: int) -> str:
        """The demo kills it and starts another. A daemon that dies in any other way takes its node with it."""
        self._session.intend(f"kill the process {pid}")
        order(self._demo, "crash", self.own_node())
        return ""


def _logins_of(session: Session) -> Logins:
    """They end with the command that asks first, so the lines that it runs itself share its connections."""
    with _MAKING_LOGINS:  # The threads of a command ask at the same time.
        if session not in _LOGINS:
            _LOGINS[session] = Logins(ssh_users(os.environ), history_folder(), partial(_warn, ref(session)))
            session.running.at_end += (lambda: _LOGINS.pop(session).close(),)
        return _LOGINS[session]


def _warn(reference: ref[Session], text: str) -> None:
    if (session := reference()) is not None:
        session.progress.warn(text)


def _refuse_without_cluster(session: Session, doing: str) -> None:
    what, back = ("shadow", "Return to the cluster with cib use.") if session.shadow else ("file", "Leave out --cib.")
    raise Refused(
        f"{doing} acts on a running cluster, but this shell works on the {what} {session.client.name}. {back}"
    )


def _toml_in(folder: Path) -> str:
    return _text_in(str(folder / config_files.CONFIG_NAME))


def _text_in(path: str) -> str:
    try:
        return read_file(path, TOML)
    except Refused:
        return ""
