"""Finds the fencing plug-ins of cluster-glue, for the daemon and the shell."""

from __future__ import annotations

import os
import sys
from pathlib import Path


def external_dir(root: Path = Path("/")) -> Path:
    """The folder of the plug-ins that are scripts: below /usr/lib on Debian, below /usr/lib64 on SUSE.

    They may be installed after the daemon has started. Until then, Python's own library folder tells the custom.
    """
    folders = [root / "usr" / lib / "stonith/plugins/external" for lib in (sys.platlibdir, "lib", "lib64")]
    return next(filter(os.path.isdir, folders), folders[0])
