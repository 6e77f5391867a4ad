"""The nodes during a change of hashelld.toml: the scripts that run there, on all of them at once, and their answers."""

from __future__ import annotations

import os
from collections.abc import Collection, Iterable, Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Final

import msgspec

from hashell.cluster.config_files import RECORD_NAME, own_name_in
from hashell.cluster.firewall.check import check_ports
from hashell.cluster.firewall.flows import flows_of
from hashell.cluster.firewall.verdict import PortVerdict
from hashell.cluster.init.facts import Facts, facts_of, facts_script
from hashell.cluster.instances import HOST_SURVEY, host_of
from hashell.cluster.networks import Networks, networks_in
from hashell.cluster.reconfigure.record import ReconfigureRecord
from hashell.cluster.sbd.service import following
from hashell.cluster.service import PLAIN, Service, service_script
from hashell.cluster.ssh.answer import Answer, error_of
from hashell.cluster.ssh.at_once import on_each
from hashell.cluster.ssh.frame import Rights
from hashell.cluster.ssh.runner import Runner
from hashell.cluster.ssh.script import Script
from hashell.errors import Refused, Unreachable
from hashell.refusals import refuse
from hashelld.cib.properties import MAINTENANCE
from hashelld.config.file import DEFAULT_PATH
from hashelld.config.limits import CONFIG_BYTES_MAX
from hashelld.config.values import DaemonConfig, NodeEntry
from hashelld.model.option import parse_boolean
from hashelld.model.text import TOML, TextRefused, text_of
from hashelld.wire.undecodable import UNDECODABLE


OLD: Final = f"{DEFAULT_PATH}.old"
FAILED: Final = f"{DEFAULT_PATH}.failed"
LOCK: Final = "/run/hashell-reconfigure.lock"
_SURVEY: Final = Script.beside(__file__, "survey.sh").given(config_bytes_max=CONFIG_BYTES_MAX)
_EDITED: Final = Script.beside(__file__, "edited.sh")
_STUCK: Final = Script.beside(__file__, "stuck.sh")
_CHECK: Final = Script.beside(__file__, "check.sh").given(beside=DEFAULT_PATH)
_ASK_DAEMON: Final = Script.beside(__file__, "ask_daemon.sh")
_NOTE: Final = Script.beside(__file__, "note.sh")
_FORGET: Final = Script.beside(__file__, "forget.sh")
_WRITE_CONFIG: Final = Script.beside(__file__, "write_config.sh")
_READ_KEYS: Final = Script.beside(__file__, "read_keys.sh")
_WRITE_KEYS: Final = Script.beside(__file__, "write_keys.sh")


class Survey(msgspec.Struct, frozen=True, kw_only=True):
    """What a machine says of itself."""

    is_root: bool = True
    no_root: str = ""
    """Why the login of another node does not get the rights of root. Then nothing else is known of it."""
    host: str = ""
    boot: str = ""
    is_active: bool = True
    """Does hashelld.service run?"""
    kill_mode: str = ""
    is_locked: bool = False
    """Does `cluster reconfigure` run there?"""
    networks: Networks = Networks()
    """Empty if the machine cannot tell."""
    config: bytes = b""
    record: ReconfigureRecord | None = None

    def is_of(self, node: str) -> bool:
        """Is this the machine of that node? A name or an address may lead to another one."""
        return (own_name_in(text_in(self.config, node)) or self.host).casefold() == node.casefold()


class _Link(msgspec.Struct):
    node: str
    presence: str


class _Status(msgspec.Struct):
    links: list[_Link]
    dc: str | None = None


class _Instance(msgspec.Struct):
    agent: str
    nodes: list[str] = []


class _Report(msgspec.Struct):
    """The part of `hashell --json status` that is needed here."""

    status: _Status
    instances: list[_Instance] = []


