"""JSON Schema of what `--json` prints, made from the types. It follows the rules of `hashell.views.as_json`."""

from __future__ import annotations

import sys
from collections.abc import Iterable, Mapping
from enum import Enum
from types import NoneType, UnionType
from typing import Annotated, Any, Final, Literal, NewType, Union, get_args, get_origin, get_type_hints

import msgspec

from hashell.outcomes import Incidents, Listing, Outcome, Simulated, Simulation, Table
from hashell.outcomes.deep_check import DeepCheck
from hashell.outcomes.explanation import Explanation
from hashell.outcomes.fencing import LastFenced, PowerAnswer
from hashell.outcomes.objects import ObjectData
from hashell.outcomes.obstacles import Obstacle
from hashell.outcomes.readiness import Loss
from hashell.outcomes.status import Instance, Leftover, NodeLine, OperationLine, TicketLine
from hashell.problems import Problem
from hashell.views.as_json import SCHEMA, SIMULATED
from hashell.views.codes import CODES
from hashell.views.events import Event
from hashelld.model.incident import Incident
from hashelld.policy.graph import Blocked, Transition
from hashelld.wire.client import StatusIs
from hashelld.wire.said import Said


Schema = dict[str, Any]
_PLAIN: Final[dict[object, Schema]] = {
    str: {"type": "string"},
    int: {"type": "integer"},
    float: {"type": "number"},
    bool: {"type": "boolean"},
    NoneType: {"type": "null"},
    object: {},
}
_FIELDS: Final[dict[type, tuple[str, ...]]] = {Incidents: ("incidents", "note"), Listing: ("text", "language")}
"""The outcomes of which programs get only some fields."""
_OPTIONAL: Final[dict[type, tuple[str, ...]]] = {Listing: ("objects", "data", "exit_code")}
"""Their fields that only some commands print."""
_NAMES: Final = {
    one.__name__: one
    for one in (
        *(Blocked, DeepCheck, Explanation, Incident, Instance, LastFenced, Leftover, Loss, NodeLine, Obstacle),
        *(OperationLine, PowerAnswer, Said, StatusIs, TicketLine, Transition),
    )
} | {"ObjectData": ObjectData}
"""What `hashell.outcomes` names without importing it."""
_TABLE: Final[Schema] = {
    "type": "object",
    "description": Table.__doc__,
    "required": ["type", "title", "columns", "rows", "note"],
    "properties": {
        "type": {"const": "table"},
        "title": {"type": "string"},
        "columns": {"type": "array", "items": {"type": "string"}},
        "rows": {"type": "array", "items": {"type": "object", "additionalProperties": {"type": "string"}}},
        "note": {"type": "string"},
        "is_bad": {"type": "boolean"},
    },
}


def whole_schema() -> Schema:
    """The schema that every line of `--json` fits: an answer, an error, an event, or the simulation of a file."""
    schemas = Schemas("#/$defs/")
    outcomes = [schemas.of(one) for one in get_args(Outcome) if one is not Simulation]
    version = {"schema": {"const": SCHEMA}}
    failure = {"type": {"const": "error"}, "kind": schemas.of(str), "exit_code": schemas.of(int)}
    failure |= {"text": schemas.of(str), "problems": {**schemas.of(tuple[Problem, ...]), "minItems": 1}}
    schemas.found["Problem"]["properties"]["code"] |= {
        "description": "\n".join(f"{', '.join(codes)}: {meaning}" for codes, meaning in CODES.items()),
        "examples": sorted(code for codes in CODES for code in codes),
    }
    fields = _hints(Simulated)
    simulated = {name: schemas.of(fields[name]) for name in ("file", *SIMULATED)}
    unread = {name: schemas.of(str) for name in ("file", "error")}
    lines = {
        "Answer": {**_having("What a command answers, on standard output.", version), "anyOf": outcomes},
        "Error": _having("Why a command failed, on standard error.", version | failure),
        "SimulatedFile": _having("A line of `simulate FILE…`.", simulated, {"notes": schemas.of(fields["notes"])}),
        "UnreadFile": _having("A line of `simulate FILE…` for a file that cannot be simulated.", unread),
    }
    return {
        "$schema": "https://json-schema.org/draft/2020-12/schema",
        "title": "hashell --json",
        "description": "One line of the output. Later releases may add fields, types and codes.",
        "anyOf": [*({"$ref": f"#/$defs/{name}"} for name in lines), schemas.of(Event)],
        "$defs": lines | schemas.found,
    }


def _having(description: str, required: dict[str, Schema], optional: dict[str, Schema] | None = None) -> Schema:
    properties = required | (optional or {})
    return {"type": "object", "description": description, "required": list(required), "properties": properties}


class Schemas:
    """The schemas of types, each struct once and by name. A reference is its name after `prefix`."""

    def __init__(self, prefix: str) -> None:
        self.found: dict[str, Schema] = {}
        self._prefix = prefix
        self._named: dict[str, type] = {}

    def of(self, kind: object) -> Schema:
        """The schema of a type."""
        if kind in _PLAIN:
            return dict(_PLAIN[kind])
        if isinstance(kind, NewType):
            return self.of(kind.__supertype__)
        if isinstance(kind, type) and issubclass(kind, Enum):
            return {"enum": [one.value for one in kind]}
        if isinstance(kind, type) and issubclass(kind, msgspec.Struct):
            return self._struct(kind)
        return self._composed(get_origin(kind), get_args(kind))

    def _composed(self, origin: object, inside: tuple[Any, ...]) -> Schema:
        if origin is Annotated:
            return self.of(inside[0])
        if origin is Literal:
            return {"enum": list(inside)}
        if origin in (Union, UnionType):
            return {"anyOf": [self.of(one) for one in inside if one is not Simulation]}  # It is printed file by file.
        if origin in (dict, Mapping):
            return {"type": "object", "additionalProperties": self.of(inside[1])}
        if origin is tuple and inside[-1] is not Ellipsis:
            parts = [self.of(one) for one in inside]
            return {"type": "array", "prefixItems": parts, "minItems": len(parts), "maxItems": len(parts)}
        assert origin in (tuple, list, frozenset, Iterable), f"{origin} has no schema"
        return {"type": "array", "items": self.of(inside[0])}

    def _struct(self, kind: type[msgspec.Struct]) -> Schema:
        config = kind.__struct_config__
        if config.array_like:
            return {"type": "string", "description": (kind.__doc__ or "").partition("\n")[0]}
        name = kind.__name__
        if self._named.setdefault(name, kind) is not kind:  # Two modules have a struct of this name.
            name = f"{kind.__module__}.{name}"
        if name not in self.found:
            self.found[name] = {}  # A struct may contain itself.
            self.found[name] = _TABLE if kind is Table else self._object(kind)
        return {"$ref": f"{self._prefix}{name}"}

    def _object(self, kind: type[msgspec.Struct]) -> Schema:
        config = kind.__struct_config__
        hints = _hints(kind)
        names = _FIELDS.get(kind, kind.__struct_fields__)
        properties = {str(config.tag_field): {"const": config.tag}} if config.tag_field else {}
        properties |= {name: self.of(hints[name]) for name in names}
        optional = {name: self.of(hints[name]) for name in _OPTIONAL.get(kind, ())}
        return _having(" ".join((kind.__doc__ or "").split()), properties, optional)


def _hints(kind: type[msgspec.Struct]) -> dict[str, Any]:
    return get_type_hints(kind, {**_NAMES, **vars(sys.modules[kind.__module__])}, include_extras=True)
