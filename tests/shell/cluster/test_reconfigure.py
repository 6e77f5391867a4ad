"""`cluster reconfigure`: the file of each node, and what is refused. tests/e2e/reconfigure carries it out."""

from __future__ import annotations

import pytest
from msgspec.structs import replace

from hashell.client.pacemaker.refusals import refusal
from hashell.client.port import Ended
from hashell.cluster.config_files import tables_in
from hashell.cluster.daemon_config import config_of
from hashell.cluster.procedures.watch import interruptions, missing, places_of
from hashell.cluster.reconfigure import checks
from hashell.cluster.reconfigure.nodes import Survey, read_survey
from hashell.cluster.reconfigure.record import Before
from hashell.cluster.reconfigure.texts import differences, for_nodes, with_timers
from hashell.errors import Refused, Usage
from hashell.planning.forecast.preview import active
from hashell.session.intent import Intent
from hashelld.config.file import to_settings
from hashelld.config.timers import TIMER_SETS
from hashelld.config.values import DaemonConfig
from hashelld.wire.client import Cleanup
from tests.shell.cluster.frames import answer_with, fact
from tests.shell.memory import Shell


NAMES = ("node1", "node2", "node3")
NODES = "".join(f'[[nodes]]\nname = "{name}"\naddresses = ["10.0.0.{name[-1]}"]\n' for name in NAMES)
DISK = '[quorum.disk]\npath = "/dev/sdb"\n'


def read(text: str, node: str = "node1") -> DaemonConfig:
    return config_of(text, node, "new.toml")


@pytest.mark.parametrize("name", TIMER_SETS)
@pytest.mark.parametrize(
    "text",
    [
        NODES,
        NODES.rstrip(),
        NODES.replace("\n", "\r\n"),
        f'cluster.name = "web"\n{NODES}',
        f'cluster = {{ name = "web", deadtime = "2s" }}\n{NODES}',
        f'[cluster]\ntimers = "cloud"\n{NODES}[watchdog]\n',
        f'[cluster]\ndeadtime = "40s"\ninitdead = "1h"\nrestart_grace = "40s"\n{NODES}[watchdog]\ntimeout = "80s"\n',
    ],
)
def test_a_set_of_timers_counts_however_the_file_is_written(text: str, name: str) -> None:
    watchdog = "[watchdog]\n" if "watchdog" in text else ""
    wanted = to_settings(read(f'[cluster]\ntimers = "{name}"\n{NODES}{watchdog}')).timings_digest
    changed = with_timers(text, name)
    assert to_settings(read(changed)).timings_digest == wanted


def test_comments_and_generous_times_stay() -> None:
    text = f'# Top.\n[cluster]\n# Slow switch.\ndeadtime = "2s"  # Ada\nrestart_grace = "1min"\n{NODES}# End.\n'
    changed = with_timers(text, "vm")
    assert changed.replace('timers = "vm"\n', "") == text.replace('"2s"', '"6s"')
    assert read(with_timers(f'{NODES}[watchdog]\ntimeout = "5s"\n', "cloud")).watchdog.timeout_ms == 70_000


def own(name: str, rest: str = "") -> str:
    return f'[node]\nname = "{name}"\nstate = "/srv/{name}"\n{NODES}{rest}'


@pytest.mark.parametrize("head", ["", '[node]\nname = "node2"\nstate = "/srv/node2"\n'])
def test_each_node_keeps_what_is_its_own(head: str) -> None:
    present = {
        name: own(name, f'[watchdog]\ndevice = "/dev/{name}"\n[quorum.disk]\npath = "/{name}"\n') for name in NAMES
    }
    given = f'{head}{NODES}[watchdog]\ndevice = "/dev/node2"\ntimeout = "9s"\n[quorum.disk]\npath = "/node2"\ntko = 9\n'
    texts, notes = for_nodes(given + '[log]\nfile = "/log"\n', present)
    for name in NAMES:
        config = read(texts[name], "another")
        assert (config.node, config.state, config.disk.path) == (name, f"/srv/{name}", f"/{name}")
        assert (config.watchdog.device, config.watchdog.timeout_ms) == (f"/dev/{name}", 9_000)
        assert (config.disk.tko, config.log_file) == (9, "/log")
    assert notes == ["watchdog.device stays as it is on node1 and node3."]


