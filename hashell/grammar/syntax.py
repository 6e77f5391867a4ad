"""The syntax of the configure language in short, for help and the manual.

Words in capitals stand for others, and what is in brackets is optional.
"""

from __future__ import annotations

import re
from typing import Final

from hashelld.cib.document import Object, Properties
from hashelld.model.administration import AclTarget


_SETS: Final = "[params [RULE] NAME=VALUE …] [meta [RULE] NAME=VALUE …]"
_BODY: Final = f"{_SETS}\n[utilization NAME=NUMBER …]\n[op OPERATION [interval=TIME] [timeout=TIME] [NAME=VALUE …]] …"
_PAIRS: Final = "[RULE] NAME=VALUE …"
_PERSONS: Final = "NAME ROLE …"

SYNTAX: Final = {
    "primitive": f"ID AGENT [description=TEXT]\n{_BODY}",
    "rsc_template": f"ID AGENT [description=TEXT]\n{_BODY}",
    "group": "ID PRIMITIVE … [description=TEXT]\n[params NAME=VALUE …] [meta [RULE] NAME=VALUE …]",
    "clone": "ID PRIMITIVE|GROUP [description=TEXT]\n[meta [RULE] NAME=VALUE …]",
    "ms": "ID PRIMITIVE|GROUP [description=TEXT]\n[meta [RULE] NAME=VALUE …]",
    "promotable": "ID PRIMITIVE|GROUP [description=TEXT]\n[meta [RULE] NAME=VALUE …]",
    "bundle": "ID docker|podman image=IMAGE [replicas=NUMBER] [promoted-max=NUMBER]\n"
    "[network [ip-range-start=ADDRESS] [port-mapping port=NUMBER] …]\n"
    "[storage storage-mapping source-dir=PATH target-dir=PATH …]\n"
    "[primitive PRIMITIVE] [meta NAME=VALUE …]",
    "location": "ID RESOURCE [role=ROLE] SCORE: NODE\nconfigure location ID RESOURCE [role=ROLE] RULE …",
    "colocation": "ID SCORE: RESOURCE[:ROLE] RESOURCE[:ROLE]\nconfigure colocation ID SCORE: SET",
    "order": "ID [KIND:] RESOURCE[:ACTION] RESOURCE[:ACTION] [symmetrical=false]\nconfigure order ID [KIND:] SET",
    "rsc_ticket": "ID TICKET: RESOURCE[:ROLE] … [loss-policy=stop|demote|fence|freeze]",
    "node": "NODE [attributes NAME=VALUE …] [utilization NAME=NUMBER …]",
    "monitor": "RESOURCE[:ROLE] INTERVAL[:TIMEOUT]",
    "property": _PAIRS,
    "rsc_defaults": _PAIRS,
    "op_defaults": _PAIRS,
    "fencing_topology": "[NODE:] DEVICE[,DEVICE …] … [NODE: DEVICE …]",
    "tag": "ID: OBJECT …",
    "alert": "ID PATH [select nodes|fencing|resources] [attributes NAME=VALUE …]\n[meta NAME=VALUE …] [to RECIPIENT] …",
    "role": "ID read|write|deny SELECTOR … [read|write|deny SELECTOR …] …",
    "acl_target": _PERSONS,
    "acl_group": _PERSONS,
    "xml": "'<ELEMENT …>'",
}
"""What follows the name of each statement. A line that begins with `configure` is another form of the statement."""

WORDS: Final = {
    "AGENT": "an agent, such as ocf:heartbeat:IPaddr2 or systemd:nginx (`ra list` lists them), or @TEMPLATE",
    "OPERATION": "an operation, such as monitor, start or stop",
    "RULE": "a condition: rule [SCORE:] EXPRESSION, for example rule #uname eq node1, or rule date gt 2030-01-01",
    "SCORE": "a number, inf (always) or -inf (never)",
    "KIND": "Mandatory (default), Optional or Serialize",
    "SET": "three or more resources; those in ( ) or [ ] do not depend on each other",
    "ROLE": "Started, Promoted or Unpromoted",
    "ACTION": "one of start, stop, promote or demote",
    "SELECTOR": "one of xpath:PATH, ref:ID, type:ELEMENT, nodeattr:NAME, node, status or cib",
    "TIME": "a time, such as 10s or 2min",
    "DEVICE": "a fencing device; devices joined by commas must all succeed",
}
"""Words of the syntax that need an explanation."""

KEYWORDS: Final = frozenset(
    {"params", "meta", "op", "utilization", "attributes", "operations", "rule", "and", "or", "op_params", "op_meta",
     "select", "to"}
)  # fmt: skip
"""Words with a special meaning inside statements."""

_NAMES: Final = {
    "Template": "rsc_template",
    "TicketConstraint": "rsc_ticket",
    "Topology": "fencing_topology",
    "AclRole": "role",
    "Unmodelled": "xml",
}
"""The statement of each class whose name differs from it."""


def type_of(item: Object | None) -> str:
    """The statement for an object."""
    if isinstance(item, Properties):
        return item.kind
    if isinstance(item, AclTarget):
        return "acl_group" if item.is_group else "acl_target"
    name = type(item).__name__
    return _NAMES.get(name, name.lower())


def syntax_of(name: str) -> list[str]:
    """The lines of a statement's syntax, complete; empty if there is none."""
    if name not in SYNTAX:
        return []
    first, *more = SYNTAX[name].split("\n")
    return [f"configure {name} {first}", *(one if one.startswith("configure ") else f"    {one}" for one in more)]


def words_of(name: str) -> list[tuple[str, str]]:
    """The words in a statement's syntax that need an explanation."""
    if name in ("acl_target", "acl_group"):
        return [("ROLE", "a role that `configure role` defines")]
    used = set(re.findall(r"[A-Z]+", SYNTAX.get(name, "")))
    return [(word, meaning) for word, meaning in WORDS.items() if word in used]
