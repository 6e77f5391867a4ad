"""Outcomes as JSON: one object, `{"schema": 1, "type": …}`, with every field present."""

from __future__ import annotations

from enum import Enum
from typing import TypeAlias

import msgspec

from hashell.outcomes import Help, Incidents, Listing, Outcome, Simulated, Simulation, Table


SCHEMA = 1
"""Incremented when a field is removed or changes its meaning; new fields may be added at any time."""
SIMULATED = ("placement", "actions", "edges", "reasons", "blocked", "assumed", "failed", "skipped")
"""What programs get of the simulation of a file."""

Json: TypeAlias = "bool | int | float | str | list[Json] | dict[str, Json] | None"


def to_json(outcome: Outcome) -> bytes:
    """The outcome as one line of JSON; for a simulation, one line for each file."""
    if isinstance(outcome, Simulation):
        return b"\n".join(map(msgspec.json.encode, map(_simulated, outcome.files)))
    body = plain(outcome)
    assert isinstance(body, dict), "outcomes are structs"
    return msgspec.json.encode({"schema": SCHEMA, **body})


def _simulated(one: Simulated) -> Json:
    if one.error:
        return {"file": one.file, "error": one.error}
    return {name: plain(getattr(one, name)) for name in ("file", *SIMULATED, *(("notes",) if one.notes else ()))}


def plain(value: object) -> Json:
    """Structs as objects with all their fields; versions, epochs, incarnations and agents as their usual text."""
    match value:
        case None | bool() | int() | float() | str():
            return value
        case Table():
            return {
                "type": "table",
                "title": value.title,
                "columns": list(value.columns),
                "rows": [dict(zip(value.columns, row, strict=True)) for row in value.rows],
                "note": value.note,
                **({"is_bad": True} if value.is_bad else {}),
            }
        case Help() | Listing():
            return _listing(value)
        case Incidents():
            return {"type": "incidents", "incidents": plain(value.incidents), "note": value.note}
        case msgspec.Struct():
            return _struct(value)
        case Enum():
            return plain(value.value)
        case dict():
            return {str(key): plain(item) for key, item in value.items()}
        case tuple() | list() | frozenset():
            return [plain(item) for item in value]
        case _:
            raise TypeError(f"an outcome cannot hold {type(value).__name__}")


def _listing(listing: Listing) -> Json:
    data = {"data": plain(listing.data)} if listing.data else {}
    code = {"exit_code": listing.exit_code} if listing.exit_code else {}
    objects = {} if listing.objects is None else {"objects": plain(listing.objects)}
    return {"type": "listing", "text": listing.text, "language": listing.language, **objects, **data, **code}


def _struct(value: msgspec.Struct) -> Json:
    config = value.__struct_config__
    if config.array_like:
        return str(value)
    body: dict[str, Json] = {config.tag_field: config.tag} if config.tag_field else {}
    for field in value.__struct_fields__:
        body[field] = plain(getattr(value, field))
    return body
