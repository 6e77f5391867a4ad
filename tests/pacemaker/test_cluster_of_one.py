"""The shell on a running Pacemaker with one node, judged by Pacemaker's own tools."""

from __future__ import annotations

import json
import os
import signal
import sys
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

import pytest

from hashelld.cib.restarts import RESTARTING
from tests.labs.pacemaker import PacemakerCluster
from tests.labs.waiting import wait_until
from tests.shell.data.manual import check_printed, programs
from tests.shell.every_line import WEB


pytestmark = [pytest.mark.slow, pytest.mark.needs("root", "ip", "corosync", "pacemakerd", "crm_mon", "pacemaker:Dummy")]
HERE = "node1"
DUMMY = "ocf:pacemaker:Dummy"
LIMIT_S = 30.0
LINES_LIMIT_S = 900.0
"""For a hundred commands, on a machine that has other work."""
REFUSED = {
    "acknowledge": "resource cleanup",
    "resource logs": "needs a running cluster of hashelld",
    "resource move": "already runs on node1",
    "resource secret": "cibsecret",
    "node power": "fence_x",
    "cluster backup": "pcs config backup",
    "cluster reconfigure": "corosync.conf",
    "cluster crash-test": "node fence",
    **dict.fromkeys(("history failures", "history outages", "history fencings", "history splits"), "history events"),
}
"""What is refused on a Pacemaker with one node, with a word of the answer."""


@pytest.fixture(scope="module")
def cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[PacemakerCluster]:
    with PacemakerCluster(tmp_path_factory.mktemp("pcmk")) as made:
        made.shell(HERE, "configure", "load", "update", "-", text=f"{WEB}primitive db {DUMMY}\n").ok()
        made.await_place("web", HERE)
        made.await_place("db", HERE)
        yield made


def test_the_cluster_is_found_and_named(cluster: PacemakerCluster):
    assert cluster.json(HERE, "version")["data"]["cluster"] == "Pacemaker"
    assert "hashelld" in cluster.shell(HERE, "--cluster", "hashelld", "status").err


def test_the_status_is_that_of_crm_mon(cluster: PacemakerCluster):
    status = cluster.json(HERE, "status")
    assert [(one["node"], one["state"], one["is_dc"]) for one in status["nodes"]] == [(HERE, "online", True)]
    assert [one["resource"] for one in status["instances"] if one["nodes"] == [HERE]] == ["web", "cache", "queue", "db"]


def test_changes_are_heard_instead_of_looked_for(cluster: PacemakerCluster):
    code = "from hashell.client.pacemaker.library import Listener; Listener().close()"
    cluster.run(HERE, sys.executable, "-c", code).ok()


def test_the_page_shows_it_follows_it_and_acts(cluster: PacemakerCluster):
    ran = cluster.run(HERE, sys.executable, "-m", "tests.pacemaker.web_page")
    assert ran.code == 0, ran.err
    assert cluster.places("web") == [HERE]


def test_the_python_programs_of_the_manual(cluster: PacemakerCluster):
    printed = [cluster.run(HERE, sys.executable, "-c", one.replace("hashell:", "pacemaker:")) for one in programs()]
    cluster.shell(HERE, "--force", "configure", "delete", "reports").ok()
    assert [one.ok().err for one in printed] == ["", ""]
    check_printed(*(one.out for one in printed))


def test_the_lines_of_the_other_tests_run_here_too(cluster: PacemakerCluster):
    program = cluster.begin(HERE, sys.executable, "-m", "tests.pacemaker.every_line")
    out, _ = program.communicate(timeout=LINES_LIMIT_S)
    assert program.returncode == 0, out
    answers = [json.loads(line) for line in out.splitlines() if line.startswith("[")]
    refused = {name: answer for name, answer, error in answers if error}
    assert refused.keys() == REFUSED.keys()
    for name, word in REFUSED.items():
        assert word in refused[name]


def test_an_upgrade_of_the_schema_is_not_advised_if_it_cannot_help(cluster: PacemakerCluster):
    text = '<primitive id="odd" class="ocf" provider="pacemaker" type="Dummy" colour="blue"/>'
    ran = cluster.shell(HERE, "--force", "configure", "xml", text)
    assert "Pacemaker does not accept the change" in ran.err
    assert "--upgrade" not in ran.err