class Nodes:
    """The machines of the cluster. ssh goes to whichever name or address of a node has answered first."""

    def __init__(self, runner: Runner) -> None:
        self._runner = runner
        self.routes: dict[str, str] = {}
        """The nodes that were reached, and by which name or address."""
        self.services: dict[str, Service] = {}
        """The service of the arbiter, which may be one of several on its machine."""

    def expect_at(self, addresses: Mapping[str, Sequence[str]]) -> None:
        """Let ssh check the host key at a node's new address against the one that it knows for the node's name."""
        known = {**self._runner.addresses(), **{node: own[0] for node, own in addresses.items() if own}}
        self._runner = msgspec.structs.replace(self._runner, addresses=lambda: known)

    def survey_here(self) -> Survey:
        """Ask this machine, with the rights of this process: it has to take the lock itself."""
        answer = self._runner.read(None, _survey_of(PLAIN), rights=Rights.LOGIN)
        if answer.code != 0:
            raise Refused(f"This machine cannot be examined: {answer.error}")
        return read_survey(answer)

    def survey(
        self, own: str, ways: Mapping[str, Iterable[str]], arbiter: str = "", files: Sequence[str] = ()
    ) -> dict[str, Survey | str]:
        """Ask the other nodes, each by the first of its names and addresses that works. A text says why none does.

        `files` are this node's, and tell which service on the machine of the arbiter belongs to this cluster.
        """
        self.routes[own] = self._runner.own
        return on_each(ways, lambda node: self._find(node, ways[node], files if node == arbiter else ()))

    def _find(self, node: str, ways: Iterable[str], files: Sequence[str]) -> Survey | str:
        reasons = []
        for way in dict.fromkeys(ways):
            found = self._look(node, way, files)
            if isinstance(found, Survey):
                self.routes[node] = way
                return found
            reasons.append(found)
        return "; ".join(dict.fromkeys(reasons))

    def _look(self, node: str, way: str, files: Sequence[str]) -> Survey | str:
        if files:
            answer = self._runner.read(way, HOST_SURVEY, rights=Rights.ROOT)
            if answer.code != 0:
                return _unanswered(answer)
            if (service := host_of(answer).service_of(*files)) is None:
                return f"{way} has no file of this cluster"
            self.services[node] = service
        answer = self._runner.read(way, _survey_of(self._service(node)), rights=Rights.ROOT)
        if answer.code != 0:
            return _unanswered(answer)
        found = read_survey(answer)
        return found if found.is_of(node) else f"{way} is another machine, {found.host}"

    def edited(self, sockets: Mapping[str, str]) -> list[str]:
        """The nodes whose file was written after their daemon had read it, and had made its socket."""
        scripts = {node: _EDITED.given(config=self._service(node).config, socket=sockets[node]) for node in sockets}
        return [node for node, answer in self._examine(scripts).items() if answer.has("edited")]

    def stuck(self) -> list[str]:
        """The nodes whose daemon waits in the kernel for a disk. It could not end, and no other could start."""
        scripts = {node: _STUCK.given(unit=self._service(node).unit) for node in self.routes}
        return [node for node, answer in self._examine(scripts).items() if answer.has("stuck")]

    def check(self, contents: Mapping[str, bytes]) -> dict[str, Answer]:
        """What each node's own hashelld says of a file."""
        return self._examine({node: _CHECK.given(content=content) for node, content in contents.items()})

    def ports(self, nodes: Sequence[NodeEntry], moved: Collection[str]) -> tuple[dict[str, Facts], PortVerdict]:
        """What uses the ports of the nodes that get another port or address, and whether the others reach them."""

        def read(node: str, script: Script) -> Answer:
            return self._runner.read(self.routes[node], script, rights=Rights.ROOT)

        scripts = {str(one.name): facts_script((), one.port, Path(os.devnull)) for one in nodes if one.name in moved}
        check = check_ports(flows_of(nodes, moved), self.routes, read, scripts)
        answers = _whole({node: answer for node, answer in check.answers.items() if node in moved})
        return {node: facts_of(answer) for node, answer in answers.items()}, check.verdict

    def in_maintenance(self, sockets: Mapping[str, str]) -> dict[str, bool | None]:
        """Does each daemon know that the cluster is in maintenance? None if it does not answer."""
        answers = self._shell(sockets, "configure", "get-property", MAINTENANCE)
        return {
            node: any(map(parse_boolean, answer.out.split())) if answer.code == 0 else None
            for node, answer in answers.items()
        }

    def unheard(self, sockets: Mapping[str, str]) -> list[str]:
        """Which of these nodes do not hear each other. One node's status shows only its own links."""
        found = []
        for node, answer in self._shell(sockets, "--json", "status").items():
            try:
                links = msgspec.json.decode(answer.out, type=_Report).status.links
            except UNDECODABLE:
                found.append(f"{node} does not report its status: {answer.error or 'its answer cannot be read'}")
                continue
            silent = (one.node for one in links if one.node in sockets and one.presence != "alive")
            found += [f"{node} does not hear {peer}" for peer in silent]
        return found

    def in_service(self, sockets: Mapping[str, str]) -> list[str]:
        """The nodes whose daemon may have a DC or resources. Any other can be stopped without the maintenance."""
        found = []
        for node, answer in _whole(self._shell(sockets, "--json", "status")).items():
            is_idle = answer.code == Unreachable.exit_code
            with suppress(*UNDECODABLE):
                report = msgspec.json.decode(answer.out, type=_Report)
                resources = (one for one in report.instances if not one.agent.startswith("stonith:"))
                is_idle = not report.status.dc and not any(node in one.nodes for one in resources)
            if not is_idle:
                found.append(node)
        return found

    def keys(self, configs: Mapping[str, DaemonConfig]) -> dict[str, str]:
        """The text of each node's key files."""
        answers = self._examine({node: _READ_KEYS.given(paths=config.keys) for node, config in configs.items()})
        return {node: "\n".join(answer.texts("keys")) for node, answer in answers.items()}

    def note(self, record: ReconfigureRecord, limit_s: float) -> list[str]:
        """Write the record. This and the following methods return what has failed."""
        content = msgspec.json.encode(record)
        script = _NOTE.given(content=content, size=len(content))
        return self._change({node: script.given(record=self._record(node)) for node in self.routes}, limit_s)

    def forget(self, limit_s: float) -> list[str]:
        """Remove the record."""
        return self._change({node: _FORGET.given(record=self._record(node)) for node in self.routes}, limit_s)

    def load_keys(
        self, configs: Mapping[str, DaemonConfig], keys: Iterable[str], old: Iterable[str], limit_s: float
    ) -> list[str]:
        """Write the key files, and have the daemons read them. Copies with one of the `old` keys are deleted."""
        content = "".join(f"{key}\n" for key in keys).encode()
        script = _WRITE_KEYS.given(content=content, size=len(content), old="\n".join(old).encode())
        scripts = {
            node: script.given(paths=config.keys, state=config.state) + service_script("reload", self._service(node))
            for node, config in configs.items()
        }
        return self._change(scripts, limit_s)

    def stop(self, limit_s: float) -> list[str]:
        """Stop the daemons."""
        return self._change({node: service_script("stop", self._service(node)) for node in self.routes}, limit_s)

    def start(self, files: Mapping[str, Mapping[str, bytes]], limit_s: float) -> list[str]:
        """Write the files of these nodes, by path, and start their daemons; anew, if they run."""
        return self._change({node: self._starting(node, files[node]) for node in self.routes if node in files}, limit_s)

    def _starting(self, node: str, files: Mapping[str, bytes]) -> Script:
        service = self._service(node)
        script = following(text_in(files[DEFAULT_PATH], node), node) + service_script("restart", service)
        for path, content in reversed(list(files.items())):
            writing = _WRITE_CONFIG.given(config=service.config, suffix=path.removeprefix(DEFAULT_PATH))
            script = writing.given(content=content, size=len(content)) + script
        return script

    def _service(self, node: str) -> Service:
        return self.services.get(node, PLAIN)

    def _record(self, node: str) -> str:
        return self._service(node).own_file(RECORD_NAME)

    def _shell(self, sockets: Mapping[str, str], *words: str) -> dict[str, Answer]:
        return self._ask({node: _ASK_DAEMON.given(socket=socket, words=words) for node, socket in sockets.items()})

    def _examine(self, scripts: Mapping[str, Script]) -> dict[str, Answer]:
        return _whole(self._ask(scripts))

    def _ask(self, scripts: Mapping[str, Script]) -> dict[str, Answer]:
        reached = (node for node in scripts if node in self.routes)
        return on_each(reached, lambda node: self._runner.read(self.routes[node], scripts[node], rights=Rights.ROOT))

    def _change(self, scripts: Mapping[str, Script], limit_s: float) -> list[str]:
        def run(node: str) -> Answer:
            return self._runner.run(self.routes[node], scripts[node], limit_s=limit_s, rights=Rights.ROOT)

        answers = on_each(scripts, run)
        return [f"{node}: {one.out.strip() or error_of(one)}" for node, one in answers.items() if one.code != 0]


