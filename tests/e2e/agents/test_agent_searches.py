"""Functions of real agents find their peers, scores and promoted instances on a cluster of three nodes."""

from __future__ import annotations

import re
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest

from hashelld.agents.classes import invocation
from tests.agents.build import Around, action
from tests.labs.loopback import LoopbackCluster, Ran
from tests.labs.waiting import wait_until


pytestmark = pytest.mark.slow

LIMIT_S = 300.0
AGENTS = Path("/usr/lib/ocf/resource.d")
DRBD_STATE = """
exists resource name:r0 role:Primary
exists connection name:r0 peer-node-id:2 conn-name:node2 connection:Connecting role:Unknown
exists device name:r0 volume:0 minor:0 disk:UpToDate client:no quorum:yes
exists peer-device name:r0 peer-node-id:2 conn-name:node2 volume:0 replication:Off peer-disk:DUnknown peer-client:no
exists -
"""


@pytest.fixture(scope="module")
def cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[LoopbackCluster]:
    """`db` and the clone with DRBD's parameter are promoted on node1."""
    with LoopbackCluster(tmp_path_factory.mktemp("searches")) as made:
        made.start()
        lines = ["configure", "property stonith-enabled=false"]
        for name in ("db", "disk"):
            more = "params drbd_resource=r0" if name == "disk" else ""
            lines += [f"primitive {name} ocf:hashell:Stateful {more}", f"clone {name}s {name} meta promotable=true"]
            lines += [f"location {name}-there {name}s rule role=Promoted 1000: #uname eq node1"]
        made["node1"].shell("--force", "-f", "-", text="\n".join([*lines, "commit", ""])).ok()
        for name in ("db", "disk"):
            wait_until(
                lambda name=name: "node1 Promoted" in run(made, "node1", f"crm_resource -W -r {name}").out,
                LIMIT_S,
                f"{name} is promoted on node1",
                0.2,
            )
        yield made


def run(cluster: LoopbackCluster, node: str, script: str, agent: str = "heartbeat:Dummy", **more: str) -> Ran:
    """Run a script with the environment that this node gives an agent."""
    folder = cluster[node].folder / "state"
    around = Around(shims_dir=str(folder / "shims"), state_dir=str(folder))
    called = invocation(action(f"ocf:{agent}", "monitor"), node, around)
    environment = {**called.environment, "OCF_RESOURCE_INSTANCE": "db", "LC_ALL": "C", **more}
    done = subprocess.run(
        ["bash", "-c", script], env=environment, capture_output=True, text=True, timeout=LIMIT_S, check=False
    )
    return Ran(done.returncode, done.stdout, done.stderr)


def call(cluster: LoopbackCluster, node: str, agent: str, words: str, *functions: str, **more: str) -> Ran:
    """Run functions of an agent, with the variables that it sets at its beginning."""
    path = AGENTS / agent.replace(":", "/")
    parts = "".join(f'eval "$(sed -n "/^{name} *()/,/^}}/p" {path})"\n' for name in functions)
    variables = f'INSTANCE_ATTR_NAME=$OCF_RESOURCE_INSTANCE; eval "$(grep -E "^(RMQ_CRM_ATTR|CRM_ATTR)" {path})"'
    script = f". $OCF_ROOT/lib/heartbeat/ocf-shellfuncs\n{variables}\nNODENAME={node}\n{parts}{words}\n"
    return run(cluster, node, script, agent, **more)


@pytest.mark.needs("heartbeat:rabbitmq-cluster")
def test_rabbitmq_finds_its_peers(cluster: LoopbackCluster):
    """Without peers it wipes its data."""
    search = ("heartbeat:rabbitmq-cluster", "rmq_join_list", "rmq_join_list")
    assert call(cluster, "node2", *search).out.strip() == ""
    for node in ("node1", "node3"):
        words = f"rmq_local_node() {{ echo rabbit@{node}; }}; rmq_write_nodename"
        call(cluster, node, "heartbeat:rabbitmq-cluster", words, "rmq_write_nodename").ok()
    wait_until(
        lambda: call(cluster, "node2", *search).out.split() == ["rabbit@node1", "rabbit@node3"],
        LIMIT_S,
        "node2 finds both peers",
        0.5,
    )
    call(cluster, "node1", "heartbeat:rabbitmq-cluster", "rmq_delete_nodename", "rmq_delete_nodename").ok()
    wait_until(lambda: call(cluster, "node2", *search).out.split() == ["rabbit@node3"], LIMIT_S, "one is left", 0.5)


