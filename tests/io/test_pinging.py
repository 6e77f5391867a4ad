"""Pings with both kinds of socket, and a daemon that may open neither."""

from __future__ import annotations

import ctypes
import socket
from contextlib import closing
from pathlib import Path

import pytest
from msgspec.structs import replace

from hashelld.cli import main
from hashelld.core.events import PingAnswered
from hashelld.core.settings import PingSettings
from hashelld.io.logs.logs import Log
from hashelld.io.pinging import Echo, Pinger, number_of, packet
from hashelld.io.world import StartFailed, World
from hashelld.model.ids import Millis
from tests.io.build import CLOCK, configs, until
from tests.io.network import in_own_network, ip


TOKEN = b"12345678"
CAPABILITY_VERSION, CAP_NET_RAW = 0x20080522, 13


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
    with closing(Echo(address, kind)) as echo:
        echo.ask(17)
        echo.ask(18)
        until(lambda: bool(answered.extend(echo.answers()) or len(answered) == 2))
    assert answered == [17, 18]


@pytest.mark.needs("root", "ip")
@pytest.mark.parametrize("address", ["127.0.0.1", "::1"])
@pytest.mark.parametrize("kind", [socket.SOCK_DGRAM, socket.SOCK_RAW])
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


def forbid_pings() -> None:
    """Only for the thread of `in_own_network`: each thread has its own capabilities."""
    Path("/proc/sys/net/ipv4/ping_group_range").write_text("1 0")
    header, sets = (ctypes.c_uint32 * 2)(CAPABILITY_VERSION, 0), (ctypes.c_uint32 * 6)()
    assert ctypes.CDLL(None).capget(header, sets) == 0
    sets[0] &= ~(1 << CAP_NET_RAW)
    assert ctypes.CDLL(None).capset(header, sets) == 0


@pytest.mark.needs("root", "ip")
def test_a_daemon_that_may_not_ping_its_ping_nodes_says_so_and_does_not_start(tmp_path: Path) -> None:
    def check() -> None:
        config = configs(tmp_path, ("a", "b"))[0]
        forbid_pings()
        with pytest.raises(StartFailed, match=r"may not ping 127\.0\.9\.1 .*ping_group_range"):
            World(replace(config, ping=PingSettings(targets={"gw": ("127.0.9.1",)})), CLOCK, Log(CLOCK.wall_ms))
        World(config, CLOCK, Log(CLOCK.wall_ms)).close()

    in_own_network(check)


@pytest.mark.needs("root", "ip")
def test_hashelld_check_warns_who_may_not_ping(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    path = tmp_path / "hashelld.toml"
    nodes = "".join(f'[[nodes]]\nname = "n{at}"\naddresses = ["127.0.0.{at}"]\n' for at in (1, 2))
    quorum = '[quorum]\ntwo_node = true\n[quorum.ping]\naddresses = ["127.0.9.1"]\n'
    path.write_text(f'[node]\nname = "n1"\n[cluster]\nkey = "key"\n{nodes}{quorum}')
    assert main(["keygen", str(tmp_path / "key")]) == 0

    def check() -> None:
        assert (main(["check", str(path)]), "WARNING" in capsys.readouterr().out) == (0, False)
        forbid_pings()
        assert main(["check", str(path)]) == 0
        assert "WARNING: hashelld may not ping 127.0.9.1 of [quorum.ping]" in capsys.readouterr().out

    in_own_network(check)


@pytest.mark.needs("root", "ip")
def test_pings_go_on_if_no_new_socket_is_allowed_any_more() -> None:
    def check() -> None:
        with closing(Pinger()) as pinger:
            pinger.open("127.0.9.1")
            forbid_pings()
            ip("address add 10.9.0.1/32 dev lo")
            ip("route replace local 127.0.9.1 dev lo src 10.9.0.1 table local")
            pinger.ask(5, ("127.0.9.1",))
            until(lambda: PingAnswered("127.0.9.1", 5) in pinger.on_ready())

    in_own_network(check)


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
