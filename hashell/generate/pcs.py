"""Writes hashell-pcs(7): the commands of pcs with hashell's own, from the phrasebook that `hashell pcs` uses."""

from __future__ import annotations

from typing import Final

from hashell.compat.pcs.options import EVERYWHERE, HARMLESS, WHEN_PRINTING, only_prints
from hashell.compat.pcs.table import Row, rows
from hashell.generate.markdown import code, example, page, table


_TITLES: Final = {
    "resource": "RESOURCES",
    "constraint": "CONSTRAINTS",
    "stonith": "FENCING",
    "node": "NODES",
    "cluster": "THE CLUSTER",
}
_REST: Final = "EVERYTHING ELSE"
_LINE_WIDTH: Final = 76
_ABOUT: Final = """
`hashell pcs` accepts the commands of pcs 0.9 to 0.12. It changes the configuration as pcs does, with the same ids and
messages, and then shows the equivalent hashell command. It works with hashelld, Pacemaker, or a CIB file (`-f FILE`).
"""
_OUTPUT: Final = """
The output follows the format of pcs 0.11.5, and `pcs --version` prints that version. `--version --full` adds a line
with capabilities. [hashell-pacemaker(7)](hashell-pacemaker.7.md#clients) lists the clients that work.
"""
_OUTPUT_OPTIONS: Final = (
    ("`--output-format=json`", "The fields of pcs 0.11, also for the commands to which later versions have added it."),
    (
        "`--output-format=cmd`",
        "Commands that recreate the objects. If pcs cannot express a part, such as a template or parameters with "
        "a rule, the objects are named and the exit code is 1.",
    ),
    ("`--all`", "Also lists locations and defaults whose rules have expired."),
    (
        "`-f FILE`",
        "Creates the file if it is missing. `cluster cib-push` accepts a new file only with `--config`, a `scope` or "
        "`diff-against`, unless the cluster has no resources.",
    ),
)
_QUESTIONS: Final = (
    ("`exists`, `is-stonith`", "True or False."),
    ("`is-type TYPE [unique] [promotable]`", "The types are `primitive`, `group`, `clone` and `bundle`."),
    (
        "`is-state STATE [on-node NODE] [members WHICH] [instances WHICH]`",
        "A role such as `started` or `promoting`; or `active`, `blocked`, `disabled`, `enabled`, `failed`, "
        "`failure_ignored`, `locked_to [NODE]`, `maintenance`, `managed`, `monitoring`, `orphaned`, `pending`, "
        "`unmanaged`. WHICH is `all`, `any` or `none`. Default: all members of a group, any instance of a clone.",
    ),
    ("`is-in-group [ID]`, `is-in-clone [ID]`, `is-in-bundle [ID]`", "True or False, followed by the id of the parent."),
    ("`get-type`, `get-members`, `get-nodes`, `get-index-in-group`", "The values, one per line."),
)
_DIFFERENCES: Final = (
    ("`cluster status`", "There is no line `Last updated`, so two calls differ only if the cluster has changed."),
    ("`cluster config`", "Shows the nodes, `deadtime` as `token`, and the quorum modes. The format `cmd` is refused."),
    ("`describe`, `relations`, `stonith history`", "They print what hashell's own commands print."),
    ("`resource status`, `status`", "The state has the form of `crm_mon`. There are no lines about pcsd and corosync."),
    ("`resource move`", "If the resource would go back, it moves and the constraint stays. `--strict` refuses that."),
    ("`resource disable --simulate`", "Prints hashell's preview of the stop."),
    ("`resource restart ID`", "For a resource in a clone, only that resource restarts, not the whole clone."),
    ("`resource delete`", "A resource that is not managed is deleted without a stop."),
    ("`cluster node add-remote`", "On hashelld it sets the machine up by ssh, and takes no connection options."),
    ("`cluster node remove-remote`", "On hashelld it stops and disables the node's daemon, and removes the node."),
    ("The same on Pacemaker; `add-guest`", "Only the configuration is changed. Set up pacemaker_remote yourself."),
    ("`--wait`", "Without a number, it waits for at most 10 minutes. With `-f` there is nothing to wait for."),
    ("`resource create … master`, `resource master`", "Creates a promotable clone, as the old master/slave resources."),
    ("`--force`", "Overrides the objections of pcs and agents. An invalid configuration is still refused."),
    ("Two fencing levels of one node with the same number", "Refused: name all devices of a level in one line."),
)


def _ignored_options() -> str:
    """A table of the ignored options. Those with the same commands and the same reason share a row."""
    names: dict[tuple[str, str], list[str]] = {}
    for name, why in HARMLESS.items():
        names.setdefault((_where(name), why), []).append(code(name))
    return table(("Option", "Where", "Why"), ((", ".join(found), *rest) for rest, found in names.items()))


def _where(option: str) -> str:
    """The commands that ignore an option."""
    if option in EVERYWHERE:
        return "Any command"
    is_usual = option in WHEN_PRINTING
    named = [code(row.path) for row in rows() if option in row.ignored and not (is_usual and only_prints(row))]
    return ", ".join(("Read-only commands", *named) if is_usual else named)


def _phrases(found: list[Row]) -> str:
    """A table of commands. Those with the same counterpart share a row, as long as they fit one line."""
    lines: list[tuple[str, str]] = []
    for row in found:
        usage = code(row.usage)
        own = "; ".join(code(part) for part in row.own.split("; ")) if row.function else row.own
        for index, (typed, other) in enumerate(lines):
            if other == own and len(typed + usage) <= _LINE_WIDTH:
                lines[index] = (f"{typed}, {usage}", own)
                break
        else:
            lines.append((usage, own))
    return table(("pcs", "hashell"), lines)


def pcs_page() -> str:
    """hashell-pcs(7)."""
    by_title: dict[str, list[Row]] = {}
    for row in rows():
        by_title.setdefault(_TITLES.get(row.path.split()[0], _REST), []).append(row)
    parts = (
        "## SYNOPSIS",
        "`hashell pcs [-f FILE] COMMAND …`",
        "## DESCRIPTION",
        _ABOUT.strip(),
        example(
            (
                "$ hashell pcs constraint location web prefers node1=50",
                "hashell's own command: configure location location-web-node1-50 web 50: node1",
            ),
            "console",
        ),
        "`hashell pcs resource help` prints the commands for resources, and so on. A command without a counterpart is\n"
        "refused, with a suggestion of what to do instead.",
        "## OPTIONS",
        "With `--help`, a command lists the options that it supports. It refuses other options and extra arguments\n"
        "before anything changes. Only these are ignored where a command does not list them:",
        _ignored_options(),
        "## OUTPUT",
        _OUTPUT.strip(),
        table(("Option", "Effect"), _OUTPUT_OPTIONS),
        "`pcs status query resource ID QUESTION` prints `True` with exit code 0, or `False` with 2. Errors return 1.",
        table(("Question", "Answer"), _QUESTIONS),
        "## DIFFERENCES",
        table(("In pcs", "In hashell"), _DIFFERENCES),
        *(part for title, found in by_title.items() for part in (f"## {title}", _phrases(found))),
        "## SEE ALSO",
        "[hashell(1)](hashell.1.md), [hashell-migration(7)](hashell-migration.7.md), "
        "[hashell-configure(7)](hashell-configure.7.md)",
    )
    return page("hashell-pcs", 7, "pcs commands in hashell", parts)
