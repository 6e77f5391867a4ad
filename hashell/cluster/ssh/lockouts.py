"""How a machine shuts out an address that connects too often, and how that looks from here.

- `ufw limit ssh` rejects the sixth connection in 30 s. Rejected ones count, too, so only a pause ends that.
- Since OpenSSH 9.8, sshd adds up 5 s for each refused login (PerSourcePenalties). Once more than 15 s are left, it
  closes new connections before its greeting, until the time is over.
"""

from __future__ import annotations

import re
import socket
from contextlib import suppress
from typing import Final


PAUSE_S: Final = 32.0
LIMIT_CONNECTIONS: Final = 5
PENALTY_S: Final = 5.0
PENALTY_ALLOWED_S: Final = 15.0
REJECTS: Final = "its firewall rejects the connection, probably after too many of them (ufw limit ssh, fail2ban)"
DROPS: Final = (
    "its sshd closes the connection at once, probably after refused logins from this address (PerSourcePenalties)"
)
_REFUSED: Final = re.compile(r"^ssh: connect to host (\S+) port ([0-9]{1,5}): Connection refused", re.MULTILINE)
_REFUSED_BEHIND_JUMP: Final = "open failed: connect failed: Connection refused"
_DROPPED: Final = re.compile(r"^(kex_exchange_identification: |banner exchange: .*Broken pipe)", re.MULTILINE)
_OF_PROXY: Final = "UNKNOWN port 65535"
_DENIED: Final = re.compile(r"Permission denied \(|Too many authentication failures|Host key verification failed")
_PENALIZED: Final = re.compile(
    r"Permission denied \(|Too many authentication failures|Connection closed by (?!UNKNOWN)"
)
_OF_KEY_COPYING: Final = re.compile(r"^(\S+: )?ERROR: ", re.MULTILINE)
_RECEIVE_ERRORS: Final = {socket.AF_INET: (socket.IPPROTO_IP, 11), socket.AF_INET6: (socket.IPPROTO_IPV6, 25)}
"""IP_RECVERR and IPV6_RECVERR."""
_CONNECT_S: Final = 2.5


def without_prefixes(errors: str) -> str:
    """The errors of ssh in those of ssh-copy-id."""
    return _OF_KEY_COPYING.sub("", errors)


def is_refused(errors: str) -> bool:
    """Has ssh found the port closed? Then sshd does not run, or a firewall rejects the connection."""
    return bool(_REFUSED.search(errors)) or is_behind_jump(errors)


def is_behind_jump(errors: str) -> bool:
    """Has a jump host found the port closed?"""
    return _REFUSED_BEHIND_JUMP in errors


def is_dropped(errors: str) -> bool:
    """Has sshd closed the connection before its greeting? A proxy also does that for a machine that is off."""
    return bool(_DROPPED.search(errors)) and _OF_PROXY not in errors


def is_denied(errors: str) -> bool:
    """Has the server refused the user's keys, or ssh that of the server? That does not pass by itself."""
    return bool(_DENIED.search(errors))


def is_penalized(errors: str) -> bool:
    """Has sshd refused a login? If PAM does that, as it does while a machine boots, sshd closes the connection."""
    return bool(_PENALIZED.search(errors))


def is_rejected(errors: str) -> bool:
    """Is it a firewall that has refused ssh? To find that out costs one more connection."""
    refused = _REFUSED.search(errors)
    return refused is not None and rejects(refused[1], refused[2])


def rejects(host: str, port: str) -> bool:
    """Does a firewall reject a connection? It answers by ICMP, and a machine on which nothing listens by TCP."""
    with suppress(OSError, ValueError):
        family, kind, _, _, address = socket.getaddrinfo(host, port, type=socket.SOCK_STREAM)[0]
        with socket.socket(family, kind) as probe:
            probe.setsockopt(*_RECEIVE_ERRORS[family], 1)
            probe.settimeout(_CONNECT_S)
            try:
                probe.connect(address)
            except ConnectionRefusedError:
                probe.settimeout(0)
                probe.recvmsg(1, 0, socket.MSG_ERRQUEUE)  # It fails unless an ICMP message has come.
                return True
    return False
