"""`hashell report`: an archive with everything that support needs, without secrets."""

from __future__ import annotations

import os
import platform
import re
import time
import zlib
from collections.abc import Mapping
from pathlib import Path as FilePath
from typing import Annotated, Final

import msgspec

from hashell.client.demo_folder import demo_of
from hashell.errors import HashellError, Refused, Usage
from hashell.files import create_file, install_file, is_pipe_or_terminal, write_file
from hashell.grammar.kinds import Use, number, path
from hashell.grammar.registry import command
from hashell.outcomes import Message, Outcome
from hashell.session.session import Session
from hashell.views.redaction.typed import without_secrets
from hashelld import __version__
from hashelld.cib.document import Cib
from hashelld.cib.lang.format import format_cib
from hashelld.cib.reasons import known_in
from hashelld.cib.xml.write import XmlImpossible, write_xml
from hashelld.model.controls import clean, clean_json
from hashelld.model.secrecy.names import STARS
from hashelld.model.secrecy.values import secrets_in
from hashelld.wire.client import (
    PROTOCOL,
    GetHistory,
    GetLog,
    HistoryIs,
    LogIs,
    StatusIs,
)


FOLDER: Final = "hashell-report"
ENTRIES_ASKED: Final = 1_000
_BLOCK: Final = 512
_README: Final = """\
A report of the cluster {cluster}, as {node} saw it at {moment}.

configuration.crm  the configuration in the language of the shell
configuration.xml  the same as Pacemaker writes it
status.json        nodes, votes, history of operations, fail counts, what was dropped
history.json       who changed what and when, newest last
incidents.json     failures, outages, fencings and lost nodes, newest last; missing if there were none
daemon.log         the newest lines of the log of {node}'s {software}
versions.txt       of the programs, and of the machine on which this was made

Values whose names tell that they are secrets (passwd, password, secret, token, ...) are
replaced by {stars}, and so are the same values elsewhere, unless they are names or ordinary words.
Names of nodes, addresses and paths are as they are: check the contents before you send it.
{notes}"""


Archive = Annotated[str, path("the archive to write (default: a new one in this folder)", Use.WRITE)]
Lines = Annotated[int, number("how many lines of the log to include (default: 1000)", 100, 1000, 10_000)]


