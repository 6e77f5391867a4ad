"""`crm_ticket`: the tickets of a site, as people and boothd read and change them.

The cluster sets `last-granted`. `granted` and `standby` are always `true` or `false`.
"""

from __future__ import annotations

import shlex
import time
from typing import Final

from hashell.compat.pacemaker import booth
from hashell.compat.pacemaker.cluster import Cluster
from hashell.compat.run import NOT_FOUND, USAGE, Answer, ToolFailed
from hashelld.agents.shims.declared import BY_NAME, VERBOSE, WITH_H
from hashelld.agents.shims.options import NOT_READ, Command, Known, Options
from hashelld.answers.cibadmin import section
from hashelld.cib.view import REBOOTED, UNCONFIRMED
from hashelld.cib.xml.tree import Element, text_of
from hashelld.model.ids import is_id
from hashelld.model.number import is_number
from hashelld.model.option import parse_boolean
from hashelld.wire.client import Done, SetTicket


NOT_ALLOWED: Final = 4
_GRANTED, _STANDBY, _LAST = "granted", "standby", "last-granted"
_CHANGE: Final = ("ticket", "force", "set", "value", "delete")
OPTIONS: Final = Known(
    flags=WITH_H
    | {"info": "--info -l", "details": "--details -L", "raw": "--raw -w", "xml": "--query-xml -q"}
    | {"constraints": "--constraints -c", "grant": "--grant -g", "revoke": "--revoke -r", "standby": "--standby -s"}
    | {"activate": "--activate -a", "cleanup": "--cleanup -C", "force": "--force -f", "quiet": "--quiet -Q"},
    valued={"get": "--get-attr -G", "set": "--set-attr -S", "delete": "--delete-attr -D", "value": "--attr-value -v"}
    | {"default": "--default -d", "ticket": "--ticket -t", "place": "--set-name -n --nvpair -i"},
    commands={
        **dict.fromkeys(("info", "details", "raw", "xml", "constraints"), Command(("ticket",))),
        **dict.fromkeys(("standby", "activate"), Command(_CHANGE)),
        **dict.fromkeys(("grant", "revoke"), Command((*_CHANGE, "standby", "activate"))),
        **dict.fromkeys(("cleanup", "delete"), Command(("ticket", "force"))),
        "get": Command(("ticket", "default")),
        "set": Command(("ticket", "value", "force", "delete")),
    },
    harmless=VERBOSE | {"force": NOT_READ, "quiet": NOT_READ, "place": BY_NAME},
)
_SWITCHES: Final = {
    "grant": {_GRANTED: "true"},
    "revoke": {_GRANTED: "false"},
    "standby": {_STANDBY: "true"},
    "activate": {_STANDBY: "false"},
}
_Values = dict[str, str]
_Changes = dict[str, str | None]
"""New values of attributes; None deletes one."""


def answer(cluster: Cluster, options: Options) -> Answer:
    """Answer a query, or change a ticket."""
    command, name = options.command, options.value("ticket")
    if command in ("info", "details", "raw"):
        return _listed(_document(cluster), command, name)
    if command in ("xml", "constraints"):
        return _as_xml(_document(cluster), command, name)
    if not name:
        raise ToolFailed(USAGE, "Must supply ticket ID with -t")
    if command == "get":
        value = _tickets(_document(cluster)).get(name, {}).get(options.value("get") or "", options.value("default"))
        return Answer(code=NOT_FOUND) if value is None else Answer(f"{value}\n")
    changes = _changes(options)
    if "force" not in options:
        _refuse_unforced(cluster, name, changes, is_cleanup=command == "cleanup")
    is_cleaned = command == "cleanup" and name in _tickets(cluster.document())
    try:
        remark = _carry_out(cluster, name, changes, options)
    except ToolFailed as failure:
        if booth.OWNER in changes:
            booth.log_failure(f"{OPTIONS.shown(command)} of the ticket {name} has failed: {failure}")
        raise
    return Answer(f"Cleaned up {name}\n" if is_cleaned else "", f"crm_ticket: {remark}\n" if remark else "")


def _document(cluster: Cluster) -> Element:
    """The CIB, without booth's notes on a grant that a reboot has ended.

    A boothd that starts and finds itself as the owner takes the ticket again, although another site may have it now.
    It relies on Pacemaker, which forgets all tickets when the whole site is off.
    """
    root, tickets = cluster.document(), cluster.view().tickets if cluster.is_running else {}
    for state in _states(root):
        if (found := tickets.get(state.identity())) and found.lapse in (REBOOTED, UNCONFIRMED):
            state.attributes = dict(state.picked(state.attributes.keys() - {booth.OWNER, booth.EXPIRES, booth.TERM}))
    return root


def _states(root: Element) -> list[Element]:
    return [state for found in section(root, "status").all("tickets") for state in found.all("ticket_state")]


def _tickets(root: Element) -> dict[str, _Values]:
    """The attributes of each ticket that has a state or a constraint."""
    needed: dict[str, _Values] = {one.get("ticket") or "": {} for one in section(root, "constraints").all("rsc_ticket")}
    return needed | {one.identity(): dict(one.picked(one.attributes.keys() - {"id"})) for one in _states(root)}


