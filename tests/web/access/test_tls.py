"""Certificates: made with the command that the refusals name, renewed while connections are open."""

from __future__ import annotations

import socket
import ssl
import subprocess
from contextlib import ExitStack
from pathlib import Path

import pytest

from hashell.errors import Refused
from hashell.web.access.tls import Certificate
from tests.web.access.certificates import make_certificate


pytestmark = pytest.mark.needs("openssl")


def connect(
    certificate: Certificate, newest: ssl.TLSVersion = ssl.TLSVersion.TLSv1_3
) -> tuple[ssl.SSLSocket, ssl.SSLSocket]:
    """Both ends of a connection. The client trusts what it gets."""
    client = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    client.check_hostname, client.verify_mode = False, ssl.CERT_NONE
    if newest < ssl.TLSVersion.TLSv1_2:
        client.set_ciphers("ALL:@SECLEVEL=0")
        client.minimum_version = newest
    client.maximum_version = newest
    ends = socket.socketpair()
    here = client.wrap_socket(ends[0], do_handshake_on_connect=False)
    there = certificate.context.wrap_socket(ends[1], server_side=True, do_handshake_on_connect=False)
    waiting = [here, there]
    for end in waiting:
        end.setblocking(False)
    with ExitStack() as opened:
        opened.enter_context(here)
        opened.enter_context(there)
        while waiting:
            end = waiting.pop(0)
            try:
                end.do_handshake()
            except (ssl.SSLWantReadError, ssl.SSLWantWriteError):
                waiting.append(end)
        opened.pop_all()
    return here, there


def shown(connection: ssl.SSLSocket) -> bytes:
    found = connection.getpeercert(binary_form=True)
    assert found is not None
    return found


def of_file(path: str) -> bytes:
    return ssl.PEM_cert_to_DER_cert(Path(path).read_text())


def test_a_renewed_certificate_is_used_without_closing_a_connection(tmp_path: Path) -> None:
    files = make_certificate(tmp_path)
    certificate = Certificate(*files)
    here, there = connect(certificate)
    first = of_file(files[0])
    make_certificate(tmp_path)
    certificate.load()
    there.sendall(b"still here")
    assert here.recv(100) == b"still here"
    again, end = connect(certificate)
    assert (shown(here), shown(again)) == (first, of_file(files[0]))
    assert shown(here) != shown(again)
    for one in (here, there, again, end):
        one.close()


def test_a_wrong_renewal_leaves_the_old_certificate_in_use(tmp_path: Path) -> None:
    files, other = make_certificate(tmp_path), make_certificate(tmp_path, stem="other")
    certificate = Certificate(*files)
    first = of_file(files[0])
    Path(files[0]).write_bytes(Path(other[0]).read_bytes())
    with pytest.raises(Refused, match="does not belong to"):
        certificate.load()
    here, there = connect(certificate)
    assert shown(here) == first
    here.close()
    there.close()


def test_tls_before_1_2_is_refused(tmp_path: Path) -> None:
    certificate = Certificate(*make_certificate(tmp_path))
    for version in (ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3):
        here, there = connect(certificate, version)
        assert here.version() == version.name.replace("v1_", "v1.")
        here.close()
        there.close()
    with pytest.warns(DeprecationWarning, match="TLSv1_1"), pytest.raises(ssl.SSLError):
        connect(certificate, ssl.TLSVersion.TLSv1_1)


def test_files_that_are_no_certificate_and_key(tmp_path: Path) -> None:
    certificate, key = make_certificate(tmp_path)
    with pytest.raises(Refused, match=r"certificate .*nothing cannot be read: No such file"):
        Certificate(str(tmp_path / "nothing"), key)
    with pytest.raises(Refused, match="not a certificate and its key in PEM format"):
        Certificate(key, certificate)
    locked = tmp_path / "locked.key"
    subprocess.run(
        ["openssl", "pkey", "-in", key, "-aes256", "-passout", "pass:secret", "-out", locked],
        check=True,
        capture_output=True,
    )
    with pytest.raises(Refused, match="protected by a password"):
        Certificate(certificate, str(locked))
