"""The one reader of cluster properties, for the daemon's core, the policy engine and the shell.

Names, other names and defaults come from the table in `model/options.py`. The usual name of a property wins over its
other names, whichever sets they are in; `new_names` has the exception for Pacemaker's configurations. A value that is
not valid counts as the default.

Only the policy engine evaluates rules: it merges the sets that apply at its time, and passes the result to
`read_properties`. Everything else calls `properties`, whose answer does not change with time.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping
from enum import Enum
from functools import lru_cache
from types import MappingProxyType
from typing import Final

import msgspec
from msgspec.structs import replace

from hashelld.cib.attribute_sets import AttributeSets, ranked
from hashelld.cib.document import DEFAULT_SETS, OP_DEFAULTS, PROPERTY, RSC_DEFAULTS, Cib, Properties
from hashelld.model.duration import parse_duration
from hashelld.model.option import Option, parse_boolean
from hashelld.model.options import (
    CLUSTER_PROPERTIES,
    META_ATTRIBUTES,
    NEW_NAMES,
    OPERATION_ATTRIBUTES,
    cluster_property,
    meta_attribute,
    operation_attribute,
    property_names,
)
from hashelld.model.resource import NvPair
from hashelld.model.score import Score, parse_score


FENCING: Final = "stonith-enabled"
FENCING_ACTION: Final = "stonith-action"
FENCING_TIMEOUT: Final = "stonith-timeout"
FENCE_REACTION: Final = "fence-reaction"
RECHECK: Final = "cluster-recheck-interval"
MAINTENANCE: Final = "maintenance-mode"
MANAGED_BY_DEFAULT: Final = "is-managed-default"
STOP_REMOVED: Final = "stop-orphan-resources"
STOP_ALL: Final = "stop-all-resources"
NO_QUORUM_POLICY: Final = "no-quorum-policy"
WATCHDOG_TIMEOUT: Final = "stonith-watchdog-timeout"
ACLS: Final = "enable-acl"
CLUSTER_NAME: Final = "cluster-name"
DC_VERSION: Final = "dc-version"
INFRASTRUCTURE: Final = "cluster-infrastructure"
HAVE_WATCHDOG: Final = "have-watchdog"
WRITTEN_BY_CLUSTER: Final = frozenset({INFRASTRUCTURE, CLUSTER_NAME, DC_VERSION, HAVE_WATCHDOG, "last-lrm-refresh"})
"""The properties that Pacemaker sets itself."""
READ_WITHOUT_RULES: Final = frozenset(
    {
        *(FENCING, MAINTENANCE, NO_QUORUM_POLICY, WATCHDOG_TIMEOUT, ACLS, "transition-delay", FENCE_REACTION),
        *(FENCING_ACTION, FENCING_TIMEOUT, "stonith-max-attempts", "concurrent-fencing", "priority-fencing-delay"),
    }
)
"""The properties that daemons read through `properties`, where no rule is evaluated."""
NEW_WIN: Final = "win"
NEW_IGNORED: Final = "ignored"
"""The values of `Properties.new_names`: as in Pacemaker since 3.0.2, and as in earlier ones."""
_DIGITS_MAX: Final = 18
KNOWN: Final = MappingProxyType[str, tuple[Callable[[str], Option | None], tuple[Option, ...]]](
    {
        PROPERTY: (cluster_property, CLUSTER_PROPERTIES),
        RSC_DEFAULTS: (meta_attribute, META_ATTRIBUTES),
        OP_DEFAULTS: (operation_attribute, OPERATION_ATTRIBUTES),
    }
)
"""How to look up a name in each kind of property set, and all known options."""


class NoQuorum(Enum):
    """no-quorum-policy: what a partition without quorum does with its resources."""

    STOP = "stop"
    FREEZE = "freeze"
    IGNORE = "ignore"
    DEMOTE = "demote"
    SUICIDE = "suicide"


class Values(msgspec.Struct, frozen=True):
    """The properties as text. Each can be asked for by any of its names."""

    written: Mapping[str, str]
    """By the names under which they are written."""
    new_names: str = ""

    def name_in_use(self, name: str) -> str | None:
        """The name under which the value that counts is written; None if the property is not set."""
        return next((spelling for spelling in _by_rank(name, self.new_names) if spelling in self.written), None)

    def given(self, name: str) -> str | None:
        """The value as it is written, valid or not; None if the property is not set."""
        spelling = self.name_in_use(name)
        return None if spelling is None else self.written[spelling]

    def given_or_default(self, name: str) -> str | None:
        """The value as it is written, or else the default; None if there is neither."""
        given, option = self.given(name), cluster_property(name)
        return option.default if given is None and option is not None else given


class ClusterProperties(msgspec.Struct, frozen=True, kw_only=True):
    """The cluster properties, parsed. `read_properties` shows which property each field is from."""

    values: Values
    cluster_name: str | None
    dc_version: str | None
    is_symmetric: bool
    is_in_maintenance: bool
    stops_everything: bool
    stops_removed: bool
    cancels_removed: bool
    start_failure_is_fatal: bool
    forgets_after_stop: bool
    no_quorum: NoQuorum
    no_quorum_policy: str
    """The same as a word; it tells `fence` from `suicide`, which mean the same."""
    has_fencing: bool
    fence_operation: str
    """`reboot` or `off`."""
    fencing_timeout_ms: int
    fencing_attempts: int
    is_fencing_concurrent: bool
    startup_fencing: bool
    priority_fencing_delay_ms: int
    panics_when_fenced: bool
    """A node that was fenced, but is alive, resets itself. Otherwise it only leaves."""
    has_watchdog: bool
    """Lost nodes reset themselves, so fencing needs no device. Pacemaker sets this property itself."""
    watchdog_timeout_ms: int
    """0: a lost node never counts as fenced by its watchdog. Negative: it does after twice the watchdog's timeout."""
    pending_timeout_ms: int
    """How long a node may be a member without joining; 0 means any time."""
    batch_limit: int
    node_action_limit: int
    migration_limit: int
    """The three limits are 0 if none is set."""
    transition_delay_ms: int
    locks_on_shutdown: bool
    lock_limit_ms: int
    recheck_ms: int
    """How often Pacemaker plans without an event; 0: never."""
    placement: str
    health_strategy: str
    health_base: Score
    health_red: Score
    health_yellow: Score
    health_green: Score
    stickiness: str | None
    """Old configurations set this and the defaults below as properties. None if it is not set."""
    failure_timeout: str | None
    migration_threshold: str | None
    is_managed_by_default: bool
    action_timeout_ms: int

    @property
    def is_start_limited(self) -> bool:
        """Has the user written that a failed start is fatal? The default says so, too."""
        return _valid(self.values, "start-failure-is-fatal") is not None and self.start_failure_is_fatal

    @property
    def has_priority_fencing_delay(self) -> bool:
        """Has the user written `priority-fencing-delay`, even as 0?"""
        return _valid(self.values, "priority-fencing-delay") is not None

    @property
    def has_action_timeout(self) -> bool:
        """Has the user written a default timeout as a property?"""
        return _valid(self.values, "default-action-timeout") is not None


