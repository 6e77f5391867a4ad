"""`cluster init`, `token` and `join`: create a cluster, or join one."""

from __future__ import annotations

import os
from contextlib import nullcontext
from functools import partial
from pathlib import Path as FilePath
from typing import Annotated

from msgspec.structs import replace

from hashell.cluster import config_files
from hashell.cluster.arbiters.join import join_as_instance
from hashell.cluster.init.timers import timer_settings, timers_text
from hashell.cluster.interruption import repeatable
from hashell.cluster.machines import machines_of
from hashell.cluster.node_words import name_and_addresses
from hashell.cluster.overwriting import has_text, key_to_keep, write_node_files
from hashell.cluster.secrets import missing_secrets, secrets_folder, secrets_in
from hashell.commands.cluster.sbd import SbdDisks, SbdTimeout, SbdWatchdog, request_for_init
from hashell.errors import Incomplete, Refused, Usage
from hashell.files import read_file
from hashell.grammar.kinds import Use, choice, flag, host_candidates, number, path, word
from hashell.grammar.registry import command
from hashell.grammar.scope import Scope
from hashell.outcomes import Candidate, Message, Outcome
from hashell.session.session import Session
from hashelld.config.timers import OFFERED_TIMERS, TIMER_SETS
from hashelld.model.addresses.hosts import without_domain
from hashelld.model.text import LINES, TOML


def _named(scope: Scope, before: tuple[str, ...]) -> list[Candidate]:
    """The nodes that the line names, or else the machines that are known here."""
    given = [Candidate(*one.split("=", 1)) for one in before if "=" in one]
    return given or host_candidates(scope)


_ADDRESS_HELP = "NAME=ADDRESS; separate the addresses of further links with commas"
NodeAddress = Annotated[str, word(_ADDRESS_HELP, "node=address", host_candidates)]
ClusterName = Annotated[str, word("the cluster's name (default: hashell)", "name")]
OwnName = Annotated[
    str, word("the name of this node, if it is not the name of this machine (uname -n)", "node", _named)
]
Arbiter = Annotated[str, word("a node that votes, but runs no resources", "node", _named)]
Remotes = Annotated[str, word("nodes that run resources, but have no vote; separate them with commas", "node", _named)]
Folder = Annotated[str, path(f"directory of hashelld.toml and the key (default: {config_files.DEFAULT_DIR})", Use.NODE)]
Port = Annotated[int, number(f"port of the daemons (default: {config_files.DEFAULT_PORT})", config_files.DEFAULT_PORT)]
_SETS = tuple(f"{name}:for {one.purpose}; a node is lost after {one.deadtime}" for name, one in OFFERED_TIMERS.items())
_OFFERED = choice(*_SETS, help="how soon a node counts as lost; see hashelld.toml(5)")
Timers = Annotated[str, replace(_OFFERED, parse=lambda text: text if text in TIMER_SETS else _OFFERED.parse(text))]
TokenText = Annotated[str, word("what cluster init or cluster token printed")]
BySsh = Annotated[bool, flag("set up all nodes from here by ssh, and start the cluster")]
PrintOnly = Annotated[bool, flag("print the files, or the steps, and change nothing")]
Instance = Annotated[
    str, word("for an arbiter of several clusters: run hashelld@NAME, with /etc/hashell/NAME.toml", "name")
]
TokenFile = Annotated[str, path("read the token from a file; - is standard input", Use.READ)]


