"""`python -m tests.stored COMMIT`: run a listed release, and keep what it stores. It needs git and fence_dummy."""

from __future__ import annotations

import json
import shutil
import signal
import sys
import tempfile
from pathlib import Path
from typing import Final

from hashell.language.lower import read_cib
from hashelld.cib.edit import Put
from hashelld.wire.client import CibIs, Committed, GetCib, MakeCommit
from tests.e2e.load.commit_log import Reader
from tests.e2e.released.releases import LIMIT_S, VERSIONS, unpack
from tests.labs.loopback import LoopbackCluster, environment, run_program, run_to_end
from tests.labs.waiting import wait_until
from tests.stored.folders import SECRET, cluster_in, folder_of, pack


PLACE: Final = Path("/tmp/hashell-stored")
"""The store and the backup name this folder, so it is the same for everybody."""
CONFIGURATION: Final = rf"""
configure
property stonith-enabled=true startup-fencing=false no-quorum-policy=freeze
rsc_defaults resource-stickiness=10
op_defaults $id=night 5: rule 100: date spec hours=0-6 timeout=60s
node node1 utilization cpu=4 attributes rack="7 b"
rsc_template small ocf:hashell:Dummy op monitor interval=1h
# Why it is there
primitive app ocf:hashell:Dummy params fake="größer, 'quoted'" op monitor interval=1h op stop timeout=77s
primitive web1 ocf:hashell:Dummy
primitive webd ocf:hashell:Dummy
primitive paid ocf:hashell:Dummy
primitive one @small meta target-role=Stopped utilization cpu=2
primitive two ocf:hashell:Dummy meta target-role=Stopped params 3: rule #uname eq node1 state=/a params state=/b
primitive db ocf:hashell:Stateful op monitor interval=1h role=Promoted op monitor interval=2h role=Unpromoted
primitive broken ocf:test:Failing params password={SECRET}
primitive mended ocf:test:Failing params password={SECRET}
primitive power stonith:fence_dummy params status_file={PLACE}/power pcmk_host_list=node2
group both one two
clone dbs db meta promotable=true clone-max=2 hold-lost-primary=true
location home {{ app webd paid power }} 100: node1
location primary dbs rule $role=Promoted 1000: #uname eq node2
location only-here dbs rule -inf: #uname ne node1 and #uname ne node2
location numbered '/^web\d+$/' -inf: node1
location dated both rule 5: rack eq "7 b" and date gt 2008-01-01
location named {{ broken mended }} rule -inf: #uname ne node1
colocation sets -10: ( one two ) db:Promoted
order after Optional: both:stop dbs symmetrical=false
rsc_ticket needs site: paid loss-policy=stop
tag all one dbs
fencing_topology node2: power
alert told /bin/true select nodes fencing to /dev/null
role reads read status deny xpath:"//nvpair[@name='password']"
acl_target alice reads
commit
"""
COMMANDS: Final = f"""\
cluster ticket grant site
resource stop mended
resource cleanup mended
node attribute node1 set db_password {SECRET}
node status-attr node1 set load 7
cluster quorum votes node1 4
web token monitoring --for 366d
cib new trial
"""
LAST_COMMAND: Final = "resource meta app set priority 5"
COMMITS: Final = 400
"""So many entries make a checkpoint."""
ANSWERS: Final = """
import sys, msgspec
from hashell.client.zmq import ZmqClient
from hashelld.wire.client import GetHistory, GetStatus
client = ZmqClient(sys.argv[1])
request = msgspec.convert({"limit": int(sys.argv[2]), "with_agents": True, "with_commands": True}, GetHistory)
print(msgspec.json.encode([client.ask(request), client.ask(GetStatus())]).decode())
"""
"""Runs with the code of the release, so that nothing passes through today's types."""


