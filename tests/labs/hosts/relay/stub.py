"""What a server has in place of the programs `hashell` and `hashelld`. It asks the relay for a fork of the program.

It passes signals on, and ends as the fork ends. In hashelld's service it ends at once, and systemd supervises the fork.
Without a fork it starts the program. It imports only what is built into Python, because `socket` would double its cost.
"""

from __future__ import annotations

import _signal
import _socket
import marshal
import posix
import sys


SOCKET = "/run/relay"
MESSAGE_BYTES = 200_000
PASSED_ON = (_signal.SIGHUP, _signal.SIGINT, _signal.SIGQUIT, _signal.SIGTERM, _signal.SIGUSR1, _signal.SIGUSR2)


def main() -> None:
    program = sys.argv[0].rpartition("/")[2]
    relay = _socket.socket(_socket.AF_UNIX, _socket.SOCK_SEQPACKET)
    if any(map(posix.isatty, range(3))) or not gets_fork(relay, program):
        posix.execv(sys.executable, [sys.executable, "-P", "-m", program, *sys.argv[1:]])
    systemd = program == "hashelld" and posix.getppid() == 1 and posix.environ.get(b"NOTIFY_SOCKET")
    ignored = [number for number in PASSED_ON if _signal.getsignal(number) == _signal.SIG_IGN]
    order = ([sys.executable, *sys.argv], posix.environ, posix.getcwd(), posix.umask(0), ignored, bool(systemd))
    send(relay, marshal.dumps(order), 0, 1, 2)
    pid = int(relay.recv(MESSAGE_BYTES).removeprefix(b"pid "))
    if systemd:
        await_code(relay)  # The fork's parent has ended, so the fork is a child of systemd.
        hand_over(systemd, pid)
        relay.send(b"go")
        posix._exit(0)
    fork = posix.pidfd_open(pid)
    for number in {*PASSED_ON} - {*ignored}:
        _signal.signal(number, lambda number, _: pass_on(fork, number))
    relay.send(b"go")
    end_with(await_code(relay))


def gets_fork(relay: _socket.socket, program: str) -> bool:
    """Only root can connect."""
    try:
        relay.connect(SOCKET)
        relay.send(marshal.dumps((program, posix.environ.get(b"PYTHONPATH"))))
        return bool(relay.recv(MESSAGE_BYTES))
    except OSError:
        return False


def send(connection: _socket.socket, message: bytes, *descriptors: int) -> None:
    numbers = b"".join(one.to_bytes(4, sys.byteorder) for one in descriptors)
    connection.sendmsg([message], [(_socket.SOL_SOCKET, _socket.SCM_RIGHTS, numbers)])


def await_code(relay: _socket.socket) -> int:
    return int(relay.recv(MESSAGE_BYTES).removeprefix(b"code "))


def hand_over(path: bytes, pid: int) -> None:
    """Make the fork the main process of the service, and wait until systemd knows that; see sd_notify(3)."""
    systemd = _socket.socket(_socket.AF_UNIX, _socket.SOCK_DGRAM)
    systemd.connect(path)
    systemd.send(b"MAINPID=%d" % pid)
    reading, writing = posix.pipe()
    send(systemd, b"BARRIER=1", writing)
    posix.close(writing)
    posix.read(reading, 1)


def pass_on(fork: int, number: int) -> None:
    try:
        _signal.pidfd_send_signal(fork, number)
    except ProcessLookupError:
        return


def end_with(code: int) -> None:
    if -code in PASSED_ON:
        _signal.signal(-code, _signal.SIG_DFL)
    if code < 0:
        posix.kill(posix.getpid(), -code)
    posix._exit(code)


if __name__ == "__main__":
    main()
