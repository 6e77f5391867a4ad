"""The two cluster stacks between which a cluster moves: how a node stops and starts them."""

from __future__ import annotations

from typing import Final

import msgspec

from hashell.cluster.service import PLAIN, Service, service_line
from hashell.settings import HASHELLD, PACEMAKER
from hashelld.config.instances import state_path
from hashelld.config.tables import SYSTEM_STATE


class Stack(msgspec.Struct, frozen=True, kw_only=True):
    """A cluster stack, with its command lines for one node; all of them can be repeated."""

    name: str
    """As `--cluster` takes it."""
    title: str
    stop: str
    """Stop it now, and do not start it at boot."""
    has_arbiter: bool = False
    """Does it also run on the node that only votes?"""
    start: str
    """Start it now and at every boot, with the new configuration in standard input if it needs one."""
    runs: str
    """Succeeds while any part of it runs."""
    remote: Stack | None = None
    """What runs on a remote node, if that is another program. Such a node is reached through a connection resource."""


_CIB: Final = "/var/lib/pacemaker/cib"
PACEMAKER_STACK: Final = Stack(
    name=PACEMAKER,
    title="Pacemaker",
    stop=(
        # An enabled quorum device would start corosync at the next boot.
        "systemctl disable --now pacemaker corosync"
        " && if systemctl is-enabled --quiet corosync-qdevice 2>/dev/null; then"
        " systemctl disable --now corosync-qdevice; fi"
    ),
    start=(
        # The configuration has to be there at the first moment: an old one would not say that nobody may act yet.
        f"systemctl is-active --quiet pacemaker || {{ rm -f {_CIB}/cib.xml.sig {_CIB}/cib.xml"
        f" && (umask 077 && cat >{_CIB}/cib.xml)"
        f" && chown hacluster:haclient {_CIB}/cib.xml"
        " && systemctl enable --now corosync pacemaker"
        " && if grep -q '^[[:space:]]*device' /etc/corosync/corosync.conf; then"
        " systemctl enable --now corosync-qdevice; fi; }"
    ),
    runs="systemctl is-active --quiet pacemaker || systemctl is-active --quiet corosync",
    remote=Stack(
        name=PACEMAKER,
        title="Pacemaker Remote",
        # It is stopped after the full nodes. Then nobody is there to stop its resources, and it ends at once.
        stop="systemctl disable --now pacemaker_remote",
        start="systemctl enable --now pacemaker_remote",
        runs="systemctl is-active --quiet pacemaker_remote || pidof pacemaker-remoted >/dev/null",
    ),
)


def hashelld_stack(service: Service) -> Stack:
    """hashelld on a machine where it is this service."""
    state = state_path(service.instance) if service.instance else SYSTEM_STATE
    return Stack(
        name=HASHELLD,
        title="hashelld",
        stop=f"systemctl disable --now {service.unit}",
        has_arbiter=True,
        start=(
            # A store of an earlier cluster would bring back its configuration, and with it the right to act.
            f"systemctl is-active --quiet {service.unit} || {{ for old in {state}/hashelld.sqlite*; do"
            f' [ ! -e "$old" ] || mv "$old" "{state}/before-move-${{old##*/}}" || exit 1; done;'
            f" {service_line('enable --now', service)}; }}"
        ),
        runs=f"systemctl is-active --quiet {service.unit}",
    )


HASHELLD_STACK: Final = hashelld_stack(PLAIN)
