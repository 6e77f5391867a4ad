"""The commands and options of `crm_resource`."""

from __future__ import annotations

from typing import Final

from hashelld.agents.shims.declared import VERBOSE, WITH_H
from hashelld.agents.shims.options import ANY, NOT_READ, SILENT, Command, Known


OUTPUT: Final = ("format", "output")
"""With these options the shell answers, also for commands that the daemon knows."""
BY_HAND: Final = {
    "validate": "validate-all",
    "force-check": "monitor",
    "force-start": "start",
    "force-stop": "stop",
    "force-promote": "promote",
    "force-demote": "demote",
}
"""The commands that call an agent past the cluster, each with its operation."""

_QUERY: Final = dict.fromkeys(("resource", "node", "quiet", "force", "meta", "utilization"), NOT_READ)
_AS_NAMED: Final = "the command acts on the resource that is named, and on no other"
_ALSO_CLEANS: Final = "a refresh clears the failures, too"
_CHANGE: Final = {"quiet": SILENT, "meta": NOT_READ}
_VALUE: Final = ("resource", "meta", "utilization")
_PLACED: Final = ("resource", "node", "promoted")
_CALL: Final = ("resource", "timeout", "verbose")
_AGENT: Final = ("class", "provider", "agent", "option")


def _command(*reads: str, harmless: dict[str, str], words: int = 0) -> Command:
    return Command((*reads, *OUTPUT), {name: why for name, why in harmless.items() if name not in reads}, words)


RESOURCE: Final = Known(
    flags=WITH_H
    | {"list": "--list -L", "raw": "--list-raw -l", "operations": "--list-operations -O", "locate": "--locate -W"}
    | {"all-operations": "--list-all-operations -o", "xml": "--query-xml -q", "raw-xml": "--query-xml-raw -w"}
    | {"constraints": "--constraints -a", "stack": "--stack -A", "why": "--why -Y", "standards": "--list-standards"}
    | {"cleanup": "--cleanup -C", "refresh": "--refresh -R", "fail": "--fail -F", "move": "--move -M"}
    | {"ban": "--ban -B", "clear": "--clear -U --un-move --un-migrate", "wait": "--wait", "restart": "--restart"}
    | {name: f"--{name}" for name in ("force-start", "force-stop", "force-promote", "force-demote", "recursive")}
    | {"quiet": "--quiet -Q", "utilization": "--utilization -z", "meta": "--meta -m", "force": "--force -f"}
    | {"promoted": "--promoted --master", "expired": "--expired -e", "fancy": "--text-fancy"}
    | {"providers": "--list-ocf-providers"},
    valued={"get": "--get-parameter -g", "set": "--set-parameter -p", "delete": "--delete-parameter -d"}
    | {"agents": "--list-agents", "alternatives": "--list-ocf-alternatives", "metadata": "--show-metadata"}
    | {"resource": "--resource -r", "node": "--node -N --host-uname -H", "value": "--parameter-value -v"}
    | {"type": "--resource-type -t", "lifetime": "--lifetime -u", "timeout": "--timeout -T"}
    | {"operation": "--operation -n", "interval": "--interval -I", "format": "--output-as", "output": "--output-to"}
    | {name: f"--{name}" for name in _AGENT},
    maybe={"validate": "--validate", "force-check": "--force-check"},
    commands={
        "": _command(harmless={}),
        **dict.fromkeys(("list", "raw", "standards", "providers"), _command(harmless=_QUERY)),
        **dict.fromkeys(("agents", "alternatives", "metadata"), _command(harmless=_QUERY)),
        **dict.fromkeys(("operations", "all-operations", "why"), _command("resource", "node", harmless=_QUERY)),
        "locate": _command("resource", "quiet", harmless=_QUERY),
        **dict.fromkeys(("xml", "raw-xml"), _command("resource", harmless=_QUERY)),
        "constraints": _command("resource", "recursive", "force", harmless=_QUERY),
        "stack": _command("resource", "force", harmless=_QUERY | {"recursive": "the command is recursive anyway"}),
        "get": _command(*_VALUE, harmless=_QUERY),
        "set": _command(*_VALUE, "value", "force", harmless=_CHANGE),
        "delete": _command(*_VALUE, "force", harmless=_CHANGE | {"value": NOT_READ}),
        "move": _command(*_PLACED, "lifetime", "force", harmless=_CHANGE),
        "ban": _command(*_PLACED, "lifetime", harmless=_CHANGE | {"force": NOT_READ}),
        "clear": _command(*_PLACED, "expired", "force", "quiet", harmless=_CHANGE),
        "cleanup": _command("resource", "node", "operation", "interval", harmless=_CHANGE | {"force": _AS_NAMED}),
        "refresh": _command("resource", "node", harmless=_CHANGE | {"force": _AS_NAMED, "cleanup": _ALSO_CLEANS}),
        "fail": Command(("resource", "node"), _CHANGE | {"force": NOT_READ}),
        "restart": _command("resource", "node", "timeout", harmless=_CHANGE | {"force": _AS_NAMED}),
        "wait": _command("timeout", harmless=_QUERY),
        "validate": _command(*_CALL, *_AGENT, harmless={"force": NOT_READ}, words=ANY),
        **dict.fromkeys(("force-start", "force-promote"), _command(*_CALL, "force", harmless={}, words=ANY)),
        **dict.fromkeys(
            ("force-check", "force-stop", "force-demote"), _command(*_CALL, harmless={"force": NOT_READ}, words=ANY)
        ),
    },
    usual="",
    harmless=VERBOSE | {"type": "a resource is found by its id", "fancy": "the text has only one form"},
    not_offered={
        "--delete -D": "use hashell resource delete",
        "--digests": "hashell configure preview shows whether a change restarts a resource",
        "--set-name -s --nvpair -i": "use hashell configure edit to change one of several sets",
    },
)
