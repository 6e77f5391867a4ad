"""The daemon and every command that calls a device give its agent the same environment and parameters."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from hashelld.io.agents.launching import NODE_VARIABLE, TOKEN_VARIABLE
from tests.labs.stacks.servers import HashelldLab
from tests.labs.stacks.stack import Setup


pytestmark = [pytest.mark.slow, pytest.mark.needs(*HashelldLab.needs, "fence_virsh")]
AGENT = """\
#!/usr/bin/python3
import json, os, sys
if sys.argv[1:]:
    os.execv("/usr/sbin/fence_virsh", sys.argv)
given = dict(line.split("=", 1) for line in sys.stdin.read().splitlines())
print(json.dumps({"program": sys.argv[0], **os.environ, **given}), file=open("/srv/calls", "a"))
print("node2,")
"""
DEVICE = """\
primitive pdu stonith:fence_noting params ip=localhost username=u meta target-role=Stopped
location here pdu -inf: node2
fencing_topology node2: pdu
"""
CALLERS = {
    "resource start pdu --wait": "monitor",
    "cluster health --fencing --local": "list status",
    "cluster readiness --deep": "validate-all",
    "node power node2 status": "list status",
    "node power node2 on pdu": "on",
    "ra validate stonith:fence_noting ip=localhost username=u": "validate-all",
    "maintenance action pdu monitor": "monitor",
    "node fence node2 --wait": "reboot",
}
OF_ONE_CALL = ("action", "nodename", "plug", TOKEN_VARIABLE, NODE_VARIABLE)


def test_all_callers_agree(tmp_path: Path) -> None:
    setup = Setup(names=("node1", "node2"), prepare=lambda host: host.write("/usr/sbin/fence_noting", AGENT, 0o755))
    with HashelldLab(tmp_path, setup) as lab:
        own = '\n[agents.environment]\nAWS_PROFILE = "fence"\n'
        lab.run("node1", "tee", "-a", "/etc/hashell/hashelld.toml", text=own).ok()
        lab.stop("node1")
        lab.start("node1")
        lab.await_idle(*lab.names)
        lab.stop("node2")  # So that node1 becomes the DC, which fences.
        lab.start("node2")
        lab.await_idle(*lab.names)
        lab.configure(DEVICE)
        seen = []
        for line, actions in CALLERS.items():
            lab["node1"].write("/srv/calls", "")
            ran = lab.shell("node1", "--yes", *line.split())
            calls = [json.loads(one) for one in lab.run("node1", "cat", "/srv/calls").out.splitlines()]
            assert {call["action"] for call in calls} >= set(actions.split()), (line, ran)
            seen += [{name: value for name, value in call.items() if name not in OF_ONE_CALL} for call in calls]
            assert seen == [seen[0]] * len(seen), line
        assert (seen[0]["AWS_PROFILE"], seen[0]["PCMK_service"]) == ("fence", "pacemaker-fenced")
