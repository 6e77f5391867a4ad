"""The kinds of clusters for which files can be written, and what to do with the files."""

from __future__ import annotations

from collections.abc import Callable
from typing import Final

from msgspec.structs import replace

from hashell.configuration.connections import name_clashes, with_connections
from hashell.configuration.files import as_xml
from hashell.migration.export.addresses import name_watched_links, with_ipaddr2
from hashell.migration.export.corosync_conf import corosync_conf, numbers_of
from hashell.migration.export.heartbeat_files import heartbeat_files
from hashell.migration.export.keepalived_conf import keepalived_files
from hashell.migration.export.origin import File, Origin
from hashell.migration.export.pacemaker_cib import for_pacemaker
from hashell.migration.notices import Messages


_NO_STATUS: Final = "  <status/>\n"
"""It would tell crm_verify that all nodes are lost."""
_REMOTE: Final = "Run pacemaker_remote there, and give all nodes the same /etc/pacemaker/authkey"
KEY_BYTES: Final = 256
"""As many as corosync-keygen writes."""


def corosync_files(origin: Origin, messages: Messages) -> tuple[File, ...]:
    """corosync.conf, its key, and Pacemaker's CIB."""
    ids = numbers_of(origin)
    conf = corosync_conf(origin, ids, messages)
    name_watched_links(origin.cib, messages)
    cib = for_pacemaker(origin.cib, ids, None if origin.arbiter is None else origin.arbiter.name, messages)
    for clash in name_clashes(cib, origin.remotes):
        messages.error(origin.file.at("nodes.remote"), clash)
    for name in origin.remotes:
        messages.notice(origin.file.at("nodes.remote"), f"{name} gets a connection resource. {_REMOTE}")
    cib = with_connections(cib, origin.remotes)
    return (
        File(path="corosync.conf", text=conf),
        File(path="authkey", mode=0o400, new_secret=KEY_BYTES),
        File(path="cib.xml", text=as_xml(cib).replace(_NO_STATUS, ""), mode=0o600),
    )


def _refuse_remotes(origin: Origin, software: str, messages: Messages) -> None:
    for name in origin.remotes:
        messages.error(origin.file.at("nodes.remote"), f"{software} has no remote nodes: cluster remove {name}")


def _heartbeat_files(origin: Origin, messages: Messages) -> tuple[File, ...]:
    _refuse_remotes(origin, "heartbeat", messages)
    name_watched_links(origin.cib, messages)
    return heartbeat_files(replace(origin, cib=with_ipaddr2(origin.cib)), messages)


def _keepalived_files(origin: Origin, messages: Messages) -> tuple[File, ...]:
    _refuse_remotes(origin, "keepalived", messages)
    return keepalived_files(replace(origin, cib=with_ipaddr2(origin.cib)), messages)


WRITERS: Final[dict[str, Callable[[Origin, Messages], tuple[File, ...]]]] = {
    "corosync": corosync_files,
    "pacemaker": corosync_files,
    "keepalived": _keepalived_files,
    "heartbeat": _heartbeat_files,
}
_PACEMAKER: Final = """\
On every node, stop hashelld for good: hashell cluster disable; hashell cluster stop
Copy corosync.conf and authkey to /etc/corosync on every node, and start corosync and pacemaker there.
When all nodes have joined, on one of them: cibadmin --replace --scope configuration --xml-file cib.xml"""
NEXT: Final = {
    "corosync": _PACEMAKER,
    "pacemaker": _PACEMAKER,
    "keepalived": """\
On every node, stop hashelld for good: hashell cluster disable; hashell cluster stop
Copy each node's file to its /etc/keepalived/keepalived.conf, check it with keepalived -t, and start keepalived.""",
    "heartbeat": """\
On every node, stop hashelld for good: hashell cluster disable; hashell cluster stop
Copy the files to /etc/ha.d on both nodes, and start heartbeat.""",
}
"""What comes after the export."""
