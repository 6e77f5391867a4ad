"""What a script starts in place of Python: `caller.py SOCKET -P -m MODULE ARGUMENTS…`; see `scripts.py`.

It becomes Python if it gets no fork. It imports only what is built in, because `socket` would double its cost.
"""

import _socket
import marshal
import posix
import sys


MESSAGE_BYTES = 100_000
REFUSED = b"refused"


def ask(path: str, words: list[str]) -> bytes:
    """The exit code of the fork. A fork could not have a terminal, more open files or another umask."""
    posix.umask(mask := posix.umask(0))
    message = marshal.dumps((words, posix.environ, posix.getcwd()))
    is_usual = mask == 0o022 and len(posix.listdir("/proc/self/fd")) == 4 and not any(map(posix.isatty, range(3)))
    connection = _socket.socket(_socket.AF_UNIX, _socket.SOCK_SEQPACKET)
    if not is_usual or len(message) > MESSAGE_BYTES or connection.connect_ex(path):
        return REFUSED
    streams = b"".join(number.to_bytes(4, sys.byteorder) for number in range(3))
    connection.sendmsg([message], [(_socket.SOL_SOCKET, _socket.SCM_RIGHTS, streams)])
    return connection.recv(MESSAGE_BYTES)


if __name__ == "__main__":
    answer = ask(sys.argv[1], sys.argv[3:])
    if answer == REFUSED:
        posix.execv(sys.executable, [sys.executable, *sys.argv[2:]])
    code = int(answer)
    posix._exit(code if code >= 0 else 128 - code)
