"""Today's daemon opens the store of each release whole, and goes on with it."""

from __future__ import annotations

import json
import re
import sqlite3
from collections.abc import Iterator
from contextlib import closing, contextmanager
from pathlib import Path

import msgspec
import pytest

import hashell
from hashelld.wire.client import GetHistory, GetStatus, HistoryIs, StatusIs
from tests.e2e.limits.daemons import SLOW_TIMERS
from tests.e2e.load.commit_log import HISTORY_MAX, Reader
from tests.e2e.released.releases import LIMIT_S, RELEASES
from tests.io.stored.steps import again
from tests.labs.loopback import Daemon, LoopbackCluster, Ran, run_program
from tests.labs.waiting import wait_until
from tests.stored.folders import HERE, SECRET, cluster_in, extract, folder_of


STORES = [folder_of(release) / kind for release in RELEASES for kind in ("killed", "stopped")]
EACH_STORE = pytest.mark.parametrize("store", STORES, ids=lambda store: f"{store.parent.name}-{store.name}")
SECOND = folder_of(RELEASES[1])
"""The last release that took control characters, any name of a node, and a configuration of any size."""
SHOWN = {"configuration.crm": "configure show", "configuration.xml": "configure show xml"}
OPTION = "-oLogLevel"
LONG = "postgresql_production_database_primary"


def lost(before: object, now: object, at: str = "") -> list[str]:
    """The values that are gone or changed, with their places. New fields do not count."""
    if isinstance(before, dict) and isinstance(now, dict):
        return [line for name in before for line in lost(before[name], now.get(name), f"{at}.{name}")]
    if isinstance(before, list) and isinstance(now, list) and len(before) <= len(now):
        return [line for index, one in enumerate(before) for line in lost(one, now[index], f"{at}[{index}]")]
    return [] if before == now else [f"{at}: {before!r} is now {now!r}"]


def rows_of(state: Path) -> dict[str, object]:
    """What a release has written into a store, read without today's types. A table may be missing."""
    with closing(sqlite3.connect(state / "hashelld.sqlite")) as database:
        tables = {name for (name,) in database.execute("select name from sqlite_master")}

        def bodies(table: str, key: str) -> dict:
            if table not in tables:
                return {}
            rows = database.execute(f"select {key}, body from {table} order by {key}")
            return {name: msgspec.msgpack.decode(body) for name, body in rows}

        facts = bodies("facts", "name")
        names = facts.keys() & {"checkpoint", "promised", "voted", "acknowledged", "remembered", "may_vote"}
        return {name: facts[name] for name in names} | {
            "entries": list(bodies("entries", "serial").values()),
            "incidents": bodies("incidents", "id"),
            "tokens": bodies("tokens", "hash"),
        }


@contextmanager
def running(store: Path, folder: Path) -> Iterator[LoopbackCluster]:
    """Today's daemon on the store, as node1, once it is DC and has nothing left to do."""
    with cluster_in(folder) as cluster:
        extract(store / "state.tar.xz", cluster["node1"].folder / "state")
        cluster["node1"].start()
        wait_until(lambda: is_promoted(cluster["node1"]), LIMIT_S, "db is promoted", 0.2)
        await_idle(cluster)
        yield cluster


def is_promoted(node: Daemon) -> bool:
    return any(one["role"] == "Promoted" for one in node.status().get("instances", []))


def await_idle(cluster: LoopbackCluster) -> StatusIs:
    with Reader(cluster, "node1") as reader:

        def idle() -> StatusIs | None:
            status = reader.ask(GetStatus(), object)
            if isinstance(status, StatusIs) and status.phase == "idle" and status.nodes:
                return status
            return None

        return wait_until(idle, LIMIT_S, "node1 is idle", 0.1)


def test_each_release_has_its_folder() -> None:
    folders = {archive.parents[1] for archive in HERE.glob("*/killed/state.tar.xz")}
    assert folders == set(map(folder_of, RELEASES)), "make the missing one: python -m tests.stored COMMIT"


def test_what_is_gone_or_changed_is_found() -> None:
    found = lost({"a": [1, {"b": 2}], "c": 3, "d": [4]}, {"a": [1, {"b": 5, "new": 6}, 7], "d": []})
    assert found == [".a[1].b: 2 is now 5", ".c: 3 is now None", ".d: [4] is now []"]


