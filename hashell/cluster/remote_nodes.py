"""Removes a remote node from a running cluster."""

from __future__ import annotations

from typing import Final

from hashell.cluster.config_files import CONFIG_NAME, DEFAULT_DIR
from hashell.cluster.waiting import await_status
from hashell.configuration.objects import carry_out
from hashell.outcomes import Message
from hashell.session.retry import EventClock, NotYet
from hashell.session.session import Session
from hashelld.cib.edit import Edit
from hashelld.model.ids import NodeId
from hashelld.wire.client import StatusIs


LEAVE_S: Final = 10.0


def remove_remote_node(session: Session, node: NodeId, edits: tuple[Edit, ...], question: str) -> Message:
    """Take a remote node that is off out of the configuration, and so out of the cluster."""

    def judge(status: StatusIs) -> NotYet | None:
        return NotYet() if node in status.quorum.remotes else None

    session.intend(f"remove the remote node {node} from the cluster", edits=edits, question=question)
    said = carry_out(session, edits, f"Removed the remote node {node} from the configuration.")
    await_status(session, f"waiting until {node} has left the cluster", judge, LEAVE_S, EventClock(session.client))
    uses_sbd = (watchdog := session.status().watchdog) is not None and watchdog.mode == "sbd"
    told = (
        said.text,
        f"Remove it from {CONFIG_NAME} on the other nodes, too; they read the file when they start.",
        f"It still holds the cluster's key and configuration. There: hashell cluster disable, and delete {DEFAULT_DIR}"
        " and /var/lib/hashell.",
        *([f"Its sbd resets it if it loses the disks. On {node}: systemctl stop sbd"] if uses_sbd else ()),
    )
    data = {**said.data, "node": node, "votes": False, "voters": dict(session.status().quorum.voters), "remote": True}
    return Message(text="\n".join(told), data=data, warnings=said.warnings)
