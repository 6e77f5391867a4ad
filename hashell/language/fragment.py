"""Reads and writes XML inside the configure language, for everything that has no statement of its own.

That is either a whole object (`xml <…>`) or further XML at the end of a statement:

    primitive p Dummy xml_attributes shade=blue xml_child '<note text="…"/>'

The latter is used if an object's XML has attributes or elements that the model does not know.
"""

from __future__ import annotations

from typing import Final

from hashell.language.attributes import XML_ATTRIBUTES, XML_CHILD
from hashell.language.cursor import Cursor
from hashell.language.rules import RULE, read_rules
from hashell.language.tokens import Word
from hashell.language.tree import Fragment
from hashelld.cib.diagnostic import suggest
from hashelld.cib.xml.read import read_xml
from hashelld.cib.xml.tree import Element, XmlRefused, read_tree, text_of
from hashelld.model.administration import Unmodelled
from hashelld.model.resource import Unknown
from hashelld.model.rule import Rule


CONFIGURATION: Final = "configuration"
LIFETIME: Final = "lifetime"
_SECTIONS: Final = {
    "crm_config": ("cluster_property_set",),
    "nodes": ("node",),
    "resources": ("primitive", "group", "clone", "master", "bundle", "template"),
    "constraints": ("rsc_location", "rsc_colocation", "rsc_order", "rsc_ticket"),
    "acls": ("acl_role", "acl_target", "acl_group", "acl_user"),
    "tags": ("tag",),
    "alerts": ("alert",),
    "fencing-topology": ("fencing-level",),
    "rsc_defaults": (),
    "op_defaults": (),
}
_SECTION_OF: Final = {tag: section for section, tags in _SECTIONS.items() for tag in tags}


def read_fragment(cursor: Cursor) -> Fragment:
    """`xml <ELEMENT …>`: an object, or a section of the configuration with its objects."""
    word = cursor.take("XML")
    text = word.text
    try:
        root = read_tree(text)
        section = _SECTION_OF.get(root.tag)
        if section is not None:
            text = f"<{section}>{text}</{section}>"
        elif root.tag not in (CONFIGURATION, *_SECTIONS):
            hint = suggest(root.tag, (CONFIGURATION, *_SECTIONS, *_SECTION_OF))
            cursor.refuse(word, "unknown-element", f"<{root.tag}> is not an element of a configuration", hint)
        if root.tag != CONFIGURATION:
            text = f"<{CONFIGURATION}>{text}</{CONFIGURATION}>"
        objects = read_xml(text).objects
    except XmlRefused as refused:
        cursor.refuse(word, "bad-xml", refused.text)
    if not objects:
        cursor.refuse(word, "bad-xml", f"<{root.tag}> does not contain any object")
    return Fragment(objects=objects)


def format_unmodelled(unmodelled: Unmodelled) -> str:
    """The XML of an object. It is wrapped in its section's element, unless the object's tag implies the section."""
    element = _tree(unmodelled.xml)
    if element is None:
        return unmodelled.xml
    if unmodelled.section == element.tag:
        is_known = element.tag in _SECTIONS
        return unmodelled.xml if is_known else f"<{CONFIGURATION}>{unmodelled.xml}</{CONFIGURATION}>"
    is_implied = _SECTION_OF.get(element.tag) == unmodelled.section
    return unmodelled.xml if is_implied else f"<{unmodelled.section}>{unmodelled.xml}</{unmodelled.section}>"


def _tree(text: str) -> Element | None:
    try:
        return read_tree(text)
    except XmlRefused:
        return None


def tail_of(words: tuple[Word, ...]) -> int:
    """The index at which the additions to a statement begin: `lifetime rule …`, `xml_attributes …`, `xml_child …`."""
    for at in range(2, len(words)):
        word = words[at]
        text = "" if word.is_quoted else word.text.lower()
        follows = words[at + 1].text if at + 1 < len(words) else ""
        # Resources can have these names too, so the next word decides.
        is_tail = (
            (text == XML_ATTRIBUTES and "=" in follows)
            or (text == XML_CHILD and follows.startswith("<"))
            or (text == LIFETIME and follows.lower() == RULE)
        )
        if is_tail:
            return at
    return len(words)


def read_lifetime(cursor: Cursor) -> tuple[Rule, ...]:
    """Read `lifetime rule …` if it is next."""
    return read_rules(cursor) if cursor.take_keyword((LIFETIME,)) else ()


def read_unknown(cursor: Cursor) -> Unknown | None:
    """Read `xml_attributes name=value…` and `xml_child '<…>'…` up to the end; None if there is neither."""
    attributes: dict[str, str] = {}
    children: list[str] = []
    while (section := cursor.take_keyword((XML_ATTRIBUTES, XML_CHILD))) is not None:
        if section == XML_CHILD:
            word = cursor.take("XML")
            children.append(_child(cursor, word))
            continue
        while (pair := cursor.next) is not None and "=" in pair.text:
            cursor.take("name=value")
            name, _, value = pair.text.partition("=")
            attributes[name] = value
    return Unknown(tuple(attributes.items()), tuple(children)) if attributes or children else None


def _child(cursor: Cursor, word: Word) -> str:
    try:
        return text_of(read_tree(word.text)).rstrip("\n")
    except XmlRefused as refused:
        cursor.report(word, "bad-xml", refused.text)
        return word.text
