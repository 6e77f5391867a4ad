"""`hashell report`: an archive with everything that support needs, without secrets."""

from __future__ import annotations

import time
import zlib
from collections.abc import Mapping
from pathlib import Path as FilePath
from typing import Annotated, Final

import msgspec

from hashell.client.demo_folder import demo_of
from hashell.cluster.report.collect import collect, sources_of
from hashell.cluster.report.contents import Answers, Contents, Gathered, contents, plain_name
from hashell.errors import HashellError, Refused, Usage
from hashell.files import Writing, is_pipe_or_terminal, write_file
from hashell.grammar.kinds import Use, number, path
from hashell.grammar.registry import command
from hashell.outcomes import Message, Outcome
from hashell.session.session import Session
from hashelld.cib.document import Cib
from hashelld.model.secrecy.references import referred
from hashelld.model.secrecy.texts import REFERENCE
from hashelld.model.secrecy.values import texts_in
from hashelld.model.wording import listed
from hashelld.wire.client import GetHistory, GetLog, HistoryIs, LogIs


FOLDER: Final = "hashell-report"
ENTRIES_ASKED: Final = 1_000
_BLOCK: Final = 512


Archive = Annotated[str, path("the archive to write (default: a new one in this directory)", Use.WRITE)]
Lines = Annotated[int, number("how many lines of each log and boot to include (default: 1000)", 100, 1000, 10_000)]


@command("report", examples=("report", "report /tmp/web.tar.gz", "report --lines 200"), changes=True)
def report(session: Session, file: Archive | None = None, *, lines: Lines = 1_000) -> Outcome:
    """Create an archive for support.

    The archive contains a timeline, the configuration, status and history, and the journals of hashelld and sbd. The
    journals are collected over ssh from all reachable nodes, even if the local daemon is down. See
    hashell-troubleshooting(7).

    Secrets are masked. Command lines and alert recipients in which no secret was recognized are listed for you to
    check. The file has mode 0600. An existing file is replaced only with --force.
    """
    if file == "-":
        raise Usage("report FILE: an archive is not printed")
    if lines < 0:
        raise Usage("--lines needs a number that is not negative")
    session.options.asks_for_secrets = False  # The archive is meant for others.
    with session.progress.waiting("collecting configuration, status, history and log"):
        gathered, warnings = _gather(session, lines)
        made = contents(gathered)
    path = FilePath(file) if file else FilePath(demo_of(session.client.socket), default_name(gathered))
    data = archive(made.files, gathered.at_ms // 1000, is_packed=path.suffix in (".gz", ".tgz"))
    write_private(path, data, replaces=session.options.force)
    return _told(path, gathered, made, warnings)


def default_name(gathered: Gathered) -> str:
    """The file's name: of the cluster, the node and the moment, in the present directory."""
    named = "-".join(part for part in (gathered.cluster, gathered.node) if part)
    moment = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime(gathered.at_ms // 1000))
    return f"{FOLDER}-{plain_name(named)}-{moment}.tar.gz"


def _gather(session: Session, lines: int) -> tuple[Gathered, tuple[str, ...]]:
    """What can be had, and warnings of what should have been there. Without journals, the daemon has to answer."""
    notes, warnings = [], []
    try:
        told, no_log = _answers(session, lines)
    except HashellError as silence:
        answers, sources = None, sources_of(session, None)
        if not sources.members:
            raise
        why = " ".join(str(silence).split())
        warnings.append(
            "The daemon has not answered, so configuration, status and history are missing, and secrets in the "
            f"journals are masked only where they are recognizable. {why}"
        )
    else:
        answers, sources = told, sources_of(session, told.status)
        notes += [f"There is no daemon.log: {no_log}"] if no_log else []
        notes += [f"There are no journals: {sources.why_none}."] if sources.why_none else []

    def waiting_for(nodes: list[str]) -> None:
        session.progress.update(f"reading the journal of {listed(nodes)}")

    journals = () if session.options.dry_run else collect(sources, lines, waiting_for)
    warnings += [problem for journal in journals for problem in journal.problems]
    gathered = Gathered(
        cluster=answers.status.cluster if answers else sources.cluster,
        node=answers.status.node if answers else sources.runner.own,
        at_ms=answers.status.wall_ms if answers else time.time_ns() // 1_000_000,
        software=session.client.software or "hashelld",
        answers=answers,
        journals=journals,
        missing=(*warnings, *notes),
    )
    return gathered, tuple(warnings)


def _answers(session: Session, lines: int) -> tuple[Answers, str]:
    """What the daemon tells, and why its log is missing."""
    status, cib = session.status(), session.applied().cib
    history = session.expect(GetHistory(ENTRIES_ASKED, with_incidents=True, with_agents=True), HistoryIs)
    log, no_log = _log_of(session, lines)
    return Answers(status=status, cib=cib, history=history, log=log, stashed=_stashed(session, cib)), no_log


def _log_of(session: Session, lines: int) -> tuple[tuple[str, ...], str]:
    """The daemon's newest lines, and why there are none."""
    try:
        answer = session.ask(GetLog(lines))
    except HashellError as error:
        return (), str(error)
    if isinstance(answer, LogIs):
        return answer.lines, ""
    return (), getattr(answer, "text", "") or "the daemon does not provide its log"


def _stashed(session: Session, cib: Cib) -> tuple[str, ...]:
    """The daemon masks them in what agents print, but a service may write to the journal by itself."""
    names = {referred(text) for _name, text in texts_in(cib, (REFERENCE.encode(),))}
    return tuple(session.probes.secret(name)[0] for name in names if name and session.client.has_cluster)


def _told(path: FilePath, gathered: Gathered, made: Contents, warnings: tuple[str, ...]) -> Message:
    sizes = {name: len(data) for name, data in made.files.items()}
    width = max(18, *map(len, sizes))
    lines = [f"Wrote {path}. Check the contents before you send it:"]
    lines += [f"  {name:<{width}} {size} bytes" for name, size in sizes.items()]
    lines += ["Nothing is masked in these values. Make sure that they hold no secret:"] if made.unmasked else []
    lines += [f"  {one.place}: {one.value}" for one in made.unmasked]
    data: dict[str, object] = {
        "file": str(path),
        "contents": sizes,
        "timeline": [{"at_ms": one.at_ms, "text": one.text} for one in made.timeline],
        "missing": list(gathered.missing),
        "unmasked": msgspec.to_builtins(made.unmasked),
    }
    return Message(text="\n".join(lines), data=data, warnings=warnings)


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
        write_file(path, data, Writing.INSTALL)
    elif not write_file(path, data, Writing.CREATE):
        raise Refused(f"{path} exists already: name another file, or replace it with --force.")
