"""Reads the key of this node's cluster, for a machine that is to join it."""

from __future__ import annotations

from hashell.cluster.config_files import CONFIG_NAME
from hashell.cluster.reconfigure.texts import config_of
from hashell.files import read_file
from hashelld.model.text import LINES


def key_of_cluster(toml: str, node: str) -> str:
    """All key files that this node's hashelld.toml names, as the text of one."""
    return "".join(f"{read_file(path, LINES).strip()}\n" for path in config_of(toml, node, CONFIG_NAME).keys)
