"""Pings: with sockets if the system allows them, else with a program."""

from __future__ import annotations

import socket
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

from hashelld.core.events import PingAnswered
from hashelld.io.pinging import KINDS, Echo, Pinger, ProgramEcho, SocketEcho, number_of, packet
from hashelld.model.ids import Millis
from tests.io.build import until
from tests.io.network import in_own_network, ip


TOKEN = b"12345678"


@contextmanager
def closing(echo: Echo) -> Iterator[Echo]:
    try:
        yield echo
    finally:
        echo.close()


def test_a_request_has_a_checksum_and_an_answer_has_its_number() -> None:
    made = packet(8, 258, TOKEN)
    words = [int.from_bytes(made[at : at + 2]) for at in range(0, len(made), 2)]
    total = sum(words)
    assert (total & 0xFFFF) + (total >> 16) == 0xFFFF
    assert number_of(b"\0" + made[1:], 0, TOKEN) == 258
    assert number_of(made, 0, TOKEN) is None
    assert number_of(b"\0" + made[1:], 0, b"87654321") is None
    assert number_of(b"\0" + made[1:9], 0, TOKEN) is None


def both_answer(address: str, kind: socket.SocketKind) -> None:
    answered: list[Millis] = []
    with closing(SocketEcho(address, kind)) as echo:
        echo.ask(17)
        echo.ask(18)
        until(lambda: bool(answered.extend(echo.answers()) or len(answered) == 2))
    assert answered == [17, 18]


@pytest.mark.needs("root", "ip")
@pytest.mark.parametrize("address", ["127.0.0.1", "::1"])
@pytest.mark.parametrize("kind", KINDS)
def test_loopback_answers(address: str, kind: socket.SocketKind) -> None:
    if ":" in address and not _has_ipv6():
        pytest.skip("no IPv6 here")
    in_own_network(lambda: both_answer(address, kind))


@pytest.mark.needs("root", "ip")
def test_pings_go_on_after_the_node_has_changed_its_address() -> None:
    def check() -> None:
        ip("address add 10.9.0.2/32 dev lo")
        pinger = Pinger()
        for now, source in enumerate(("10.9.0.1", "10.9.0.11")):
            ip(f"address add {source}/32 dev lo")
            ip(f"route replace local 10.9.0.2 dev lo src {source} table local")
            pinger.ask(now, ("10.9.0.2",))
            until(lambda now=now: PingAnswered("10.9.0.2", now) in pinger.on_ready())
            ip(f"address delete {source}/32 dev lo")
        pinger.close()

    in_own_network(check)


def _has_ipv6() -> bool:
    with socket.socket(socket.AF_INET6, socket.SOCK_DGRAM) as opened:
        try:
            opened.bind(("::1", 0))
        except OSError:
            return False
    return True


@pytest.mark.parametrize(("code", "expected"), [(0, [5, 9]), (1, [])])
def test_the_program_ping_is_used_if_no_socket_is_allowed(tmp_path: Path, code: int, expected: list[Millis]) -> None:
    program = tmp_path / "ping"
    program.write_text(f"#!/bin/sh\nexit {code}\n")
    program.chmod(0o755)
    answered: list[Millis] = []
    echo = ProgramEcho("192.0.2.1", str(program))
    with closing(echo):
        for now in (5, 9):
            echo.ask(now)
            echo.ask(now + 1)
            until(lambda: bool(answered.extend(echo.answers()) or echo.fileno() == -1))
    assert answered == expected


def test_without_the_program_ping_there_is_no_answer() -> None:
    echo = ProgramEcho("192.0.2.1", "/nowhere/ping")
    echo.ask(1)
    assert (list(echo.answers()), echo.fileno()) == ([], -1)


@pytest.mark.needs("root", "ip")
def test_a_pinger_reports_only_addresses_that_answered() -> None:
    def check() -> None:
        pinger = Pinger()
        heard: list[PingAnswered] = []
        try:
            pinger.ask(3, ("127.0.0.1", "240.0.0.1"))
            pinger.ask(4, ("127.0.0.1", "240.0.0.1"))
            until(lambda: bool(heard.extend(pinger.on_ready()) or len(heard) == 2))
        finally:
            pinger.close()
        assert heard == [PingAnswered("127.0.0.1", 3), PingAnswered("127.0.0.1", 4)]

    in_own_network(check)
