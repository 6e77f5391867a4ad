"""The shapes of encoded values: what a message or record consists of, regardless of the names of classes and modules.

As a program, `python shapes.py MODULE:CLASS …` prints the shapes of the source tree on PYTHONPATH. It does not import
other test modules, so that it also works with a released tree.
"""

from __future__ import annotations

import json
import sys
from collections.abc import Iterator
from importlib import import_module

import msgspec
from msgspec import inspect


Shape = list
"""A list `[kind, detail, …]` for JSON. It contains only the name of a struct; `Shapes.structs` describes it."""
NEW = "is new: the released version cannot read it"
SEQUENCES = (inspect.ListType, inspect.VarTupleType, inspect.SetType, inspect.FrozenSetType)


class Shapes:
    """Describes types and the structs that they use."""

    def __init__(self) -> None:
        self.structs: dict[str, dict] = {}

    def of(self, kind: inspect.Type) -> Shape:
        """The shape of a type."""
        match kind:
            case inspect.StructType():
                return ["struct", self._struct(kind)]
            case inspect.EnumType(cls=cls):
                return ["words", *sorted(str(one.value) for one in cls)]
            case inspect.LiteralType(values=values):
                return ["words", *sorted(map(str, values))]
            case inspect.UnionType(types=types):
                return ["one of", *map(self.of, types)]
            case inspect.TupleType(item_types=types):
                return ["fixed list", *map(self.of, types)]
            case inspect.DictType(key_type=key, value_type=value):
                return ["map", self.of(key), self.of(value)]
            case _ if isinstance(kind, SEQUENCES):
                return ["list", self.of(kind.item_type)]
            case inspect.Metadata(type=inner):
                return self.of(inner)
            case _:
                return ["plain", str(kind)]

    def _struct(self, kind: inspect.StructType) -> str:
        name = f"{kind.cls.__module__}.{kind.cls.__qualname__}"
        if name not in self.structs:
            self.structs[name] = found = {"tag": kind.tag, "is_list": kind.array_like, "fields": {}}
            for place, field in enumerate(kind.fields):
                key = str(place) if kind.array_like else field.encode_name
                found["fields"][key] = {"shape": self.of(field.type), "default": default_of(field)}
        return name


def default_of(field: inspect.Field) -> str | None:
    """The default of a field; None if the field is required."""
    if field.required:
        return None
    value = field.default if field.default is not msgspec.NODEFAULT else field.default_factory()
    return msgspec.json.encode(value, order="deterministic").decode()


class Comparison:
    """Finds differences that keep one version from reading what the other one wrote."""

    def __init__(self, before: dict[str, dict], now: dict[str, dict]) -> None:
        self._before = before
        self._now = now
        self._seen: set[tuple[str, str]] = set()

    def of(self, before: Shape, now: Shape, at: str) -> Iterator[str]:
        """Yield one line for each difference between two shapes."""
        if before[0] != now[0]:
            yield f"{at} was {before}, is {now}"
        elif before[0] == "struct":
            yield from self._structs(before[1], now[1], at)
        elif before[0] == "one of":
            yield from self._choices(before[1:], now[1:], at)
        elif before[0] in ("words", "plain"):
            if before != now:
                yield f"{at} was {before}, is {now}"
        elif len(before) != len(now):
            yield f"{at} has another length"
        else:
            for old, new in zip(before[1:], now[1:], strict=True):
                yield from self.of(old, new, f"{at}[]")

    def _structs(self, before: str, now: str, at: str) -> Iterator[str]:
        if (before, now) in self._seen:
            return
        self._seen.add((before, now))
        old, new = self._before[before], self._now[now]
        if (old["tag"], old["is_list"]) != (new["tag"], new["is_list"]):
            yield f"{at} has another tag or form"
        if [name for name in new["fields"] if name in old["fields"]] != [*old["fields"]]:
            yield f"{at} has its fields in another order: digests differ"
        for name, field in old["fields"].items():
            found = new["fields"].get(name)
            if found is None:
                yield f"{at}.{name} is gone"
                continue
            if found["default"] != field["default"]:
                yield f"{at}.{name} was {field['default']} by default, is {found['default']}"
            yield from self.of(field["shape"], found["shape"], f"{at}.{name}")
        for name, field in new["fields"].items():
            if name not in old["fields"] and field["default"] is None:
                yield f"{at}.{name} is new and has no default"

    def _choices(self, before: list[Shape], now: list[Shape], at: str) -> Iterator[str]:
        old, new = self._by_tag(before, self._before), self._by_tag(now, self._now)
        for key, shape in old.items():
            if key in new:
                yield from self.of(shape, new[key], f"{at}<{key}>")
            else:
                yield f"{at}<{key}> is gone"
        for key in new.keys() - old.keys():
            yield f"{at}<{key}> {NEW}"

    def _by_tag(self, shapes: list[Shape], structs: dict[str, dict]) -> dict[str, Shape]:
        """The shapes of a union, by tag for structs and by type for plain values."""
        return {
            str(structs[one[1]]["tag"]) if one[0] == "struct" else one[-1] if one[0] == "plain" else one[0]: one
            for one in shapes
        }


if __name__ == "__main__":
    shapes = Shapes()
    roots = [getattr(import_module(word.partition(":")[0]), word.partition(":")[2]) for word in sys.argv[1:]]
    json.dump({"roots": [shapes.of(inspect.type_info(root)) for root in roots], "structs": shapes.structs}, sys.stdout)