@pytest.mark.parametrize(
    ("agent", "question", "functions"),
    [
        ("heartbeat:redis", "master_is_active", ()),
        ("heartbeat:galera", "master_exists", ()),
        ("heartbeat:pgsql", "is_node_online node2", ("print_crm_mon", "exec_with_retry")),
        ("heartbeat:pgsql", "node_exist node3", ("print_crm_mon", "exec_with_retry")),
    ],
)
@pytest.mark.needs("heartbeat:redis")
def test_databases_find_the_promoted_instance_and_the_nodes(
    cluster: LoopbackCluster, agent: str, question: str, functions: tuple[str, ...]
):
    call(cluster, "node2", agent, question, question.split()[0], *functions).ok()
    nobody = {"OCF_RESOURCE_INSTANCE": "nobody"}
    question = question.replace("node2", "node9").replace("node3", "node9")
    assert call(cluster, "node2", agent, question, question.split()[0], *functions, **nobody).code == 1


@pytest.mark.parametrize("line", ["crm_mon -1 --output-as=xml", "crm_mon -1rnfA", "cibadmin -Q"])
def test_the_daemon_and_the_shell_print_the_same(cluster: LoopbackCluster, line: str):
    """The shell answers for a caller with a time zone of its own."""

    def printed(**more: str) -> str:
        out = run(cluster, "node2", line, **more).ok().out
        return re.sub(r'Last updated: .*|<last_update .*|execution-date="\d+"', "", out)

    wait_until(lambda: printed() == printed(TZ=":/etc/localtime"), LIMIT_S, "both print the same", 0.5)


@pytest.mark.needs("heartbeat:galera")
def test_galera_compares_what_the_nodes_committed_last(cluster: LoopbackCluster):
    functions = ("set_last_commit", "get_last_commit")
    call(cluster, "node3", "heartbeat:galera", "set_last_commit 41", *functions).ok()
    wait_until(
        lambda: call(cluster, "node1", "heartbeat:galera", "get_last_commit node3", *functions).out == "41\n",
        LIMIT_S,
        "node1 reads node3's commit",
        0.5,
    )


@pytest.mark.needs("linbit:drbd")
def test_drbds_handlers_keep_an_outdated_peer_from_being_promoted(cluster: LoopbackCluster, tmp_path: Path):
    """The handlers are real; only what the kernel module would say comes from a file."""
    stand_in = tmp_path / "drbdsetup"
    stand_in.write_text(f"#!/bin/sh\ncat <<'END'{DRBD_STATE}END\n")
    stand_in.chmod(0o755)
    uname = tmp_path / "uname"
    uname.write_text("#!/bin/sh\necho node1\n")
    uname.chmod(0o755)
    shims = cluster["node1"].folder / "state" / "shims"
    kernel = {"DRBD_RESOURCE": "r0", "DRBD_MY_NODE_ID": "1", "DRBD_NODE_ID_1": "node1", "DRBD_NODE_ID_2": "node2"}
    kernel |= {"UP_TO_DATE_NODES": "0x00000002", "PATH": f"{tmp_path}:{shims}:/usr/sbin:/usr/bin:/sbin:/bin"}

    def handle(name: str) -> Ran:
        line = f"/usr/lib/drbd/{name} --lock-dir={tmp_path} --timeout=1 --dc-timeout=5"
        done = subprocess.run(
            ["bash", "-x", *line.split()], env=kernel, capture_output=True, text=True, timeout=LIMIT_S, check=False
        )
        return Ran(done.returncode, done.stdout, done.stderr)

    ran = handle("crm-fence-peer.9.sh")
    assert ran.code == 4, ran.err[-3000:]
    shown = cluster["node2"].shell("configure", "show", "drbd-fence-by-handler-r0-disks").ok().out
    assert "#uname ne node1" in shown
    stand_in.write_text(stand_in.read_text().replace("DUnknown", "UpToDate"))
    ran = handle("crm-unfence-peer.9.sh")
    assert ran.code == 0, ran.err[-3000:]
    assert cluster["node2"].shell("configure", "show", "drbd-fence-by-handler-r0-disks").code != 0
