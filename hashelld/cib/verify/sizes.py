"""Keeps a configuration so small that it can be planned, and that it and its status fit into messages between nodes.

A configuration that an earlier release has let grow past a limit takes every change that does not add to it.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterator
from typing import Final

import msgspec

from hashelld.cib.diagnostic import Diagnostic, Severity
from hashelld.cib.document import Cib, key_of
from hashelld.cib.resources import copies_of, effective_agent, template_of
from hashelld.model.resource import Bundle, Primitive


CONFIGURATION_BYTES_MAX: Final = 6 << 20
"""A checkpoint has two configurations and some history, and must fit into one message (`wire.codec`)."""
STATUS_BYTES_MAX: Final = 10 << 20
"""The DC sends the results of all nodes in one message, together with transient attributes and incidents."""
INSTANCES_MAX: Final = 50_000
SMALL_CHANGE_BYTES: Final = 1 << 10
"""A full configuration still takes so much, up to the next whole MiB: a node must be able to go into standby."""

_MIB: Final = 1 << 20
_RESULT_BYTES: Final = 150
"""The result of an operation in a message, without the name of its resource."""
_BUNDLE_PARTS: Final = 3
"""Each replica has a container, an address and a connection."""

Shares = Counter[str]
"""How much each object adds to an amount, by key."""


def too_large(before: Cib, after: Cib) -> Iterator[Diagnostic]:
    """An error for each limit that the change takes the configuration past, or further past."""
    if (size := _bytes_of(after)) > CONFIGURATION_BYTES_MAX and not _is_borne(_bytes_of(before), size):
        said = f"the configuration would have {size} bytes; the limit is {CONFIGURATION_BYTES_MAX // _MIB} MiB"
        yield _error(_stored(after) - _stored(before), said)
    elif grown := _grown(before, after, _instances, INSTANCES_MAX):
        total = after.derived(_instances).total()
        yield _error(grown, f"the cluster would have {total} instances of resources; the limit is {INSTANCES_MAX}")
    elif grown := _grown(before, after, status_bytes, STATUS_BYTES_MAX):
        said = f"the status of all resources on all nodes would take about {after.derived(status_bytes).total()} bytes"
        yield _error(grown, f"{said}; the limit is {STATUS_BYTES_MAX // _MIB} MiB")


def status_bytes(cib: Cib) -> Shares:
    """An estimate of the results that the nodes report: a probe on each node, a start and monitors where it runs."""
    nodes, shares = max(1, len(cib.nodes)), Shares()
    for name, copies, are_unique in _copies(cib):
        item = cib.find(name)
        result = _RESULT_BYTES + len(name)
        probe = result + len(name) + len(str(effective_agent(cib, item) or ""))
        template = template_of(cib, item) if isinstance(item, Primitive) else None
        operations = (*getattr(item, "operations", ()), *getattr(template, "operations", ()))
        running = result * (1 + sum(one.name == "monitor" for one in operations))
        shares[name] = (
            copies * (nodes * probe + running) if are_unique else nodes * probe + min(copies, nodes) * running
        )
    return shares


def _instances(cib: Cib) -> Shares:
    return Counter({name: copies for name, copies, _ in _copies(cib)})


def _copies(cib: Cib) -> Iterator[tuple[str, int, bool]]:
    """Each resource that has an agent, with the number of its instances, and whether each has a name of its own."""
    known = cib.derived(copies_of)
    for resource in cib.resources:
        copies, are_unique = known.get(resource.id, (1, False))
        if isinstance(resource, Primitive):
            yield resource.id, copies, are_unique
        elif isinstance(resource, Bundle):
            yield resource.id, _BUNDLE_PARTS * copies, True


def _grown(before: Cib, after: Cib, measure: Callable[[Cib], Shares], most: int) -> Shares:
    """What has grown, if the sum is past the limit and has grown, too."""
    now = after.derived(measure)
    if now.total() <= most or now.total() <= before.derived(measure).total():
        return Shares()
    return now - before.derived(measure)


def _is_borne(before: int, after: int) -> bool:
    next_whole = (max(before, CONFIGURATION_BYTES_MAX) // _MIB + 1) * _MIB
    return after <= before + SMALL_CHANGE_BYTES and after < next_whole


def _stored(cib: Cib) -> Shares:
    return Counter({key_of(item): _bytes_of(item) for item in cib.objects})


def _bytes_of(value: msgspec.Struct) -> int:
    return len(msgspec.msgpack.encode(value))


def _error(grown: Shares, said: str) -> Diagnostic:
    """The place is the object that adds the most."""
    key = max(grown, key=grown.__getitem__)
    return Diagnostic(Severity.ERROR, "too-large", f"{key}: {said}", hint="delete what is not needed", object=key)
