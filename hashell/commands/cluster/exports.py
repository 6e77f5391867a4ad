"""`cluster export`: write the files of another kind of cluster."""

from __future__ import annotations

import os
from pathlib import Path as FilePath
from typing import Annotated, Final

import hashelld
from hashell.cluster import config_files
from hashell.cluster.machines import machines_of
from hashell.cluster.networks import networks_in
from hashell.commands.cluster.init import Folder, OwnName, PrintOnly
from hashell.errors import Refused, Usage
from hashell.files import read_file
from hashell.grammar.kinds import choice, path
from hashell.grammar.registry import command
from hashell.migration.export.kinds import NEXT, WRITERS
from hashell.migration.export.origin import File, Origin, read_origin
from hashell.migration.export.pacemaker_cib import AGENTS, own_agents
from hashell.migration.notices import Messages
from hashell.outcomes import Message, Outcome, Verbatim
from hashell.session.session import Session
from hashell.settings import PACEMAKER
from hashelld.cib.procedures import without_records
from hashelld.config.reading import text_in
from hashelld.model.text import TOML


Target = Annotated[
    str,
    choice(
        "corosync:corosync.conf, its key, and the configuration for Pacemaker",
        "keepalived:a keepalived.conf for each node",
        "heartbeat:ha.cf, authkeys and haresources",
        "pacemaker:the same files as corosync; without a directory, move the running cluster to Pacemaker",
    ),
]
Out = Annotated[str, path("the directory for the files; it is created if it is missing")]
_SHARED: Final = ("_daemons", "_process", "_redis", "_watching")
"""Files that some of hashell's agents need beside them."""


@command(
    "cluster",
    "export",
    examples=(
        "cluster export corosync /root/corosync",
        "cluster export keepalived /root/keepalived --dry-run",
        "cluster export heartbeat /root/ha.d",
        "cluster export pacemaker --dry-run",
    ),
    changes=True,
)
def cluster_export(
    session: Session,
    kind: Target,
    directory: Out = "",
    *,
    own: OwnName | None = None,
    dir_: Folder | None = None,
    dry_run: PrintOnly = False,
) -> Outcome:
    """Export the cluster for other cluster software.

    The files are generated from hashelld.toml and the committed configuration, and any setting without an equivalent is
    reported. The cluster is not changed. Existing files are replaced only with --force.

    Without a directory, `cluster export pacemaker` migrates the live cluster to Pacemaker while its resources keep
    running. After a failure, run it again. See hashell-migration(7).
    """
    if not directory:
        from hashell.migration.live.run import move_cluster

        if kind != PACEMAKER:
            raise Usage(f"cluster export {kind} needs a directory for the files: cluster export {kind} DIR")
        return move_cluster(session, PACEMAKER, own=own, is_trial=dry_run)
    messages = Messages()
    origin = _origin(session, str(machines_of(session).folder(dir_)))
    files = WRITERS[kind](origin, messages)
    if messages.errors:
        raise Refused("\n".join((*dict.fromkeys(messages.errors), *messages.notices)))
    if kind != "keepalived":
        files = (*files, *_agents(origin))
    out = FilePath(directory).absolute()
    data: dict[str, object] = {"folder": str(out), "written": not dry_run, "notices": list(messages.notices)}
    contents = {out / file.path: (_content(file), file.mode) for file in files}
    replaced = config_files.write_all(contents, replaces=session.options.force)  # A dry run only tells if it could not.
    if dry_run:
        shown = [{"path": file.path, "text": file.text, "new_secret": bool(file.new_secret)} for file in files]
        return Verbatim(text=_preview(files), data={**data, "files": shown}, warnings=messages.notices)
    text = "\n".join((f"Wrote into {out}:", *(f"  {file.path}" for file in files), "", NEXT[kind]))
    told = tuple(f"replaced {name}" for name in replaced)
    data["files"] = [{"path": file.path} for file in files]
    return Message(text=text, data={**data, "replaced": replaced}, warnings=(*messages.notices, *told))


def _origin(session: Session, folder: str) -> Origin:
    file = f"{folder}/{config_files.CONFIG_NAME}"
    here = networks_in(session.probes.run(("ip", "-o", "address", "show")).out)
    return read_origin(
        read_file(file, TOML),
        file,
        os.uname().nodename,
        without_records(session.applied().cib),
        quorum=session.status().quorum if session.client.has_cluster else None,
        interfaces={one.ip: one.interface for one in here.addresses},
    )


def _agents(origin: Origin) -> tuple[File, ...]:
    """Copies of hashell's own agents that the configuration uses."""
    source = FilePath(hashelld.__file__).parent / "agents" / "ocf" / "hashell"
    texts = {name: text_in(source / name) for name in own_agents(origin.cib)}
    for shared in _SHARED:
        if any(f"/{shared}" in text for text in texts.values()):
            texts[shared] = text_in(source / shared)
    return tuple(File(path=f"{AGENTS}/{name}", text=text, mode=0o755) for name, text in texts.items())


def _preview(files: tuple[File, ...]) -> str:
    """All files, except the copies of agents."""
    parts = []
    for file in files:
        secret = "(a new random key)\n" if file.new_secret else ""
        parts.append(f"# {file.path}\n{'' if file.path.startswith(AGENTS) else file.text}{secret}")
    return "\n".join(parts)


def _content(file: File) -> bytes:
    """A text with a key gets it in hexadecimal digits; a file of its own is the key."""
    if not file.new_secret:
        return file.text.encode()
    key = os.urandom(file.new_secret)
    return f"{file.text}{key.hex()}\n".encode() if file.text else key
