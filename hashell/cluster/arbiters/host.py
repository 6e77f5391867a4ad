"""The machine of an arbiter: an instance is set up there, or retired. The files of other clusters are not touched."""

from __future__ import annotations

import time
from pathlib import Path
from typing import Final

from msgspec.structs import replace

from hashell.cluster import config_files, instances
from hashell.cluster.arbiters.request import ArbiterRequest
from hashell.cluster.config_files import DEFAULT_DIR, KEY_NAME, RECORD_NAME, Member
from hashell.cluster.init.steps import InitPlan, Steps
from hashell.cluster.instances import Host
from hashell.cluster.machines import machines_of
from hashell.cluster.sbd.service import UNTIE, needs_sbd
from hashell.cluster.service import Service
from hashell.cluster.ssh.runner import NOTHING
from hashell.cluster.ssh.script import Script
from hashell.cluster.stores import setting_aside
from hashell.errors import Refused
from hashell.planning.heard import heard_nodes
from hashell.session.session import Session
from hashelld.config.instances import state_path
from hashelld.config.tables import SYSTEM_STATE


_STOP: Final = Script.beside(__file__, "stop.sh")
_DELETE: Final = Script.beside(__file__, "delete.sh")
_RENAME: Final = Script.beside(__file__, "rename.sh")


class ArbiterHost:
    """The machine at the addresses of an arbiter, as this cluster sees it."""

    def __init__(self, session: Session, member: Member, *, is_new: bool) -> None:
        """`Refused` says why ssh does not reach it."""
        self._session, self._machines = session, machines_of(session)
        self._toml = self._machines.toml()
        with session.progress.waiting(f"{member.name}: logging in by ssh"):
            ways = (member.addresses[0], *([] if is_new else [member.name]))
            self._way, self._host = self._machines.look_at(*ways)
        self._ours = self._host.service_of(self._toml)

    @property
    def node(self) -> str:
        """The node that this cluster has on the machine; empty if it has none."""
        return "" if self._ours is None else self._host.node_of(self._ours)

    def placed(self, request: ArbiterRequest, member: Member) -> Member:
        """The arbiter with a port that is free here; `Refused` if the machine cannot be it."""
        host, ours, usual = self._host, self._ours, config_files.port_in(self._toml)
        if any(view.node.casefold() == self.node.casefold() for view in self._session.status().nodes):
            raise Refused(
                f"{self._way} is the machine of {self.node}: an arbiter needs another one. Nothing was changed."
            )
        named = config_files.arbiter_in(self._toml)
        is_named = named is not None and (named.name, named.addresses) == (member.name, member.addresses)
        kept = (member.port or usual) if is_named else ours and host.port_of(ours)
        port = request.port or (kept if kept and not host.user_of(kept, ours) else host.free_port(usual))
        if user := host.user_of(port, ours):
            raise Refused(f"On {member.name}, port {port} is used by {user}; {host.free_port(port)} is free.")
        return member if port == (member.port or usual) else replace(member, port=None if port == usual else port)

    def is_arbiter(self, member: Member) -> bool:
        """Has this cluster that arbiter here? A name may lead to the machine that has replaced it."""
        own = None if self._ours is None else config_files.arbiter_in(self._host.files[self._ours])
        return own is not None and (self.node, own.name, own.addresses) == (member.name, member.name, member.addresses)

    def runs(self, member: Member) -> bool:
        """Does a daemon of this cluster listen here as this arbiter?"""
        port = None if self._ours is None else self._host.port_of(self._ours)
        return self.is_arbiter(member) and port == self._port(member) and port in self._host.ports

    def _port(self, member: Member) -> int:
        return member.port or config_files.port_in(self._toml)

    def service(self) -> Service:
        """The instance that `set_up` makes."""
        return self._cleared().new_service(instances.cluster_of(self._toml))

    def _cleared(self) -> Host:
        files = {service: text for service, text in self._host.files.items() if service != self._ours}
        return replace(self._host, files=files, stores=self._host.stores - {self._ours.instance if self._ours else ""})

    def _steps(self, member: Member, toml: str) -> Steps:
        plan = replace(
            InitPlan.of_file(toml, self._machines.own_node()),
            members=tuple(member if one.name == member.name else one for one in config_files.members_in(toml)),
            arbiter_service=self.service(),
            shares_host=bool(self._cleared().files),
        )
        return Steps(self._session, plan)

    def prepare(self, member: Member, toml: str) -> None:
        """Check the machine as `cluster init` does, and install hashell. `toml` is this node's new file."""
        steps = self._steps(member, toml)
        is_ours = self._ours is not None and self._host.port_of(self._ours) == self._port(member)
        asked = replace(member, port=self._host.free_port(self._port(member))) if is_ours else member
        self._session.progress.heading("Check the nodes")
        steps.install(member, steps.examine([asked], peers=heard_nodes(self._session.status()))[member.name])

    def set_up(self, member: Member, toml: str) -> None:
        """Start the arbiter with an empty store, in place of what this cluster has here."""
        steps = self._steps(member, toml)
        if self._ours is not None:
            self.retire()
        steps.give_files(member, toml, is_fresh=True)
        steps.start(member)

    def retire(self) -> None:
        """Stop this cluster's daemon for good."""
        assert self._ours is not None
        retire_daemon(self._session, self._way, self.node, self._ours, self._host.files[self._ours])
        self._host, self._ours = self._cleared(), None


def retire_daemon(session: Session, way: str, node: str, service: Service, text: str) -> None:
    """Stop a daemon for good. An instance that hashell has made is deleted, with its key and secrets.

    The files of any other may be the user's own, so they are only set aside.
    """
    state = str(Path(DEFAULT_DIR, config_files.state_in(text) or SYSTEM_STATE))
    aside = f"removed-{time.strftime('%Y%m%d-%H%M%S')}"
    if is_made := bool(service.instance) and state == state_path(service.instance):
        old = (f"{service.config}.old", f"{service.config}.failed")
        own = (service.own_file(KEY_NAME), service.own_file(RECORD_NAME), *old, service.config)
        last = _DELETE.given(state=state, secrets=service.own_file("secrets"), files=own)
    else:
        last = _RENAME.given(file=service.config, aside=aside)
    sbd = UNTIE if needs_sbd(text, node) else NOTHING
    script = _STOP.given(unit=service.unit) + sbd + setting_aside((state,), aside, service) + last
    with session.progress.waiting(f"{node}: stopping {service.name}"):
        answer = machines_of(session).runner().run(way, script)
    if answer.code != 0:
        raise Refused(f"{node}: {answer.error}")
    files = "its files and its store are deleted" if is_made else f"its file is {service.config}.{aside} now"
    session.progress.event(f"{node}: {service.name} is stopped and disabled; {files}")


def retire(session: Session, member: Member) -> list[str]:
    """Retire an arbiter that has lost its vote, if that is possible. Returns a warning if not."""
    try:
        host = ArbiterHost(session, member, is_new=False)
        if host.is_arbiter(member):
            host.retire()
    except Refused as refusal:
        return [left_running(member.name, str(refusal))]
    return []


def left_running(node: str, reason: str = "") -> str:
    """What to do about an arbiter that was not stopped."""
    why = f" ({reason.rstrip('.')})" if reason else ""
    return (
        f"hashelld on {node} was not stopped{why}. It has no vote any more, but it has the cluster's key: "
        "disable its service and delete its files, or replace the key."
    )
