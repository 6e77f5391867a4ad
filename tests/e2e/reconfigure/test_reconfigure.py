"""Timers and addresses change under a client that loses no answer. One lab serves all tests, in any order."""

from __future__ import annotations

import json
import subprocess
from collections import Counter
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

from hashell.cluster.config_files import addresses_in, new_key
from hashell.cluster.reconfigure.change import AWAIT
from hashell.cluster.reconfigure.nodes import FAILED, OLD, RECORD_NAME
from hashelld.config.file import DEFAULT_PATH
from tests.labs.hosts.client import ClientProgram, Watch
from tests.labs.hosts.netns import FLOATING, KEY, NET
from tests.labs.loopback import environment
from tests.labs.stacks.servers import WEB, HashelldLab
from tests.labs.stacks.stack import LIMIT_S, Setup
from tests.labs.waiting import wait_until


pytestmark = [pytest.mark.slow, pytest.mark.needs(*HashelldLab.needs, "nginx", "heartbeat:IPaddr2")]

DATABASE = """\
primitive db ocf:hashell:Stateful op monitor interval=9s role=Promoted timeout=120s op monitor interval=10s timeout=120s
clone dbs db meta promotable=true
"""
ISLAND = "10.99.0.2"
"""An address of node2 to which the others have no route."""
LONG = ("--within", "4min")


class Client(ClientProgram):
    """Counts the answers of each node, and the lost ones."""

    def __init__(self, lab: HashelldLab) -> None:
        self.seen: Counter[tuple[str, str]] = Counter()
        super().__init__(lab.network, str(Path(__file__).with_name("patient.py")), FLOATING)

    def on_line(self, kind: str, words: list) -> None:
        self.seen[kind, words[0]] += 1

    def await_more(self) -> None:
        before = sum(self.seen.copy().values())
        wait_until(lambda: sum(self.seen.copy().values()) > before + 1, LIMIT_S, "the client has asked again")


@pytest.fixture(scope="module")
def lab(tmp_path_factory: pytest.TempPathFactory) -> Iterator[HashelldLab]:
    with HashelldLab(tmp_path_factory.mktemp("lab"), Setup(deadtime_s=20)) as made:
        made.configure(WEB + DATABASE)
        wait_until(lambda: "promote" in {one[2] for one in changes(made)}, LIMIT_S, "db is promoted")
        made.await_idle(*made.names)
        made.run("node2", "ip", "address", "add", f"{ISLAND}/32", "dev", "lo").ok()
        yield made


def changes(lab: HashelldLab) -> set[tuple[str, str, str]]:
    """What the present daemons have started, stopped, promoted or demoted."""
    status = wait_until(lambda: lab.status("node1"), LIMIT_S, "node1 answers")
    done = ((view.node, one.resource, one.operation) for view in status.nodes for one in view.status.operations)
    return {one for one in done if one[2] != "monitor" and one[1] != "power"}


def files(lab: HashelldLab, path: str = DEFAULT_PATH) -> dict[str, str]:
    return {name: lab.run(name, "cat", path).out for name in lab.names}


def moved(lab: HashelldLab, address: str) -> str:
    """The file of node1, with another address for node2."""
    text = files(lab)["node1"]
    return text.replace(f'"{addresses_in(text)["node2"][0]}"', f'"{address}"')


@contextmanager
def undisturbed(lab: HashelldLab) -> Iterator[None]:
    """The block restarts all daemons. It loses no answer, touches no resource or node, and leaves nothing behind."""
    with Client(lab) as client, Watch(lab.network) as watch:
        client.await_more()
        yield
        lab.await_idle(*lab.names)
        client.await_more()
    assert [kind for kind, _ in client.seen] == ["answer"], client.seen
    assert (watch.changes, lab.fenced, changes(lab)) == ([], [], set())
    assert "maintenance" not in lab.shell("node1", "configure", "show").ok().out
    assert set(files(lab, f"/etc/hashell/{RECORD_NAME}").values()) == {""}


@contextmanager
def waiting_in_vain(lab: HashelldLab, text: str) -> Iterator[tuple[subprocess.Popen[str], str]]:
    """The command on node1 and its pid, once it waits for a cluster that cannot form."""
    lab["node1"].write("/root/island.toml", text)
    words = lab["node1"].inside(
        "sh", "-c", "echo $$; exec hashell --force cluster reconfigure /root/island.toml --within 1h"
    )
    with subprocess.Popen(
        words, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, env=environment()
    ) as command:
        assert command.stdout is not None
        pid, told = command.stdout.readline().strip(), ""
        try:
            while AWAIT[:30] not in told:
                line = command.stdout.readline()
                assert line, told
                told += line
            yield command, pid
        finally:
            if command.poll() is None:
                lab.run("node1", "sh", "-c", f"kill -KILL {pid}")


