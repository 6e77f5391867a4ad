"""Compares previews with what Pacemaker then does: `python -m tests.pacemaker.previews [--seed N] [--changes N]`.

Makes random changes to a cluster of three nodes, one after the other. Before each commit, the shell says which
resources would start, stop and change roles; afterwards, the logs of all nodes say what was done. Prints all
differences.
"""

from __future__ import annotations

import argparse
import json
import random
import re
import sys
import tempfile
from collections import Counter
from collections.abc import Iterator
from itertools import count
from pathlib import Path

import msgspec

from tests.labs.pacemaker import LOG, PacemakerCluster


NODES = ("node1", "node2", "node3")
DUMMY = "ocf:pacemaker:Dummy"
SCORES = ("inf", "-inf", "100", "-50")
CONSTRAINTS = {
    "location": "location {name} {one} {score}: {node}",
    "colocation": "colocation {name} {score}: {one} {other}",
    "order": "order {name} Mandatory: {one} {other}",
}
CONSTRAINTS_MAX = 4
KINDS = ("delete", "standby", "location", "location", "location", "colocation", "colocation", "order", "other", "other")
START = """\
rsc_defaults resource-stickiness=10
primitive web ocf:pacemaker:Dummy
primitive mail ocf:pacemaker:Dummy
primitive fs ocf:pacemaker:Dummy
primitive ip ocf:pacemaker:Dummy
group files fs ip
primitive state ocf:pacemaker:Stateful op monitor interval=60s role=Promoted op monitor interval=61s role=Unpromoted
clone db state meta promotable=true
primitive agent ocf:pacemaker:Dummy
clone agents agent
"""
CLONES = ("db", "agents")
TOPS = ("web", "mail", "files", *CLONES)
TOLD = re.compile(r"Result of (start|stop|promote|demote|migrate_to|migrate_from) operation for (\S+) on (\S+): ")

Done = Counter[tuple[str, str, str]]
"""Operation, resource, node."""


class Found(msgspec.Struct, frozen=True):
    """A change, the actions that were previewed, and those that the cluster carried out."""

    change: str
    previewed: Done
    done: Done

    @property
    def is_right(self) -> bool:
        return not self.missing and not self.unforeseen

    @property
    def missing(self) -> Done:
        """Actions that were previewed, and not carried out."""
        return self.previewed - self.done

    @property
    def unforeseen(self) -> Done:
        """Actions that were not previewed.

        Without promotions that follow a start: only then does the agent tell how suitable its node is.
        """
        started = {name for operation, name, _ in self.previewed if operation == "start"}
        more = self.done - self.previewed
        return Counter({one: n for one, n in more.items() if one[0] != "promote" or one[1] not in started})

    def __str__(self) -> str:
        text = f"{self.change}: {sum(self.done.values())} actions"
        return text if self.is_right else f"{text}\n  only previewed: {self.missing}\n  only done: {self.unforeseen}"


def changes(chance: random.Random) -> Iterator[str]:
    """Endless random changes, as lines of the level configure."""
    constraints: list[str] = []
    away = ""
    for number in count(1):
        one, other = chance.sample(TOPS, 2)
        node, name = chance.choice(NODES), f"c{number}"
        kind = chance.choice(KINDS)
        if len(constraints) > CONSTRAINTS_MAX or (kind == "delete" and constraints):
            yield f"delete {constraints.pop(chance.randrange(len(constraints)))}"
        elif kind == "standby":
            away, node = ("", away) if away else (node, node)
            yield f"node {NODES.index(node) + 1}: {node} attributes standby={'on' if away else 'off'}"
        elif kind in CONSTRAINTS:
            constraints.append(name)
            # To keep a clone away from one node, Pacemaker 2.1.5 stops it everywhere; the preview follows 3.0.
            scores = [score for score in SCORES if score != "-inf" or kind != "colocation" or one not in CLONES]
            yield CONSTRAINTS[kind].format(name=name, one=one, other=other, node=node, score=chance.choice(scores))
        else:
            yield chance.choice(
                (
                    f"primitive web {DUMMY} params fake={number}",
                    f"primitive fs {DUMMY} params state=/run/fs-{number}.state",
                    f"primitive mail {DUMMY} meta target-role={chance.choice(('Started', 'Stopped'))}",
                    f"group files {chance.choice(('fs ip', 'ip fs'))}",
                    f"clone agents agent meta clone-max={chance.choice((1, 2))}",
                    f"clone db state meta promotable=true promoted-max={chance.choice((1, 2))}",
                )
            )


class Comparison:
    """Carries out changes on a cluster, and compares what was done with the previews."""

    def __init__(self, cluster: PacemakerCluster) -> None:
        self._cluster = cluster
        self._read = dict.fromkeys(NODES, 0)
        self._file = cluster.folder / "change.crm"

    def begin(self) -> None:
        """Configure the resources."""
        self._cluster.shell("node1", "--wait", "configure", "load", "update", "-", text=START).ok()
        self._cluster.await_ready()
        self._done()

    def carry_out(self, change: str) -> Found:
        """Preview and commit one change."""
        line = change
        if not change.startswith("delete"):
            self._file.write_text(f"{change}\n")
            line = f"load update {self._file}"
        text = f"configure\n{line}\npreview\ncommit\n"
        ran = self._cluster.shell("node1", "--json", "--wait", "--force", text=text)
        answers = [json.loads(one) for one in ran.out.splitlines()]
        plan = next((one for one in answers if one["type"] == "plan"), None)
        assert plan is not None, f"{change}\n{ran.out}{ran.err}"
        return Found(change, _wanted(plan["transition"]["actions"]), self._done())

    def _done(self) -> Done:
        """What the nodes have done since the last call."""
        done: Done = Counter()
        for node, start in self._read.items():
            text = self._cluster[node].path(LOG).read_bytes()[start:]
            self._read[node] += len(text)
            for operation, name, at in TOLD.findall(text.decode(errors="replace")):
                done[operation, name.partition(":")[0], at] += 1
        return done


def _wanted(actions: list[dict]) -> Done:
    kinds = {"start", "stop", "promote", "demote", "migrate_to", "migrate_from"}
    return Counter(
        (one["operation"], one["resource"].partition(":")[0], one["node"])
        for one in actions
        if one["kind"] == "resource" and one["operation"] in kinds
    )


def main(argv: list[str]) -> int:
    parser = argparse.ArgumentParser(prog="python -m tests.pacemaker.previews", description=__doc__)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--changes", type=int, default=50)
    options = parser.parse_args(argv)
    wrong = 0
    with tempfile.TemporaryDirectory(prefix="hashell-previews-") as folder:
        with PacemakerCluster(Path(folder) / "hosts", NODES) as cluster:
            comparison = Comparison(cluster)
            comparison.begin()
            source = changes(random.Random(options.seed))
            for number in range(1, options.changes + 1):
                found = comparison.carry_out(next(source))
                wrong += not found.is_right
                print(number, found, flush=True)
        print(f"{options.changes - wrong} of {options.changes} previews were right")
    return 1 if wrong else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