def test_stop_and_start_with_wait(cluster: PacemakerCluster):
    assert cluster.shell(HERE, "--wait", "resource", "stop", "web").ok().out == "web is stopped.\n"
    assert cluster.places("web") == []
    cluster.shell(HERE, "--wait", "resource", "start", "web").ok()
    assert cluster.places("web") == [HERE]


def test_a_restart_keeps_a_stop_that_crm_resource_orders_meanwhile(cluster: PacemakerCluster):
    assert "db was restarted" in cluster.shell(HERE, "resource", "restart", "db").ok().out

    def sleeping_agent() -> int:
        (pid,) = wait_until(lambda: cluster[HERE].pids_of("sleep"), LIMIT_S, "the agent sleeps")
        return pid

    # Pacemaker stops a resource with the parameters of its start.
    operations = "op stop timeout=77s op start timeout=77s op_params op_sleep=70"
    cluster.shell(HERE, *f"configure primitive late {DUMMY} {operations}".split()).ok()
    os.kill(sleeping_agent(), signal.SIGTERM)
    cluster.await_ready()
    with ThreadPoolExecutor() as pool:
        restart = pool.submit(cluster.shell, HERE, "resource", "restart", "late")
        pid = sleeping_agent()
        cluster[HERE].run("crm_resource", "-r", "late", "--meta", "-p", "target-role", "-v", "Stopped")
        os.kill(pid, signal.SIGTERM)
    assert "late stays stopped" in restart.result().err
    assert cluster.places("late") == []
    cluster.shell(HERE, "--wait", "configure", "delete", "late").ok()


def test_check_names_the_stop_that_a_killed_restart_leaves(cluster: PacemakerCluster):
    def is_named() -> bool:
        return "db is stopped by a restart" in cluster.shell(HERE, "check", "--resource", "db").out

    cluster.shell(HERE, "--wait", "resource", "meta", "db", "set", "target-role", RESTARTING).ok()
    assert not is_named()
    wait_until(is_named, LIMIT_S, "check names the restart", 2)
    cluster.shell(HERE, "--wait", "resource", "start", "db").ok()
    assert not is_named()


def test_scripts_for_crmsh_and_rgmanager_run(cluster: PacemakerCluster):
    def call(*words: str) -> str:
        program = cluster.begin(HERE, sys.executable, "-m", "hashell.compat", *words)
        out, _ = program.communicate(timeout=LIMIT_S * 4)
        assert program.returncode == 0, out
        return out

    call("crm", "-w", "resource", "stop", "web")
    assert cluster.places("web") == []
    call("crm", "-w", "resource", "start", "web")
    assert call("crm", "resource", "status", "web").endswith(f"resource web is running on: {HERE}\n")
    assert f"* Online: [ {HERE} ]" in call("crm", "status")
    assert "service:web" in call("clustat", "-s", "web")


def test_a_stop_that_cannot_happen_fails_and_names_what_helps(cluster: PacemakerCluster):
    cluster.shell(HERE, "--wait", "resource", "unmanage", "web").ok()
    ran = cluster.shell(HERE, "--wait", "resource", "stop", "web")
    assert (ran.code, ran.err.splitlines()[-1]) == (1, "  web is not managed: resource manage web")
    cluster.shell(HERE, "--wait", "resource", "manage", "web").ok()
    assert cluster.places("web") == []
    cluster.shell(HERE, "--wait", "resource", "start", "web").ok()


