"""An upgrade that leaves out the previous release is refused. That costs no fencing, and nothing runs twice."""

from __future__ import annotations

import signal
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest

from hashell.packaging.debian import FILES
from tests.e2e.released.releases import LAST_RELEASE, LIMIT_S, TOO_OLD, unpack
from tests.labs.loopback import CALM_UPGRADE, ROOT, Daemon, LoopbackCluster, Ran, environment, run_to_end
from tests.labs.waiting import let_pass, wait_until


pytestmark = [pytest.mark.slow, pytest.mark.needs("fence_dummy")]

CONFIGURATION = """\
configure
primitive power stonith:fence_dummy params status_file={folder}/power pcmk_host_list="node1 node2"
primitive app ocf:hashell:Dummy
location home app 100: node2
commit
"""
ADVICE = "does not work with that on node1, which is older than 0.5.0; go through 0.5.0"


@pytest.fixture(scope="module")
def too_old(pytestconfig: pytest.Config) -> Path:
    return unpack(TOO_OLD, pytestconfig.cache.mkdir("released"))


@pytest.fixture(scope="module")
def previous(pytestconfig: pytest.Config) -> Path:
    return unpack(LAST_RELEASE, pytestconfig.cache.mkdir("released"))


@pytest.fixture
def pair(tmp_path: Path, too_old: Path) -> Iterator[LoopbackCluster]:
    """Two old daemons with fencing. The service runs on node2."""
    with LoopbackCluster(tmp_path, ("node1", "node2"), "two_node = true", CALM_UPGRADE) as cluster:
        for daemon in cluster.daemons.values():
            daemon.root = too_old
        cluster.start()
        shell(cluster["node1"], "--wait", "-f", "-", text=CONFIGURATION.format(folder=tmp_path)).ok()
        assert running(cluster) == ["node2"]
        yield cluster
        assert not [name for name, one in cluster.daemons.items() if "event=fence." in one.log.read_text()]
        for daemon in cluster.daemons.values():
            daemon.end(signal.SIGKILL)


def shell(daemon: Daemon, *words: str, text: str = "") -> Ran:
    return daemon.shell(*words, text=text, root=daemon.root)


def running(cluster: LoopbackCluster) -> list[str]:
    return [name for name, one in cluster.daemons.items() if list(one.folder.glob("state/**/Dummy-app.state"))]


def replace(daemon: Daemon, root: Path, number: signal.Signals = signal.SIGTERM) -> None:
    daemon.end(number)
    daemon.root = root
    daemon.start()


def await_refusal(daemon: Daemon) -> None:
    wait_until(lambda: not daemon.is_running(), LIMIT_S, "the new daemon ends")
    assert ADVICE in daemon.tail(1)


def test_the_new_daemon_ends_before_the_others_have_heard_it(pair: LoopbackCluster, previous: Path) -> None:
    node1, node2 = pair.daemons.values()
    replace(node2, ROOT)
    await_refusal(node2)
    assert running(pair) == ["node1"]
    assert "event=peer.restarted" not in node1.log.read_text()
    assert "does not work with hashelld 0.4.0 on node1; go through 0.5.0" in " ".join(node1.shell("status").out.split())
    shell(node1, "configure", "location", "mark", "app", "0:", "node1").ok()

    replace(node2, previous)
    wait_until(lambda: running(pair) == ["node2"], LIMIT_S, "the previous release joins")
    replace(node2, ROOT)
    await_refusal(node2)


@pytest.mark.release
def test_after_a_crash_it_stays_but_does_not_join(pair: LoopbackCluster, previous: Path) -> None:
    node2 = pair["node2"]
    replace(node2, ROOT, signal.SIGKILL)
    wait_until(lambda: ADVICE in " ".join(shell(node2, "status").out.split()), LIMIT_S, "the notice", 0.5)
    let_pass(45)  # Longer than initdead and restart_grace.
    assert node2.is_running()
    assert "node1" not in running(pair)

    replace(node2, previous)
    pair.await_place("app", "node2")


def test_the_package_is_refused_until_all_daemons_have_the_previous_release(
    pair: LoopbackCluster, previous: Path
) -> None:
    """The socket is not in /run/hashell: only hashelld.toml names it."""
    node1, node2 = pair.daemons.values()
    script = (FILES / "preinst").read_text().replace("/usr/lib/hashell/bin/python3", sys.executable)
    script = script.replace("/etc/hashell", str(node2.folder)).replace("/run/hashell", str(pair.folder / "run"))

    def install() -> Ran:
        return run_to_end(["sh", "-c", script, "preinst", "upgrade"], env=environment(node2.root))

    refused = install()
    assert (refused.code, "hashelld 0.4.0 on node1, 0.4.0 on node2.\nUpgrade all" in refused.err) == (1, True)
    replace(node2, previous)
    wait_until(lambda: "0.4.0 on node1" in " ".join(shell(node2, "status").out.split()), LIMIT_S, "the versions", 0.5)
    refused = install()
    assert (refused.code, "still runs hashelld 0.4.0 on node1." in refused.err) == (1, True)
    pair.await_online("node1", "node2")
    replace(node1, previous)
    pair.await_online("node1", "node2")
    install().ok()
