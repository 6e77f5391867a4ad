"""`cluster add`, `replace` and `remove`: change which nodes belong to the cluster."""

from __future__ import annotations

from typing import Annotated

from hashell.cluster import config_files
from hashell.cluster.arbiters.former import former_arbiter, named_lately
from hashell.cluster.arbiters.request import ARBITER, ArbiterRequest
from hashell.cluster.by_hand import RESTARTS, table_of
from hashell.cluster.interruption import repeatable
from hashell.cluster.machines import machines_of
from hashell.cluster.node_words import name_and_addresses
from hashell.cluster.overwriting import edit_config
from hashell.cluster.procedures.recording import recorded
from hashell.commands.cluster.init import Folder, NodeAddress, PrintOnly
from hashell.commands.cluster.quorum import arbiter_request, change_third_vote
from hashell.errors import HashellError, Unreachable, Usage
from hashell.files import read_file
from hashell.grammar.kinds import Cascade, Kind, flag, host_candidates, node_candidates, number, word
from hashell.grammar.registry import command
from hashell.grammar.scope import Scope
from hashell.outcomes import Candidate, Message, Outcome
from hashell.session.session import Session
from hashelld.cib.procedures import Procedure
from hashelld.model.ids import NodeId
from hashelld.model.text import TOML


BySsh = Annotated[bool, flag("set up the machine from here by ssh, and update all nodes")]
AsRemote = Annotated[bool, flag("add remote nodes: they run resources, but have no vote")]
FurtherNode = Annotated[
    str,
    word("with --remote: further nodes, each as NAME=ADDRESS", "node=address", lambda scope, _: host_candidates(scope)),
]
AsArbiter = Annotated[bool, flag("add an arbiter: it votes, but runs no resources")]
ArbiterPort = Annotated[
    int, number("the port of the arbiter (default: the cluster's, or the next free one)", config_files.DEFAULT_PORT)
]


def _members(scope: Scope, before: tuple[str, ...]) -> list[Candidate]:
    try:
        arbiter = scope.status().quorum.arbiter
    except HashellError:
        arbiter = None
    return [*node_candidates(scope, before), *([Candidate(arbiter, "arbiter")] if arbiter else [])]


def _removable(scope: Scope, before: tuple[str, ...]) -> list[Candidate]:
    """Also those that were removed and have left traces, so that the command can be given again."""
    members = _members(scope, before)
    try:
        status = scope.status()
    except HashellError:
        return members
    former = {*(link.node for link in status.links), former_arbiter(status)} - {"", *(one.text for one in members)}
    return [*members, *(Candidate(name, "no member") for name in sorted(former))]


def _was_named(_scope: Scope, text: str, _before: tuple[str, ...]) -> bool:
    return named_lately(text) is not None


RemovedRef = Annotated[
    NodeId, Kind(name="node", help="a node, or the arbiter", offer=_removable, accepts=_was_named, is_known_only=True)
]
MemberRef = Annotated[NodeId, Kind(name="node", help="the dead node", offer=_members, is_known_only=True)]


@command(
    "cluster",
    "add",
    changes=True,
    examples=(
        "cluster add node3=10.0.0.3 --ssh",
        "cluster add node3=10.0.0.3",
        "cluster add node3=10.0.0.3,10.1.0.3 --dir /etc/ha",
        "cluster add --arbiter third=10.0.9.3",
        "cluster add --remote app1=10.0.0.11 app2=10.0.0.12",
    ),
)
def cluster_add(
    session: Session,
    node: NodeAddress,
    *more: FurtherNode,
    ssh: BySsh = False,
    remote: AsRemote = False,
    arbiter: AsArbiter = False,
    port: ArbiterPort | None = None,
    dir_: Folder | None = None,
    dry_run: PrintOnly = False,
) -> Outcome:
    """Add a node to the cluster.

    With --ssh, --arbiter or --remote, run it once, as root on a node. It sets up the machines over ssh and restarts the
    daemons while the resources keep running. After a failure, run it again. With --dir, or if an arbiter cannot be set
    up over ssh, it changes only the local file. See hashell-nodes(7), hashell-quorum(7) and hashell-remote-nodes(7).

    Without these options, run the command on every existing node. It adds the node to the local hashelld.toml, which
    the daemon reads at startup, and prints the remaining steps.

    Adding a third node removes two_node from the file; a running cluster leaves that mode once the new node votes.
    """
    if ssh and dir_ is not None:
        raise Usage(f"--ssh starts the service, which has its files in {config_files.DEFAULT_DIR}: leave out --dir")
    if remote and (arbiter or port is not None):
        raise Usage("A remote node has no vote, and uses the port of the cluster: leave out --arbiter and --port.")
    if more and not remote:
        raise Usage("Add one node at a time; only --remote takes several.")
    if arbiter:
        return _add_arbiter(session, node, port, dir_)
    if port is not None:
        raise Usage("--port is for an arbiter: add --arbiter, or leave it out.")
    if remote or ssh:
        from hashell.cluster.adding import add_nodes

        with repeatable(session):
            return add_nodes(session, (node, *more), dir_, is_remote=remote)
    name, links = name_and_addresses(node)
    path = machines_of(session).config_to_change(dir_)
    before = read_file(str(path), TOML)
    member = config_files.Member(name, links)
    after = before if member in config_files.members_in(before) else config_files.with_member(before, member)
    edit_config(session, path, after)  # A dry run writes no file, but tells if it could not.
    if not dry_run and after != before:
        session.marking.record(session.client, session.command_line)
    steps = table_of(
        ("on every other node", f"hashell cluster add {node}"),
        *RESTARTS,
        ("here, for the new node", "hashell cluster token"),
        (f"on {name}", "hashell cluster join TOKEN, and start hashelld"),
        ("once", f"hashell configure node {name}"),
    )
    text = f"{path} names {name}{' after this' if dry_run else ' now'}. Then:\n\n{steps}"
    return Message(text=text, data={"config": str(path), "node": name, "changed": not dry_run and after != before})


