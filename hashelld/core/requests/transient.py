"""Agents' commands for transient attributes. Their answers may have to wait for other nodes."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from typing import TYPE_CHECKING, Final

from hashelld.agents.shims.requests import ERROR, NO_SUCH, NOT_FOUND, Get, Set, Style
from hashelld.core.events import ClientAsked
from hashelld.model.ids import Millis, NodeId
from hashelld.wire.attributes import Reading
from hashelld.wire.client import AgentTold, Answer, Done, FenceNode, Refused, SetAttribute


if TYPE_CHECKING:
    from hashelld.core.machines import Machines


_TERMINATE: Final = "terminate"
"""DRBD's handlers and SAPHanaSR's hooks set this attribute of a node to have it fenced."""
_NO: Final = frozenset({"0", "false", "no", "off", "n"})
_Reply = Callable[[Answer], None]


def done(change: SetAttribute, refusal: str) -> Done | Refused:
    """The answer to a change."""
    if refusal:
        return Refused("invalid", refusal)
    return Done(f"{change.name} of {change.node} is {'deleted' if change.value is None else change.value}")


class TransientCommands:
    """Carries out `crm_attribute --lifetime reboot` and `attrd_updater`."""

    def __init__(self, machines: Machines) -> None:
        self._machines = machines
        self._shared = machines.attributes

    def begin(self, now: Millis, event: ClientAsked, wish: Get | Set) -> FenceNode | None:
        """Answer the agent, now or later; or return the request to carry out instead."""
        reply = partial(self._machines.clients.reply, event.client, event.ticket, is_prompt=True)
        node = NodeId(wish.slot.owner) or self._machines.state.node
        if self._shared.questions.is_full:
            reply(AgentTold(ERROR, err="too many commands wait for other nodes; try again\n"))
        elif isinstance(wish, Get):
            nodes = self._machines.state.configured if wish.is_everywhere else (node,)
            self._shared.read(now, nodes, wish.slot.name, partial(self._on_read, wish, reply))
        elif wish.slot.name == _TERMINATE and wish.value and wish.value.lower() not in _NO:
            return FenceNode(node)
        else:
            change = SetAttribute(node=node, name=wish.slot.name, value=wish.value, delay_ms=wish.delay_ms)
            self._shared.write(now, change, lambda refusal: reply(done(change, refusal)), is_private=wish.is_private)
        return None

    def _on_read(self, wish: Get, reply: _Reply, now: Millis, found: dict[NodeId, Reading]) -> None:
        if wish.style is not Style.QUOTED:
            reply(_effective(wish, next(iter(found.values()))))
        elif wish.is_everywhere or any(one.is_known for one in found.values()):
            reply(_newest(wish, {node: one for node, one in found.items() if one.is_known}))
        else:
            # `attrd_updater` prints an empty value if any other node knows the name.
            def on_all(_now: Millis, everywhere: dict[NodeId, Reading]) -> None:
                reply(_newest(wish, found if any(one.is_known for one in everywhere.values()) else {}))

            self._shared.read(now, self._machines.state.configured, wish.slot.name, on_all)


def _effective(wish: Get, reading: Reading) -> AgentTold:
    """The answer of `crm_attribute`, which sees what plans see."""
    value = wish.default if reading.effective is None else reading.effective
    if value is None:
        return AgentTold(NOT_FOUND, err=f"crm_attribute: Error performing operation: {NO_SUCH}\n")
    return AgentTold(out=wish.line("", value))


def _newest(wish: Get, found: dict[NodeId, Reading]) -> AgentTold:
    """The answer of `attrd_updater`, which also sees private attributes and those whose delay is not over."""
    if not found:
        text = f"Could not query value of {wish.slot.name}: attribute does not exist"
        return AgentTold(NOT_FOUND, err=f"attrd_updater: {text}\n")
    return AgentTold(out="".join(wish.line(node, one.newest or "") for node, one in found.items()))