@pytest.mark.needs("heartbeat:IPaddr2")
def test_a_failed_start_tells_its_reason_also_after_the_stop(cluster: PacemakerCluster):
    words = ("configure", "primitive", "bad", "ocf:heartbeat:IPaddr2", "params", "ip=10.99.99.99")
    ran = cluster.shell(HERE, "--wait", *words)
    seen = cluster.monitor()
    assert seen is not None
    reason = seen.find("failures/failure[@op_key='bad_start_0']").get("exitreason")
    assert reason
    assert ran.code == 1
    assert "bad is not running" in ran.err
    assert reason in ran.err
    assert f"FAILED   bad: start failed on {HERE}: error ({reason})" in cluster.shell(HERE, "status", "full").out
    assert f"it does not start on {HERE}\n         {reason}\n" in cluster.shell(HERE, "status").out
    cluster.shell(HERE, "--wait", "configure", "delete", "bad", "--force").ok()
    cluster.shell(HERE, "--wait", "resource", "cleanup").ok()
    assert "FAILED" not in cluster.shell(HERE, "status", "full").out
    assert cluster.monitor().find("failures/failure") is None


def test_fail_counts_and_cleanup(cluster: PacemakerCluster):
    cluster.shell(HERE, "resource", "failcount", "db", "set", HERE, "3").ok()
    seen = cluster.run(HERE, "crm_failcount", "--query", "-r", "db", "-N", HERE, "-n", "monitor").ok().out
    assert "value=3" in seen
    assert "3" in cluster.shell(HERE, "resource", "failcount", "db", "show").out
    cluster.shell(HERE, "resource", "cleanup", "db").ok()
    assert "value=0" in cluster.run(HERE, "crm_failcount", "--query", "-r", "db", "-N", HERE).out


def test_attributes_and_standby(cluster: PacemakerCluster):
    cluster.shell(HERE, "node", "attribute", HERE, "set", "rack", "7").ok()
    assert "value=7" in cluster.run(HERE, "crm_attribute", "-N", HERE, "-n", "rack", "--query").ok().out
    cluster.shell(HERE, "node", "status-attr", HERE, "set", "ping", "100").ok()
    assert 'value="100"' in cluster.run(HERE, "attrd_updater", "-n", "ping", "--query", "-N", HERE).ok().out
    cluster.shell(HERE, "--wait", "node", "standby", HERE).ok()
    assert cluster.places("db") == []
    cluster.shell(HERE, "--wait", "node", "online", HERE).ok()
    assert cluster.places("db") == [HERE]


def test_a_ticket_is_granted_and_revoked(cluster: PacemakerCluster):
    cluster.shell(HERE, "--wait", "configure", "rsc_ticket", "db-needs-a", "site-a:", "db").ok()
    assert cluster.places("db") == []
    tried = cluster.shell(HERE, "cluster", "ticket", "grant", "site-a", "--dry-run").ok().out
    assert "grant the ticket site-a" in tried
    assert ["start", "db", HERE] in [line.split()[1:4] for line in tried.splitlines()]
    assert "granted" not in cluster.shell(HERE, "cluster", "ticket").ok().out
    granted = cluster.shell(HERE, "--yes", "--wait", "cluster", "ticket", "grant", "site-a").ok()
    assert f"The cluster did: start db on {HERE}." in granted.err
    assert "granted" in cluster.shell(HERE, "cluster", "ticket").ok().out
    assert cluster.places("db") == [HERE]
    cluster.shell(HERE, "--yes", "cluster", "ticket", "revoke", "site-a").ok()
    cluster.await_place("db")
    cluster.shell(HERE, "--wait", "configure", "delete", "db-needs-a").ok()
    assert cluster.places("db") == [HERE]


def test_a_running_resource_is_renamed(cluster: PacemakerCluster):
    cluster.shell(HERE, "--wait", "configure", "rename", "db", "sql").ok()
    assert (cluster.places("sql"), cluster.places("db")) == ([HERE], [])
    cluster.shell(HERE, "--wait", "configure", "rename", "sql", "db").ok()


