"""`cluster backup` and `cluster restore`: the whole cluster in one file, and a new cluster from that file."""

from __future__ import annotations

import sys
from typing import TYPE_CHECKING, Annotated

from hashell.errors import Refused, Usage
from hashell.files import Writing, is_pipe_or_terminal, make_folder, name_of, read_bytes, write_file
from hashell.grammar.kinds import Use, flag, path
from hashell.grammar.registry import command
from hashell.language.format import format_cib
from hashell.outcomes import Listing, Message, Outcome
from hashell.session.session import Session
from hashelld.config.reading import BYTES_MAX


if TYPE_CHECKING:
    from hashell.cluster.backup.contents import Backup


NewFile = Annotated[str, path("the file to write, or - for standard output", Use.WRITE)]
BackupFile = Annotated[str, path("a backup file, or - for standard input", Use.READ)]
Unpacked = Annotated[str, path("only write the configuration and the files of the nodes into this directory")]
OnlyCheck = Annotated[bool, flag("only check the file, and show what it holds")]
EndsMaintenance = Annotated[bool, flag("then end the maintenance, and wait until the resources run")]
LookAtNodes = Annotated[bool, flag("change nothing: show what the file holds, and check it and the nodes")]


@command(
    "cluster",
    "backup",
    examples=("cluster backup /root/web.backup", "cluster backup /srv/backup/web.backup --force", "cluster backup -"),
    changes=True,
)
def cluster_backup(session: Session, file: NewFile) -> Outcome:
    """Back up the cluster to a file.

    The backup contains the configuration, the votes, and every node's hashelld.toml, keys and secrets. It is not
    encrypted, and only its owner can read it. An existing file is replaced only with --force.

    Run the command as root. It reads the other nodes over ssh. If it cannot read one, or this node has no quorum, the
    backup is partial: it replaces no file that may have more, and the exit code is 1. See hashell-backup(7).
    """
    from hashell.cluster.backup.contents import backup_text, may_replace, read_backup
    from hashell.cluster.backup.take import take
    from hashell.cluster.backup.words import contents_data, contents_text

    if file == "-" and sys.stdout.isatty():
        raise Refused("A backup holds the keys and all secrets, and is not shown on a terminal. Name a file.")
    if file != "-" and is_pipe_or_terminal(file):
        raise Refused(f"{file} is not a file. To write a backup to standard output, name - as its file.")
    backup = take(session)
    has_quorum = session.status().quorum.has_quorum
    is_partial = bool(backup.unread) or not has_quorum
    text = backup_text(backup)
    if len(text) > BYTES_MAX:
        raise Refused(f"No backup was made: with more than {BYTES_MAX >> 20} MiB, it could not be read again.")
    read_backup(text.encode(), "The new backup")
    if file == "-":
        session.intend("write a backup to standard output")
        told = "\n".join(f"warning: {one}" for one in backup.missing)
        return Listing(text=text, language="text", told=told, data=contents_data(backup), exit_code=int(is_partial))
    replaces = session.options.force and may_replace(backup, file, has_quorum=has_quorum)
    if not write_file(file, text, Writing.INSTALL_OVER_FILE if replaces else Writing.CREATE):
        if is_partial:
            kept = f"{file} was kept, because the new backup is partial. To save that anyway, name a new file."
            raise Refused("\n  ".join((kept, *backup.missing)))
        raise Refused(f"{file} already exists. Nothing was written; --force replaces it.")
    data = {**contents_data(backup), "path": file}
    what = f"a partial backup to {file}" if is_partial else file
    return Message(
        text=f"Wrote {what}:\n{contents_text(backup)}", data=data, warnings=backup.missing, is_bad=is_partial
    )


@command(
    "cluster",
    "restore",
    examples=(
        "cluster restore /root/web.backup --dry-run",
        "cluster restore /root/web.backup",
        "cluster restore /root/web.backup --end-maintenance --yes",
        "cluster restore /root/web.backup --check",
        "cluster restore /root/web.backup --unpack /root/unpacked",
    ),
    destroys=True,
)
def cluster_restore(
    session: Session,
    file: BackupFile,
    *,
    end_maintenance: EndsMaintenance = False,
    check: OnlyCheck = False,
    unpack: Unpacked | None = None,
    dry_run: LookAtNodes = False,
) -> Outcome:
    """Create a new cluster from a backup.

    Use this command when all nodes have lost their data or have been stopped. Run it as root on one node. Every node
    needs hashell, its original address and ssh access. The restored cluster starts in maintenance. After a failure, run
    the command again.

    --check and --unpack do not touch any node, and work on any machine. See hashell-backup(7).
    """
    from hashell.cluster.backup.contents import read_backup
    from hashell.cluster.backup.layout import layout_of
    from hashell.cluster.backup.restore import restore
    from hashell.cluster.backup.words import contents_data, contents_text

    if end_maintenance + check + (unpack is not None) > 1:
        raise Usage("Use only one of --end-maintenance, --check and --unpack.")
    backup = read_backup(read_bytes(file), name_of(file))
    if unpack is not None:
        return _unpacked(backup, unpack, is_dry=dry_run)
    if not check:
        return restore(session, backup, file, ends_maintenance=end_maintenance)
    warnings = (*backup.missing, *layout_of(backup).notes)
    return Message(
        text=f"{name_of(file)} is whole:\n{contents_text(backup)}", data=contents_data(backup), warnings=warnings
    )


def _unpacked(backup: Backup, folder: str, *, is_dry: bool) -> Message:
    if not folder:
        raise Usage("--unpack needs the name of a directory.")
    files = {f"{folder}/configuration.crm": format_cib(backup.configuration).encode()}
    for node, saved in backup.nodes.items():
        files |= {f"{folder}/nodes/{node}/{name}": one.content for name, one in saved.files.items()}
    for target, content in files.items():
        make_folder(target.rpartition("/")[0], 0o700)
        if not write_file(target, content, Writing.CREATE):
            raise Refused(f"{target} already exists. Name a new directory.")
    text = "\n".join(("It would write:" if is_dry else "Wrote:", *(f"  {target}" for target in files)))
    return Message(text=text, data={"files": list(files)}, warnings=backup.missing)
