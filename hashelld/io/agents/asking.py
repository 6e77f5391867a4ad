"""The program behind `hashelld/agents/shims/ask`: sends an agent's command to the daemon, and prints the answer.

Agents wait for it, some in every monitor, so it must start fast. It runs without site packages and outside of its own
package, and imports only what is built into the interpreter: `os` alone would add a fifth to its time. So it has its
own minimal implementations of ZMTP 3.0 (the daemon's socket is a ZeroMQ ROUTER) and msgpack.
"""

import posix
import sys
import time
from _socket import AF_UNIX, SOCK_STREAM, socket


OK, ERROR, USAGE, DISCONNECTED = 0, 1, 64, 102
QUERIED = ("crm_mon", "cibadmin")
"""The shell can answer every call of these commands (`shims.QUERIED`); the daemon is only the quicker way."""
WITHOUT_CIB = ("crm_node", "corosync-cmapctl")
"""The originals ask the cluster, whatever the variables say."""
ELSEWHERE = ("CIB_shadow", "CIB_server", "CIB_port", "CIB_user")
"""The shell follows these variables, or refuses the command (`hashell.client.variables`)."""
DOCUMENT_ROOM_BYTES = 900_000
"""A larger CIB does not fit into a request."""
_PIPED_BYTES = 64 << 20
"""The shell refuses a file that is longer, so it needs no more of it."""
LIMIT_S = 10.0
"""A refused request is tried again for so long. An answer may take longer: half of the operation's timeout."""
AGAIN_S = 0.1
"""The pause between two tries. It only sets their pace."""
_TIMEOUT_DIGITS_MAX = 12
PASSING: tuple[str, ...] = ("lost", "no-dc", "busy")
"""Refusals after which a command is sent again. Setting a value twice does no harm."""
PROTOCOL, TICKET = 1, 1
GREETING = b"\xff" + bytes(8) + b"\x7f" + b"\x03\x00" + b"NULL".ljust(20, b"\0") + bytes(32)
READY = b"\x05READY\x0bSocket-Type\x00\x00\x00\x06DEALER"
LONG, COMMAND = 0x02, 0x04


class Gone(Exception):
    """The daemon does not answer."""


# The part of msgpack that requests and answers need.


def packed(value: object) -> bytes:
    """Encode texts, integers, lists and dicts."""
    if isinstance(value, str):
        data = value.encode(errors="replace")
        return b"\xdb" + len(data).to_bytes(4, "big") + data
    if isinstance(value, dict):
        pairs = (packed(part) for pair in value.items() for part in pair)
        return b"\xdf" + len(value).to_bytes(4, "big") + b"".join(pairs)
    if isinstance(value, list):
        return b"\xdd" + len(value).to_bytes(4, "big") + b"".join(packed(item) for item in value)
    assert isinstance(value, int)
    return b"\xd3" + value.to_bytes(8, "big", signed=True)


class Unpacker:
    """Decodes the values in an answer."""

    def __init__(self, data: bytes) -> None:
        self.data = data
        self.at = 0
        texts, arrays, maps = self.text, self.array, self.map
        self.short = ((0x80, 0x8F, maps), (0x90, 0x9F, arrays), (0xA0, 0xBF, texts))
        # By first byte: the size of the length or number that follows.
        self.long = {0xDC: (2, arrays), 0xDD: (4, arrays), 0xDE: (2, maps), 0xDF: (4, maps)}
        self.long |= {0xD9: (1, texts), 0xDA: (2, texts), 0xDB: (4, texts), 0xC4: (1, texts), 0xC5: (2, texts)}
        self.unsigned = {0xCC: 1, 0xCD: 2, 0xCE: 4, 0xCF: 8}
        self.signed = {0xD0: 1, 0xD1: 2, 0xD2: 4, 0xD3: 8}

    def take(self, count: int) -> bytes:
        """The next bytes."""
        taken = self.data[self.at : self.at + count]
        self.at += count
        return taken

    def text(self, count: int) -> str:
        """A text of `count` bytes."""
        return self.take(count).decode(errors="replace")

    def array(self, count: int) -> list[object]:
        """A list of `count` values."""
        return [self.value() for _ in range(count)]

    def map(self, count: int) -> dict[object, object]:
        """A dict of `count` names and values."""
        return {self.value(): self.value() for _ in range(count)}

    def value(self) -> object:
        """The next value."""
        kind = self.take(1)[0]
        for first, last, read_short in self.short:
            if first <= kind <= last:
                return read_short(kind - first)
        if kind in self.long:
            size, read = self.long[kind]
            return read(int.from_bytes(self.take(size), "big"))
        if kind in self.unsigned:
            return int.from_bytes(self.take(self.unsigned[kind]), "big")
        if kind in self.signed:
            return int.from_bytes(self.take(self.signed[kind]), "big", signed=True)
        if kind in (0xC0, 0xC2, 0xC3):
            return {0xC0: None, 0xC2: False, 0xC3: True}[kind]
        return kind if kind < 0x80 else kind - 0x100


# ZMTP: a greeting, a READY command, then one frame in each direction.


class Connection:
    """A ZeroMQ connection as a DEALER."""

    def __init__(self, path: str, limit_s: float) -> None:
        self.socket = socket(AF_UNIX, SOCK_STREAM)
        self.socket.settimeout(limit_s)
        self.buffer = b""
        self.socket.connect(path)
        self.socket.sendall(GREETING + bytes((COMMAND, len(READY))) + READY)
        self.receive(len(GREETING))

    def receive(self, count: int) -> bytes:
        """Receive `count` bytes."""
        while len(self.buffer) < count:
            block = self.socket.recv(65536)
            if not block:
                raise Gone("the connection was closed")
            self.buffer += block
        taken, self.buffer = self.buffer[:count], self.buffer[count:]
        return taken

    def send(self, body: bytes) -> None:
        """Send a message with a single frame."""
        self.socket.sendall(bytes((LONG,)) + len(body).to_bytes(8, "big") + body)

    def message(self) -> bytes:
        """Receive the next message. ZeroMQ's own commands are skipped."""
        while True:
            flags = self.receive(1)[0]
            length = int.from_bytes(self.receive(8 if flags & LONG else 1), "big")
            body = self.receive(length)
            if not flags & COMMAND:
                return body


