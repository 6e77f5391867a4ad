"""A running cluster is upgraded node by node, and back. Both versions work together and nothing is lost."""

from __future__ import annotations

import json
import re
import signal
from collections.abc import Iterator
from contextlib import suppress
from functools import partial
from itertools import product
from pathlib import Path

import pytest

from hashell.cluster.backup.contents import read_backup
from hashelld import __version__
from hashelld.wire.client import (
    AgentAsk,
    AgentTold,
    Committed,
    Done,
    GetStatus,
    StatusIs,
)
from tests.e2e.released.releases import (
    DROPPED,
    LIMIT_S,
    VERSIONS,
    Mixed,
    Visitor,
    fields_in,
)
from tests.labs.loopback import CALM_UPGRADE, PATIENT, ROOT, Daemon, LoopbackCluster
from tests.labs.waiting import wait_until


pytestmark = pytest.mark.slow

TRIES = 3
"""How often answers are compared. The cluster may have changed between the calls of the two shells."""
OUTAGE_MAX_S = 10.0
"""The longest interruption while the service moves. On an idle machine it takes 0.2 s."""
PORT = 8080
PAGE = "this page is in a file alone"
CONFIGURATION = """\
configure
property stonith-enabled=false
rsc_defaults resource-stickiness=100
node node2 attributes rack=b
primitive web ocf:hashell:WebServer params address={address} port={port} content=secret:page op monitor interval=3s
primitive one ocf:hashell:Dummy
primitive two ocf:hashell:Dummy op start timeout=9s
group apps one two
primitive db ocf:hashell:Stateful op monitor interval=5s role=Promoted op monitor interval=6s role=Unpromoted
clone dbs db meta promotable=true
location home web 50: {home}
location spare web 25: {spare}
colocation beside inf: apps web
order after Mandatory: web apps
commit
"""
READ = """\
status
cluster status
cluster quorum
cluster health
configure show
configure verify
history log
history events
node show
node attribute node2 show rack
resource status
resource locate dbs
resource constraints web
resource operations web
resource why web
ra info ocf:hashell:Dummy
"""
"""The commands that scripts use with `--json`."""
STORED = """\
configure
property stonith-enabled=false
primitive slow ocf:hashell:Dummy params op_sleep=600 op start timeout=1h op monitor timeout=1h interval=2h
commit
"""
REFUSED = (
    (1, ("configure", "location", "lost", "nothing", "1:", "node1")),
    (2, ("resource", "fly")),
    (3, ("--socket", "/nowhere/s", "status")),
    (4, ("--socket", "/nowhere/s", "cluster", "wait_for_startup", "10ms")),
)


@pytest.fixture
def mixed(tmp_path: Path, released: Path) -> Iterator[Mixed]:
    """Three daemons of the released version that follow one DC."""
    secrets = tmp_path / "secrets"
    secrets.mkdir(mode=0o700)
    (secrets / "page").touch(0o600)
    (secrets / "page").write_text(f"{PAGE}\n")
    with LoopbackCluster(tmp_path, timers=CALM_UPGRADE, quorum=f'[agents]\nsecrets = "{secrets}"') as cluster:
        for daemon in cluster.daemons.values():
            daemon.root = released
        cluster.start()
        yield Mixed(cluster, released)
        for daemon in cluster.daemons.values():
            daemon.end(signal.SIGKILL)  # A clean end takes longer, and the test has already tried it.


def test_a_running_cluster_is_upgraded_node_by_node(mixed: Mixed) -> None:
    third = mixed.dc()
    first, second = mixed.others(third)
    address = f"{mixed.cluster.addresses['node1'].rpartition('.')[0]}.100"
    text = CONFIGURATION.format(address=address, port=PORT, home=first, spare=second)
    mixed.old_shell(first, "-f", "-", text=text)
    with Visitor(address, PORT) as visitor:
        visitor.await_answer(first)
        mixed.await_rest()
        mixed.replace(first, ROOT)
        visitor.await_answer(second)
        mixed.commit("web")
        with mixed.untouched(second, "web"):
            mixed.replace(second, ROOT, signal.SIGKILL)
        compare_shells(mixed.cluster[third], mixed.released)
        check_versions(mixed, old=third)
        readiness = mixed.cluster[third].shell("cluster", "readiness", root=ROOT).out
        assert "too old" not in readiness
        mixed.old_shell(first, "resource", "move", "web", third, "--keep")
        visitor.await_answer(third)
        mixed.shell(third, "resource", "clear", "web")
        with mixed.untouched(third, "web"):
            mixed.old_shell(second, "maintenance", "on")
            mixed.replace(third, ROOT)
            mixed.shell(first, "maintenance", "off")
        mixed.commit("web")
        last = go_back(mixed, third)
        visitor.await_answer(last)
        mixed.commit("web")
    assert visitor.nodes == [first, second, third, last]
    assert visitor.longest_s < OUTAGE_MAX_S
    assert mixed.declared_off() == []