def test_timers_and_an_address_change(lab: HashelldLab) -> None:
    address = f"{NET}.146"
    text = "# Ask Ada first.\n" + moved(lab, address)
    before = files(lab)
    refused = lab.shell("node3", "cluster", "reconfigure", "-", text=text)
    assert (refused.code, f"node2 does not have the address {address}" in refused.err) == (1, True), refused.err
    lab.run("node2", "ip", "address", "add", f"{address}/24", "dev", "eth0").ok()
    tried = lab.shell("node3", "cluster", "reconfigure", "-", "--dry-run", text=text).ok()
    assert f"→ {address}" in tried.out
    assert files(lab) == before

    with undisturbed(lab):
        lab.shell("node3", "cluster", "reconfigure", "-", *LONG, text=text).ok()
        assert files(lab, OLD) == before
        told = json.loads(lab.shell("node1", "--json", "cluster", "reconfigure", "--timers", "cloud", *LONG).ok().out)
    assert {"setting": "cluster.deadtime", "old": "20s", "new": "35s", "nodes": list(lab.names)} in told["data"][
        "settings"
    ]
    setup = wait_until(lambda: lab.status("node2"), LIMIT_S, "node2 answers").setup
    assert (setup.timers.deadtime_ms, [link.address for link in setup.links]) == (35_000, [address])
    assert all(one.startswith(f'# Ask Ada first.\n[node]\nname = "{name}"') for name, one in files(lab).items())
    assert "already" in lab.shell("node2", "cluster", "reconfigure", "--timers", "cloud").ok().out


def test_a_file_with_which_the_cluster_cannot_form_is_taken_back(lab: HashelldLab) -> None:
    before = files(lab)
    with undisturbed(lab):
        words, text = ("cluster", "reconfigure", "-", "--within", "3s"), moved(lab, ISLAND)
        assert "port 5409 of node2 cannot be reached" in lab.shell("node1", *words, text=text).err
        ran = lab.shell("node1", "--force", *words, text=text, limit_s=900)
        assert ran.code == 1
        assert "has not formed within 3 s" in ran.err
        assert "All nodes have their old files" in ran.err
    assert files(lab) == before
    assert ISLAND in files(lab, FAILED)["node3"]


def test_a_command_that_was_killed_is_taken_back_from_another_node(lab: HashelldLab) -> None:
    before = files(lab)
    with undisturbed(lab):
        with waiting_in_vain(lab, moved(lab, ISLAND)) as (command, pid):
            second = lab.shell("node3", "cluster", "reconfigure", "--back")
            assert "cluster reconfigure is running on node1" in second.err
            lab.run("node1", "sh", "-c", f"kill -KILL {pid}").ok()
            command.communicate(timeout=LIMIT_S)
        lab.shell("node3", "cluster", "reconfigure", "--back", *LONG).ok()
    assert files(lab) == before


def test_the_key_is_replaced_and_nothing_restarts(lab: HashelldLab) -> None:
    def processes() -> list[str]:
        line = "systemctl show -p MainPID hashelld; pgrep nginx"
        return [lab.run(name, "sh", "-c", line).out for name in lab.names]

    old, pids = files(lab, KEY), processes()
    copy, other = f"/var/backups/hashell{KEY}.20260101-120000", f"/var/backups/hashell{KEY}.20250101-120000"
    lab["node2"].write(copy, old["node2"], 0o600)
    lab["node2"].write(other, new_key(), 0o600)
    assert "3. Remove the old key" in lab.shell("node2", "cluster", "reconfigure", "--new-key", "--dry-run").ok().out
    assert files(lab, KEY) == old
    with Client(lab) as client, Watch(lab.network) as watch:
        client.await_more()
        ran = lab.shell("node2", "cluster", "reconfigure", "--new-key").ok()
        client.await_more()
    assert ([kind for kind, _ in client.seen], watch.changes, lab.fenced, processes()) == (["answer"], [], [], pids)
    (new,) = set(files(lab, KEY).values())
    assert (len(new.split()), new in old.values()) == (1, False)
    assert [bool(files(lab, path)["node2"]) for path in (copy, other)] == [False, True]
    history = lab.shell("node1", "history", "log").ok().out
    assert "cluster reconfigure --new-key" in history
    told = ran.out + ran.err + history + "".join(lab.log(name).read_text() for name in lab.names)
    assert not any(key.strip() in told for key in (new, old["node1"]))
    assert {"KEY", "ONGOING"}.isdisjoint(lab.shell("node3", "status").ok().out.split())
