"""Alert agents on real daemons: Pacemaker's own sample writes what happened to a file."""

from __future__ import annotations

import signal
import tempfile
from pathlib import Path

import pytest

from tests.labs.loopback import LoopbackCluster
from tests.labs.waiting import wait_until
from tests.labs.worlds import SMALL


SAMPLE = "/usr/share/pacemaker/alerts/alert_file.sh.sample"
LIMIT_S = 30.0
CONFIGURATION = """\
configure
property stonith-enabled=false
primitive tick ocf:hashell:Tick params file={ticks} op monitor interval=1s timeout=10s
alert log {sample} select attributes {{ colour }} select nodes select resources to {file}
commit
"""


@pytest.mark.slow
@pytest.mark.world(SMALL)
@pytest.mark.needs("/usr/share/pacemaker/alerts/alert_file.sh.sample")
def test_alert_agents_tell_of_operations_attributes_and_lost_nodes(tmp_path: Path):
    with tempfile.TemporaryDirectory() as shared, LoopbackCluster(tmp_path) as cluster:
        Path(shared).chmod(0o777)  # As root, the daemon runs alert agents as hacluster.
        file = Path(shared) / "alerts"
        cluster.start()
        first = cluster["node1"]
        text = CONFIGURATION.format(ticks=tmp_path / "ticks", sample=SAMPLE, file=file)
        first.shell("-f", "-", text=text).ok()
        first.shell("node", "status-attr", "node1", "set", "colour", "red").ok()

        def has(text: str, times: int = 1) -> bool:
            return file.exists() and file.read_text().count(text) >= times

        wait_until(lambda: has("Resource operation 'start' for 'tick'"), LIMIT_S, "the start is told")
        wait_until(
            lambda: has("Attribute 'colour' on node 'node1' was updated to 'red'"), LIMIT_S, "so is the attribute"
        )
        cluster["node3"].end(signal.SIGKILL)
        wait_until(lambda: has("Node 'node3' is now 'lost'", 2), LIMIT_S, "both other nodes tell of the lost one")