class Recorder:
    """Works with the daemons and the shell of a release, and writes down what they store and answer."""

    def __init__(self, cluster: LoopbackCluster, root: Path, out: Path) -> None:
        self.cluster, self.root, self.out = cluster, root, out
        self.node = cluster["node1"]

    def shell(self, *words: str, text: str = "") -> str:
        """Run the release's shell on node1, and return its output."""
        home = {"XDG_STATE_HOME": str(PLACE / "home")}
        program = ("hashell", "--socket", str(self.node.socket), "--force", "--yes")
        return run_program(*program, *words, text=text, more=home, root=self.root).ok().out

    def answers(self, limit: int = 1) -> list[dict]:
        """The newest entries of the history, and the status."""
        words = [sys.executable, "-c", ANSWERS, str(self.node.socket), str(limit)]
        return json.loads(run_to_end(words, env=environment(self.root)).ok().out)

    def hears(self, peer: str) -> bool:
        """A peer that has left still counts as alive for a moment."""
        return any(link["node"] == peer and link["presence"] == "alive" for link in self.answers()[1]["links"])

    def await_rest(self) -> None:
        wait_until(lambda: self.answers()[1]["phase"] == "idle", LIMIT_S, "the cluster is idle", 0.2)

    def await_log(self, text: str, times: int = 1) -> None:
        wait_until(lambda: self.node.log.read_text().count(text) >= times, LIMIT_S, f"node1 logs {text}")
        self.await_rest()

    def configure(self) -> None:
        for daemon in self.cluster.daemons.values():
            daemon.root = self.root
        self.node.start()
        self.cluster.await_online("node1")
        for daemon in self.cluster.daemons.values():
            if daemon is not self.node:
                daemon.start()
        self.cluster.await_online(*self.cluster.daemons)
        self.shell("-f", "-", text=CONFIGURATION)
        self.await_log("event=agent.failed", 2)
        for line in COMMANDS.splitlines():
            self.shell(*line.split())
        self.await_rest()

    def lose_nodes(self) -> None:
        """node2 dies as the primary, and is held. Then it survives a fencing, so that the device is distrusted."""
        second = self.cluster["node2"]
        second.end(signal.SIGKILL)
        self.await_log("event=fence.done")
        second.start()
        self.cluster.await_online(*self.cluster.daemons)
        self.await_rest()
        self.shell("node", "fence", "node2")
        wait_until(lambda: not (second.is_running() or self.hears("node2")), LIMIT_S, "node2 has left")
        self.shell("node", "clearstate", "node2")
        if "far" in self.cluster.daemons:
            self.cluster["far"].end(signal.SIGTERM)
        self.shell(*LAST_COMMAND.split())
        self.await_rest()

    def write_answers(self, folder: Path, limit: int) -> None:
        folder.mkdir(parents=True)
        (folder / "configuration.crm").write_text(self.shell("configure", "show"))
        (folder / "configuration.xml").write_text(self.shell("configure", "show", "xml"))
        history, status = self.answers(limit)
        entries = ",\n".join(map(json.dumps, history["entries"]))
        quorum, tickets = json.dumps(status["quorum"]), json.dumps(status["view"].get("tickets", {}))
        text = f'{{\n"quorum": {quorum},\n"tickets": {tickets},\n"history": [\n{entries}\n]\n}}\n'
        (folder / "answers.json").write_text(text)

    def write_killed(self) -> None:
        self.write_answers(self.out / "killed", COMMITS)
        self.node.tell(signal.SIGSTOP)
        pack(self.node.folder / "state", self.out / "killed/state.tar.xz")
        self.node.tell(signal.SIGCONT)
        pack(PLACE / "home", self.out / "shadows.tar.xz")

    def write_backup(self) -> None:
        """The other nodes have no ssh, so the backup is partial, and the exit code may be 1."""
        ran = run_program("hashell", "--socket", str(self.node.socket), "cluster", "backup", "-", root=self.root)
        assert ran.out, ran.err
        (self.out / "cluster.backup").write_text(ran.out)

    def write_stopped(self) -> None:
        with Reader(self.cluster, "node1") as reader:  # The shell would need minutes for so many commits.
            version = reader.ask(GetCib(), CibIs).version
            for number in range(COMMITS):
                (counter,) = read_cib(f"rsc_template counter ocf:hashell:Dummy params fake={number}")[0].objects
                commit = MakeCommit(id=f"count{number}", base=version, edits=(Put(counter),), force=True)
                version = reader.ask(commit, Committed).version
        self.shell("resource", "meta", "app", "set", "priority", "6")
        self.await_rest()
        self.write_answers(self.out / "stopped", 5)
        assert self.node.end(signal.SIGTERM) == 0
        pack(self.node.folder / "state", self.out / "stopped/state.tar.xz")


def main(commit: str) -> None:
    """Make the folder of the listed release whose commit begins like this."""
    (release,) = (one for one in VERSIONS if one.startswith(commit))
    PLACE.mkdir(mode=0o700)
    try:
        with tempfile.TemporaryDirectory() as cache, cluster_in(PLACE) as cluster:
            recorder = Recorder(cluster, unpack(release, Path(cache)), PLACE / "out")
            recorder.configure()
            recorder.lose_nodes()
            recorder.write_killed()
            recorder.write_backup()
            recorder.write_stopped()
        assert not folder_of(release).exists(), "this release has its folder already"
        shutil.copytree(PLACE / "out", folder_of(release))
    finally:
        shutil.rmtree(PLACE)


if __name__ == "__main__":
    main(*sys.argv[1:])
