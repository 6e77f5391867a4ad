"""Many tests begin with the same simulated cluster. It is copied many times faster than it boots."""

from __future__ import annotations

import io
import pickle
from collections.abc import Callable
from enum import Enum
from functools import wraps
from inspect import signature
from types import CellType, FunctionType, NoneType
from typing import Any, Final, Generic, ParamSpec, TypeVar

import msgspec

from tests.sim.faults.guards import REMOVED


P = ParamSpec("P")
T = TypeVar("T")
_PLAIN: Final = (str, int, float, bytes, NoneType)
_COPIED: Final = frozenset({*_PLAIN, bool, list, set})


def built_once(build: Callable[P, T]) -> Callable[P, T]:
    """For a function that builds a cluster from its arguments alone. Each caller gets a cluster of its own.

    No snapshot is made or used while a guard is removed.
    """
    snapshots: dict[str, Snapshot[T]] = {}
    parameters = signature(build)

    @wraps(build)
    def built(*arguments: P.args, **options: P.kwargs) -> T:
        if REMOVED:
            return build(*arguments, **options)
        given = parameters.bind(*arguments, **options)
        given.apply_defaults()
        key = repr(given.arguments)
        if snapshot := snapshots.get(key):
            return snapshot.copy()
        made = build(*arguments, **options)
        snapshots[key] = Snapshot(made)
        return made

    return built


class Snapshot(Generic[T]):
    """An object with all that it refers to, including the closures of planned events. Immutable values are shared."""

    def __init__(self, original: T) -> None:
        file = io.BytesIO()
        writer = _Writer(file)
        writer.dump(original)
        self._content, self._shared = file.getvalue(), writer.shared

    def copy(self) -> T:
        reader = pickle.Unpickler(io.BytesIO(self._content))
        reader.persistent_load = self._shared.__getitem__
        return reader.load()


class _Writer(pickle.Pickler):
    def __init__(self, file: io.BytesIO) -> None:
        super().__init__(file, pickle.HIGHEST_PROTOCOL)
        self.shared: dict[int, object] = {}

    def persistent_id(self, value: object) -> int | None:
        return None if type(value) in _COPIED or not self._is_shared(value) else id(value)

    def reducer_override(self, value: object) -> Any:
        if isinstance(value, FunctionType):
            self.shared |= {id(part): part for part in (value.__code__, value.__globals__)}
            parts = (value.__code__, value.__globals__, value.__name__, value.__defaults__, value.__closure__)
            return FunctionType, parts, (None, {"__kwdefaults__": value.__kwdefaults__})
        if isinstance(value, CellType):
            return CellType, (), (None, {"cell_contents": value.cell_contents})
        return NotImplemented

    def _is_shared(self, value: object) -> bool:
        if type(value) in _COPIED:
            return isinstance(value, _PLAIN)
        if type(value) is dict or id(value) in self.shared:
            return id(value) in self.shared
        if isinstance(value, (tuple, frozenset)):
            is_shared = all(map(self._is_shared, value))
        elif isinstance(value, msgspec.Struct):
            is_shared = value.__struct_config__.frozen and all(map(self._is_shared, msgspec.structs.astuple(value)))
        elif isinstance(value, FunctionType):
            is_shared = "<locals>" not in value.__qualname__
        else:
            is_shared = isinstance(value, (type, Enum))
        if is_shared:
            self.shared[id(value)] = value
        return is_shared
