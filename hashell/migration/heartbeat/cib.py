"""The cib.xml of Heartbeat 2: it is upgraded as any old CIB is, and each of its parts gets its place in the account."""

from __future__ import annotations

from typing import Final

from hashell.editing.opening import opened
from hashell.editing.upgrade.oldest.resources import RESOURCES
from hashell.editing.upgrade.oldest.upgrade import property_of_today
from hashell.language.format import format_cib
from hashell.migration.account import Account, Fate
from hashell.migration.tags import Tag, read_tags
from hashelld.cib.xml.document import read_any
from hashelld.cib.xml.tree import XmlRefused


CIB: Final = "cib.xml"
_PARTS: Final = ("nvpair", "expression", "date_expression", "rule", "op", "instance_attributes", "meta_attributes")
_SECTIONS: Final = ("configuration", "crm_config", "nodes", "resources", "constraints")
_CONTAINERS: Final = (*_SECTIONS, "attributes", "operations", "instance_attributes", "meta_attributes")
_KNOWN: Final = {
    name: frozenset(words.replace("-", "_").split()) | frozenset(words.split()) | {"id"}
    for name, words in {
        "node": "uname description",
        "nvpair": "name value",
        "op": "name interval timeout description start-delay role prereq requires on-fail disabled enabled",
        "rule": "score score-attribute role boolean-op",
        "expression": "attribute operation value type",
        "date_expression": "operation start end",
        "date_spec": "hours monthdays weekdays yeardays months weeks years weekyears moon",
        "duration": "hours monthdays weekdays yeardays months weeks years",
        "instance_attributes": "score",
        "meta_attributes": "score",
        "cluster_property_set": "score",
        "rsc_location": "rsc node score role description",
        "rsc_order": "from to type action to-action score symmetrical first then first-action then-action kind",
        "rsc_colocation": "from to from-role to-role score symmetrical node-attribute rsc with-rsc rsc-role"
        " with-rsc-role",
        "resource_set": "sequential role action score require-all",
        "resource_ref": "",
    }.items()
}
"""The attributes that are read, in the spellings of all ages."""


def configuration_in(text: str, account: Account) -> str:
    """The statements for a CIB. The upgrade tells its changes."""
    try:
        found = opened(text, read_any)
        top = read_tags(text, CIB, account)
    except XmlRefused as refused:
        account.error(f"{CIB}:{refused.line}", refused.text)
        return ""
    for note in found.notes:
        account.notice(CIB, note)
    top.ignore("the new cluster counts its own versions and members", *top.attributes)
    for status in top.all("status"):
        status.entry.ignore("the new cluster finds out by itself what runs", whole=True)
    result = format_cib(found.cib)
    for configuration in top.all("configuration") or [top]:
        for section in configuration.all("crm_config"):
            _mark_unknown_properties(section, result)
        for tag in configuration.walk():
            _mark(tag, result)
        for other in (tag for section in configuration.all("resources") for tag in section.children):
            if other.name not in RESOURCES and other.name != "template":
                other.entry.lose("hashelld does not run this kind of resource; configure its service by hand")
    return result


def _mark_unknown_properties(section: Tag, result: str) -> None:
    for pair in (tag for tag in section.walk() if tag.name == "nvpair"):
        if property_of_today(pair.get("name"), pair.get("value")) is None and pair.get("name") not in result:
            pair.entry.ignore("there is no such property today", whole=True)


def _mark(tag: Tag, result: str) -> None:
    if tag.entry.fate is Fate.NO_EFFECT:
        return
    if tag.name in _CONTAINERS and not tag.children:
        tag.entry.ignore("it is empty", whole=True)
    for key in tag.attributes:
        if key == "id" and (tag.name in _PARTS or tag.get(key) not in result):
            tag.ignore("nothing refers to this id", key)
        elif tag.name == "node" and key == "type":
            tag.ignore("every node is a member", key)
        elif key in _KNOWN.get(tag.name, ()) or tag.name in RESOURCES:
            tag.take(key)
