"""Findings about a replacement of the cluster key that is not finished (hashell-security(7))."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

from hashell.outcomes import NOTE, WARNING, Finding
from hashell.status.findings.facts import Facts
from hashelld.model.wording import stated


_COMMAND: Final = "cluster reconfigure --new-key"


def replacement(facts: Facts) -> Iterator[Finding]:
    """Reloads that were refused, and daemons that accept several keys."""
    checks = {node: check for node, check in facts.status.checks.items() if check.keys}
    for node in (node for node, check in checks.items() if check.is_key_file_refused):
        text = f"{node} has refused its key file and keeps its previous keys; after a restart it may not join"
        advice = f"the log of {node} says why (io.keys-unread)"
        yield Finding(WARNING, "key", "KEY", text, node=node, command=_COMMAND, advice=advice)
    if several := [node for node, check in checks.items() if len(check.keys) > 1]:
        text = f"the replacement of the cluster key is unfinished: {stated(several, 'has several keys')}"
        is_same = len({check.keys for check in checks.values()}) == 1
        yield Finding(NOTE if is_same else WARNING, "key", "KEY", text, command=_COMMAND)
