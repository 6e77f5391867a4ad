"""`cibadmin`: its options, and its queries for parts of a `<cib>`."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from typing import Final

from hashelld.agents.shims.declared import COMMON, VERBOSE
from hashelld.agents.shims.options import NOT_READ, SILENT, Command, Known, Options, OptionsRefused
from hashelld.agents.shims.requests import NO_SUCH, NOT_FOUND, FixedAnswer
from hashelld.cib.rights.xpath import XPathRefused, parse_xpath, selects
from hashelld.cib.xml.tree import Element, text_of


_INPUT: Final = ("text", "file", "pipe")
_SECTIONS: Final = (
    *("crm_config", "nodes", "resources", "constraints", "rsc_defaults", "op_defaults"),
    *("acls", "fencing-topology", "tags", "alerts"),
)
CIBADMIN: Final = Known(
    flags=COMMON
    | {"query": "--query -Q", "create": "--create -C", "modify": "--modify -M", "replace": "--replace -R"}
    | {"delete": "--delete -D", "patch": "--patch -P", "delete-all": "--delete-all -d", "empty": "--empty -a"}
    | {"may-create": "--allow-create -c", "pipe": "--xml-pipe -p", "no-children": "--no-children -n"}
    | {"path": "--node-path -e", "local": "--local -l", "sync": "--sync-call -s", "force": "--force -f"},
    valued={"text": "--xml-text -X", "file": "--xml-file -x", "scope": "--scope -o", "xpath": "--xpath -A"}
    | {"timeout": "--timeout -t", "node": "--node -N"},
    commands={
        "query": Command(("scope", "xpath", "no-children", "path"), dict.fromkeys(_INPUT, NOT_READ)),
        "empty": Command(words=1),
        "create": Command((*_INPUT, "scope", "force")),
        "modify": Command((*_INPUT, "scope", "xpath", "may-create", "force")),
        "replace": Command((*_INPUT, "scope", "xpath", "force")),
        "patch": Command((*_INPUT, "force"), {"scope": "a patch names its places"}),
        **dict.fromkeys(("delete", "delete-all"), Command((*_INPUT, "scope", "xpath"))),
    },
    harmless=VERBOSE
    | dict.fromkeys(("local", "node"), "all nodes have the same configuration")
    | dict.fromkeys(("no-children", "path"), SILENT)
    | {"may-create": NOT_READ}
    | {"sync": "every call waits", "force": "nothing asks for it", "timeout": "every call has a limit"},
    not_offered={
        "--user -U --show-access -S": "run the command as that user",
        "--erase -E": "use hashell configure erase",
        "--upgrade -u": "use hashell configure upgrade",
        "--bump -B": "each commit raises the version by itself",
        "--md5-sum -5 --md5-sum-versioned -6": "compare configurations with crm_diff",
    },
)
Select = Callable[[Element, str], list[tuple[Element, ...]]]


def query(root: Element, options: Options, select: Select | None = None) -> FixedAnswer:
    """The `<cib>`, or the parts of it that the options select. Raises `OptionsRefused`."""
    xpath, scope = options.value("xpath"), options.value("scope") or ""
    if xpath is None:
        return FixedAnswer(out=text_of(_shown(section(root, scope), options)))
    chains = (select or selected)(root, xpath)
    if not chains:
        return FixedAnswer(NOT_FOUND, err=f"cibadmin: Call failed: {NO_SUCH}\n")
    if "path" in options:
        return FixedAnswer(out="".join(f"{_path(chain)}\n" for chain in chains))
    found = [_shown(chain[-1], options) for chain in chains]
    return FixedAnswer(out=text_of(found[0] if len(found) == 1 else Element("xpath-query", {}, children=found)))


def _shown(element: Element, options: Options) -> Element:
    return Element(element.tag, element.attributes) if "no-children" in options else element


def _path(chain: tuple[Element, ...]) -> str:
    steps = (f"{found.tag}[@id='{name}']" if (name := found.get("id")) else found.tag for found in chain)
    return "".join(f"/{step}" for step in steps)


def selected(root: Element, xpath: str) -> list[tuple[Element, ...]]:
    """The elements that a simple XPath selects, each with those around it, the root first."""
    try:
        paths = parse_xpath(xpath)
    except XPathRefused as refusal:
        raise OptionsRefused(f"XPath {xpath}: {refusal}") from None
    return [chain for chain in chains_of((root,)) if selects(paths, chain)]


def chains_of(chain: tuple[Element, ...]) -> Iterator[tuple[Element, ...]]:
    """The last element of a chain and all below it, each with those around it."""
    yield chain
    for child in chain[-1].children:
        yield from chains_of((*chain, child))


def section(root: Element, name: str) -> Element:
    """A section of the configuration, `configuration`, `status` or `cib`; a missing section is added."""
    if name in ("cib", "all", ""):
        return root
    if name == "status":
        return _child(root, name)
    if name not in ("configuration", *_SECTIONS):
        raise OptionsRefused(f"'{name}' is not a section: use configuration, status, {', '.join(_SECTIONS)}")
    whole = _child(root, "configuration")
    return whole if name == "configuration" else _child(whole, name)


def _child(parent: Element, tag: str) -> Element:
    found = parent.child(tag)
    if found is None:
        found = Element(tag, {})
        parent.children = [*parent.children, found]
    return found
