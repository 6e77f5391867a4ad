"""`hashell web service`: the page for everybody who may use the cluster, over TLS. systemd runs it as hashell-web."""

from __future__ import annotations

import asyncio
import logging
import os
import signal
import socket
from collections.abc import Sequence
from contextlib import ExitStack, suppress
from pathlib import Path
from typing import Final

import msgspec

from hashell.client.demo_folder import demo_of
from hashell.client.port import Client
from hashell.client.zmq import ZmqClient
from hashell.errors import Refused
from hashell.files import write_file
from hashell.grammar.scope import AgentSource
from hashell.web.access.tls import Certificate, making
from hashell.web.access.values import ADDRESS
from hashell.web.server.context import LOCAL_NAMES, ServerAddress, ServerContext
from hashell.web.server.serve import Place, Server, opened, read_place
from hashell.web.server.sessions import Person
from hashell.web.server.token_sign_in import TokenSignIn


PORT: Final = 7630
"""The port of Hawk, which administrators of Pacemaker know."""
EVERYWHERE: Final = ("0.0.0.0", "::")  # noqa: S104 - the administrator decides, and TLS is required
LOG: Final = logging.getLogger("hashell.web")


class Options(msgspec.Struct, frozen=True, kw_only=True):
    """Where the service listens, and how it proves who it is."""

    client: Client
    listen: tuple[str, ...] = ()
    certificate: str = ""
    key: str = ""
    names: tuple[str, ...] = ()
    """More names of the server, such as that of an address that moves with a resource."""


def serve(options: Options, agents: AgentSource | None = None) -> None:
    """Serve until the process is ended. SIGHUP loads a renewed certificate."""
    logging.basicConfig(format="%(message)s", level=logging.INFO)
    places = [read_place(one) for one in options.listen] or [Place(one, PORT, is_chosen=True) for one in EVERYWHERE]
    certificate = _certificate(options, places)
    with ExitStack() as closed:
        sockets = [one for place in places for one in _listening(place, has_tls=certificate is not None)]
        for one in sockets:
            closed.callback(one.close)
        places = [_actual(place, sockets) for place in places]
        server_address = reached_by(places, options.names, is_tls=certificate is not None)
        folder = os.environ.get("RUNTIME_DIRECTORY")
        if folder:  # systemd makes it for the service, whose links `hashell web link` prints.
            address = Path(folder) / Path(ADDRESS).name
            write_file(address, f"{url_of(places, server_address)}\n")
            closed.callback(address.unlink, missing_ok=True)
        asyncio.run(_serve(TokenSignIn(_daemon(options.client)), server_address, sockets, certificate, agents))


def _daemon(client: Client) -> str:
    """The socket of hashelld, whose access tokens the service needs."""
    if not isinstance(client, ZmqClient) or demo_of(client.socket):
        raise Refused("The service needs hashelld. To show another cluster, run hashell web as yourself.")
    return client.daemon.path


def _certificate(options: Options, places: Sequence[Place]) -> Certificate | None:
    """The certificate, or None if only this machine can connect."""
    if all(place.is_local for place in places) and not options.certificate:
        return None
    if options.certificate and options.key:
        try:
            return Certificate(options.certificate, options.key)
        except Refused as refused:
            raise Refused(f"{refused}\n{_advice(options.certificate, options.key)}") from None
    told = "Others could eavesdrop without TLS: name a certificate and its key with --certificate and --key."
    raise Refused(f"{told}\n{_advice('/etc/hashell/web.pem', '/etc/hashell/web.key')}")


def _advice(certificate: str, key: str) -> str:
    made = making(certificate, key, socket.gethostname())
    return f"To create a self-signed certificate:\n  {made}\n  chgrp hashell-web {key} && chmod 640 {key}"


def _listening(place: Place, *, has_tls: bool) -> list[socket.socket]:
    try:
        return opened(place, has_tls=has_tls)
    except Refused:
        if place.address == "::" and not socket.has_dualstack_ipv6():
            return []  # A machine without IPv6.
        raise


def _actual(place: Place, sockets: Sequence[socket.socket]) -> Place:
    """With the port that the system chose, if any would do."""
    if place.path or place.port:
        return place
    names = (one.getsockname() for one in sockets if one.family != socket.AF_UNIX)
    return msgspec.structs.replace(place, port=next(name[1] for name in names if name[0] == place.address))


def reached_by(places: Sequence[Place], names: Sequence[str], *, is_tls: bool) -> ServerAddress:
    """The names that browsers may use: those of this machine, its addresses, and `names`."""
    host = socket.gethostname().lower()
    known = dict.fromkeys((*map(str.lower, names), host, host.partition(".")[0], *_resolved(host), *LOCAL_NAMES))
    known |= dict.fromkeys(_bracketed(place.address) for place in places if not place.path)
    port = next((place.port for place in places if not place.path), 0)
    return ServerAddress(names=tuple(known), is_tls=is_tls, port=port, is_service=True)


def _resolved(host: str) -> list[str]:
    """The full name of this machine and its aliases, from /etc/hosts or DNS."""
    names = [socket.getfqdn(host)]
    with suppress(OSError, UnicodeError):
        full, aliases, _ = socket.gethostbyname_ex(host)
        names += [full, *aliases]
    return [name.lower() for name in names]


def url_of(places: Sequence[Place], server_address: ServerAddress) -> str:
    """How `hashell web link` names the server."""
    place = next((one for one in places if not one.path), Place())
    name = server_address.names[0] if place.address in EVERYWHERE else _bracketed(place.address)
    return f"{'https' if server_address.is_tls else 'http'}://{name}:{place.port}"


def _bracketed(address: str) -> str:
    return f"[{address}]" if ":" in address else address


async def _serve(
    sign_in_method: TokenSignIn,
    server_address: ServerAddress,
    sockets: list[socket.socket],
    certificate: Certificate | None,
    agents: AgentSource | None,
) -> None:
    tls = None if certificate is None else certificate.context
    server = Server(
        ServerContext(sign_in_method, server_address, agents), Person(user="", connect=sign_in_method.connect), tls
    )
    ended = asyncio.Event()
    loop = asyncio.get_running_loop()
    for number in (signal.SIGINT, signal.SIGTERM):
        loop.add_signal_handler(number, ended.set)
    loop.add_signal_handler(signal.SIGHUP, lambda: renew(certificate))
    server.start(sockets)
    await ended.wait()
    sign_in_method.close()
    await server.stop()


def renew(certificate: Certificate | None) -> None:
    """Load the certificate again. If it is not usable, the old one stays in use."""
    if certificate is None:
        return
    try:
        certificate.load()
        LOG.info("The certificate was loaded again.")
    except Refused as refused:
        LOG.warning("The old certificate stays in use. %s", refused)
