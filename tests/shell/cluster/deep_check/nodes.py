"""Nodes that check themselves one after the other on this machine, each with its own files in the same folder."""

from __future__ import annotations

import os
import shutil
from collections.abc import Mapping
from pathlib import Path

import msgspec

from hashell.client.agents import Places
from hashell.client.device_calls import SurroundingsByHand
from hashell.cluster.deep_check.messages import NodeReport, NodeRequest
from hashell.cluster.deep_check.on_node import NodeCheck
from hashell.cluster.deep_check.plan import DeepCheckPlan
from hashell.cluster.deep_check.verdict import judge
from hashell.outcomes.deep_check import DeepCheck
from hashelld.model.ids import NodeId
from hashelld.policy.plan import plan
from hashelld.policy.simulate import carry_out
from tests.build import cluster, configuration


AGENT = """\
#!/bin/sh
case $1 in meta-data | -o) exec echo '<resource-agent name="x"><parameters>
<parameter name="config"><content default="~/default.conf"/></parameter>
</parameters><actions><action name="validate-all"/></actions></resource-agent>' ;; esac
[ ! -e ~/validation ] || . ~/validation
"""
"""Its validation is a file of the node."""
_TYPES = ("App", "Filesystem", "IPaddr2", "LVM-activate", "drbd", "redis")
COMMON = {**{f"ocf/resource.d/test/{name}": AGENT for name in _TYPES}, "fence_test": AGENT, "systemctl": "#!"}
Files = Mapping[str, str | tuple[str, int] | None]
"""The content of each file, perhaps with its mode; None for one that is missing."""


def requests_of(text: str) -> dict[NodeId, NodeRequest]:
    """For a pair that runs all that it can on node1."""
    cib = configuration(f"property stonith-enabled=false\n{text}\nlocation home /./ 10: node1\n")
    view = msgspec.structs.replace(cluster("cluster nodes=node1,node2"), cib=cib)
    for _ in range(2):
        view = carry_out(view, plan(view))
    return DeepCheckPlan(view, {}).requests(b"key", is_pacemaker=False)


class Pair:
    """In all texts, ~ stands for the folder. The files of node2 are newer."""

    def __init__(self, folder: Path) -> None:
        self._root = root = folder / "node"
        self.places = Places(
            ocf_root=root / "ocf", fence_agents=root, systemctl=root / "systemctl", unit_folders=(root / "units",)
        )

    def check(self, text: str, first: Files, second: Files) -> DeepCheck:
        requests, reports = requests_of(text.replace("~", str(self._root))), {}
        around = SurroundingsByHand(ocf_root=str(self.places.ocf_root), environment={"SITE": "north"})
        for number, (node, request) in enumerate(requests.items()):
            self._install({**COMMON, **(first if node == "node1" else second)}, number)
            report = NodeCheck(request, around, self.places, f"{self._root}/secrets").report()
            report = msgspec.structs.replace(report, holders={})  # These nodes are folders, and have no network.
            reports[node] = msgspec.json.decode(msgspec.json.encode(report), type=NodeReport)
        return judge(requests, reports)

    def told(self, text: str, first: Files, second: Files) -> list[str]:
        """Each finding, followed by its commands."""
        return [
            line.replace(str(self._root), "~")
            for one in self.check(text, first, second).findings
            for line in (f"{one.effect.value}: {one.text}", *(f"{fix.node}$ {fix.command}" for fix in one.fixes))
            if not line.startswith("node2$ chown")  # It depends on who runs the test.
        ]

    def _install(self, files: Files, changed_s: int) -> None:
        shutil.rmtree(self._root, ignore_errors=True)
        for name, file in files.items():
            if file is not None:
                text, mode = file if isinstance(file, tuple) else (file, 0o700 if file.startswith("#!") else 0o600)
                path = self._root / name
                path.parent.mkdir(parents=True, exist_ok=True)
                path.write_text(text.replace("~", str(self._root)))
                path.chmod(mode)
                os.utime(path, (changed_s, changed_s))