@command(
    "cluster",
    "init",
    changes=True,
    examples=(
        "cluster init",
        "cluster init node1=10.0.0.1 node2=10.0.0.2 --ssh",
        "cluster init node1=10.0.0.1 node2=10.0.0.2 node3=10.0.0.3 --name web",
        "cluster init node1=10.0.0.1,10.1.0.1 node2=10.0.0.2,10.1.0.2 --dir /etc/hashell",
        "cluster init node1=10.0.0.1 node2=10.0.0.2 third=10.0.9.3 --arbiter third",
        "cluster init node1=10.0.0.1 node2=10.0.0.2 --timers fast",
        "cluster init node1=10.0.0.1 node2=10.0.0.2 app1=10.0.0.11 --remote app1",
        "cluster init node1=10.0.0.1 node2=10.0.0.2 --ssh --sbd-device /dev/disk/by-id/wwn-0x5000c500a1b2c3d4",
    ),
)
def cluster_init(
    session: Session,
    *nodes: NodeAddress,
    name: ClusterName = "hashell",
    own: OwnName | None = None,
    arbiter: Arbiter | None = None,
    remote: Remotes | None = None,
    dir_: Folder | None = None,
    port: Port = config_files.DEFAULT_PORT,
    timers: Timers | None = None,
    ssh: BySsh = False,
    sbd_device: SbdDisks = (),
    watchdog: SbdWatchdog | None = None,
    watchdog_timeout: SbdTimeout | None = None,
) -> Outcome:
    """Create a cluster.

    Without nodes, the command prompts for the settings. In that case, or with --ssh, it installs and starts the cluster
    on all nodes over ssh. You can run it again to complete missing steps. A node that ssh cannot reach joins with a
    token, but --sbd-device needs ssh access to all nodes. To rebuild a node of an existing cluster, use `cluster
    replace`.

    With nodes but without --ssh, it writes hashelld.toml and a new cluster key on this machine, and prints the token
    for `cluster join`. The token contains the key: keep it secret. Files with different content are replaced only with
    --force. With --dir, the daemon also keeps its state and socket in that directory.

    Without --timers, the cluster gets the set `standard`: a silent node is lost after 3 s. See hashell-nodes(7).
    """
    if not 1 <= port <= 65_535:
        raise Usage(f"{port} is not a port")
    machines = machines_of(session)
    if ssh:
        machines.require_system("cluster init --ssh")
    folder = machines.new_folder(dir_)
    if ssh and folder != FilePath(config_files.DEFAULT_DIR):
        raise Usage(f"--ssh starts the service, which has its files in {config_files.DEFAULT_DIR}: leave out --dir")
    is_asked = (
        not (nodes or arbiter or remote) and session.is_interactive and folder == FilePath(config_files.DEFAULT_DIR)
    )
    members = () if is_asked else _with_remotes(_with_arbiter(_members(nodes), arbiter), remote)
    here = own or without_domain(os.uname().nodename)
    if members:
        here = _own_name(own, tuple(m.name for m in members), "--own NAME")
    sbd = request_for_init(sbd_device, watchdog, watchdog_timeout, reaches_all=ssh or is_asked)
    if ssh or is_asked:
        from hashell.cluster.init.run import init_cluster
        from hashell.cluster.sbd_setup import after_init

        machines.require_system("cluster init")
        with repeatable(session):
            made = init_cluster(session, name=name, members=members, own=here, port=port, timers=timers, sbd=sbd)
            return made if sbd is None else after_init(session, made, sbd)
    text_with = partial(config_files.config_text, cluster=name, members=members, port=port, folder=folder, own=here)
    config, toml = folder / config_files.CONFIG_NAME, text_with(settings=timer_settings(timers))
    if timers is None and has_text(config, text_with()):
        toml = text_with()  # Releases up to 0.2.0 wrote no timers, and the other nodes have that file, too.
    chosen = config_files.timer_set_in(toml)
    key = ("" if session.options.force else key_to_keep(config, toml)) or config_files.new_key()
    kept = write_node_files(session, config, toml, key)
    token = config_files.make_token(toml, key, None, secrets_in(secrets_folder(toml, folder)))
    others = [m.name for m in members if m.name != here]
    join = f"\nOn {', '.join(others)} (the token is a secret: it contains the key):\n\n  hashell cluster join {token}\n"
    text = (
        f"Wrote {folder / config_files.CONFIG_NAME} and {folder / config_files.KEY_NAME} for {here}.\n\n"
        f"{timers_text(chosen)}\n"
        f"{join if others else ''}\n"
        f"Then start the daemon on every node:\n\n{_start(folder, 'run')}"
        f"{f' (on {arbiter}: hashelld arbiter)' if arbiter else ''}"
    )
    data: dict[str, object] = {"config": str(config), "node": here, "token": token, "timers": chosen.written_out}
    return Message(text=text, data=data, warnings=kept)


def _start(folder: FilePath, verb: str) -> str:
    """How a node's daemon is started: the service reads the file at its usual place."""
    by_hand = f"  hashelld {verb} --config {folder / config_files.CONFIG_NAME}"
    if folder != FilePath(config_files.DEFAULT_DIR):
        return f"{by_hand}\n\nand ask it with:\n\n  hashell --socket {config_files.socket_of(folder)} status"
    return f"  hashell cluster enable\n  hashell cluster start\n\nor, without systemd:\n\n{by_hand}"


@command("cluster", "token", examples=("cluster token",))
def cluster_token(session: Session, *, dir_: Folder | None = None) -> Outcome:
    """Print the token that other nodes need to join.

    It contains the cluster key: keep it secret.
    """
    folder = machines_of(session).folder(dir_)
    toml = read_file(str(folder / config_files.CONFIG_NAME), TOML)
    key = read_file(str(folder / config_files.KEY_NAME), LINES)
    config_files.check_key(key)
    from hashell.cluster.sbd.one_node import shared_disks

    secrets = secrets_in(secrets_folder(toml, folder))
    token = config_files.make_token(toml, key, shared_disks(session, toml, folder), secrets)
    return Message(text=token, data={"token": token})


