"""The files of a report, without secrets. Its README begins with the timeline."""

from __future__ import annotations

import os
import platform
import re
from typing import Final

import msgspec

from hashell.cluster.report.collect import BOOTS
from hashell.cluster.report.journal import Journal, text_of, utc
from hashell.cluster.report.moments import Moment
from hashell.cluster.report.timeline import lines_of, newest, recorded, timeline
from hashell.cluster.report.unmasked import Unmasked, unmasked_in
from hashell.language.format import format_cib
from hashell.views.redaction.typed import without_secrets
from hashelld import __version__
from hashelld.cib.document import Cib
from hashelld.cib.reasons import known_in
from hashelld.cib.xml.write import XmlImpossible, write_xml
from hashelld.model.controls import clean, clean_json
from hashelld.model.secrecy.known import Known
from hashelld.model.secrecy.names import STARS
from hashelld.model.secrecy.values import secrets_in
from hashelld.wire.client import PROTOCOL, HistoryIs, StatusIs


_NAME_LENGTH: Final = 64
"""So much of a node's name fits into the name of a file in the archive."""
_README: Final = """\
A report of the cluster {cluster}, as {node} saw it at {moment} UTC.

WHAT HAPPENED (times in UTC, each by the clock of its node)

{timeline}{missing}
FILES

configuration.crm  the configuration in the language of the shell
configuration.xml  the same as Pacemaker writes it
status.json        nodes, votes, history of operations, fail counts, what was dropped
history.json       who changed what and when, newest last
incidents.json     failures, outages, fencings and lost nodes, newest last; missing if there were none
daemon.log         the newest lines of the log of {node}'s {software}
journal-NODE.log   the newest lines of hashelld and sbd, and the kernel's about faults, of up to {boots} boots
timeline.txt       the whole timeline; missing if all of it is above
versions.txt       of the programs, and of the machine on which this was made

SECRETS

Values whose names mark them as secrets (passwd, password, secret, token, ...) are
replaced by {stars}, and so are the same values elsewhere, unless they are names or ordinary words,
and passwords in the command lines of well-known programs.
Names of nodes, addresses and paths are as they are: check the contents before you send it.
{unmasked}"""


class Answers(msgspec.Struct, frozen=True, kw_only=True):
    """What the daemon, Pacemaker or a file has told."""

    status: StatusIs
    cib: Cib
    history: HistoryIs
    log: tuple[str, ...] = ()
    stashed: tuple[str, ...] = ()
    """The values of the secrets that are kept in files, as far as this user may read them."""


class Gathered(msgspec.Struct, frozen=True, kw_only=True):
    """All that a report is made of. Its secrets are not masked yet."""

    cluster: str
    node: str
    at_ms: int
    software: str = "hashelld"
    answers: Answers | None = None
    journals: tuple[Journal, ...] = ()
    missing: tuple[str, ...] = ()
    """What could not be had and why, as sentences."""


class Contents(msgspec.Struct, frozen=True, kw_only=True):
    """The files in their order, and what the README tells of them."""

    files: dict[str, bytes]
    timeline: list[Moment]
    unmasked: list[Unmasked]


def contents(gathered: Gathered) -> Contents:
    """The report."""
    secrets = _secrets(gathered)
    texts, record, unmasked = {}, [], []
    if (told := gathered.answers) is not None:
        cib, history, status = (
            without_secrets(told.cib, secrets),
            without_secrets(told.history, secrets),
            without_secrets(told.status, secrets),
        )
        record, unmasked = recorded(status, history), unmasked_in(cib, history.entries)
        texts = {
            "configuration.crm": format_cib(cib),
            "configuration.xml": _xml(cib),
            "daemon.log": "".join(f"{secrets.masked_free(line)}\n" for line in told.log),
            "history.json": _json(history.entries),
            "incidents.json": _json(history.incidents) if history.incidents else "",
            "status.json": _json(status),
        }
    moments = timeline(record, gathered.journals, secrets)
    shown = newest(moments)
    texts |= {_file_of(one.node, at): text_of(one, secrets) for at, one in enumerate(gathered.journals, 1)}
    texts |= {"timeline.txt": lines_of(moments) if shown != moments else "", "versions.txt": _versions(gathered)}
    texts = {"README": secrets.masked(_readme(gathered, shown, len(moments) - len(shown), unmasked)), **texts}
    files = {name: clean(text).encode(errors="replace") for name, text in texts.items() if text}
    return Contents(files=files, timeline=shown, unmasked=unmasked)


def plain_name(text: str) -> str:
    """The text as a part of a file's name."""
    return re.sub(r"[^A-Za-z0-9_.-]", "_", text)


def _file_of(node: str, number: int) -> str:
    name = plain_name(node)[:_NAME_LENGTH]
    return f"journal-{name}.log" if name == node else f"journal-{name}+{number}.log"


def _secrets(gathered: Gathered) -> Known:
    if (told := gathered.answers) is None:
        return Known()
    more = (*secrets_in((told.history.entries, told.status)), *told.stashed)
    return known_in(told.cib, more=more, names=(view.node for view in told.status.nodes))


def _readme(gathered: Gathered, shown: list[Moment], left_out: int, unmasked: list[Unmasked]) -> str:
    more = f"timeline.txt has {left_out} more.\n" if left_out else ""
    missing = "".join(f"{text}\n" for text in gathered.missing)
    places = "".join(f"  {place}\n" for place in dict.fromkeys(one.place for one in unmasked))
    return _README.format(
        cluster=gathered.cluster or "without a name",
        node=gathered.node or "a file",
        moment=utc(gathered.at_ms),
        timeline=lines_of(shown) + more or "Nothing is recorded.\n",
        missing=missing and f"\nWHAT IS MISSING\n\n{missing}",
        software=gathered.software,
        boots=BOOTS,
        stars=STARS,
        unmasked=places and f"\nNothing is masked in these values, which may still hold a secret:\n{places}",
    )


def _xml(cib: Cib) -> str:
    try:
        return write_xml(cib, is_exact=False)
    except XmlImpossible as impossible:
        return f"<!-- {impossible} -->\n"


def _json(value: object) -> str:
    return clean_json(msgspec.json.format(msgspec.json.encode(value), indent=2).decode()) + "\n"


def _versions(gathered: Gathered) -> str:
    system = os.uname()
    told = {
        "hashell": __version__,
        gathered.software: (gathered.answers and gathered.answers.status.daemon_version) or "(none answers)",
        "protocol": str(PROTOCOL),
        "python": platform.python_version(),
        "system": f"{system.sysname} {system.release} {system.machine}",
    }
    return "".join(f"{name} {version}\n" for name, version in told.items())
