"""Findings about a replacement of the cluster key that is not finished (hashell-security(7))."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Final

from hashell.outcomes import NOTE, WARNING, Finding
from hashell.status.findings.facts import Facts
from hashelld.model.ids import NodeId
from hashelld.model.wording import listed
from hashelld.wire.self_check import SelfCheck


_MANUAL: Final = "see hashell-security(7)"


def replacement(facts: Facts) -> Iterator[Finding]:
    """Reloads that were refused, and the step that is next on which nodes."""
    checks = {node: check for node, check in facts.status.checks.items() if check.keys}
    for node in (node for node, check in checks.items() if check.is_key_file_refused):
        text = f"{node} has refused its key file and keeps its previous keys; after a restart it may not join"
        advice = f"the log of {node} says why (io.keys-unread): correct the file, and reload hashelld there"
        yield Finding(WARNING, "key", "KEY", text, node=node, advice=advice)
    if all(len(check.keys) == 1 for check in checks.values()):
        return
    text = f"the replacement of the cluster key is unfinished: {_next_step(checks)}"
    if unknown := [link.node for link in facts.status.links if link.node not in checks]:
        text += f". The keys of {listed(unknown)} are not known: do each step there, too"
    is_same = len({check.keys for check in checks.values()}) == 1
    yield Finding(NOTE if is_same else WARNING, "key", "KEY", text, advice=_MANUAL)


def _next_step(checks: Mapping[NodeId, SelfCheck]) -> str:
    """Only a daemon that has got a key by a reload knows that it is the new one. Otherwise it may be any."""
    several = {node: check for node, check in checks.items() if len(check.keys) > 1}
    new = {check.new_key for check in several.values() if check.new_key}
    if len(new) == 1:
        return _step_to(new.pop(), checks)
    node, check = next(iter(several.items()))
    return "; ".join(
        f"if key {number} in the file of {node} is the new one, {_step_to(key, checks)}"
        for number, key in enumerate(check.keys, start=1)
    )


def _step_to(new: str, checks: Mapping[NodeId, SelfCheck]) -> str:
    if nodes := [node for node, check in checks.items() if new not in check.keys]:
        step = "append the new key to the key file"
    elif nodes := [node for node, check in checks.items() if check.keys[0] != new]:
        step = "make the new key the first line"
    else:
        step, nodes = "remove the old key", [node for node, check in checks.items() if len(check.keys) > 1]
    return f"{step} on {listed(nodes)}, and reload hashelld there"
