"""Asks one fencing device from this machine. Only `status`, `list` and `monitor` are ever run."""

from __future__ import annotations

from collections.abc import Mapping
from functools import cached_property
from typing import Final

from msgspec.structs import replace

from hashell.client.device_calls import DeviceCaller
from hashell.client.port import Ended, Endpoint, Programs, Transport
from hashell.client.secret_files import KEPT_BY_PACEMAKER, PACEMAKERS_SECRETS
from hashell.configuration.agents import cause_of
from hashell.errors import Refused
from hashell.files import read_file
from hashell.outcomes.fencing import PowerState
from hashelld.agents.fence import STATUS_OFF, STATUS_ON
from hashelld.agents.fence_errors import fails_at_login
from hashelld.agents.outlet import listed_in
from hashelld.config.sbd_file import given_disks
from hashelld.model.agents.abilities import is_board
from hashelld.model.agents.device import disks_in, disks_parameter
from hashelld.takeover.devices import Device
from hashelld.takeover.hosts import Check


ACTIONS: Final = ("list", "status", "monitor")
_STATES: Final = {STATUS_ON: PowerState.ON, STATUS_OFF: PowerState.OFF}

Said = tuple[PowerState, str]
"""The state, and why it is neither on nor off."""


class Asker:
    """One device, which is asked about one node after the other: many take only one login at a time."""

    def __init__(
        self, programs: Programs, caller: DeviceCaller, endpoint: Endpoint | None, *, is_pacemaker: bool
    ) -> None:
        self._programs = programs
        self._caller = caller
        self._endpoint = endpoint
        self._is_pacemaker = is_pacemaker
        self.lost_disks: dict[str, tuple[str, ...]] = {}
        """For each node, the SBD disks without which the device has answered."""
        self._of_device: dict[str, Ended] = {}
        self._silence: Ended | None = None
        """The call that had no result. Further ones would only take as long."""

    def ask(self, device: Device, node: str) -> Said:
        """What the device says about a node."""
        try:
            return self._ask(device, node)
        except Refused as refusal:
            return PowerState.NOT_ASKED, str(refusal).removesuffix(".")

    def _ask(self, device: Device, node: str) -> Said:
        is_open = Check.STATUS in device.checks
        if Check.LIST in device.checks:
            ended = self._call(device, "list", node)
            names = listed_in(ended.out) if ended.code == 0 else None
            if names is None and not is_open:
                return PowerState.FAILED, f"it does not list its nodes: {self._why(device, ended)}"
            if names is not None and device.plug.lower() not in names:
                return PowerState.NOT_ITS_NODE, f"its list does not have {device.plug}"
            is_open = names is None
        said = self._state(device, node, is_open=is_open)
        is_used_anyway = said[0] is PowerState.FAILED and not (is_open or self._is_pacemaker) and self._silence is None
        return (self._by_most_disks(device, node) or said) if is_used_anyway else said

    def _by_most_disks(self, device: Device, node: str) -> Said | None:
        """The agents of SBD fail a question if one disk is lost, but a pill needs only most of them. So ask each."""
        name = disks_parameter(device.agent.type, device.parameters)
        if not name:
            return None
        disks = disks_in(device.parameters.get(name, "")) or given_disks(self._caller.around.environment)
        if len(disks) < 3:
            return None
        singles = {disk: replace(device, parameters=device.parameters | {name: disk}, checks=()) for disk in disks}
        states = {
            disk: Asker(self._programs, self._caller, None, is_pacemaker=False).ask(one, node)[0]
            for disk, one in singles.items()
        }
        lost = [disk for disk, state in states.items() if state is PowerState.FAILED]
        answers = set(states.values()) - {PowerState.FAILED}
        if not lost or 2 * len(lost) >= len(disks) or len(answers) > 1:
            return None
        self.lost_disks[node] = tuple(lost)
        return answers.pop(), ""

    def _state(self, device: Device, node: str, *, is_open: bool) -> Said:
        """`is_open`: it is not known yet whether the device is for this node."""
        # The exit code of another action in the place of `status` need not be a state.
        if not device.tells_status or device.parameters.get("pcmk_status_action", "status") != "status":
            ended = self._call(device, "monitor", node)
            is_working = ended.code == 0
            return (
                (PowerState.WORKING, "it cannot report the state of a node")
                if is_working
                else (PowerState.FAILED, self._why(device, ended))
            )
        ended = self._call(device, "status", node)
        if ended.code is not None and ended.code in _STATES:
            return _STATES[ended.code], ""
        if is_open and self._call(device, "monitor", node).code == 0:
            return PowerState.NOT_ITS_NODE, _said(device, ended)
        if self._fails_only_for_plug(device, node, ended):
            return (
                PowerState.FAILED,
                f"it answers, but reports no state for the plug {device.plug}: {_said(device, ended)}",
            )
        return PowerState.FAILED, self._why(device, ended)

    def _fails_only_for_plug(self, device: Device, node: str, ended: Ended) -> bool:
        """Does the monitor work? A login that has failed is not repeated: the device might lock the account."""
        if self._endpoint is None or is_board(device.agent.type, device.abilities, device.parameters):
            return False
        if fails_at_login(device.agent.type, ended.out, ended.err) or "pcmk_monitor_action" in device.parameters:
            return False
        return self._call(device, "monitor", node).code == 0

    def _why(self, device: Device, ended: Ended) -> str:
        """The cause of a failure. Agents have the same words for a wrong password, address and certificate."""
        said = _said(device, ended)
        if self._endpoint is None:
            return said
        is_ssh = self._endpoint.transport is Transport.SSH
        if fails_at_login(device.agent.type, ended.out, ended.err):
            suspects = "the user, its password or key, and the host key" if is_ssh else "the user and the password"
            return self._flaw or f"{self._endpoint} answers, but the login fails: check {suspects}"
        if self._flaw:
            return f"{self._flaw} ({said})"
        if ended.is_late:
            guess = ": it is slow, or refuses the password or key" if is_ssh else ""
            return f"{said}, although {self._endpoint} answers{guess}"
        return said

    @cached_property
    def _flaw(self) -> str:
        assert self._endpoint is not None
        return self._programs.endpoint_flaw(self._endpoint)

    def _call(self, device: Device, action: str, node: str) -> Ended:
        if action in self._of_device:
            return self._of_device[action]
        if self._silence is not None:
            return self._silence
        parameters = _with_pacemakers_secrets(device.id, device.parameters) if self._is_pacemaker else device.parameters
        call = self._caller.check(device.agent, parameters, action, node, device.timeout_ms(action))
        ended = self._programs.run_agent(call)
        if ended.code is None:
            self._silence = ended
        elif action != "status":
            self._of_device[action] = ended
        return ended


def _said(device: Device, ended: Ended) -> str:
    return cause_of(device.agent, ended).removesuffix(".") or f"the agent ended with {ended.code}"


def _with_pacemakers_secrets(device: str, parameters: Mapping[str, str]) -> dict[str, str]:
    """`cibsecret` keeps a value in a file on each node."""
    return {
        name: read_file(f"{PACEMAKERS_SECRETS}/{device}/{name}").rstrip() if value == KEPT_BY_PACEMAKER else value
        for name, value in parameters.items()
    }
