"""The loop and the heartbeats make no system call that can hang (hashelld-architecture(7), EVENT LOOP).

strace also sees what libraries do: imports, name lookups, time zones. New kinds of work belong into the story.
"""

from __future__ import annotations

import re
import signal
from collections.abc import Iterator
from pathlib import Path

import pytest

import hashell
from hashelld.wire.access_tokens import MakeToken, UseToken
from tests.e2e.disks.steps import LIMIT_S, ask, await_log, cluster_in, deeds, load, run_resource
from tests.labs.loopback import LoopbackCluster
from tests.labs.waiting import wait_until


pytestmark = [pytest.mark.slow, pytest.mark.needs("strace")]
STRACE = ("strace", "-D", "-ff", "-b", "execve", "-yy", "-s", "0", "-e", "trace=%file,%desc,%process,%network")
PATH = re.compile(r'(?<!AT_FDCWD)<(/[^>]*)|(?<![,\w])"(/[^"]*)')
"""An open file or an argument, but not the address of a socket that is connected already."""
IN_MEMORY = re.compile(r"/(proc|sys)(/|$)")
ASKS_A_SOCKET = ("getsockname", "getsockopt")
"""These fail at once on any other file."""
WAITS = re.compile(r"CLONE_VFORK|^vfork|^execve|htons\(53\)")
MORE = """property stonith-enabled=false
primitive told ocf:hashell:Dummy params fake=secret:word op monitor interval=1s
primitive server ocf:hashell:Process params command="/bin/sleep 600" op monitor interval=1s
primitive script heartbeat:hashell-absent meta target-role=Stopped
primitive pill stonith:fence_sbd params devices={folder}/absent meta target-role=Stopped
location by-day told rule 10: date spec hours=0-23 and date gt 2020-01-01
alert bell /bin/true
"""
ASKS = "crm_attribute -l reboot -n seen -v 1; crm_attribute -n kept -v 1; crm_mon -1; crm_mon --as-xml; cibadmin -Q"


def story(cluster: LoopbackCluster) -> None:
    node, peer = cluster.daemons.values()
    cluster.start()
    run_resource(cluster, node.name, MORE.format(folder=cluster.folder))
    ask(node, UseToken(ask(node, MakeToken()).token))
    node.tell(signal.SIGUSR1)
    await_log(node, "io.keys-read")
    peer.end(signal.SIGKILL)
    cluster.await_online(node.name)
    (cluster.folder / f"runs-{node.name}").unlink()
    wait_until(lambda: len(deeds(cluster)) > 1, LIMIT_S, "db is recovered", 0.1)
    for resource in ("told", "server"):
        cluster.await_place(resource, node.name)
    load(node, "primitive later ocf:hashell:Dummy")
    with hashell.connect(socket=node.socket) as shell:
        for line in ("resource cleanup db", "history log", "configure show"):
            shell.run(line)
    assert node.end(signal.SIGTERM, LIMIT_S) == 0


def hanging(calls: list[str]) -> Iterator[str]:
    for call in (one for one in calls if not one.startswith(ASKS_A_SOCKET)):
        paths = (found[1] or found[2] for found in PATH.finditer(call))
        if WAITS.search(call) or not all(map(IN_MEMORY.match, paths)):
            yield call


def test_the_loop_and_the_heartbeats_use_no_disk_no_name_service_and_no_exec(tmp_path: Path) -> None:
    with cluster_in(tmp_path, ("node1", "node2"), "two_node = true", deadtime="3s") as cluster:
        agent, secret = tmp_path / "ocf/resource.d/test/Noting", tmp_path / "word"
        agent.write_text(agent.read_text().replace("start) ", f"start) {ASKS}; "))
        secret.touch(0o600)
        secret.write_text("sesame\n")
        for one in cluster.daemons.values():
            one.config.write_text(f'{one.config.read_text()}secrets = "{tmp_path}"\n[log]\nfile = "{one.log}.txt"\n')
        cluster["node1"].prefix = (*STRACE, "-o", str(tmp_path / "calls"))
        story(cluster)
    threads = [path.read_text().splitlines() for path in tmp_path.glob("calls.*")]
    (loop,) = (calls for calls in threads if calls and calls[0].startswith("execve"))
    (beats,) = (
        calls for calls in threads if calls is not loop and any("<UDP" in one and "send" in one for one in calls)
    )
    turns = [at for at, call in enumerate(loop) if re.match(r"p?poll\(.*\], \d\d,", call)]
    assert not (found := list(hanging(loop[turns[0] : turns[-1]] + beats))), "\n".join(dict.fromkeys(found))