def asked(path: str, request: dict[str, object], limit_s: float) -> dict[str, object]:
    """Send a request to the daemon and return the answer."""
    connection = Connection(path, limit_s)
    connection.send(packed([PROTOCOL, TICKET, request]))
    envelope = Unpacker(connection.message()).value()
    assert isinstance(envelope, list)
    answer: dict[str, object] = envelope[2]
    return answer


# The program.


def main(root: str, path: str, *words: str) -> int:
    """Send the command to the socket, print the answer and return the exit code. `root` contains the packages."""
    request = request_for(words)
    answer = None if request is None else answer_to(path, request, is_queried=words[0] in QUERIED)
    # After an update, the daemon may know fewer options of crm_resource than the shell.
    if answer is None or (words[0] == "crm_resource" and answer.get("code") == USAGE):
        command = [sys.executable, "-P", "-X", "utf8", "-m", "hashell.compat.pacemaker", path, *words]
        posix.execve(sys.executable, command, {**posix.environ, b"PYTHONPATH": root.encode(errors="surrogateescape")})
    if answer["type"] in ("agent-told", "done", "committed"):
        write(1, str(answer.get("out", "")))
        write(2, str(answer.get("err", "")))
        return int(str(answer.get("code", OK)))
    write(2, f"{words[0]}: {answer.get('text', 'somebody else is changing the same object')}\n")
    return DISCONNECTED if answer["type"] == "disconnected" else ERROR


def variable(name: str) -> str:
    """A variable of the environment; empty if it is not set."""
    return posix.environ.get(name.encode(), b"").decode(errors="replace")


def request_for(words: tuple[str, ...]) -> dict[str, object] | None:
    """The request; None if the shell has to answer, as for a file, a shadow or another time zone."""
    request: dict[str, object] = {"type": "agent", "words": list(words), "resource": variable("OCF_RESOURCE_INSTANCE")}
    if words[0] in WITHOUT_CIB:
        return request
    if any(map(variable, ELSEWHERE)) or (words[0] in QUERIED and variable("TZ")):
        return None
    file = variable("CIB_file")
    if not file:
        return request
    document = piped(file) if words[0] == "crm_mon" else ""
    return request | {"document": document} if document else None


def piped(file: str) -> str:
    """The content of `CIB_file=<(cibadmin -Q …)`, as the agents' library writes it; empty for any other file.

    A pipe can be read only once, so a copy takes its place, for the shell.
    """
    number = file.removeprefix("/dev/fd/")
    if number == file or not number.isdecimal():
        return ""
    try:
        copy = _nameless_file()
        with open(file, "rb") as pipe, open(copy, "wb", closefd=False) as kept:
            content = pipe.read(_PIPED_BYTES + 1)
            kept.write(content)
        posix.dup2(copy, int(number))
    except OSError:
        return ""
    return content.decode(errors="replace") if len(content) <= DOCUMENT_ROOM_BYTES else ""


def _nameless_file() -> int:
    """A file that only this process has. Portable builds of Python cannot make one in memory."""
    if hasattr(posix, "memfd_create"):
        return posix.memfd_create("cib")
    import tempfile

    with tempfile.TemporaryFile() as file:
        return posix.dup(file.fileno())


def answer_to(path: str, request: dict[str, object], *, is_queried: bool) -> dict[str, object] | None:
    """The daemon's answer; None if the shell has to answer. It answers each call of `QUERIED` that is refused."""
    until, timeout = time.monotonic() + LIMIT_S, variable("OCF_RESKEY_CRM_meta_timeout")
    half_s = int(timeout) / 2_000 if timeout.isdecimal() and len(timeout) < _TIMEOUT_DIGITS_MAX else 0
    answered_by = until + max(0, half_s - LIMIT_S)
    passing = PASSING
    while True:
        try:
            answer = asked(path, request, max(AGAIN_S, answered_by - time.monotonic()))
        except (OSError, Gone) as failure:
            if is_queried and not isinstance(failure, TimeoutError):
                return None
            # Agents search for "not connected".
            return {"type": "disconnected", "text": f"Transport endpoint is not connected: {failure}"}
        is_refused = answer["type"] != "agent-told" or answer.get("code") == USAGE
        if answer.get("is_for_shell") or (is_queried and is_refused):
            return None
        is_conflict = answer["type"] == "conflict"
        if not (is_conflict or answer.get("code") in passing) or time.monotonic() >= until:
            return answer
        if not is_conflict:
            passing = (*PASSING, "no-quorum")  # The DC has just gone, and the next one is being elected.
        time.sleep(AGAIN_S)


def write(handle: int, text: str) -> None:
    """Write all of a text, or as much as the reader wants: `grep -q` ends at its first match.

    A value that an earlier release has stored may have control characters. Only a pipe gets them, and only in results.
    """
    if (handle == 2 or posix.isatty(handle)) and not text.replace("\n", "").isprintable():
        text = "".join(sign for sign in text if sign.isprintable() or sign in "\n\t")
    data = text.encode(errors="replace")
    while data:
        try:
            data = data[posix.write(handle, data) :]
        except BrokenPipeError:
            return
