"""`cluster import`: convert a cluster of another kind."""

from __future__ import annotations

import shlex
from collections.abc import Iterator
from pathlib import Path as FilePath
from typing import Annotated, Final

from hashell.cluster import config_files
from hashell.cluster.machines import machines_of
from hashell.cluster.networks import networks_here
from hashell.cluster.overwriting import write_node_files
from hashell.cluster.sbd.one_node import with_sbd_here
from hashell.cluster.sbd.service import has_mode
from hashell.commands.cluster.init import Folder, OwnName, PrintOnly
from hashell.errors import Refused, Usage
from hashell.files import PRIVATE, Writing, write_file
from hashell.grammar.kinds import Kind, Use, flag, host_candidates, word
from hashell.grammar.offers import Hint, Past
from hashell.grammar.registry import command
from hashell.grammar.scope import Scope
from hashell.language.lower import read_cib
from hashell.migration import report
from hashell.migration.imported import Imported
from hashell.migration.links.paths import Seen
from hashell.migration.sources import KINDS, STOP, Order, convert, kind_of, own_name
from hashell.outcomes import Candidate, Message, Outcome
from hashell.session.session import Session
from hashell.settings import HASHELLD, PACEMAKER
from hashelld.cib.document import Cib
from hashelld.cib.risks import risks
from hashelld.model.addresses.hosts import is_address
from hashelld.model.ids import is_node_name
from hashelld.model.wording import listed


def _nodes(scope: Scope, before: tuple[str, ...]) -> list[Candidate]:
    known = [Candidate(f"{one.text}=", one.description) for one in host_candidates(scope, before)]
    return [*known, Past("=", rest=lambda: (Hint("ADDRESS", "the node's address, or its file"),), is_listed=False)]


_LIVE: Final = "the running Pacemaker of this node, with its resources"
_KINDS = (*(Candidate(kind, about) for kind, about in KINDS.items()), Candidate(PACEMAKER, _LIVE))
Source = Annotated[
    str,
    Kind(
        name="kind",
        help=f"the software: {', '.join((*KINDS, PACEMAKER))}; by default it is detected from the file",
        offer=lambda _scope, _before: _KINDS,
        is_path=True,
        use=Use.NODE,
    ),
]
OldFile = Annotated[
    str, Kind(name="file", help="its file or directory, such as /etc/corosync or /etc/ha.d", is_path=True, use=Use.NODE)
]
Given = Annotated[
    str, word("details that the file omits: NAME=ADDRESS; for keepalived also NAME=FILE", "node=address", _nodes)
]
Partial = Annotated[bool, flag("import the rest, even if a service, a check or fencing is lost")]
BySsh = Annotated[bool, flag("move the serving Heartbeat or keepalived, on all nodes, from here by ssh")]


@command(
    "cluster",
    "import",
    examples=(
        "cluster import /etc/corosync/corosync.conf --dry-run",
        "cluster import keepalived /etc/keepalived/keepalived.conf node1=10.0.0.1 node2=10.0.0.2",
        "cluster import cman /etc/cluster/cluster.conf --dir /etc/hashell",
        "cluster import heartbeat /etc/ha.d --dry-run",
        "cluster import heartbeat /etc/ha.d --ssh",
        "cluster import keepalived /etc/keepalived node1=10.0.0.1 node2=10.0.0.2 --ssh",
        "cluster import pacemaker --dry-run",
    ),
    changes=True,
)
def cluster_import(
    session: Session,
    source: Source,
    file: OldFile = "",
    *nodes: Given,
    ssh: BySsh = False,
    own: OwnName | None = None,
    dir_: Folder | None = None,
    partial: Partial = False,
    dry_run: PrintOnly = False,
) -> Outcome:
    """Convert a cluster that runs other software.

    The files of Heartbeat, corosync, cman with rgmanager, or keepalived are converted to hashelld.toml and a
    configuration file, which you load once the daemons are running. A new cluster key is generated. Each network in
    which the old cluster spoke becomes a link, beside the addresses that you name. Settings that cannot be converted
    are reported. If a service, a check or fencing would be lost, the import fails unless you give --partial.

    With --ssh, the command moves a serving Heartbeat or keepalived. Run it as root on one of its nodes. It reads the
    files of all nodes, installs hashell, and asks once. The services then restart where they ran; if they do not come
    up, the old cluster gets them back. After an interruption, run it again.

    Without --ssh, --dry-run works on any machine, and returns the exit code of a real import as far as that can be
    determined there.

    `cluster import pacemaker` needs no file: it migrates the live cluster to hashelld while its resources keep running.
    After a failure, run it again. See hashell-migration(7).
    """
    if source == PACEMAKER:
        from hashell.migration.live.run import move_cluster

        if file:
            raise Usage(f"cluster import pacemaker moves the running cluster; a file: configure load replace {file}")
        return move_cluster(session, HASHELLD, own=own, is_trial=dry_run)
    if ssh and dir_ is not None:
        raise Usage(f"--ssh starts the service, which has its files in {config_files.DEFAULT_DIR}: leave out --dir")
    kind = source
    if source not in KINDS:
        kind, file, nodes = kind_of(source), source, (*((file,) if file else ()), *nodes)
    if not file:
        raise Usage(f"cluster import {kind} needs the file or directory: cluster import {kind} PATH")
    addresses, files = _given(nodes)
    seen = Seen(here=networks_here(session.probes), is_node=ssh or own in (None, own_name()))
    order = Order(
        path=file,
        own=own or own_name(),
        is_named=own is not None,
        addresses=addresses,
        files=files,
        is_trial=dry_run,
        seen=seen,
    )
    if ssh:
        from hashell.migration.live.serving.run import move_serving

        return move_serving(session, kind, order, is_partial=partial)
    made = convert(kind, order)
    report.refuse_errors(session, made)
    if dry_run:
        why = _why_refused(session, made, FilePath(dir_ or config_files.DEFAULT_DIR), is_partial=partial)
        return report.shown(session, made, kind, why)
    report.refuse_losses(made, is_partial=partial)
    return _written(session, made, machines_of(session).new_folder(dir_), kind)


