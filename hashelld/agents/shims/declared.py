"""The commands and options of the programs about attributes and nodes, which the daemon answers itself."""

from __future__ import annotations

from typing import Final

from msgspec.structs import replace

from hashelld.agents.shims.options import HELP, NO_LOG, NOT_READ, SILENT, VERSION, Command, Known


COMMON: Final = {HELP: "--help --help-all -?", VERSION: "--version -$", "verbose": "--verbose -V"}
"""The flags of all of Pacemaker's programs."""
WITH_H: Final = COMMON | {HELP: f"{COMMON[HELP]} -h"}
"""The same where `-h` has no other meaning."""
VERBOSE: Final = {"verbose": NO_LOG}
BY_NAME: Final = "an attribute is found by its name"

_ONLY_TEXT: Final = {"--output-as --output-to --text-fancy": "this program prints text; redirect it if you want a file"}
_NO_QUERY: Final = {"query": "a line with a change is no query"}
_CHANGE: Final = _NO_QUERY | {"quiet": SILENT, "default": NOT_READ}
_WHERE: Final = ("name", "promotion", "node", "lifetime", "type", "set", "utilization")
ATTRIBUTE_FLAGS: Final = {
    "query": "--query -G --get-value",
    "delete": "--delete -D --delete-attr",
    "quiet": "--quiet -q -Q",
}
ATTRIBUTE_VALUES: Final = {
    "update": "--update -v --attr-value",
    "node": "--node -N -U --uname",
    "lifetime": "--lifetime -l",
    "id": "--id -i --attr-id",
}
"""`crm_master` and `crm_standby` share these with `crm_attribute`."""

ATTRIBUTE: Final = Known(
    flags=WITH_H | ATTRIBUTE_FLAGS | {"utilization": "--utilization -z", "inhibit": "--inhibit-policy-engine -!"},
    valued=ATTRIBUTE_VALUES
    | {"name": "--name -n --attr-name", "set": "--set-name -s", "default": "--default -d", "type": "--type -t"},
    maybe={"promotion": "--promotion -p"},
    commands={
        "query": Command((*_WHERE, "default", "quiet")),
        "update": Command(_WHERE, _CHANGE),
        "delete": Command(_WHERE, _CHANGE),
    },
    usual="query",
    harmless=VERBOSE | {"id": BY_NAME, "inhibit": "it only saves the DC a plan"},
    not_offered=_ONLY_TEXT | {"--pattern -P": "name each attribute with --name"},
    forgives_agents=True,
)
_SCORE: Final = ("promotion", "node", "lifetime")
MASTER: Final = replace(
    ATTRIBUTE,
    flags=WITH_H | ATTRIBUTE_FLAGS,
    valued=ATTRIBUTE_VALUES | {"promotion": "--resource -r", "default": "--default -d"},
    maybe={},
    commands={
        "query": Command((*_SCORE, "default", "quiet")),
        "update": Command(_SCORE, _CHANGE),
        "delete": Command(_SCORE, _CHANGE),
    },
    harmless=VERBOSE | {"id": BY_NAME},
    not_offered={},
)

_OWN_DELAY: Final = "each update brings its own delay"
_NOTHING_TO_SEND: Final = "all nodes have all values already"
_NOT_ASKED: Final = _NO_QUERY | {"all": NOT_READ}
"""fence_compute and fence_evacuate send `-Q` with their `-U`."""
UPDATER: Final = Known(
    flags=WITH_H
    | {"query": "--query -Q", "delete": "--delete -D", "refresh": "--refresh -R", "delay-only": "--update-delay -Y"}
    | {"all": "--all -A", "private": "--private -p", "quiet": "--quiet -q"},
    valued={"name": "--name -n", "update": "--update -U -v --update-both -B", "delay": "--delay -d"}
    | {"set": "--set -s", "section": "--lifetime -l -S", "node": "--node -N"},
    commands={
        "query": Command(("name", "node", "all"), {"private": NOT_READ, "delay": NOT_READ}),
        "update": Command(("name", "node", "delay", "private"), _NOT_ASKED),
        "delete": Command(("name", "node"), _NOT_ASKED | {"private": NOT_READ, "delay": "the attribute goes at once"}),
        "delay-only": Command((), dict.fromkeys(("name", "node", "delay", "private"), _OWN_DELAY)),
        "refresh": Command((), dict.fromkeys(("name", "node", "delay"), _NOTHING_TO_SEND)),
    },
    usual="query",
    harmless=VERBOSE | {"set": BY_NAME, "section": "the original ignores it, too", "quiet": NO_LOG},
    not_offered=_ONLY_TEXT,
    forgives_agents=True,
)

_LAST_COUNTS: Final = "the last of the two counts, as in the original"
NODE: Final = Known(
    flags=WITH_H
    | {"name": "--name -n", "id": "--cluster-id -i", "list": "--list -l", "partition": "--partition -p"}
    | {"quorum": "--quorum -q", "quiet": "--quiet -Q"},
    valued={"name-for": "--name-for-id -N"},
    commands={
        **dict.fromkeys(("name", "id", "name-for", "quorum"), Command()),
        "list": Command((), {"partition": _LAST_COUNTS}),
        "partition": Command((), {"list": _LAST_COUNTS}),
    },
    harmless=VERBOSE | {"quiet": "the answers are bare values anyway"},
    not_offered={"--remove -R --force -f": "use hashell cluster remove NODE"},
    forgives_agents=True,
)

MAP: Final = Known(
    flags={"get": "-g", "list": "-b"},
    commands={"": Command(words=1)},
    usual="",
    harmless=dict.fromkeys(("get", "list"), "all keys that begin with the word are printed, and none is binary"),
    not_offered={"-s -d -D -p -t -T -m -C": "only the names and numbers of nodes can be read"},
)
