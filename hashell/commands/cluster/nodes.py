"""`cluster add`, `replace` and `remove`: change which nodes belong to the cluster."""

from __future__ import annotations

from typing import Annotated, Final

from hashell.cluster import config_files
from hashell.cluster.arbiters.former import former_arbiter
from hashell.cluster.by_hand import RESTARTS, table_of
from hashell.cluster.interruption import repeatable
from hashell.cluster.machines import machines_of
from hashell.cluster.node_words import name_and_addresses
from hashell.cluster.overwriting import edit_config
from hashell.cluster.waiting import await_status
from hashell.commands.cluster.init import Folder, NodeAddress, PrintOnly
from hashell.commands.cluster.quorum import arbiter_request, change_third_vote
from hashell.configuration.objects import carry_out
from hashell.errors import HashellError, Refused, Unreachable, Usage
from hashell.files import read_file
from hashell.grammar.kinds import Cascade, Kind, flag, host_candidates, node_candidates, number, word
from hashell.grammar.registry import command
from hashell.grammar.scope import Scope
from hashell.outcomes import Candidate, Message, Outcome
from hashell.session.retry import EventClock, NotYet
from hashell.session.session import Session
from hashelld.model.ids import NodeId
from hashelld.model.text import TOML
from hashelld.wire.client import QuorumStatus, StatusIs


SETTLE_S: Final = 10.0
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
    remote: AsRemote = False,
    arbiter: AsArbiter = False,
    port: ArbiterPort | None = None,
    dir_: Folder | None = None,
    dry_run: PrintOnly = False,
) -> Outcome:
    """Add a node to the cluster.

    It adds the node to this machine's hashelld.toml, and prints the steps that a running cluster still needs.

    Run it on every node of the cluster; the daemons read the file when they start. With a third node, two_node is
    removed from the file: a running cluster leaves this mode by itself when the third node votes.

    With --arbiter, run it once: it does all steps by ssh, as `cluster quorum set arbiter` does. Only with --dir, or
    where that is not possible, it changes this machine's file and prints the steps.

    With --remote, the nodes run resources but have no vote and are never DC, and two_node stays. Run it once, as root
    on a node: it sets the machines up by ssh, restarts all daemons while their resources run on, and waits until the
    new nodes have joined. You can run it again after a failure. With --dir, it only changes that file.
    """
    if remote and (arbiter or port is not None):
        raise Usage("A remote node has no vote, and uses the port of the cluster: leave out --arbiter and --port.")
    if remote:
        from hashell.cluster.remote_nodes import add_remote_nodes

        with repeatable(session):
            return add_remote_nodes(session, (node, *more), dir_)
    if more:
        raise Usage("Add one node at a time; only --remote takes several.")
    if arbiter:
        return _add_arbiter(session, node, port, dir_)
    if port is not None:
        raise Usage("--port is for an arbiter: add --arbiter, or leave it out.")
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
    """Set up a fresh machine in the place of a dead node.

    It reaches the machine by ssh.

    Run it as root on a living node. The machine needs the address of the dead one. It gets hashell, the cluster key,
    this node's hashelld.toml and secrets, and SBD. The command starts it, waits until it has joined and votes, and says
    what it still lacks for the services. A store that the machine has is set aside. You can run it again.

    The old node must have left or be powered off: fenced, or confirmed with node fence NODE --confirm. Resources may
    move to the new one at once; node standby NODE prevents that. For an arbiter, use cluster add --arbiter NODE.
    """
    from hashell.cluster.replace.run import replace_node

    with repeatable(session):
        return replace_node(session, node)


@command("cluster", "remove", aliases=("delete",), destroys=True, examples=("cluster remove node3",))
def cluster_remove(session: Session, node: RemovedRef, *, cascade: Cascade = False) -> Outcome:
    """Remove a node from the cluster for good.

    The node is removed from the configuration and from the voters.

    The node must have left (cluster stop NODE) or be powered off: fenced, or confirmed with node fence NODE --confirm;
    --force does not change that. The command is refused while other objects refer to the node; with --cascade they
    are changed or deleted, too. For an arbiter, running or dead, this is `cluster quorum set arbiter off`. You can run
    it again.
    """
    if node in (session.status().quorum.arbiter, former_arbiter(session.status())):
        from hashell.cluster.arbiters.request import ARBITER, ArbiterRequest

        return change_third_vote(session, ArbiterRequest(kind=ARBITER, question=f"Remove the arbiter {node}?"))
    from hashell.cluster.procedures.recording import recorded
    from hashelld.cib.procedures import Procedure

    # It is one commit, and so writes no record. But it ends that of an unfinished addition or replacement of the node.
    with repeatable(session), recorded(session, Procedure.REMOVE, again=f"cluster remove {node}", about=(node,)):
        return _remove_node(session, node, cascade=cascade)


def _remove_node(session: Session, node: NodeId, *, cascade: bool) -> Message:
    from hashell.configuration.checks import attempt
    from hashelld.cib.change import delete

    view = next((one for one in session.status().nodes if one.node == node), None)
    if view is not None and view.online:
        raise Refused(f"{node} is online. Stop it first: cluster stop {node}")
    cib = session.applied().cib
    edits = attempt(lambda: delete(cib, (f"node:{node}",), cascade=cascade)) if cib.node(node) else ()
    question = f"Remove {node} and its whole configuration?"
    quorum = session.status().quorum
    if not edits and view is None and node not in (*quorum.voters, *quorum.remotes):
        text = f"{node} is no member of the cluster. Nothing was changed. If hashelld.toml names it, remove it there."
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
