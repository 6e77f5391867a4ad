"""Keywords of crmsh that commands take beside their own. A resource, node or file of the same name goes first."""

from __future__ import annotations

from typing import Final


def _implied(words: str) -> dict[str, str]:
    return dict.fromkeys(words.split(), "")


_QUIET: Final = _implied("-q --quiet")
_AS_TEXT: Final = _implied("nograph actions v vv vvv vvvv vvvvv")
SPELLINGS: Final[dict[str, dict[str, str]]] = {
    "status": {"detail": "full", "verbose": "full"} | _implied("brief quiet"),
    "cib new": {"force": "--force", "empty": "--empty"} | _implied("withstatus"),
    "cib use": _implied("withstatus"),
    "cluster init": {"-n": "--name", "-s": "--sbd-device"} | _QUIET,
    "cluster join": _QUIET,
    "cluster remove": _implied("-c --cluster-node") | _QUIET,
    "configure commit": {"force": "--force"} | _implied("replace"),
    "configure delete": {"-f": "--force"},
    "configure get-property": {"-t": "--true"},
    "configure graph": _implied("dot"),
    "configure load": _implied("xml"),
    "configure preview": _AS_TEXT,
    "configure upgrade": _implied("force"),
    "history info": _implied("force live"),
    "history transition": _AS_TEXT,
    "history transitions": _implied("v"),
    "node standby": _implied("forever"),
    "options show": _implied("all"),
    "ra providers": _implied("ocf"),
    "resource ban": _implied("forever force"),
    "resource cleanup": _implied("force"),
    "resource logs": {"-f": "--follow", "-n": "--lines", "--tail": "--lines"},
    "resource move": {"forever": "--keep"},
    "resource refresh": _implied("force"),
    "script list": _implied("all"),
    "script show": _implied("all"),
}
"""For a command, hashell's word for each keyword; empty if the command does that anyway, or it only shapes messages."""
