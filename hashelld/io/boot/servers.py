"""Tells whether two ways to start something start the same server, and not a second instance of it.

A server that reads a configuration is the same if both name one configuration or data directory, or if both leave
these to the server. Any other program is the same if it gets the same arguments, apart from switches such as --fork.
"""

from __future__ import annotations

import posixpath
import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from itertools import pairwise
from typing import Final, NamedTuple

from hashelld.io.boot.commands import Command, is_no_start, program_path
from hashelld.io.boot.machine import Machine


_POSTGRES, _MYSQL = "postgres", "mysql"
_SPELLINGS: Final = {
    _POSTGRES: "postgresql postmaster pg pgsql pgsqlms",
    _MYSQL: "mariadb galera my",
    "apache": "apache2 http startapache",
    "redis": "valkey",
    "nginx": "",
    "nfs": "rpcnfs",
    "name": "bin",
    "slap": "ldap openldap",
}
"""Servers whose agents, programs, units and folders have different names; no file connects those.

They are written without the endings that `_name` cuts off: `bin` is bind, and `name` is named.
"""
_KNOWN: Final = frozenset((
    "postgres", "postmaster", "postgresql", "pg_ctl", "pg_ctlcluster", "pgsql", "pgsqlms",
    "mysql", "mysqld", "mysqld_safe", "mariadb", "mariadbd", "mariadbd-safe", "galera",
    "apache", "apache2", "apachectl", "apache2ctl", "start_apache2", "httpd",
    "redis", "redis-server", "valkey-server", "nginx", "nfsserver", "nfs-server", "rpc.nfsd", "named", "slapd",
))  # fmt: skip
"""The exact names of their programs, agents and units. `mysite` only resembles one."""
_OF_PROGRAMS: Final = re.compile(r"(?<=..)(server|cluster|site|start|safe|ctl|d)+$")
_OF_FILES: Final = re.compile(r"(?<=..)(server|d)+$")
"""The endings of names. A file such as `redis-cluster.conf` belongs to a second instance."""
_NAMES: Final = {other: name for name, others in _SPELLINGS.items() for other in others.split()}
_INSIDE_OF_DAEMON: Final = frozenset((
    "dockercompose", "exportfs", "rkt", "lxc", "iscsi", "ipsec", "xinet", "xen", "zfs", "lvm", "route", "ping",
    "vmware",
))  # fmt: skip
"""These agents manage one thing by means of a program of their name, which may well run at boot."""
ENGINES: Final = ("docker", "podman")
_PLACEHOLDERS: Final = frozenset({"true", "false", "sleep", "echo", "tail", "cat", "exit", ":"})
_CLIENTS: Final = frozenset({"mysql", "mariadb"})
_USUAL: Final = "usual"
"""Stands for all the places that a server uses unless it is told otherwise."""
_USUAL_FOLDER: Final = re.compile(r"(?:/usr/local)?/(?:etc|var/lib)(?:/([^/]+)(?:/(?:conf|data|slapd\.d))?)?")
_INCLUDED_BY_MYSQL: Final = re.compile(r"/etc/(my\.cnf|mysql/[\w.]*conf)\.d/")
_STATE: Final = re.compile(r"^/(dev|proc|sys|run|var/(run|lock|log))/|\.(pid|log|sock|lock)$")
_OF_PROCESS: Final = re.compile(r"pid|log|lock|/dev/(null|std)")
"""State that does not tell instances apart, unlike a socket or a device."""
_NAMES_PLACE: Final = re.compile(r"(?i:conf|cfg|data|defaults|catalina_base)|^(-[cdfD]|--dir|\d*)$")
"""The options, variables and parameters whose values are configuration or data."""
_CHOOSES: Final = re.compile(r"--(?!.*(fork|daemon|ground|detach|systemd|verbose|quiet|debug|log|color))[-\w]+")
"""A switch that may choose another job for a program, such as --worker."""


class Server(NamedTuple):
    """One way to start a program."""

    name: str
    places: frozenset[str]
    """Its configuration and its data."""
    ports: frozenset[str] = frozenset({""})
    """Empty text stands for the port of its configuration."""
    call: frozenset[str] | None = None
    """Its program, and the arguments that may tell instances apart. None if only its name is known."""
    variables: Mapping[str, str] = {}
    """What tells instances apart only if both have it: the environment, and options that name sockets or devices."""
    arguments: tuple[str, ...] = ()
    is_main: bool = True
    """False: it is one of the many commands of a script."""
    is_known: bool = False
    """Its program, agent or unit is in `_KNOWN`, so that `name` is no guess."""

    def is_same(self, other: Server) -> bool:
        """Is it certain that the other one runs this instance, and has no other job?"""
        if not (self.is_main and other.is_main and self.may_be_same(other)):
            return False
        names_same_place = bool(self.places & other.places - {_USUAL})
        if self.is_known and other.is_known:
            return names_same_place or (self.places == other.places and other.call is not None)
        if self.call is None:
            return names_same_place and self.name not in _SPELLINGS and other.call is not None
        return (self.call, self.arguments, self.variables) == (other.call, other.arguments, other.variables)

    def may_be_same(self, other: Server) -> bool:
        """Would both run the same instance, as far as one can tell?"""
        if self.name != other.name:
            return False
        if self.call is None or other.call is None or self.name in _SPELLINGS:
            shared = self.places & other.places
            is_one_database = self.name == _POSTGRES or (self.name == _MYSQL and shared != {_USUAL})
            return bool(shared) and (is_one_database or not self.ports.isdisjoint(other.ports))
        agree = all(other.variables.get(name, value) == value for name, value in self.variables.items())
        return agree and self.call == other.call


