"""Commands that only make sense for a cluster of hashelld, and what to do instead with Pacemaker."""

from __future__ import annotations

from typing import Final


CONFIGURATION: Final = "/etc/corosync/corosync.conf"
VOTES: Final = (
    f"The votes and quorum modes of this cluster are in {CONFIGURATION}. Edit the section quorum (and quorum_votes in"
    " nodelist) on every node, then run: corosync-cfgtool -R"
)
FORCE_START: Final = (
    "With Pacemaker, quorum is restored by lowering the expected votes, after you have powered off the missing nodes:"
    " corosync-quorumtool -e NUMBER"
)
QDEVICE: Final = (
    "This is a Pacemaker cluster, whose third vote is a quorum device of corosync. Add or remove it with pcs quorum"
    " device of the real pcs, or with crm cluster init qdevice of crmsh; see: man corosync-qdevice"
)
SECRETS: Final = "Pacemaker has its own secret files: cibsecret stash RESOURCE PARAMETER"
_MEMBERS: Final = (
    f"The nodes of this cluster are in {CONFIGURATION}: edit nodelist on every node, then corosync-cfgtool -R"
)
_SERVICE: Final = "On the node, run: systemctl {verb} pacemaker{more}"
_QDEVICE: Final = "Corosync uses a quorum device instead of a quorum disk; see: man corosync-qdevice"
_INSTEAD: Final = {
    ("cluster", "start"): _SERVICE.format(verb="start", more=""),
    ("cluster", "stop"): _SERVICE.format(verb="stop", more=" corosync"),
    ("cluster", "restart"): _SERVICE.format(verb="restart", more=""),
    ("cluster", "enable"): _SERVICE.format(verb="enable", more=" corosync"),
    ("cluster", "disable"): _SERVICE.format(verb="disable", more=" corosync"),
    ("cluster", "add"): _MEMBERS,
    ("cluster", "remove"): f"{_MEMBERS}; then on one node: crm_node --remove NODE",
    ("cluster", "replace"): f"Copy {CONFIGURATION} and its authkey to the new machine, and start pacemaker there",
    ("node", "delete"): f"{_MEMBERS}; then on one node: crm_node --remove NODE",
    (
        "cluster",
        "backup",
    ): "Save its configuration with configure save FILE, or all files with Pacemaker's pcs config backup",
    ("cluster", "reconfigure"): (
        f"Its timers and links are in {CONFIGURATION}. Use pcs cluster config update and pcs cluster link, or edit the"
        " file on every node, then run: corosync-cfgtool -R"
    ),
    ("cluster", "qdisk"): _QDEVICE,
    ("resource", "secret"): SECRETS,
    ("cluster", "crash-test"): "To test a failure of this cluster, use: node fence NODE, or node standby NODE",
}


def refusal(level: str, command: str) -> str:
    """Why a command cannot work with Pacemaker, and what to do instead; empty if it can."""
    instead = _INSTEAD.get((level, command), "")
    return (
        f"{level} {command} is for clusters of hashelld, but this is a Pacemaker cluster. {instead}" if instead else ""
    )
