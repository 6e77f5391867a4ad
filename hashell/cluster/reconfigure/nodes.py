"""The nodes during a change of hashelld.toml: the scripts that run there, on all of them at once, and their answers.

A script is one block of the shell, so a connection that breaks while it is sent runs nothing.
"""

from __future__ import annotations

import os
import re
import shlex
import sys
from base64 import b64decode, b64encode
from collections.abc import Iterable, Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Final

import msgspec

from hashell.client.port import Ended
from hashell.cluster.at_once import on_each
from hashell.cluster.config_files import own_name_in
from hashell.cluster.init.facts import Facts, probe, read_facts
from hashell.cluster.instances import LOOK, read_host
from hashell.cluster.machines import Machines
from hashell.cluster.reconfigure.record import ReconfigureRecord
from hashell.cluster.sbd.service import following
from hashell.cluster.service import PLAIN, Service
from hashell.cluster.ssh import error_of
from hashell.cluster.ssh.frame import standalone
from hashell.errors import Refused
from hashelld.cib.properties import MAINTENANCE
from hashelld.config.file import DEFAULT_PATH
from hashelld.config.limits import CONFIG_BYTES_MAX
from hashelld.model.option import parse_boolean
from hashelld.model.text import TOML, TextRefused, text_of
from hashelld.wire.undecodable import UNDECODABLE


OLD: Final = f"{DEFAULT_PATH}.old"
FAILED: Final = f"{DEFAULT_PATH}.failed"
RECORD_NAME: Final = "reconfigure.json"
LOCK: Final = "/run/hashell-reconfigure.lock"
_SURVEY: Final = f"""\
echo "user=$(id -u)"
echo "host=$(uname -n)"
echo "boot=$(cat /proc/sys/kernel/random/boot_id)"
echo "service=$(systemctl is-active "$unit" 2>/dev/null)"
systemctl show -p KillMode "$unit" 2>/dev/null
[ "$unit" = {PLAIN.unit} ] && [ -r {LOCK} ] && command -v flock >/dev/null && ! flock -sn {LOCK} true && echo locked=yes
echo "addresses=$(ip -o address show 2>/dev/null | tr '\\n' ' ')"
echo "config=$(head -c {CONFIG_BYTES_MAX} "$config" 2>/dev/null | base64 -w0)"
echo "record=$(base64 -w0 "$record" 2>/dev/null)"
"""
_STUCK: Final = """\
pid=$(systemctl show -p MainPID --value "$unit")
for look in 1 2 3 4 5 6 7 8; do grep -qs '^State:.D' /proc/"$pid"/task/*/status || exit 0; sleep 0.25; done
echo stuck
"""
_PUT: Final = """\
put() {
    target=$(readlink -f "$1") && fresh=$(mktemp "$target.XXXXXX") || return
    base64 -d >"$fresh" && { [ "$2" = private ] || { chown --reference="$config" "$fresh" &&
        chmod --reference="$config" "$fresh"; }; } && sync "$fresh" && mv -f "$fresh" "$target" &&
        sync "${target%/*}" && return
    rm -f "$fresh"; return 1
}
"""
"""Replaces a file at once, and on the disk. Unless it is private, it gets the owner and mode of hashelld.toml."""
_ADDRESS: Final = re.compile(r"\binet6? ([0-9a-f.:]+)")


class Survey(msgspec.Struct, frozen=True, kw_only=True):
    """What a machine says of itself."""

    is_root: bool = True
    host: str = ""
    boot: str = ""
    is_active: bool = True
    """Does hashelld.service run?"""
    kill_mode: str = ""
    is_locked: bool = False
    """Does `cluster reconfigure` run there?"""
    addresses: tuple[str, ...] = ()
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


class _Report(msgspec.Struct):
    """The part of `hashell --json status` that is needed here."""

    status: _Status


