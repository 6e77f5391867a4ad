"""`pcs cluster cib` and `cib-push`: the configuration to a file and back."""

from __future__ import annotations

from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from typing import Final

from msgspec.structs import replace

from hashell.caller import owner_of
from hashell.compat.pcs.job import Changed, Job, Reply, Shown, own
from hashell.compat.pcs.line import pairs
from hashell.compat.pcs.new_file import began_empty
from hashell.compat.pcs.refusal import PcsRefused, PcsUsage
from hashell.configuration.files import from_xml
from hashell.files import PRIVATE, Writing, read_file, write_file
from hashelld.answers.own_properties import without_own
from hashelld.cib.diff import difference, rebase
from hashelld.cib.document import OP_DEFAULTS, PROPERTY, RSC_DEFAULTS, Cib, Object, Properties
from hashelld.cib.edit import apply
from hashelld.cib.xml.tree import Element, XmlRefused, read_tree, text_of
from hashelld.cib.xml.write_status import written_view
from hashelld.model.administration import AclRole, AclTarget, Alert, Topology
from hashelld.model.constraint import Constraint
from hashelld.model.node import Node
from hashelld.model.resource import Resource, Tag


_CONFIGURATION: Final = "configuration"
_SECTIONS: Final[dict[str, Callable[[Object], bool]]] = {
    "acls": lambda found: isinstance(found, AclRole | AclTarget),
    "alerts": lambda found: isinstance(found, Alert),
    "constraints": lambda found: isinstance(found, Constraint),
    "crm_config": lambda found: isinstance(found, Properties) and found.kind == PROPERTY,
    "fencing-topology": lambda found: isinstance(found, Topology),
    "nodes": lambda found: isinstance(found, Node),
    "op_defaults": lambda found: isinstance(found, Properties) and found.kind == OP_DEFAULTS,
    "resources": lambda found: isinstance(found, Resource),
    "rsc_defaults": lambda found: isinstance(found, Properties) and found.kind == RSC_DEFAULTS,
    "tags": lambda found: isinstance(found, Tag),
}
"""The sections of a configuration, and which objects stand in each."""


def _read(job: Job, known: tuple[str, ...]) -> tuple[str, str, dict[str, str]]:
    """The file, the section (empty: everything), and the other options."""
    names = [word for word in job.words if "=" not in word]
    options = pairs(word for word in job.words if "=" in word)
    if len(names) > 1 or not options.keys() <= {"scope", *known}:
        raise PcsUsage
    scope = options.pop("scope", _CONFIGURATION if job.has("--config") else "")
    if job.has("--config") and scope != _CONFIGURATION:
        raise PcsUsage("--config is scope=configuration: give only one scope")
    if scope not in ("", _CONFIGURATION, *_SECTIONS):
        raise PcsRefused(f"invalid CIB scope '{scope}'")
    return (names[0] if names else ""), scope, options


def get(job: Job) -> Reply:
    """`cluster cib [FILE] [scope=SCOPE | --config]`."""
    path, scope, _ = _read(job, ())
    view = job.view()
    root = written_view(replace(view, cib=job.as_shown(view.cib)), job.serial)
    if not job.is_file:
        del root.attributes["execution-date"]  # Salt takes a copy that differs from the last one for a change.
    found = next((one for one in _all(root) if one.tag == scope), None) if scope else root
    if found is None:
        raise PcsRefused(f"unable to get cib, scope '{scope}' not present in cib")
    text = text_of(found)
    if not path:
        return Shown(text, "xml")
    write_file(path, text, Writing.REPLACE, mode=PRIVATE)
    return Changed(job.cib)


def _all(root: Element) -> list[Element]:
    return [one for child in root.children for one in (child, *child.children)]


def push(job: Job) -> Reply:
    """`cluster cib-push FILE [diff-against=ORIGINAL | scope=SCOPE | --config]`."""
    path, scope, options = _read(job, ("diff-against",))
    if not path or (scope and options):
        raise PcsUsage
    if "diff-against" in options:
        old, new = (without_own(job.cib, _loaded(one), job.cluster()) for one in (options["diff-against"], path))
        edits, conflicts = rebase(old, job.cib, difference(old, new))
        if conflicts:
            names = ", ".join(one.id for one in conflicts)
            raise PcsRefused(f"unable to push cib: others changed the same objects in the meantime: {names}")
        return Changed(apply(job.cib, edits))
    if not scope:
        _refuse_new_file(job, path)
    if scope in ("", _CONFIGURATION):
        return own("configure", "load", "replace", path, "--force" if job.is_forced else "")
    is_there = _SECTIONS[scope]
    others = tuple(found for found in job.cib.objects if not is_there(found))
    return Changed(Cib((*others, *(found for found in _loaded(path, scope).objects if is_there(found)))), is_copy=True)


def _refuse_new_file(job: Job, path: str) -> None:
    """A mistyped name behind `-f` must not cost the cluster its resources. Pacemaker refuses such a file as too old."""
    with suppress(XmlRefused):  # Loading says what is wrong with it.
        if job.cib.resources and (owner_of(path) or Path(path).is_file()) and began_empty(read_tree(read_file(path))):
            raise PcsRefused(
                f"unable to push cib: {path} began empty, not as a copy of the configuration, and would delete all "
                f"that it lacks. Begin with 'pcs cluster cib {path}', or add --config to replace everything"
            )


def _loaded(path: str, scope: str = "") -> Cib:
    """The configuration in a file, which may have only one section."""
    text = read_file(path)
    try:
        root = read_tree(text)
    except XmlRefused as refused:
        raise PcsRefused(f"unable to parse {path}: {refused}") from None
    if scope and root.tag == scope:
        text = text_of(Element(_CONFIGURATION, {}, children=[root]))
    return from_xml(text, path)[0]
