"""Secrets on a real daemon: what an agent says, and the commands that the daemon stores."""

from __future__ import annotations

import json
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

from hashell.client.zmq import ZmqClient
from hashelld.wire.client import GetHistory, GetLog, GetStatus
from tests.e2e.agents.scripts import Machine
from tests.labs.loopback import LoopbackCluster
from tests.labs.waiting import wait_until


pytestmark = pytest.mark.slow

LIMIT_S = 120.0
SECRET = "Zq9hush-hush"
AGENT = """#!/bin/sh
case $1 in
start)
    printf 'ocf-log:ERROR: %0385d %s\\n' 0 "$OCF_RESKEY_password" >&2
    echo "ocf-exit-reason:node1 refuses $OCF_RESKEY_password, $OCF_RESKEY_community and $OCF_RESKEY_token" >&2
    exit 1 ;;
monitor) exit 7 ;;
esac
"""
CONFIGURATION = f"""\
configure
property stonith-enabled=false
primitive public-db ocf:test:Talker params password={SECRET} community=public token=node1
commit
"""
REASON = "node1 refuses ******, ****** and node1"
ATTRIBUTES = f"""
crm_attribute -N node1 -n db_password -v '{SECRET}2 more'
crm_attribute -N node1 -l reboot -n api_key -v {SECRET}3
crm_resource -r public-db --meta --set-parameter passwd --parameter-value {SECRET}4
"""
MASKING = """
hashell status full ops; hashell --json status; hashell status xml; hashell resource why public-db; hashell node show
hashell history log; hashell --json history log; hashell events; hashell --json history failures
crm_mon -1 -A -f; crm_mon -X; crm node show; pcs status --full
rm -f report.tar; hashell report report.tar; tr -d '\\0' <report.tar
"""


@contextmanager
def talking(folder: Path) -> Iterator[Machine]:
    """A daemon with a resource that has failed to start."""
    agent = folder / "ocf" / "resource.d" / "test" / "Talker"
    agent.parent.mkdir(parents=True)
    agent.write_text(AGENT)
    agent.chmod(0o755)
    with LoopbackCluster(folder, ("node1",)) as cluster:
        daemon = cluster["node1"]
        daemon.config.write_text(f'{daemon.config.read_text()}[agents]\nocf_root = "{folder / "ocf"}"\n')
        cluster.start()
        daemon.shell("--force", "-f", "-", text=CONFIGURATION).ok()
        wait_until(lambda: "refuses" in daemon.shell("status").out, LIMIT_S, "the start has failed", 0.2)
        yield Machine(cluster)


def answers_of(machine: Machine) -> str:
    """The free text that the daemon tells any client."""
    client = ZmqClient(str(machine.daemon.socket))
    try:
        status, history = client.ask(GetStatus(), 60_000), client.ask(GetHistory(with_incidents=True), 60_000)
        said = client.ask(GetLog(resource="public-db", node="node1"), 60_000)
    finally:
        client.close()
    commands = [(entry.text, entry.author) for entry in history.entries]
    results = [(view.status.operations, view.status.past_failures) for view in status.nodes]
    return repr((results, commands, history.incidents, said))


def test_the_daemon_masks_what_an_agent_says_and_the_commands_that_it_stores(tmp_path: Path) -> None:
    with talking(tmp_path) as machine:
        machine.sh(ATTRIBUTES).ok()
        told = answers_of(machine)
        assert REASON in told
        assert "--parameter-value ******" in told
        assert SECRET[:4] not in told + machine.daemon.log.read_text()
        assert SECRET[:4] not in machine.sh(MASKING).ok().out
        assert 'op_key="public-db_start_0"' in machine.sh("hashell status xml").ok().out
        report = json.loads(machine.sh("hashell --json status").ok().out)
        assert [one["resource"] for one in report["instances"]] == ["public-db"]
        assert [one["node"] for one in report["nodes"]] == ["node1"]
        values = machine.sh("crm_resource -r public-db -g password; crm_attribute -N node1 -l reboot -n api_key -Gq")
        assert values.ok().out == f"{SECRET}\n{SECRET}3\n"
        for line in ("cibadmin -Q", "hashell configure save -", "crm configure show public-db", "pcs config"):
            assert SECRET in machine.sh(line).ok().out, line