class Nodes:
    """The machines of the cluster. ssh goes to whichever name or address of a node has answered first."""

    __slots__ = ("_here", "_machines", "_read", "routes", "services")

    def __init__(self, machines: Machines) -> None:
        self._machines = machines
        self._read = machines.reader()
        self._here = machines.own_node()
        self.routes: dict[str, str] = {}
        """The nodes that were reached, and by which name or address."""
        self.services: dict[str, Service] = {}
        """The service of the arbiter, which may be one of several on its machine."""

    def survey_here(self) -> Survey:
        """Ask this machine."""
        ended = self._read(self._here, _block(_SURVEY))
        if ended.code != 0:
            raise Refused(f"This machine cannot be examined: {error_of(ended)}")
        return read_survey(ended.out)

    def survey(
        self, own: str, ways: Mapping[str, Iterable[str]], arbiter: str = "", files: Sequence[str] = ()
    ) -> dict[str, Survey | str]:
        """Ask the other nodes, each by the first of its names and addresses that works. A text says why none does.

        `files` are this node's, and tell which service on the machine of the arbiter belongs to this cluster.
        """
        self.routes[own] = self._here
        return on_each(ways, lambda node: self._find(node, ways[node], files if node == arbiter else ()))

    def _find(self, node: str, ways: Iterable[str], files: Sequence[str]) -> Survey | str:
        reasons = []
        for way in dict.fromkeys(ways):
            if files:
                looked = self._read(way, LOOK)
                if (service := read_host(looked.out).service_of(*files)) is None:
                    reasons.append(error_of(looked) if looked.code != 0 else f"{way} has no file of this cluster")
                    continue
                self.services[node] = service
            ended = self._read(way, self._block(node, _SURVEY))
            found = read_survey(ended.out)
            if ended.code == 0 and (not found.is_root or found.is_of(node)):
                self.routes[node] = way
                return found
            reasons.append(error_of(ended) if ended.code != 0 else f"{way} is another machine, {found.host}")
        return "; ".join(dict.fromkeys(reasons))

    def edited(self, sockets: Mapping[str, str]) -> list[str]:
        """The nodes whose file was written after their daemon had read it, and had made its socket."""
        scripts = {
            node: f'[ -S {shlex.quote(socket)} ] && [ "$config" -nt {shlex.quote(socket)} ] && echo edited; true'
            for node, socket in sockets.items()
        }
        return [node for node, ended in self._ask(scripts).items() if "edited" in ended.out.split()]

    def stuck(self) -> list[str]:
        """The nodes whose daemon waits in the kernel for a disk. It could not end, and no other could start."""
        return [node for node, ended in self._ask(dict.fromkeys(self.routes, _STUCK)).items() if "stuck" in ended.out]

    def check(self, contents: Mapping[str, bytes]) -> dict[str, Ended]:
        """What each node's own hashelld says of a file. It stands beside the real one, for its relative paths."""
        making = f"trial=$(mktemp {DEFAULT_PATH}.XXXXXX) || exit\ntrap 'rm -f \"$trial\"' EXIT\n"
        scripts = {
            node: f'{making}base64 -d >"$trial" {_input(content)}hashelld check "$trial"'
            for node, content in contents.items()
        }
        return self._ask(scripts)

    def ports(self, ports: Mapping[str, int]) -> dict[str, Facts]:
        """What uses a port on each node, and which firewall blocks it."""
        scripts = {node: probe((), port, Path(os.devnull)) for node, port in ports.items()}
        return {node: read_facts(ended.out) for node, ended in self._ask(scripts).items()}

    def in_maintenance(self, sockets: Mapping[str, str]) -> dict[str, bool | None]:
        """Does each daemon know that the cluster is in maintenance? None if it does not answer."""
        answers = self._shell(sockets, f"configure get-property {MAINTENANCE}")
        return {
            node: any(map(parse_boolean, ended.out.split())) if ended.code == 0 else None
            for node, ended in answers.items()
        }

    def unheard(self, sockets: Mapping[str, str]) -> list[str]:
        """Which of these nodes do not hear each other. One node's status shows only its own links."""
        found = []
        for node, ended in self._shell(sockets, "--json status").items():
            try:
                links = msgspec.json.decode(ended.out, type=_Report).status.links
            except UNDECODABLE:
                found.append(f"{node} does not tell its status: {ended.err.strip()}")
                continue
            silent = (one.node for one in links if one.node in sockets and one.presence != "alive")
            found += [f"{node} does not hear {peer}" for peer in silent]
        return found

    def note(self, record: ReconfigureRecord, limit_s: float) -> list[str]:
        """Write the record. This and the following methods return what has failed."""
        script = f'{_PUT}put "$record" private {_input(msgspec.json.encode(record))}'
        return self._change(dict.fromkeys(self.routes, script), limit_s)

    def forget(self, limit_s: float) -> list[str]:
        """Remove the record."""
        return self._change(dict.fromkeys(self.routes, 'rm -f "$record"'), limit_s)

    def stop(self, limit_s: float) -> list[str]:
        """Stop the daemons."""
        return self._change(dict.fromkeys(self.routes, 'systemctl stop "$unit"'), limit_s)

    def start(self, files: Mapping[str, Mapping[str, bytes]], limit_s: float) -> list[str]:
        """Write the files of these nodes, by path, and start their daemons; anew, if they run."""
        starting = 'systemctl restart "$unit" || { journalctl -u "$unit" -o cat -n 20 | grep ^hashelld: | tail -n 1'
        scripts = {}
        for node in (node for node in self.routes if node in files):
            suffixes = {path.removeprefix(DEFAULT_PATH): content for path, content in files[node].items()}
            puts = (f'put "$config"{suffix} {_input(content, "|| exit")}' for suffix, content in suffixes.items())
            sbd = f"({standalone(following(text_in(files[node][DEFAULT_PATH], node), node))}) >/dev/null || exit\n"
            scripts[node] = f"{_PUT}{''.join(puts)}{sbd}{starting}; exit 1; }}"
        return self._change(scripts, limit_s)

    def _shell(self, sockets: Mapping[str, str], words: str) -> dict[str, Ended]:
        lines = {node: f"hashell --socket {shlex.quote(socket)} {words}" for node, socket in sockets.items()}
        return self._ask({node: f"unset HASHELL_HOST\n{line}" for node, line in lines.items()})

    def _ask(self, scripts: Mapping[str, str]) -> dict[str, Ended]:
        reached = (node for node in scripts if node in self.routes)
        return on_each(reached, lambda node: self._read(self.routes[node], self._block(node, scripts[node])))

    def _block(self, node: str, script: str) -> str:
        return _block(script, self.services.get(node, PLAIN))

    def _change(self, scripts: Mapping[str, str], limit_s: float) -> list[str]:
        def run(node: str) -> Ended:
            way, block = self.routes[node], self._block(node, scripts[node])
            return self._machines.run_at(None if way == self._here else way, "sh", block, limit_s)

        answers = on_each(scripts, run)
        return [f"{node}: {ended.out.strip() or error_of(ended)}" for node, ended in answers.items() if ended.code != 0]