def read_survey(answer: Answer) -> Survey:
    """Read what a machine has answered."""
    record = None
    with suppress(*UNDECODABLE):  # A damaged record is none: the cluster then counts as it is.
        record = msgspec.json.decode(answer.data("record"), type=ReconfigureRecord)
    return Survey(
        is_root=answer.text("user") == "0",
        host=answer.text("host"),
        boot=answer.text("boot"),
        is_active=answer.text("service") == "active",
        kill_mode=answer.text("kill_mode"),
        is_locked=answer.has("locked"),
        networks=networks_in(answer.text("addresses")),
        config=answer.data("config"),
        record=record,
    )


def text_in(content: bytes, node: str) -> str:
    """The text of a node's hashelld.toml."""
    try:
        return text_of(content, TOML)
    except TextRefused as refused:
        raise Refused(f"{node}:{DEFAULT_PATH}:{refused.line}: {refused.reason}") from None


def _whole(answers: dict[str, Answer]) -> dict[str, Answer]:
    """Before a change, every node has to answer, because a missing fact would be taken for a no."""
    refuse(*(f"{node} cannot be examined: {one.error}" for node, one in answers.items() if not one.has_run))
    return answers


def _survey_of(service: Service) -> Script:
    """The lock of a machine belongs to the cluster of which it is a node, not to those for which it only votes."""
    record, lock = service.own_file(RECORD_NAME), "" if service.instance else LOCK
    return _SURVEY.given(unit=service.unit, config=service.config, record=record, lock=lock)


def _unanswered(answer: Answer) -> Survey | str:
    """A login without the rights of root was reached, so the other ways to its node are not tried."""
    return Survey(is_root=False, no_root=answer.no_root) if answer.no_root else answer.error