def test_an_operation_under_way_has_its_beginning_and_its_timeout(cluster: PacemakerCluster):
    """The start sleeps until the test has seen it, however slow the shell is."""
    cluster.shell(HERE, *f"configure primitive slow {DUMMY} op start timeout=77s op_params op_sleep=70".split()).ok()

    def wake_agent() -> None:
        (pid,) = wait_until(lambda: cluster[HERE].pids_of("sleep"), LIMIT_S, "the agent sleeps")
        os.kill(pid, signal.SIGTERM)

    def starting() -> tuple[int, int] | None:
        status = cluster.json(HERE, "status")["status"]
        found = (one for one in status["under_way"] if (one["resource"], one["operation"]) == ("slow", "start"))
        return next(((status["wall_ms"] - one["began_ms"], one["timeout_ms"]) for one in found), None)

    elapsed_ms, timeout_ms = wait_until(starting, LIMIT_S, "slow is being started", 0.1)
    assert 0 <= elapsed_ms < timeout_ms == 77_000
    wake_agent()
    cluster.await_ready()
    cluster.shell(HERE, "resource", "stop", "slow").ok()
    wake_agent()  # Pacemaker stops a resource with the parameters of its start.
    cluster.shell(HERE, "--wait", "resource", "stop", "slow").ok()
    cluster.shell(HERE, "--wait", "configure", "delete", "slow").ok()


def test_history_names_who_changed_what(cluster: PacemakerCluster):
    cluster.run(HERE, "crm_attribute", "-n", "batch-limit", "-v", "7").ok()
    client = cluster.cib().attrib["update-client"]  # Pacemaker 3.0 records the user here, and not the program.
    (event,) = (row["event"] for row in cluster.json(HERE, "events")["rows"] if "set batch-limit=7" in row["event"])
    assert client in ("crm_attribute", "root")
    assert [word for word in ("root", HERE, client) if word not in event] == []
    cluster.shell(HERE, "resource", "meta", "web", "set", "priority", "5").ok()
    log = cluster.shell(HERE, "history", "log", "web")
    assert "root" in log.ok().out
    assert "-  " not in cluster.shell(HERE, "history", "diff", "-1").ok().out.splitlines()[0]


def test_a_rollback_leaves_the_scores_of_agents(cluster: PacemakerCluster):
    score = ("crm_attribute", "--lifetime", "forever", "--node", HERE, "--name", "master-db")
    limit = ("crm_attribute", "--name", "batch-limit", "--quiet")

    def await_copy(text: str) -> None:
        wait_until(lambda: text in cluster.run(HERE, "cat", "/var/lib/pacemaker/cib/cib.xml").out, LIMIT_S, text)

    for number in ("1001", "1002"):
        cluster.shell(HERE, "configure", "property", f"batch-limit={number}").ok()
        await_copy(f'name="batch-limit" value="{number}"')
        cluster.run(HERE, *score, "--update", number).ok()
        await_copy(f'name="master-db" value="{number}"')
    assert "agent of db" not in cluster.shell(HERE, "history", "log").ok().out
    assert "agent of db" in cluster.shell(HERE, "history", "log", "--agents").ok().out
    assert "master-db of node1" in cluster.shell(HERE, "configure", "rollback", "-2").ok().err
    assert [cluster.run(HERE, *words).out for words in ((*score, "--quiet"), limit)] == ["1002\n", "1001\n"]
    cluster.run(HERE, *score, "--delete").ok()


def test_what_only_hashelld_can_do_is_refused_with_advice(cluster: PacemakerCluster):
    for words, advice in (
        (("cluster", "quorum", "votes", HERE, "2"), "/etc/corosync/corosync.conf"),
        (("cluster", "stop"), "systemctl stop pacemaker"),
        (("cluster", "add", "node9=10.0.0.9"), "/etc/corosync/corosync.conf"),
        (("node", "delete", HERE), "crm_node --remove"),
        (("configure", "primitive", "x", DUMMY, "params", "fake=secret:x"), "cibsecret"),
    ):
        ran = cluster.shell(HERE, *words)
        assert ran.code == 1
        assert advice in ran.err


def test_users_without_rights_get_one_sentence(cluster: PacemakerCluster):
    """All modules are loaded before the change of user: the interpreter may be in a folder that only root can read."""
    code = "; ".join(
        (
            "import os, sys, hashell.client.pacemaker.cli, hashell.main as m",
            "m.main(['status'])",
            "os.setgroups([]), os.setgid(65534), os.setuid(65534)",
            "sys.exit(m.main(['status']))",
        )
    )
    ran = cluster.run(HERE, sys.executable, "-c", code)
    assert ran.code == 1
    assert "haclient" in ran.err


