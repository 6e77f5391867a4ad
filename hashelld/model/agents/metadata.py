"""Reads an agent's meta-data XML: its parameters and recommended operations."""

from __future__ import annotations

from typing import Final
from xml.etree.ElementTree import Element, TreeBuilder
from xml.parsers import expat

import msgspec

from hashelld.model.duration import parse_duration


METADATA_LENGTH_MAX: Final = 1 << 20
ADVISED: Final = frozenset({"start", "stop", "promote", "demote", "migrate_to", "migrate_from"})
"""On hashelld, these operations get the time that the agent recommends, unless the user has written one."""
_ADVICE_MAX_MS: Final = 86_400_000
"""A longer recommendation counts as a day: every operation has to end."""
_ROOT: Final = "resource-agent"
_TRUE: Final = frozenset({"1", "true", "yes", "on"})


class MetadataRefused(Exception):
    """The text is not an agent's meta-data, or it is refused because it is too long or declares its own entities."""


class Parameter(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True):
    """A parameter (instance attribute) that the agent supports."""

    name: str
    required: bool = False
    unique: bool = False
    type: str = "string"
    default: str | None = None
    values: tuple[str, ...] = ()
    """The allowed values of a `select`."""
    shortdesc: str = ""
    longdesc: str = ""
    deprecated: bool = False
    obsoletes: str = ""
    """The older name, which is still accepted (fence agents: `ip` obsoletes `ipaddr`)."""


class AdvisedAction(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True):
    """An operation with the timings that the agent recommends, as written (`20s`, `20`)."""

    name: str
    timeout: str = ""
    interval: str = ""
    depth: str = ""
    role: str = ""
    automatic: bool = False
    """Only `on` of a fencing agent: a node needs it before it can use what the device controls."""
    start_delay: str = ""
    on_target: bool = False
    """Only `on` of a fencing agent: it runs on the node that it lets in."""


class Metadata(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True):
    """The description that an agent gives of itself."""

    agent: str
    version: str = ""
    shortdesc: str = ""
    longdesc: str = ""
    parameters: tuple[Parameter, ...] = ()
    actions: tuple[AdvisedAction, ...] = ()

    def parameter(self, name: str) -> Parameter | None:
        """The parameter with this name, or None."""
        return next((p for p in self.parameters if p.name == name), None)


def how_to_ask(standard: str, type_: str) -> str:
    """How a person asks an agent for its meta-data, as the end of a sentence."""
    if standard == "ocf":
        return "run it with the argument meta-data"
    if type_.startswith("fence_"):
        return f"run {type_} -o metadata"
    return f"run stonith -t {type_} -m"


def parse_metadata(xml_text: str) -> Metadata:
    """Read the meta-data of an OCF or fencing agent; raises MetadataRefused, which says what is wrong and where.

    Many agents name a DTD (`ra-api-1.dtd`), which is never fetched. A document type with declarations is refused.
    """
    if len(xml_text) > METADATA_LENGTH_MAX:
        raise MetadataRefused(f"meta-data is longer than {METADATA_LENGTH_MAX} characters")
    root = _tree(xml_text)
    if root.tag != _ROOT:
        raise MetadataRefused(f"meta-data begins with <{root.tag}>, not with <{_ROOT}>")
    return Metadata(
        agent=root.get("name", ""),
        version=root.get("version") or _text(root, "version"),
        shortdesc=_text(root, "shortdesc") or root.get("shortdesc", ""),
        longdesc=_text(root, "longdesc"),
        parameters=tuple(_parameter(e) for e in root.iterfind("parameters/parameter") if e.get("name")),
        actions=tuple(_action(e) for e in root.iterfind("actions/action") if e.get("name")),
    )


def parse_actions(output: str) -> Metadata:
    """Read only the actions; raises MetadataRefused. The rest may be cut off, malformed, or mixed with other output."""
    before, _, _ = output.rpartition("</actions")
    _, tag, actions = before.rpartition("<actions")
    return parse_metadata(f"<{_ROOT}>{tag}{actions}</actions></{_ROOT}>")


def advised_timeouts(metadata: Metadata) -> dict[str, int]:
    """The longest recommendation for each `ADVISED` operation that has one, in milliseconds."""
    found: dict[str, int] = {}
    for action in metadata.actions:
        if action.name in ADVISED and (span_ms := parse_duration(action.timeout)):
            found[action.name] = max(found.get(action.name, 0), min(span_ms, _ADVICE_MAX_MS))
    return found


def _tree(xml_text: str) -> Element:
    parser, builder = expat.ParserCreate(), TreeBuilder()
    parser.StartElementHandler = builder.start
    parser.EndElementHandler = builder.end
    parser.CharacterDataHandler = builder.data
    parser.StartDoctypeDeclHandler = _check_doctype
    try:
        parser.Parse(xml_text.strip(), True)  # noqa: FBT003 -- expat takes it by position
    except expat.ExpatError as error:
        raise MetadataRefused(f"meta-data is not well-formed XML: {error}") from error
    return builder.close()


def _check_doctype(name: str, system_id: str | None, public_id: str | None, has_declarations: int) -> None:
    """Refuse declarations: without them, no entity can expand to millions of others."""
    if has_declarations:
        raise MetadataRefused(f"meta-data declares its own document type ({system_id or public_id or name})")


def _text(owner: Element, tag: str) -> str:
    """The English text of a child element, or else the first one, with surrounding white space removed."""
    found = owner.findall(tag)
    chosen = next((e for e in found if e.get("lang", "").startswith("en")), found[0] if found else None)
    return "" if chosen is None or chosen.text is None else chosen.text.strip()


def _parameter(element: Element) -> Parameter:
    content = element.find("content")
    is_deprecated = _is_true(element.get("deprecated")) or element.find("deprecated") is not None
    return Parameter(
        name=element.get("name", ""),
        # Fence agents mark both the old and the new name of a parameter as required; the new one is enough.
        required=_is_true(element.get("required")) and not is_deprecated,
        unique=_is_true(element.get("unique")) or bool(element.get("unique-group")),
        type="string" if content is None else content.get("type", "string"),
        default=None if content is None else content.get("default"),
        values=() if content is None else tuple(o.get("value", "") for o in content.iterfind("option")),
        shortdesc=_text(element, "shortdesc"),
        longdesc=_text(element, "longdesc"),
        deprecated=is_deprecated,
        obsoletes=element.get("obsoletes", ""),
    )


def _action(element: Element) -> AdvisedAction:
    return AdvisedAction(
        name=element.get("name", ""),
        timeout=element.get("timeout", ""),
        interval=element.get("interval", ""),
        depth=element.get("depth", ""),
        role=element.get("role", ""),
        # `required` is the older name.
        automatic=_is_true(element.get("automatic")) or _is_true(element.get("required")),
        start_delay=element.get("start-delay", ""),
        on_target=_is_true(element.get("on_target")),
    )


def _is_true(text: str | None) -> bool:
    return text is not None and text.strip().lower() in _TRUE
