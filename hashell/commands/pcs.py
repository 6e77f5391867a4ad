"""`pcs`: the command lines of pcs."""

from __future__ import annotations

from typing import Annotated

from hashell.compat.pcs.complete import candidates
from hashell.grammar.kinds import Kind
from hashell.grammar.registry import command
from hashell.outcomes import Outcome
from hashell.session.session import Session


PcsWord = Annotated[str, Kind(name="line", help="the arguments for pcs", offer=candidates, is_raw=True)]


@command(
    "pcs",
    examples=(
        "pcs resource create vip IPaddr2 ip=192.0.2.10 --group web",
        "pcs constraint location web prefers node1=100",
        "pcs -f cib.xml resource disable web",
        "pcs resource help",
    ),
    changes=True,
)
def pcs(session: Session, *line: PcsWord) -> Outcome:
    """Run a pcs command.

    The syntax of pcs 0.9 to 0.12 is accepted, and the equivalent hashell command is shown. `-f FILE` changes a CIB file
    instead of the cluster. hashell-pcs(7) lists all commands.
    """
    from hashell.compat.pcs.run import run

    return run(session, line)