def properties(cib: Cib) -> ClusterProperties:
    """The properties of a configuration. A set with rules counts only for what no set without rules gives."""
    return cib.derived(_without_time)


def unconditional_properties(cib: Cib) -> ClusterProperties:
    """The properties from the sets without rules alone."""
    sets = AttributeSets(cib)
    return read_properties(sets.merge(each for each in sets.cluster_wide(PROPERTY) if not each.rules), _new_names(cib))


def enforces_acls(cib: Cib) -> bool:
    """Does any set switch `enable-acl` on? The right to write another set must not be a way to switch it off."""
    return any(parse_boolean(pair.value or "") for _, pair in occurrences(cib, ACLS))


def occurrences(cib: Cib, name: str) -> Iterator[tuple[Properties, NvPair]]:
    """Each place where a property is written under any of its names, the highest priority first."""
    sets = sorted(ranked(cib, PROPERTY), key=lambda each: bool(each.set.rules))
    for spelling in dict.fromkeys((*_by_rank(name, _new_names(cib)), *property_names(name))):
        yield from ((each, pair) for each in sets for pair in each.set.pairs if pair.name == spelling)


def is_set(cib: Cib, name: str) -> bool:
    """Is a property written anywhere, under any of its names?"""
    return any(occurrences(cib, name))


def names_in(holder: Properties, name: str) -> tuple[str, ...]:
    """The names that mean the same as this one in a set of cluster properties or of defaults."""
    return property_names(name) if holder.kind == PROPERTY else (name,)


def with_property(holder: Properties, name: str, value: str | None) -> Properties:
    """The set with a value changed or added; None removes it under all its names.

    The value is written under the given name, and under each other name that the set has. No name replaces another,
    because versions of Pacemaker and of hashelld differ in the names that they know.
    """
    names, pairs = names_in(holder, name), holder.set.pairs
    if value is None:
        pairs = tuple(pair for pair in pairs if pair.name not in names)
    else:
        pairs = tuple(replace(pair, value=value) if pair.name in names else pair for pair in pairs)
        if all(pair.name != name for pair in pairs):
            pairs = (*pairs, NvPair(name, value))
    return replace(holder, set=replace(holder.set, pairs=pairs))


def read_properties(written: Mapping[str, str], new_names: str = "") -> ClusterProperties:
    """Parse the merged values of the sets that apply."""
    return _parsed(tuple(written.items()), new_names)