class Start(NamedTuple):
    """What a unit or an agent runs."""

    commands: Sequence[Command]
    variables: Mapping[str, str] = {}
    folder: str = ""
    unit: str = ""


def servers_of_start(machine: Machine, start: Start, *, only_main: bool = False) -> list[Server]:
    """The servers that it may start; with `only_main`, not the programs that a script calls along the way.

    A unit also counts as the server that it is named after, because many start theirs through a helper.
    """
    commands = [one for one in start.commands if posixpath.basename(one.words[0]) not in _PLACEHOLDERS | _CLIENTS]
    if all(one.words[0] == "sh" for one in commands):
        return []
    starts = [one for one in commands if not is_no_start(one.words)]
    stem = start.unit.partition("@")[0].removesuffix(".service")
    name = _name(stem)
    found = [(one, _of_command(machine, start, one.words)) for one in starts]
    servers = [
        server._replace(is_main=one.is_main or (server.name == name and stem in _KNOWN))
        for one, server in found
        if one.is_main or not only_main or server.name in _SPELLINGS
    ]
    if starts and (name in _SPELLINGS or not only_main) and all(one.name not in (name, *ENGINES) for one in servers):
        named = _of_command(machine, start, starts[0].words, name)
        servers.append(named._replace(call=None, is_main=stem in _KNOWN, is_known=stem in _KNOWN))
    # A script also calls its server without arguments, as in `$DAEMON -t`.
    placed = {one.name for one in servers if _USUAL not in one.places}
    return [one for one in servers if one.name not in placed or _USUAL not in one.places]


def servers_of_agent(machine: Machine, agent_type: str, parameters: Mapping[str, str]) -> Iterator[Server]:
    """An agent starts the server that it is named after, and the program that its parameters name."""
    programs = (value for key, value in parameters.items() if key in ("binary", "bin", "httpd"))
    options = list(_labelled([word for value in parameters.values() if value[:1] == "-" for word in value.split()]))
    ports = _ports(options) or frozenset({"", parameters.get("port", "")})
    for name in {_name(agent_type), *map(_program_name, programs)} - _INSIDE_OF_DAEMON:
        given = {"config": "/etc/my.cnf", "datadir": "/var/lib/mysql"} if name == _MYSQL else {}
        places = _places(machine, name, [*(given | dict(parameters)).items(), *options])
        implied = _places(machine, name, (("", path) for path in _implied(name, parameters)))
        yield Server(name, (places or frozenset({_USUAL})) | implied, ports, is_known=agent_type in _KNOWN)


def _implied(name: str, parameters: Mapping[str, str]) -> Iterator[str]:
    """The places by which a unit may know the server of an agent, although no parameter names them as such."""
    for key, value in parameters.items():
        if re.fullmatch(r"config|.*_(resource|name)", key) and "/" not in value:
            yield _of_instance(name, value)
        elif key == "config" and name == _MYSQL and _INCLUDED_BY_MYSQL.match(value):
            yield "/etc/my.cnf"
        elif key == "catalina_home" and "catalina_base" not in parameters:
            yield value


def _of_instance(name: str, instance: str) -> str:
    """A place that stands for an instance of a template. Debian calls the usual instance `-`."""
    return f"/etc/{name}/{name if instance == '-' else instance}.conf"


def _of_command(machine: Machine, start: Start, words: Sequence[str], name: str = "") -> Server:
    name, instance = name or _program_name(words[0]), start.unit.partition("@")[2].rpartition(".")[0]
    given = list(_labelled(_spelled_out(words)))
    arguments = [one for one in given if not _STATE.search(one[1])]
    variables = {key: value for key, value in start.variables.items() if not _STATE.search(value)}
    places = _places(machine, name, arguments) or _places(machine, name, variables.items())
    if not places and instance:
        places = _places(machine, name, [("", _of_instance(name, instance))])
    paths = {_place(machine, name, value) for label, value in arguments if value[:1] == "/" and label != "--basedir"}
    where = (f"run {program_path(machine, words[0])}", f"in {machine.real(start.folder)}")
    call = {*where, *places, *paths, *_choices(words, arguments, variables)} - {_USUAL}
    if not places:  # Any other path may make it a second instance, unless that belongs to the program.
        places = frozenset({one for one in paths if not re.match(r"/usr($|/lib|/share)", one)} or {_USUAL})
    variables |= {label: value for label, value in given if _STATE.search(value) and not _OF_PROCESS.search(value)}
    ports, is_known = _ports(arguments) or frozenset({""}), posixpath.basename(words[0]) in _KNOWN
    return Server(name, places, ports, frozenset(call), variables, tuple(words[1:]), is_known=is_known)


