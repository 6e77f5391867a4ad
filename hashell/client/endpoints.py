"""Finds out whether a device can be reached, without a login. Most fencing agents do not tell that."""

from __future__ import annotations

import socket
import ssl
from contextlib import suppress
from typing import Final

from hashell.client.port import Endpoint, Transport


_ANSWER_S: Final = 6.0
_DATAGRAMS: Final = 3
_IPMI_QUESTION: Final = bytes.fromhex("0600ff07 000000000000000000 09 2018c8 810038 8e04 b5")
"""Get Channel Authentication Capabilities, which a board answers before each login."""


def endpoint_flaw(endpoint: Endpoint) -> str:
    """Why no login can begin there; empty if one can."""
    try:
        if endpoint.transport is Transport.IPMI:
            _ask_board(endpoint)
        else:
            _connect(endpoint)
    except (socket.gaierror, UnicodeError):
        return f"the name {endpoint.host} cannot be resolved"
    except TimeoutError:
        return f"{endpoint} does not answer"
    except ssl.SSLCertVerificationError as error:
        return f"{endpoint} has a certificate that this node does not accept: {error.verify_message.rstrip('.')}"
    except ssl.SSLError as error:
        return f"{endpoint} answers, but the TLS handshake fails: {error.reason}"
    except OSError as error:
        return f"{endpoint} cannot be reached: {error.strerror}"
    return ""


def _connect(endpoint: Endpoint) -> None:
    with socket.create_connection((endpoint.host, endpoint.port), _ANSWER_S) as connection:
        if endpoint.transport is Transport.TLS:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)  # The default of Python 3.13 is stricter than curl.
            context.load_default_certs()
            context.wrap_socket(connection, server_hostname=endpoint.host).close()


def _ask_board(endpoint: Endpoint) -> None:
    family, kind, _, _, address = socket.getaddrinfo(endpoint.host, endpoint.port, type=socket.SOCK_DGRAM)[0]
    with socket.socket(family, kind) as board:
        board.settimeout(_ANSWER_S / _DATAGRAMS)
        board.connect(address)
        for _ in range(_DATAGRAMS):
            board.send(_IPMI_QUESTION)
            with suppress(TimeoutError):
                board.recv(1)
                return
    raise TimeoutError
