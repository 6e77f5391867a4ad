"""Keeps the values for an agent so small that it can be started: Linux limits what `execve` is given.

Sets with rules count as if all applied at once, and an operation as if it were the one with the most values.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import Final

import msgspec

from hashelld.cib.attribute_sets import AttributeSets
from hashelld.cib.diagnostic import Diagnostic, Severity
from hashelld.cib.document import OP_DEFAULTS, PROPERTY, RSC_DEFAULTS, Cib, Object, Properties
from hashelld.cib.references import META_SUFFIX, PARAMS_SUFFIX
from hashelld.cib.resources import effective_agent, parents_of, template_of
from hashelld.model.administration import Alert
from hashelld.model.agents.device import told_to_device
from hashelld.model.resource import AttributeSet, Bundle, Clone, Group, Operation, Primitive, Template


VALUE_BYTES_MAX: Final = 131_000
"""A name and its value. Linux takes 128 KiB for one variable, and OCF_RESKEY_CRM_meta_ stands before the name."""
ENVIRONMENT_BYTES_MAX: Final = 1000 << 10
"""With the usual stack of 8 MiB, Linux takes 2 MiB. Those of an alert pass through a pipe, which holds 1 MiB."""
DEVICE_BYTES_MAX: Final = 63 << 10
"""A fence agent's input is written into a pipe of 64 KiB before it starts. The rest is for action and target."""
VARIABLE_BYTES: Final = 30
"""What a variable takes besides its name and value: the prefix, `=`, its end, and a pointer."""

_WITHOUT_VALUES: Final = frozenset({"systemd", "lsb", "service"})

Values = list[tuple[str, str]]
Excess = tuple[str, str, int, str]
"""The id of an object, what of it is too large, its size, and the sentence that says so."""


def too_long_for_agents(before: Cib, after: Cib) -> Iterator[Diagnostic]:
    """An error for each value, or set of values, that is too long and was not as long before."""
    found = [] if _is_small(after) else list(_Measure(after).excesses())
    known = {(name, what): size for name, what, size, _ in _Measure(before).excesses()} if found else {}
    for name, what, size, said in found:
        if size > known.get((name, what), 0):
            hint = "keep the text in a file, and give its path"
            yield Diagnostic(Severity.ERROR, "too-long", f"{name}: {said}", hint=hint, object=name, word=what)


def _is_small(cib: Cib) -> bool:
    """Is it plain that nothing is too long? Without references, an agent's values are in four objects and defaults."""
    stored = [(isinstance(item, Properties), msgspec.msgpack.encode(item)) for item in cib.objects]
    largest = sorted(len(data) for _, data in stored)[-4:]
    defaults = (len(data) for is_default, data in stored if is_default)
    return sum((*largest, *defaults)) <= DEVICE_BYTES_MAX and not any(b"_ref" in data for _, data in stored)


class _Measure:
    def __init__(self, cib: Cib) -> None:
        self._cib = cib
        self._sets = AttributeSets(cib)
        self._sizes: dict[str, int] = {}
        """What each object adds to the environment of an agent."""

    def excesses(self) -> Iterator[Excess]:
        for item in self._cib.objects:
            always, choices = self._values(item)
            sizes = [[_size(*pair) for pair in values] for values in (always, *choices)]
            for values, of_values in zip((always, *choices), sizes, strict=True):
                for (name, _), size in zip(values, of_values, strict=True):
                    if size > VALUE_BYTES_MAX:
                        said = f"{name[:255]} has {size} bytes with its name; an agent takes at most {VALUE_BYTES_MAX}"
                        yield item.id, name, size, said
            sums = [sum(one) + VARIABLE_BYTES * len(one) for one in sizes]
            if any(sums):
                self._sizes[item.id] = sums[0] + max(sums[1:], default=0)
        yield from self._totals()

    def _totals(self) -> Iterator[Excess]:
        cib = self._cib
        kinds = (RSC_DEFAULTS, OP_DEFAULTS)
        defaults = [one.id for one in cib.objects if isinstance(one, Properties) and one.kind in kinds]
        of_defaults = sum(self._sizes.get(name, 0) for name in defaults)
        for item in cib.objects:
            size = self._sizes.get(item.id, 0)
            if isinstance(item, Primitive):
                givers = [one for one in (template_of(cib, item), *parents_of(cib, item.id)) if one is not None]
                size += of_defaults + sum(self._sizes.get(one.id, 0) for one in givers)
                if size > DEVICE_BYTES_MAX:
                    yield from self._input(item, (item, *givers))
            if size > ENVIRONMENT_BYTES_MAX and isinstance(item, Primitive | Alert):
                said = f"the values for its agent have {size} bytes; the limit is {ENVIRONMENT_BYTES_MAX >> 10} KiB"
                yield item.id, "", size, said

    def _input(
        self, item: Primitive, owners: Iterable[Primitive | Template | Group | Clone | Bundle]
    ) -> Iterator[Excess]:
        if str(effective_agent(self._cib, item)).startswith("stonith:fence_"):
            values = [pair for owner in owners for pair in self._pairs(owner.params, PARAMS_SUFFIX)]
            told = told_to_device(dict(values))
            size = sum(_size(name, value) + len("=\n") for name, value in values if name in told)
            if size > DEVICE_BYTES_MAX:
                said = f"the parameters have {size} bytes; a fence agent takes at most {DEVICE_BYTES_MAX >> 10} KiB"
                yield item.id, "params", size, said

    def _values(self, item: Object) -> tuple[Values, list[Values]]:
        """The values that an object gives to every run of an agent, and those for each operation or recipient."""
        match item:
            case Primitive() | Template():
                agent = effective_agent(self._cib, item)
                if agent is not None and agent.standard in _WITHOUT_VALUES:
                    return [], []
                lent = self._sets.index.operation_lists.get(item.operations_ref, ()) if item.operations_ref else ()
                return self._both(item.params, item.meta), [self._of(one) for one in (*item.operations, *lent)]
            case Group() | Clone() | Bundle():
                return self._both(item.params, item.meta), []
            case Properties() if item.kind != PROPERTY:
                return self._pairs((item.set,), META_SUFFIX), []
            case Alert():
                each = [[("recipient", one.value), *self._both(one.params, one.meta)] for one in item.recipients]
                return self._both(item.params, item.meta), each
            case _:
                return [], []

    def _of(self, written: Operation) -> Values:
        operation = self._sets.index.operations.get(written.id_ref, written) if written.id_ref else written
        options = [(pair.name, pair.value or "") for pair in operation.options]
        return options + self._both(operation.params, operation.meta) if operation.params or operation.meta else options

    def _both(self, params: tuple[AttributeSet, ...], meta: tuple[AttributeSet, ...]) -> Values:
        return self._pairs(params, PARAMS_SUFFIX) + self._pairs(meta, META_SUFFIX)

    def _pairs(self, sets: tuple[AttributeSet, ...], kind: str) -> Values:
        return [pair for each in self._sets.in_order(sets, kind) for pair in self._sets.merge((each,)).items()]


def _size(name: str, value: str) -> int:
    if name.isascii() and value.isascii():
        return len(name) + len(value)
    return len((name + value).encode(errors="replace"))
