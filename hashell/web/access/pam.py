"""Checks a password with PAM, and whether the account may be used now.

The packages for this are not enough: the one that Debian has checks the password only, so that a locked or expired
account could still sign in.
"""

from __future__ import annotations

import ctypes
from ctypes import CFUNCTYPE, POINTER, Structure, byref, c_char_p, c_int, c_size_t, c_uint, c_void_p
from typing import TYPE_CHECKING, Final, TypeAlias


if TYPE_CHECKING:
    from ctypes import _Pointer

    _Messages: TypeAlias = _Pointer[_Pointer["_Message"]]
    _Responses: TypeAlias = _Pointer[_Pointer["_Response"]]


SUCCESS: Final = 0
_CONVERSATION_FAILED: Final = 19
_ASK_SECRET: Final = 1
_TELL: Final = (3, 4)
_USER, _TERMINAL, _REMOTE_HOST, _FAIL_DELAY = 2, 3, 4, 10
_NO_EMPTY_PASSWORD: Final = 1


class _Message(Structure):
    _fields_ = (("style", c_int), ("text", c_char_p))  # type: ignore[mutable-override]


class _Response(Structure):
    _fields_ = (("text", c_void_p), ("code", c_int))  # type: ignore[mutable-override]


_Converse = CFUNCTYPE(c_int, c_int, POINTER(POINTER(_Message)), POINTER(POINTER(_Response)), c_void_p)
_Delay = CFUNCTYPE(None, c_int, c_uint, c_void_p)


class _Conversation(Structure):
    _fields_ = (("converse", _Converse), ("data", c_void_p))  # type: ignore[mutable-override]


class Pam:
    """The checks of one PAM service. `folder` has its file, if that is not /etc/pam.d.

    Modules of PAM need not be safe with threads: use one at a time.
    """

    def __init__(self, service: str, folder: str = "") -> None:
        self._service = service.encode()
        self._folder = folder.encode()
        self._library = ctypes.CDLL("libpam.so.0")
        self._libc = ctypes.CDLL(None)
        self._libc.calloc.restype = self._libc.strdup.restype = c_void_p
        self._libc.calloc.argtypes = (c_size_t, c_size_t)
        self._libc.strdup.argtypes = (c_char_p,)

    def user_of(self, user: str, password: str, address: str = "") -> str | None:
        """The user as PAM names it, if the password is right and the account may be used; otherwise None."""
        if not user or "\0" in user + password + address:
            return None
        secret = password.encode()
        converse = _Converse(lambda count, asked, told, _data: self._answer(count, asked, told, secret))
        conversation = _Conversation(converse, None)
        no_delay = _Delay(lambda _result, _delay, _data: None)  # The caller decides when a failure is told.
        handle = c_void_p()
        begun = (self._service, user.encode(), byref(conversation))
        if self._folder:
            result = self._library.pam_start_confdir(*begun, self._folder, byref(handle))
        else:
            result = self._library.pam_start(*begun, byref(handle))
        if result != SUCCESS:
            return None
        try:
            self._library.pam_set_item(handle, _FAIL_DELAY, no_delay)
            self._library.pam_set_item(handle, _TERMINAL, b"web")
            if address:
                self._library.pam_set_item(handle, _REMOTE_HOST, address.encode())
            result = self._library.pam_authenticate(handle, _NO_EMPTY_PASSWORD)
            if result == SUCCESS:
                result = self._library.pam_acct_mgmt(handle, _NO_EMPTY_PASSWORD)
            return self._found_user(handle) if result == SUCCESS else None
        finally:
            self._library.pam_end(handle, result)

    def _found_user(self, handle: c_void_p) -> str | None:
        """Modules may replace the name, for example by the one in another spelling."""
        name = c_char_p()
        self._library.pam_get_item(handle, _USER, byref(name))
        return name.value.decode() if name.value else None

    def _answer(self, count: int, asked: _Messages, told: _Responses, secret: bytes) -> int:
        """Answer a module that asks for the password. Nobody is there to answer any other question."""
        styles = [asked[at].contents.style for at in range(count)]
        if any(style != _ASK_SECRET and style not in _TELL for style in styles):
            return _CONVERSATION_FAILED
        answers = ctypes.cast(self._libc.calloc(count, ctypes.sizeof(_Response)), POINTER(_Response))
        for at, style in enumerate(styles):
            if style == _ASK_SECRET:
                answers[at].text = self._libc.strdup(secret)
        told[0] = answers
        return SUCCESS