@EACH_STORE
def test_every_value_of_a_store_is_read(store: Path, tmp_path: Path) -> None:
    """This also covers incidents and tokens, which a daemon drops when they are old."""
    written = rows_of(extract(store / "state.tar.xz", tmp_path / "copy"))
    stored = again(extract(store / "state.tar.xz", tmp_path / "state"))
    assert (stored.was_set_aside, stored.damaged_file, stored.may_vote) == (False, "", True)
    read = msgspec.msgpack.decode(msgspec.msgpack.encode(stored))
    read["incidents"] = {one["id"]: one for one in read["incidents"]}
    assert written["entries"]
    assert lost(written, read) == []


@pytest.mark.slow
@EACH_STORE
def test_the_daemon_answers_as_the_release_did_and_takes_changes(store: Path, tmp_path: Path) -> None:
    answers = json.loads((store / "answers.json").read_text())
    with running(store, tmp_path) as cluster, hashell.connect(socket=cluster["node1"].socket) as api:
        node = cluster["node1"]
        for file in store.glob("configuration.*"):
            assert node.shell(*SHOWN[file.name].split()).ok().out == file.read_text()
        check_history(cluster, answers["history"])
        check_status(cluster, store, answers)

        before = api.run("configure show")
        api.run("resource meta app set priority 9 --force")
        assert api.run("configure show") != before
        api.run("undo --force --yes")
        assert api.run("configure show") == before

        (*_, last) = (one for one in answers["history"] if "app set priority" in one["text"])
        api.run(f"undo {last['version'][1]} --force --yes")
        assert api.run("configure show app") != before
        assert not list(node.folder.glob("state/*.corrupt-*"))


def check_history(cluster: LoopbackCluster, before: list[dict]) -> None:
    """The entries are the same, except that no command shows a password any more."""
    with Reader(cluster, "node1") as reader:
        entries = reader.ask(GetHistory(HISTORY_MAX, with_agents=True, with_commands=True), HistoryIs).entries
    now = {str(one["version"]): one for one in json.loads(msgspec.json.encode(entries))}
    for entry in before:
        today = now[str(entry["version"])]
        if SECRET in entry["text"]:
            masked = entry["text"].partition(SECRET)[0] + "******"
            assert today["text"].startswith(masked)
            entry["text"] = entry["author"]["command"] = today["text"]
        assert lost(entry, today, str(entry["version"])) == []
    assert SECRET not in repr([(one.text, one.words, one.author) for one in entries])


def check_status(cluster: LoopbackCluster, store: Path, answers: dict) -> None:
    """Votes, remote nodes, tickets, holds and distrust are as before. What a killed daemon has left running runs on."""
    node, before = cluster["node1"], answers["quorum"]
    status = json.loads(msgspec.json.encode(await_idle(cluster)))
    quorum = status["quorum"]
    assert (quorum["voters"], quorum.get("remotes")) == (before["voters"], before.get("remotes"))
    assert ("power is distrusted" in str(quorum)) == ("power is distrusted" in str(before))
    is_held = "hashell-held-db-on-node2" in (store / "configuration.crm").read_text()
    assert ("dbs is held on node2" in str(node.status()["findings"])) == is_held
    assert (cluster.places("webd", "node1"), cluster.places("web1", "node1")) == (["node1"], []), r"\d is a digit"
    assert lost(answers["tickets"], status.get("view", {}).get("tickets", {})) == []
    if store.name == "killed":
        changed = re.findall(r"action=(\w+)_(?:start|stop|promote|demote|reload)_0", node.log.read_text())
        assert {*changed} <= {"broken", "power"}


@pytest.mark.slow
def test_shadows_are_opened(tmp_path: Path) -> None:
    with running(STORES[-1], tmp_path) as cluster:
        socket = str(cluster["node1"].socket)
        for release in RELEASES:
            home = extract(folder_of(release) / "shadows.tar.xz", tmp_path / release)
            (shadows,) = home.glob("hashell/shadows/*")
            shadows.rename(shadows.with_name(socket.strip("/").replace("/", "%2f")))
            words = ("hashell", "--socket", socket, "-c", "trial", "configure", "show", "app", "sets", "reads")
            shown = run_program(*words, more={"XDG_STATE_HOME": str(home)}).ok().out
            assert "größer" in shown
            assert "priority=6" not in shown, "this is the live configuration"