def test_an_upgrade_restarts_no_service(mixed: Mixed) -> None:
    """The node with the services comes first, so that an older and a newer DC both judge what it has inherited."""
    dc = mixed.dc()
    home, spare = mixed.others(dc)
    address = f"{mixed.cluster.addresses['node1'].rpartition('.')[0]}.100"
    text = CONFIGURATION.format(address=address, port=PORT, home=home, spare=spare)
    mixed.old_shell(home, "--wait", "-f", "-", text=text)
    wait_until(lambda: any("promote" in one for one in changes(mixed)), LIMIT_S, "db is promoted")
    mixed.await_rest()
    before = changes(mixed)
    with Visitor(address, PORT) as visitor, mixed.untouched(home, "web"):
        visitor.await_answer(home)
        for name in (home, spare, dc):
            mixed.shell(name, "maintenance", "on")
            mixed.replace(name, ROOT)
            mixed.shell(name, "--wait", "maintenance", "off")
    assert changes(mixed) == before
    assert visitor.nodes == [home]
    assert mixed.declared_off() == []


def changes(mixed: Mixed) -> list[str]:
    """The lines in which daemons have logged the result of an operation that changes a resource."""
    logs = "".join(daemon.log.read_text() for daemon in mixed.cluster.daemons.values())
    return re.findall(r"event=agent\.(?:done|failed) .*operation=(?:start|stop|promote|demote|reload).*", logs)


def check_versions(mixed: Mixed, old: str) -> None:
    """Daemons of both versions know the version of each node."""
    first, second = mixed.others(old)
    version = VERSIONS[mixed.released.name]

    def of_peers() -> dict[str, str]:
        return {link.node: link.daemon_version for link in mixed.ask(first, GetStatus(), StatusIs).links}

    wait_until(lambda: of_peers() == {old: version, second: __version__}, LIMIT_S, "the versions are known")
    shown = json.loads(mixed.shell(first, "--json", "status").out)
    assert {link["node"]: link["daemon_version"] for link in shown["status"]["links"]} == of_peers()
    findings = [one["text"] for one in shown["findings"] if one["kind"] == "version"]
    if version == __version__:  # Until the next release gets its number.
        assert findings == []
        return
    (found,) = findings
    assert found.endswith(f"{version} on {old}; {__version__} on {first} and {second}")
    assert found in mixed.shell(old, "--json", "cluster", "health").out


def go_back(mixed: Mixed, home: str) -> str:
    """Downgrade one node, which uses the store that today's version wrote, and move the service to it."""
    back = next(name for name in mixed.others(home) if name != mixed.dc())
    (other,) = mixed.others(home, back)
    mixed.replace(back, mixed.released)
    mixed.old_shell(back, "node", "standby", other)
    mixed.shell(back, "node", "standby", home, "--wait")
    mixed.old_shell(home, "node", "online", "--all")
    return back


def await_equal_pictures(mixed: Mixed) -> None:
    """Each node shows the operations that the others show of themselves, whether it gets differences or not."""

    def shown(name: str) -> set[tuple[str, str, str, int]]:
        views = mixed.ask(name, GetStatus(), StatusIs).nodes
        return {(view.node, one.resource, one.operation, one.call) for view in views for one in view.status.operations}

    def are_equal() -> bool:
        first, *others = map(shown, mixed.cluster.daemons)
        return all(other == first for other in others)

    wait_until(are_equal, LIMIT_S, "all nodes show the same operations")


def compare_shells(daemon: Daemon, released: Path) -> None:
    """Check what scripts rely on: the exit codes, and every field of `--json` with its type."""
    dropped = {field for fields in DROPPED.values() for field in fields}
    for _ in range(TRIES):
        before, now = (daemon.shell("--json", "-f", "-", text=READ, root=root).ok() for root in (released, ROOT))
        missing = fields_in(before.out) - fields_in(now.out)
        lost = {(path, kind) for path, kind in missing if path.rpartition(".")[2].removesuffix("[]") not in dropped}
        if not lost:
            break
    assert not lost, f"--json of today's hashell lacks (statement, field, type): {sorted(lost)}"
    for code, words in REFUSED:
        assert daemon.shell(*words).code == code, words