def _why_refused(session: Session, made: Imported, out: FilePath, *, is_partial: bool) -> str:
    """Why the real run would end with an error; empty if it would not."""
    if why := report.why_lost(made, is_partial=is_partial):
        return why
    if made.would_fail:
        return "first add or change what the notices ask for."
    paths = () if made.is_elsewhere else (out / config_files.KEY_NAME, out / config_files.CONFIG_NAME)
    try:
        config_files.existing(paths, replaces=session.options.force)
    except Refused as refusal:
        return str(refusal)
    return ""


def _written(session: Session, made: Imported, out: FilePath, kind: str) -> Message:
    """Write the files, and say what comes next."""
    toml, configuration = made.toml, made.configuration
    key = config_files.new_key()
    with with_sbd_here(session, toml, out, None):
        kept = write_node_files(session, out / config_files.CONFIG_NAME, config_files.moved_key(toml, out), key)
    config, crm = out / config_files.CONFIG_NAME, out / f"{kind}.crm"
    if configuration:
        write_file(crm, configuration, Writing.REPLACE, mode=PRIVATE)  # It may hold the passwords of fence devices.
    files = f"{config}, {out / config_files.KEY_NAME} and {crm}" if configuration else f"{config} and its key"
    dangers = _dangers(made)
    steps = enumerate(_next_steps(kind, toml, out, crm if configuration else None, is_forced=bool(dangers)), start=1)
    text = f"Wrote {'; '.join((files, *kept))}.\n" + "".join(
        f"\n{number}. {step}:\n" + "".join(f"     {line}\n" for line in lines) for number, (step, *lines) in steps
    ).rstrip("\n")
    if made.stopped:
        text += "\n\nSolve this before you start with step 1:" + "".join(f"\n  {one}" for one in made.stopped)
    data: dict[str, object] = {"config": str(config), **({"configuration": str(crm)} if configuration else {})}
    notices = made.notices if session.options.json else made.warnings  # Programs find every notice among the warnings.
    warnings = (*report.losses_of(made), *notices, *dangers)
    return Message(text=text, data=data | report.account_of(made), warnings=warnings, notes=made.brief)


def _dangers(made: Imported) -> list[str]:
    """The dangerous settings that the old cluster has. Their refusal would come while the services are down."""
    nodes = "".join(f"\nnode {name}" for name in config_files.names_in(made.toml))
    found = risks(Cib(), read_cib(made.configuration + nodes)[0], is_pacemaker=False)
    return [f"{one.message}: {one.hint}" for one in found]


def _next_steps(
    kind: str, toml: str, out: FilePath, crm: FilePath | None, *, is_forced: bool = False
) -> Iterator[tuple[str, ...]]:
    """The remaining steps of hashell-migration(7), with their commands. The service only reads the usual directory."""
    is_usual = out == FilePath(config_files.DEFAULT_DIR)
    folder = "" if is_usual else f" --dir {shlex.quote(str(out))}"
    yield "On every node, stop the old cluster; both must never run at once", STOP[kind]
    others = [name for name in config_files.names_in(toml) if name != config_files.own_name_in(toml)]
    if others:
        token = f"hashell cluster token{folder}"
        yield f"On {listed(others)}, join with the token that {token} prints here", "hashell cluster join TOKEN"
    by_hand = (f"hashelld run --config {shlex.quote(str(out / config_files.CONFIG_NAME))}",)
    service = ("hashell cluster enable", "hashell cluster start")
    port = config_files.port_in(toml)
    yield f"On every node, open port {port} for UDP and TCP, and start hashelld", *(service if is_usual else by_hand)
    if crm is not None:
        hashell = "hashell --force" if is_forced else "hashell"
        yield "Here, load the resources", f"{hashell} configure load update {shlex.quote(str(crm))}", "hashell status"
    if is_usual and has_mode(toml):
        yield "Here, when the resources are loaded, check SBD and fit its timeouts", "hashell cluster sbd setup"


def _given(words: tuple[str, ...]) -> tuple[dict[str, tuple[str, ...]], dict[str, str]]:
    """Addresses and files by node."""
    addresses: dict[str, tuple[str, ...]] = {}
    files: dict[str, str] = {}
    for one in words:
        name, equals, value = one.partition("=")
        if not equals or not is_node_name(name) or not value:
            raise Usage(f"'{one}' is not NAME=ADDRESS[,ADDRESS…]")
        if name in addresses and is_address(value.partition(",")[0]):
            raise Usage(f"{name} is named twice")
        if all(map(is_address, value.split(","))):
            addresses[name] = tuple(value.split(","))
        elif FilePath(value).is_file():
            files[name] = value
        else:
            raise Usage(f"'{value}' is neither an IP address nor a file")
    return addresses, files