@pytest.mark.slow
def test_what_is_refused_today_blocks_nothing_and_can_be_mended(tmp_path: Path) -> None:
    with running(SECOND / "killed", tmp_path) as cluster:
        check_patterns(cluster)
        check_control_characters(cluster["node1"], tmp_path)
        node = cluster["node1"]
        assert f"'{OPTION}' is not a valid destination for ssh" in node.shell("cluster", "run", "true").out
        script(node, f'node "{OPTION}" attributes a=1').ok()
        script(node, f'delete "{OPTION}"').ok()
        assert OPTION not in node.shell("configure", "show").ok().out


def script(node: Daemon, *statements: str) -> Ran:
    return node.shell("--force", "-f", "-", text="\n".join(("configure", *statements, "commit\n")))


def check_patterns(cluster: LoopbackCluster) -> None:
    """The pattern of `addresses` hung the release's DC on this name."""
    node = cluster["node1"]
    script(node, f"primitive {LONG} ocf:hashell:Dummy").ok()
    cluster.await_place(LONG, "node1")
    node.shell("--force", "resource", "param", "app", "delete", "fake").ok()  # Errors would hide the warning.
    script(node, "delete named broken mended").ok()
    verified = node.shell("configure", "verify")
    assert r"numbered: the pattern '^web\d+$' relies on Python's '\d'" in verified.out + verified.err
    refused = node.shell("--force", "configure", "location", "huge", "/((a{255}){255}){255}/", "1:", "node1")
    assert (refused.code, "is too large" in refused.err) == (1, True), refused
    costly = r"/(.*)(.*)(.*)(.*)(.*)(.*)\1\2\3\4\5\6-/"
    refused = node.shell("--force", "configure", "location", "costly", costly, "1:", "node1")
    assert (refused.code, f"steps to match '{LONG}'" in refused.err) == (1, True), refused


def check_control_characters(node: Daemon, folder: Path) -> None:
    """They break no XML and reach no terminal. An object that has one can be changed, but gets no other."""

    def program(*words: str) -> str:
        return run_program("hashell.compat.pacemaker", str(node.socket), *words).ok().out

    assert "a [31mb&#155;c&#8238;d" in program("crm_mon", "-X")
    assert "abcd" in program("crm_mon", "-1", "-A")
    saved = node.shell("configure", "save", str(folder / "saved.xml")).ok()
    assert "spaces in place of control characters" in saved.err
    shown = node.shell("-f", "-", text="status full\nnode show\nhistory log\nevents\n").ok().out
    assert not set("\x1b\x9b\u202e") & set(shown)
    assert SECRET not in shown
    (folder / "cib.xml").write_text(program("cibadmin", "-Q"))
    program("cibadmin", "-R", "-x", str(folder / "cib.xml"))
    assert program("crm_attribute", "-N", "node1", "-n", "colour", "-Gq") == "a\x1b[31mb\x9bc\u202ed\n"
    script(node, "set coloured.meta.priority 1", "rename coloured plain").ok()
    assert "the control character U+001B" in script(node, r"primitive c ocf:hashell:Dummy meta owner=$'\x1b[32m'").err
    script(node, "set plain.meta.owner me").ok()
    assert 'value="me"' in program("cibadmin", "-Q")


@pytest.mark.slow
@pytest.mark.release
def test_a_configuration_that_a_release_let_grow_can_shrink(tmp_path: Path) -> None:
    with LoopbackCluster(tmp_path, ("node1",), timers=SLOW_TIMERS) as cluster:
        node = cluster["node1"]
        extract(SECOND / "oversized/state.tar.xz", node.folder / "state")
        cluster.start()
        await_idle(cluster)
        assert (
            "the limit is 6 MiB" in script(node, f"rsc_template more ocf:hashell:Dummy description={'x' * 100_000}").err
        )
        node.shell("--yes", "node", "standby", "node1").ok()
        node.shell("configure", "delete", "t0").ok()
        node.shell("configure", "erase", "--yes").ok()
        assert "t1" not in node.shell("configure", "show").ok().out
