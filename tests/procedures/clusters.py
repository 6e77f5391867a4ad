"""The clusters of the walk: a pair, and one thing more. Each is made with the commands of the manual."""

from __future__ import annotations

from enum import StrEnum

from tests.labs.stacks.hashelld import FENCING
from tests.procedures.site import DISKS, HERE, PASSWORD, Site


EXTRA = "extra"
"""The host of the arbiter, or the remote node."""
WATCHDOG = ("--watchdog", "/dev/null", "--watchdog-timeout", "20s")
SERVICE = f"""\
primitive app ocf:test:Single params password={PASSWORD} op monitor interval=10s
op_defaults timeout=120s
rsc_defaults resource-stickiness=1000
location first-on-node2 app 1: node2
"""
NEEDS_TICKET = "rsc_ticket app-with-site site: app loss-policy=fence\n"


class Cluster(StrEnum):
    SBD = "sbd"
    DISK = "disk"
    ARBITER = "arbiter"
    REMOTE = "remote"
    TICKET = "ticket"

    @property
    def hosts(self) -> tuple[str, ...]:
        return ("node1", "node2", EXTRA) if self in (Cluster.ARBITER, Cluster.REMOTE) else ("node1", "node2")


def init_words(site: Site, cluster: Cluster) -> tuple[str, ...]:
    options = {
        Cluster.SBD: ("--sbd-device", ";".join(DISKS), *WATCHDOG),
        Cluster.ARBITER: ("--arbiter", EXTRA),
        Cluster.REMOTE: ("--remote", EXTRA),
    }
    nodes = map(site.named, cluster.hosts)
    return ("cluster", "init", *nodes, "--name", "shop", "--ssh", "--timers", "vm", *options.get(cluster, ()))


def found(site: Site, cluster: Cluster) -> None:
    """Make the cluster, with fencing and with a service on node2 that needs a secret."""
    site.carry_out(*init_words(site, cluster))
    if cluster is Cluster.REMOTE:
        site.members += [EXTRA]
    site.arbiter = EXTRA if cluster is Cluster.ARBITER else ""
    site.await_whole()
    fencing = "" if cluster is Cluster.SBD else FENCING
    ticket = NEEDS_TICKET if cluster is Cluster.TICKET else ""
    site.configure(fencing + SERVICE + ticket, HERE)
    site.give("--wait", "resource", "secret", "app", "stash", "password").ok()
    if cluster is Cluster.DISK:
        site.carry_out("cluster", "quorum", "set", "disk", str(site.shared / "quorum-disk"), is_shown=True)
    if cluster is Cluster.TICKET:
        site.give("cluster", "ticket", "grant", "site").ok()
    site.await_service("node2")
    site.await_whole()