def test_a_node_without_a_name_in_its_file_does_not_get_another_one() -> None:
    texts, _ = for_nodes(f'[node]\nname = "node1"\n{NODES}', dict.fromkeys(NAMES, NODES))
    assert [read(texts[name], name).node for name in NAMES] == list(NAMES)


def test_tables_that_differ_stay_and_a_watchdog_is_removed_everywhere() -> None:
    present = {name: own(name, f'[quorum.ping]\naddresses = ["10.9.0.{name[-1]}"]\n[watchdog]\n') for name in NAMES}
    texts, _ = for_nodes(present["node1"].replace("[watchdog]\n", ""), present)
    assert list(read(texts["node3"]).ping.targets) == ["10.9.0.3"]
    assert "watchdog" not in tables_in(texts["node3"])


def test_a_new_value_for_a_key_that_differs_is_refused() -> None:
    present = {name: own(name, f'[log]\nfile = "/{name}"\n') for name in NAMES}
    with pytest.raises(Refused, match=r"log\.file differs from node to node"):
        for_nodes(f'{NODES}[log]\nfile = "/new"\n', present)


def test_differences_have_derived_values_and_no_secrets() -> None:
    old, new = (f'{NODES}[agents]\nenvironment = {{ TOKEN = "{word}" }}\n' for word in ("hush", "shush"))
    found = differences({"node1": read(old)}, {"node1": read(with_timers(new, "cloud"))})
    told = {one.setting: (one.old, one.new) for one in found}
    assert told["quorum.takeover_delay"] == ("auto (6s)", "auto (350s)")
    assert told["agents.environment"] == ("TOKEN", "TOKEN (changed)")


@pytest.mark.parametrize(
    ("old", "new", "advice"),
    [
        (NODES, NODES + '[[nodes]]\nname = "node4"\naddresses = ["10.0.0.4"]\n', "cluster add node4="),
        (NODES, NODES.rpartition("[[nodes]]")[0], "cluster remove node3"),
        (NODES, NODES + "votes = 2\n", "cluster quorum votes node3 2"),
        (NODES, NODES + "[quorum]\nwait_for_all = true\n", "cluster quorum set wait_for_all on"),
        (NODES, NODES + "arbiter = true\n", "the arbiter cannot be changed"),
        (NODES, NODES + DISK, "the quorum disk cannot be changed"),
        (NODES + DISK, NODES.replace("node2", "x").replace("node3", "node2").replace('"x"', '"node3"') + DISK, "order"),
        (NODES, f'[cluster]\nname = "other"\n{NODES}', "keeps its name"),
        (NODES, f'[cluster]\nkey = "other.key"\n{NODES}', "cluster reconfigure --new-key"),
        (NODES, f'[node]\nstate = "/srv"\n{NODES}', "node.state cannot be changed"),
    ],
)
def test_what_a_file_does_not_change_is_refused_with_the_way(old: str, new: str, advice: str) -> None:
    text = for_nodes(new, dict.fromkeys(NAMES, old))[0]["node1"]
    assert advice in next(checks.forbidden(read(old), read(text), NAMES, None))


def test_a_file_may_catch_up_with_the_cluster() -> None:
    new = read(NODES.rpartition("[[nodes]]")[0] + "[quorum]\ntwo_node = true\n")
    assert list(checks.forbidden(read(NODES), new, NAMES[:2], new.founding)) == []


@pytest.mark.parametrize(
    ("rest", "properties", "advice"),
    [
        ("[watchdog]\n", "stonith-watchdog-timeout=30s", "configure property stonith-watchdog-timeout=140s"),
        ("[watchdog]\n", "stonith-watchdog-timeout=-1", ""),
        ('[quorum]\ntakeover_delay = "10s"\n', "stonith-enabled=false", "needs 70s"),
        ('[quorum]\ntakeover_delay = "10s"\n', "stonith-enabled=true", ""),
        ('[quorum]\ntakeover_delay = "0s"\n', "stonith-enabled=false", ""),
    ],
)
def test_longer_timers_must_not_take_away_the_protection_of_a_takeover(rest: str, properties: str, advice: str) -> None:
    cib = Shell(f"property {properties}\n").session.cib()
    found = list(checks.of_takeover(read(NODES + rest), read(with_timers(NODES + rest, "cloud")), cib))
    assert [advice in one for one in found] == ([True] if advice else [])


