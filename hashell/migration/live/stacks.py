"""The two cluster stacks between which a cluster moves: how a node stops and starts them."""

from __future__ import annotations

from typing import Final

import msgspec

from hashell.cluster.service import PLAIN, Service, service_script
from hashell.cluster.ssh.script import Script
from hashell.settings import HASHELLD, PACEMAKER


_SYSTEMCTL: Final = Script.beside(__file__, "systemctl.sh")
_HAS_ENDED: Final = Script.beside(__file__, "has_ended.sh")
_LIFT_GUARD: Final = Script.beside(__file__, "lift_guard.sh")
_SET_STORE_ASIDE: Final = Script.beside(__file__, "set_store_aside.sh")


class Stack(msgspec.Struct, frozen=True, kw_only=True):
    """A cluster stack, with its scripts for one node; all of them can be repeated."""

    name: str
    """As `--cluster` takes it."""
    title: str
    units: tuple[str, ...]
    program: str = ""
    """A part of it that may also run without its unit."""
    stop: Script
    """Stop it now, and do not start it at boot."""
    start: Script
    """Start it now and at every boot."""
    takes_cib: bool = False
    """Does `start` need the new configuration?"""
    has_arbiter: bool = False
    """Does it also run on the node that only votes?"""
    remote: Stack | None = None
    """What runs on a remote node, if that is another program. Such a node is reached through a connection resource."""

    @property
    def stop_text(self) -> str:
        """What `stop` does, for people."""
        return f"systemctl disable --now {' '.join(self.units)}"

    @property
    def end_check(self) -> Script:
        """Fails while any part of it runs."""
        return has_ended(self.title, self.units, self.program)

    def start_with(self, cib: str) -> Script:
        """`start`, with this configuration if it needs one."""
        content = cib.encode()
        return self.start.given(cib=content, size=len(content)) if self.takes_cib else self.start


def systemctl(*words: str) -> Script:
    """The script that runs systemctl with these arguments."""
    return _SYSTEMCTL.given(words=words)


def has_ended(title: str, units: tuple[str, ...], program: str) -> Script:
    """The script that fails while one of these units is active, or this program runs."""
    return _HAS_ENDED.given(title=title, units=units, program=program)


PACEMAKER_STACK: Final = Stack(
    name=PACEMAKER,
    title="Pacemaker",
    units=("pacemaker", "corosync"),
    stop=Script.beside(__file__, "stop_pacemaker.sh"),
    start=Script.beside(__file__, "start_pacemaker.sh"),
    takes_cib=True,
    remote=Stack(
        name=PACEMAKER,
        title="Pacemaker Remote",
        units=("pacemaker_remote",),
        program="pacemaker-remoted",
        # It is stopped after the full nodes. Then nobody is there to stop its resources, and it ends at once.
        stop=systemctl("disable", "--now", "pacemaker_remote"),
        start=systemctl("enable", "--now", "pacemaker_remote"),
    ),
)


def hashelld_stack(service: Service) -> Stack:
    """hashelld on a machine where it is this service."""
    return Stack(
        name=HASHELLD,
        title="hashelld",
        units=(service.unit,),
        stop=service_script("disable --now", service) + _LIFT_GUARD,
        start=_SET_STORE_ASIDE.given(unit=service.unit, state=service.state) + service_script("enable --now", service),
        has_arbiter=True,
    )


HASHELLD_STACK: Final = hashelld_stack(PLAIN)
