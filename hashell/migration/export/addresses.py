"""Only hashelld runs ocf:hashell:Address. For other cluster software it becomes IPaddr2, which has its parameters."""

from __future__ import annotations

from msgspec.structs import replace

from hashell.migration.notices import Messages
from hashelld.cib.document import Cib, Object
from hashelld.cib.resources import effective_agent, template_of
from hashelld.model.floating import ADDRESS, IPADDR2, WATCH_LINK
from hashelld.model.option import parse_boolean
from hashelld.model.resource import Primitive, Template, value_of


def with_ipaddr2(cib: Cib) -> Cib:
    """The configuration with IPaddr2 in the place of Address. It finds an address that Address has started."""
    return Cib(tuple(_converted(cib, found) for found in cib.objects))


def name_watched_links(cib: Cib, messages: Messages) -> None:
    """Name the addresses that lose something as IPaddr2."""
    for one in cib.resources:
        if isinstance(one, Primitive) and effective_agent(cib, one) == ADDRESS:
            template = template_of(cib, one)
            given = value_of(one.params, WATCH_LINK) or (template and value_of(template.params, WATCH_LINK))
            if parse_boolean(given or "") is not False:
                messages.notice(one.id, f"{ADDRESS} becomes {IPADDR2}, which stays on a node that has lost its link")


def _converted(cib: Cib, found: Object) -> Object:
    if not isinstance(found, Primitive | Template) or effective_agent(cib, found) != ADDRESS:
        return found
    sets = ((one, tuple(pair for pair in one.pairs if pair.name != WATCH_LINK)) for one in found.params)
    params = tuple(replace(one, pairs=pairs) for one, pairs in sets if pairs or not one.pairs or one.id)
    return replace(found, agent=found.agent and IPADDR2, params=params)
