"""The words in which a recipe states its preconditions. Each names a fixed check; none runs what a recipe says."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import Final

import msgspec

from hashell.cluster.recipes import cluster_checks, drbd, node_checks, postgresql, setting_tests
from hashell.cluster.recipes.facts import Facts
from hashelld.model.wording import stated


class Term(msgspec.Struct, frozen=True):
    """One kind of precondition. Its checks get the arguments after their first parameter."""

    usage: str
    """Its arguments."""
    says: str | Callable[[Sequence[str]], str]
    """What must hold; {0} and {1} stand for the arguments."""
    advice: str = ""
    """What to do if it does not hold, unless the recipe says it."""
    in_cluster: Callable[..., None] | None = None
    on_node: Callable[..., str | None] | None = None
    between_nodes: Callable[..., None] | None = None
    """Gets what `on_node` returned on each node; None for a node that could not tell."""
    takes: Callable[[Sequence[str]], bool] | None = None
    """Are these its arguments? By default, one for each word of `usage`."""

    def accepts(self, arguments: Sequence[str]) -> bool:
        """Are these its arguments?"""
        return self.takes(arguments) if self.takes else len(arguments) == len(self.usage.split())

    def sentence(self, arguments: Sequence[str]) -> str:
        """What must hold."""
        return self.says.format(*arguments) if isinstance(self.says, str) else self.says(arguments)


TERMS: Final = {
    "fencing": Term(
        "",
        "fencing is enabled, and every node can be fenced",
        "configure a device for each node, and stonith-enabled=true: see man hashell-fencing",
        in_cluster=cluster_checks.fencing,
    ),
    "nodes": Term("COUNT", "the cluster has at least {0} nodes", "add nodes first", in_cluster=cluster_checks.nodes),
    "spare-standby": Term(
        "COUNT",
        "a primary and {0} of its standbys are left after the loss of a node",
        "add nodes first",
        in_cluster=cluster_checks.spare_standby,
    ),
    "address": Term(
        "IP [BITS]",
        lambda words: f"{'/'.join(filter(None, words))} is in a network of every node, and no resource or node has it",
        "choose a free address in a network of all nodes, and give no netmask but that network's",
        in_cluster=cluster_checks.address,
        on_node=node_checks.address,
        takes=lambda words: len(words) in (1, 2),
    ),
    "agent": Term("AGENT", "the agent {0} is installed", "install it on every node", on_node=node_checks.agent),
    "program": Term(
        "PROGRAM…",
        lambda names: stated(names, "is installed"),
        "install it on every node",
        on_node=node_checks.program,
        takes=bool,
    ),
    "driver": Term("FSTYPE", "the kernel has {0}", "boot a kernel that has it", on_node=node_checks.driver),
    "file": Term("PATH", "the file {0} exists", "create it, or name another", on_node=node_checks.file),
    "folder": Term("PATH", "the directory {0} exists", "create it, or name another", on_node=node_checks.folder),
    "no-file": Term("PATH", "{0} does not exist", "remove it", on_node=node_checks.no_file),
    "file-on-all-but-one": Term(
        "PATH", "{0} exists on all nodes but one", on_node=Facts.kind, between_nodes=node_checks.all_but_one
    ),
    "unit-off": Term(
        "UNIT",
        "systemd neither runs {0} nor starts it at boot",
        "only the cluster may start it: systemctl disable --now {0}",
        on_node=node_checks.unit_off,
    ),
    "disk": Term(
        "DEVICE FSTYPE",
        "{0} is the same block device on every node, holds {1}, and is neither mounted nor in /etc/fstab",
        "name a disk that all nodes see and that has its file system; unmount it, and take it out of /etc/fstab",
        in_cluster=cluster_checks.disk,
        on_node=node_checks.disk,
        between_nodes=node_checks.same_disk,
    ),
    "setting": Term(
        "postgresql|mariadb|redis FILE NAME set|unset|is|is-not|has|covers|awaits [VALUE…] [or NAME …]",
        setting_tests.sentence,
        on_node=setting_tests.check,
        takes=setting_tests.is_valid,
    ),
    "by-hand": Term("TEXT", "{0}", in_cluster=cluster_checks.by_hand),
    "booth-user": Term(
        "",
        "the user hacluster can run crm_ticket",
        "it must exist, belong to haclient, and be able to run hashell's Python: see man hashell-sites",
        on_node=node_checks.booth_user,
    ),
    "booth-delays": Term(
        "FILE",
        "each ticket in {0} that can expire has an acquire-after",
        "set it below each ticket, to more seconds than the services need to stop: see TIMERS in man hashell-sites",
        on_node=node_checks.booth_delays,
    ),
    "postgresql-off": Term(
        "DIRECTORY",
        "systemd does not start the server of {0} at boot",
        "only the cluster may start it: write manual into {0}/start.conf, or disable postgresql.service",
        on_node=postgresql.not_at_boot,
    ),
    "postgresql-copies": Term(
        "DIRECTORY",
        "{0} holds a copy of the same database on every node",
        "keep the data of the first primary, and replace that of the other nodes by its pg_basebackup",
        on_node=postgresql.system_identifier,
        between_nodes=postgresql.copies,
    ),
    "postgresql-primary": Term(
        "DIRECTORY NODE",
        "{0} holds the data of a primary on {1}",
        "name the node that has the data",
        in_cluster=postgresql.known_node,
        on_node=postgresql.primary,
    ),
    "postgresql-replication": Term(
        "FILE",
        "the pg_hba.conf of {0} lets other nodes replicate",
        "add a line 'host replication USER NETWORK METHOD'",
        on_node=postgresql.replication_allowed,
    ),
    "postgresql-not-from-itself": Term(
        "FILE IP",
        "the pg_hba.conf of {0} rejects replication from {1} and from the node itself",
        "put 'host replication all ADDRESS/32 reject' before it, for {1} and for the node's own address",
        on_node=postgresql.not_from_itself,
    ),
    "drbd-module": Term(
        "", "the kernel has DRBD 8.4 or 9", "boot a kernel that has it, or install the module", on_node=drbd.module
    ),
    "drbd-resource": Term(
        "RESOURCE",
        "the cluster has two nodes, and the DRBD resource {0} is configured alike on both",
        "both nodes need the same file in /etc/drbd.d, with their names: see man hashell-drbd",
        in_cluster=drbd.two_nodes,
        on_node=drbd.resource,
        between_nodes=drbd.same_resource,
    ),
    "drbd-synchronous": Term(
        "RESOURCE",
        "{0} uses protocol C, and allows only one primary",
        "in its section net, set 'protocol C;' and remove allow-two-primaries; then run drbdadm adjust {0}",
        on_node=drbd.synchronous,
    ),
    "drbd-fencing": Term(
        "RESOURCE SOFTWARE",
        "{0} has 'fencing resource-and-stonith', and the fence and unfence handlers for its kernel module",
        "otherwise an outdated copy can be promoted: correct the file on both nodes, and run drbdadm adjust {0}",
        on_node=drbd.fencing,
    ),
    "drbd-data": Term(
        "RESOURCE",
        "the disks of {0} have metadata, and one copy is up to date",
        "create the metadata and make the first sync: see man hashell-drbd",
        on_node=drbd.data,
        between_nodes=drbd.one_good_copy,
    ),
    "drbd-device": Term(
        "RESOURCE DEVICE DIRECTORY",
        "{1} is a device of {0} and is not mounted, and /etc/fstab mounts neither it, nor its disk, nor {2}",
        "name the device that drbdadm sh-dev {0} prints; unmount it, and take it out of /etc/fstab",
        in_cluster=drbd.device_unused,
        on_node=drbd.device,
    ),
}
