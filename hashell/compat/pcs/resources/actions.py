"""The operations that a new resource gets: all that its agent advises, and in their place those that were typed."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from itertools import pairwise
from typing import Final

from hashell.compat.pcs.job import free_name
from hashell.compat.pcs.line import pairs
from hashell.compat.pcs.refusal import PcsRefused
from hashell.configuration.monitors import LEVEL, MONITOR, ROLES, Options, advised_options, interval_of
from hashelld.cib.document import Cib
from hashelld.model.agents.metadata import AdvisedAction, Metadata
from hashelld.model.duration import parse_duration
from hashelld.model.resource import AttributeSet, NvPair, Operation, Primitive, Template
from hashelld.model.wording import by_count


NOT_CONFIGURED: Final = frozenset({"meta-data", "status", "validate-all"})
OPTIONS: Final = (
    "OCF_CHECK_LEVEL", "description", "enabled", "id", "interval", "interval-origin", "name", "on-fail",
    "record-pending", "role", "start-delay", "timeout",
)  # fmt: skip
_ON_FAIL: Final = ("block", "demote", "fence", "ignore", "restart", "restart-container", "standby", "stop")


def typed(groups: Iterable[Sequence[str]], *, may_be_bare: bool = False) -> list[Options]:
    """The operations behind each `op`: a name and its options, and again a name.

    Where it `may_be_bare`, a name without options says nothing.
    """
    found: list[Options] = []
    for words in groups:
        if not words:
            raise PcsRefused("When using 'op' you must specify an operation name and at least one option")
        if "=" in words[0]:
            raise PcsRefused("When using 'op' you must specify an operation name after 'op'")
        begins = [at for at, word in enumerate(words) if "=" not in word] + [len(words)]
        for begin, end in pairwise(begins):
            options = pairs(words[begin + 1 : end])
            if not options and may_be_bare:
                continue
            if not options:
                raise PcsRefused("When using 'op' you must specify an operation name and at least one option")
            found.append({**options, "name": options.get("name", words[begin])})
    return found


def check(operations: Iterable[Options], known: Metadata | None, *, is_forced: bool) -> list[Options]:
    """Refuse what an operation cannot have; the roles of old get today's names."""
    checked = [_checked(one) for one in operations]
    if known is not None and known.actions and not is_forced:
        names = sorted({action.name for action in known.actions})
        for one in checked:
            if one["name"] not in names:
                listed = ", ".join(f"'{name}'" for name in names)
                raise PcsRefused(
                    f"'{one['name']}' is not a valid operation name value, use {listed}, use --force to override"
                )
    return checked


def _checked(given: Options) -> Options:
    unknown = sorted(name for name in given if name not in OPTIONS)
    if unknown:
        raise PcsRefused(unknown_options("resource operation", unknown, OPTIONS))
    one = dict(given)
    if "role" in one:
        role = ROLES.get(one["role"].lower())
        if role is None:
            raise PcsRefused(
                f"'{one['role']}' is not a valid role value, use 'Master', 'Promoted', 'Slave', 'Started', 'Stopped', "
                "'Unpromoted'"
            )
        one["role"] = role
    if one.get("on-fail", "stop").lower() not in _ON_FAIL:
        raise PcsRefused(
            f"'{one['on-fail']}' is not a valid on-fail value, use {', '.join(f'{name!r}' for name in _ON_FAIL)}"
        )
    for name in ("enabled", "record-pending"):
        if one.get(name, "true").lower() not in ("0", "1", "false", "true"):
            raise PcsRefused(f"'{one[name]}' is not a valid {name} value, use '0', '1', 'false', 'true'")
    if "interval-origin" in one and "start-delay" in one:
        raise PcsRefused("Only one of resource operation options 'interval-origin' and 'start-delay' can be used")
    return one


def unknown_options(kind: str, unknown: Sequence[str], known: Iterable[str]) -> str:
    """`invalid resource option 'x', allowed options are: 'a', 'b'`."""
    listed = ", ".join(f"'{name}'" for name in sorted(known))
    names = ", ".join(f"'{name}'" for name in unknown)
    allowed = f"allowed option{'s are' if ',' in listed else ' is'}: {listed}" if listed else "there are no options"
    return f"invalid {kind} {by_count(len(unknown), 'option', 'options:')} {names}, {allowed}"


def complete(given: list[Options], advised: Iterable[AdvisedAction], *, only_monitor: bool) -> list[Options]:
    """The typed operations and the advised ones for every other action; recurring ones never share an interval."""
    _refuse_equal_intervals(given)
    named = {one["name"] for one in given}
    found = [{**one, "interval": one.get("interval") or interval_of(one["name"])} for one in given]
    rest = [
        one
        for one in advised_options(advised)
        if one["name"] not in named | NOT_CONFIGURED and (one["name"] == MONITOR or not only_monitor)
    ]
    return sorted((*found, *rest), key=lambda one: one["name"])


def _refuse_equal_intervals(given: list[Options]) -> None:
    known: dict[tuple[str, int], list[str]] = {}
    for one in given:
        interval = one.get("interval") or interval_of(one["name"])
        known.setdefault((one["name"], parse_duration(interval) or 0), []).append(interval)
    equal = [f"{name} with intervals {', '.join(all_)}" for (name, _), all_ in known.items() if len(all_) > 1]
    if equal:
        raise PcsRefused("\n".join(("multiple specification of the same operation with the same interval:", *equal)))


def operation(resource: str, options: Options, taken: Iterable[str] = ()) -> Operation:
    """An operation with the id that pcs gives it."""
    interval = options.get("interval") or interval_of(options["name"])
    chosen = options.get("id") or f"{resource}-{options['name']}-interval-{interval}"
    name = free_name(chosen, set(taken))
    if options.get("id") not in (None, "", name):
        raise PcsRefused(f"id '{chosen}' is already in use, please specify another one")
    kept = {key: value for key, value in options.items() if key not in ("name", "id", LEVEL) and value}
    level = options.get(LEVEL)
    return Operation(
        name=options["name"],
        options=tuple(NvPair(key, value) for key, value in {"interval": interval, **kept}.items()),
        params=(AttributeSet((NvPair(LEVEL, level),)),) if level else (),
        id=name,
    )


def id_of(resource: str, operation: Operation) -> str:
    """The id of an operation, as it stands in the XML."""
    return operation.id or f"{resource}-{operation.name}-{operation.option('interval') or '0'}"


def owner_of(cib: Cib, operation_id: str) -> tuple[Primitive, Operation] | None:
    """The operation with this id, and its resource."""
    for found in cib.resources:
        if isinstance(found, Primitive) and not isinstance(found, Template):
            for one in found.operations:
                if id_of(found.id, one) == operation_id:
                    return found, one
    return None
