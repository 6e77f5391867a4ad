"""RENAME A NODE in hashell-nodes(7), on daemons that the test stops and starts in place of systemd."""

import signal
from pathlib import Path

import pytest

from tests.labs.loopback import CALM_UPGRADE, LoopbackCluster, answer_at
from tests.labs.waiting import wait_until


pytestmark = [pytest.mark.release, pytest.mark.slow]
CONFIGURATION = """property stonith-enabled=false
primitive web ocf:hashell:Dummy
location web-home web inf: node3
"""


@pytest.mark.parametrize(("others", "quorum"), [(("node1", "node2"), ""), (("node1",), "two_node = true")])
def test_the_node_votes_and_runs_its_resources_under_the_new_name(
    others: tuple[str, ...], quorum: str, tmp_path: Path
) -> None:
    with LoopbackCluster(tmp_path, (*others, "node3"), quorum, timers=CALM_UPGRADE) as cluster:
        cluster.start()
        shell, renamed, saved = cluster["node1"].shell, cluster["node3"], tmp_path / "cluster.crm"
        shell("configure", "load", "update", "-", text=CONFIGURATION).ok()
        cluster.await_place("web", "node3")

        shell("configure", "save", str(saved)).ok()
        renamed.end(signal.SIGTERM)
        cluster.await_online(*others)
        shell("cluster", "remove", "node3", "--cascade", "--yes").ok()
        for daemon in cluster.daemons.values():
            daemon.config.write_text(daemon.config.read_text().replace('"node3"', '"berlin"'))
        for file in list(renamed.folder.glob("state/hashelld.sqlite*")):
            file.rename(tmp_path / file.name)
        shell("maintenance", "on").ok()
        for name in others:
            cluster[name].end(signal.SIGTERM)
            cluster[name].start()
            cluster.await_online(*others, seen_by=name)
        renamed.start()
        saved.write_text(saved.read_text().replace("node3", "berlin"))
        shell("configure", "load", "update", str(saved)).ok()
        cluster.await_online(*others, "berlin")
        shell("maintenance", "off").ok()

        cluster.await_place("web", "berlin", seer="node1")
        voters = dict.fromkeys((*others, "berlin"), 1)
        wait_until(lambda: answer_at(renamed.socket, "cluster quorum")["data"]["voters"] == voters, 60, "berlin votes")
        assert "node3" not in shell("configure", "show").ok().out
