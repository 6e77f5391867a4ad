"""Writes hashell-pcs(7): the commands of pcs with hashell's own, from the phrasebook that `hashell pcs` uses."""

from __future__ import annotations

from typing import Final

from hashell.compat.pcs.options import EVERYWHERE, HARMLESS
from hashell.compat.pcs.table import rows
from hashell.generate.markdown import code, example, page, table


_TITLES: Final = {
    "resource": "RESOURCES",
    "constraint": "CONSTRAINTS",
    "stonith": "FENCING",
    "node": "NODES",
    "cluster": "THE CLUSTER",
}
_REST: Final = "EVERYTHING ELSE"
_ABOUT: Final = """
`hashell pcs` takes the command lines that you know from pcs and from guides, in the spellings of pcs 0.9 to 0.11. It
changes the configuration as pcs does, with the same ids and the same messages, and then says what hashell's own command
is. It works with hashelld, with Pacemaker, and with a CIB file (`-f FILE`).
"""
_DIFFERENCES: Final = (
    ("`resource status`, `status`", "The state has the form of `crm_mon`. There are no lines about pcsd and corosync."),
    ("`resource move`", "On a cluster, hashell's own command does it: it waits until the resource has arrived."),
    ("`resource create … master`, `resource master`", "Creates a promotable clone, as the old master/slave resources."),
    ("`--force`", "Lets pass what pcs and agents object to. What no cluster could carry out is still refused."),
    ("Two fencing levels of one node with the same number", "Refused: name all devices of a level in one line."),
)


def _where(option: str) -> str:
    """The commands that ignore an option."""
    if option in EVERYWHERE:
        return "Each command that does not show it"
    return ", ".join(code(row.path) for row in rows() if option in row.ignored)


def pcs_page() -> str:
    """hashell-pcs(7)."""
    by_title: dict[str, list[tuple[str, str]]] = {}
    for row in rows():
        title = _TITLES.get(row.path.split()[0], _REST)
        own = "; ".join(code(part) for part in row.own.split("; ")) if row.function else row.own
        by_title.setdefault(title, []).append((code(row.synopsis), own))
    parts = (
        "## SYNOPSIS",
        "`hashell pcs [-f FILE] COMMAND …`",
        "## DESCRIPTION",
        _ABOUT.strip(),
        example(
            (
                "$ hashell pcs constraint location web prefers node1=50",
                "hashell's own command: configure location location-web-node1-50 web 50: node1",
            )
        ),
        "`hashell pcs resource help` prints the commands for resources, and so on. A command without a counterpart is\n"
        "refused, and you are told what to do instead.",
        "## OPTIONS",
        "A command carries out the options that are shown with it below. It refuses other options and surplus words\n"
        "before anything changes. Only these are ignored:",
        table(("Option", "Where", "Why"), [(code(name), _where(name), why) for name, why in HARMLESS.items()]),
        "## DIFFERENCES",
        table(("In pcs", "In hashell"), _DIFFERENCES),
        *(part for title, found in by_title.items() for part in (f"## {title}", table(("pcs", "hashell"), found))),
        "## SEE ALSO",
        "[hashell(1)](hashell.1.md), [hashell-migration(7)](hashell-migration.7.md), "
        "[hashell-configure(7)](hashell-configure.7.md)",
    )
    return page("hashell-pcs", 7, "command lines of pcs in hashell", parts)
