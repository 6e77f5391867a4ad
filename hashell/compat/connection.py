"""The session of a program: with the cluster that `hashell` would also choose, and without questions."""

from __future__ import annotations

import os
from collections.abc import Callable
from pathlib import Path

from hashell.client.connect import choose, connect
from hashell.compat.variables import file_of
from hashell.errors import Refused
from hashell.options import Options
from hashell.session import Session
from hashell.settings import prefer


def session_here(options: Options | None = None, ask_user: Callable[[str], bool] | None = None) -> Session:
    """A session with the cluster of this machine, or with the CIB file that CIB_file names."""
    prefer(os.environ)
    file = file_of(os.environ) or None
    if file and not Path(file).exists():
        raise Refused(f"CIB_file names {file}, which does not exist.")
    options = options or Options(yes=True, wait=True)
    options.tells_effects, options.is_script = False, True
    return Session(connect(choose(os.environ, cib=file)), options, ask_user=ask_user)
