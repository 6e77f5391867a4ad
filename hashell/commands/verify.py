"""`verify` and `version`."""

from __future__ import annotations

from typing import Annotated

from hashell.errors import HashellError
from hashell.grammar.kinds import choice
from hashell.grammar.registry import command
from hashell.outcomes import Message, Outcome
from hashell.session.session import Session
from hashelld import __version__
from hashelld.wire.client import PROTOCOL


What = Annotated[str, choice("scores:also each node's score for each resource")]


@command("verify", examples=("verify", "verify scores"))
def verify(session: Session, also: What | None = None) -> Outcome:
    """Check the configuration for mistakes.

    This is the same as `configure verify`. With `scores`, it prints the placement scores too.
    """
    from hashell.commands.configure.commit import configure_verify

    checked = configure_verify(session)
    if also is None:
        return checked
    from hashell.commands.resource.show import resource_scores

    return resource_scores(session)


@command("version", examples=("version",))
def version(session: Session) -> Outcome:
    """Show the versions of the shell and of the cluster.

    The version of hashelld or Pacemaker is shown only if the cluster is reachable.
    """
    try:
        daemon = session.status().daemon_version
    except HashellError:
        daemon = ""
    software = session.client.software if daemon else ""
    told = f", {software} {daemon}" if daemon else ""
    return Message(
        text=f"hashell {__version__}{told}, protocol {PROTOCOL}",
        data={"shell": __version__, "daemon": daemon, "protocol": PROTOCOL, "cluster": software},
    )