@command("report", examples=("report", "report /tmp/web.tar.gz", "report --lines 200"), changes=True)
def report(session: Session, file: Archive | None = None, *, lines: Lines = 1_000) -> Outcome:
    """Create an archive for support: configuration, status, history, log and versions. Secrets are masked.

    Only you can read the file (mode 0600). It has the log of one daemon: create a report on every node whose log
    matters. An existing file is replaced only with --force.
    """
    if file == "-":
        raise Usage("report FILE: an archive is not printed")
    if lines < 0:
        raise Usage("--lines needs a number that is not negative")
    session.options.asks_for_secrets = False  # The archive is meant for others.
    with session.progress.waiting("collecting configuration, status, history and log"):
        status, cib = session.status(), session.applied().cib
        known = session.expect(GetHistory(ENTRIES_ASKED, with_incidents=True, with_agents=True), HistoryIs)
        files = contents(status, cib, known, _log_of(session, lines), session.client.software)
    path = FilePath(file) if file else FilePath(demo_of(session.client.socket), default_name(status))
    data = archive(files, status.wall_ms // 1000, is_packed=path.suffix in (".gz", ".tgz"))
    write_private(path, data, replaces=session.options.force)
    listed = "".join(f"\n  {name:<18} {len(text)} bytes" for name, text in files.items())
    return Message(
        text=f"Wrote {path}. Check the contents before you send it:{listed}",
        data={"file": str(path), "contents": {name: len(text) for name, text in files.items()}},
    )


def default_name(status: StatusIs) -> str:
    """The file's name: of the cluster, the node and the moment, in the present directory."""
    named = "-".join(part for part in (status.cluster, status.node) if part)
    moment = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime(status.wall_ms // 1000))
    return f"{FOLDER}-{re.sub(r'[^A-Za-z0-9_.-]', '_', named)}-{moment}.tar.gz"


def _log_of(session: Session, lines: int) -> tuple[str, ...] | str:
    """The daemon's newest lines, or why there are none."""
    try:
        answer = session.ask(GetLog(lines))
    except HashellError as error:
        return str(error)
    if isinstance(answer, LogIs):
        return answer.lines
    return getattr(answer, "text", "") or "the daemon does not tell its log"


def contents(
    status: StatusIs, cib: Cib, known: HistoryIs, log: tuple[str, ...] | str, software: str = "hashelld"
) -> dict[str, bytes]:
    """The files of the archive in their order, without secrets."""
    entries = known.entries
    secrets = known_in(cib, more=secrets_in((entries, status)), nodes=(view.node for view in status.nodes))
    is_told = not isinstance(log, str)
    moment = time.strftime("%Y-%m-%d %H:%M:%S UTC", time.gmtime(status.wall_ms // 1000))
    readme = _README.format(
        cluster=status.cluster or "without a name",
        node=status.node or "a file",
        moment=moment,
        software=software or "hashelld",
        stars=STARS,
        notes="" if is_told else f"\nThere is no daemon.log: {log}\n",
    )
    masked_cib = without_secrets(cib, secrets)
    texts = {
        "README": readme,
        "configuration.crm": format_cib(masked_cib),
        "configuration.xml": _xml(masked_cib),
        "daemon.log": "".join(f"{secrets.masked_free(line)}\n" for line in log) if is_told else "",
        "history.json": _json(without_secrets(entries, secrets)),
        "incidents.json": _json(without_secrets(known.incidents, secrets)) if known.incidents else "",
        "status.json": _json(without_secrets(status, secrets)),
        "versions.txt": _versions(status, software),
    }
    return {name: clean(text).encode(errors="replace") for name, text in texts.items() if text}


def _xml(cib: Cib) -> str:
    try:
        return write_xml(cib, is_exact=False)
    except XmlImpossible as impossible:
        return f"<!-- {impossible} -->\n"


def _json(value: object) -> str:
    return clean_json(msgspec.json.format(msgspec.json.encode(value), indent=2).decode()) + "\n"


def _versions(status: StatusIs, software: str) -> str:
    system = os.uname()
    told = {
        "hashell": __version__,
        software or "hashelld": status.daemon_version or "(none answers)",
        "protocol": str(PROTOCOL),
        "python": platform.python_version(),
        "system": f"{system.sysname} {system.release} {system.machine}",
    }
    return "".join(f"{name} {version}\n" for name, version in told.items())


def archive(files: Mapping[str, bytes], moment: int, *, is_packed: bool) -> bytes:
    """A tar archive (POSIX ustar): the same files at the same moment always give the same bytes."""
    parts: list[bytes] = []
    for name, data in files.items():
        parts += [_header(f"{FOLDER}/{name}", len(data), moment), data, bytes(-len(data) % _BLOCK)]
    whole = b"".join((*parts, bytes(2 * _BLOCK)))
    if not is_packed:
        return whole
    packer = zlib.compressobj(level=9, wbits=31)  # As gzip does, without a name or a time.
    return packer.compress(whole) + packer.flush()


def _header(name: str, size: int, moment: int) -> bytes:
    fields = (
        name.encode().ljust(100, b"\0"),
        *(b"%07o\0" % number for number in (0o600, 0, 0)),
        *(b"%011o\0" % number for number in (size, moment)),
        b" " * 8,
        b"0".ljust(101, b"\0"),
        b"ustar\x0000",
        b"root".ljust(32, b"\0") * 2,
    )
    block = b"".join(fields).ljust(_BLOCK, b"\0")
    return block[:148] + b"%06o\0 " % sum(block) + block[156:]


def write_private(path: FilePath, data: bytes, *, replaces: bool) -> None:
    """Write a file that only its owner may read; `Refused` where it is there already, or cannot be written."""
    if is_pipe_or_terminal(path):
        write_file(path, data)
    elif path.is_block_device() and not path.is_symlink():
        raise Refused(f"{path} is a disk: name a file.")
    elif replaces:
        install_file(path, data)
    elif not create_file(path, data):
        raise Refused(f"{path} exists already: name another file, or replace it with --force.")
