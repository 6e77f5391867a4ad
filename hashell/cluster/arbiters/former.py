"""Finds the arbiter or node that a cluster has just lost, so that its removal can be given again."""

from __future__ import annotations

from contextlib import suppress

from hashell.cluster.config_files import Member, arbiter_in, members_in
from hashell.cluster.instances import cluster_of
from hashell.cluster.service import PLAIN
from hashell.errors import Refused
from hashell.files import read_file
from hashelld.model.text import TOML
from hashelld.wire.client import StatusIs


def former_arbiter(status: StatusIs, config: str = PLAIN.config) -> str:
    """The arbiter that this node's file names, or named before its last change. Empty if the cluster has one."""
    if status.setup is None or status.quorum.arbiter is not None:
        return ""
    for path in (config, f"{config}.old"):
        with suppress(Refused):
            toml = read_file(path, TOML)
            if cluster_of(toml) == status.cluster and (named := arbiter_in(toml)) is not None:
                return "" if any(view.node == named.name for view in status.nodes) else named.name
    return ""


def named_lately(node: str) -> Member | None:
    """The node as this machine's file names it, or did before its last change."""
    for path in (PLAIN.config, f"{PLAIN.config}.old"):
        with suppress(Refused, StopIteration):
            return next(one for one in members_in(read_file(path, TOML)) if one.name == node)
    return None