def _choices(words: Sequence[str], arguments: Iterable[tuple[str, str]], variables: Mapping[str, str]) -> Iterator[str]:
    """What chooses the job of a program, apart from paths. A number in a variable may be a port."""
    yield from (value for _, value in arguments if value[:1] != "/" and value not in ("yes", "no", "start"))
    yield from (f"{key}={value}" for key, value in variables.items() if value.isdecimal() and len(value) > 1)
    yield from (word for word, after in pairwise((*words, "-")) if after[:1] == "-" and _CHOOSES.fullmatch(word))


def _spelled_out(words: Sequence[str]) -> Sequence[str]:
    """The arguments. Debian's pg_ctlcluster gets the folder of a configuration as VERSION-NAME, or as two words."""
    if posixpath.basename(words[0]) != "pg_ctlcluster":
        return words[1:]
    named = re.search(r"(?:^| )(\d[\d.]*)[-/ ](\S+)", " ".join(words[1:]))
    return [f"/etc/postgresql/{named[1]}/{named[2]}"] if named else words[1:]


def _labelled(words: Sequence[str]) -> Iterator[tuple[str, str]]:
    """Each value with its option. Switches and redirections are left out."""
    for before, word in pairwise(("", *words)):
        if joined := re.fullmatch(r"([-\w.]+)=(.*)|(-[A-Za-z])([/\d].*)", word):
            yield joined[1] or joined[3], joined[2] or joined[4] or ""
        elif not re.match(r"-|\d?[<>]", word) and not before.endswith((">", "<")):
            yield before if re.fullmatch(r"-[-\w]+", before) else "", word


def _ports(arguments: Iterable[tuple[str, str]]) -> frozenset[str]:
    return frozenset(value for option, value in arguments if option in ("--port", "-p") and value.isdecimal())


def _places(machine: Machine, name: str, values: Iterable[tuple[str, str]]) -> frozenset[str]:
    named = (_path_of(machine, name, label, value) for label, value in values if _NAMES_PLACE.search(label))
    paths = [path for path in named if path.startswith("/")]
    if name == _POSTGRES:
        paths += [data for path in paths for data in _data_directory(machine, path.removesuffix("/postgresql.conf"))]
    return frozenset(_place(machine, name, path) for path in paths if not _STATE.search(path))


def _data_directory(machine: Machine, folder: str) -> list[str]:
    """That which a configuration names. No file is opened beside the data, whose disk may hang."""
    if machine.status(f"{folder}/PG_VERSION") is not None:
        return []
    return re.findall(r"(?m)^[ \t]*data_directory[ \t=]+'(/[^']*)'", machine.text(f"{folder}/postgresql.conf"))


def _path_of(machine: Machine, name: str, label: str, value: str) -> str:
    """MySQL's instances may share a file, each with a group of its own. SUSE writes `~postgres/data`."""
    if label == "--defaults-group-suffix":
        return _of_instance(name, value.lstrip(".@"))
    user, _, rest = value.partition("/")
    rows = (line.split(":") for line in machine.text("/etc/passwd").split("\n")) if user[:1] == "~" else ()
    return next((f"{row[-2]}/{rest}" for row in rows if row[0] == user[1:] and len(row) > 2), value)


def _place(machine: Machine, name: str, path: str) -> str:
    """A file that is named after the server stands for its folder."""
    places = []
    for spelling in (posixpath.normpath(path), machine.real(path)):
        folder, file = posixpath.split(spelling)
        stem = file.rpartition(".")[0]
        places.append(folder if _name(stem, _OF_FILES) == name else spelling)
        if (usual := _USUAL_FOLDER.fullmatch(places[-1])) and _name(usual[1] or stem, _OF_FILES) == name:
            return _USUAL
    return places[-1]


def _program_name(path: str) -> str:
    """Programs have versions in their names, whereas a number in the name of a folder makes it another one."""
    return _name(re.sub(r"\.sh$|\d", "", posixpath.basename(path)))


def _name(text: str, endings: re.Pattern[str] = _OF_PROGRAMS) -> str:
    """What is left of a name without the usual endings: `mysqld_safe` and `redis-server` give `mysql` and `redis`."""
    word = re.sub(r"[-_.]", "", text.lower()[:64])
    word = endings.sub("", word)
    return _NAMES.get(word, word)
