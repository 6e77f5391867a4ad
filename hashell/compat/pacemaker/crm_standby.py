"""`crm_standby`: whether a node is in standby, until its next start or for good."""

from __future__ import annotations

from typing import Final

from hashell.compat.pacemaker import attributes
from hashell.compat.pacemaker.cluster import Cluster
from hashell.compat.run import OK, Answer
from hashelld.agents.shims.declared import ATTRIBUTE_FLAGS, ATTRIBUTE_VALUES, BY_NAME, COMMON, VERBOSE
from hashelld.agents.shims.options import SILENT, Command, Known, Options
from hashelld.agents.shims.parse import understand
from hashelld.wire.client import AgentAsk, AgentTold


OPTIONS: Final = Known(
    flags=COMMON | ATTRIBUTE_FLAGS,
    valued=ATTRIBUTE_VALUES,
    commands={
        "query": Command(("node", "lifetime", "quiet")),
        **dict.fromkeys(("update", "delete"), Command(("node", "lifetime"), {"quiet": SILENT})),
    },
    usual="query",
    harmless=VERBOSE | {"id": BY_NAME},
)
_LIFETIMES: Final = ("forever", "reboot")


def answer(cluster: Cluster, options: Options) -> Answer:
    """Answer through `crm_attribute`: it knows where each lifetime is kept."""
    node, lifetime = options.value("node") or "", options.value("lifetime")
    if "update" in options:
        value = options.value("update") or ""
        return _attribute(cluster, node, lifetime or _LIFETIMES[0], "--update", value)
    if "delete" in options:
        usual = _LIFETIMES if cluster.is_running else _LIFETIMES[:1]
        answers = [_attribute(cluster, node, one, "--delete") for one in ((lifetime,) if lifetime else usual)]
        return next((one for one in answers if one.code != OK), Answer())
    words = ("--query", *(("--quiet",) if "quiet" in options else ()))
    if lifetime is not None:
        return _attribute(cluster, node, lifetime, *words)
    kept = _attribute(cluster, node, _LIFETIMES[0], *words)
    return kept if kept.code == OK else _attribute(cluster, node, _LIFETIMES[1], *words, "--default", "off")


def _attribute(cluster: Cluster, node: str, lifetime: str, *words: str) -> Answer:
    given = ("crm_attribute", "--node", node, "--name", "standby", "--lifetime", lifetime, *words)
    if not cluster.is_running:
        return attributes.answer(cluster, "crm_standby", understand(given))
    told = cluster.ask(AgentAsk(words=given))
    return Answer(told.out, told.err, told.code) if isinstance(told, AgentTold) else Answer()
