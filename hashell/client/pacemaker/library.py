"""Hears of changes of the CIB as they come, through functions of Pacemaker's library libcrmcommon."""

from __future__ import annotations

import ctypes as c
import glob
from typing import Any, Final


_PLACES: Final = ("/usr/lib*/libcrmcommon.so.*", "/usr/lib/*/libcrmcommon.so.*")
_SERVER: Final = b"cib_ro"
_ASKS_FOR_ANSWER: Final = 0x200
_TIMEOUT_MS: Final = 5_000
_MESSAGES: Final = (
    b'<cib_command t="cib" cib_op="register" cib_clientname="hashell" cib_callopt="4096"/>',
    b'<cib-callback cib_op="cib_notify" cib_notify_type="cib_diff_notify" cib_notify_activate="1"/>',
)


class Deaf(Exception):
    """Changes cannot be heard this way: Pacemaker has ended, or its library is another one."""


class Listener:
    """A connection that receives a message for every change. It belongs to one thread."""

    def __init__(self) -> None:
        self._ipc: int | None = None
        try:
            path = min(path for pattern in _PLACES for path in glob.glob(pattern))  # noqa: PTH207 - they are absolute
            self._library = c.CDLL(path)
            self._connect()
        except (ValueError, OSError, AttributeError) as error:
            raise Deaf(str(error)) from None

    def fileno(self) -> int:
        """The file descriptor that becomes readable with the next message."""
        return int(self._call("crm_ipc_get_fd", c.c_int, (c.c_void_p, self._ipc)))

    def read(self) -> str | None:
        """The next message that has arrived; None if there is none. Raises `Deaf` when Pacemaker has ended."""
        ipc = (c.c_void_p, self._ipc)
        ready = self._call("crm_ipc_ready", c.c_int, ipc)
        if ready == 0:
            return None
        if ready < 0 or self._call("crm_ipc_read", c.c_long, ipc) <= 0:
            raise Deaf("Pacemaker has ended the connection")
        text: bytes = self._call("crm_ipc_buffer", c.c_char_p, ipc) or b""
        return text.decode(errors="replace")

    def close(self) -> None:
        """End the connection."""
        if self._ipc:
            self._call("crm_ipc_close", None, (c.c_void_p, self._ipc))
            self._call("crm_ipc_destroy", None, (c.c_void_p, self._ipc))
            self._ipc = None

    def _connect(self) -> None:
        self._ipc = self._call("crm_ipc_new", c.c_void_p, (c.c_char_p, _SERVER), (c.c_size_t, 0))
        if not self._ipc or not self._call("crm_ipc_connect", c.c_bool, (c.c_void_p, self._ipc)):
            self.close()
            raise Deaf("Pacemaker does not answer")
        for message in _MESSAGES:
            self._send(message)

    def _send(self, message: bytes) -> None:
        # The library brings its own libxml2, whose name differs between distributions.
        text = ((c.c_char_p, message), (c.c_int, len(message)), *((c.c_char_p, None),) * 2, (c.c_int, 0))
        document = self._call("xmlReadMemory", c.c_void_p, *text)
        root = self._call("xmlDocGetRootElement", c.c_void_p, (c.c_void_p, document))
        sent = self._call(
            "crm_ipc_send",
            c.c_int,
            (c.c_void_p, self._ipc),
            (c.c_void_p, root),
            (c.c_int, _ASKS_FOR_ANSWER),
            (c.c_int32, _TIMEOUT_MS),
            (c.c_void_p, None),
        )
        self._call("xmlFreeDoc", None, (c.c_void_p, document))
        if sent <= 0:
            self.close()
            raise Deaf("Pacemaker refuses the connection")

    def _call(self, name: str, result: Any, *arguments: tuple[Any, Any]) -> Any:  # noqa: ANN401 - a function of C
        found = getattr(self._library, name)
        found.restype, found.argtypes = result, [kind for kind, _ in arguments]
        return found(*(value for _, value in arguments))