def test_a_pacemaker_that_is_down(cluster: PacemakerCluster):
    cluster.stop(HERE)
    ran = cluster.shell(HERE, "--cluster", "pacemaker", "status")
    assert (ran.code, ran.out) == (3, "")
    assert all(way in ran.err for way in ("systemctl start pacemaker", "hashell cluster init", "hashell demo"))
    cluster.start(HERE)
    cluster.await_ready()


def test_apply_keeps_what_pacemakers_tools_did_and_changes_nothing_twice(cluster: PacemakerCluster):
    def apply(text: str, *options: str) -> dict:
        return json.loads(cluster.shell(HERE, "apply", "-", "--json", *options, text=text).ok().out)["data"]

    start = cluster.run(HERE, "cibadmin", "--query", "--scope", "configuration").ok().out
    text = (
        f"node {HERE} attributes rack=1\nproperty no-quorum-policy=ignore stonith-enabled=false\n{WEB}"
        f"# Stopped by hand.\nprimitive db {DUMMY} op monitor interval=10 meta priority=1 params fake=1\n"
        "order after inf: db apps\n"
    )
    try:
        first = apply(text, "--prune", "--wait")  # It keeps what other tests have done by hand.
        assert first["changed"]
        cluster.run(HERE, "crm_resource", "-r", "db", "--meta", "-p", "target-role", "-v", "Stopped").ok()
        cluster.run(HERE, "crm_resource", "-r", "web", "--ban", "-N", HERE).ok()
        cluster.run(HERE, "crm_standby", "-N", HERE, "-v", "on").ok()
        same = apply(text, "--prune", "--wait")
        assert (same["diff"], same["changed"]) == ("", False)
        by_hand = {"db: target-role=Stopped", f"web: cli-ban-web-on-{HERE}", f"{HERE}: standby=on"}
        assert by_hand <= set(same["kept"]) <= by_hand | set(first["kept"])

        other = text.replace("fake=1", "fake=2").replace("rack=1", "rack=2")
        tried = apply(other, "--prune", "--dry-run")
        assert tried["version"] == same["version"]
        real = apply(other, "--prune", "--if-version", tried["version"])
        assert (real["diff"], real["kept"]) == (tried["diff"], same["kept"])
        again = apply(other, "--prune")
        assert (again["changed"], again["version"], again["kept"]) == (False, real["version"], same["kept"])
        assert cluster.shell(HERE, "apply", "-", "--if-version", same["version"], text=text).code == 1

        odd = 'xml <primitive id="odd" class="ocf" provider="pacemaker" type="Dummy" colour="blue"/>'
        assert "Pacemaker does not accept" in cluster.shell(HERE, "--force", "apply", "-", "--dry-run", text=odd).err
    finally:
        cluster.shell(HERE, "--force", "--wait", "configure", "load", "replace", "-", text=start).ok()


@pytest.mark.needs("heartbeat:Delay")
def test_verify_names_an_unwritten_stop_that_is_too_short(cluster: PacemakerCluster):
    def verified() -> str:
        ran = cluster.shell(HERE, "configure", "verify")
        return ran.out + ran.err

    cluster.shell(HERE, "configure", "primitive", "slow", "ocf:heartbeat:Delay", "meta", "target-role=Stopped").ok()
    try:
        assert "slow: the timeout 20s (the default) of stop is shorter than the recommended" in verified()
        cluster.shell(HERE, "configure", "default-timeouts", "slow").ok()
        assert "slow:" not in verified()
    finally:
        cluster.shell(HERE, "--force", "configure", "delete", "slow").ok()


def test_a_running_group_is_not_deleted_because_its_members_would_stop_in_no_order(cluster: PacemakerCluster):
    for name in ("lower", "upper"):
        cluster.shell(HERE, "resource", "create", name, DUMMY, "--group", "pile", "--wait").ok()
    refused = cluster.shell(HERE, "resource", "delete", "pile", "--yes")
    assert refused.code == 1
    assert "resource stop pile --wait" in refused.err
    cluster.shell(HERE, "resource", "stop", "pile", "--wait").ok()
    cluster.shell(HERE, "resource", "delete", "pile", "--yes").ok()
    assert cluster.cib().find(".//group[@id='pile']") is None
