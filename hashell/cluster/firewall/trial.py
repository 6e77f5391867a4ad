"""Runs on all machines at the same time: listens on the cluster's port, and tries that of the others.

hashell may not be installed there yet. So this file is sent as text, and needs only Python 3.7 and its library.

Each flow is tried from a port that the kernel chooses. From the cluster's own port, a datagram would look like the
answer to one in the other direction, and a stateful firewall would let it in.

A datagram names its flow, and says whether TCP has connected. The receiver sends it back. A machine is done when that
has happened with "connected" for all of its flows, so a trial takes its whole time only if something is wrong.
"""

from __future__ import annotations

import errno
import json
import os
import select
import socket
import struct
import sys
import time
from contextlib import suppress
from typing import Any, Callable  # noqa: UP035 - for old versions of Python


REPEAT_S = 0.2
CONNECT_S = 1.0
"""Then a new connection is tried: the kernel would wait ever longer between its own tries."""
_BACKLOG = 1024
_DATAGRAM_BYTES = 256
_UDP_HEADER = struct.Struct("!HHHH")
_CHECKSUM_AT = 6
_NO_LINGER = struct.pack("ii", 1, 0)


class Trial:
    """One machine's part. `Task` and `Tried` in `hashell/cluster/firewall/flows.py` describe its input and output."""

    def __init__(self, task: dict[str, Any]) -> None:
        self._task, self._mark = task, task["mark"].encode()
        self._poll = select.poll()
        self._handlers: dict[int, tuple[socket.socket, Callable[[], None]]] = {}
        self._listeners: list[socket.socket] = []
        self._awaited = set(task["awaited"])
        self._heard: set[int] = set()
        self._deaf: dict[str, str] = {}
        self._senders = [_Sender(self, flow, self._mark) for flow in task["flows"]]

    def run(self) -> dict[str, Any]:
        """Listen and send until all is done, or the time is over."""
        for address in self._task["addresses"]:
            try:
                self._listen(address, self._task["port"])
            except OSError as failure:
                self._deaf[address] = _why_unusable(address, failure)
        from_s, end_s = time.time_ns() / 1e9, time.monotonic() + self._task["limit_s"]
        while time.monotonic() < end_s and (self._awaited or not all(one.is_done for one in self._senders)):
            for sender in self._senders:
                sender.go_on()
            for handle, _event in self._poll.poll(REPEAT_S * 1000 / 2):
                if handle in self._handlers:
                    with suppress(OSError):
                        self._handlers[handle][1]()
        until_s = time.time_ns() / 1e9
        sent = {one.number: one.result for one in self._senders}
        return {"from_s": from_s, "until_s": until_s, "deaf": self._deaf, "heard": list(self._heard), "sent": sent}

    def watch(self, opened: socket.socket, event: int, handler: Callable[[], None]) -> None:
        """Call the handler whenever the socket is ready."""
        self._handlers[opened.fileno()] = opened, handler
        self._poll.register(opened, event)

    def close(self, opened: socket.socket) -> None:
        """Close a socket that is watched."""
        del self._handlers[opened.fileno()]
        self._poll.unregister(opened)
        opened.close()

    def _listen(self, address: str, port: int) -> None:
        """If a daemon has the port, it takes the connections, and a raw socket sees what the firewall lets in."""
        stream = _socket_for(address, socket.SOCK_STREAM)
        stream.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        self._listeners.append(stream)
        if _is_bound(stream, address, port):
            stream.listen(_BACKLOG)
        plain = _socket_for(address, socket.SOCK_DGRAM)
        if _is_bound(plain, address, port):
            self.watch(plain, select.POLLIN, lambda: self._answer(plain))
            return
        raw = _socket_for(address, socket.SOCK_RAW, socket.IPPROTO_UDP)
        raw.bind(_endpoint(address, 0))
        if raw.family == socket.AF_INET6:
            raw.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_CHECKSUM, _CHECKSUM_AT)
        self.watch(raw, select.POLLIN, lambda: self._answer_raw(raw, port))

    def _answer(self, plain: socket.socket) -> None:
        data, origin = plain.recvfrom(_DATAGRAM_BYTES)
        if self._hear(data):
            plain.sendto(data, origin)

    def _answer_raw(self, raw: socket.socket, port: int) -> None:
        packet, origin = raw.recvfrom(_DATAGRAM_BYTES)
        if raw.family == socket.AF_INET:  # Only IPv4 hands over its own header.
            packet = packet[4 * (packet[0] & 0xF) :]
        data = packet[_UDP_HEADER.size :]
        if data:
            source_port, reached_port = _UDP_HEADER.unpack_from(packet)[:2]
            if reached_port == port and self._hear(data):
                raw.sendto(_UDP_HEADER.pack(port, source_port, len(packet), 0) + data, origin)

    def _hear(self, data: bytes) -> bool:
        """Note a datagram. False if it is not of this trial: daemons may send their heartbeats here."""
        words = data.split()
        if words[:1] != [self._mark] or not b"".join(words[1:2]).isdigit():
            return False
        self._heard.add(int(words[1]))
        if words[2:]:
            self._awaited.discard(int(words[1]))
        return True


