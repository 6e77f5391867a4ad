"""Ask a running demo to switch its nodes. The demo is to them what systemd, power and cables are to real ones."""

from __future__ import annotations

import os
from socket import AF_UNIX, SOCK_STREAM, socket
from typing import Final, Literal

import msgspec

from hashell.client.demo_folder import CONTROL
from hashell.errors import Refused, TimedOut, Unreachable
from hashelld.wire.undecodable import UNDECODABLE


ANSWER_S: Final = 600.0
"""A daemon that is stopped moves its resources away first."""
LINE_BUFFER_BYTES: Final = 1 << 16

Verb = Literal["look", "start", "stop", "crash", "off", "on", "cut", "revive", "reboot"]
"""start, stop and crash concern the daemon; off and on the power; cut the network; revive undoes any of them.

reboot is stop, off and on in one order, so that it is completed also if the shell is interrupted.
"""
State = Literal["running", "cut off", "stopped", "booting", "off"]


class Order(msgspec.Struct, frozen=True):
    """What the demo is to do."""

    verb: Verb
    node: str = ""
    pid: int = 0
    """The process that asks. It gets its answer even if it belongs to a node that is switched off."""


class Report(msgspec.Struct, frozen=True):
    """The states of all nodes afterwards, or why the order was not carried out."""

    states: dict[str, State]
    error: str = ""


def order(demo: str, verb: Verb, node: str = "") -> dict[str, State]:
    """Have the demo in this folder do something, wait until it has, and return the states of its nodes."""
    with socket(AF_UNIX, SOCK_STREAM) as connection:
        connection.settimeout(ANSWER_S)
        try:
            connection.connect(f"{demo}/{CONTROL}")
            connection.sendall(msgspec.json.encode(Order(verb, node, os.getpid())) + b"\n")
            with connection.makefile("rb") as answers:
                report = msgspec.json.decode(answers.readline(LINE_BUFFER_BYTES), type=Report)
        except TimeoutError:
            raise TimedOut(f"The demo did not answer within {ANSWER_S:g} s.") from None
        except (OSError, *UNDECODABLE):
            raise Unreachable("The demo has ended. Start a new one with hashell demo.") from None
    if report.error:
        raise Refused(report.error)
    return report.states
