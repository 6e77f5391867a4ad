"""TLS from certificate and key files. A renewed certificate is loaded without closing a connection."""

from __future__ import annotations

import ssl
from pathlib import Path
from shlex import quote

from hashell.errors import Refused


class Certificate:
    """A certificate with its chain, and its private key. `context` is for the server."""

    def __init__(self, certificate: str, key: str) -> None:
        self._files = (certificate, key)
        self.context = _empty_context()
        self.load()

    def load(self) -> None:
        """Read the files, also when they were renewed: new connections use them. `Refused` changes nothing."""
        _load(_empty_context(), *self._files)  # A pair that does not fit would spoil the context that is in use.
        _load(self.context, *self._files)


def making(certificate: str, key: str, name: str) -> str:
    """The command that makes a certificate for a machine, signed by itself."""
    subject = f"-subj /CN={quote(name)} -addext subjectAltName=DNS:{quote(name)}"
    files = f"-keyout {quote(key)} -out {quote(certificate)}"
    return f"openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 365 {subject} {files}"


def _empty_context() -> ssl.SSLContext:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.minimum_version = ssl.TLSVersion.TLSv1_2
    return context


def _load(context: ssl.SSLContext, certificate: str, key: str) -> None:
    for path, what in ((certificate, "certificate"), (key, "key")):
        try:
            Path(path).open("rb").close()
        except OSError as error:
            raise Refused(f"The {what} {path} cannot be read: {error.strerror}.") from None
    try:
        context.load_cert_chain(certificate, key, password=_no_password)
    except ssl.SSLError as error:
        if "KEY_VALUES_MISMATCH" in str(error):
            raise Refused(f"The key {key} does not belong to the certificate {certificate}.") from None
        raise Refused(f"{certificate} and {key} are not a certificate and its key in PEM format.") from None


def _no_password() -> str:
    """Called for an encrypted key, for which OpenSSL would ask at the terminal."""
    raise Refused("The key is protected by a password, which a service cannot type. Remove it with openssl pkey.")
