"""The command `cluster reconfigure`: other timers, addresses, links or another key for a running cluster."""

from __future__ import annotations

from typing import Annotated, Final

from hashell.cluster.node_words import name_and_addresses
from hashell.commands.cluster.init import Timers
from hashell.errors import Incomplete, Usage
from hashell.files import name_of, read_file
from hashell.grammar.kinds import Kind, Use, flag, node_candidates, path, span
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
_ADDRESS_HELP: Final = "give a node other addresses, one for each link, separated by commas; repeat it for other nodes"
Addresses = Annotated[
    tuple[str, ...], Kind(name="node=address", help=_ADDRESS_HELP, offer=node_candidates, is_repeatable=True)
]
NewKey = Annotated[bool, flag("replace the cluster key; no daemon restarts")]
Back = Annotated[bool, flag("roll back an unfinished change")]
OnlyShow = Annotated[bool, flag("check everything, show the differences and the steps, and change nothing")]


@command(
    "cluster",
    "reconfigure",
    changes=True,
    examples=(
        "cluster reconfigure --timers cloud",
        "cluster reconfigure --address node2=192.0.2.12",
        "cluster reconfigure --new-key",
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
    address: Addresses = (),
    new_key: NewKey = False,
    within: Within = WITHIN_MS,
    back: Back = False,
    dry_run: OnlyShow = False,
) -> Outcome:
    """Change timers, addresses or the key on all nodes.

    Run the command as root on a node. It updates hashelld.toml on all nodes over ssh and restarts the daemons while the
    resources keep running. Node-specific settings are kept. Without a file, --timers and --address edit each node's
    current file. A node that is outside the cluster because its address has changed is brought back.

    If the cluster does not form, or you press Ctrl-C, the old files are restored and the exit code is 1. If the command
    is killed, run it again on any node, or use --back.

    --new-key replaces the key on all nodes and the arbiter. If it is interrupted, run it again on any node.

    It cannot change the nodes, the votes, or the cluster's name. For the arbiter and the quorum disk, use
    `cluster quorum set`. See hashell-maintenance(7).
    """
    from hashell.cluster.reconfigure.plan import ReconfigureRequest
    from hashell.cluster.reconfigure.run import reconfigure

    changes = (file is not None or timers is not None or bool(address), new_key, back)
    if sum(changes) > 1:
        raise Usage(f"{'--back' if back else '--new-key'} stands alone: leave out the other changes.")
    if not any(changes):
        forms = "FILE | --timers SET | --address NODE=ADDRESS | --new-key | --back"
        raise Incomplete("cluster reconfigure", "a change", forms)
    addresses = dict(map(name_and_addresses, address))
    if len(addresses) < len(address):
        raise Usage("--address names a node twice: separate its addresses with commas.")
    if within <= 0:
        raise Usage("--within needs a duration, such as 1min: a cluster takes time to form.")
    text = None if file is None else read_file(file, TOML)
    request = ReconfigureRequest(
        text=text, called=name_of(file or ""), timers=timers, addresses=addresses, replaces_key=new_key, goes_back=back
    )
    words = ["cluster", "reconfigure"]
    if file:
        words.append(file)
    if timers:
        words += ["--timers", timers]
    for one in address:
        words += ["--address", one]
    if new_key:
        words.append("--new-key")
    if back:
        words.append("--back")
    return reconfigure(session, request, within / 1000, join(words))
