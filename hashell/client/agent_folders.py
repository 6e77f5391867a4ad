"""The folders that this machine's hashelld.toml sets for agents."""

from __future__ import annotations

import os
from pathlib import Path
from typing import Final

from hashell.errors import Refused
from hashell.files import read_file
from hashelld.model.text import TOML


CONFIG: Final = "/etc/hashell/hashelld.toml"


def agent_folder(key: str, usual: str, config: str = CONFIG) -> str:
    """The folder that a key of the table [agents] names, or the usual one. It may be relative to the file."""
    try:
        text = read_file(config, TOML)
        if key not in text:
            return usual
        from tomllib import loads

        found = loads(text).get("agents", {}).get(key, usual)
    except (Refused, ValueError, AttributeError):
        return usual
    return os.path.normpath(Path(config).parent / str(found))
