"""The commits that are refused while a node has an older daemon (hashelld-safety(7), A feature needs every node).

An older DC would take them, so the DC, a member and the shell all ask here.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator

from hashelld.cib.document import Cib
from hashelld.cib.edit import Edit, Put
from hashelld.model.device import SBD_PLUGIN
from hashelld.model.node import Node
from hashelld.model.resource import Primitive, Template
from hashelld.wire.client import Refused
from hashelld.wire.features import REMOTE_NODES, SBD


def older_nodes(missing: str) -> Refused | None:
    """The refusal for a sentence of `missing_text`; None if that is empty."""
    return Refused("older-nodes", f"{missing}; nothing was changed") if missing else None


def may_need_features(edit: Edit) -> bool:
    """Is it worth asking `too_early` about a commit with this edit?"""
    put = edit.object if isinstance(edit, Put) else None
    if isinstance(put, Node):
        return put.is_remote
    return isinstance(put, Primitive | Template) and put.agent is not None and put.agent.type == SBD_PLUGIN


def too_early(before: Cib, after: Cib, missing: Callable[[str], str]) -> Refused | None:
    """Refuse what a commit adds that older daemons get wrong. `missing` says why a feature is refused, if it is."""
    known = {*_needs(before)}
    for feature, what in _needs(after):
        if (feature, what) not in known and (sentence := missing(feature)):
            return older_nodes(f"{what}, and {sentence}")
    return None


def _needs(cib: Cib) -> Iterator[tuple[str, str]]:
    """An older daemon cannot run the plug-in, and would give a remote node a vote."""
    from hashelld.takeover.pills import pill_devices

    yield from ((SBD, f"{one.id} is stonith:{SBD_PLUGIN}") for one in pill_devices(cib) if one.agent.type == SBD_PLUGIN)
    yield from ((REMOTE_NODES, f"{node.id} has the type remote") for node in cib.nodes if node.is_remote)
