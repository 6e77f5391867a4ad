"""JSON Schema of what `--json` prints, made from the types. It follows the rules of `hashell.views.as_json`."""

from __future__ import annotations

import sys
from collections.abc import Iterable, Mapping
from enum import Enum
from types import NoneType, UnionType
from typing import Annotated, Any, Final, Literal, NewType, Union, get_args, get_origin, get_type_hints

import msgspec

from hashell.outcomes import Incidents, Listing, Table
from hashell.survival import Loss
from hashelld.model.ids import NodeId
from hashelld.model.incident import Incident
from hashelld.policy.explanation import Explanation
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
_FIELDS: Final[dict[type, tuple[str, ...]]] = {Incidents: ("incidents",), Listing: ("text", "language")}
"""The outcomes of which programs get only some fields."""
_NAMES: Final = {one.__name__: one for one in (Blocked, Explanation, Incident, Loss, Said, StatusIs, Transition)} | {
    "NodeId": NodeId
}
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
    },
}


class Schemas:
    """The schemas of types, each struct once and by name."""

    def __init__(self) -> None:
        self.found: dict[str, Schema] = {}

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
            return {"anyOf": [self.of(one) for one in inside]}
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
        if kind.__name__ not in self.found:
            self.found[kind.__name__] = {}  # A struct may contain itself.
            self.found[kind.__name__] = _TABLE if kind is Table else self._object(kind)
        return {"$ref": f"#/components/schemas/{kind.__name__}"}

    def _object(self, kind: type[msgspec.Struct]) -> Schema:
        config = kind.__struct_config__
        hints = get_type_hints(kind, {**_NAMES, **vars(sys.modules[kind.__module__])}, include_extras=True)
        names = _FIELDS.get(kind, kind.__struct_fields__)
        properties = {str(config.tag_field): {"const": config.tag}} if config.tag_field else {}
        properties |= {name: self.of(hints[name]) for name in names}
        text = " ".join((kind.__doc__ or "").split())
        return {"type": "object", "description": text, "required": list(properties), "properties": properties}
