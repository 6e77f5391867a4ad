"""The demo's cluster with forked daemons. tests/shell/demo/test_program.py has the demo start them itself."""

from __future__ import annotations

import subprocess
import sys

from hashell.client.demo_folder import MARK
from hashell.cluster.config_files import CONFIG_NAME
from hashell.demo.nodes import DemoCluster, DemoNode
from tests.labs.forks import forks
from tests.labs.loopback import environment


class ForkedDemo(DemoCluster):
    __slots__ = ()

    def boot(self, node: DemoNode) -> None:
        with node.log.open("ab") as log:
            node.process = forks.Popen(
                [sys.executable, "-m", "hashelld", "run", "--config", node.folder / CONFIG_NAME],
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                env=environment(**{MARK: str(node.folder)}),
                start_new_session=True,
            )
