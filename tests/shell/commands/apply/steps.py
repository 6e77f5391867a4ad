"""Steps that the tests of `apply` share."""

from __future__ import annotations

from pathlib import Path
from typing import Any

from hashell.language.format import format_cib
from hashell.outcomes import Message
from hashell.status.overview import active_nodes
from tests.shell.memory import Shell


CLUSTER = """\
node node1 attributes rack=1
node node2
node node3
property stonith-enabled=false
rsc_defaults resource-stickiness=10
primitive web ocf:test:Web params port=80 op monitor interval=10s timeout=20s
primitive cache ocf:test:Dummy
primitive queue ocf:test:Dummy
group apps cache queue
primitive db ocf:test:Dummy
clone dbs db meta clone-max=2
location web-prefers-node1 web 100: node1
"""


def written(folder: Path, text: str, name: str = "a.crm") -> Path:
    (folder / name).write_text(text)
    return folder / name


def applied(shell: Shell, words: object, *more: str) -> dict[str, Any]:
    """The data of `apply`."""
    return said(shell, words, *more).data


def said(shell: Shell, words: object, *more: str) -> Message:
    outcome = shell.run(" ".join(("apply", str(words), *more)))
    assert isinstance(outcome, Message)
    return outcome


def stored(shell: Shell, *ids: str) -> str:
    """Objects of the cluster, in one line."""
    return " ".join(format_cib(shell.client.cib, ids or None).replace("\\\n", "").split())


def runs(shell: Shell, resource: str) -> bool:
    shell.session.forget()
    return bool(active_nodes(shell.session, resource))
