"""`pcs status` and `resource status`: the state of the cluster in the form that people and scripts know."""

from __future__ import annotations

import re
from typing import Final

from hashell.compat.pcs.job import Job, Shown, is_device
from hashell.compat.pcs.levels import lines as level_lines
from hashell.compat.pcs.refusal import PcsRefused
from hashell.settings import HASHELLD
from hashelld.answers.crm_mon_text import Display, as_text
from hashelld.policy.active import observed
from hashelld.policy.state.situation import Situation


_USUAL: Final = frozenset({"summary", "nodes", "resources", "failures"})
_FULL: Final = _USUAL | {"attributes", "failcounts"}
_INACTIVE: Final = "--hide-inactive"


def _situation(job: Job) -> Situation:
    return observed(job.view())


_OF_HASHELLD: Final = re.compile(r"  \* Stack: .*\n| \(version [^)]*\)")
"""What the summary says of hashelld; it is not true of another cluster or a file."""


def status(job: Job) -> Shown:
    """`status [--full] [--hide-inactive]`."""
    sections = _FULL if job.has("--full") else _USUAL
    display = Display(sections=sections, shows_stopped=not job.has(_INACTIVE), change=job.last_change())
    text = as_text(_situation(job), display)
    text = text if job.software == HASHELLD else _OF_HASHELLD.sub("", text)
    return Shown(f"Cluster name: {job.cluster_name}\n{text}")


def resources(job: Job) -> Shown:
    """`resource status [ID…]`."""
    return Shown("\n".join(_blocks(job, is_fencing=False)) or "NO resources configured")


def devices(job: Job) -> Shown:
    """`stonith status`: the devices and their levels."""
    levels = level_lines(job.cib)
    below = ["", "Fencing Levels:", *(f" {line}" for line in levels)] if levels else []
    return Shown("\n".join((*(_blocks(job, is_fencing=True) or ["NO stonith devices configured"]), *below)))


def _blocks(job: Job, *, is_fencing: bool) -> list[str]:
    """The lines of each resource that stands by itself, with those of what it contains."""
    absent = [word for word in job.words if "=" not in word and job.cib.find(word) is None]
    if absent:
        raise PcsRefused(f"resource or tag id '{absent[0]}' not found")
    text = as_text(_situation(job), Display(shows_stopped=not job.has(_INACTIVE)))
    blocks: list[list[str]] = []
    for line in text.splitlines()[1:]:
        if line.startswith("  * "):
            blocks.append([])
        if line and blocks:
            blocks[-1].append(line)
    wanted = [name for name in job.words if "=" not in name]
    return [
        line
        for block in blocks
        if is_device(job.cib.find(_name_in(block[0]))) is is_fencing
        and (not wanted or any(_name_in(one) in wanted for one in block))
        for line in block
    ]


def _name_in(line: str) -> str:
    """The resource in a line: `* vip\t(…`, `* Resource Group: web:`, `* Clone Set: ping-clone [ping]:`."""
    text = line.strip().removeprefix("* ")
    return (text.partition(": ")[2] or text).split()[0].rstrip(":") if ":" in text.split("\t")[0] else text.split()[0]