def _listed(root: Element, command: str, name: str | None) -> Answer:
    tickets = {one: values for one, values in _tickets(root).items() if name in (None, one)}
    if name is not None and not tickets:
        raise ToolFailed(NOT_FOUND, f"No such ticket '{name}'")
    lines = (one if command == "raw" else _line(one, values, command) for one, values in tickets.items())
    return Answer("".join(f"{line}\n" for line in lines))


def _line(name: str, values: _Values, command: str) -> str:
    state = "granted" if parse_boolean(values.get(_GRANTED, "")) else "revoked"
    standby = "[standby]" if parse_boolean(values.get(_STANDBY, "")) else ""
    shown = [
        f"{key}='{time.ctime(int(value))}'"
        if key in (_LAST, booth.EXPIRES) and is_number(value) and len(value) <= 11
        else f"{key}={value}"
        for key, value in values.items()
        if command == "details" or key == _LAST
    ]
    more = "" if not shown else f" ({', '.join(shown)})" if command == "details" else f" {shown[0]}"
    return f"{name}\t{state} {standby:9}{more}"


def _as_xml(root: Element, command: str, name: str | None) -> Answer:
    if command == "xml":
        title, around, found = "State", "tickets", [one for one in _states(root) if name in (None, one.get("id"))]
    else:
        needing = section(root, "constraints").all("rsc_ticket")
        title, around, found = (
            "Constraints",
            "xpath-query",
            [one for one in needing if name in (None, one.get("ticket"))],
        )
    if not found:
        raise ToolFailed(NOT_FOUND, "Could not query ticket XML: No such device or address")
    is_alone = len(found) == 1 and (name is not None or command != "xml")
    return Answer(f"{title} XML:\n\n{text_of(found[0] if is_alone else Element(around, {}, children=found))}")


def _changes(options: Options) -> _Changes:
    """What a line sets and deletes. Each `-S` goes with the `-v` next to it, on either side."""
    names, values = options.values("set"), options.values("value")
    if len(names) != len(values) or any(key == "id" or not is_id(key) for key in names):
        raise ToolFailed(USAGE, "Each -S takes the name of an attribute, and needs a value with -v")
    changes: _Changes = dict.fromkeys(key for key in options.values("delete") if key != "id")
    for option, _ in options.given:
        changes |= _SWITCHES.get(option, {})
    return changes | dict(zip(names, values, strict=True))


def _refuse_unforced(cluster: Cluster, name: str, changes: _Changes, *, is_cleanup: bool) -> None:
    """boothd tries `-g` without `--force` when it starts, so that answer must not depend on the cluster.

    After another exit code than 4, it would change tickets in several steps, and grant them without `expires`.
    """
    is_switched = changes.get(_GRANTED) is not None
    if not is_switched and (is_cleanup or _GRANTED in changes):
        values = _tickets(cluster.document()).get(name)
        if values is None and is_cleanup:
            raise ToolFailed(NOT_FOUND, f"No such ticket '{name}'")
        is_switched = _is_true((values or {}).get(_GRANTED))
    if is_switched:
        advice = "make sure that no other site has it" if _is_true(changes.get(_GRANTED)) else "mind its loss-policy"
        raise ToolFailed(NOT_ALLOWED, f"Ticket modification not allowed: to change {name}, {advice}, and add --force")


def _is_true(value: str | None) -> bool:
    return bool(parse_boolean(value or ""))


def _carry_out(cluster: Cluster, name: str, changes: _Changes, options: Options) -> str:
    """Change the ticket in one step. Returns the cluster's remark on a grant that has expired already."""
    status = cluster.status()
    if status is None:
        cluster.change(lambda root: _change(root, name, changes, is_cleanup=options.command == "cleanup"))
        return ""
    is_granted, is_standby = (_is_true(changes[key]) if key in changes else None for key in (_GRANTED, _STANDBY))
    attributes = {key: value for key, value in changes.items() if key not in (_GRANTED, _STANDBY)}
    if is_granted and booth.is_without_end(name, attributes.get(booth.EXPIRES) or "", _now_s()):
        attributes[booth.EXPIRES] = None
    words = (word for option, value in options.given for word in (OPTIONS.shown(option), value) if word is not None)
    request = SetTicket(
        ticket=name,
        is_granted=is_granted,
        is_standby=is_standby,
        attributes=attributes,
        is_cleanup=options.command == "cleanup",
        command=shlex.join(("crm_ticket", *words)),
    )
    done = cluster.ask(request)
    expires = attributes.get(booth.EXPIRES) or ""
    is_late = is_granted and is_number(expires) and int(expires) * 1000 <= status.wall_ms
    return done.text if is_late and isinstance(done, Done) else ""


def _now_s() -> int:
    return time.time_ns() // 1_000_000_000


def _change(root: Element, name: str, changes: _Changes, *, is_cleanup: bool) -> None:
    """Change the ticket in a file."""
    before = _tickets(root).get(name, {})
    is_new = _is_true(changes.get(_GRANTED)) and not _is_true(before.get(_GRANTED))
    first: _Changes = {_GRANTED: "true", _LAST: str(_now_s())} if is_new else {}
    after = {key: value for key, value in (before | first | changes).items() if value is not None}
    states = {one.identity(): one for one in _states(root)}
    if is_cleanup:
        states.pop(name, None)
    elif after or name in states:
        states[name] = Element("ticket_state", {"id": name, **after})
    status = section(root, "status")
    status.children = [
        *(one for one in status.children if one.tag != "tickets"),
        Element("tickets", {}, children=list(states.values())),
    ]
