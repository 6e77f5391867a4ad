"""Reads the key of this node's cluster, for a machine that is to join it."""

from __future__ import annotations

from hashell.cluster.config_files import CONFIG_NAME
from hashell.errors import Refused
from hashell.files import read_file
from hashelld.config.file import DEFAULT_PATH, parse
from hashelld.config.problems import ConfigError
from hashelld.model.text import LINES


def key_of_cluster(toml: str, node: str) -> str:
    """All key files that this node's hashelld.toml names, as the text of one."""
    try:
        paths = parse(toml, DEFAULT_PATH, node).keys
    except ConfigError as error:
        raise Refused(str(ConfigError(CONFIG_NAME, error.problems))) from None
    return "".join(f"{read_file(path, LINES).strip()}\n" for path in paths)
