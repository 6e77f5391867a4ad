"""`crm_diff`: the patch between two CIB files, for `cibadmin --patch`."""

from __future__ import annotations

from typing import Final

from hashell.compat.pacemaker.cluster import Cluster
from hashell.compat.pacemaker.documents import xml_in
from hashell.compat.pacemaker.xml.changes import difference_of
from hashell.compat.run import ERROR, INVALID, USAGE, Answer, ToolFailed
from hashelld.agents.shims.declared import VERBOSE, WITH_H
from hashelld.agents.shims.options import (
    Command,
    Known,
    Options,
)
from hashelld.cib.xml.tree import Element, XmlRefused, read_tree, text_of


OPTIONS: Final = Known(
    flags=WITH_H | {"no-version": "--no-version -u", "cib": "--cib -c"},
    valued={
        "old": "--original -o",
        "old-text": "--original-string -O",
        "new": "--new -n",
        "new-text": "--new-string -N",
    },
    commands=dict.fromkeys(("new", "new-text"), Command(("old", "old-text", "no-version"))),
    harmless=VERBOSE | {"cib": "a patch has the versions unless --no-version is given"},
    not_offered={"--patch -p": "use CIB_file=FILE cibadmin --patch", "--stdin -s": "name the files"},
)


def answer(_cluster: Cluster, options: Options) -> Answer:
    """The patch between two CIB files; exit code 1 if they differ."""
    found = difference_of(_given(options, "old"), _given(options, "new"))
    if found is None:
        return Answer()
    if "no-version" in options:  # The patch then applies to any version.
        found.children = [child for child in found.children if child.tag != "version"]
    return Answer(text_of(found), code=1)


def _given(options: Options, name: str) -> Element:
    path, text = options.value(name), options.value(f"{name}-text")
    if path is not None and text is not None:
        raise ToolFailed(USAGE, "give the original as a file or as a string, not both")
    if not path and text is None:
        raise ToolFailed(ERROR, "a file is missing")
    try:
        return read_tree(xml_in(path or "") if text is None else text)
    except XmlRefused as refusal:
        raise ToolFailed(INVALID, f"{path or 'the string'}: {refusal}") from None
