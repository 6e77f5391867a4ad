"""The command `web`: the cluster in a browser."""

from __future__ import annotations

import os
import pwd
import shlex
import sys
from importlib.util import find_spec
from socket import gethostname
from typing import Annotated, Final

import msgspec

from hashell.distributions import how_to_install, own_os_release
from hashell.errors import Refused, Usage
from hashell.grammar.kinds import Kind, always, choice, host_candidates, path, span, user, word
from hashell.grammar.offers import words
from hashell.grammar.registry import command
from hashell.outcomes import Message, Outcome
from hashell.session.session import Session
from hashell.start import load_all_code
from hashell.web.access.tokens import answer
from hashell.web.server.sessions import Person


Action = Annotated[
    str,
    choice(
        "link:sign in at the web service of this node, without a password",
        "token:make an access token for a script; NAME is what it is for",
        "tokens:list access tokens",
        "revoke:end an access token; NAME is its id",
        "service:serve everybody who may use the cluster; systemd runs this",
    ),
]
Name = Annotated[str, word("the name of a new token, or the id of one to revoke")]
Addresses = Annotated[
    tuple[str, ...],
    Kind(
        name="address:port",
        help="where to listen, such as 127.0.0.1:8080, or the path of a UNIX socket",
        offer=always(*words("127.0.0.1:8080:: only for this machine")),
        is_free=True,
        is_repeatable=True,
    ),
]
ValidFor = Annotated[int, span("how long a token is valid, such as 90d, or how long a link signs you in (default: 8h)")]
User = Annotated[str, user("for this user instead of you; only root may do this")]
Certificate = Annotated[str, path("the certificate of the service, with its chain, in PEM format")]
Key = Annotated[str, path("the key of the certificate")]
ServerNames = Annotated[
    tuple[str, ...],
    Kind(
        name="name",
        help="another name under which browsers reach the service",
        offer=host_candidates,
        is_free=True,
        is_repeatable=True,
    ),
]
_TAKEN: Final = {
    "": ("--listen",),
    "link": ("--for", "--user"),
    "token": ("NAME", "--for", "--user"),
    "tokens": (),
    "revoke": ("NAME",),
    "service": ("--listen", "--certificate", "--key", "--server-name"),
}
"""What can be given with each action."""


@command(
    "web",
    examples=("web", "web --listen 127.0.0.1:8080", "web link", "web token backup --for 90d", "web tokens"),
    changes=True,
)
def web(
    session: Session,
    action: Action = "",
    name: Name = "",
    *,
    listen: Addresses = (),
    for_: ValidFor = 0,
    user: User = "",
    certificate: Certificate = "",
    key: Key = "",
    server_name: ServerNames = (),
) -> Outcome:
    """Show the cluster in a browser, until Ctrl-C.

    The web UI shows the status, reasons and history, and has buttons for common actions.

    The command prints a link that signs you in once. The web UI has your rights. Only this machine can open it; from
    another computer, use ssh as the command says. hashell-web(7) describes the service for several people.
    """
    given = {"NAME": name, "--listen": listen, "--for": for_, "--user": user}
    given |= {"--certificate": certificate, "--key": key, "--server-name": server_name}
    unused = next((option for option, value in given.items() if value and option not in _TAKEN[action]), "")
    if unused:
        raise Usage(f"web {action} takes no {unused}".replace("  ", " "))
    if action not in ("", "service"):
        return answer(session, action, name=name, user=user, for_ms=for_)
    if find_spec("tornado") is None:
        raise Refused(f"The web UI needs Tornado, which is not installed. Install it: {_installer()}")
    session.intend(f"serve the web UI{' at ' if listen else ''}{', '.join(listen)} until it is ended")
    from hashell.web.server import serve, service

    load_all_code()
    if action == "service":
        service.serve(
            service.Options(client=session.client, listen=listen, certificate=certificate, key=key, names=server_name)
        )
    else:
        person = Person(user=_user(), connect=session.client.another)
        serve.serve(person, listen, _as_json if session.options.json else _as_text)
    return Message(text="")


def _user() -> str:
    try:
        return pwd.getpwuid(os.getuid()).pw_name
    except KeyError:
        return f"uid {os.getuid()}"


def _as_json(link: str, _is_first: bool) -> str:  # noqa: FBT001 - the server calls it
    return msgspec.json.encode({"schema": 1, "type": "link", "link": link}).decode() + "\n"


def _as_text(link: str, is_first: bool) -> str:  # noqa: FBT001 - as above
    if not is_first:
        return f"The link was used. For another browser:\n  {link}\n"
    port = link.partition("/sign-in")[0].rpartition(":")[2]
    return (
        f"Open this link to see the cluster; it works once:\n  {link}\n"
        f"From another computer, first run there: ssh -L {port}:127.0.0.1:{port} {gethostname()}\n"
        "Ctrl-C stops the web UI.\n"
    )


def _installer() -> str:
    """The command that installs Tornado for this Python: only the package's environment sees the system's packages."""
    from hashell.cluster.init.packages import PACKAGE_HOME

    if sys.prefix == PACKAGE_HOME or sys.executable == "/usr/bin/python3":
        return how_to_install(own_os_release(), "python3-tornado")
    return f"{shlex.quote(sys.executable)} -m pip install tornado"