class _Sender:
    """Tries one flow with both protocols."""

    def __init__(self, trial: Trial, flow: dict[str, Any], mark: bytes) -> None:
        self.number = flow["number"]
        self.result: dict[str, Any] = {}
        self.is_done = False
        self._trial, self._address, self._port = trial, flow["address"], flow["port"]
        self._data = b"%s %d" % (mark, self.number)
        self._answered = b""
        self._stream: socket.socket | None = None
        self._send_at_s = self._connect_at_s = 0.0
        self._source = self.result["source"] = _source_among(flow["sources"], self._address)
        try:
            self._datagrams = self._bound(socket.SOCK_DGRAM)
        except OSError as failure:
            self.result["unsent"], self.is_done = _why_unusable(self._source or self._address, failure), True
        else:
            trial.watch(self._datagrams, select.POLLIN, self._on_answer)

    def go_on(self) -> None:
        """Repeat what is due."""
        now_s = time.monotonic()
        if not self.is_done and not self.result.get("is_connected") and now_s >= self._connect_at_s:
            self._connect_at_s = now_s + CONNECT_S
            self._connect()
        if not self.is_done and self._answered != self._data and now_s >= self._send_at_s:
            self._send_at_s = now_s + REPEAT_S
            try:
                self._datagrams.sendto(self._data, _endpoint(self._address, self._port))
                self.result["is_kept_in"] = False
            except OSError as failure:
                self.result["is_kept_in"] = failure.errno == errno.EPERM

    def _bound(self, kind: int) -> socket.socket:
        opened = _socket_for(self._address, kind)
        if self._source:
            opened.bind(_endpoint(self._source, 0))
        return opened

    def _connect(self) -> None:
        """The last step of the handshake is held back, and a reset comes instead. So a daemon sees no intruder."""
        self._hang_up()
        stream = self._bound(socket.SOCK_STREAM)
        stream.setsockopt(socket.IPPROTO_TCP, socket.TCP_QUICKACK, 0)
        stream.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, _NO_LINGER)
        code = stream.connect_ex(_endpoint(self._address, self._port))
        if code in (0, errno.EINPROGRESS):
            self._stream, self.result["error"] = stream, ""
            self._trial.watch(stream, select.POLLOUT, lambda: self._on_connection(stream))
        else:
            self.result["error"] = os.strerror(code)

    def _hang_up(self) -> None:
        if self._stream is not None:
            self._trial.close(self._stream)
            self._stream = None

    def _on_connection(self, stream: socket.socket) -> None:
        code = stream.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR)
        self._hang_up()
        if code:
            self.result["error"] = os.strerror(code)
        else:
            self.result["is_connected"], self._send_at_s = True, 0.0
            self._data += b" connected"

    def _on_answer(self) -> None:
        data = self._datagrams.recv(_DATAGRAM_BYTES)
        if data == self._data:
            self._answered, self.is_done = data, bool(self.result.get("is_connected"))
            if self._stream is None:  # The other machine has begun later, and has refused the connection.
                self._connect_at_s = 0.0


def _socket_for(address: str, kind: int, protocol: int = 0) -> socket.socket:
    return socket.socket(socket.AF_INET6 if ":" in address else socket.AF_INET, kind | socket.SOCK_NONBLOCK, protocol)


def _endpoint(address: str, port: int) -> tuple[Any, ...]:
    """With the number of the interface, if the address names one."""
    return socket.getaddrinfo(address, port, flags=socket.AI_NUMERICHOST)[0][4] if "%" in address else (address, port)


def _is_bound(opened: socket.socket, address: str, port: int) -> bool:
    try:
        opened.bind(_endpoint(address, port))
    except OSError as failure:
        if failure.errno != errno.EADDRINUSE:
            raise
        return False
    return True


def _source_among(sources: list[str], address: str) -> str:
    """The one that the kernel would choose, or else the first. Empty if there is none: then the kernel does choose."""
    with suppress(OSError), _socket_for(address, socket.SOCK_DGRAM) as asking:
        asking.connect(_endpoint(address, 1))
        if asking.getsockname()[0] in sources:
            return str(asking.getsockname()[0])
    return sources[0] if sources else ""


def _why_unusable(address: str, failure: OSError) -> str:
    is_missing = failure.errno == errno.EADDRNOTAVAIL
    return f"does not have the address {address}" if is_missing else f"cannot use {address} ({failure.strerror})"


def main() -> None:
    """Carry out the task in the first argument, and print the result."""
    json.dump(Trial(json.loads(sys.argv[1])).run(), sys.stdout)


if __name__ == "__main__":
    main()
