"""`crm_ticket`: the tickets of a site. hashelld holds none, so they can be changed only in a file or a shadow."""

from __future__ import annotations

import time
from typing import Final

from hashell.compat.pacemaker.cluster import Cluster
from hashell.compat.run import ERROR, NOT_FOUND, USAGE, Answer, ToolFailed
from hashelld.agents.shims.declared import BY_NAME, VERBOSE, WITH_H
from hashelld.agents.shims.options import NOT_READ, Command, Known, Options
from hashelld.answers.cibadmin import section
from hashelld.cib.xml.tree import Element, text_of
from hashelld.model.ids import is_id
from hashelld.model.number import is_number
from hashelld.model.option import parse_boolean


NOT_ALLOWED: Final = 4
_GRANTED, _STANDBY, _LAST = "granted", "standby", "last-granted"
OPTIONS: Final = Known(
    flags=WITH_H
    | {"info": "--info -l", "details": "--details -L", "raw": "--raw -w", "xml": "--query-xml -q"}
    | {"constraints": "--constraints -c", "grant": "--grant -g", "revoke": "--revoke -r", "standby": "--standby -s"}
    | {"activate": "--activate -a", "cleanup": "--cleanup -C", "force": "--force -f", "quiet": "--quiet -Q"},
    valued={"get": "--get-attr -G", "set": "--set-attr -S", "delete": "--delete-attr -D", "value": "--attr-value -v"}
    | {"default": "--default -d", "ticket": "--ticket -t", "place": "--set-name -n --nvpair -i"},
    commands={
        **dict.fromkeys(("info", "details", "raw", "xml", "constraints", "standby", "activate"), Command(("ticket",))),
        **dict.fromkeys(("grant", "revoke", "cleanup", "delete"), Command(("ticket", "force"))),
        "get": Command(("ticket", "default")),
        "set": Command(("ticket", "value", "force")),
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


def answer(cluster: Cluster, options: Options) -> Answer:
    """Answer a query, or change a ticket."""
    command, name = options.command, options.value("ticket")
    if command in ("info", "details", "raw"):
        return _listed(cluster.document(), command, name)
    if command in ("xml", "constraints"):
        return _as_xml(cluster.document(), command, name)
    if not name:
        raise ToolFailed(USAGE, "Must supply ticket ID with -t")
    if command == "get":
        value = _tickets(cluster.document()).get(name, {}).get(options.value("get") or "", options.value("default"))
        return Answer(code=NOT_FOUND) if value is None else Answer(f"{value}\n")
    if cluster.status() is not None:
        raise ToolFailed(ERROR, "hashelld holds no tickets: use one cluster for each site, and start resources by hand")
    cluster.change(lambda root: _change(root, name, options))
    return Answer()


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
        if key == _LAST and is_number(value) and len(value) <= 11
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


def _change(root: Element, name: str, options: Options) -> None:
    before = _tickets(root).get(name, {})
    after = _changed(before, options)
    was_granted, is_granted = (bool(parse_boolean(values.get(_GRANTED, ""))) for values in (before, after))
    if (was_granted != is_granted or options.command in ("grant", "revoke")) and "force" not in options:
        raise ToolFailed(
            NOT_ALLOWED, f"To grant or revoke {name}, make sure that no other site has it, and add --force"
        )
    if is_granted and not was_granted:
        after[_LAST] = str(time.time_ns() // 1_000_000_000)
    states = [one for one in _states(root) if one.get("id") != name]
    states += [] if options.command == "cleanup" else [Element("ticket_state", {"id": name, **after})]
    status = section(root, "status")
    status.children = [
        *(one for one in status.children if one.tag != "tickets"),
        Element("tickets", {}, children=states),
    ]


def _changed(values: _Values, options: Options) -> _Values:
    match options.command:
        case "cleanup":
            return {}
        case "delete":
            return {key: value for key, value in values.items() if key != options.value("delete")}
        case "set":
            key, value = options.value("set") or "", options.value("value")
            if not value or key == "id" or not is_id(key):
                raise ToolFailed(USAGE, "-S takes the name of an attribute, and needs a value with -v")
            return values | {key: value}
        case command:
            return values | _SWITCHES[command]
