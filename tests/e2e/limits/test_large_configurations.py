"""Real daemons take large configurations, and refuse what nobody could read or run."""

from __future__ import annotations

import signal
from functools import partial
from pathlib import Path

import pytest

from hashelld.cib.edit import Put
from hashelld.model.constraint import Location
from hashelld.model.resource import Agent, Template
from hashelld.model.rule import AttributeTest, Rule
from hashelld.wire.client import Answer, Committed, GetStatus, MakeCommit, Refused
from tests.e2e.limits.daemons import LIMIT_S, SLOW_TIMERS, ask, load, one_node
from tests.labs.loopback import Daemon, LoopbackCluster, run_program
from tests.labs.waiting import wait_until


pytestmark = [pytest.mark.release, pytest.mark.slow]

DUMMY = Agent("ocf", "hashell", "Dummy")
OPERATIONS = " ".join(f"op {name} interval=0 timeout=60s" for name in ("start", "stop", "reload", "migrate_to"))
SITE = "\n".join(
    f"rsc_template customer-{at} ocf:hashell:Dummy params state=/srv/{'d' * 400}/{at} {OPERATIONS}"
    for at in range(1500)
)
"""More than 1 MiB. They are templates, so that no agents run."""


def put(daemon: Daemon, item: object) -> Answer:
    """Commit without the shell's own checks."""
    base = ask(daemon, GetStatus()).version
    return ask(daemon, MakeCommit(id=f"after-{base.serial}", base=base, edits=(Put(item),), force=True))


def is_committed(daemon: Daemon, item: object) -> bool:
    return isinstance(put(daemon, item), Committed)


def megabyte(name: str, letter: str = "x") -> Template:
    return Template(id=name, agent=DUMMY, description=letter * 1_000_000)


def test_the_commit_that_crosses_the_limit_is_refused_and_the_cluster_goes_on(tmp_path: Path):
    with one_node(tmp_path) as cluster:
        daemon = cluster["node1"]
        answers = [put(daemon, megabyte(f"t{at}")) for at in range(17)]
        daemon.shell("status").ok()
        assert [type(one) for one in answers] == [Committed] * 6 + [Refused] * 11
        assert answers[6].text.startswith("t6: the configuration would have 700")
        assert answers[6].text.endswith("the limit is 6 MiB")
        daemon.shell("--yes", "node", "standby", "node1").ok()
        daemon.shell("configure", "delete", "t0").ok()
        assert is_committed(daemon, megabyte("t6"))


@pytest.mark.parametrize("is_restarted", [True, False], ids=["restarted", "paused"])
def test_a_node_catches_up_with_more_changes_than_fit_into_a_message(tmp_path: Path, is_restarted: bool):
    timers = SLOW_TIMERS | {"initdead": "60s"}  # It is also the time that the disk gets for many megabytes.
    with LoopbackCluster(tmp_path, timers=timers) as cluster:
        cluster.start()
        load(cluster["node1"], "property stonith-enabled=false").ok()
        dc = wait_until(lambda: ask(cluster["node1"], GetStatus()).dc, LIMIT_S, "a DC")
        first, late = cluster[dc], next(one for one in cluster.daemons.values() if one.name != dc)
        if is_restarted:
            late.end(signal.SIGTERM)
        else:
            late.tell(signal.SIGSTOP)
        cluster.await_online(*(set(cluster.daemons) - {late.name}))
        for letter in "abcdefghijklmnopq":
            wait_until(partial(is_committed, first, megabyte("t", letter)), LIMIT_S, "a commit", 0.1)
        wanted = ask(first, GetStatus()).version
        if is_restarted:
            late.start()
        else:
            late.tell(signal.SIGCONT)
        wait_until(late.socket.exists, LIMIT_S, "it listens")
        wait_until(lambda: ask(late, GetStatus()).version >= wanted, LIMIT_S, "it has the last commit", 0.1)
        assert "changed t" in first.shell("history", "log").ok().out


def test_a_large_site_is_loaded_in_one_commit_which_the_log_names(tmp_path: Path):
    with one_node(tmp_path) as cluster:
        daemon = cluster["node1"]
        load(daemon, f"property db_password=sesame\n{SITE}").ok()
        assert "customer-1499" in daemon.shell("configure", "show", "customer-1499").ok().out
        wait_until(lambda: "customer-0" in daemon.log.read_text(), LIMIT_S, "the line of the commit")
        line = next(line for line in daemon.log.read_text().splitlines() if "customer-0" in line)
        assert all(word in line for word in ("event=commit.acknowledged", "version=", "user=", "set db_password"))
        assert "sesame" not in daemon.log.read_text()


def test_what_is_accepted_can_be_run_and_read_again(tmp_path: Path):
    with one_node(tmp_path) as cluster:
        daemon = cluster["node1"]
        refused = load(daemon, f"primitive big ocf:hashell:Dummy params text={'x' * 140_000}")
        assert refused.code == 1
        assert "big: text has 140004 bytes" in refused.err
        values = " ".join(f"text{at}={'x' * 130_995}" for at in range(7))
        load(daemon, f"primitive big ocf:hashell:Dummy params {values}").ok()
        cluster.await_place("big", "node1", limit_s=LIMIT_S)
        daemon.shell("--wait", "resource", "stop", "big").ok()

        rule = Rule(conditions=(AttributeTest(attribute="a", operation="defined"),), score="1")
        for depth in range(1, 200):
            rule = Rule(conditions=(rule,), score="1")
            if depth in (50, 51, 70, 199):
                answer = put(daemon, Location(id="deep", resource="big", rules=(rule,)))
                assert isinstance(answer, Committed if depth == 50 else Refused)
        saved = str(tmp_path / "saved.xml")
        daemon.shell("configure", "save", saved).ok()
        assert "defined a" in run_program("hashell", "--cib", saved, "configure", "show", "deep").ok().out


@pytest.mark.parametrize("depth", [70, 400])
def test_a_file_takes_no_rule_with_which_it_could_not_be_read(tmp_path: Path, depth: int):
    file = tmp_path / "cib.xml"
    text = f"primitive a ocf:hashell:Dummy\nlocation l a rule 1: {'( ' * depth}defined x{' )' * depth}\n"
    ran = run_program("hashell", "--cib", str(file), "configure", "load", "update", "-", text=text)
    assert ran.code == 1
    assert "nested more than 50 levels deep" in ran.err
    assert "2 │" in ran.err
    assert not file.exists()
