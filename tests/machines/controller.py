"""The management controller of a machine: `ipmi_sim` at 10.0.0.20N, which really switches the machine."""

from __future__ import annotations

import os
import selectors
import socket
import subprocess
import threading
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path

from tests.labs.hosts.bmc import EMULATION, LAN, PASSWORD, USER
from tests.machines.machine import DIES_WITH_US, Machine
from tests.machines.network import Link, ip
from tests.machines.timeline import Power


CHASSIS = Path(__file__).resolve().with_name("chassis")
PORT = 623
CLIENTS_KEPT = 20
_SESSIONLESS = bytes.fromhex("0600ff07 0600 00000000 00000000")
_GET_CIPHER_SUITES = 0x54
_ONLY_SUITE_3 = bytes.fromhex("00 01 c003014181")
"""Success, the channel, and the record of the suite: IPMI 2.0, section 22.15."""


def address_of(machine: Machine) -> str:
    return f"10.0.0.{200 + machine.number}"


@contextmanager
def unplugged(machine: Machine) -> Iterator[None]:
    """The machine and its controller have no power for the time. Packets for the controller get no answer at all."""
    machine.switch_off()
    machine.has_mains = False
    yield
    machine.has_mains = True
    machine.switch_on()


def cipher_suites(packet: bytes) -> bytes | None:
    """The answer to Get Channel Cipher Suites. ipmi_sim gives none, and ipmitool would wait ten seconds each time."""
    request = packet.removeprefix(_SESSIONLESS)[2:]
    if not packet.startswith(_SESSIONLESS) or len(request) < 6 or request[5] != _GET_CIPHER_SUITES:
        return None
    head = bytes((request[3], request[1] + 4))
    body = bytes((request[0], request[4], request[5])) + _ONLY_SUITE_3
    message = b"".join(part + bytes((-sum(part) & 0xFF,)) for part in (head, body))
    return _SESSIONLESS + len(message).to_bytes(2, "little") + message


@contextmanager
def controller(machine: Machine, folder: Path) -> Iterator[None]:
    """The controller answers for the time, also while its machine is off."""
    folder.mkdir()
    inner = f"127.0.0.{200 + machine.number}"
    names = {"name": machine.name, "number": machine.number, "user": USER, "password": PASSWORD}
    (folder / "lan").write_text(LAN.format(address=inner, chassis=CHASSIS, supply=folder, **names))
    (folder / "board").write_text(EMULATION)
    ip(f"address add {address_of(machine)}/24 dev {Link.LAN}")
    for name in ("questions", "answers"):
        os.mkfifo(folder / name)
    with ExitStack() as stack:
        log = stack.enter_context((folder / "log").open("wb"))
        words = [*DIES_WITH_US, "ipmi_sim", "-n", "-c", "lan", "-f", "board", "-s", "."]
        process = subprocess.Popen(words, cwd=folder, stdin=subprocess.DEVNULL, stdout=log, stderr=log, process_group=0)
        stack.callback(process.wait)
        stack.callback(process.kill)
        relay = _Relay(machine, folder, inner)
        stack.callback(relay.close)
        yield


class _Relay:
    """Passes packets between the network and ipmi_sim, and carries out what that asks of the chassis."""

    def __init__(self, machine: Machine, folder: Path, inner: str) -> None:
        self._machine = machine
        self._folder = folder
        self._inner = inner
        self._outer = socket.socket(type=socket.SOCK_DGRAM)
        self._outer.bind((address_of(machine), PORT))
        self._questions = os.open(folder / "questions", os.O_RDWR)
        self._clients: dict[tuple[str, int], socket.socket] = {}
        self._selector = selectors.DefaultSelector()
        self._selector.register(self._outer, selectors.EVENT_READ)
        self._selector.register(self._questions, selectors.EVENT_READ)
        self._thread = threading.Thread(target=self._serve, daemon=True)
        self._thread.start()

    def close(self) -> None:
        os.write(self._questions, b"end\n")
        self._thread.join()
        os.close(self._questions)
        for each in (self._selector, self._outer, *self._clients.values()):
            each.close()

    def _serve(self) -> None:
        while True:
            key, _ = self._selector.select()[0]
            if key.fileobj == self._questions:
                question = os.read(self._questions, 100).decode().split()
                if "end" in question:
                    return
                (self._folder / "answers").write_text(self._chassis(question))
                continue
            with suppress(ConnectionError):  # ipmi_sim does not listen yet.
                if key.fileobj is self._outer:
                    self._pass_in(*self._outer.recvfrom(2000))
                else:
                    self._outer.sendto(self._clients[key.data].recv(2000), key.data)

    def _pass_in(self, packet: bytes, client: tuple[str, int]) -> None:
        if not self._machine.has_mains:
            return
        if answer := cipher_suites(packet):
            self._outer.sendto(answer, client)
            return
        if client not in self._clients:
            if len(self._clients) == CLIENTS_KEPT:
                oldest = self._clients.pop(next(iter(self._clients)))
                self._selector.unregister(oldest)
                oldest.close()
            self._clients[client] = socket.socket(type=socket.SOCK_DGRAM)
            self._clients[client].connect((self._inner, PORT))
            self._selector.register(self._clients[client], selectors.EVENT_READ, client)
        self._clients[client].send(packet)

    def _chassis(self, question: list[str]) -> str:
        match question:
            case ["get", "power"]:
                return f"power:{int(self._machine.is_on)}\n"
            case ["set", "power", "0"]:
                self._machine.switch_off(Power.FENCED)
            case ["set", "power", "1"]:
                self._machine.switch_on()
        return ""