@lru_cache(maxsize=8)  # Each plan and each commit reads them, and they rarely change.
def _parsed(written: tuple[tuple[str, str], ...], new_names: str) -> ClusterProperties:
    values = Values(dict(written), new_names)
    policy = _word(values, NO_QUORUM_POLICY)
    return ClusterProperties(
        values=values,
        cluster_name=values.given(CLUSTER_NAME),
        dc_version=values.given(DC_VERSION),
        is_symmetric=_flag(values, "symmetric-cluster"),
        is_in_maintenance=_flag(values, MAINTENANCE),
        stops_everything=_flag(values, STOP_ALL),
        stops_removed=_flag(values, STOP_REMOVED),
        cancels_removed=_flag(values, "stop-orphan-actions"),
        start_failure_is_fatal=_flag(values, "start-failure-is-fatal"),
        forgets_after_stop=_flag(values, "remove-after-stop"),
        no_quorum=NoQuorum.SUICIDE if policy == "fence" else NoQuorum(policy),
        no_quorum_policy=policy,
        has_fencing=_flag(values, FENCING),
        fence_operation="reboot" if _word(values, FENCING_ACTION) == "reboot" else "off",
        fencing_timeout_ms=_span_ms(values, FENCING_TIMEOUT) or _span_ms(Values({}), FENCING_TIMEOUT),
        fencing_attempts=max(1, _count(values, "stonith-max-attempts")),
        is_fencing_concurrent=_flag(values, "concurrent-fencing"),
        startup_fencing=_flag(values, "startup-fencing"),
        priority_fencing_delay_ms=_span_ms(values, "priority-fencing-delay"),
        panics_when_fenced=_word(values, FENCE_REACTION) == "panic",
        has_watchdog=_flag(values, HAVE_WATCHDOG),
        watchdog_timeout_ms=_signed_span_ms(values, WATCHDOG_TIMEOUT),
        pending_timeout_ms=_span_ms(values, "node-pending-timeout"),
        batch_limit=_count(values, "batch-limit"),
        node_action_limit=_count(values, "node-action-limit"),
        migration_limit=_count(values, "migration-limit"),
        transition_delay_ms=_span_ms(values, "transition-delay"),
        locks_on_shutdown=_flag(values, "shutdown-lock"),
        lock_limit_ms=_span_ms(values, "shutdown-lock-limit"),
        recheck_ms=_span_ms(values, RECHECK),
        placement=_word(values, "placement-strategy"),
        health_strategy=_word(values, "node-health-strategy"),
        health_base=_score(values, "node-health-base"),
        health_red=_score(values, "node-health-red"),
        health_yellow=_score(values, "node-health-yellow"),
        health_green=_score(values, "node-health-green"),
        stickiness=values.given("default-resource-stickiness"),
        failure_timeout=values.given("default-resource-failure-timeout"),
        migration_threshold=values.given("default-migration-threshold"),
        action_timeout_ms=_span_ms(values, "default-action-timeout"),
        is_managed_by_default=_flag(values, MANAGED_BY_DEFAULT),
    )


def _without_time(cib: Cib) -> ClusterProperties:
    sets = AttributeSets(cib)
    in_order = sets.cluster_wide(PROPERTY)
    certain = Values(sets.merge(each for each in in_order if not each.rules), _new_names(cib))
    conditional = sets.merge(each for each in in_order if each.rules)
    others = {name: value for name, value in conditional.items() if certain.given(name) is None}
    return read_properties({**certain.written, **others}, certain.new_names)


def _new_names(cib: Cib) -> str:
    return next((one.new_names for one in cib.objects if isinstance(one, Properties) and one.new_names), "")


def _by_rank(name: str, new_names: str) -> tuple[str, ...]:
    """The names of a property that count, the winning one first."""
    names = property_names(name)
    new = NEW_NAMES.get(names[0])
    if new is None or not new_names:
        return names
    others = tuple(one for one in names if one != new)
    return (new, *others) if new_names == NEW_WIN else others


def _option(name: str) -> Option:
    option = cluster_property(name)
    assert option is not None, name
    return option


def _valid(values: Values, name: str) -> str | None:
    """The value in lower case; None if it is missing or not valid."""
    given = values.given(name)
    return given.strip().lower() if given is not None and _option(name).objection(given.strip()) is None else None


def _word(values: Values, name: str) -> str:
    """The same, or else the default."""
    word = _option(name).default if (valid := _valid(values, name)) is None else valid
    assert word is not None, name
    return word


def _flag(values: Values, name: str) -> bool:
    return parse_boolean(_word(values, name)) is True


def _score(values: Values, name: str) -> Score:
    return parse_score(_word(values, name)) or 0


def _count(values: Values, name: str) -> int:
    """A number of things; the default if it is negative or too long to be one."""
    word = _word(values, name).removeprefix("+")
    return max(0, int(word if word.isdecimal() and len(word) <= _DIGITS_MAX else _word(Values({}), name)))


def _span_ms(values: Values, name: str) -> int:
    return parse_duration(_word(values, name)) or 0


def _signed_span_ms(values: Values, name: str) -> int:
    given = (values.given(name) or "").strip()
    return -(parse_duration(given[1:]) or 0) if given.startswith("-") else _span_ms(values, name)


def is_closed(properties: Properties) -> bool:
    """Does the set have only known names? Agents keep properties of their own in additional sets."""
    return properties.kind in (RSC_DEFAULTS, OP_DEFAULTS) or (
        properties.kind == PROPERTY and properties.id == DEFAULT_SETS[PROPERTY]
    )