def test_a_machine_needs_its_addresses_and_a_service_that_leaves_resources() -> None:
    addresses = "2: eth0 inet 10.0.0.11/24 brd 10.0.0.1 scope global\n2: eth0 inet6 fd00::1/64 scope global\n"
    told = {"host": "node1", "kill_mode": "mixed", "record": "{}", "addresses": addresses, "config": NODES}
    survey = read_survey(answer_with(*(fact(name, value) for name, value in told.items())))
    assert (survey.is_of("node1"), survey.is_of("node2"), survey.record) == (True, False, None)
    new = read(NODES.replace('"10.0.0.1"', '"10.0.0.1", "FD00:0::1"'))
    killing, lacking = checks.of_machine("node1", survey, new)
    assert "KillMode=mixed" in killing
    assert "does not have the address 10.0.0.1:" in lacking
    assert list(checks.of_machine("node1", Survey(), new)) == []


@pytest.mark.parametrize(
    ("state", "presence", "told"),
    [
        ({}, "suspect", ""),
        ({"online": False}, "lost", "node1 does not hear node2"),
        ({"online": False, "pending": True}, "alive", "node2 is joining"),
        ({"is_leaving": True}, "alive", "node2 is leaving"),
    ],
)
def test_a_cluster_has_formed_when_its_nodes_are_heard_and_stay(state: dict, presence: str, told: str) -> None:
    status = Shell().session.status()
    nodes = tuple(replace(view, **state) if view.node == "node2" else view for view in status.nodes)
    links = tuple(replace(link, presence=presence) if link.node == "node2" else link for link in status.links)
    status = replace(status, nodes=nodes, links=links, phase="executing", blocked=("db: no node may run it",))
    assert checks.unformed(status, NAMES, NAMES, Before()) == told
    assert checks.unformed(status, ("node1", "node3"), ("node1", "node3"), Before()) == ""
    assert checks.unformed(status, ("node1",), ("node1", "node4"), Before()) == "node4 is not online"
    assert checks.unsettled(status) == "the cluster is not idle: executing"


def test_a_floating_address_is_no_address_of_a_node() -> None:
    cib = Shell("primitive ip ocf:heartbeat:IPaddr2 params ip=10.0.0.2\n").session.cib()
    assert "floating address of ip: node2" in next(checks.of_addresses(read(NODES), cib))


def test_a_watchdog_that_would_reset_the_node_is_noticed() -> None:
    checked = Ended(code=0, out="x: valid\nwatchdog: device; WARNING: the watchdog cannot be stopped (nowayout)\n")
    assert list(checks.warnings_in("node1", checked)) == ["node1: the watchdog cannot be stopped (nowayout)"]


@pytest.mark.parametrize("agent", ["stonith:fence_dummy", "ocf:test:Dummy"])
def test_what_was_deleted_and_is_not_stopped_yet_does_not_have_to_run_on(agent: str) -> None:
    kept = "primitive web ocf:test:Dummy\nproperty stonith-enabled=false\n"
    shell = Shell(f"{kept}primitive power {agent}\n")
    shell.client.by_somebody_else(Shell(kept).client.cib)
    assert "power" in [resource for resource, _, _ in active(shell.session.applied_view())]
    assert [resource for resource, _, _ in places_of(shell.session)] == ["web"]
    assert interruptions(shell.session, Intent()) == ""


def test_a_resource_that_only_its_failures_keep_away_would_move() -> None:
    shell = Shell(
        "primitive web ocf:test:Dummy meta migration-threshold=1\nlocation home web 10: node1\n"
        "property stonith-enabled=false\n"
    )
    before = places_of(shell.session)
    shell.client.fail("web", "node1")
    shell.client.settle()
    shell.session.forget()
    assert missing(before, places_of(shell.session)) == "web is no longer started on node1"
    assert interruptions(shell.session, Intent()) == ""
    assert interruptions(shell.session, Intent(requests=(Cleanup(),))) == "move web"


@pytest.mark.parametrize(
    "words",
    [
        "",
        "--back --timers vm",
        "--timers azure",
        "--timers vm --within 0s",
        "--new-key --back",
        "--new-key --timers vm",
        "--address node1",
        "--address node1=www",
        "--address node1=10.0.0.5 --address node1=10.0.0.6",
    ],
)
def test_wrong_lines_run_nothing(words: str) -> None:
    shell = Shell()
    with pytest.raises(Usage):
        shell.run(f"cluster reconfigure {words}")


def test_pacemaker_is_told_what_to_use() -> None:
    assert "corosync-cfgtool -R" in refusal("cluster", "reconfigure")
