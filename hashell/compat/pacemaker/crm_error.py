"""`crm_error`: what an exit code or an error number means."""

from __future__ import annotations

import errno
import os
from typing import Final

from hashell.compat.pacemaker.cluster import Cluster
from hashell.compat.run import USAGE, Answer, ToolFailed
from hashelld.agents.shims.declared import VERBOSE, WITH_H
from hashelld.agents.shims.options import ANY, Command, Known, Options
from hashelld.model.number import is_number


OPTIONS: Final = Known(
    flags=WITH_H | {"name": "--name -n", "list": "--list -l", "exit": "--exit -X"},
    commands={"": Command(("name", "exit"), words=ANY), "list": Command(("name", "exit"))},
    usual="",
    harmless=VERBOSE,
    not_offered={
        "--rc -r": "no program here has such codes; use --exit for exit codes",
        "--output-as --output-to --text-fancy": "this program prints text; redirect it if you want a file",
    },
)
_EXIT_CODES: Final = {
    0: ("OK", "OK"),
    1: ("ERROR", "Error occurred"),
    2: ("INVALID_PARAM", "Invalid parameter"),
    3: ("UNIMPLEMENT_FEATURE", "Unimplemented"),
    4: ("INSUFFICIENT_PRIV", "Insufficient privileges"),
    5: ("NOT_INSTALLED", "Not installed"),
    6: ("NOT_CONFIGURED", "Not configured"),
    7: ("NOT_RUNNING", "Not running"),
    8: ("PROMOTED", "Promoted"),
    9: ("FAILED_PROMOTED", "Failed in promoted role"),
    64: ("USAGE", "Incorrect usage"),
    65: ("DATAERR", "Invalid data given"),
    66: ("NOINPUT", "Input file not available"),
    67: ("NOUSER", "User does not exist"),
    68: ("NOHOST", "Host does not exist"),
    69: ("UNAVAILABLE", "Necessary service unavailable"),
    70: ("SOFTWARE", "Internal software bug"),
    71: ("OSERR", "Operating system error occurred"),
    72: ("OSFILE", "System file not available"),
    73: ("CANTCREAT", "Cannot create output file"),
    74: ("IOERR", "I/O error occurred"),
    75: ("TEMPFAIL", "Temporary failure, try again"),
    76: ("PROTOCOL", "Protocol violated"),
    77: ("NOPERM", "Insufficient privileges"),
    78: ("CONFIG", "Invalid configuration"),
    100: ("FATAL", "Fatal error occurred, will not respawn"),
    101: ("PANIC", "System panic required"),
    102: ("DISCONNECT", "Not connected"),
    103: ("OLD", "Update was older than existing configuration"),
    104: ("DIGEST", "Digest mismatch"),
    105: ("NOSUCH", "No such object"),
    106: ("QUORUM", "Quorum required"),
    107: ("UNSAFE", "Operation not safe"),
    108: ("EXISTS", "Requested item already exists"),
    109: ("MULTIPLE", "Multiple items match request"),
    110: ("EXPIRED", "Requested item has expired"),
    111: ("NOT_YET_IN_EFFECT", "Requested item is not yet in effect"),
    112: ("INDETERMINATE", "Could not determine status"),
    113: ("UNSATISFIED", "Not applicable under current conditions"),
    124: ("TIMEOUT", "Timeout occurred"),
    190: ("DEGRADED", "Service is active but might fail soon"),
    191: ("DEGRADED_PROMOTED", "Service is promoted but might fail soon"),
    193: ("NONE", "No exit status available"),
}
"""The names and texts are those that scripts compare with."""


def answer(_cluster: Cluster, options: Options) -> Answer:
    """The meaning of the given numbers, or of all. Without `--exit` they are error numbers of the system."""
    if "exit" in options:
        known = {code: (f"CRM_EX_{name}", text) for code, (name, text) in _EXIT_CODES.items()}
    else:
        known = {0: ("pcmk_rc_ok", "OK")} | {code: (name, os.strerror(code)) for code, name in errno.errorcode.items()}
    has_names = "name" in options
    if not options.arguments:
        rows = sorted(known.items())
        if has_names:
            return Answer("".join(f"{code:5}: {name:<27} {text}\n" for code, (name, text) in rows))
        return Answer("".join(f"{code:5}: {text}\n" for code, (_name, text) in rows))
    lines = []
    for word in options.arguments:
        if not is_number(word.removeprefix("-")):
            raise ToolFailed(USAGE, f"'{word}' is not a number")
        name, text = known.get(abs(int(word)), ("Unknown", "Unknown exit status" if "exit" in options else "Error"))
        lines.append(f"{name} - {text}\n" if has_names else f"{text}\n")
    return Answer("".join(lines))
