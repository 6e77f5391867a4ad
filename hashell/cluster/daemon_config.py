"""Reads hashelld.toml as the daemon does, and the key that it names."""

from __future__ import annotations

from hashell.cluster.config_files import CONFIG_NAME
from hashell.errors import Refused
from hashell.files import read_file
from hashelld.config.file import DEFAULT_PATH, parse
from hashelld.config.problems import ConfigError
from hashelld.config.values import DaemonConfig
from hashelld.model.text import LINES


def config_of(text: str, node: str, called: str) -> DaemonConfig:
    """A file as the daemon of this node reads it. `Refused` has its problems, with `called` as the file's name."""
    try:
        return parse(text, DEFAULT_PATH, node)
    except ConfigError as error:
        raise Refused(str(ConfigError(called, error.problems))) from None


def key_of_cluster(toml: str, node: str) -> str:
    """All key files that this node's hashelld.toml names, as the text of one."""
    return "".join(f"{read_file(path, LINES).strip()}\n" for path in config_of(toml, node, CONFIG_NAME).keys)