def read_survey(output: str) -> Survey:
    """Read what a machine has answered."""
    found = dict(line.partition("=")[::2] for line in output.splitlines())
    config, record = b"", None
    with suppress(*UNDECODABLE):  # A damaged record is none: the cluster then counts as it is.
        config = b64decode(found.get("config", ""))
        record = msgspec.json.decode(b64decode(found.get("record", "")), type=ReconfigureRecord)
    return Survey(
        is_root=found.get("user") == "0",
        host=found.get("host", ""),
        boot=found.get("boot", ""),
        is_active=found.get("service") == "active",
        kill_mode=found.get("KillMode", ""),
        is_locked="locked" in found,
        addresses=tuple(_ADDRESS.findall(found.get("addresses", ""))),
        config=config,
        record=record,
    )


def text_in(content: bytes, node: str) -> str:
    """The text of a node's hashelld.toml."""
    try:
        return text_of(content, TOML)
    except TextRefused as refused:
        raise Refused(f"{node}:{DEFAULT_PATH}:{refused.line}: {refused.reason}") from None


def _block(script: str, service: Service = PLAIN) -> str:
    names = f"unit={service.unit} config={service.config} record={service.own_file(RECORD_NAME)}"
    beside = shlex.quote(sys.executable.rpartition("/")[0])
    return f'{{\nPATH="$PATH":/usr/local/bin:/usr/sbin:/sbin:{beside}\n{names}\n{script}\n}} </dev/null\n'


def _input(content: bytes, rest: str = "") -> str:
    """The end of a command line that reads this content in base64. As an argument, other users could see it."""
    return f"<<'END.' {rest}\n{b64encode(content).decode()}\nEND.\n"
