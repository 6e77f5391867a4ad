"""Which paths in parameters and units are configuration or programs. Pure.

Metadata has no type for paths, so names decide. In doubt a file is not compared: the advice to copy data or the state
of one node to another could destroy something.
"""

from __future__ import annotations

import posixpath
import re
from collections.abc import Iterable, Iterator, Mapping
from typing import Final

from hashell.cluster.deep_check.messages import Named, Origin, Task
from hashell.cluster.deep_check.plan import words_in
from hashelld.model.agents.metadata import Metadata


_STATE_NAME: Final = re.compile(
    r"(pid|log|sock|socket|lock|state|status|debug|devices?|dev|disk|link|leases|persist)_?(file|path|dir)?\Z"
)
_STATE_PATH: Final = re.compile(
    r"\A/(dev|proc|sys|run|var/(run|lock|log|cache|spool))/|\.(pid|log|sock|socket|lock|state|img|raw|qcow2)\Z"
)
_CONFIG_NAME: Final = re.compile(r"conf|cfg|script|binary|binfile|cert|key_?file|identity|template|envfiles")
_CONFIG_PATH: Final = re.compile(r"/(etc|s?bin)/|\.(conf|cfg|cnf|cf|ini|toml|ya?ml|pem|crt|key|sh|py|pl|jar)\Z")
_CONFIG_FOLDER: Final = re.compile(r"conf(ig)?_?dir\Z")
_WRITTEN: Final = frozenset({("Track", "file"), ("Tick", "file"), ("smb-share", "includesfile")})
"""Agents and their parameters for files that change while they run."""
_OPTIONAL_PROGRAMS: Final = frozenset({"sudo_path", "telnet_path"})
"""Most fencing agents have defaults for them, and few use them."""
_UNSTATED_DEFAULTS: Final = {
    "nginx": (("configfile", "/etc/nginx/nginx.conf"), ("httpd", "/usr/sbin/nginx")),
    "apache": (("configfile", "/etc/apache2/apache2.conf"), ("httpd", "/usr/sbin/apache2")),
    "postfix": (("config_dir", "/etc/postfix/main.cf"), ("config_dir", "/etc/postfix/master.cf")),
    "dovecot": (("config_file", "/etc/dovecot/dovecot.conf"),),
}
"""What agents find by themselves, although their metadata has another default or none."""
_REPLICATED: Final = frozenset({"conntrackd", "galera", "mariadb", "mysql", "pgsql", "pgsqlms", "redis", "slapd"})
"""In a clone, the configuration of each instance has its own name, address or role."""
_UNIT_SETTING: Final = re.compile(r"^[ \t]*(ExecStart(?:Pre|Post)?|EnvironmentFile)[ \t]*=(.*)$", re.MULTILINE)


def named_by_parameters(task: Task, metadata: Metadata | None) -> Iterator[Named]:
    """The files in the parameters of a resource, and in the defaults of those that are not set."""
    kind = task.agent.type
    is_replicated = kind in _REPLICATED and "clone" in task.action.meta
    for name, value in values_of(task, metadata):
        word, is_given = name.lower(), name in task.action.parameters
        if _STATE_NAME.search(word) or (kind, name) in _WRITTEN:
            continue
        for path in (path for path in paths_in(value) if not _STATE_PATH.search(path)):
            is_config = _CONFIG_PATH.search(path) or (_CONFIG_NAME.search(word) and value.startswith(path))
            is_tree = bool(_CONFIG_FOLDER.search(word))
            yield Named(
                origin=Origin.PARAMETER if is_given else Origin.DEFAULT,
                path=path,
                parameter=name,
                is_required=is_given and not is_tree,
                is_tree=is_tree,
                may_be_data=not is_config,
                is_per_node=name == "identity_file" or (is_replicated and name in ("config", "recovery_template")),
            )


def values_of(task: Task, metadata: Metadata | None) -> list[tuple[str, str]]:
    """The parameters that are set, and the defaults of the others."""
    given = task.action.parameters
    known = () if metadata is None else metadata.parameters
    stated = ((one.name, one.default or "") for one in known if not one.deprecated and one.obsoletes not in given)
    unstated = _UNSTATED_DEFAULTS.get(task.agent.type, ()) if task.agent.provider == "heartbeat" else ()
    unused = {*given, *_OPTIONAL_PROGRAMS}
    return [*given.items(), *(pair for pair in (*stated, *unstated) if pair[0] not in unused)]


def named_by_unit(texts: Iterable[str]) -> Iterator[Named]:
    """The files that the start of a unit needs. `texts` are its file, and then its drop-ins in their order."""
    settings: dict[str, list[str]] = {}
    for name, value in _UNIT_SETTING.findall("\n".join(texts).replace("\\\n", " ")):
        settings[name] = [*settings.get(name, ()), value.strip()] if value.strip() else []
    for name, value in ((name, value) for name, values in settings.items() for value in values):
        line = value.lstrip("-@:+!")
        for path in (path for path in paths_in(line) if not _STATE_PATH.search(path)):
            is_first = line.startswith(path)
            yield Named(
                origin=Origin.DEFAULT,
                path=path,
                parameter=name,
                is_required=is_first and "-" not in value.removesuffix(line),
                may_be_data=not (is_first or _CONFIG_PATH.search(path)),
            )


def paths_in(value: str) -> list[str]:
    """What may be paths in a value: all of it, its words, and the values of options such as --config=/etc/a."""
    words = (word if word.startswith("/") else word.partition("=")[2] for word in words_in(value))
    return list(dict.fromkeys(posixpath.normpath(one) for one in (value, *words) if one.startswith("/")))


def folders_above(path: str) -> list[str]:
    """The folders that lead to a path, the outermost first, without the root."""
    return [path[:at] for at, character in enumerate(path) if character == "/" and at]


def absent_above(paths: Iterable[str], absent: Mapping[str, str]) -> str:
    """The mount point or link under which one of the paths lies; empty if there is none."""
    return next((one for path in paths for one in (*folders_above(path), path) if one in absent), "")