def _add_arbiter(session: Session, node: str, port: int | None, folder: str | None) -> Message:
    from hashell.cluster.arbiters.add import add_to_file
    from hashell.cluster.arbiters.change import OutOfReach

    request, why = arbiter_request(node, port), ""
    if folder is None and session.client.has_cluster:
        try:
            return change_third_vote(session, request)
        except OutOfReach as refusal:
            if not (request.addresses and machines_of(session).toml()):
                raise
            why = refusal.why
        except Unreachable:
            if not machines_of(session).toml():
                raise
            why = "no daemon answers here"
    if not request.addresses:
        raise Usage(f"The file needs the address of {request.name}: cluster add --arbiter {request.name}=ADDRESS")
    return add_to_file(session, request, folder, why)


@command("cluster", "replace", destroys=True, examples=("cluster replace node2", "cluster replace node2 --dry-run"))
def cluster_replace(session: Session, node: MemberRef) -> Outcome:
    """Replace a dead node with a new machine.

    Run the command as root on a surviving node. It sets up the new machine over ssh and waits until it has joined. The
    machine must have the old node's address; any store on it is set aside. The command is safe to repeat.

    The old node must be stopped, fenced, or confirmed as off (`node fence NODE --confirm`). Resources may move to the
    new machine immediately, unless you first run `node standby NODE`. For an arbiter, use `cluster add --arbiter NODE`.
    See hashell-nodes(7).
    """
    from hashell.cluster.replace.run import replace_node

    with repeatable(session):
        return replace_node(session, node)


@command("cluster", "remove", aliases=("delete",), destroys=True, examples=("cluster remove node3",))
def cluster_remove(session: Session, node: RemovedRef, *, cascade: Cascade = False) -> Outcome:
    """Remove a node from the cluster permanently.

    Run it as root on another node. It stops the node, whose resources move away, and deletes it with its fencing
    devices. Over ssh, it disables hashelld there, and takes the node out of hashelld.toml on the others, whose
    resources keep running. A remaining pair with fencing gets two_node. If other objects refer to the node, you need
    --cascade. After a failure, run it again. See hashell-nodes(7).

    Without root or ssh, it changes only the configuration and the votes. The node must then be stopped (`cluster stop
    NODE`). Even with --force, a lost node must be fenced, or confirmed as off (`node fence NODE --confirm`).

    For an arbiter, running or dead, this is the same as `cluster quorum set arbiter off`.
    """
    from hashell.cluster.removing import Removal, take_restarts_back

    try:
        is_arbiter = node in (session.status().quorum.arbiter, former_arbiter(session.status()))
    except Unreachable:  # An interrupted removal may have left the daemon down.
        is_arbiter = (named := named_lately(node)) is not None and named.is_arbiter
    if is_arbiter:
        return change_third_vote(session, ArbiterRequest(kind=ARBITER, question=f"Remove the arbiter {node}?"))
    again = f"cluster remove {node}{' --cascade' if cascade else ''}"
    with repeatable(session), recorded(session, Procedure.REMOVE, again=again, about=(node,)) as run:
        take_restarts_back(session, node)
        return Removal(session, node).carry_out(run, cascade=cascade)
