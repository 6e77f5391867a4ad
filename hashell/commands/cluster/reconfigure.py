"""The command `cluster reconfigure`: other timers, addresses or links for a running cluster."""

from __future__ import annotations

from typing import Annotated, Final

from hashell.commands.cluster.init import Timers
from hashell.errors import Incomplete, Usage
from hashell.files import name_of, read_file
from hashell.grammar.kinds import Use, flag, path, span
from hashell.grammar.registry import command
from hashell.grammar.words import join
from hashell.outcomes import Outcome
from hashell.session.session import Session
from hashelld.model.text import TOML


WITHIN_MS: Final = 60_000
NewFile = Annotated[str, path("the new hashelld.toml; - is standard input", Use.READ)]
Within = Annotated[
    int, span("how long the cluster may take to form, before the old files are restored (default: 1min)")
]
Back = Annotated[bool, flag("roll back an unfinished change")]
OnlyShow = Annotated[bool, flag("check everything, show the differences and the steps, and change nothing")]


@command(
    "cluster",
    "reconfigure",
    changes=True,
    examples=(
        "cluster reconfigure --timers cloud",
        "cluster reconfigure new.toml --dry-run",
        "cluster reconfigure new.toml --within 3min",
        "cluster reconfigure --back",
    ),
)
def cluster_reconfigure(
    session: Session,
    file: NewFile | None = None,
    *,
    timers: Timers | None = None,
    within: Within = WITHIN_MS,
    back: Back = False,
    dry_run: OnlyShow = False,
) -> Outcome:
    """Change timers, addresses or links on all nodes.

    Run the command as root on a node. It updates hashelld.toml on all nodes over ssh and restarts the daemons while the
    resources keep running. Node-specific settings are kept. Without a file, --timers edits each node's current file.

    If the cluster does not form, or you press Ctrl-C, the old files are restored and the exit code is 1. If the command
    is killed, run it again on any node, or use --back.

    It cannot change the nodes, the votes, or the cluster's name or key. For the arbiter and the quorum disk, use
    `cluster quorum set`. See hashell-maintenance(7).
    """
    from hashell.cluster.reconfigure.plan import ReconfigureRequest
    from hashell.cluster.reconfigure.run import reconfigure

    if back and (file is not None or timers is not None):
        raise Usage("--back goes back to the old files: leave out the file and --timers.")
    if not back and file is None and timers is None:
        raise Incomplete("cluster reconfigure", "a file or a set of timers", "FILE | --timers SET | --back")
    if within <= 0:
        raise Usage("--within needs a duration, such as 1min: a cluster takes time to form.")
    text = None if file is None else read_file(file, TOML)
    request = ReconfigureRequest(text=text, called=name_of(file or ""), timers=timers, goes_back=back)
    words = ["cluster", "reconfigure"]
    if file:
        words.append(file)
    if timers:
        words += ["--timers", timers]
    if back:
        words.append("--back")
    return reconfigure(session, request, within / 1000, join(words))
