"""`crm_diff`: the patch between two CIB files, for `cibadmin --patch`."""

from __future__ import annotations

from pathlib import Path
from typing import Final

from hashell.compat.pacemaker.cluster import Cluster
from hashell.compat.pacemaker.xml_changes import difference_of
from hashell.compat.run import ERROR, INVALID, Answer, ToolFailed
from hashelld.agents.shims.declared import VERBOSE, WITH_H
from hashelld.agents.shims.options import (
    Command,
    Known,
    Options,
)
from hashelld.cib.xml.tree import Element, XmlRefused, read_tree, text_of


OPTIONS: Final = Known(
    flags=WITH_H | {"no-version": "--no-version -u", "cib": "--cib -c"},
    valued={"old": "--original -o", "new": "--new -n"},
    commands={"new": Command(("old",))},
    harmless=VERBOSE | dict.fromkeys(("no-version", "cib"), "a patch has no versions, and cibadmin asks for none"),
)


def answer(_cluster: Cluster, options: Options) -> Answer:
    """The patch between two CIB files; exit code 1 if they differ."""
    trees = [_file(options.value(name) or "") for name in ("old", "new")]
    found = difference_of(trees[0], trees[1])
    return Answer() if found is None else Answer(text_of(found), code=1)


def _file(path: str) -> Element:
    try:
        return read_tree(Path(path).read_text(encoding="utf-8"))
    except OSError as failure:
        raise ToolFailed(ERROR, f"{path or 'a file is missing'}: {failure.strerror}") from None
    except XmlRefused as refusal:
        raise ToolFailed(INVALID, f"{path}: {refusal}") from None
