"""`cluster add`, `replace` and `remove`: change which nodes belong to the cluster."""

from __future__ import annotations

from typing import Annotated, Final

from hashell.cluster import config_files
from hashell.cluster.arbiters.former import former_arbiter
from hashell.cluster.arbiters.request import ARBITER, ArbiterRequest
from hashell.cluster.by_hand import RESTARTS, table_of
from hashell.cluster.interruption import repeatable
from hashell.cluster.machines import machines_of
from hashell.cluster.node_words import name_and_addresses
from hashell.cluster.overwriting import edit_config
from hashell.cluster.procedures.recording import recorded
from hashell.cluster.waiting import await_status
from hashell.commands.cluster.init import Folder, NodeAddress, PrintOnly
from hashell.commands.cluster.quorum import arbiter_request, change_third_vote
from hashell.configuration.objects import carry_out
from hashell.editing.change import delete
from hashell.errors import HashellError, Refused, Unreachable, Usage
from hashell.files import read_file
from hashell.grammar.kinds import Cascade, Kind, flag, host_candidates, node_candidates, number, word
from hashell.grammar.registry import command
from hashell.grammar.scope import Scope
from hashell.outcomes import Candidate, Message, Outcome
from hashell.session.retry import EventClock, NotYet
from hashell.session.session import Session
from hashelld.cib.procedures import Procedure
from hashelld.model.ids import NodeId
from hashelld.model.text import TOML
from hashelld.wire.client import QuorumStatus, StatusIs


SETTLE_S: Final = 10.0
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


RemovedRef = Annotated[NodeId, Kind(name="node", help="a node, or the arbiter", offer=_removable, is_known_only=True)]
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

    The node is removed from the configuration and loses its vote. Even with --force, it must first be stopped (`cluster
    stop NODE`), fenced, or confirmed as off (`node fence NODE --confirm`). If other objects refer to the node, you need
    --cascade. The command is safe to repeat.

    For an arbiter, running or dead, this is the same as `cluster quorum set arbiter off`.
    """
    if node in (session.status().quorum.arbiter, former_arbiter(session.status())):
        return change_third_vote(session, ArbiterRequest(kind=ARBITER, question=f"Remove the arbiter {node}?"))
    # It is one commit, and so writes no record. But it ends that of an unfinished addition or replacement of the node.
    with repeatable(session), recorded(session, Procedure.REMOVE, again=f"cluster remove {node}", about=(node,)):
        return _remove_node(session, node, cascade=cascade)


def _remove_node(session: Session, node: NodeId, *, cascade: bool) -> Message:
    from hashell.configuration.checks import attempt

    view = next((one for one in session.status().nodes if one.node == node), None)
    if view is not None and view.online:
        raise Refused(f"{node} is online. Stop it first: cluster stop {node}")
    cib = session.applied().cib
    edits = attempt(lambda: delete(cib, (f"node:{node}",), cascade=cascade)) if cib.node(node) else ()
    question = f"Remove {node} and its whole configuration?"
    quorum = session.status().quorum
    if not edits and view is None and node not in (*quorum.voters, *quorum.remotes):
        text = (
            f"{node} is not a member of the cluster. Nothing was changed. If hashelld.toml names it, remove it there."
        )
        return Message(text=text, data={"node": node, "changed": False, "votes": False, "voters": dict(quorum.voters)})
    if node in quorum.remotes:
        from hashell.cluster.remote_nodes import remove_remote_node

        return remove_remote_node(session, node, edits, question)
    session.intend(f"remove {node} from the configuration and from the voters", edits=edits, question=question)
    said = carry_out(session, edits, f"Removed {node} from the configuration.")
    quorum = _without(session, node)
    is_out = node not in quorum.voters
    told = [
        f"{said.text} {'It no longer votes.' if is_out else 'Its vote is being taken out: see cluster quorum.'}",
        "Remove it from hashelld.toml on the other nodes, too; they read the file when they start.",
    ]
    if (watchdog := session.status().watchdog) is not None and watchdog.mode == "sbd":
        told.append(f"Its sbd resets it if it loses the disks. On {node}: cluster disable; systemctl stop sbd")
    if is_out and not quorum.two_node and list(quorum.voters.values()) == [1, 1]:
        told.append("Two votes are left, both needed. To let one node continue alone: cluster quorum set two_node on")
    data = {**said.data, "node": node, "votes": not is_out, "voters": dict(quorum.voters)}
    return Message(text="\n".join(told), data=data, warnings=said.warnings)


def _without(session: Session, node: NodeId) -> QuorumStatus:
    """The votes once this node has none any more; or as they are after a while."""

    def judge(status: StatusIs) -> NotYet | None:
        return NotYet() if node in status.quorum.voters else None

    await_status(session, f"waiting until {node} has no vote", judge, SETTLE_S, EventClock(session.client))
    return session.status().quorum
