"""The limits that keep a status quick while many resources are down."""

from __future__ import annotations

from pathlib import Path

from hashell.views.faults import faults_in
from hashelld.agents.shims import LOG_PREFIX
from tests.io.boot.trees import Tree
from tests.limits.trial import trial
from tests.shell.status.findings.situations import DUMMY, Scene


@trial("hashell.planning.failures.output.QUESTIONS_MAX", place="no start", is_refusal=False)
def outputs(amount: int, _folder: Path) -> str:
    scene, names = Scene(1), [f"app{number}" for number in range(amount)]
    for name in names:
        scene.world.host("n1").agents.words[name, "start"] = f"{LOG_PREFIX}ERROR: a typo\nocf-exit-reason:no start"
        scene.breaks(name, "start")
    scene.configure("\n".join(f"primitive {name} {DUMMY}" for name in names), 2_000)
    lines = {one.finding.resource: one.line for one in faults_in(scene.ask("status").findings)}
    return "".join(lines[name] for name in names if "a typo" not in lines[name])


@trial("hashell.status.findings.causes.TRACED_MAX", place="app", is_refusal=False)
def dependents(amount: int, _folder: Path) -> str:
    names = [f"app{number}" for number in range(amount)]
    text = "".join(f"primitive {name} {DUMMY}\n" for name in ("base", *names))
    scene = Scene(1).breaks("base", "start").configure(f"{text}order o base ( {' '.join(names)} )", 2_000)
    return "".join(one.line for one in faults_in(scene.ask("status").findings) if one.finding.resource in names)


@trial("hashelld.io.boot.machine.BYTES_MAX", place="fstab", is_refusal=False)
def long_fstab(amount: int, folder: Path) -> str:
    tree = Tree(folder)
    tree.write("/etc/fstab", "\n/dev/sdc /srv/shared".rjust(amount, "#"))
    return "" if tree.starters("Filesystem device=/dev/sdb directory=/srv/shared") else "the end of fstab is not read"
