"""Moves the store of a daemon away, on a machine that gets another one."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Final

from hashell.cluster.service import PLAIN, Service
from hashell.cluster.ssh.script import Script
from hashell.session.restore_mark import MARK_NAME


IS_BUSY: Final = Script.beside(__file__, "is_busy.sh")
_SET_ASIDE: Final = Script.beside(__file__, "set_aside.sh").given(mark_name=MARK_NAME)


def setting_aside(states: Iterable[str], aside: str, service: Service = PLAIN, *, replaces: bool = False) -> Script:
    """Keep the daemon from starting at boot, and move the stores into a folder of this name beside them.

    `replaces`: a store that is there already is deleted.
    """
    return IS_BUSY.given(unit=service.unit) + _SET_ASIDE.given(states=list(states), aside=aside, replaces=replaces)
