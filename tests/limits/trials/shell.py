"""The limits of single commands of the shell."""

from __future__ import annotations

from pathlib import Path

from hashell.client.programs import LocalPrograms
from hashell.cluster.recipes.facts import Facts, Unknown
from hashell.cluster.sbd.checks import disks_in
from hashell.cluster.ssh.frame import Rights
from hashell.cluster.ssh.runner import Runner
from hashell.errors import HashellError
from tests.limits.trial import trial
from tests.shell.memory import Shell


@trial("hashelld.wire.sector.PLACES_MAX", place="--nodes")
def places(amount: int, folder: Path) -> str:
    try:
        Shell(answers=True).run(f"cluster qdisk create {folder}/disk --cluster web --nodes {amount}")
    except HashellError as refusal:
        return str(refusal)
    return ""


@trial("hashell.cluster.sbd.checks.DISKS_MAX", place="sbd")
def disks_of_sbd(amount: int, _folder: Path) -> str:
    try:
        disks_in([f"/dev/disk{number}" for number in range(amount)])
    except HashellError as refusal:
        return str(refusal)
    return ""


@trial("hashell.cluster.recipes.facts.BYTES_MAX", place="my.cnf")
def file_of_a_server(amount: int, folder: Path) -> str:
    path, facts = folder / "my.cnf", Facts("node1")
    path.write_text("#" * amount)
    runner = Runner(own="node1", probes=LocalPrograms(), programs=LocalPrograms)
    try:
        while len(facts.text(str(path))) < amount:
            script = facts.script()
            assert script is not None
            facts.learn(runner.read(None, script, rights=Rights.LOGIN))
    except Unknown as refusal:
        return str(refusal)
    return ""
