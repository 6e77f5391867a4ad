"""The values of `--output-format`."""

from __future__ import annotations

from typing import Final

from hashell.compat.pcs.job import Job
from hashell.compat.pcs.refusal import PcsRefused


FORMAT: Final = "--output-format"
TEXT: Final = "text"
JSON: Final = "json"
CMD: Final = "cmd"


def format_of(job: Job) -> str:
    """The format that the line asks for."""
    form = job.value(FORMAT)
    if form not in (None, TEXT, JSON, CMD):
        raise PcsRefused(f"Unknown value '{form}' for '{FORMAT}' option. Supported values are: 'cmd', 'json', 'text'")
    return form or TEXT