def test_an_agent_that_the_released_daemon_has_left_running_is_ended(tmp_path: Path, released: Path) -> None:
    with LoopbackCluster(tmp_path, names=("node1",), timers=PATIENT) as cluster:
        daemon = cluster["node1"]
        daemon.root = released
        cluster.start()
        daemon.shell("--force", "-f", "-", text=STORED, root=released).ok()
        agent = wait_until(lambda: agent_of(daemon), LIMIT_S, "an agent is running")
        daemon.end(signal.SIGKILL)
        daemon.root = ROOT
        cluster.start()
        assert not is_at_work(agent, daemon)
        daemon.end(signal.SIGKILL)


def agent_of(daemon: Daemon) -> Path | None:
    return next((process for process in Path("/proc").glob("[0-9]*") if is_at_work(process, daemon)), None)


def is_at_work(process: Path, daemon: Daemon) -> bool:
    """Is this folder of /proc a running agent of the daemon? A process that has ended has no environment."""
    with suppress(OSError):
        variables = (process / "environ").read_bytes().split(b"\0")
        is_ours = any(variable.startswith(f"HA_RSCTMP={daemon.folder}/state".encode()) for variable in variables)
        return is_ours and b"OCF_RESKEY_op_sleep=600" in variables
    return False


def test_a_refresh_probes_everything_whichever_daemons_are_older(mixed: Mixed) -> None:
    dc = mixed.dc()
    text = "configure\nproperty stonith-enabled=false\nprimitive one ocf:hashell:Dummy\ncommit\n"
    mixed.old_shell(dc, "-f", "-", text=text)

    def probes() -> dict[str, int]:
        views = mixed.ask(dc, GetStatus(), StatusIs).nodes
        return {view.node: one.call for view in views for one in view.status.operations if one.operation == "monitor"}

    def refresh() -> None:
        mixed.await_rest()
        before = wait_until(lambda: len(found := probes()) == 3 and found, LIMIT_S, "all nodes have probed")
        mixed.shell(dc, "resource", "refresh")
        wait_until(lambda: all(probes().get(name, 0) > call for name, call in before.items()), LIMIT_S, "new probes")
        mixed.shell(dc, "resource", "why", "one")
        await_equal_pictures(mixed)

    refresh()
    mixed.replace(dc, ROOT)
    if mixed.dc() != dc:
        refresh()
        mixed.replace(mixed.dc(), ROOT)
    refresh()


@pytest.mark.release
def test_agents_share_attributes_between_older_and_newer_daemons(mixed: Mixed) -> None:
    old = mixed.dc()
    new = mixed.others(old)[0]
    mixed.old_shell(old, "configure", "property", "stonith-enabled=false")
    mixed.replace(new, ROOT)

    def say(node: str, line: str) -> AgentTold | Done | Committed:
        return mixed.ask(node, AgentAsk(tuple(line.split()), "db"), AgentTold | Done | Committed)

    def is_read(reader: str, owner: str, name: str) -> bool:
        return say(reader, f"attrd_updater -Q -N {owner} -n {name}") == AgentTold(
            out=f'name="{name}" host="{owner}" value="1"\n'
        )

    for writer, owner in product((old, new), repeat=2):
        say(writer, f"attrd_updater --private -N {owner} -n by-{writer} -U 1")
        for reader in (old, new):
            wait_until(partial(is_read, reader, owner, f"by-{writer}"), LIMIT_S, f"{reader} reads what {writer} wrote")
    assert isinstance(say(new, f"crm_master -N {old} -v 5"), Committed)


def test_a_released_cluster_is_backed_up_with_the_votes_that_it_has(mixed: Mixed) -> None:
    mixed.await_rest()
    mixed.shell("node1", "cluster", "quorum", "votes", "node2", "2")
    mixed.shell("node1", "cluster", "quorum", "set", "auto_tie_breaker", "highest")
    mixed.shell("node1", "--force", "configure", "property", "$id=hashell-rolling", "rolling-stage=standby")
    backup = read_backup(mixed.cluster["node1"].shell("cluster", "backup", "-").out.encode(), "the backup")
    assert backup.electorate.votes == {"node1": 1, "node2": 2, "node3": 1}
    assert backup.electorate.tie_order == ("highest",)
    assert backup.nodes["node1"].files["secrets/page"].content == f"{PAGE}\n".encode()
    assert [one.id for one in backup.configuration.objects] == ["node1", "node2", "node3"]
    assert ["rolling" in backup.missing[0], *("ssh is not tried" in one for one in backup.missing[1:])] == [True] * 3
