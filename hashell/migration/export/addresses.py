"""Only hashelld runs ocf:hashell:Address. For other cluster software it becomes IPaddr2, which has its parameters."""

from __future__ import annotations

from msgspec.structs import replace

from hashell.migration.notices import Messages
from hashelld.cib.document import Cib, Object
from hashelld.cib.resources import effective_agent, parameters_of
from hashelld.model.addresses.floating import ADDRESS, CHECK_LINK_STATUS, IPADDR2, WATCH_LINK
from hashelld.model.option import parse_boolean
from hashelld.model.resource import Primitive, Template


def with_ipaddr2(cib: Cib) -> Cib:
    """The configuration with IPaddr2 in the place of Address. It finds an address that Address has started."""
    return Cib(tuple(_converted(cib, found) for found in cib.objects))


def name_watched_links(cib: Cib, messages: Messages) -> None:
    """Name the addresses that lose something as IPaddr2."""
    for one in cib.resources:
        if isinstance(one, Primitive) and effective_agent(cib, one) == ADDRESS:
            values = map(parameters_of(cib, one).get, (WATCH_LINK, CHECK_LINK_STATUS))
            if parse_boolean(next(filter(None, values), "")) is not False:
                loss = "before resource-agents 4.17, it stays on a node that has lost its link"
                messages.notice(one.id, f"{ADDRESS} becomes {IPADDR2}; {loss}")


def _converted(cib: Cib, found: Object) -> Object:
    if not isinstance(found, Primitive | Template) or effective_agent(cib, found) != ADDRESS:
        return found
    sets = ((one, tuple(pair for pair in one.pairs if pair.name != WATCH_LINK)) for one in found.params)
    params = tuple(replace(one, pairs=pairs) for one, pairs in sets if pairs or not one.pairs or one.id)
    return replace(found, agent=found.agent and IPADDR2, params=params)