@command(
    "cluster",
    "join",
    changes=True,
    examples=(
        "cluster join TOKEN",
        "cluster join --file token.txt",
        "cluster join TOKEN --own node2",
        "cluster join TOKEN --own third --instance web",
    ),
)
def cluster_join(
    session: Session,
    token: TokenText | None = None,
    *,
    file: TokenFile | None = None,
    own: OwnName | None = None,
    dir_: Folder | None = None,
    instance: Instance | None = None,
) -> Outcome:
    """Join a cluster with a token.

    The command writes hashelld.toml and the cluster key from the token. Files replaced with --force are saved in
    /var/backups/hashell. The token does not contain the secrets of resources: the command lists the missing ones and
    explains how to copy them.

    On a machine that already serves another cluster, an arbiter becomes a separate instance, named after its cluster by
    default. It never replaces the other cluster's files, even with --force.
    """
    if instance is not None and dir_ is not None:
        raise Usage(f"An instance has its files in {config_files.DEFAULT_DIR}: leave out --dir.")
    if (token is None) == (file is None):
        raise Incomplete("cluster join", "either the token or a file that has it", "TOKEN | --file PATH")
    decoded = config_files.read_token(token if token is not None else read_file(file or "", LINES))
    folder = machines_of(session).new_folder(dir_)
    here = _own_name(own, config_files.names_in(decoded.toml), "--own NAME")
    is_arbiter = config_files.command_of(decoded.toml, here) == "arbiter"
    is_instance = instance is not None or (is_arbiter and folder == FilePath(config_files.DEFAULT_DIR))
    if is_instance and (joined := join_as_instance(session, decoded, here, instance)):
        return joined
    toml = config_files.joined_config(decoded, here, folder)
    from hashell.cluster.sbd.one_node import with_sbd_here

    config = folder / config_files.CONFIG_NAME
    with nullcontext() if decoded.sbd is None else with_sbd_here(session, toml, folder, decoded.sbd):
        kept = write_node_files(session, config, toml, decoded.key)
    missing, advice = missing_secrets(decoded, here, secrets_folder(toml, folder))
    start = _start(folder, config_files.command_of(toml, here))
    text = f"Wrote {config} and {folder / config_files.KEY_NAME} for {here}. Start it:\n\n{start}"
    data: dict[str, object] = {"config": str(config), "node": here, "missing_secrets": missing}
    return Message(text=text, data=data, warnings=(*kept, *advice))


def _members(nodes: tuple[str, ...]) -> tuple[config_files.Member, ...]:
    if not nodes:
        raise Usage("Name every node with its address: cluster init node1=10.0.0.1 node2=10.0.0.2 node3=10.0.0.3")
    members = [config_files.Member(*name_and_addresses(word)) for word in nodes]
    names = [m.name for m in members]
    twice = next((name for name in names if names.count(name) > 1), None)
    if twice is not None:
        raise Usage(f"{twice} is named twice")
    return tuple(members)


def _with_arbiter(members: tuple[config_files.Member, ...], name: str | None) -> tuple[config_files.Member, ...]:
    """One of them marked."""
    if name is None:
        return members
    if name not in [member.name for member in members]:
        raise Usage(f"--arbiter names {name}, which has no address here: {name}=ADDRESS")
    if len(members) < 2:
        raise Usage("An arbiter runs no resources: name at least one other node.")
    return tuple(config_files.Member(m.name, m.addresses, is_arbiter=m.name == name) for m in members)


def _with_remotes(members: tuple[config_files.Member, ...], names: str | None) -> tuple[config_files.Member, ...]:
    """Some of them marked."""
    if names is None:
        return members
    chosen, known = names.split(","), {member.name: member for member in members}
    for name in chosen:
        if name not in known:
            raise Usage(f"--remote names '{name}', which has no address here: NAME=ADDRESS")
        if known[name].is_arbiter:
            raise Usage(f"{name} cannot be both: an arbiter only votes, and a remote node has no vote.")
    if all(member.is_arbiter or member.name in chosen for member in members):
        raise Usage("A remote node is never DC: name at least one full node.")
    return tuple(replace(member, is_remote=member.name in chosen) for member in members)


def _own_name(own: str | None, names: tuple[str, ...], option: str) -> str:
    wanted = own or os.uname().nodename
    found = next((n for n in names if n.casefold() in (wanted.casefold(), without_domain(wanted).casefold())), None)
    if found is None:
        source = "" if own else " (according to uname -n)"
        raise Refused(f"This node, '{wanted}'{source}, is not one of {', '.join(names)}: name it with {option}.")
    return found
