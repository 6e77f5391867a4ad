"""Says why the schema of a running Pacemaker forbids a configuration, and what helps."""

from __future__ import annotations

import os
from pathlib import Path
from typing import Final

from hashell.editing.upgrade.dropped import dropped
from hashell.editing.upgrade.schema import OF_PACEMAKER_3, VALIDATE_WITH, schema_for, schema_of
from hashelld.cib.document import Cib
from hashelld.cib.xml.tree import Element
from hashelld.cib.xml.write import configuration
from hashelld.wire import client as wire


_FOLDER: Final = "/usr/share/pacemaker"
_UNCHANGED: Final = "Nothing was changed."


def refusal_by_schema(root: Element, wanted: Cib) -> wire.Refused:
    """The answer after Pacemaker, whose CIB is `root`, has called the configuration `wanted` invalid."""
    name = root.get(VALIDATE_WITH) or "unknown"
    text = f"Pacemaker does not accept the change: its schema ({name})"
    named, written = schema_of(name), configuration(wanted)
    if named is not None and named >= OF_PACEMAKER_3 and (words := tuple(dict.fromkeys(dropped(written)))):
        return wire.Refused("invalid", f"{text} forbids it.", (*words, _UNCHANGED))
    needed = schema_for(written)
    if named is None or needed <= named:
        return wire.Refused("invalid", f"{text} or a reference forbids it.", (_UNCHANGED,))
    newer = f"pacemaker-{needed[0]}.{needed[1]}"
    is_installed = Path(os.environ.get("PCMK_schema_directory", _FOLDER), f"{newer}.rng").exists()  # noqa: SIM112
    advice = "To get it: cibadmin --upgrade --force" if is_installed else "This version of Pacemaker does not have it."
    return wire.Refused("invalid", f"{text} is too old for it.", (f"{_UNCHANGED} It needs {newer}. {advice}",))
